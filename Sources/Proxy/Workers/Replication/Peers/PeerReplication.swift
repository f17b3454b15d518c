import StorageWire

/// Brings one key up to date at a peer: its pointer, its versions, and then the deletions of versions.
///
/// Bound to its event loop.
final class PeerReplication {
    struct Outcome {
        /// See `Receipt.failure`.
        var failure: String?
        /// A write was under way, so the key is in the backlog again.
        var isUnsettled = false
    }

    private let peer: PeerKey
    private let isRepair: Bool
    /// With the time of the last entry for each.
    private let deleted: [VersionID: Timestamp]
    private var deniedDeletion: String?
    private var history: PeerHistory
    private var newest: StoredVersion?
    private var stored: [VersionID: Receipt] = [:]
    private var isUnsettled = false

    /// A pointer that a finished write has left is recorded after this time.
    private static let quietSeconds: Int64 = 2
    /// No tombstone is purged this early.
    private static let tombstoneSeconds: Int64 = 30 * 60

    private var link: ReplicationLink { peer.link }

    private init(_ peer: PeerKey, _ history: PeerHistory, _ entries: [BacklogEntry]) {
        self.peer = peer
        self.history = history
        isRepair = entries.contains(where: \.isRepair)
        deleted = Dictionary(
            entries.compactMap { entry in entry.deleted.map { ($0, entry.time) } }, uniquingKeysWith: max)
    }

    /// - Parameter listed: see `ReplicationLink.rows`.
    static func run(
        _ link: ReplicationLink, _ bucket: RemoteBucket, key: [UInt8], listed: KeyRows?, _ entries: [BacklogEntry]
    ) async throws(ReplicationFailure) -> Outcome {
        guard let scope = link.scope(of: key) else {
            // A scan finds everything but deletions once the rule is enabled again.
            if link.rules.firstRule(for: key, to: link.destination) != nil,
                entries.contains(where: { $0.deleted != nil })
            {
                throw ReplicationFailure(.refused, "a deletion waits for a disabled rule")
            }
            return Outcome()
        }
        let peer = PeerKey(link: link, bucket: bucket, plan: try link.plan(key), scope: scope)
        return try await PeerReplication(peer, peer.history(listed: listed), entries).run()
    }

    private func run() async throws(ReplicationFailure) -> Outcome {
        do {
            try await synchronize()
        } catch {
            _ = await withdrawIfDeleted()
            throw error
        }
        let isDeleted = await withdrawIfDeleted()
        if isUnsettled, !isDeleted { try await link.queue(peer.key) }
        let failure = history.versions.compactMap { (stored[$0.id] ?? $0.receipt)?.failure }.last
        return Outcome(failure: failure ?? deniedDeletion, isUnsettled: isUnsettled)
    }

    private func synchronize() async throws(ReplicationFailure) {
        if history.isInDoubt {
            try await KeyReplication.reconcile(peer)
            try await readAgain()
        }
        try await checkPointer()
        await link.loop.takeTurn()
        try await sendVersions()
        try await sendDeletions()
        try await forgetOrphans()
    }

    /// Deletes the new receipts if the key's last version was deleted meanwhile, and returns whether it was. The bucket
    /// may be gone too, and a receipt would bring it back.
    private func withdrawIfDeleted() async -> Bool {
        guard !stored.isEmpty, !history.versions.contains(where: \.isUnderKey),
            await link.lacksVersions(of: peer.key, last: history.versions.last?.id)
        else { return false }
        for id in stored.keys {
            do { try await link.store(nil, of: peer.key, id) } catch { break }
            await link.loop.takeTurn()
        }
        return true
    }

    private func readAgain() async throws(ReplicationFailure) {
        newest = nil
        history = try await peer.history()
    }

    // MARK: The pointer

    private func checkPointer() async throws(ReplicationFailure) {
        guard let last = history.versions.last else { return }
        let isShort = history.unsentShortVersions.contains(last.id)
        newest = isShort ? try await peer.findWithBytes(last.id) : try await peer.find(last.id)
        if history.pointsToNewest, newest?.head.recordedPointer == nil { return }
        let state = try await peer.state()
        let hasChanged: Bool
        do { hasChanged = try await settle(state) } catch { throw ReplicationFailure(error) }
        if hasChanged { try await readAgain() }
    }

    /// Records an unexpected pointer in the newest version, with which it then travels; or completes an interrupted
    /// write, whose old pointer would otherwise hide what clients of the other site have written since.
    ///
    /// - Returns: whether the key may have changed.
    private func settle(_ state: KeyState) async throws(OperationError) -> Bool {
        guard let version = state.newest, state.pointer != state.expected else { return false }
        let changed = max(state.pointerTime, version.reply.dataTimestamp)
        let isFinished =
            !state.isBehind && state.pointer != .nothing && link.now.seconds - changed.seconds >= Self.quietSeconds
        guard isFinished || !KeyHistory.isSettling(changed, now: link.now) else {
            isUnsettled = true
            return false
        }
        // Without a tombstone, the key may as well have expired long ago.
        let isCertain = state.pointerTime != .never || link.now.seconds - changed.seconds < Self.tombstoneSeconds
        if state.isBehind, isCertain, peer.bucket.replicatesBack || version.head.isReplica {
            try await peer.versions.move { $0.newest?.id == version.id && $0.isBehind ? $0.expected : nil }
            return true
        }
        // If it was interrupted, its sender has had no response, and completes it with the next attempt.
        if state.isBehind, version.head.isReplica { return false }
        let recorded = version.head.with(S3Item.pointer, state.pointer.text).changed(.pointer, at: changed)
        try await version.update(link.loop, to: recorded)
        return true
    }

    // MARK: Versions

    private func sendVersions() async throws(ReplicationFailure) {
        var refusal: ReplicationFailure?
        for listed in history.versions.filter({ isRepair || history.isDue($0, peer.scope) }) {
            if let version = try await read(listed) {
                do {
                    try await send(listed, version)
                } catch {
                    // The order does not matter, so a version that is refused holds up no other.
                    guard error.kind == .refused else { throw error }
                    refusal = error
                }
            }
            await link.loop.takeTurn()
        }
        if let refusal { throw refusal }
    }

    private func read(_ listed: KeyHistory.Version) async throws(ReplicationFailure) -> StoredVersion? {
        guard peer.bucket.isOpen() else { throw RemoteBucket.closed }
        // After other transfers the newest version may have been deleted, so it is read again.
        return newest?.id == listed.id && stored.isEmpty ? newest : try await peer.find(listed.id)
    }

    private func send(_ listed: KeyHistory.Version, _ version: StoredVersion) async throws(ReplicationFailure) {
        if listed.receipt == nil, history.isUnsettled(version, now: link.now) {
            isUnsettled = true
            return
        }
        let sendsBytes: Bool
        switch PeerShare(version, listed.receipt, peer, isRepair: isRepair) {
        case .everything:
            sendsBytes = isRepair || listed.receipt?.state != .copied && listed.receipt?.reason != Receipt.deletedThere
        case .replica(let restores) where restores || version.head.changeTimes.latest > .never: sendsBytes = restores
        case .replica, .nothing: return try await finish(listed, version, Receipt(state: .skipped))
        }
        // This stands in until the transfer has ended, so that the receipt of a multipart upload is withdrawn too.
        stored[listed.id] = Receipt(state: .sending)
        let transfer = PeerTransfer(peer, version, description(of: version, listed.receipt), earlier: listed.receipt)
        try await finish(listed, version, transfer.run(sendsBytes: sendsBytes))
    }

    private func description(of version: StoredVersion, _ receipt: Receipt?) -> ReplicaDescription {
        let object = version.head
        var description = peer.description(of: version.id(atPeer: receipt))
        description.modified = object.isDeleteMarker ? nil : object.modified(version.reply.timestamp)
        description.retention = object.retention
        description.legalHold = object.item(S3Item.legalHold)
        description.changes = object.changeTimes
        description.sourceKey = ReplicaHeaders.sourceKey(of: object)
        description.sourceVersion = object.sourceVersion
        description.pointer = object.recordedPointer.map(history.translated)
        if description.pointer == .nothing, !peer.scope.includesMarkers { description.pointer = nil }
        if object.isReplica { description.flags.insert(.replica) }
        if isRepair { description.flags.insert(.repair) }
        return description
    }

    private func finish(_ listed: KeyHistory.Version, _ version: StoredVersion, _ result: Receipt)
        async throws(ReplicationFailure)
    {
        var receipt = result
        receipt.changed = listed.changed
        receipt.rules = peer.scope.rules
        if version.head.isReplica, receipt.state == .copied {
            // If the destination ceases to be a peer, `KeyHistory` must not take it for a version to send.
            receipt.state = receipt.lacksLock ? .failed : .skipped
        }
        if version.id(atPeer: listed.receipt) != version.id {
            receipt.copy = String(decoding: version.id(atPeer: listed.receipt).text, as: UTF8.self)
        }
        stored[listed.id] = receipt
        guard !version.head.isReplica else { return try await link.store(receipt, of: peer.key, listed.id) }
        let update = StatusUpdate(
            link: link, key: peer.key, version: listed, name: version.place.object, state: receipt.state, known: version
        )
        try await update.run { () async throws(ReplicationFailure) in
            try await link.store(receipt, of: peer.key, listed.id)
        }
    }

    // MARK: Deletions

    /// Deletions are sent oldest first, so that no version shows again when its delete marker goes.
    private func sendDeletions() async throws(ReplicationFailure) {
        for (id, time) in deleted.sorted(by: { $0.key.timestamp < $1.key.timestamp }) {
            if try await confirmDeletion(of: id, at: time) { try await sendDeletion(of: id) }
            await link.loop.takeTurn()
        }
    }

    /// Returns whether the version is gone here.
    ///
    /// An entry is written before its deletion and another after it, so one for a version that is still here is void.
    /// But a peer that was down for longer than a tombstone lasts may have sent the version again, which is then deleted.
    private func confirmDeletion(of id: VersionID, at deletion: Timestamp) async throws(ReplicationFailure) -> Bool {
        guard let version = try await peer.find(id) else { return true }
        guard version.record.written > deletion, let sender = version.origin?.bucket,
            link.facts.sharesDeletes(of: peer.key, with: sender, among: [peer.bucket.remote.name: peer.bucket.remote])
        else { return false }
        let request = IncomingReplica(ReplicaDescription(sender: sender, id: id), allowed: [], sharesDeletes: true)
        do {
            return try await ReplicaChange(link.loop, peer.plan, request).delete() == .deleted
        } catch {
            throw ReplicationFailure(error)
        }
    }

    private func sendDeletion(of id: VersionID) async throws(ReplicationFailure) {
        let state = try await peer.state()
        let receipt = history.orphans[id] ?? history.versions.last { $0.id == id }?.receipt
        if let refusal = link.refusal(toChange: peer.key, id) {
            // The deletion of a version that was never sent must not fill the backlog.
            let mayBeThere = receipt.map { !$0.isDenied } ?? peer.bucket.replicatesBack
            if mayBeThere { throw refusal }
            return
        }
        // A replica that came by plain S3 names its original in its receipt. That must stay, because such a sender
        // deletes surplus copies here itself.
        var description = peer.description(of: receipt?.state == .copied ? receipt?.copyID ?? id : id)
        // The request that deleted it may not have restored the pointer yet.
        let pointer = state.pointer == .nothing ? state.expected : state.pointer
        if pointer != .nothing || state.newest != nil && peer.scope.includesMarkers {
            description.pointer = history.translated(pointer)
        }
        if !peer.scope.includesMarkers { description.flags = [.keep] }
        do {
            try await peer.delete(description)
        } catch {
            // The credentials for a one-way copy may lack that permission on purpose, which must not hold up later writes.
            guard error.code == "AccessDenied", !peer.bucket.replicatesBack else { throw error }
            deniedDeletion = "a deletion by id was not followed, because \(error.summary)"
        }
    }

    private func forgetOrphans() async throws(ReplicationFailure) {
        for (id, receipt) in history.orphans {
            try await peer.bucket.discard("uploadId", receipt.upload, of: peer.key)
            try await link.store(nil, of: peer.key, id)
            await link.loop.takeTurn()
        }
    }
}

extension StoredVersion {
    /// Its own id, unless an earlier release has replicated it. Such a release gave an implied marker no id at all.
    func id(atPeer receipt: Receipt?) -> VersionID {
        let other = receipt?.copyID ?? origin?.version ?? id
        return other == KeyHistory.Version.impliedMarkerID ? id : other
    }
}
