{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "orrery.name" . }}
  labels:
    {{- include "orrery.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The alert rules expect the job "orrery".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "orrery.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - interval: {{ .Values.serviceMonitor.interval }}
      basicAuth:
        username: {name: {{ include "orrery.secret" . }}, key: username}
        password: {name: {{ include "orrery.secret" . }}, key: password}
      {{- with .Values.tls.existingSecret }}
      port: https
      scheme: https
      tlsConfig:
        serverName: {{ include "orrery.name" $ }}-0.{{ include "orrery.domain" $ }}
        ca: {secret: {name: {{ . }}, key: ca.crt}}
        cert: {secret: {name: {{ . }}, key: tls.crt}}
        keySecret: {name: {{ . }}, key: tls.key}
      {{- else }}
      port: http
      {{- end }}
{{- end }}
