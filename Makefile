# The verbs of the project. `make run` and `make test` are all a newcomer needs.
DATA ?= ./data
# Every target may import only what Package.swift says, which keeps the floors apart.
CHECKS := --explicit-target-dependency-import-check error

# Debug information and the index for editors make a build slower, and no test needs them.
FAST := -debug-info-format none --disable-index-store

# One release build serves `run`, `test-all` and `package`. The Swift runtime is linked in, so the program needs no toolchain.
# Exclusive access to memory is checked in the builds that the tests are of; here that would cost a tenth of the time of a request.
RELEASE := -c release --static-swift-stdlib $(FAST) -Xswiftc -enforce-exclusivity=unchecked

# For the programs behind `bench` and the other benchmarks.
ARGS ?=

.PHONY: run test build build-tests unit integration races torture simulate planted conformance conformance-sync upgrade format lint bench bench-peers bench-cluster
.PHONY: bench-listings bench-s3 bench-identity bench-images conformance-s3 conformance-cloud
.PHONY: conformance-volumes test-all release release-programs package install bench-s3-peers

# Builds Ringfort and starts it on $(DATA), with all the services that the machine allows. Ctrl-C stops it.
run:
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort
	@scripts/run .build/release/ringfort "$(DATA)"

# Boots a guest with a volume and a floating address, and prints the ssh command. The node runs as root, through sudo.
.PHONY: demo
demo: release
	scripts/install-dependencies demo
	scripts/demo .build/release/ringfort demo-data

# Everything that has to pass: lint, unit tests, integration tests, simulated clusters. The same commit gets the same verdict.
test:
	@scripts/test

# The same with new seeds, long rounds and limits on elapsed time; then the slow checks and other projects' test suites.
# It takes hours. `make test-all PARTS="cloud guests"` runs some of the parts that Documentation/testing.md lists.
PARTS ?=
test-all:
	@scripts/test-all $(PARTS)

release:
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort $(CHECKS)

# A Debian package and a tarball in .build/package.
PROGRAM := .build/release/ringfort
package: release
	scripts/install-dependencies package
	rm -rf .build/package
	packaging/build "$(PROGRAM)" .build/package

# The program, its man page, shell completions and a systemd unit. `make install PREFIX=$HOME/.local`.
PREFIX ?= /usr/local
install: release
	packaging/install-files "$(PROGRAM)" "$(PREFIX)" "$(DESTDIR)$(PREFIX)"

release-programs: release
	swift build $(RELEASE) --product ringfort-simulate $(CHECKS)
	swift build $(RELEASE) --product ringfort-messaging-peer $(CHECKS)

build:
	scripts/install-dependencies build
	swift build $(CHECKS)

# The tests of each target, one after the other: next to tests that compute for seconds on every core, those that watch a
# deadline would see deadlines missed that are the machine's and not ours.
unit: build-tests
	scripts/test-units

TESTING := $(FAST) --disable-xctest -Xswiftc -use-ld=lld $(CHECKS)
ifdef RINGFORT_TEST_ALL
# The long form runs the unit tests in a debug build, which has assertions, and the integration tests on the release build.
build-tests:
	scripts/install-dependencies test
	swift build --scratch-path .build/tests $(TESTING) --build-tests
INTEGRATION_BUILD := release-programs
else
INTEGRATION_BUILD := build-tests
# One partly optimized build for all tests (see the end of Package.swift). SwiftPM would compile AMQP last, and Proxy, the
# slowest target, would wait for it and then keep only one core busy. The packages take the licenses from .build/checkouts.
# By default, the compiler would read each target a second time to write its module file.
CHECK_BUILD := RINGFORT_TEST_BUILD=1 swift build -c release --scratch-path .build/check $(TESTING) \
	-Xswiftc -no-emit-module-separately-wmo
.PHONY: compile-tests
build-tests:
	scripts/install-dependencies test
	$(MAKE) compile-tests
compile-tests:
	swift package resolve
	$(CHECK_BUILD) --target AMQP
	$(CHECK_BUILD) --build-tests
endif

# For the test that compares the simulator's debug build with its release build.
.PHONY: debug-simulator
debug-simulator:
	scripts/install-dependencies build
	swift build --scratch-path .build/tests $(TESTING) --product ringfort-simulate

# One target of unit tests, in a debug build of only what it needs. `make quick ONLY=CloudSimulation FILTER=SchedulerTests`.
ONLY ?=
FILTER ?= $(ONLY)
.PHONY: quick
quick:
	$(if $(ONLY),,$(error Name a folder of Tests, as in: make quick ONLY=BlockStorageTests))
	scripts/install-dependencies build
	RINGFORT_ONLY=$(ONLY) swift build --scratch-path .build/tests $(TESTING) --build-tests
	UNIT_TESTS=.build/tests/debug/ringfortPackageTests.xctest scripts/test-units --filter '$(FILTER)'

# Real processes, real clients: uploads, hostile bytes, SIGKILL. `make integration TESTS=test_durability` runs one file.
TESTS ?=
integration: $(INTEGRATION_BUILD)
	scripts/install-dependencies test
	.venv/bin/python Tests/Integration/run.py $(TESTS)

# Rewrites the OpenAPI descriptions in Documentation/api from the routes.
.PHONY: api
api:
	UPDATE_API=1 $(MAKE) integration TESTS=test_cloud_api

# 200 clients race for one key through two proxies while a storage server is killed: 1,000 rounds of each condition, in some ten minutes.
races:
	RACE_ROUNDS=1000 $(MAKE) integration TESTS=test_s3_races.ConditionTests

# A cluster under load while its nodes are killed, stopped, cut off and damaged. As root it has more kinds of faults.
TORTURE_SECONDS ?= 600
TORTURE ?=
torture:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort $(CHECKS)
	cd Tests/Integration && ../../.venv/bin/python torture.py --seconds $(TORTURE_SECONDS) $(TORTURE)

# Whole clusters in virtual time, each from a seed, for SECONDS on every core. `make simulate SEED=7 TRACE=1` shows what one of them did.
SEED ?=
SECONDS ?= $(or $(SIMULATE_SECONDS),60)
TRACE ?=
simulate:
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort-simulate $(CHECKS)
	@echo "commit $$(git describe --always --dirty)"
	.build/release/ringfort-simulate $(if $(SEED),--seed $(SEED),--seconds $(SECONDS)) $(if $(TRACE),--trace) $(ARGS)
	$(if $(SEED)$(ARGS),,.build/release/ringfort-simulate --membership --seconds $$(($(SECONDS) / 4 + 1)))

# The OpenStack services under faults at every step, and from SEEDS new seeds. `make simulate-cloud SEED=7 TRACE=1` shows one run.
# `make simulate-cloud SERVICES=stacks` runs one group of tests. A simulation has one thread, so a group's halves run side by side.
SEEDS ?= 100
SERVICES ?= compute stacks databases
FILTERS_compute := '.EveryStep' '.(?!EveryStep|Stack|Database)'
FILTERS_stacks := '.StackStep' '.Stack(?!Step)'
FILTERS_databases := '.DatabaseStep' '.Database(?!Step)'
CLOUD_FILTERS = $(if $(SEED),'.*RandomTests',$(foreach group,$(SERVICES), \
	$(or $(FILTERS_$(group)),$(error SERVICES takes compute, stacks and databases, not '$(group)'))))
.PHONY: simulate-cloud
simulate-cloud:
	RINGFORT_TEST_ALL=1 $(MAKE) build-tests
	printf 'CloudSimulation%s\n' $(CLOUD_FILTERS) | \
		RINGFORT_TEST_ALL=1 TRACE=$(TRACE) $(if $(SEED),RINGFORT_TEST_SEED=$(SEED) SEEDS=1,SEEDS=$(SEEDS)) \
		xargs -P 2 -n 1 scripts/test-units --filter

# Bugs that are planted into a copy of the sources and switched on one after the other: each has to be found. `make planted ARGS="--only digests"`.
planted:
	scripts/install-dependencies build
	python3 Tests/Simulate/planted.py $(ARGS)

# The same for the cloud's simulation. `make planted-cloud ARGS="--only rebuild"`.
.PHONY: planted-cloud
planted-cloud:
	scripts/install-dependencies build
	python3 -B Tests/Simulate/planted_cloud.py $(ARGS)

# OpenStack Swift's own functional tests against a store of ours, then tempest. Some of the first: `make conformance ARGS="-k symlink"`.
conformance:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort $(CHECKS)
	/usr/bin/python3 Tests/Conformance/conformance.py $(ARGS)
	$(if $(ARGS),,.venv/bin/python Tests/Conformance/tempest.py)

# Ceph's tests of the S3 API against a store of ours. `make conformance-s3 ARGS="-k multipart"`.
conformance-s3:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort $(CHECKS)
	/usr/bin/python3 Tests/Conformance/s3.py $(ARGS)

# OpenStack's own tests against a store of ours with its identity and image services. `make conformance-cloud ARGS="tempest.api.object_storage"`.
conformance-cloud:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort $(CHECKS)
	.venv/bin/python Tests/Conformance/tempest.py $(ARGS)

# tempest's volume tests that need no server. `make conformance-volumes ARGS=test_volumes_list`.
conformance-volumes: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/volumes.py $(ARGS)

# tempest's network tests, as root. `make conformance-networks ARGS=test_routers`.
.PHONY: conformance-networks bench-network
conformance-networks: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/networks.py $(ARGS)

# The API tests of neutron-tempest-plugin, as root. `make conformance-neutron ARGS=test_trunk`.
.PHONY: conformance-neutron
conformance-neutron: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/neutron_plugin.py $(ARGS)

# The API tests of Octavia's and Barbican's tempest plugins, as root. `make conformance-balancers ARGS=test_l7rule`.
.PHONY: conformance-balancers
conformance-balancers: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/balancers.py $(ARGS)

# New ports on a real OVN, against ovn-nbctl and at two sizes; then load balancers. As root. `make bench-network ARGS="--ports 2000"`.
bench-network: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Network/network.py $(ARGS)
	.venv/bin/python benchmarks/Network/balancers.py

# tempest's compute tests, on simulated guests. `make conformance-compute ARGS=test_server_actions`.
.PHONY: conformance-compute
conformance-compute: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/compute.py $(ARGS)

# The compute API on simulated hosts; then, as root, the boot of real guests, the idle footprint and `launch`.
# `make bench-compute ARGS="--mebibytes 100 --samples 3"`.
.PHONY: bench-compute
bench-compute: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Compute/api.py
	.venv/bin/python benchmarks/Compute/scale.py
	.venv/bin/python benchmarks/Compute/burst.py
	.venv/bin/python benchmarks/Compute/boot.py $(ARGS)
	.venv/bin/python benchmarks/Compute/idle.py
	.venv/bin/python benchmarks/Compute/launch.py

# Three machines in namespaces, as root: how soon the cloud recovers from a power cut. `make bench-failover ARGS="--rounds 1"`.
.PHONY: bench-failover
bench-failover: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Failover/bench.py $(ARGS)

# Builds the images of the database engines and registers them in the cloud of the OS_* variables. `make database-images ENGINES=redis`.
ENGINES ?=
.PHONY: database-images bench-databases
database-images: release
	scripts/install-dependencies hypervisor
	scripts/database-images/build .build/databases $(ENGINES)
	.build/release/ringfort image register-databases .build/databases $(ENGINES)

# The first query, the pause for a backup and new replicas, as root. `make bench-databases ARGS="--engine mariadb --mebibytes 10 100"`.
bench-databases: release
	RINGFORT_TEST_ALL=1 scripts/install-dependencies test
	.venv/bin/python benchmarks/Databases/bench.py $(ARGS)

# Measures taken, read and stored. `make bench-metering ARGS="--metrics 20"`.
.PHONY: bench-metering
bench-metering: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Metering/bench.py $(ARGS)

# Aodh's and Gnocchi's tests, as root. `make conformance-metering ARGS=Negative`.
.PHONY: conformance-metering
conformance-metering: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/metering.py $(ARGS)

# Gnocchi's and Placement's own API tests, as root. `make conformance-placement ARGS=reshaper`.
.PHONY: conformance-metrics conformance-placement
conformance-metrics: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/metrics.py $(ARGS)

conformance-placement: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/placement.py $(ARGS)

# The functional tests of openstacksdk, as root. `make conformance-sdk ARGS=test_router`.
.PHONY: conformance-sdk
conformance-sdk: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/sdk.py $(ARGS)

# Every resource type against Heat's own schemas. `make conformance-schemas ARGS=Neutron`.
.PHONY: conformance-schemas
conformance-schemas: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/stacks_schemas.py $(ARGS)

# Keystone's and Glance's tests of who may do what. `make conformance-access ARGS=test_grant`.
.PHONY: conformance-access
conformance-access: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/tempest_plugins.py $(ARGS)

# Trove's scenario tests, on real guests, as root. `make conformance-databases ARGS="--engine mariadb Backup"`.
.PHONY: conformance-databases
conformance-databases: release
	RINGFORT_TEST_ALL=1 scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/databases.py $(ARGS)

# Heat's API and functional tests. `make conformance-orchestration ARGS=test_hooks`.
.PHONY: conformance-orchestration bench-orchestration
conformance-orchestration: release
	scripts/install-dependencies test
	.venv/bin/python Tests/Conformance/stacks.py $(ARGS)

# A stack of ports and volumes against the same calls made directly. `make bench-orchestration ARGS=200`.
bench-orchestration: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Orchestration/bench.py $(ARGS)

# Containers that a store of ours and an OpenStack Swift (Debian's) keep the same, both ways.
conformance-sync:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort $(CHECKS)
	/usr/bin/python3 Tests/Conformance/sync.py

# A cluster of another commit's program becomes one of today's, node by node, under load. `make upgrade PREVIOUS=COMMIT`; by default the first release.
PREVIOUS ?= 948b7b5
upgrade:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort $(CHECKS)
	scripts/build-previous $(PREVIOUS)
	cd Tests/Integration && \
		RINGFORT_PREVIOUS=$(CURDIR)/.build/previous/build/release/ringfort ../../.venv/bin/python -m unittest test_upgrade test_s3_documents.StoredDocumentTests \
		test_iam_web_identity.UpgradeTests

format:
	scripts/install-dependencies test
	scripts/lint --fix

lint:
	scripts/install-dependencies test
	scripts/lint
	scripts/tidy

# Compiles the lower folders of Sources/Proxy without the higher ones, and each API without the other.
.PHONY: layers
layers:
	scripts/install-dependencies build
	for omitted in "Gateway SwiftAPI S3API" "ContainerWorkers SwiftAPI" "ContainerWorkers S3API"; do \
		RINGFORT_PROXY_WITHOUT="$$omitted ProxyRouter.swift" swift build --target Proxy $(FAST) || exit; \
	done

# Micro-benchmarks against benchmarks/Thresholds. `make bench ARGS="--filter ring,device.commit"`.
bench:
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort-bench $(CHECKS)
	.build/release/ringfort-bench $(ARGS)

# Three storage processes and two proxies against all in one process; healing, audit, latency. `make bench-cluster ARGS="--quick"`.
bench-cluster:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort
	/usr/bin/python3 benchmarks/Cluster/bench.py $(ARGS)

# What a page of a listing costs among a million names, with versions, large objects and links, and without.
bench-listings:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort
	/usr/bin/python3 benchmarks/Listings/bench.py $(ARGS)

# What small requests cost the server through the S3 API, against the Swift API.
bench-s3:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort
	.venv/bin/python benchmarks/S3/bench.py $(ARGS)

# CPU time of PUT and GET with and without compression. `make bench-compression ARGS="--sizes 1024 --runs 30"`.
.PHONY: bench-compression
bench-compression: release
	python3 benchmarks/Compression/bench.py $(ARGS)

# The same S3 load on Ringfort, MinIO, Garage, SeaweedFS and nginx. `make bench-s3-peers ARGS="--peers DIRECTORY"`.
bench-s3-peers: release
	scripts/install-dependencies peers
	/usr/bin/python3 benchmarks/S3Peers/compare.py $(ARGS)

# A large image against the same bytes as objects. `make bench-images ARGS="--gibibytes 2"`.
bench-images:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort
	.venv/bin/python benchmarks/Images/bench.py $(ARGS)

# fio on a volume, beside qemu-nbd and Ceph RBD; then space, memory, snapshots, backups, rewinding and fair shares. `make bench-volumes ARGS=--quick`.
.PHONY: bench-volumes
bench-volumes:
	scripts/install-dependencies test
	swift build $(RELEASE) --product ringfort
	.venv/bin/python benchmarks/Volumes/bench.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/protection.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/shares.py $(ARGS)

# The dashboard in Chromium, and the real Horizon against our APIs.
.PHONY: test-dashboard bench-dashboard
test-dashboard: release
	scripts/install-dependencies browser
	PYTHONPATH=Tests/Integration .venv/bin/python -m unittest discover Tests/Dashboard

# The server list and a folder, in the dashboard and in Horizon. `make bench-dashboard ARGS="--servers 100 --objects 20000"`.
bench-dashboard: release
	scripts/install-dependencies browser
	.venv/bin/python benchmarks/Dashboard/bench.py $(ARGS)

# Ringfort, OpenStack Swift and nginx in turn under the same load, then identity services. `make bench-peers ARGS="--quick --only ringfort,nginx"`.
bench-peers:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort
	/usr/bin/python3 benchmarks/Peers/bench.py $(ARGS)
	$(if $(ARGS),,/usr/bin/python3 benchmarks/Peers/identity.py)

# The last of these alone: Ringfort's identity service and Debian's Keystone.
bench-identity:
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort
	/usr/bin/python3 benchmarks/Peers/identity.py $(ARGS)
