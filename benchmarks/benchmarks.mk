# The benchmarks, on the release build. See benchmarks/README.md.
.PHONY: bench-network bench-compute bench-failover bench-databases bench-metering bench-orchestration bench
.PHONY: bench-cluster bench-listings bench-width bench-compression bench-s3-peers bench-builds bench-previous bench-images bench-volumes
.PHONY: bench-site-keys bench-replication bench-instructions
.PHONY: bench-dashboard bench-peers bench-identity bench-scale bench-disks bench-s3-daily bench-commands bench-audit

# New ports on a real OVN, against ovn-nbctl and at two sizes; then load balancers. As root. `make bench-network ARGS="--ports 2000"`.
bench-network: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Network/network.py $(ARGS)
	.venv/bin/python benchmarks/Network/balancers.py

# The compute API on simulated hosts; then, as root, the boot of real guests, the idle footprint and `launch`.
# `make bench-compute ARGS="--mebibytes 100 --samples 3"`.
bench-compute: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Compute/api.py
	.venv/bin/python benchmarks/Compute/pages.py $(PROGRAM)
	.venv/bin/python benchmarks/Compute/scale.py
	.venv/bin/python benchmarks/Compute/burst.py
	.venv/bin/python benchmarks/Compute/hosts.py
	.venv/bin/python benchmarks/Compute/boot.py $(ARGS)
	.venv/bin/python benchmarks/Compute/conditions.py
	.venv/bin/python benchmarks/Compute/idle.py
	.venv/bin/python benchmarks/Compute/launch.py

# Three machines in namespaces, as root: how soon the cloud recovers from a power cut. `make bench-failover ARGS="--rounds 1"`.
bench-failover: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Failover/bench.py $(ARGS)

# The first query, the pause for a backup and new replicas, as root. `make bench-databases ARGS="--engine mariadb --mebibytes 10 100"`.
bench-databases: release
	RINGFORT_TEST_ALL=1 scripts/install-dependencies test
	.venv/bin/python benchmarks/Databases/bench.py $(ARGS)

# Measures taken, read and stored. `make bench-metering ARGS="--metrics 20"`.
bench-metering: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Metering/bench.py $(ARGS)

# A stack of ports and volumes against the same calls made directly. `make bench-orchestration ARGS=200`.
bench-orchestration: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Orchestration/bench.py $(ARGS)

# Micro-benchmarks against benchmarks/Thresholds. `make bench ARGS="--filter ring,device.commit"`.
bench:
	scripts/install-dependencies build
	swift build $(RELEASE) --product ringfort-bench $(CHECKS)
	.build/release/ringfort-bench $(ARGS)

# Three storage processes and two proxies against all in one process; healing, audit, latency. `make bench-cluster ARGS="--quick"`.
bench-cluster: release
	scripts/install-dependencies peers
	/usr/bin/python3 benchmarks/Cluster/bench.py $(ARGS)

# What a page of a listing costs among a million names, with versions, large objects and links, and without.
bench-listings: release
	scripts/install-dependencies peers
	/usr/bin/python3 benchmarks/Listings/bench.py $(ARGS)
	.venv/bin/python benchmarks/Listings/costs.py
	.venv/bin/python benchmarks/Listings/idle.py
	.venv/bin/python benchmarks/Listings/usage.py

# A hung disk, a large bucket, modelled hard disks and a map of 10,000 devices. `make bench-scale ARGS="--only hung"`.
bench-scale: release
	scripts/install-dependencies test
	scripts/install-dependencies peers
	swift build $(RELEASE) --product ringfort-bench
	.venv/bin/python benchmarks/Scale/bench.py $(ARGS)

# Uploads, rebuilds and drains on modelled hard disks in slow motion. `make bench-disks ARGS="--only drain"`.
bench-disks: release
	scripts/install-dependencies test
	scripts/install-dependencies peers
	TMPDIR=/dev/shm .venv/bin/python benchmarks/Scale/disks.py $(ARGS)

# CPU time of every kind of request, beside MinIO, SeaweedFS, mc and s5cmd. As root. `make bench-width ARGS="--rows HTTPS"`.
bench-width: release
	scripts/install-dependencies s3-peers
	/usr/bin/python3 benchmarks/S3Peers/width.py $(ARGS)

# How close a limited user gets to the limit on three nodes.
.PHONY: bench-limits
bench-limits: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Limits/bench.py $(ARGS)

# A node's CPU time for changes and object requests, with and without the audit log.
bench-audit: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Audit/bench.py $(ARGS)
	.venv/bin/python benchmarks/Audit/deletion.py

# `ringfort cp`, `sync` and `ls` beside s5cmd, and `server list`. `make bench-commands ARGS="--peers DIRECTORY"`.
bench-commands: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Commands/bench.py $(ARGS)

# `ringfort migrate DIRECTORY` beside `mc mirror`. `make bench-migration ARGS="--drives 6"`.
.PHONY: bench-migration
bench-migration: release
	scripts/install-dependencies ci
	.venv/bin/python benchmarks/Migration/drives.py $(ARGS)

# Snapshots, forks and the start on MinIO's drives. `make bench-snapshots ARGS="--scale 0.02"`.
.PHONY: bench-snapshots
bench-snapshots: release
	scripts/install-dependencies ci
	.venv/bin/python benchmarks/Snapshots/bench.py $(ARGS)

# A bucket's conversion from replicas to 4+2. `make bench-conversion ARGS="--objects 64"`.
.PHONY: bench-conversion
bench-conversion: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Conversion/bench.py $(ARGS)

# CPU time of PUT and GET with and without compression. `make bench-compression ARGS="--sizes 1024 --runs 30"`.
bench-compression: release
	python3 benchmarks/Compression/bench.py $(ARGS)

# The same S3 load on Ringfort, MinIO, Garage, SeaweedFS and nginx. `make bench-s3-peers ARGS="--rows put4k"`.
bench-s3-peers: release
	scripts/install-dependencies s3-peers
	/usr/bin/python3 benchmarks/S3Peers/compare.py $(ARGS)

# Signed payloads, versions, copies, ranges and TLS, beside MinIO and SeaweedFS. `make bench-s3-daily ARGS="--rows TLS"`.
bench-s3-daily: release
	scripts/install-dependencies s3-peers
	/usr/bin/python3 benchmarks/S3Peers/daily.py $(ARGS)

# Instructions for one small S3 request; needs valgrind. `make bench-instructions ARGS="PROGRAM OTHER_PROGRAM"`.
bench-instructions: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/S3Peers/instructions.py $(or $(ARGS),$(PROGRAM))

# The speed of the development build as a share of the package's, as root.
bench-builds: release build-program
	scripts/install-dependencies test
	.venv/bin/python benchmarks/S3Peers/builds.py $(ARGS)

# The CPU time of small requests, against the program of another commit. `make bench-previous PREVIOUS=27c2cfc9`.
bench-previous: release
	scripts/install-dependencies test
	previous=$$(scripts/build-previous $(PREVIOUS) $(RELEASE)) && \
		.venv/bin/python benchmarks/S3Peers/previous.py --previous "$$previous" $(ARGS)

# The lag of replication between two sites, and how fast a backlog drains. `make bench-replication ARGS="--rate 200"`.
bench-replication: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Replication/bench.py $(ARGS)

# How soon a new or revoked key counts at a linked site. `make bench-site-keys ARGS="--users 10000"`.
bench-site-keys: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Replication/keys.py $(ARGS)

# A large image against the same bytes as objects. `make bench-images ARGS="--gibibytes 2"`.
bench-images: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Images/bench.py $(ARGS)

# fio on a volume, beside qemu-nbd and Ceph RBD; then space, memory, snapshots, backups, rewinding and fair shares. `make bench-volumes ARGS=--quick`.
bench-volumes: release
	scripts/install-dependencies test
	.venv/bin/python benchmarks/Volumes/bench.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/protection.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/trash.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/shares.py $(ARGS)
	.venv/bin/python benchmarks/Volumes/encryption.py $(ARGS)

# The server list and a folder, in the dashboard and in Horizon. `make bench-dashboard ARGS="--servers 100 --objects 20000"`.
bench-dashboard: release
	scripts/install-dependencies browser
	.venv/bin/python benchmarks/Dashboard/bench.py $(ARGS)

# Ringfort, OpenStack Swift and nginx in turn under the same load, then identity services. `make bench-peers ARGS="--quick --only ringfort,nginx"`.
bench-peers: release
	scripts/install-dependencies peers
	/usr/bin/python3 benchmarks/Peers/bench.py $(ARGS)
	$(if $(ARGS),,/usr/bin/python3 benchmarks/Peers/identity.py)

# The last of these alone: Ringfort's identity service and Debian's Keystone.
bench-identity: release
	scripts/install-dependencies peers
	/usr/bin/python3 benchmarks/Peers/identity.py $(ARGS)
