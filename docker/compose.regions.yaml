# Two regions of three nodes: `make docker-up FILES=compose.regions.yaml`. See docs/regions.md.
#
# A region counts when a node joins. Where node1 to node3 have data from compose.yaml alone, they stay in the region
# "default", and west is added to them.
services:
  node1:
    command: [--port, "7001", --cluster-announce-bus-ip, node1, --cluster-zone, a, --cluster-region, east]
  node2:
    command: [--port, "7002", --cluster-announce-bus-ip, node2, --cluster-zone, b, --cluster-region, east]
  node3:
    command: [--port, "7003", --cluster-announce-bus-ip, node3, --cluster-zone, c, --cluster-region, east]
  node4:
    extends: {file: node.yaml, service: node}
    hostname: node4
    command: [--port, "7004", --cluster-announce-bus-ip, node4, --cluster-zone, a, --cluster-region, west]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7004:7000"]
    volumes: ["west4:/data"]
  node5:
    extends: {file: node.yaml, service: node}
    hostname: node5
    command: [--port, "7005", --cluster-announce-bus-ip, node5, --cluster-zone, b, --cluster-region, west]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7005:7000"]
    volumes: ["west5:/data"]
  node6:
    extends: {file: node.yaml, service: node}
    hostname: node6
    command: [--port, "7006", --cluster-announce-bus-ip, node6, --cluster-zone, c, --cluster-region, west]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7006:7000"]
    volumes: ["west6:/data"]

volumes:
  west4:
  west5:
  west6:
