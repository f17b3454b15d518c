import Daemon
import ErasureCoding
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// What the workers, the purge and the repair do with snapshots and forks.
@Suite struct SnapshotUpkeepTests {
    private struct Store {
        let cluster: TestCluster

        init(limits: StoreLimits = TestCluster.limits) async throws {
            cluster = try await TestCluster(limits: limits)
            try await create("c")
        }

        func create(_ name: String, items: [ObjectHead.Header] = []) async throws {
            try await cluster.run { loop in
                let table = cluster.container(name)
                try await loop.replicas.update(
                    TableTarget(cluster: loop.cluster, account: table.account), creates: true, metadata: [])
                try await ContainerChanges(loop, table).put(
                    policy: 0, metadata: items, state: loop.replicas.read(table))
            }
        }

        func head(_ name: String = "c") async throws -> TableHead {
            try #require(
                try await cluster.run { try await $0.replicas.read(cluster.container(name)).head })
        }

        func put(_ key: String, _ text: String, in bucket: String = "c") async {
            #expect(await cluster.put(key, text.bytes, in: bucket).isStored)
        }

        @discardableResult
        func take(_ name: String, of bucket: String = "c", lockedFor seconds: Int64? = nil) async throws -> UInt64 {
            try await cluster.run { loop in
                try await BucketSnapshots(loop, cluster.container(bucket))
                    .take(name: name, lockedUntil: seconds.map { loop.timestamps.trustedSeconds + $0 }).number
            }
        }

        func release(_ name: String, of bucket: String = "c") async throws {
            try await cluster.run { try await BucketSnapshots($0, cluster.container(bucket)).delete(name) }
        }

        /// - Parameter isCreated: false for a creation that is interrupted.
        func fork(_ name: String, of bucket: String = "c", at snapshot: String?, isCreated: Bool = true) async throws {
            let parent = try await head(bucket)
            let items = try await cluster.run { loop in
                try await BucketSnapshots(loop, cluster.container(bucket))
                    .prepareFork(cluster.container(name), of: parent, snapshot: snapshot).items
            }
            if isCreated { try await create(name, items: items) }
        }

        /// The keys and bodies that a client finds.
        func contents(_ bucket: String = "c", at name: String? = nil) async throws -> [String: String] {
            let live = ContainerFacts(of: cluster.container(bucket).hash, head: try await head(bucket))
            let view = try name.map { try #require(live.snapshots.snapshot(named: $0)) }
            let facts = view.map(live.viewing) ?? live
            return try await cluster.run { loop in
                let table = cluster.container(bucket).at(snapshot: view?.number)
                var found: [String: String] = [:]
                for row in try await loop.listings.page(table, after: VersionName.end, limit: 1_000).rows {
                    let body = try await loop.records.open(facts.target(row.name, in: loop.cluster)!)?.readAll()
                    found[String(decoding: row.name, as: UTF8.self)] = body.map { String(buffer: $0) } ?? "unreadable"
                }
                return found
            }
        }

        /// The names of a bucket's records, from the devices and without any listing.
        func stored(_ bucket: String = "c") async throws -> [[UInt8]] {
            var scan = ObjectScan(try BlockingProxy(await bound(), maxAttempts: 2), policy: 0, pageSize: 1_000)
            var names: [[UInt8]] = []
            while let objects = try scan.next() {
                names += objects.map(\.head).filter { $0.container == bucket.bytes }.map(\.object)
            }
            let found = names
            return try await cluster.run { loop in
                var present: [[UInt8]] = []
                for name in found
                where try await loop.records.newestHead(cluster.target("", in: bucket).beside(name)) != nil {
                    present.append(name)
                }
                return present.sorted { $0.lexicographicallyPrecedes($1) }
            }
        }

        func bound() async -> NIOLoopBound<ProxyLoop> {
            await cluster.run { loop in NIOLoopBound(loop, eventLoop: loop.eventLoop) }
        }

        /// Returns the obstacles.
        func transfer(_ bucket: String, from: String, to: String) async throws -> [String] {
            try await cluster.run { loop in
                let transfer = BucketTransfer(loop, bucket: bucket.bytes, from: from.bytes, to: to.bytes)
                transfer.cacheTime = .milliseconds(1)
                return try await transfer.run(.run).obstacles
            }
        }

        /// Returns the lock that has stopped it.
        func purge(_ bucket: String) async throws -> String? {
            try await cluster.run { loop -> String? in
                let purge = AccountPurge(loop, account: cluster.container().account)
                guard let row = try await purge.row(of: bucket.bytes) else { return nil }
                for _ in 0..<5 {
                    switch try await purge.empty(row, after: []) {
                    case .more: continue
                    case .locked(let lock): return lock.subject
                    case .end: return nil
                    }
                }
                return "no end"
            }
        }
    }

    @Test func aTransferTakesSnapshotsAlongAndLeavesForksWhole() async throws {
        let store = try await Store()
        let large = String(repeating: "7", count: 20_000)
        await store.put("a", large)
        await store.put("b", "1")
        try await store.take("first")
        await store.put("a", "2")
        try await store.fork("f", at: nil)
        try await store.take("second")
        #expect(await store.cluster.delete("b").isStored)
        await store.put("c", "3")
        let expected: [String?: [String: String]] = [
            "first": ["a": large, "b": "1"], "second": ["a": "2", "b": "1"], nil: ["a": "2", "c": "3"],
        ]

        #expect(try await store.transfer("c", from: "a", to: "b") == [])
        #expect(try await store.contents("f") == expected["second"])
        #expect(try await store.transfer("c", from: "b", to: "a") == ["The new owner has a bucket of this name."])
        for _ in 0..<3 { #expect(try await store.cluster.tendSnapshots() == []) }
        #expect(try await store.contents("f") == expected["second"])
        #expect(try await store.stored() == [])

        #expect(try await store.transfer("c", from: "b", to: "a") == [])
        await store.put("d", "4")
        #expect(try await store.cluster.tendSnapshots() == [])
        for name in ["first", "second"] { #expect(try await store.contents(at: name) == expected[name]) }
        #expect(try await store.contents() == ["a": "2", "c": "3", "d": "4"])
        try await store.cluster.stop()
    }

    @Test func aTransferredForkNeedsNoParent() async throws {
        let store = try await Store()
        for key in ["kept", "replaced", "deleted"] { await store.put(key, "old") }
        try await store.take("locked", lockedFor: 3_600)
        #expect(try await store.transfer("c", from: "a", to: "b").first?.contains("locked snapshot") == true)
        try await store.fork("f", at: "locked")
        try await store.take("early", of: "f")
        await store.put("replaced", "new", in: "f")
        #expect(await store.cluster.delete("deleted", in: "f").isStored)

        #expect(try await store.transfer("f", from: "a", to: "b") == [])
        #expect(try await store.head().snapshots.snapshots.flatMap(\.forks) == [])
        #expect(try await store.transfer("f", from: "b", to: "a") == [])
        #expect(try await store.head("f").base == nil)
        #expect(try await store.contents("f") == ["kept": "old", "replaced": "new"])
        #expect(try await store.contents("f", at: "early") == store.contents())
        try await store.cluster.stop()
    }

    @Test func aMigrationTellsLossesFromDeletions() async throws {
        let store = try await Store()
        try await store.create("filled", items: [BucketBase.migrated])
        for key in ["kept", "deleted"] { await store.put(key, "1", in: "filled") }
        #expect(await store.cluster.delete("deleted", in: "filled").isStored)
        let buckets = ForeignBuckets(await store.bound())
        func loss(_ bucket: String) throws -> String? {
            try buckets.loss(account: "a", bucket: bucket, readsObjects: true)
        }
        #expect(try ["filled", "c", "none"].map(loss) == [nil, "the bucket c", "the bucket none"])

        _ = try await store.cluster.run { loop in
            try await loop.replicas.putRow(
                of: "lost".bytes, policy: 0, in: store.cluster.container("filled"), at: loop.timestamps.next(),
                deleted: false)
        }
        #expect(try loss("filled")?.hasSuffix("filled/lost") == true)
        try await store.cluster.stop()
    }

    @Test func aMigrationNoticesABodyThatIsLostApartFromItsRecord() async throws {
        var limits = TestCluster.limits
        limits.largestReplicatedBody = 1_000
        let store = try await Store(limits: limits)
        let (cluster, body) = (store.cluster, [UInt8](repeating: 7, count: 10_000))
        try await store.create("filled", items: [BucketBase.migrated])
        // In the log, because the file system in memory has no hard links.
        for device in 0..<3 {
            try cluster.store(body, as: cluster.target("source"), at: Timestamp(ticks: 1_000), on: device)
        }
        let link = try await cluster.run { loop -> PathHash? in
            let source = try #require(try await loop.records.open(cluster.target("source")))
            let target = cluster.target("linked", in: "filled")
            let upload = ObjectUpload(loop, to: target, length: Int64(body.count))
            guard await upload.share(source.sources, etag: BodyDigest.md5(body)) else { return nil }
            let whole = try await upload.finish()
            let head = ObjectHead(target, etag: whole.etag, size: whole.size, metadata: ObjectMetadata(contentType: []))
            try await loop.records.commit(upload, head)
            return try await loop.records.open(target)?.sources.first?.extent.hash
        }
        let (hash, buckets) = (try #require(link), ForeignBuckets(await store.bound()))
        #expect(try buckets.loss(account: "a", bucket: "filled", readsObjects: true) == nil)

        await cluster.run { loop in
            for device in UInt16(0)..<3 {
                let deletion = DeleteObject(
                    address: ObjectAddress(device: device, policy: 0, hash: hash), timestamp: loop.timestamps.next(),
                    row: nil, name: [])
                _ = await loop.replicas.ask(.deleteObject(deletion), device: device, timeout: loop.limits.writeTimeout)
            }
        }
        #expect(try buckets.loss(account: "a", bucket: "filled", readsObjects: true)?.hasSuffix("/linked") == true)
        try await cluster.stop()
    }

    @Test func aSnapshotFreesWhatOnlyItHeld() async throws {
        let store = try await Store()
        await store.put("a", "1")
        await store.put("b", "22")
        let first = try await store.take("first")
        await store.put("a", "4444")
        let second = try await store.take("second")
        await store.put("a", "now")
        #expect(await store.cluster.delete("b").isStored)
        #expect(try await store.cluster.tendSnapshots() == [])
        let space = SnapshotSpace(of: try await store.head())
        #expect([space.total, space.bytes(of: first), space.bytes(of: second)] == [7, 1, 4])

        try await store.release("first")
        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await store.contents(at: "second") == ["a": "4444", "b": "22"])
        #expect(try await store.stored().count(where: KeptName.isOne) == 2)
        #expect(SnapshotSpace(of: try await store.head()).bytes(of: second) == 6)

        try await store.release("second")
        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await store.stored() == ["a".bytes])
        #expect(SnapshotSpace(of: try await store.head()).total == 0)
        try await store.cluster.stop()
    }

    @Test func aRecordThatWasKeptAfterTheCatalogWasReadIsNoGarbage() {
        let kept = RecordLabel.Kept(size: 1, timestamp: .never, dataTimestamp: .never, deleteAt: 0)
        func row(label: UInt64, until: UInt64) -> TableRow {
            let type = RecordLabel(epoch: label, kept: kept).added(to: "a/b".bytes)
            return TableRow(
                name: KeptName.encode("a".bytes, until: until), timestamp: .never, deleted: false, policy: 0, bytes: 0,
                count: 0, value: ObjectRowValue(etag: [], contentType: type).encoded())
        }
        let catalog = SnapshotCatalog(epoch: 4, snapshots: [Snapshot(name: "s", number: 1, time: .never)])
        let rows = [(0, 1), (1, 2), (0, 4), (2, 4), (2, 5), (4, 5)].map { row(label: $0.0, until: $0.1) }
        #expect(rows.map(catalog.isGarbage) == [true, false, false, true, false, false])
        #expect(!rows.contains(where: SnapshotCatalog(stored: [255]).isGarbage))
    }

    @Test func theLimitRefusesOnlyNewSnapshots() async throws {
        let store = try await Store()
        try await store.create(
            "c", items: [.init(name: "X-Container-Meta-Quota-Snapshot-Bytes".bytes, value: "3".bytes)])
        await store.put("a", "4444")
        try await store.take("first")
        await store.put("a", "new")
        #expect(try await store.cluster.tendSnapshots() == [])
        await #expect(throws: OperationError.self) { try await store.take("second") }
        #expect(try await store.cluster.tendSnapshots() == [SnapshotWorker.spaceProblem + "a/c"])
        _ = try await store.cluster.run {
            try await BucketSnapshots($0, store.cluster.container()).take(origin: .restore)
        }
        await store.put("a", "newer")
        try await store.cluster.stop()
    }

    @Test func aForkIsFilledWhenItsSnapshotIsDeleted() async throws {
        let store = try await Store()
        for key in ["deleted", "replaced", "same"] { await store.put(key, "old") }
        try await store.take("base")
        try await store.fork("f", at: "base")
        try await store.take("own", of: "f")
        await store.put("same", "parent's")
        await store.put("replaced", "new", in: "f")
        #expect(await store.cluster.delete("deleted", in: "f").isStored)
        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await !store.stored("f").contains("same".bytes))

        try await store.release("base")
        for _ in 0..<2 { #expect(try await store.cluster.tendSnapshots() == []) }
        #expect(try await store.head("f").base == nil)
        #expect(try await store.contents("f") == ["replaced": "new", "same": "old"])
        #expect(try await store.contents("f", at: "own") == ["deleted": "old", "replaced": "old", "same": "old"])
        #expect(try await store.stored("f").filter { $0.first != 0 } == ["replaced".bytes, "same".bytes])
        #expect(try await store.stored() == ["deleted", "replaced", "same"].map(\.bytes))
        try await store.cluster.stop()
    }

    @Test func aDeletionAfterTheDetachHoldsForAProxyThatStillKnowsTheBase() async throws {
        let store = try await Store()
        await store.put("a", "1")
        try await store.fork("f", at: nil)
        let (table, before) = (store.cluster.container("f"), try await store.head("f"))
        let isFound = try await store.cluster.run { loop in
            let stale = ContainerFacts(of: table.hash, head: before).target("a".bytes, in: loop.cluster)!
            try await loop.records.fill(stale)
            try await loop.replicas.update(table, metadata: [BucketBase.filled.header])
            try await loop.records.discard(stale)
            return try await loop.records.find(stale) != nil
        }
        #expect(!isFound)
        try await store.cluster.stop()
    }

    @Test func retiredParentsGoAfterTheirFork() async throws {
        let store = try await Store()
        await store.put("a", "1")
        try await store.fork("f", at: nil)
        try await store.fork("g", of: "f", at: nil)
        for bucket in ["c", "f"] {
            #expect(await store.cluster.delete("a", in: bucket).isStored)
            try await store.cluster.run { loop in
                _ = try await BucketSnapshots(loop, store.cluster.container(bucket)).amend { catalog, _ in
                    catalog.isRetired = true
                    catalog.snapshots[0].isReleased = true
                }
            }
        }
        // The errors of a fill whose parent is detached meanwhile end by themselves.
        for _ in 0..<3 { try await store.cluster.tendSnapshots() }
        #expect(try await store.cluster.tendSnapshots() == [])
        for bucket in ["c", "f"] {
            #expect(await store.cluster.isThere(bucket) == false)
            #expect(try await store.stored(bucket) == [])
        }
        #expect(try await store.contents("g") == ["a": "1"])
        #expect(try await store.stored("g") == ["a".bytes])
        try await store.cluster.stop()
    }

    @Test func aForkThatWasNeverCreatedIsForgottenLater() async throws {
        let store = try await Store()
        try await store.fork("f", at: nil, isCreated: false)
        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await store.head().snapshots.snapshots.count == 1)
        #expect(try await store.cluster.tendSnapshots(after: 700) == [])
        #expect(try await store.head().snapshots.snapshots == [])
        try await store.cluster.stop()
    }

    @Test func aPurgeStopsAtALockedSnapshotAndWaitsForForks() async throws {
        let store = try await Store()
        await store.put("a", "1")
        try await store.fork("f", at: nil)
        try await store.fork("g", at: nil)
        await store.put("a", "2")
        try await store.take("held", of: "f", lockedFor: 3_600)
        #expect(await store.cluster.delete("a", in: "g").isStored)
        #expect(try await store.purge("f") == "snapshot named held")
        #expect(try await store.purge("g") == nil)
        #expect(try await store.purge("c") == nil)
        #expect(try await store.contents() == ["a": "2"])
        #expect(try await store.contents("f", at: "held") == ["a": "1"])

        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await store.purge("c") == nil)
        #expect(try await store.contents("f", at: "held") == ["a": "1"])
        for bucket in ["c", "g"] {
            #expect(await store.cluster.isThere(bucket) == false)
            #expect(try await store.stored(bucket) == [])
        }
        try await store.cluster.stop()
    }

    @Test func aLostCatalogDeletesNothingAndIsRepaired() async throws {
        let store = try await Store()
        await store.put("a", "1")
        try await store.take("first")
        await store.put("a", "2")
        #expect(try await store.cluster.tendSnapshots() == [])
        // As after the loss of the head, when a writer has met the fence.
        let items = [SnapshotCatalog(epoch: 1).header, ObjectHead.Header(name: CatalogCopy.mark.name, value: [])]
        try await store.create("c", items: items)
        #expect(try await store.cluster.tendSnapshots() == [SnapshotWorker.lostCatalogProblem + "a/c"])

        let reports = try ListingRepair(await store.bound()).run(only: { _ in true }, progress: { _ in }).reports
        #expect(reports.map(\.snapshots) == [["first"]] && reports.map(\.removed) == [0])
        #expect(try await store.cluster.tendSnapshots() == [])
        #expect(try await store.contents(at: "first") == ["a": "1"])
        #expect(try await store.contents() == ["a": "2"])
        try await store.cluster.stop()
    }

    @Test func theSweeperKeepsPartsThatABaseObjectNeeds() async throws {
        let store = try await Store()
        try await store.cluster.run { loop in
            let metadata = ObjectMetadata(contentType: "a/b".bytes)
            let plan = store.cluster.plan(for: "o", keepsVersions: false)
            let write = try await ClassedWrite(loop, plan, metadata, in: 0, length: 1, digest: nil)
            write.upload.write(ByteBuffer(string: "1"))
            _ = try await write.commit(write.upload.finish(), if: nil, for: nil) { $0 }
        }
        try await store.take("base")
        try await store.fork("f", at: "base")
        // A fill that has come as far as the marker and the part.
        let facts = ContainerFacts(of: store.cluster.container("f").hash, head: try await store.head("f"))
        let hidden = try await store.stored().filter { $0.first == 0 && KeptName.isFrozen($0) }
        #expect(hidden.count == 2)
        try await store.cluster.run { loop in
            for name in hidden { _ = try await loop.records.fill(facts.target(name, in: loop.cluster)!) }
        }
        #expect(await store.cluster.delete("o").isStored)
        try await store.cluster.sweepUploads(after: 2 * 86_400)
        #expect(try await store.stored().allSatisfy(KeptName.isOne))
        #expect(try await store.stored().count == 3)
        let part = String(decoding: hidden[1], as: UTF8.self)
        #expect(await store.cluster.get(part, in: "f") == .body("1".bytes))
        try await store.cluster.stop()
    }

    @Test func aCatalogIsNoSetting() async throws {
        let store = try await Store()
        let plain = try await store.head()
        try await store.take("base")
        try await store.fork("f", at: "base")
        try await store.cluster.tendSnapshots()
        // A slow upload fails if they have changed.
        #expect(try await store.head().hasSettings(of: plain))
        for bucket in ["c", "f"] {
            let head = try await store.head(bucket)
            #expect(BucketHistory(of: CatalogEntry(head).head) == nil)
            #expect(CatalogEntry(head).head.storedItem(CatalogCopy.mark.name) == nil)
        }
        try await store.cluster.stop()
    }
}
