{{- if not .Values.existingSecret }}
{{- $name := include "orrery.name" . }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "orrery.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, too.
    helm.sh/resource-policy: keep
data:
  username: {{ b64enc "default" }}
  {{- range list "password" "peer-secret" }}
  {{ . }}: {{ get $old . | default (randAlphaNum 40 | b64enc) }}
  {{- end }}
{{- end }}
