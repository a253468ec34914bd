{{- /* Both are drawn once. They outlive the release as the volumes do, whose users and clients know them. */}}
{{- if not .Values.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "cartwheel.secret" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cartwheel.secret" . }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- range list "password" "cluster-secret" "metrics-password" }}
  {{ . }}: {{ get $old . | default (randAlphaNum 40 | b64enc) }}
  {{- end }}
{{- end }}
{{- if and .Values.tls (not .Values.existingTlsSecret) }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "cartwheel.tlsSecret" . }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "cartwheel.tlsSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $name := include "cartwheel.name" . }}
  {{- $service := printf "%s.%s" $name .Release.Namespace }}
  {{- $names := list $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) (printf "*.%s" (include "cartwheel.domain" .)) "localhost" }}
  {{- $authority := genCA (printf "%s authority" $name) 3650 }}
  {{- $certificate := genSignedCert $name (list "127.0.0.1") $names 3650 $authority }}
  ca.crt: {{ $authority.Cert | b64enc }}
  tls.crt: {{ $certificate.Cert | b64enc }}
  tls.key: {{ $certificate.Key | b64enc }}
  {{- end }}
{{- end }}
