{{- $name := include "cartwheel.name" . }}
{{- $scheme := .Values.tls | ternary "HTTPS" "HTTP" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No node is ready alone. Upgrades still take one pod after another.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cartwheel.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cartwheel.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "cartwheel.selector" $ | nindent 14 }}
        {{- end }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      containers:
        - name: cartwheel
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          command: [/etc/cartwheel/start]
          env:
            - {name: DOMAIN, value: {{ include "cartwheel.domain" . }}}
            - {name: ZONE_FROM_NODE, value: {{ .Values.zoneFromNode | quote }}}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
          {{- if .Values.backup }}
            - {name: TMPDIR, value: /data}
          envFrom:
            - secretRef: {name: {{ $name }}-backup, optional: true}
          {{- end }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: cluster, containerPort: 16379}
            - {name: gossip, containerPort: 16379, protocol: UDP}
            - {name: metrics, containerPort: 9121}
          # A node listens once it has replayed its log.
          startupProbe:
            httpGet: {path: /livez, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 1
            failureThreshold: 1800
          # One command may keep a node busy for a minute.
          livenessProbe:
            httpGet: {path: /livez, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 15
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop:
              exec: {command: [/etc/cartwheel/before-stop]}
          resources:
            requests: {cpu: {{ .Values.cpu | quote }}, memory: {{ .Values.memory | quote }}}
            limits: {memory: {{ .Values.memory | quote }}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/cartwheel}
            - {name: secret, mountPath: /etc/cartwheel-secret}
            {{- if .Values.tls }}
            - {name: tls, mountPath: /etc/cartwheel-tls}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}, defaultMode: 0555}}
        - {name: secret, secret: {secretName: {{ include "cartwheel.secret" . }}, defaultMode: 0440}}
        {{- if .Values.tls }}
        - {name: tls, secret: {secretName: {{ include "cartwheel.tlsSecret" . }}, defaultMode: 0440}}
        {{- end }}
        {{- if .Values.cache }}
        - {name: data, emptyDir: {}}
        {{- end }}
  {{- if not .Values.cache }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.storage.className }}
        storageClassName: {{ .Values.storage.className | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
  {{- end }}
