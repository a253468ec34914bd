{{- if and .Values.monitoring.enabled (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") }}
{{- $name := include "cartwheel.name" . }}
{{- $job := printf "%s/%s" .Release.Namespace $name }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "cartwheel.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      basicAuth:
        username: {name: {{ $name }}-metrics-user, key: user}
        password: {name: {{ include "cartwheel.secret" . }}, key: metrics-password}
      relabelings:
        - {targetLabel: job, replacement: {{ $job | quote }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
      {{- if .Values.tls }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}
        ca:
          secret: {name: {{ include "cartwheel.tlsSecret" . }}, key: ca.crt}
      {{- end }}
---
# A PodMonitor takes a user's name only from a Secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-metrics-user
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
stringData: {user: metrics}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- /* Each metric gets this release's job, so that two releases do not raise each other's alerts. */}}
  {{- $rules := regexReplaceAll "(cartwheel_[a-z_]+)" (.Files.Get "files/alerts.yaml") "${1}{job=\"cartwheel\"}" }}
  {{- $rules | replace "}{" "," | replace "job=\"cartwheel\"" (printf "job=%q" $job) | nindent 2 }}
{{- end }}
