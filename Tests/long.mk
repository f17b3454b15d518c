# Long and random checks, which `make test-all` runs. See Documentation/design/testing.md.
.PHONY: debug-simulator races torture soak soak-single simulate-cloud planted planted-cloud upgrade same-responses layers
.PHONY: build-arm64-tests test-arm64

# For the test that compares the simulator's debug build with its release build.
debug-simulator:
	scripts/install-dependencies build
	swift build $(DEBUG_TESTS) --product ringfort-simulate

# 200 clients race for one key through two proxies while a storage server is killed: 1,000 rounds of each condition, in some ten minutes.
races:
	RACE_ROUNDS=1000 $(MAKE) integration TESTS=test_s3_races.ConditionTests

# A cluster under load while its nodes are killed, stopped, cut off and damaged. As root it has more kinds of faults.
TORTURE_SECONDS ?= 600
TORTURE ?=
torture: release
	scripts/install-dependencies test
	cd Tests/Integration && ../../.venv/bin/python -m harness.torture --seconds $(TORTURE_SECONDS) $(TORTURE)

# Three nodes with all features in use under those faults, as root. Memory, files, threads and space must level off.
SOAK_SECONDS ?= 3600
soak: release
	scripts/install-dependencies test
	cd Tests/Integration && ../../.venv/bin/python -m harness.soak --seconds $(SOAK_SECONDS) $(ARGS)

# The same on one disk with one copy.
soak-single:
	$(MAKE) soak ARGS="--single $(ARGS)"

# The OpenStack services under faults at every step, and from SEEDS new seeds. `make simulate-cloud SEED=7 TRACE=1` shows one run.
# `make simulate-cloud SERVICES=stacks` runs one group of tests. A simulation has one thread, so a group's halves run side by side.
SEEDS ?= 100
SERVICES ?= compute stacks databases
FILTERS_compute := '.EveryStep' '.(?!EveryStep|Stack|Database)'
FILTERS_stacks := '.StackStep' '.Stack(?!Step)'
FILTERS_databases := '.DatabaseStep' '.Database(?!Step)'
CLOUD_FILTERS = $(if $(SEED),'.*RandomTests',$(foreach group,$(SERVICES), \
	$(or $(FILTERS_$(group)),$(error SERVICES takes compute, stacks and databases, not '$(group)'))))
simulate-cloud:
	RINGFORT_TEST_ALL=1 $(MAKE) build-tests
	printf 'CloudSimulation%s\n' $(CLOUD_FILTERS) | \
		RINGFORT_TEST_ALL=1 TRACE=$(TRACE) $(if $(SEED),RINGFORT_TEST_SEED=$(SEED) SEEDS=1,SEEDS=$(SEEDS)) \
		xargs -P 2 -n 1 scripts/test-units --filter

# libFuzzer on the parsers of outside input, one after the other. `make fuzz FUZZ_SECONDS=600 ARGS="tar json"`.
.PHONY: fuzz
# Without --quiet, SwiftPM lists the files that this build leaves out.
FUZZ_SECONDS ?= 45
fuzz:
	scripts/install-dependencies hypervisor
	RINGFORT_FUZZ_BUILD=1 swift build -c release --scratch-path .build/fuzz $(FAST) -Xswiftc -use-ld=lld \
		-Xswiftc -no-emit-module-separately-wmo -Xswiftc -gline-tables-only --product Fuzz --quiet
	python3 -B Tests/Fuzz/run.py .build/fuzz/release/Fuzz --seconds $(FUZZ_SECONDS) $(ARGS)

# Bugs that are planted into a copy of the sources and switched on one after the other: each has to be found. `make planted ARGS="--only digests"`.
planted:
	scripts/install-dependencies build
	python3 Tests/Simulate/planted.py $(ARGS)

# The same for the cloud's simulation. `make planted-cloud ARGS="--only rebuild"`.
planted-cloud:
	scripts/install-dependencies build
	python3 -B Tests/Simulate/planted_cloud.py $(ARGS)

# A cluster of another commit's program becomes one of today's, node by node, under load. `make upgrade PREVIOUS=COMMIT`; by default 1.0.0.
# So does one store in MinIO's place. Then today's program opens documents that only the first release accepted.
PREVIOUS ?= 27c2cfc9
upgrade: release
	scripts/install-dependencies ci
	previous=$$(scripts/build-previous $(PREVIOUS)) && cd Tests/Integration && \
		RINGFORT_PREVIOUS=$$previous ../../.venv/bin/python -m unittest releases.test_upgrade releases.test_minio_upgrade \
		releases.test_upgrade_finish.FinishTests.test_nodes_of_1_0_follow_the_first_upgraded_node_to_their_own_level
	previous=$$(scripts/build-previous 948b7b5) && cd Tests/Integration && \
		RINGFORT_PREVIOUS=$$previous ../../.venv/bin/python -m unittest s3_api.test_s3_documents.StoredDocumentTests

# Another commit's program and today's get the same requests. `make same-responses PREVIOUS=COMMIT`; by default HEAD's parent.
same-responses: build-program
	scripts/install-dependencies test
	previous=$$(scripts/build-previous $(if $(filter file,$(origin PREVIOUS)),HEAD^,$(PREVIOUS))) && \
		cd Tests/Integration && RINGFORT=$(CURDIR)/$(DEVELOPMENT_PROGRAM) \
		RINGFORT_PREVIOUS=$$previous ../../.venv/bin/python -m unittest releases.test_same_responses

# Compiles the folders of the Proxy module without those that they must not need, from the top down.
PROXY_LAYERS := Objects LargeObjects Multipart Writes Versions Events Records Buckets Loop Metadata Replicas
layers:
	scripts/install-dependencies build
	RINGFORT_PROXY_WITHOUT=Workers swift build --target Proxy $(FAST)
	omitted="Gate Gateway"; for folder in "" Workers $(PROXY_LAYERS); do \
		omitted="$$omitted $$folder"; RINGFORT_PROXY_WITHOUT="$$omitted" swift build --target Proxy $(FAST) || exit; \
	done

# The store's tests on a cross build for arm64, under qemu-user. Its Swift 6.2 cannot compile ProxyTests.
ARM64 := .build/arm64/aarch64-unknown-linux-gnu/release
ARM64_UNITS := RingTests ErasureCodingTests DeviceLogTests StorageWireTests ObjectServerTests ContainerServerTests \
	StorageTests HTTPServerTests S3ProtocolTests SimulationTests
ARM64_FILES := test_api test_s3 test_s3_uploads test_released_data test_crash_reports
build-arm64-tests:
	scripts/install-dependencies arm64
	RINGFORT_DEVELOPMENT_BUILD=1 RINGFORT_ONLY="Main $(ARM64_UNITS)" scripts/arm64 build -c release --build-tests \
		--disable-xctest -Xswiftc -enforce-exclusivity=unchecked -Xswiftc -no-emit-module-separately-wmo

# Emulation is too slow for the long form and its limits on elapsed time.
test-arm64: build-program build-arm64-tests
	scripts/install-dependencies test
	RINGFORT_TEST_ALL= UNIT_TESTS=$(ARM64)/ringfortPackageTests.xctest scripts/arm64 run scripts/test-units --filter .
	RINGFORT_TEST_ALL= RINGFORT=$(ARM64)/ringfort scripts/arm64 run .venv/bin/python Tests/Integration/run.py $(ARM64_FILES)
	RINGFORT_TEST_ALL= RINGFORT_ARM64=$(CURDIR)/$(ARM64)/ringfort scripts/arm64 run .venv/bin/python Tests/Integration/run.py test_arm64
