apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cartwheel.name" . }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
data:
  cartwheel.conf: |
    bind * -::*
    dir /data/node
    requirepass-file /etc/cartwheel-secret/password
    {{- if not (contains "requirepass-also" .Values.config) }}
    requirepass-also-file /etc/cartwheel-secret/password-also
    {{- end }}
    cluster-secret-file /etc/cartwheel-secret/cluster-secret
    {{- if not (contains "cluster-secret-also" .Values.config) }}
    cluster-secret-also-file /etc/cartwheel-secret/cluster-secret-also
    {{- end }}
    cluster-port 16379
    {{- /* The first three nodes only, so that scaling restarts no pod. */}}
    {{- $join := list }}
    {{- range until (int (max 1 (min 3 .Values.replicas))) }}
    {{- $join = append $join (printf "%s-%d.%s:16379" (include "cartwheel.name" $) . (include "cartwheel.domain" $)) }}
    {{- end }}
    cluster-join {{ join "," $join }}
    cluster-auto-commit yes
    dyn-n {{ .Values.copies }}
    metrics-port 9121
    {{- with .Values.backup }}
    backup {{ quote . }}
    {{- end }}
    {{- if .Values.cache }}
    save ""
    maxmemory-policy allkeys-lru
    {{- end }}
    {{- if .Values.tls }}
    port 0
    tls-port 6379
    tls-cluster yes
    tls-auth-clients no
    metrics-tls yes
    tls-cert-file /etc/cartwheel-tls/tls.crt
    tls-key-file /etc/cartwheel-tls/tls.key
    tls-ca-cert-file /etc/cartwheel-tls/ca.crt
    {{- end }}
    {{- .Values.config | nindent 4 }}
  {{- range list "start" "keep" "before-stop" "cli" "ask-kubernetes" }}
  {{ . }}: | {{- $.Files.Get (printf "files/%s" .) | nindent 4 }}
  {{- end }}
