# One Cartwheel node: `make docker` builds it, README.md beside this file tells how to run it.
#
# The steps are in the order of how seldom they change, and each copies only what it reads. So the classic builder,
# which keeps no caches but its steps, installs packages again when their lists have changed, and compiles when the
# sources have; a change of the tests, the documents, the configuration or the health check does neither.

FROM debian:bookworm-slim AS build
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
RUN apt-get update -q && apt-get install -y -q --no-install-recommends make
WORKDIR /src
# The package lists stand in the Makefile.
COPY Makefile ./
COPY .ci/install-packages .ci/
RUN make run-packages
COPY CMakeLists.txt CMakePresets.json docker/given-serve[r] ./
COPY .ci/compile .ci/units.cmake .ci/
COPY resp resp
COPY storage storage
COPY cluster cluster
COPY server server
# With `make docker GIVEN_SERVER=...` CMake only sees that all files are here.
ARG IS_GIVEN=
# Symbols, which are not kept, would take a third of the time.
RUN if [[ -n $IS_GIVEN ]]; then cmake --preset optimized && mkdir -p build && cp given-server build-optimized/cartwheel-server; \
  else make optimized CMAKE_OPTIONS="-DCMAKE_CXX_FLAGS_RELWITHDEBINFO='-O2 -DNDEBUG'"; fi \
  && strip --strip-debug -o build/cartwheel-server build-optimized/cartwheel-server
# The packages that the program's shared libraries come from: what the second stage needs.
RUN ldd build/cartwheel-server | awk '/=>/ { print "*/" $1 }' | xargs dpkg-query -S | cut -d: -f1 \
  | sort -u > build/runtime-packages

FROM debian:bookworm-slim
COPY --from=build /src/build/runtime-packages /tmp/
# The numbers of the user are fixed because the files in a volume carry them from one image to the next.
# The pods of the chart need redis-cli and curl to leave their cluster.
RUN apt-get update -q && xargs apt-get install -y -q --no-install-recommends redis-tools curl ca-certificates < /tmp/runtime-packages \
  && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/apt /var/log/dpkg.log /tmp/runtime-packages \
  && groupadd --system --gid 999 cartwheel \
  && useradd --system --uid 999 --gid 999 --home-dir /data --shell /usr/sbin/nologin cartwheel \
  && install -d -o cartwheel -g cartwheel -m 0700 /data /backups
COPY --from=build /src/build/cartwheel-server /usr/local/bin/
COPY docker/cartwheel.conf /etc/cartwheel.conf
COPY docker/healthcheck /usr/local/bin/cartwheel-healthcheck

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
