apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ringfort.labels" . | nindent 4 }}
spec:
  # A request needs two of three replicas, however many nodes there are.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ringfort.labels" . | nindent 6 }}
