import Access
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// Single records in buckets with snapshots, and in forks.
@Suite struct KeptRecordTests {
    private static func body(_ size: Int) -> [UInt8] { (0..<size).map { UInt8(truncatingIfNeeded: $0 / 7) } }

    private static func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        return cluster
    }

    // MARK: Snapshots

    /// These writers know nothing of the snapshot.
    @Test(arguments: [0, 100, 300_000])
    func noWriteChangesASnapshot(size: Int) async throws {
        let cluster = try await Self.cluster()
        let names = ["replaced", "deleted", "changed", "same", String(repeating: "k", count: 1024)]
        var before: [Shown?] = []
        for name in names {
            #expect(await cluster.put(name, Self.body(size)).isStored)
            before.append(try await cluster.shown(name))
        }
        let snapshot = try await cluster.takeSnapshot()
        #expect(await cluster.put("replaced", Self.body(size + 1)).isStored)
        #expect(await cluster.put("replaced", [1]).isStored)
        #expect(await cluster.delete("deleted").isStored)
        #expect(await cluster.post("changed", type: "a/b").isStored)
        #expect(await cluster.delete(names[4]).isStored)
        #expect(await cluster.put("new", [1], ifAbsent: true).isStored)
        #expect(await cluster.put("same", [1], ifAbsent: true) == .exists)

        for (name, shown) in zip(names, before) { #expect(try await cluster.shown(name, at: snapshot) == shown) }
        #expect(try await cluster.shown("new", at: snapshot) == nil)
        #expect(try await cluster.shown("changed")?.head.contentType == "a/b".bytes)
        #expect(await cluster.get("replaced") == .body([1]))
        #expect(await cluster.get("deleted") == .missing)
        #expect(await cluster.list { $0.prefix = KeptName.prefix }?.count == 4)
        try await cluster.stop()
    }

    @Test func theStatusOfReplicationKeepsNoCopy() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        let snapshot = try await cluster.takeSnapshot()
        let place = try await cluster.place("o", in: "c", at: nil)
        try await cluster.run { loop in
            let record = try #require(try await loop.records.find(place))
            try await loop.records.updateInTick(of: record, at: place) { $0.with(S3Item.replication, "FAILED".bytes) }
        }
        #expect(try await cluster.shown("o")?.head.item(S3Item.replication) == "FAILED".bytes)
        #expect(await cluster.list { $0.prefix = KeptName.prefix }?.isEmpty == true)
        #expect(await cluster.delete("o").isStored)
        #expect(try await cluster.shown("o", at: snapshot)?.body == [1])
        try await cluster.stop()
    }

    @Test func eachSnapshotFindsItsOwnRecord() async throws {
        let cluster = try await Self.cluster()
        let states: [[UInt8]?] = [nil, [1], [1], [2], nil, nil, [3], nil]
        var snapshots: [Snapshot] = []
        for (previous, state) in zip([nil] + states, states) {
            if let state, state != previous { #expect(await cluster.put("o", state).isStored) }
            if state == nil { #expect(await cluster.delete("o").isStored) }
            snapshots.append(try await cluster.takeSnapshot())
        }
        for (snapshot, state) in zip(snapshots, states) {
            #expect(try await cluster.shown("o", at: snapshot)?.body == state)
        }
        try await cluster.stop()
    }

    @Test(arguments: ["delete", "update", "replace"])
    func aReservedWriteCrossesTheCut(_ kind: String) async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        let before = try await cluster.shown("o")
        let snapshot = try await cluster.run { loop in
            let reserved = try await loop.records.reserve(cluster.target("o"))
            let snapshot = try await BucketSnapshots(loop, cluster.container()).take()
            var head = try #require(reserved.record).head
            head.contentType = "a/b".bytes
            switch kind {
            case "delete": try await reserved.deleteOrFail()
            case "update": #expect(try await reserved.update(to: head))
            default:
                head.size = 0
                try await reserved.replace(withEmpty: head)
            }
            return snapshot
        }
        #expect(try await cluster.shown("o", at: snapshot) == before)
        #expect(try await cluster.shown("o")?.head.contentType == (kind == "delete" ? nil : "a/b".bytes))
        try await cluster.stop()
    }

    @Test func anOperationOnSeveralRecordsStartsOverAfterTheCut() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        await #expect(throws: ReservedObject.interrupted) {
            try await cluster.run { loop in
                let reserved = try await loop.records.reserve(cluster.target("o"), for: ReservedObject.Operation())
                _ = try await BucketSnapshots(loop, cluster.container()).take()
                try await reserved.deleteOrFail()
            }
        }
        #expect(await cluster.get("o") == .body([1]))
        try await cluster.stop()
    }

    @Test func aWriteWithItsOwnTimestampKeepsOnlyWhatItReplaces() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        let before = try #require(await cluster.shown("o"))
        let snapshot = try await cluster.takeSnapshot()
        func delete(at ticks: UInt64) async throws -> UInt64? {
            try await cluster.run { try await $0.records.delete(cluster.target("o"), at: Timestamp(ticks: ticks)) }?
                .ticks
        }
        #expect(try await delete(at: before.changed - 1) == nil)
        #expect(await cluster.list { $0.prefix = KeptName.prefix } == [])
        #expect(try await delete(at: before.changed + 1) == before.changed + 1)
        #expect(try await cluster.shown("o", at: snapshot) == before)
        try await cluster.stop()
    }

    @Test func whatCannotBeKeptIsNotDeleted() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        _ = try await cluster.takeSnapshot()
        for node in cluster.nodes { node.fault = .drops { if case .putObject = $0 { true } else { false } } }
        #expect(await cluster.delete("o").isUnavailable)
        #expect(await cluster.post("o", type: "a/b").isUnavailable)
        cluster.heal()
        #expect(try await cluster.shown("o")?.head.contentType == "text/plain".bytes)
        try await cluster.stop()
    }

    @Test func aSnapshotShowsACommittedVersionWithoutPublishingIt() async throws {
        let cluster = try await Self.cluster()
        let ids = [1, 2].map { VersionID(Timestamp(ticks: $0)) }
        try await cluster.run { loop in
            let (key, type) = (cluster.target("o"), StoredType(visible: "a/b".bytes[...]).asNewVersion(isPending: true))
            for id in ids {
                try await loop.records.putEmpty(at: key.version(id), ObjectMetadata(contentType: type.bytes))
            }
            let version = try #require(await loop.records.newestHead(key.version(ids[0])))
            try await loop.records.reserve(key).replace(withEmpty: VersionPointer(ids[0], version.head).head(at: key))
        }
        let key = try await cluster.place("o", at: cluster.takeSnapshot())
        let pending = try await cluster.run { loop in
            [
                try await loop.records.find(key.version(ids[0]))?.type.isPending,
                try await loop.records.find(key.version(ids[1]))?.type.isPending,
                try await loop.records.newestHead(cluster.target("o").version(ids[0]))?.type.isPending,
            ]
        }
        #expect(pending == [false, nil, true])
        #expect(await cluster.write { TestCluster.written(try await $0.records.delete(key)) }.isUnavailable)
        try await cluster.stop()
    }

    @Test func aKeptRecordDoesNotExpire() async throws {
        let cluster = try await TestCluster(skews: [0, 7_200 * 100_000])
        #expect(await cluster.create().isStored)
        let expiry = Clock.ticks(skew: 0) / 100_000 + 3_600
        try await cluster.run { loop in
            _ = try await loop.records.putEmpty(
                at: cluster.target("o"), ObjectMetadata(contentType: [97], deleteAt: expiry))
        }
        let place = try await cluster.place("o", at: cluster.takeSnapshot())
        #expect(await cluster.delete("o").isStored)
        let kept = cluster.target("o").beside(KeptName.encode("o".bytes, until: 1))
        #expect(try await cluster.run { try await $0.records.newestHead(kept)?.head.deleteAt } == 0)
        #expect(try await cluster.run { try await $0.records.find(place)?.head.deleteAt } == Int64(expiry))
        #expect(try await cluster.run(proxy: 1) { try await $0.records.find(place)?.head.deleteAt } == 0)
        try await cluster.stop()
    }

    // MARK: Forks

    @Test(arguments: [100, 300_000])
    func aForkAndItsParentGoTheirOwnWays(size: Int) async throws {
        let cluster = try await Self.cluster()
        let names = ["replaced", "deleted", "changed", "same"]
        for name in names { #expect(await cluster.put(name, Self.body(size)).isStored) }
        try await cluster.makeFork("f")
        #expect(await cluster.delete("same").isStored)
        let snapshot = try await cluster.takeSnapshot(of: "f")
        let modified = try #require(await cluster.shown("changed", in: "f")).changed

        #expect(await cluster.put("same", [1], in: "f", ifAbsent: true) == .exists)
        #expect(await cluster.put("replaced", [1], in: "f").isStored)
        #expect(await cluster.delete("deleted", in: "f").isStored)
        let changed = try await cluster.place("changed", in: "f")
        try await cluster.run { _ = try await $0.records.update(changed) { $0.head.with(S3Item.tags, [97]) } }

        #expect(try await cluster.shown("same", in: "f")?.body == Self.body(size))
        #expect(try await cluster.shown("replaced", in: "f")?.body == [1])
        #expect(try await cluster.shown("deleted", in: "f") == nil)
        #expect(await cluster.get("deleted", in: "f") == .missing)
        let copy = try #require(await cluster.shown("changed", in: "f"))
        #expect(copy.body == Self.body(size) && copy.head.item(S3Item.tags) == [97])
        #expect(copy.head.storedType.written?.ticks == modified)
        for name in names {
            let frozen = try await cluster.shown(name, in: "f", at: snapshot)
            #expect(frozen?.body == Self.body(size) && frozen?.head.headers == [])
            #expect(await cluster.get(name) == (name == "same" ? .missing : .body(Self.body(size))))
        }
        #expect(await cluster.put("deleted", [2], in: "f", ifAbsent: true).isStored)
        try await cluster.stop()
    }

    @Test(arguments: [100, 300_000])
    func aFillChangesNothingForClients(size: Int) async throws {
        let cluster = try await Self.cluster()
        for name in ["o", "deleted"] { #expect(await cluster.put(name, Self.body(size)).isStored) }
        try await cluster.makeFork("f")
        #expect(await cluster.delete("deleted", in: "f").isStored)
        let before = try await cluster.shown("o", in: "f")
        var filled: [Bool] = []
        for name in ["o", "o", "deleted", "missing"] {
            let place = try await cluster.place(name, in: "f")
            filled.append(try await cluster.run { try await $0.records.fill(place) })
        }
        #expect(filled == [true, false, false, false])
        #expect(try await cluster.shown("o", in: "f") == before)
        #expect(await cluster.get("o", in: "f") == .body(Self.body(size)))
        #expect(try await cluster.shown("deleted", in: "f") == nil)
        try await cluster.stop()
    }

    @Test func aFillIsDatedAfterAnEarlierBucketOfItsName() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        let original = try #require(await cluster.shown("o"))
        #expect(await cluster.create("f").isStored)
        #expect(await cluster.put("o", [2], in: "f").isStored)
        #expect(await cluster.delete("o", in: "f").isStored)
        guard case .stored(let deleted) = await cluster.deleteContainer("f") else { throw OperationError.contended }
        try await cluster.makeFork("f")
        let place = try await cluster.place("o", in: "f")
        #expect(try await cluster.run { try await $0.records.fill(place) })
        let copy = try #require(await cluster.shown("o", in: "f"))
        #expect(copy.changed > deleted.ticks)
        #expect(copy.head.storedType.modified?.ticks == original.changed)
        try await cluster.stop()
    }

    @Test func aForkInheritsNeitherLocksNorGrants() async throws {
        let cluster = try await Self.cluster()
        let items = [S3Item.legalHold, S3Item.accessControlList, S3Item.tags].map {
            MetadataItem(name: $0, value: [97])
        }
        try await cluster.run { loop in
            _ = try await loop.records.putEmpty(
                at: cluster.target("o"), ObjectMetadata(contentType: [97], items: items))
        }
        try await cluster.makeFork("f")
        try await cluster.makeFork("g", of: "f")
        let head = try await cluster.shown("o", in: "g")?.head
        #expect(head?.container == "g".bytes)
        #expect(head?.headers.map(\.name) == [S3Item.tags])
        try await cluster.stop()
    }

    @Test func aBaseThatIsGoneIsNoAbsence() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.put("o", [1]).isStored)
        try await cluster.makeFork("f")
        try await cluster.run { loop in
            _ = try await BucketSnapshots(loop, cluster.container()).amend { catalog, _ in catalog.snapshots = [] }
        }
        let error = await #expect(throws: OperationError.self) { try await cluster.shown("o", in: "f") }
        #expect(error?.kind == .unavailable)
        try await cluster.stop()
    }
}

/// What a client sees of a record.
private struct Shown: Equatable, Sendable {
    let head: ObjectHead
    let body: [UInt8]?
    /// In ticks.
    let changed: UInt64
}

extension TestCluster {
    fileprivate func takeSnapshot(of name: String = "c") async throws -> Snapshot {
        try await run { try await BucketSnapshots($0, self.container(name)).take() }
    }

    fileprivate func makeFork(_ name: String, of parent: String = "c") async throws {
        let items = try await run { loop in
            let head = try #require(await loop.replicas.read(self.container(parent)).head)
            return try await BucketSnapshots(loop, self.container(parent))
                .prepareFork(self.container(name), of: head, snapshot: nil).items
        }
        #expect(await create(name, metadata: items).isStored)
    }

    /// A target with the bucket's present history.
    fileprivate func place(_ object: String, in name: String = "c", at snapshot: Snapshot? = nil) async throws
        -> ObjectTarget
    {
        let head = try #require(await run { try await $0.replicas.read(self.container(name)).head })
        return target(object, in: name).with(history: BucketHistory(of: head, view: snapshot))
    }

    fileprivate func shown(_ object: String, in name: String = "c", at snapshot: Snapshot? = nil) async throws -> Shown?
    {
        let place = try await place(object, in: name, at: snapshot)
        return try await run { loop -> Shown? in
            guard let open = try await loop.records.open(place) else { return nil }
            let body = await open.readAll().map { Array($0.readableBytesView) }
            return Shown(head: open.head, body: body, changed: open.reply.timestamp.ticks)
        }
    }
}
