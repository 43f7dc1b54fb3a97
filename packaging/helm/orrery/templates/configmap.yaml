{{- $name := include "orrery.name" . }}
{{- $domain := include "orrery.domain" . }}
{{- $tls := ternary "tls-" "" (not (empty .Values.tls.existingSecret)) -}}
# Nothing in here depends on `replicas`, so scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "orrery.labels" . | nindent 4 }}
data:
  orrery.conf: |
    dir /data
    log-format json
    cluster-name {{ $name }}
    # Only the first three pods together can found a cluster. The last name finds the pods whose addresses have changed.
    seeds {{ range until 3 }}{{ $name }}-{{ . }}.{{ $domain }}:6379 {{ end }}{{ $domain }}:6379
    rejoin-after-leaving yes
    cluster-client-{{ $tls }}port 6380
    {{- if .Values.sentinel.enabled }}
    sentinel-{{ $tls }}port 26379
    {{- end }}
    http-bind * -::*
    http-port 9180
    {{- if $tls }}
    http-tls-port 9181
    cluster-preferred-endpoint-type hostname
    {{- end }}
    {{- if .Values.backups.interval }}
    backup-dir /backups
    backup-interval {{ int .Values.backups.interval }}
    backup-keep {{ int .Values.backups.keep }}
    {{- end }}
    {{- .Values.config | nindent 4 }}
  await-safe-stop: |
    {{- .Files.Get "scripts/await-safe-stop" | nindent 4 }}
