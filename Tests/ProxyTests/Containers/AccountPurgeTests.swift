import Access
import Daemon
import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct AccountPurgeTests {
    /// The reaper and the purge of a project keep a container unless this finds no lock.
    @Test func aDamagedObjectIsUnlockedUnlessAnotherReplicaMayHaveALock() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("o", [1]).isStored)
        let target = cluster.target("o")
        // Only the third replica has the hold.
        let time = Timestamp(ticks: Clock.ticks(skew: 200))
        try cluster.store([1], as: target, at: time, on: 2)
        let held = ObjectHead(
            account: target.account, container: target.container, object: target.object, size: 1, etag: [],
            contentType: "a/b".bytes
        ).with(S3Item.legalHold, "ON".bytes)
        cluster.update(target, to: held.encoded(), above: time, on: 2)
        let rows = try await cluster.run { try await $0.replicas.page(cluster.container(), after: [], limit: 1).rows }
        try #require(rows.count == 1)
        func isLocked() async -> Bool? {
            try? await cluster.run { loop in
                try await AccountPurge(loop, account: target.account).firstLock(among: rows, of: target.container)
                    != nil
            }
        }

        for node in cluster.nodes { node.fault = .refuses(.corrupt) }
        #expect(await isLocked() == false)
        cluster.nodes[2].fault = nil
        #expect(await isLocked() == true)
        for away in cluster.nodes.indices {
            for node in cluster.nodes { node.fault = .refuses(.corrupt) }
            cluster.nodes[away].fault = .refuses(.unreachable)
            #expect(await isLocked() == nil)
        }
        cluster.heal()
        try await cluster.stop()
    }

    /// A source with one version.
    private struct Source: ForeignSources, ForeignSource {
        struct Cursor: ForeignCursor {
            var key: ForeignKey?

            mutating func next() -> ForeignKey? { key.take() }
            mutating func skip(to start: [UInt8]) { key = nil }
        }

        let workers: WorkerPool
        let isHeld: Bool
        let keepsVersions = true
        let acceptsLoss = false
        var keys: ObjectKeys? { nil }

        func source(_ id: String) -> any ForeignSource { self }
        func isFrozen(_ id: String) -> Bool { true }

        func key(_ name: [UInt8]) -> ForeignKey? {
            let version = ForeignVersion(
                id: VersionID(Timestamp(ticks: 100_000)), isDeleteMarker: false, size: 0,
                etag: ByteText.hex(BodyDigest.ofEmptyBody), handle: 0)
            return name == "o".bytes ? ForeignKey(name, versions: [version]) : nil
        }

        func keys(from start: [UInt8], under prefix: [UInt8]) -> any ForeignCursor { Cursor(key: key("o".bytes)) }

        func details(of version: ForeignVersion) -> ForeignDetails {
            let hold = MetadataItem(name: S3Item.legalHold, value: (isHeld ? "ON" : "OFF").bytes)
            return ForeignDetails(ObjectMetadata(contentType: "a/b".bytes, items: [hold]))
        }

        func read(_ range: Range<Int64>, of version: ForeignVersion) -> [UInt8] { [] }
        func requireFillable() {}
        func requireUnchanged() {}
    }

    @Test(arguments: [true, false])
    func aLockIsSeenBeforeAMigrationHasCopiedItsVersion(isHeld: Bool) async throws {
        let cluster = try await TestCluster()
        let lock = ObjectHead.Header(name: S3Item.lock, value: LockConfiguration().stored)
        #expect(await cluster.create(metadata: [lock, BucketBase.foreign("source").header]).isStored)
        let subject = try await cluster.run { loop -> String? in
            loop.foreignSources = Source(workers: loop.workers, isHeld: isHeld)
            let step = try await AccountPurge(loop, account: cluster.container().account).scan("c".bytes, after: [])
            return if case .locked(let lock) = step { lock.subject } else { nil }
        }
        #expect(subject == (isHeld ? "version of o" : nil))
        try await cluster.stop()
    }

    /// As in the destination of a replica.
    @Test(arguments: [true, false])
    func aLockIsSeenInABucketWithoutObjectLock(isHeld: Bool) async throws {
        try await TestProxy.run { proxy in
            let hold = ["x-amz-object-lock-legal-hold": isHeld ? "ON" : "OFF"]
            for door in [
                Door.s3("PUT /main"), .s3("PUT /main?versioning", body: Door.versioning),
                .s3("PUT /main?object-lock", body: Door.lock), .s3("PUT /main/key", hold, body: Door.payload),
            ] {
                #expect(try await proxy.send(door.request(by: .owner)).status == 200)
            }
            try await proxy.set([S3Item.lock: ""], of: "main")
            let mayHaveLocks = try await proxy.cluster.run { loop in
                try await AccountPurge(loop, account: TestProxy.account).mayHaveLocks("main".bytes)
            }
            #expect(mayHaveLocks == true)

            let deletion = Door.swift("deleteAccount", "DELETE /").request(by: .reseller)
            #expect(try await proxy.send(deletion).status == (isHeld ? 409 : 204))

            let step = try await proxy.cluster.run { loop in
                let purge = AccountPurge(loop, account: TestProxy.account)
                let row = try await purge.row(of: "main".bytes)
                return try await purge.empty(#require(row), after: [])
            }
            if case .locked = step { #expect(isHeld) } else { #expect(!isHeld) }
        }
    }
}
