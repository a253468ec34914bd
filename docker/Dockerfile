# One Cartwheel node: `make docker` builds it, README.md beside this file tells how to run it.
#
# Debian has no GCC 16 and no CMake 4.4, so the server is compiled outside. `make docker` puts it into the context, with
# the names of the packages that its shared libraries come from, and names the release that it was compiled on.

ARG RELEASE=bookworm
FROM debian:$RELEASE-slim
COPY runtime-packages /tmp/
# The numbers of the user are fixed because the files in a volume carry them from one image to the next.
# The pods of the chart need redis-cli and curl to leave their cluster.
RUN apt-get update -q && xargs apt-get install -y -q --no-install-recommends redis-tools curl ca-certificates < /tmp/runtime-packages \
  && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/apt /var/log/dpkg.log /tmp/runtime-packages \
  && groupadd --system --gid 999 cartwheel \
  && useradd --system --uid 999 --gid 999 --home-dir /data --shell /usr/sbin/nologin cartwheel \
  && install -d -o cartwheel -g cartwheel -m 0700 /data /backups /secret
COPY cartwheel-server /usr/local/bin/
COPY cartwheel.conf /etc/cartwheel.conf
COPY healthcheck /usr/local/bin/cartwheel-healthcheck

USER cartwheel
WORKDIR /data
VOLUME /data
# Clients, and the other members of a cluster (TCP and UDP).
EXPOSE 6379 16379 16379/udp
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 CMD ["cartwheel-healthcheck"]
ENTRYPOINT ["cartwheel-server", "/etc/cartwheel.conf"]
# What the image was built from, as `make docker` says; last, because it changes with every commit.
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Cartwheel" \
  org.opencontainers.image.description="Amazon's Dynamo behind the Redis protocol: one durable node, alone or in a cluster" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="$VERSION" \
  org.opencontainers.image.revision="$REVISION"
