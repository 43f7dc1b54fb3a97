# Alert rules for Prometheus. They expect a scrape job named "orrery" (docs/operate/monitoring.md).
groups:
  - name: orrery
    rules:
      - alert: OrreryNodeDown
        expr: up{job="orrery"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: Start the node, or replace it if its disk is lost. Stop no other node meanwhile.

      - alert: OrreryPeerUnreachable
        expr: count by (job, peer) (orrery_peer_up == 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes cannot reach {{ $labels.peer }}."
          description: If that node runs, check the network, the peer port and its log.

      - alert: OrreryNodeNotReady
        expr: orrery_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} should get no clients."
          description: Its page /readyz and RING STATUS say why.

      - alert: OrreryCommandsFail
        expr: sum by (job, instance, kind) (rate(orrery_errors_total{kind=~"UNKNOWN|NOREPLICAS|CLUSTERDOWN"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The clients of {{ $labels.instance }} keep getting {{ $labels.kind }}."
          description: Too few nodes answer in time. Bring the missing ones back.

      - alert: OrreryTwoClusters
        expr: orrery_foreign_nodes > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has met another cluster with its name and secret."
          description: Neither sees the other's writes. Decide which one stays.

      - alert: OrreryHintsStay
        expr: orrery_hints > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still keeps writes for another node."
          description: RING HINTS names that node. Bring back or remove all members that are down.

      - alert: OrreryDiskLow
        expr: orrery_disk_free_bytes - orrery_disk_reserve_bytes < 0.1 * orrery_disk_size_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than a tenth of its disk left above the reserve."
          description: Enlarge the disk, add nodes or delete keys, before the cluster answers OOM.

      - alert: OrreryOutOfRoom
        expr: orrery_out_of_room == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers OOM to commands that add data."
          description: The disk of some member is below its reserve. Free space there.

      - alert: OrreryDisksSlow
        expr: max_over_time(orrery_writes_held[5m]) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes at {{ $labels.instance }} wait for the disks."
          description: Write less, use faster disks, or add nodes.

      - alert: OrreryDiskFailed
        expr: orrery_disk_failed == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} refuses writes."
          description: Free space or fix the disk. The node then resumes by itself.

      - alert: OrreryNoRoomToCatchUp
        expr: orrery_slots_without_room > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the disk space to catch up on a large slot."
          description: The slot has one copy less. Enlarge the disk, or delete the slot's large keys.

      - alert: OrreryDataDamaged
        expr: increase(orrery_slots_damaged_total[1h]) > 0 or increase(orrery_digest_mismatches_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found damaged data."
          description: It repairs the data from other nodes. Read its log, and replace the disk if this recurs.

      - alert: OrreryClockOffset
        expr: abs(orrery_peer_clock_offset_seconds) - orrery_peer_round_trip_seconds / 2 > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ $labels.peer }} differ by more than a second."
          description: Keys expire early or late. Synchronize the clocks.

      - alert: OrrerySlowCommands
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(orrery_command_duration_seconds_bucket{command=~"get|set|incr|hget|hset"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred simple commands at {{ $labels.instance }} takes over 250 ms."
          description: Look at SLOWLOG, the disks, and the round trips between the nodes.

      - alert: OrreryTooManyClients
        expr: orrery_clients > 0.9 * orrery_clients_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is close to maxclients."
          description: Raise the setting, or look for connections that are never closed.

      - alert: OrreryCertificateExpires
        expr: orrery_certificate_expiry_time_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.role }} certificate of {{ $labels.instance }} ends within two weeks."
          description: Renew it. The node needs no restart for that.

      - alert: OrreryBackupFailed
        expr: max by (job) (orrery_backup_failed) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Backups fail.
          description: INFO persistence on any node has the reason. Check that the nodes can write to backup-dir.

      - alert: OrreryBackupLate
        expr: >-
          time() - max by (job) (orrery_backup_time_seconds)
          > 2 * max by (job) (orrery_backup_interval_seconds > 0) + 600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The last verified backup is more than two intervals old.
          description: Read the logs of the nodes that have backup-interval.
