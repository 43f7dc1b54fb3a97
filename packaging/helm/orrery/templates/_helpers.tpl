{{- define "orrery.name" -}}
{{- ternary .Release.Name (printf "%s-orrery" .Release.Name) (contains "orrery" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{/* This name resolves to all pods, and POD.name to one. */}}
{{- define "orrery.domain" -}}
{{ include "orrery.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "orrery.secret" -}}
{{ .Values.existingSecret | default (include "orrery.name" .) }}
{{- end }}

{{- define "orrery.selector" -}}
app.kubernetes.io/name: orrery
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "orrery.labels" -}}
{{ include "orrery.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The rest is common to the nodes and the job that makes some of them leave. */}}

{{- define "orrery.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "orrery.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion | toString) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "orrery.secretEnv" -}}
- {name: ORRERY_PASSWORD_FILE, value: /run/orrery/secrets/password}
- {name: ORRERY_PEER_SECRET_FILE, value: /run/orrery/secrets/peer-secret}
{{- if .Values.tls.existingSecret }}
- {name: ORRERY_TLS_DIR, value: /run/orrery/tls}
{{- end }}
{{- end }}

{{- define "orrery.secretMounts" -}}
- {name: secrets, mountPath: /run/orrery/secrets, readOnly: true}
{{- if .Values.tls.existingSecret }}
- {name: tls, mountPath: /run/orrery/tls, readOnly: true}
{{- end }}
{{- end }}

{{- define "orrery.secretVolumes" -}}
- name: secrets
  secret: {secretName: {{ include "orrery.secret" . | quote }}, defaultMode: 288}  # 0440
{{- with .Values.tls.existingSecret }}
- name: tls
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}
{{- end }}
