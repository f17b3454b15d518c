# `make help` lists the targets that have a comment beginning with two hashes.
.PHONY: run run-cloud demo test quick integration unit simulate format lint test-all package package-arm64 install manual help
.PHONY: test-all-table test-all-reset api database-images build build-store build-program build-tests
.PHONY: release release-programs

DATA ?= ./data
PREFIX ?= /usr/local
# Passed to the program behind a benchmark, a suite or a simulation.
ARGS ?=
# The tests run mkfs.ext4, slapd and others, which Debian puts only on root's PATH.
export PATH := $(PATH)$(if $(findstring :/usr/sbin:,:$(PATH):),,:/usr/sbin)

# Every target may import only what Package.swift says, which keeps the floors apart.
CHECKS := --explicit-target-dependency-import-check error
# Debug information and the index for editors make a build slower, and no test needs them.
FAST := -debug-info-format none --disable-index-store
# The fully optimized build that is shipped. The Swift runtime is linked in, so the program needs no toolchain.
# Checks of exclusive access to memory would cost a tenth of a request's time; the debug build has them.
RELEASE := -c release --static-swift-stdlib $(FAST) -Xswiftc -enforce-exclusivity=unchecked
PROGRAM := .build/release/ringfort
# The development build, which `run`, `run-cloud`, `demo` and `test` share. See scripts/build.
DEVELOPMENT_PROGRAM := .build/dev/release/ringfort
# The same program without the services that run guests.
STORE_PROGRAM := .build/dev/store/ringfort
DEBUG_TESTS := --scratch-path .build/tests $(FAST) --disable-xctest -Xswiftc -use-ld=lld $(CHECKS)

run: build-store ## Build the store and its dashboard, and start it in ./data (DATA=DIR); Ctrl-C stops it
	@exec scripts/run store $(STORE_PROGRAM) "$(DATA)"

run-cloud: build-program ## The same with all OpenStack services and, as root, a hypervisor
	@exec scripts/run cloud $(DEVELOPMENT_PROGRAM) "$(DATA)"

demo: build-program ## Boot a guest with a volume and a floating IP; uses sudo
	scripts/install-dependencies demo
	scripts/demo $(DEVELOPMENT_PROGRAM) demo-data

test: ## Lint, unit tests and the quick integration tests
	@scripts/install-dependencies --announce $(or $(RINGFORT_TEST_LEVEL),test)
	@scripts/test

# A debug build of only what the tests need, because SwiftPM would link all tests after every change.
ONLY ?=
FILTER ?= $(ONLY)
quick: ## One folder of unit tests: ONLY=CloudSimulation [FILTER=SchedulerTests]
	$(if $(ONLY),,$(error Name a folder of Tests, as in: make quick ONLY=BlockStorageTests))
	scripts/install-dependencies build
	RINGFORT_ONLY=$(ONLY) swift build $(DEBUG_TESTS) --build-tests
	UNIT_TESTS=.build/tests/debug/ringfortPackageTests.xctest scripts/test-units --filter '$(FILTER)'

unit: build-tests ## All unit tests
	scripts/test-units

TESTS ?=
integration: $(if $(RINGFORT_TEST_ALL),release-programs,build-tests) ## Integration tests: [TESTS=test_durability]
	scripts/install-dependencies test
	.venv/bin/python Tests/Integration/run.py $(TESTS)

SEED ?=
SECONDS ?= $(or $(SIMULATE_SECONDS),60)
TRACE ?=
simulate: ## Simulated clusters under faults: [SECONDS=60], or SEED=7 [TRACE=1]
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort-simulate $(CHECKS)
	@echo "commit $$(git describe --always --dirty)"
	.build/release/ringfort-simulate $(if $(SEED),--seed $(SEED),--seconds $(SECONDS)) $(if $(TRACE),--trace) $(ARGS)
	$(if $(SEED)$(ARGS),,.build/release/ringfort-simulate --membership --seconds $$(($(SECONDS) / 4 + 1)))
	$(if $(SEED)$(ARGS),,.build/release/ringfort-simulate --operator --seconds $$(($(SECONDS) / 2 + 1)))
	$(if $(SEED)$(ARGS),,.build/release/ringfort-simulate --buckets --seconds $$(($(SECONDS) / 4 + 1)))

format: ## Format the code
	scripts/install-dependencies lint
	scripts/lint --fix

lint: ## Check the format, the types and the project's own rules
	scripts/install-dependencies lint
	scripts/lint
	scripts/tidy

PARTS ?=
SINCE ?=
test-all: ## Every test in its long form; takes hours, and resumes: [PARTS="cloud guests"]
	@scripts/test-all $(if $(SINCE),--since '$(SINCE)') $(PARTS)

test-all-table test-all-reset:
	@scripts/test-all --$(@:test-all-%=%)

manual: ## The manual as a site with a search, in .build/manual
	@scripts/install-dependencies manual
	.build/mkdocs/bin/python -B -m mkdocs build --config-file scripts/manual/mkdocs.yml

package: release manual ## The release: Debian packages, a tarball and images in .build/package
	scripts/install-dependencies package
	[ "$$(uname -m)" != x86_64 ] || scripts/check-freed-objects "$(PROGRAM)"
	rm -rf .build/package
	packaging/build "$(PROGRAM)" .build/package
	packaging/build-image "$(PROGRAM)" .build/package
	packaging/write-checksums .build/package

package-arm64: manual ## The same for arm64, built on x86-64, in .build/package-arm64; needs root
	scripts/install-dependencies arm64
	scripts/arm64 build $(RELEASE) --product ringfort
	scripts/install-dependencies package
	rm -rf .build/package-arm64 .build/licenses
	packaging/collect-licenses .build/licenses
	scripts/arm64 root env LICENSES=.build/licenses packaging/build $(ARM64)/ringfort .build/package-arm64
	scripts/arm64 root env LICENSES=.build/licenses packaging/build-image $(ARM64)/ringfort .build/package-arm64
	packaging/write-checksums .build/package-arm64

install: release manual ## The same program, its manual and a systemd unit: [PREFIX=/usr/local]
	packaging/install-files "$(PROGRAM)" "$(PREFIX)" "$(DESTDIR)$(PREFIX)"
	python3 packaging/collect-licenses --partial "$(DESTDIR)$(PREFIX)/share/doc/ringfort/licenses"

help:
	@awk -F ':.* ## ' '/^[a-z-]+:.* ## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile
	@printf '\nMore targets are in %s.\n' "$(subst $() ,$(COMMA) ,$(filter %.mk,$(MAKEFILE_LIST)))"
COMMA := ,

# Rewrites the OpenAPI descriptions in Documentation/api from the routes.
api:
	UPDATE_API=1 $(MAKE) integration TESTS=test_cloud_api

# Builds the images of the database engines and registers them in the cloud of the OS_* variables. `make database-images ENGINES=redis`.
ENGINES ?=
database-images: build-program
	scripts/install-dependencies hypervisor
	scripts/database-images/build .build/databases $(ENGINES)
	$(DEVELOPMENT_PROGRAM) image register-databases .build/databases $(ENGINES)

# A debug build, in .build/debug.
build:
	scripts/install-dependencies build
	swift build $(CHECKS)

build-store:
	@scripts/install-dependencies build
	@scripts/build store
	@mkdir -p $(dir $(STORE_PROGRAM)) && ln -sf ../release/ringfort-store $(STORE_PROGRAM)

build-program:
	@scripts/install-dependencies build
	@scripts/build program

# The long form runs the unit tests in a debug build, which has assertions, and the integration tests on the release build.
build-tests:
	@scripts/install-dependencies test
	$(if $(RINGFORT_TEST_ALL),swift build $(DEBUG_TESTS) --build-tests,@scripts/build tests)

release:
	@scripts/install-dependencies build
	@scripts/build release $(RELEASE) $(CHECKS)

release-programs: release
	swift build $(RELEASE) --product ringfort-simulate $(CHECKS)
	swift build $(RELEASE) --product ringfort-messaging-peer $(CHECKS)

include Tests/long.mk Tests/Conformance/suites.mk benchmarks/benchmarks.mk
