import Access
import Daemon
import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

/// The states that a crash leaves between a version, its key and their deletion.
@Suite(.serialized) struct VersionCommitTests {
    private static func cluster(skews: [Int] = [0], isEventual: Bool = false) async throws -> TestCluster {
        let cluster = try await TestCluster(skews: skews, isEventual: isEventual, formats: .current)
        let versioning = ObjectHead.Header(name: Array("X-Versions-Enabled".utf8), value: Array("True".utf8))
        #expect(await cluster.create(metadata: [versioning]).isStored)
        return cluster
    }

    @Test func aVersionIsMissingUntilItsKeyPointsToIt() async throws {
        let cluster = try await Self.cluster()
        let first = try #require(await cluster.putVersion([1]))
        let second = try #require(await cluster.putVersion([2]))
        let pending = try await cluster.leavePending(isCommitted: false)
        #expect(await cluster.hasVersion(pending) == false)
        #expect(await cluster.removeVersion(second) == .removed)
        #expect(await cluster.currentVersion() == first)
        try await cluster.stop()
    }

    @Test(arguments: [false, true])
    func aCommittedVersionSurvivesItsWriter(isReadFirst: Bool) async throws {
        let cluster = try await Self.cluster()
        let committed = try await cluster.leavePending(isCommitted: true)
        if isReadFirst {
            #expect(await cluster.hasVersion(committed))
            #expect(await cluster.put("o", [3]).isStored)
        } else {
            #expect(await cluster.putVersion([3]) != nil)
        }
        try await cluster.sweepUploads(after: 7_200)
        #expect(await cluster.hasVersion(committed))
        try await cluster.stop()
    }

    @Test func theSweeperDeletesOnlyWhatIsOldAndUncommitted() async throws {
        let cluster = try await Self.cluster()
        let committed = try await cluster.leavePending(isCommitted: true)
        _ = try await cluster.leavePending(isCommitted: false)
        try await cluster.sweepUploads()
        #expect(await cluster.storedVersions().count == 2)
        try await cluster.sweepUploads(after: 7_200)
        #expect(await cluster.storedVersions() == [committed])
        try await cluster.stop()
    }

    @Test func theLastCommitIsPromotedWhateverItsID() async throws {
        let cluster = try await Self.cluster(skews: [0, 30 * 100_000])
        let ahead = try #require(await cluster.putVersion([1], proxy: 1))
        let behind = try #require(await cluster.putVersion([2]))
        #expect(behind.timestamp < ahead.timestamp)
        let mistake = try #require(await cluster.putVersion([3], proxy: 1))
        #expect(await cluster.removeVersion(mistake) == .removed)
        #expect(await cluster.currentVersion() == behind)
        try await cluster.stop()
    }

    @Test(arguments: [false, true])
    func aVersionFromAClockThatWasAheadDoesNotBecomeCurrentAgain(isDeletedFirst: Bool) async throws {
        let cluster = try await Self.cluster(skews: [0, 20 * 3_600 * 100_000])
        #expect(await cluster.putVersion([1], proxy: 1) != nil)
        if isDeletedFirst { _ = await cluster.putMarker() }
        let wanted = try #require(await cluster.putVersion([2]))
        let mistake = try #require(await cluster.putVersion([3]))
        #expect(await cluster.removeVersion(mistake) == .removed)
        #expect(await cluster.currentVersion() == wanted)
        try await cluster.stop()
    }

    /// Replication would complete the deletion, and hide the write.
    @Test func aMarkerAboveALaterWriteIsNotTakenForInterrupted() async throws {
        let cluster = try await Self.cluster(skews: [0, 30 * 100_000])
        #expect(await cluster.putVersion([1]) != nil)
        for node in cluster.nodes { node.fault = .slow(.milliseconds(5)) }
        _ = await cluster.putMarker(proxy: 1)
        cluster.heal()
        let later = try #require(await cluster.putVersion([2]))
        let facts = try await cluster.run { loop in
            let state = try await VersionedKey(loop, cluster.plan()).state()
            return [state.newest?.head.isDeleteMarker == true, state.pointer.id == later, !state.isBehind]
        }
        #expect(facts == [true, true, true])
        try await cluster.stop()
    }

    @Test func anExpiredKeyIsUnlistedWithItsVersion() async throws {
        let cluster = try await Self.cluster()
        let id = try #require(await cluster.putVersion([1], deleteAt: 1))
        #expect(await cluster.removeVersion(id) == .removed)
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }

    @Test func rivalDeletionsOfAVersionAndItsMarkerUncoverTheVersionBelow() async throws {
        let cluster = try await Self.cluster()
        let first = try #require(await cluster.putVersion([1]))
        let marker = await cluster.putMarker()
        let (key, place) = (cluster.key.hash, cluster.key.version(try #require(marker)).hash)
        let last = try #require(await cluster.putVersion([2]))
        // The marker goes when the key has been moved on to it.
        let time = Timestamp(ticks: Clock.ticks(skew: 100_000))
        for node in cluster.nodes {
            node.fault = .overtaken { request in
                guard case .deleteObject(let delete) = request, delete.address.hash == key else { return nil }
                let address = ObjectAddress(device: delete.address.device, policy: 0, hash: place)
                return .deleteObject(DeleteObject(address: address, timestamp: time, row: nil, name: []))
            }
        }
        #expect(await cluster.removeVersion(last) == .removed)
        #expect(await cluster.currentVersion() == first)
        try await cluster.stop()
    }

    @Test func anInterruptedDeletionAboveAMarkerHidesNothingOnceTheMarkerIsGone() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.putVersion([1]) != nil)
        let marker = try #require(await cluster.putMarker())
        let last = try #require(await cluster.putVersion([2]))
        for node in cluster.nodes {
            node.fault = .drops { request in
                if case .deleteObject(let delete) = request { return delete.name.first == 0 }
                return false
            }
        }
        #expect(await cluster.removeVersion(last) == .failed)
        cluster.heal()
        #expect(await cluster.currentVersion() == nil)
        #expect(await cluster.removeVersion(marker) == .removed)
        #expect(await cluster.currentVersion() == last)
        try await cluster.stop()
    }

    @Test func aRepairUnlistsAKeyWhoseVersionIsLost() async throws {
        let cluster = try await Self.cluster()
        let id = try #require(await cluster.putVersion([1]))
        #expect(await cluster.delete(String(decoding: cluster.key.version(id).object, as: UTF8.self)).isStored)
        let repair = ListingRepair(await cluster.run { loop in NIOLoopBound(loop, eventLoop: loop.eventLoop) })
        #expect(try repair.run(only: { _ in true }, progress: { _ in }).reports.flatMap(\.removedKeys) == ["o"])
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }

    @Test func aProxyWithOldSettingsFindsTheVersionsBelowANullVersion() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.putVersion([1]) != nil)
        for key in ["o", "plain"] {
            #expect(await cluster.put(key, [2]).isStored)
            let found = try await cluster.run { loop in
                try await VersionedKey(loop, WritePlan(cluster.target(key))).mayHaveVersions()
            }
            #expect(found == (key == "o"))
        }
        try await cluster.stop()
    }

    @Test func aRuleDeletesNoCurrentVersion() async throws {
        let cluster = try await Self.cluster()
        let first = try #require(await cluster.putVersion([1]))
        let second = try #require(await cluster.putVersion([2]))
        #expect(await cluster.removeVersion(second, reason: .noncurrent) == .refused)
        #expect(await cluster.removeVersion(first, reason: .noncurrent) == .removed)
        #expect(await cluster.currentVersion() == second)
        try await cluster.stop()
    }

    @Test func aDeletionThatMayHaveReachedOneReplicaBeatsNoHold() async throws {
        let cluster = try await Self.cluster()
        let id = try #require(await cluster.putVersion([1]))
        // The other two get everything but the version's tombstone.
        cluster.nodes[1].fault = .drops {
            if case .deleteObject(let delete) = $0 { delete.name.first == 0 } else { false }
        }
        cluster.nodes[2].fault = cluster.nodes[1].fault
        #expect(await cluster.removeVersion(id, hasLock: true) == .failed)
        cluster.heal()
        cluster.nodes[0].fault = .refuses(.unreachable)
        // The reservations of the deletion last three seconds, which the hold waits for.
        let isHeld = await cluster.run { loop in
            let hold = { (record: ObjectRecord) in record.head.with(S3Item.legalHold, Array("ON".utf8)) }
            return (try? await loop.records.update(cluster.key.version(id), hold)) != nil
        }
        cluster.heal()
        #expect(!isHeld)
        try await cluster.stop()
    }

    @Test func underEventualConsistencyOneReplicaDecidesNoLock() async throws {
        let cluster = try await Self.cluster(isEventual: true)
        let id = try #require(await cluster.putVersion([1]))
        for node in cluster.nodes.dropFirst() { node.fault = .refuses(.unreachable) }
        #expect(await cluster.removeVersion(id, hasLock: true) == .failed)
        cluster.heal()
        #expect(await cluster.hasVersion(id))
        let newer = try #require(await cluster.putVersion([2]))
        #expect(await cluster.removeVersion(newer, hasLock: true) == .removed)
        #expect(await cluster.currentVersion() == id)
        try await cluster.stop()
    }

    /// Under eventual consistency the reader's pointer may be stale, so it writes nothing.
    @Test(arguments: [false, true])
    func aReaderMovesOnAKeyWhoseVersionIsDeleted(isEventual: Bool) async throws {
        let cluster = try await Self.cluster(isEventual: isEventual)
        let first = try #require(await cluster.putVersion([1]))
        let second = try #require(await cluster.putVersion([2]))
        #expect(await cluster.delete(String(decoding: cluster.key.version(second).object, as: UTF8.self)).isStored)
        let isFound = await cluster.run { loop in
            var read = LinkedRead(loop, ObjectLocator { _ in cluster.plan() }, wantsBody: false)
            return (try? await read.open(ObjectName(account: [], container: [], object: []))) != nil
        }
        #expect(isFound == !isEventual)
        #expect(await cluster.currentVersion() == (isEventual ? second : first))
        try await cluster.stop()
    }
}

extension TestCluster {
    fileprivate enum Removal { case removed, refused, failed }

    fileprivate var key: ObjectTarget { plan().key }

    /// For the key `o` in a bucket that keeps versions.
    fileprivate func plan(hasLock: Bool = false) -> WritePlan {
        let table = container()
        var head = TableHead(
            account: table.account, container: table.container, policy: 0, created: .never, put: .never)
        head.metadata = [TableHead.Item(name: "X-Versions-Enabled".bytes, value: "True".bytes, timestamp: .never)]
        if hasLock {
            head.metadata.append(
                TableHead.Item(name: S3Item.lock, value: LockConfiguration().stored, timestamp: .never))
        }
        let plan = ContainerFacts(of: table.hash, head: head).plan(for: "o".bytes, in: cluster)!
        precondition(plan.versioning == .kept && (plan.lock != nil) == hasLock)
        return plan
    }

    fileprivate func putVersion(_ body: [UInt8], proxy: Int = 0, deleteAt: UInt64? = nil) async -> VersionID? {
        await run(proxy: proxy) { loop in
            let metadata = ObjectMetadata(contentType: Array("a/b".utf8), deleteAt: deleteAt)
            return try? await ObjectWrite.put(loop, ByteBuffer(bytes: body), self.plan(), metadata).version
        }
    }

    fileprivate func putMarker(proxy: Int = 0) async -> VersionID? {
        await run(proxy: proxy) { loop in
            guard case .removed(_, let id)? = try? await ObjectDeletion(loop, self.plan()).run() else { return nil }
            return id
        }
    }

    /// What a writer leaves that crashes before its commit, or right after it.
    fileprivate func leavePending(isCommitted: Bool) async throws -> VersionID {
        try await run { loop in
            let id = VersionID(loop.timestamps.next())
            let type = StoredType(visible: Array("a/b".utf8)[...]).asNewVersion(isPending: true)
            let metadata = ObjectMetadata(contentType: type.bytes)
            try await loop.records.putEmpty(at: self.key.version(id), metadata)
            guard isCommitted else { return id }
            let head = ObjectHead(self.key.version(id), etag: BodyDigest.md5([]), size: 0, metadata: metadata)
            try await loop.records.putEmpty(at: self.key, VersionPointer(id, head).head(at: self.key).metadata)
            return id
        }
    }

    fileprivate func hasVersion(_ id: VersionID) async -> Bool {
        await run { loop in (try? await loop.records.find(self.key.version(id))) != nil }
    }

    fileprivate func currentVersion() async -> VersionID? {
        await run { loop in try? await loop.records.find(self.key)?.head.currentVersion }
    }

    /// The rows, also those of pending versions.
    fileprivate func storedVersions() async -> [VersionID] {
        let names = await list { $0.prefix = VersionName.prefix(of: Array("o".utf8)) }
        return (names ?? []).compactMap { VersionName.decode($0.utf8)?.id }
    }

    fileprivate func removeVersion(
        _ id: VersionID, reason: VersionRemoval.Reason = .client(isBypassing: false, promotes: true),
        hasLock: Bool = false
    ) async -> Removal {
        await run { loop in
            do throws(OperationError) {
                _ = try await VersionRemoval(loop, self.plan(hasLock: hasLock), .version(id), reason: reason).run()
                return .removed
            } catch {
                return error.failure == nil ? .refused : .failed
            }
        }
    }
}
