{{- define "ringfort.labels" -}}
app.kubernetes.io/name: ringfort
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "ringfort.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "ringfort.secret" -}}
{{ .Values.existingSecret | default .Release.Name | quote }}
{{- end }}

{{- define "ringfort.pod" -}}
automountServiceAccountToken: false
# A Service named ringfort would set RINGFORT_PORT.
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "ringfort.container" -}}
image: {{ required "set image to the name and tag of Ringfort's image" .Values.image | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
