# The front door. On a fresh Debian 12 `make run` and `make test` are all the set-up there is.
.DEFAULT_GOAL := help
SHELL := /bin/bash
JOBS ?= $(shell nproc)
FUZZ_SECONDS ?= 60
# What `make run` and `make cluster` pass to the server, for example make run ARGS="--port 7000".
ARGS ?=
# What `make docker` passes to docker build, for example DOCKER_BUILD_ARGS="--network host".
DOCKER_BUILD_ARGS ?=
DOCKER_IMAGE ?= cartwheel

BUILD_PACKAGES := g++ cmake ninja-build pkg-config ccache libuv1-dev liblmdb-dev libxxhash-dev \
  libspdlog-dev libfmt-dev libmimalloc-dev liblzf-dev libboost1.81-dev/libboost-dev@1.81 libroaring-dev libssl-dev \
  libluajit-5.1-dev lua-cjson-dev libcurl4-openssl-dev libzstd-dev libpugixml-dev libre2-dev
RUN_PACKAGES := redis-tools
TEST_PACKAGES := openssl iproute2 libgtest-dev libgmock-dev libhiredis-dev redis-tools python3-redis libfaketime
CLANG_PACKAGES := clang-19 clang-tidy-19 clang-format-19 libclang-rt-19-dev llvm-19
BENCH_PACKAGES := openssl redis-server redis-tools python3
LOSS_PACKAGES := iproute2 $(BENCH_PACKAGES)

# $(call compile,PRESET[,TARGETS[,OPTIONS]]). The lock lets two runs of make share a build directory.
compile = @mkdir -p build && { flock 9 && $(if $(CARTWHEEL_WARNED),,$(drop_warned) &&) \
  cmake --preset $(1) $(3) > /dev/null && \
  cmake --build --preset $(1) -j $(JOBS) $(if $(2),--target $(2)); } 9> build/$(1).lock
# A warning does not stop these targets, which users build. The others compile such sources again (.ci/compile).
server optimized install package: export CARTWHEEL_WARNED = $(CURDIR)/build/warned
drop_warned = touch build/warned && xargs -rd '\n' rm -f < build/warned && rm -f build/warned

# One apt at a time; the builds themselves are parallel.
.NOTPARALLEL:
.PHONY: help packages run-packages test-packages clang-packages run cluster cluster-stop server optimized install \
  uninstall package docker docker-up docker-down clean test build format format-check lint tidy headers docs \
  docs-check nightly asan asan-unit tsan fuzz fuzz-seeds sim sim-mutations compat compat-quick crash locks moves soak soak-outage \
  loss upgrade-test watch-test package-test docker-test docker-upgrade-test kubernetes-test bench bench-applications \
  bench-node bench-threads bench-collections bench-large bench-cluster bench-failover bench-repair bench-eviction \
  bench-migration bench-regions bench-dynamo bench-census bench-backup bench-json backup-test

help:
	@sed -nE 's/^##@ (.*)/\n\1/p; s/^bench-([a-z]+):.*## /    WHAT=\1\t/p; s/^([a-z-]+):.*## /  \1\t/p' Makefile | \
	  expand -t 24 | tail -n +2

# Each names all it needs, so that whoever may not install packages is told once.
packages:
	@.ci/install-packages $(BUILD_PACKAGES)
run-packages:
	@.ci/install-packages $(BUILD_PACKAGES) $(RUN_PACKAGES)
test-packages:
	@.ci/install-packages $(BUILD_PACKAGES) $(TEST_PACKAGES)
clang-packages:
	@.ci/install-packages $(BUILD_PACKAGES) $(TEST_PACKAGES) $(CLANG_PACKAGES)

##@ Run and install
run: run-packages server ## installs what is missing, builds, starts a node on 127.0.0.1:6379
	@exec build/cartwheel-server $(ARGS)

N ?= 3
cluster: run-packages server ## a cluster of N nodes (3) on this machine, ports 7001 and on
	@.ci/local-cluster start $(N) $(ARGS)

cluster-stop: ## ends it; its data stay for the next time
	@.ci/local-cluster stop

# More of CMake's own for the server alone.
CMAKE_OPTIONS ?=
server: packages ## build/cartwheel-server alone
	$(call compile,release,cartwheel-server,-DCARTWHEEL_TESTS=OFF $(CMAKE_OPTIONS))

optimized: run-packages ## build-optimized/cartwheel-server: faster by a training run, and slower to build
	$(call compile,optimized,cartwheel-server,-DCARTWHEEL_PROFILE=record $(CMAKE_OPTIONS))
	@find build-optimized -name '*.gcda' -delete
	@server/install/train build-optimized/cartwheel-server
	$(call compile,optimized,cartwheel-server,-DCARTWHEEL_PROFILE=use)
	@server/install/train build-optimized/cartwheel-server --check

# Where `make install` puts it; DESTDIR goes before each path, for those who make packages.
PREFIX ?= /usr/local
DESTDIR ?=
install: packages ## the server, its manual, configuration and service, below PREFIX (/usr/local)
	$(call compile,release,installable,-DCARTWHEEL_TESTS=OFF -DCMAKE_INSTALL_PREFIX=$(abspath $(PREFIX)))
	@DESTDIR=$(abspath $(DESTDIR)) cmake --install build --strip
	@cp build/install_manifest.txt build/installed  # the tests write another manifest

uninstall: ## removes what the last `make install` installed, but for configuration and data
	@grep -v 'etc/cartwheel/cartwheel.conf$$' build/installed | sed 's,^,$(abspath $(DESTDIR)),' | xargs -rd '\n' rm -fv

package: optimized ## build/cartwheel_*.deb for `apt install`
	@.ci/install-packages build-essential debhelper lintian
	$(call compile,optimized,installable,-DCMAKE_INSTALL_PREFIX=/usr)
	@server/install/package build-optimized build

docker: ## the image of one node; see docker/README.md
	@docker version > /dev/null 2>&1 || { echo "make $(or $(MAKECMDGOALS),docker): no Docker engine answers" >&2; exit 1; }
	@docker build $(DOCKER_BUILD_ARGS) -f docker/Dockerfile -t $(DOCKER_IMAGE) \
	  --build-arg VERSION="$$(sed -n 's/.*kVersion = "\(.*\)".*/\1/p' server/text/version.h)" \
	  --build-arg REVISION="$$(git rev-parse HEAD 2> /dev/null || echo unknown)" .

docker-up: docker ## a cluster of three in containers, on ports 7001 to 7003; more with FILES=compose.five.yaml or compose.regions.yaml
	@docker/cluster up $(FILES)

docker-down: ## ends it; its data stay for the next time
	@docker/cluster down

clean: ## removes every build directory
	@rm -rf build build-*

##@ Develop
# A file with tests or the source that it mirrors, a folder, a suite or one test (tests/only.py).
ONLY ?=
test: test-packages ## installs what is missing, builds, runs every test; or ONLY=name
ifeq ($(ONLY),)
	$(call compile,release)
	@.ci/ctest build $(JOBS)
else
	$(call compile,release,$(or $(shell tests/only.py --targets '$(ONLY)'),$(error ONLY chooses no test)))
	@tests/only.py '$(ONLY)'
endif

build: test-packages ## build/cartwheel-server and the tests
	$(call compile,release)

format: clang-packages ## rewrites all sources as .clang-format says
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-19 -i

format-check: clang-packages
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-19 --dry-run -Werror

lint: ## shellcheck, flake8 and mypy on scripts, but for those of tests/older_scripts.txt
	@.ci/install-packages git shellcheck flake8 mypy
	@tests/lint.sh --self-test && tests/lint.sh

SINCE ?=
tidy: clang-packages ## layering, house rules and clang-tidy; of what changed since the commit SINCE, if given
	@tests/tidy.sh --self-test && tests/tidy.sh
	@tests/clang-tidy.sh --self-test && tests/clang-tidy.sh $(JOBS) $(SINCE)

headers: clang-packages ## parses each source alone, which finds missing includes
	@.ci/install-packages python3
	@tests/headers.py --self-test && tests/headers.py $(JOBS)

docs: test-packages ## regenerates docs/commands.md and docs/configuration.md from their tables
	$(call compile,release,generate_docs)
	@build/tests/docs/generate_docs commands > docs/commands.md
	@build/tests/docs/generate_docs configuration > docs/configuration.md

docs-check: test-packages
	$(call compile,release,generate_docs)
	@diff <(build/tests/docs/generate_docs commands) docs/commands.md && \
	  diff <(build/tests/docs/generate_docs configuration) docs/configuration.md || \
	  { echo "docs/ differ from the tables: run 'make docs'"; exit 1; }

nightly: ## everything that checks the project, for hours, and ends with a table; or ONLY="tsan soak"
	@.ci/nightly $(ONLY)

##@ Look for faults
asan: clang-packages ## every test under AddressSanitizer and UndefinedBehaviorSanitizer (clang 19)
	$(call compile,asan)
	@ctest --test-dir build-asan -j $(JOBS) --output-on-failure --no-tests=error

asan-unit: clang-packages ## the same without the tests that start servers
	$(call compile,asan,unit_tests)
	@ctest --test-dir build-asan -j $(JOBS) -LE '^(process|docs)$$' --output-on-failure --no-tests=error

# Under ThreadSanitizer, the imports of these suites run into their time limits. An import has no threads.
TOO_SLOW_FOR_TSAN := transfer.Live|sources.(WholeCluster|WithoutReplication|Inspections)
tsan: test-packages ## the tests that have threads under ThreadSanitizer: those of the storage and of real servers
	$(call compile,tsan,storage_tests process_tests)
	@ctest --test-dir build-tsan -j $(JOBS) -L '^(storage|process)$$' -E '$(TOO_SLOW_FOR_TSAN)' \
	  --output-on-failure --no-tests=error

fuzz: clang-packages ## every fuzzer for FUZZ_SECONDS (60), and the canaries they must find
	$(call compile,asan,fuzzers)
	@tests/fuzz/run.sh $(FUZZ_SECONDS) build-asan
	@tests/fuzz/run.sh --canary build-asan

fuzz-seeds: clang-packages ## every fuzzer once over its seeds
	$(call compile,asan,fuzzers)
	@tests/fuzz/run.sh 0 build-asan

# 0: SEEDS seeds from FIRST on; another number: that seed's story.
SEED ?= 0
SEEDS ?= 1000
FIRST ?= 1
NODES ?= 5
STEPS ?= 300
# --moves: owners change meanwhile; --small-moves: those of one partition alone, in a small world; --birth: new
# clusters; --items: concurrent commands on collections; --pages: on large ones; --locks: terms and leases;
# --regions: two and three regions that are cut apart, added and destroyed;
# --absence: owners that stay away while keys are deleted, expire and are evicted;
# --model: keys of several slots, damaged disks and cuts that heal link by link, beside a lone node as the model.
# --order, --spanning: blocks on keys of one team, and of several, under faults that follow each other;
# --tags: the same while tag rules change;
# --feed: after every turn, each key that shows something new must be in the feed of its replica.
SIM ?=
SIM_OPTIONS = --nodes $(NODES) --steps $(STEPS) $(SIM)
sim: test-packages ## whole clusters in virtual time, from SEEDS seeds (1000) or one SEED
	$(call compile,release,simulate)
	@if [ $(SEED) = 0 ]; then build/tests/simulate --first $(FIRST) --seeds $(SEEDS) --jobs $(JOBS) $(SIM_OPTIONS); \
	  else build/tests/simulate --seed $(SEED) $(SIM_OPTIONS); fi

sim-mutations: test-packages ## faults planted in the sources, each of which the simulator or a test must find
	$(call compile,mutations,simulate cluster_tests server_tests)
	@tests/sim/mutations.sh build-mutations/tests/simulate $(SIM_OPTIONS)

##@ Test real servers
compat: server ## real Redis clients, then random requests compared with redis-server
	@redis-compat/setup
	@redis-compat/run
	@redis-compat/run-cluster --death --coordinator-death
	@redis-compat/run-cluster --option ring-hash md5
	@redis-compat/run-cluster --nodes 5 --death --coordinator-death
	@redis-compat/run-cluster --nodes 5 --tag-rule '{*}:*'
	@redis-compat/run-cluster --only none --growth
	@redis-compat/run-cluster --outside-home
	@redis-compat/run-cluster --nodes 5 --outside-home
	@redis-compat/run-faults
	@redis-compat/run-faults --nodes 5
	@redis-compat/run-sentinel
	@redis-compat/run-sentinel --nodes 5
	@redis-compat/compare --commands 5000
	@redis-compat/compare --commands 150 --canary | grep 'SETRANGE canary' > /dev/null

compat-quick: server ## redis-cli, hiredis and redis-py alone
	@.ci/install-packages redis-tools g++ libhiredis-dev openssl python3 python3-redis
	@redis-compat/run --only redis-cli --only hiredis --only redis-py --only redis-cli-tls --only redis-py-tls

crash: build ## kill -9 under load, a hundred times for each appendfsync
	@CARTWHEEL_CRASHES=100 build/tests/process_tests --gtest_filter='*Kill*'

locks: build ## 10,000 races for a lock; linearizable histories while real nodes die, pause, are cut off and have wrong clocks
	@CARTWHEEL_LOCKS=1 build/tests/process_tests --gtest_filter='Locks.*'

MB ?= 1000
moves: build ## nodes come and go under load; how long clients wait, how fast MB (1000) are moved
	@CARTWHEEL_MOVES=1 CARTWHEEL_MOVES_MB=$(MB) build/tests/process_tests --gtest_filter='Moves.*'

soak: server ## a data set four times the memory for a minute: replies right, memory, log and disk bounded
	@.ci/install-packages python3
	@python3 tests/soak/soak.py --canary --seconds 6 --maxmemory 16mb
	@python3 tests/soak/soak.py $(SOAK)
	@$(MAKE) --no-print-directory soak-outage

soak-outage: server ## a full cache with a node or a region away for ten minutes each, or OUTAGE="--seconds 60"
	@.ci/install-packages python3-redis
	@/usr/bin/python3 -B tests/soak/outage.py $(OUTAGE)

loss: server ## the set test of Jepsen: networks cut, nodes killed, what is lost; beside Redis Cluster; needs root
	@.ci/install-packages $(LOSS_PACKAGES)
	@python3 tests/loss/loss.py --canary
	@python3 tests/loss/loss.py $(LOSS)

# The name of a release, or a commit.
RELEASE ?= 0.3
COMMIT_OF_0.1 := 9bccf38
COMMIT_OF_0.2 := 8d011cc
COMMIT_OF_0.3 := 363c7676
# Releases 0.1 and 0.2 upgrade through 0.3.
EARLIER = $(or $(COMMIT_OF_$(RELEASE)),$(RELEASE)) $(if $(filter 0.1 0.2 $(COMMIT_OF_0.1) $(COMMIT_OF_0.2),$(RELEASE)),$(COMMIT_OF_0.3))
upgrade-test: server ## three nodes of RELEASE (0.3, 0.2 or 0.1) become nodes of this tree and go back, under load
	@.ci/install-packages git python3 redis-tools
	@for commit in $(EARLIER); do \
	  mkdir -p build/of-$$commit && git archive $$commit | tar -xC build/of-$$commit && $(MAKE) -C build/of-$$commit server || exit; \
	done
	@python3 tests/bench/upgrade.py $(EARLIER:%=build/of-%/build/cartwheel-server)

# The program of SeaweedFS, an S3 server. If it is missing, micromamba installs it from conda-forge.
WEED ?= $(CURDIR)/build/seaweedfs/bin/weed
backup-test: server ## backups under load, in a directory and in S3, while nodes, disks and the bucket are lost
	@.ci/install-packages curl iproute2 redis-tools python3-redis
	@redis-compat/setup
	@[ -x "$(WEED)" ] || micromamba create -qy -p "$(CURDIR)/build/seaweedfs" -c conda-forge seaweedfs
	@WEED="$(WEED)" unshare -rn sh -c 'ip link set lo up && /usr/bin/python3 -B tests/process/backup_long_test.py -v'

watch-test: server ## the console in Chromium and the alerts in Prometheus, while nodes die and join
	@.ci/install-packages chromium chromium-driver prometheus python3-selenium python3-redis redis-tools openssl
	@/usr/bin/python3 -B tests/process/watch_test.py

package-test: package ## installs the package in containers, with systemd and without; upgrades and removes it
	@DOCKER_BUILD_ARGS="$(DOCKER_BUILD_ARGS)" tests/install/run build/cartwheel_*.deb

docker-test: docker ## containers alone and in a cluster: faults under load, clients outside and inside
	@.ci/install-packages python3
	@docker/test $(DOCKER_IMAGE)
	@tests/docker/run.py --image $(DOCKER_IMAGE)

OLD ?= HEAD~1
docker-upgrade-test: docker ## a cluster of OLD (HEAD~1) becomes one of this tree, node after node, under load
	@git archive $(OLD) | docker build $(DOCKER_BUILD_ARGS) -f docker/Dockerfile -t $(DOCKER_IMAGE):old -
	@tests/docker/run.py --image $(DOCKER_IMAGE) --from $(DOCKER_IMAGE):old

# A context of kubectl, and the image of `make docker` under a name that the nodes of that Kubernetes can pull.
KUBE_CONTEXT ?=
kubernetes-test: ## the chart under load in KUBE_CONTEXT: upgraded, scaled, with lost pods and volumes; needs python3, openssl, kubectl and helm
	@[ -n "$(KUBE_CONTEXT)" ] || { echo "make kubernetes-test: say which Kubernetes may be used, as KUBE_CONTEXT=name" >&2; exit 1; }
	@tests/kubernetes/run.py --context "$(KUBE_CONTEXT)" --image "$(DOCKER_IMAGE)" $(KUBERNETES)

##@ Measure
# BENCH has options for the script, for example BENCH="-n 3". CARTWHEEL_SERVER names another binary to measure.
WHAT ?= applications
bench: bench-$(WHAT) ## one benchmark of those below; without WHAT, the first
bench-%:
	@echo "make bench: there is no benchmark '$*'; make help lists them" >&2; exit 1

bench-applications: server ## CPU for the work of applications, on one node and three, beside each installed peer
	@.ci/install-packages $(BENCH_PACKAGES) $(TEST_PACKAGES)
	@redis-compat/setup
	$(call compile,release,bench_load)
	@python3 tests/bench/applications.py $(BENCH)

bench-census: server ## CPU for every command on small and large data, on one node and three, beside a peer; the worst first
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/census.py $(BENCH)

bench-node: server ## one node beside redis-server: rate and p99, TLS, appendfsync always, memory, a restart
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/bench.py $(BENCH)

bench-threads: server ## the main thread's CPU for a GET with I/O threads and without, also with TLS
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/threads.py $(BENCH)

bench-collections: server ## CPU per command on hashes, lists, sets and sorted sets beside redis-server, same run
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/collection_commands.py $(BENCH)

bench-large: server ## collections of millions: CPU, memory and log beside redis-server; waits of other clients
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/large_collections.py $(BENCH)

bench-cluster: build ## three nodes beside Redis with replicas and WAIT, and beside a single Redis, same run
	@.ci/install-packages $(BENCH_PACKAGES)
	$(call compile,release,bench_load)
	@python3 tests/bench/cluster.py $(BENCH)

bench-failover: build ## how long reads, writes and decisions stop when a node dies; local reads after overload
	@.ci/install-packages $(BENCH_PACKAGES)
	$(call compile,release,bench_load)
	@python3 tests/bench/failover.py $(BENCH)

bench-repair: test-packages ## what owners that compare say to each other, in bytes, and what trees cost writes
	$(call compile,release,bench_repair)
	@build/tests/bench_repair --canary missed 2>&1 | grep 'hold different things' > /dev/null
	@build/tests/bench_repair --canary lost 2>&1 | grep 'not what the records say' > /dev/null
	@build/tests/bench_repair $(REPAIR)

bench-eviction: server ## hit rates of a full cache beside redis-server, one node and three
	@.ci/install-packages $(BENCH_PACKAGES)
	@python3 tests/bench/eviction.py $(BENCH)

bench-migration: server ## a million keys from a Redis under load into three nodes and back; speed beside Redis
	@.ci/install-packages redis-tools python3-redis
	@/usr/bin/python3 -B tests/bench/migration.py $(BENCH)

bench-backup: server ## a full backup and a restore of a million keys, and the p99 of clients meanwhile
	@.ci/install-packages redis-tools python3-redis
	@/usr/bin/python3 -B tests/bench/backup.py $(BENCH)

bench-json: server ## CPU for JSON documents and Bloom filters beside hashes and bitmaps
	@.ci/install-packages python3-redis
	@/usr/bin/python3 -B tests/bench/json_and_bloom.py $(BENCH)

bench-regions: server ## two regions over a long link: latency, a cut, a thin link, a lost region; takes root
	@.ci/install-packages iproute2 python3-redis
	@/usr/bin/python3 -B tests/bench/regions.py $(BENCH)

bench-dynamo: server ## the measurements of the Dynamo paper, beside its figures
	@.ci/install-packages python3-redis
	@/usr/bin/python3 -B tests/bench/dynamo.py
