# Three nodes on this machine, for `docker compose` and docker-compose 1.29. README.md beside this file has a tour.
#
# Outside of the containers they are 127.0.0.1:7001 to 7003; for containers on the same network they are node1:7001,
# node2:7002 and node3:7003. Cluster-aware clients work on both sides: who comes from outside arrives at port 7000, and is
# told the addresses that are good there. That is why a node listens inside on the very port that it has outside.
#
# What the environment, or a file .env beside this one, may say:
#   CARTWHEEL_SECRET    what the nodes know each other by; unless it is said, they draw one and keep it in a volume
#   CARTWHEEL_PASSWORD  of clients; none unless it is said
#   CARTWHEEL_LISTEN    address of this machine on which the ports are published, 127.0.0.1 unless it is said. Without a
#                       password, whoever reaches it reads and writes everything
#   CARTWHEEL_HOST      how clients outside call this machine; 127.0.0.1 unless it is said
#   CARTWHEEL_BACKUP    /backups for backups in a volume, or a bucket; that needs CARTWHEEL_S3_KEY_ID,
#                       CARTWHEEL_S3_SECRET and CARTWHEEL_S3_REGION

services:
  node1:
    extends: {file: node.yaml, service: node}
    hostname: node1
    command: [--port, "7001", --cluster-announce-bus-ip, node1, --cluster-zone, a]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7001:7000"]
    volumes: ["node1:/data"]
  node2:
    extends: {file: node.yaml, service: node}
    hostname: node2
    command: [--port, "7002", --cluster-announce-bus-ip, node2, --cluster-zone, b]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7002:7000"]
    volumes: ["node2:/data"]
  node3:
    extends: {file: node.yaml, service: node}
    hostname: node3
    command: [--port, "7003", --cluster-announce-bus-ip, node3, --cluster-zone, c]
    ports: ["${CARTWHEEL_LISTEN:-127.0.0.1}:7003:7000"]
    volumes: ["node3:/data"]

volumes:
  backups:
  secret:
  node1:
  node2:
  node3:
