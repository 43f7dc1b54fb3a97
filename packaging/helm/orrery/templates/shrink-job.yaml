# Runs before Helm changes the StatefulSet, so that the pods beyond `replicas` hand over their data first.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "orrery.name" . }}-shrink
  labels: {{- include "orrery.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    # The pod has none of the nodes' labels, because the Services must not lead to it.
    spec:
      {{- include "orrery.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: shrink
          {{- include "orrery.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - {{ .Files.Get "scripts/shrink" | toJson }}
            - shrink
            - {{ include "orrery.name" . }}
            - {{ include "orrery.domain" . }}
            - "{{ int .Values.replicas }}"
          env: {{- include "orrery.secretEnv" . | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 64Mi}
          volumeMounts: {{- include "orrery.secretMounts" . | nindent 12 }}
      volumes: {{- include "orrery.secretVolumes" . | nindent 8 }}
