# For clients. It leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "orrery.name" . }}
  labels: {{- include "orrery.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "orrery.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: cluster, port: 6380, targetPort: cluster}
    {{- if .Values.sentinel.enabled }}
    - {name: sentinel, port: 26379, targetPort: sentinel}
    {{- end }}
---
# For the nodes and for monitoring. Nodes are ready only after they have met, so it lists the others, too.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "orrery.name" . }}-nodes
  labels:
    {{- include "orrery.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "orrery.selector" . | nindent 4 }}
  ports:
    - {name: peer, port: 16379, targetPort: peer}
    - {name: http, port: 9180, targetPort: http}
    {{- if .Values.tls.existingSecret }}
    - {name: https, port: 9181, targetPort: https}
    {{- end }}
