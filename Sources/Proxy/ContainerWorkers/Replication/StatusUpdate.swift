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

    /// Sets the status and then stores the receipt, so that an interruption leaves no status behind.
    func run(
        storing store: @escaping (@escaping ReplicationCallback<Void>) -> Void,
        then: @escaping ReplicationCallback<Void>
    ) {
        guard !version.isMarker else { return store(then) }
        run { result in
            result.orFail(then) {
                // Another destination may have finished at the same moment, without seeing this receipt.
                store { $0.orFail(then) { others.isEmpty ? then(.success(())) : run(then: then) } }
            }
        }
    }

    private func run(then: @escaping ReplicationCallback<Void>) {
        var states = [state]
        link.loop.forEach(others[...]) { other, next in
            other.state(of: key, version.id) { result in next(result.map { states.append($0) }) }
        } then: { result in
            result.orFail(then) { write(Self.status(of: states), then: then) }
        }
    }

    /// Usually nothing has changed since the transfer. If a client has changed something, that is newer and stays.
    private func write(_ status: ReplicationStatus?, then: @escaping ReplicationCallback<Void>) {
        // Other destinations write the status too, at the same timestamp.
        guard let known, let status, known.head.replicationStatus == .pending, status != .pending, !version.isUnderKey,
            !known.place.isEventual, link.rules.remoteDestinations.count == 1, link.rules.rules(for: key).isEmpty
        else { return readAndWrite(status, then: then) }
        ObjectChanges.write(
            link.loop, known.place, known.head.with(S3Item.replication, status.stored),
            base: known.reply.dataTimestamp, at: known.reply.timestamp.next.next
        ) { outcome in
            if case .stored? = outcome { then(.success(())) } else { readAndWrite(status, then: then) }
        }
    }

    private func readAndWrite(_ status: ReplicationStatus?, then: @escaping ReplicationCallback<Void>) {
        link.find(name) { result in
            result.orFail(then) { found in
                guard let (reply, object) = found, object.replicationStatus != status,
                    object.replicationStatus != .replica,
                    !version.isUnderKey || object.isNullVersion(version.id, reply),
                    // A copy within this cluster sets the status of a version that no remote wants.
                    status != nil || link.rules.rules(for: key).isEmpty
                else { return then(.success(())) }
                link.target(name).orFail(then) { place in
                    // In the tick of its last change, as in `ReplicaCopy`. A client's change meanwhile wins, and is queued.
                    ObjectChanges.update(
                        link.loop, place, at: reply.timestamp.next.next,
                        change: {
                            $0.timestamp == reply.timestamp ? object.with(S3Item.replication, status?.stored) : nil
                        }
                    ) { outcome in
                        guard case .unavailable(let failure) = outcome else { return then(.success(())) }
                        then(.failure(ReplicationFailure(failure)))
                    }
                }
            }
        }
    }
}
