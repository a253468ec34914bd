# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cartwheel.name" . }}
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
spec:
  selector: {{- include "cartwheel.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: console, port: 9121, targetPort: metrics}
---
# A name for each node. Nodes have to find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cartwheel.name" . }}-nodes
  labels: {{- include "cartwheel.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "cartwheel.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
