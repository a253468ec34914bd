# docs/install.md explains these values.

# The image of `make docker`, under the name that your nodes can pull.
image: cartwheel:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The number of nodes. With fewer, the nodes that go hand on their keys first.
replicas: 3
# The copies of each key in a new cluster. CLUSTER COPIES changes that later.
copies: 3

# true: a cache in memory, without volumes. When it is full, it deletes the keys that were not used for longest.
cache: false
# true: clients, the links between nodes and the metrics speak TLS only.
tls: false

# The memory of a pod. Three fifths of it are for data.
memory: 2Gi
cpu: 500m
storage:
  size: 10Gi
  className: null

# A Secret with the keys password, cluster-secret and metrics-password. Without it, the chart draws them.
existingSecret: ""
# A Secret with the keys tls.crt, tls.key and ca.crt. Without it, the chart makes an authority and a certificate.
existingTlsSecret: ""

# A bucket for backups, as s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX. The Secret NAME-backup, where NAME is that
# of the StatefulSet, has AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION. With a role of the service account, it needs only the last.
backup: ""

# More lines of configuration, such as "appendfsync always".
config: ""

# true: a pod asks its Node for the zone, which needs a ClusterRole. For Kubernetes before 1.35.
zoneFromNode: false
# How long a pod that is scaled away may take to hand on its keys, and any other may wait for one that is down.
terminationGracePeriodSeconds: 7200

# A PodMonitor and a PrometheusRule, if the Prometheus operator is installed.
monitoring:
  enabled: true
  labels: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
