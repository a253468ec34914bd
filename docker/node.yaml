# What the nodes of the compose files have in common. By itself it starts nothing.
services:
  node:
    image: cartwheel
    restart: unless-stopped
    mem_limit: 1g
    cpus: 2
    pids_limit: 200
    stop_grace_period: 30s
    volumes: ["backups:/backups", "secret:/secret"]
    environment:
      CARTWHEEL_SECRET: "${CARTWHEEL_SECRET:-}"
      # Under names of their own, so that the containers get no credentials that were meant for something else.
      AWS_ACCESS_KEY_ID: "${CARTWHEEL_S3_KEY_ID:-}"
      AWS_SECRET_ACCESS_KEY: "${CARTWHEEL_S3_SECRET:-}"
      AWS_REGION: "${CARTWHEEL_S3_REGION:-}"
    # What it asks is the image's to say.
    healthcheck: {interval: 2s, timeout: 3s, start_period: 30s, retries: 5}
    # `command` adds what differs from node to node: among it the node's name, since its address is another one whenever
    # its container is made anew. Whoever stands first in cluster-join makes the cluster when there is none, the others
    # ask until they are let in, in whatever order they start. A later node needs not stand there.
    entrypoint:
      - sh
      - -ec
      # Unless a secret is given, the first node draws one. Of several at once, only one link succeeds.
      - |
        [ -z "$$CARTWHEEL_SECRET" ] || exec "$$@" --cluster-secret "$$CARTWHEEL_SECRET"
        drawn=$$(mktemp -p /secret)
        od -An -N32 -tx1 /dev/urandom | tr -d ' \n' > "$$drawn" && sync "$$drawn"
        ln "$$drawn" /secret/cluster 2> /dev/null || true
        rm "$$drawn"
        exec "$$@" --cluster-secret-file /secret/cluster
      - sh
      - cartwheel-server
      - /etc/cartwheel.conf
      - --cluster-join
      - node1:16379,node2:16379,node3:16379
      - --cluster-port
      - "16379"
      - --cluster-auto-commit
      - "yes"
      # Owners compare what they hold every ten minutes: a node that dies keeps the write that it had told nobody of.
      - --cluster-repair-interval
      - "600"
      - --cluster-outside-port
      - "7000"
      - --cluster-outside-ip
      - "${CARTWHEEL_HOST:-127.0.0.1}"
      - --requirepass
      - "${CARTWHEEL_PASSWORD:-}"
      # Who reaches the ports is what CARTWHEEL_LISTEN says.
      - --protected-mode
      - "no"
      - --maxmemory
      - 512mb
      - --backup
      - "${CARTWHEEL_BACKUP:-}"
