apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "cartwheel.name" . }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "cartwheel.selector" . | nindent 6 }}
