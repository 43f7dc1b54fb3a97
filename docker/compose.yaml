# Three nodes. Any of them serves every key: redis-cli -p 7001
# Nodes authenticate each other with ORRERY_PEER_SECRET. If ORRERY_PASSWORD is set, clients and the health check must
# AUTH; otherwise there is no password. The ports are published only on this machine.
x-node: &node
  build:
    context: ..
    dockerfile: docker/Dockerfile
  image: orrery
  restart: unless-stopped
  environment:
    REDISCLI_AUTH: "${ORRERY_PASSWORD:-}"
services:
  node1:
    <<: *node
    hostname: node1
    command: [--cluster-announce-ip, node1, --seeds, "node1:6379", "node2:6379", "node3:6379", --protected-mode, "no", --requirepass, "${ORRERY_PASSWORD:-}", --peer-secret, "${ORRERY_PEER_SECRET:?set a secret}"]
    ports: ["127.0.0.1:7001:6379"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    hostname: node2
    command: [--cluster-announce-ip, node2, --seeds, "node1:6379", "node2:6379", "node3:6379", --protected-mode, "no", --requirepass, "${ORRERY_PASSWORD:-}", --peer-secret, "${ORRERY_PEER_SECRET:?set a secret}"]
    ports: ["127.0.0.1:7002:6379"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    hostname: node3
    command: [--cluster-announce-ip, node3, --seeds, "node1:6379", "node2:6379", "node3:6379", --protected-mode, "no", --requirepass, "${ORRERY_PASSWORD:-}", --peer-secret, "${ORRERY_PEER_SECRET:?set a secret}"]
    ports: ["127.0.0.1:7003:6379"]
    volumes: ["node3:/data"]
volumes:
  node1:
  node2:
  node3:
