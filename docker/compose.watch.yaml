# The nodes of compose.yaml with their console and metrics: `make docker-up FILES=compose.watch.yaml`.
# They are at http://127.0.0.1:9121 to 9123, and for containers on the same network at node1:9121 to node3:9121.
services:
  node1:
    command: [--port, "7001", --cluster-announce-bus-ip, node1, --cluster-zone, a, --metrics-port, "9121", --metrics-bind, "*"]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:9121:9121"]
  node2:
    command: [--port, "7002", --cluster-announce-bus-ip, node2, --cluster-zone, b, --metrics-port, "9121", --metrics-bind, "*"]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:9122:9121"]
  node3:
    command: [--port, "7003", --cluster-announce-bus-ip, node3, --cluster-zone, c, --metrics-port, "9121", --metrics-bind, "*"]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:9123:9121"]
