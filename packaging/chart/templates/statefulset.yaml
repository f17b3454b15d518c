{{- include "ringfort.newValues" . -}}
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
  # Pods of earlier releases do not report stale DNS records, so an upgrade lets those expire.
  minReadySeconds: 45
  selector:
    matchLabels: {{- include "ringfort.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ringfort.labels" . | nindent 8 }}
    spec:
      {{- include "ringfort.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add .Values.stopTimeout 60 }}
      {{- if or .Values.onePodPerMachine .Values.zones }}
      affinity:
        {{- if .Values.onePodPerMachine }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "ringfort.labels" . | nindent 18 }}
        {{- end }}
        {{- with .Values.zones }}
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: topology.kubernetes.io/zone, operator: In, values: {{ toJson . }}}
        {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ if .Values.zones }}DoNotSchedule{{ else }}ScheduleAnyway{{ end }}
          labelSelector:
            matchLabels: {{- include "ringfort.labels" . | nindent 14 }}
      containers:
        - name: ringfort
          {{- include "ringfort.container" . | nindent 10 }}
          command: [sh]
          args:
            - -c
            - |
              case $POD_IPS in *:*) export RINGFORT_LISTEN=:: ;; esac
              {{- if .Values.dashboard.enabled }}
              case $RINGFORT_NAME in *-0) export RINGFORT_CLOUD_PORT=5000 RINGFORT_CLOUD_DATABASE=sqlite ;; esac
              {{- end }}
              {{- if .Values.zones }}
              # A node keeps the zone in which it has joined.
              [ -e "$RINGFORT_DATA/cluster.json" ] || case $POD_ZONE in
                {{- range $index, $zone := .Values.zones }}
                {{ squote $zone }}) export RINGFORT_ZONE={{ add1 $index }} ;;
                {{- end }}
                *) echo "Give this pod its machine's label topology.kubernetes.io/zone." >&2; exit 1 ;;
              esac
              {{- end }}
              exec ringfort up
          env:
            - name: POD_IPS
              valueFrom: {fieldRef: {fieldPath: status.podIPs}}
            - name: POD_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: RINGFORT_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RINGFORT_ADVERTISE
              value: $(RINGFORT_NAME).{{ $domain }}
            - name: RINGFORT_PEER
              value: {{ join "," $peers }}
            # Keeps serving until the Service has stopped sending new connections.
            - name: RINGFORT_STOP_DELAY
              value: 5s
            {{- if .Values.dashboard.enabled }}
            # Without a URL, the way there is `kubectl port-forward`.
            - name: RINGFORT_DASHBOARD_URL
              value: {{ .Values.dashboard.url | default "http://localhost:5000" | quote }}
            {{- end }}
            # The only place that can be written.
            - name: SQLITE_TMPDIR
              value: /var/lib/ringfort
            {{- with .Values.dashboard.url }}
            - name: RINGFORT_CLOUD_PUBLIC_URL
              value: {{ quote . }}
            {{- end }}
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
            - {name: dashboard, containerPort: 5000}
          # The port is closed while a new pod waits for its peers.
          startupProbe:
            httpGet: {path: /healthcheck, port: http}
            periodSeconds: 2
            failureThreshold: 1800
          readinessProbe:
            httpGet: {path: "/healthcheck?ready", port: http}
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthcheck, port: http}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          lifecycle:
            # Upgrades and deletions do not ask the disruption budget.
            preStop:
              exec: {command: [ringfort, node, ready, --stoppable, "--timeout={{ int .Values.stopTimeout }}"]}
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
            storage: {{ include "ringfort.templateSize" . | quote }}
