{{- $name := include "orrery.name" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "orrery.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node is ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "orrery.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "orrery.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "orrery.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add .Values.stopPatience 60 }}
      affinity: {{ toJson .Values.affinity }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "orrery.selector" . | nindent 14 }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "orrery.selector" . | nindent 14 }}
      containers:
        - name: orrery
          {{- include "orrery.container" . | nindent 10 }}
          args:
            - /etc/orrery/orrery.conf
            - --node-name
            - $(POD_NAME)
            - --zone
            - $(ZONE)
            - --cluster-announce-ip
            - $(POD_IP)
            - --cluster-announce-hostname
            - $(POD_NAME).{{ include "orrery.domain" . }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.zones.label }}']"}}
            {{- include "orrery.secretEnv" . | nindent 12 }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: cluster, containerPort: 6380}
            - {name: peer, containerPort: 16379}
            - {name: http, containerPort: 9180}
            {{- if .Values.tls.existingSecret }}
            - {name: https, containerPort: 9181}
            {{- end }}
            {{- if .Values.sentinel.enabled }}
            - {name: sentinel, containerPort: 26379}
            {{- end }}
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - /etc/orrery/await-safe-stop
                  - "9180"
                  - "{{ int .Values.stopPatience }}"
                  - {{ include "orrery.domain" . }}
                  - {{ .Values.clusterDomain }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/orrery, readOnly: true}
            {{- include "orrery.secretMounts" . | nindent 12 }}
            {{- if .Values.backups.interval }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        {{- include "orrery.secretVolumes" . | nindent 8 }}
        {{- if .Values.backups.interval }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ required "backups.interval needs backups.existingClaim" .Values.backups.existingClaim }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
