import S3Protocol
import StorageWire

/// Sets a version's `x-amz-replication-status` from the receipts of all its remote destinations.
struct StatusUpdate {
    let link: ReplicationLink
    let key: [UInt8]
    let version: KeyHistory.Version
    /// Where the version is stored.
    let name: [UInt8]
    /// At the link's own destination.
    let state: Receipt.State
    /// The version as it was read for its transfer.
    var known: StoredVersion?

    /// The other destinations that the version is due at.
    var others: [ReplicationLink] {
        guard link.rules.remoteDestinations.count > 1 else { return [] }
        return ReplicationLink.all(link.loop, link.facts).filter {
            $0.destination != link.destination && $0.scope(of: key)?.includes(version) == true
        }
    }

    /// `nil` if every destination has skipped the version.
    static func status(of states: [Receipt.State]) -> ReplicationStatus? {
        if states.contains(.sending) { return .pending }
        if states.contains(.failed) { return .failed }
        return states.contains(.copied) ? .completed : nil
    }

    /// Sets the status and then stores the receipt, so that an interruption never leaves an outdated status.
    func run(storingReceipt: () async throws(ReplicationFailure) -> Void) async throws(ReplicationFailure) {
        guard !version.isMarker else { return try await storingReceipt() }
        try await setStatus()
        try await storingReceipt()
        // Another destination may have finished at the same moment, without seeing this receipt.
        if !others.isEmpty { try await setStatus() }
    }

    private func setStatus() async throws(ReplicationFailure) {
        var states = [state]
        for other in others {
            states.append(try await other.state(of: key, version.id))
            await link.loop.takeTurn()
        }
        let status = Self.status(of: states)
        if await !writeWithoutReading(status) { try await readAndWrite(status) }
    }

    /// Usually nothing has changed since the transfer. If a client has changed something, that is newer and stays.
    ///
    /// - Returns: whether the status was stored.
    private func writeWithoutReading(_ status: ReplicationStatus?) async -> Bool {
        // Other destinations write the status too, at the same timestamp.
        guard let known, let status, known.head.replicationStatus == .pending, status != .pending, !version.isUnderKey,
            !known.place.isEventual, link.rules.remoteDestinations.count == 1, link.rules.rules(for: key).isEmpty
        else { return false }
        let change = try? await link.loop.records.replaceHead(
            of: known.place, with: known.head.with(S3Item.replication, status.stored), base: known.reply.dataTimestamp,
            at: known.reply.timestamp.next.next, as: .status)
        if case .stored? = change { return true }
        return false
    }

    private func readAndWrite(_ status: ReplicationStatus?) async throws(ReplicationFailure) {
        guard let found = try await link.find(name), found.head.replicationStatus != status,
            found.head.replicationStatus != .replica,
            !version.isUnderKey || found.nullID == version.id,
            // A copy within this cluster sets the status of a version that no remote wants.
            status != nil || link.rules.rules(for: key).isEmpty
        else { return }
        let target = try link.target(name)
        do {
            // A client's change meanwhile wins, and is queued.
            try await link.loop.records.updateInTick(of: found, at: target) {
                $0.with(S3Item.replication, status?.stored)
            }
        } catch {
            throw ReplicationFailure(error)
        }
    }
}
