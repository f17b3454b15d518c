{{- $domain := printf "%s-peers.%s" .Release.Name (include "ringfort.domain" .) }}
{{- $secret := include "ringfort.secret" . }}
{{- $peers := list }}
{{- range until (int .Values.nodes) }}
{{- $peers = append $peers (printf "%s-%d.%s" $.Release.Name . $domain) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ringfort.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.nodes }}
  # A new cluster forms only when all pods are running.
  podManagementPolicy: Parallel
  # Lets cached DNS records expire before an upgrade stops the next pod.
  minReadySeconds: 45
  selector:
    matchLabels: {{- include "ringfort.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ringfort.labels" . | nindent 8 }}
    spec:
      {{- include "ringfort.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 45
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "ringfort.labels" . | nindent 18 }}
      {{- end }}
      containers:
        - name: ringfort
          {{- include "ringfort.container" . | nindent 10 }}
          args: [up]
          env:
            - name: RINGFORT_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RINGFORT_ADVERTISE
              value: $(RINGFORT_NAME).{{ $domain }}
            - name: RINGFORT_PEER
              value: {{ join "," $peers }}
            - name: RINGFORT_ENCRYPT
              value: "true"
            {{- range list "peer-secret" "admin-access-key" "admin-secret-key" }}
            - name: RINGFORT_{{ upper . | replace "-" "_" }}
              valueFrom: {secretKeyRef: {name: {{ $secret }}, key: {{ . }}}}
            {{- end }}
            {{- $keys := list }}
            {{- range $index, $key := .Values.keys }}
            {{- $keys = append $keys (printf "%s:%s:$(SECRET_KEY_%d)" $key.bucket $key.accessKey $index) }}
            - name: SECRET_KEY_{{ $index }}
              valueFrom: {secretKeyRef: {name: {{ $secret }}, key: secret-key.{{ $key.accessKey }}}}
            {{- end }}
            {{- with $keys }}
            - name: RINGFORT_BUCKET_KEY
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: storage, containerPort: 6200}
          # The port is closed while a new pod waits for its peers.
          startupProbe:
            httpGet: {path: /healthcheck, port: http}
            periodSeconds: 2
            failureThreshold: 1800
          readinessProbe:
            httpGet: {path: /healthcheck, port: http}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthcheck, port: http}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            # Keeps serving until the Service has stopped sending new connections.
            preStop: {exec: {command: [sleep, "5"]}}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ringfort}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.storage.size }}
