# The front door. On Debian 12 or 13 with GCC 16 and CMake 4.4, `make run` and `make test` are all the set-up there is.
.DEFAULT_GOAL := help
SHELL := /bin/bash
JOBS ?= $(shell nproc)
FUZZ_SECONDS ?= 60
# What `make run` and `make cluster` pass to the server, for example make run ARGS="--port 7000".
ARGS ?=
# What `make docker` passes to docker build, for example DOCKER_BUILD_ARGS="--network host".
DOCKER_BUILD_ARGS ?=
DOCKER_IMAGE ?= cartwheel

BUILD_PACKAGES := libc6-dev binutils ninja-build pkg-config ccache libuv1-dev liblmdb-dev libxxhash-dev \
  libspdlog-dev libfmt-dev libmimalloc-dev liblzf-dev libboost1.81-dev/libboost-dev@1.81 libroaring-dev libssl-dev \
  libluajit-5.1-dev lua-cjson-dev libcurl4-openssl-dev libzstd-dev libpugixml-dev libre2-dev \
  libhwy-dev libstemmer-dev libutf8proc-dev
RUN_PACKAGES := redis-tools
TEST_PACKAGES := openssl iproute2 libgtest-dev libgmock-dev libhiredis-dev redis-tools python3-redis libfaketime
CLANG_PACKAGES := clang-22 clang-tidy-22 clang-format-22 libclang-rt-22-dev llvm-22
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
  uninstall package docker-engine docker docker-up docker-down clean test build format format-check lint tidy headers docs \
  docs-check nightly asan asan-build asan-unit tsan tsan-build fuzz fuzz-seeds sim sim-worlds sim-mutations \
  mutations-build compat compat-quick crash locks moves soak soak-outage loss previous-server upgrade-test backup-test \
  watch-test package-test docker-test docker-upgrade-test kubernetes-test debian-13-test arm64-test bench

help:
	@sed -nE 's/^##@ (.*)/\n\1/p; s/^bench\.([a-z]+) .*## /    WHAT=\1\t/p; s/^([a-z0-9-]+):.*## /  \1\t/p' Makefile | \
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
	@exec .ci/local-cluster alone $(ARGS)

N ?= 3
cluster: run-packages server ## a cluster of N nodes (3) on this machine, ports 7001 and on
	@.ci/local-cluster start $(N) $(ARGS)

cluster-stop: ## ends it; its data stay for the next time
	@.ci/local-cluster stop

# More of CMake's own for the server alone.
CMAKE_OPTIONS ?=
server: packages ## build/cartwheel-server alone
	$(call compile,release,cartwheel-server,-DCARTWHEEL_TESTS=OFF $(CMAKE_OPTIONS))

# The training is repeated when a source or an option has changed.
TRAINED := build-optimized/trained-$(firstword $(shell cksum <<< "$(CMAKE_OPTIONS)"))
$(TRAINED): CMakeLists.txt .ci/units.cmake $(shell find resp storage cluster server -type f ! -name '*.md' 2> /dev/null)
	@rm -f build-optimized/trained-*
	$(call compile,optimized,cartwheel-server,-DCARTWHEEL_PROFILE=record $(CMAKE_OPTIONS))
	@find build-optimized -name '*.gcda' -delete
	@server/install/train build-optimized/cartwheel-server
	@touch $@

optimized: run-packages $(TRAINED) ## build-optimized/cartwheel-server: faster by a training run, and slower to build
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

docker-engine:
	@docker version > /dev/null 2>&1 || { echo "make $(or $(MAKECMDGOALS),docker): no Docker engine answers" >&2; exit 1; }

# A cartwheel-server for this machine's Debian, which the image then takes in place of the optimised one.
GIVEN_SERVER ?=
docker: docker-engine $(if $(GIVEN_SERVER),packages,optimized) ## the image of one node; see docker/README.md
	@docker/context "$(or $(GIVEN_SERVER),build-optimized/cartwheel-server)" build/image
	@docker build $(DOCKER_BUILD_ARGS) -t $(DOCKER_IMAGE) --build-arg RELEASE="$$(. /etc/os-release && echo $$VERSION_CODENAME)" \
	  --build-arg VERSION="$$(sed -n 's/.*kVersion = "\(.*\)".*/\1/p' server/text/version.h)" \
	  --build-arg REVISION="$$(git rev-parse HEAD 2> /dev/null || echo unknown)" build/image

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
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-22 -i

format-check: clang-packages
	@git ls-files -co --exclude-standard '*.h' '*.cc' | xargs clang-format-22 --dry-run -Werror

lint: ## shellcheck, flake8 and mypy on scripts, but for those of tests/older_scripts.txt
	@.ci/install-packages git shellcheck flake8 mypy
	@tests/lint.sh --self-test && tests/lint.sh

SINCE ?=
tidy: clang-packages ## layering, house rules and clang-tidy; of what changed since the commit SINCE, if given
	@tests/tidy.sh --self-test && tests/tidy.sh
	@tests/clang-tidy.sh --self-test && tests/clang-tidy.sh $(JOBS) $(SINCE)

PART ?=
headers: clang-packages ## parses each source alone, which finds missing includes; PART="0 5" takes a fifth of them
	@.ci/install-packages python3
	@tests/headers.py --self-test && tests/headers.py $(JOBS) $(PART)

docs: test-packages ## regenerates docs/commands.md and docs/configuration.md from their tables
	$(call compile,release,generate_docs)
	@build/tests/docs/generate_docs commands > docs/commands.md
	@build/tests/docs/generate_docs configuration > docs/configuration.md

docs-check: test-packages
	$(call compile,release,generate_docs)
	@diff <(build/tests/docs/generate_docs commands) docs/commands.md && \
	  diff <(build/tests/docs/generate_docs configuration) docs/configuration.md || \
	  { echo "docs/ differ from the tables: run 'make docs'"; exit 1; }

HOURS ?= 0
nightly: ## every kind of check, in 100 minutes beside the builds, and a table; HOURS=8 looks longer, ONLY="tsan soak" chooses
	@HOURS=$(HOURS) .ci/nightly $(ONLY)

##@ Look for faults
# A third faster than the defaults. For the stacks of allocations, run a test that has failed by itself.
asan asan-unit sim-mutations: export ASAN_OPTIONS ?= malloc_context_size=2:quarantine_size_mb=16:max_uar_stack_size_log=16
asan-build: clang-packages
	$(call compile,asan)
asan: asan-build ## every test under AddressSanitizer and UndefinedBehaviorSanitizer (clang 22)
	@ctest --test-dir build-asan -j $(JOBS) --output-on-failure --no-tests=error

asan-unit: clang-packages ## the same without the tests that start servers
	$(call compile,asan,unit_tests)
	@ctest --test-dir build-asan -j $(JOBS) -LE '^(process|docs)$$' --output-on-failure --no-tests=error

# Under ThreadSanitizer, the imports of these suites run into their time limits. An import has no threads.
TOO_SLOW_FOR_TSAN := transfer.Live|sources.(WholeCluster|WithoutReplication|Inspections)
tsan-build: test-packages
	$(call compile,tsan,storage_tests process_tests)
tsan: tsan-build ## the tests that have threads under ThreadSanitizer: those of the storage and of real servers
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
# --exact: plain reads and writes, which are exact or counted as sloppy; --upgrade: beside the previous protocol;
# --pipelines: the order of a connection, and blocks and reads over teams;
# --restore: a fault at one step of a restore; --search: searches beside writes, faults and moves;
# --feed: after every turn, each key that shows something new must be in the feed of its replica.
SIM ?=
SIM_OPTIONS = --nodes $(NODES) --steps $(STEPS) $(SIM)
sim: test-packages ## whole clusters in virtual time, from SEEDS seeds (1000) or one SEED
	$(call compile,release,simulate)
	@if [ $(SEED) = 0 ]; then build/tests/simulate --first $(FIRST) --seeds $(SEEDS) --jobs $(JOBS) $(SIM_OPTIONS); \
	  else build/tests/simulate --seed $(SEED) $(SIM_OPTIONS); fi

MINUTES ?= 10
sim-worlds: test-packages ## all worlds of the simulator, which share MINUTES (10) evenly, on seeds from FIRST on
	$(call compile,release,simulate)
	@tests/sim/worlds.py build/tests/simulate --minutes $(MINUTES) --first $(FIRST) --jobs $(JOBS)

# The tests under AddressSanitizer can plant faults too. The simulator would be too slow there.
mutations-build: clang-packages
	$(call compile,mutations,simulate)
	$(call compile,asan,cluster_tests server_tests)
sim-mutations: mutations-build ## faults planted in the sources, each of which the simulator or a test must find
	@tests/sim/mutations.sh build-mutations/tests/simulate build-asan/tests $(SIM_OPTIONS)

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
	@.ci/install-packages redis-tools libhiredis-dev openssl python3 python3-redis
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

# The commit of release 0.4.
PREVIOUS := 28225ae9
previous-server:
	@.ci/install-packages git
	@mkdir -p build/of-$(PREVIOUS) && git archive $(PREVIOUS) | tar -xC build/of-$(PREVIOUS)
	@$(MAKE) -C build/of-$(PREVIOUS) server
upgrade-test: server previous-server ## three and five nodes of release 0.4 become nodes of this tree and go back, under load
	@.ci/install-packages python3 redis-tools
	@/usr/bin/python3 -B tests/bench/upgrade.py build/of-$(PREVIOUS)/build/cartwheel-server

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
	@rm -rf build/of-old && mkdir build/of-old && git archive $(OLD) | tar -xC build/of-old
	@$(MAKE) -C build/of-old docker DOCKER_IMAGE=$(DOCKER_IMAGE):old GIVEN_SERVER=
	@tests/docker/run.py --image $(DOCKER_IMAGE) --from $(DOCKER_IMAGE):old

# A context of kubectl, and the image of `make docker` under a name that the nodes of that Kubernetes can pull.
KUBE_CONTEXT ?=
kubernetes-test: ## the chart under load in KUBE_CONTEXT: upgraded, scaled, with lost pods and volumes; needs python3, openssl, kubectl and helm
	@[ -n "$(KUBE_CONTEXT)" ] || { echo "make kubernetes-test: say which Kubernetes may be used, as KUBE_CONTEXT=name" >&2; exit 1; }
	@tests/kubernetes/run.py --context "$(KUBE_CONTEXT)" --image "$(DOCKER_IMAGE)" $(KUBERNETES)

debian-13-test: ## `make run` and `make test` on a Debian 13 with nothing but the compiler and CMake; needs root
	@tests/platforms/debian-13 --fresh

arm64-test: server ## unit tests on an emulated 64-bit Arm, and a directory from there opens here; needs root
	@tests/platforms/arm64

##@ Measure
# BENCH has options for the script, for example BENCH="-n 3". CARTWHEEL_SERVER names another binary to measure.
WHAT ?= applications
benchmark = $(or $(bench.$(WHAT)),$(error there is no benchmark '$(WHAT)'; make help lists them))
bench: ## one benchmark of those below; without WHAT, the first
	@.ci/install-packages $(BUILD_PACKAGES) $(TEST_PACKAGES) $(BENCH_PACKAGES)
	@$(if $(filter clients,$(benchmark)),redis-compat/setup)
	@$(if $(filter bench_vectors,$(benchmark)),.ci/install-packages libhnswlib-dev dataset-fashion-mnist)
	$(call compile,release,cartwheel-server $(filter bench_%,$(benchmark)))
	@/usr/bin/python3 -B tests/bench/$(firstword $(benchmark)) $(BENCH)

# Each row has a script of tests/bench/, and what it needs beside the server: programs of that folder, or the clients.
bench.applications = applications.py bench_load clients ## CPU for the work of applications, on one node and three, beside each installed peer
bench.census       = census.py                          ## CPU for every command on small and large data, on one node and three, beside a peer; the worst first
bench.node         = bench.py                           ## one node beside redis-server: rate and p99, TLS, appendfsync always, memory, a restart
bench.threads      = threads.py                         ## the main thread's CPU for a GET with I/O threads and without, also with TLS
bench.collections  = collection_commands.py             ## CPU per command on hashes, lists, sets and sorted sets beside redis-server, same run
bench.large        = large_collections.py               ## collections of millions: CPU, memory and log beside redis-server; waits of other clients
bench.cluster      = cluster.py bench_load              ## three nodes beside Redis with replicas and WAIT, and beside a single Redis, same run
bench.failover     = failover.py bench_load             ## how long reads, writes and decisions stop when a node dies; local reads after overload
bench.repair       = repair.py bench_repair             ## what owners that compare say to each other, in bytes, and what trees cost writes
bench.eviction     = eviction.py                        ## hit rates of a full cache beside redis-server, one node and three
bench.migration    = migration.py                       ## a million keys from a Redis under load into three nodes and back; speed beside Redis
bench.backup       = backup.py                          ## a full backup and a restore of a million keys beside an RDB file, and the cost to clients
bench.json         = json_and_bloom.py                  ## CPU for JSON documents and Bloom filters beside hashes and bitmaps
bench.search       = search.py bench_vectors            ## search: vectors beside hnswlib, queries and writes beside plain commands, waits during a build
bench.regions      = regions.py                         ## two regions over a long link: latency, a cut, a thin link, a lost region; takes root
bench.dynamo       = dynamo.py                          ## the measurements of the Dynamo paper, beside its figures
