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
        let pending = await cluster.leavePending(isCommitted: false)
        #expect(await cluster.hasVersion(pending) == false)
        #expect(await cluster.removeVersion(second) == .removed)
        #expect(await cluster.currentVersion() == first)
        try await cluster.stop()
    }

    @Test(arguments: [false, true])
    func aCommittedVersionSurvivesItsWriter(isReadFirst: Bool) async throws {
        let cluster = try await Self.cluster()
        let committed = await cluster.leavePending(isCommitted: true)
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
        let committed = await cluster.leavePending(isCommitted: true)
        _ = await cluster.leavePending(isCommitted: false)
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
        if isDeletedFirst {
            await cluster.run { (loop, done: @escaping (()) -> Void) in
                ObjectRemoval.run(loop, cluster.key) { _ in done(()) }
            }
        }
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
        await cluster.run(proxy: 1) { (loop, done: @escaping (()) -> Void) in
            ObjectRemoval.run(loop, cluster.key) { _ in done(()) }
        }
        cluster.heal()
        let later = try #require(await cluster.putVersion([2]))
        let facts: [Bool] = await cluster.run { loop, done in
            KeyState.read(loop, cluster.key) { result in
                let state = try? result.get()
                done([state?.newest?.head.isMarker == true, state?.pointer.id == later, state?.isBehind == false])
            }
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
        let repair = ListingRepair(
            await cluster.run { loop, done in done(NIOLoopBound(loop, eventLoop: loop.eventLoop)) })
        #expect(try repair.run(only: { _ in true }, progress: { _ in }).reports.flatMap(\.removedKeys) == ["o"])
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }

    @Test func aProxyWithOldSettingsFindsTheVersionsBelowANullVersion() async throws {
        let cluster = try await Self.cluster()
        #expect(await cluster.putVersion([1]) != nil)
        for key in ["o", "plain"] {
            #expect(await cluster.put(key, [2]).isStored)
            let found: Result<Bool, StorageFailure> = await cluster.run { loop, done in
                ObjectRemoval.findsVersions(loop, cluster.target(key), then: done)
            }
            #expect(try found.get() == (key == "o"))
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
        let isHeld: Bool = await cluster.run { loop, done in
            let hold = { (reply: ObjectReply) in
                ObjectHead(live: reply, loop)?.with(S3Item.legalHold, Array("ON".utf8))
            }
            ObjectChanges.update(loop, cluster.key.version(id), change: hold) { done($0.failure == nil) }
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
        let isFound: Bool = await cluster.run { loop, done in
            var read: LinkedRead?
            read = LinkedRead(loop, wanted: .head) { $1(.success(cluster.key)) }
            read?.start(ObjectName(account: [], container: [], object: [])) { result in
                done((try? result.get()) != nil)
                loop.eventLoop.assumeIsolated().execute { read = nil }
            }
        }
        #expect(isFound == !isEventual)
        #expect(await cluster.currentVersion() == (isEventual ? second : first))
        try await cluster.stop()
    }
}

extension TestCluster {
    fileprivate enum Removal { case removed, refused, failed }

    fileprivate var key: ObjectTarget {
        var key = target("o")
        (key.versioning, key.hasVersions) = (.kept, true)
        return key
    }

    fileprivate func putVersion(_ body: [UInt8], proxy: Int = 0, deleteAt: UInt64? = nil) async -> VersionID? {
        await run(proxy: proxy) { loop, done in
            var upload: ObjectUpload?
            let metadata = ObjectMetadata(contentType: Array("a/b".utf8), deleteAt: deleteAt)
            upload = ObjectUpload.make(loop, self.key, metadata, expectedLength: Int64(body.count)) { _, id in
                loop.eventLoop.assumeIsolated().execute { upload = nil }
                done(id)
            }
            upload?.write(ByteBuffer(bytes: body))
            upload?.finish()
        }
    }

    fileprivate func putMarker() async -> VersionID? {
        await run { loop, done in
            ObjectRemoval.run(loop, self.key) { if case .removed(_, let id) = $0 { done(id) } else { done(nil) } }
        }
    }

    /// What a writer leaves that crashes before its commit, or right after it.
    fileprivate func leavePending(isCommitted: Bool) async -> VersionID {
        await run { loop, done in
            let id = VersionID(loop.timestamps.next())
            var type = StoredType(visible: Array("a/b".utf8)[...])
            type.isPending = true
            let metadata = ObjectMetadata(contentType: type.bytes)
            EmptyObject.write(loop, self.key.version(id), metadata) { _ in
                guard isCommitted else { return done(id) }
                let head = ObjectHead(self.key.version(id), etag: BodyDigest.md5([]), size: 0, metadata: metadata)
                let pointer = CurrentVersion(id, head).head(self.key, emptyETag: BodyDigest.md5([]))
                EmptyObject.write(loop, self.key, pointer.metadata) { _ in done(id) }
            }
        }
    }

    fileprivate func hasVersion(_ id: VersionID) async -> Bool {
        await run { loop, done in ObjectRemoval.find(loop, self.key.version(id)) { done($0.isThere) } }
    }

    fileprivate func currentVersion() async -> VersionID? {
        await run { loop, done in
            ObjectRemoval.find(loop, self.key) { found in
                if case .found(_, let object) = found { done(object.currentVersion) } else { done(nil) }
            }
        }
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
        await run { loop, done in
            var key = self.key
            if hasLock { key.lock = LockConfiguration() }
            VersionRemoval.run(loop, key, .version(id), reason: reason) { removal in
                switch removal.outcome {
                case .removed, .missing: done(.removed)
                case .conditionFailed, .refused: done(.refused)
                case .unavailable: done(.failed)
                }
            }
        }
    }
}
