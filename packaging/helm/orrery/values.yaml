# docs/operate/kubernetes.md explains how the chart works.

image:
  # Build it from docker/Dockerfile, and push it to your registry.
  repository: orrery
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Change this only with `helm upgrade` or `helm rollback`. They move the data before pods go.
replicas: 3

# Further lines for orrery.conf. A change restarts the pods, one at a time.
config: ""

# A Secret with the keys `password` and `peer-secret`. A ServiceMonitor also needs `username`, with the value "default".
# Empty: the chart makes one. Set it if a tool runs `helm template`, which would make new secrets each time.
existingSecret: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager makes it. With it, clients and peers must speak TLS.
  existingSecret: ""

storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

backups:
  # Seconds between two backups. 0 turns them off.
  interval: 0
  keep: 7
  # A claim that all pods can mount at once (ReadWriteMany).
  existingClaim: ""

sentinel:
  # Adds a port for clients that ask a Sentinel.
  enabled: false

service:
  type: ClusterIP
  annotations: {}

serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

zones:
  # Pods spread over the values of this label. A pod that has the label itself takes its value as its zone.
  label: topology.kubernetes.io/zone
  whenUnsatisfiable: ScheduleAnyway

# For how many seconds a pod that must stop waits until that is safe.
stopPatience: 600

clusterDomain: cluster.local
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
