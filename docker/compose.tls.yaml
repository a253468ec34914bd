# The nodes of compose.yaml with TLS only, for clients and between the nodes: `make docker-up FILES=compose.tls.yaml`.
# That makes the files of tls/ if they are missing. Then: redis-cli -c -p 7001 --tls --cacert docker/tls/ca.crt
services:
  node1:
    command: [--port, "0", --tls-port, "7001", --cluster-announce-bus-ip, node1, --cluster-zone, a, --tls-cluster, "yes",
      --tls-cert-file, /tls/node.crt, --tls-key-file, /tls/node.key, --tls-ca-cert-file, /tls/ca.crt, --tls-auth-clients, "no"]
    volumes: ["./tls/ca.crt:/tls/ca.crt:ro", "./tls/node.crt:/tls/node.crt:ro", "./tls/node.key:/tls/node.key:ro"]
  node2:
    command: [--port, "0", --tls-port, "7002", --cluster-announce-bus-ip, node2, --cluster-zone, b, --tls-cluster, "yes",
      --tls-cert-file, /tls/node.crt, --tls-key-file, /tls/node.key, --tls-ca-cert-file, /tls/ca.crt, --tls-auth-clients, "no"]
    volumes: ["./tls/ca.crt:/tls/ca.crt:ro", "./tls/node.crt:/tls/node.crt:ro", "./tls/node.key:/tls/node.key:ro"]
  node3:
    command: [--port, "0", --tls-port, "7003", --cluster-announce-bus-ip, node3, --cluster-zone, c, --tls-cluster, "yes",
      --tls-cert-file, /tls/node.crt, --tls-key-file, /tls/node.key, --tls-ca-cert-file, /tls/ca.crt, --tls-auth-clients, "no"]
    volumes: ["./tls/ca.crt:/tls/ca.crt:ro", "./tls/node.crt:/tls/node.crt:ro", "./tls/node.key:/tls/node.key:ro"]
