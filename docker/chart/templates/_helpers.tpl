{{/* A pod's name has 11 characters more in a label of 63, and in the name of its revision. */}}
{{- define "cartwheel.name" -}}
{{- contains "cartwheel" .Release.Name | ternary .Release.Name (printf "%s-cartwheel" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{/* The domain of the pods' names. The cluster's own domain is left to the resolver's search list. */}}
{{- define "cartwheel.domain" -}}
{{ include "cartwheel.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "cartwheel.secret" -}}
{{ .Values.existingSecret | default (include "cartwheel.name" .) }}
{{- end -}}

{{- define "cartwheel.tlsSecret" -}}
{{ .Values.existingTlsSecret | default (printf "%s-tls" (include "cartwheel.name" .)) }}
{{- end -}}

{{- define "cartwheel.selector" -}}
app.kubernetes.io/name: cartwheel
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "cartwheel.labels" -}}
{{ include "cartwheel.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}
