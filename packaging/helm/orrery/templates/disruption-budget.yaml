apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "orrery.name" . }}
  labels: {{- include "orrery.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "orrery.selector" . | nindent 6 }}
