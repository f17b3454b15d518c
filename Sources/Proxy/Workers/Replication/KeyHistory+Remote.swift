import StorageWire

/// A version or delete marker in a remote's listing.
struct RemoteVersion: Equatable {
    var id: String
    var isMarker = false
    var isLatest = false
    var etag = ""
    /// See `ReplicaOrigin`. It is fetched only for versions that no receipt names.
    var origin: String?
}

/// How a key differs between a bucket and its remote destination.
package enum ReplicationDifference: String, Sendable {
    case missing
    /// Its tags or metadata have changed here.
    case outdated
    case outOfOrder = "out of order"
    /// The remote has refused its retention or legal hold.
    case lockMissing = "lock missing"
    /// The remote has another current version.
    case notCurrent = "not current"
    /// The remote has a second copy.
    case duplicate
    /// It can never be replicated, so a repair does not help.
    case failed
    /// The current version here came from another site, and is not current at the remote. Replicas are never sent.
    case replicaNotCurrent = "replica not current"
    /// A peer's current version is one that is not here. A repair never overwrites it.
    case newerAtRemote = "newer at remote"

    var isRepairable: Bool { ![.failed, .replicaNotCurrent, .newerAtRemote].contains(self) }
}

/// Compares receipts with what a remote has. `remote` is always newest first.
extension KeyHistory {
    /// The remote's versions that receipts name.
    var claimed: Set<String> { Set(receipts.flatMap { [$0.receipt.copy, $0.receipt.replaced] }) }

    /// Receipts for the interrupted attempts that did reach the remote.
    ///
    /// A remote that has crashed can list a copy that never became current. Its version is sent again, to replace it.
    func arrivals(in remote: [RemoteVersion], origin: (VersionID) -> String) -> [(id: VersionID, receipt: Receipt)] {
        var claimed = claimed
        var sequence = nextSequence
        return receipts.compactMap { id, intent in
            guard intent.state == .sending else { return nil }
            let free = remote.filter { !claimed.contains($0.id) && $0.isMarker == intent.isMarker }
            let own = free.first { $0.origin == origin(id) }
            // Delete markers have no origin, and neither has an object whose metadata left no room for it.
            let lookalike = free.first { $0.isLatest && $0.origin == nil && $0.etag == intent.etag }
            guard let copy = own ?? lookalike else { return nil }
            claimed.insert(copy.id)
            var receipt = intent
            guard copy.isLatest || remote.prefix(while: { $0.id != copy.id }).contains(where: \.isLatest) else {
                if receipt.replaced.isEmpty { (receipt.replaced, receipt.replacedETag) = (copy.id, copy.etag) }
                return (id, receipt)
            }
            receipt.arrive(as: copy.id, etag: copy.etag, sequence: sequence)
            receipt.isOwn = own != nil
            // Its status has yet to be set, which an update does.
            receipt.changed = 0
            sequence += 1
            return (id, receipt)
        }
    }

    /// Further copies that we made of versions whose proper copy is there, such as by a request that arrived late.
    func duplicates(in remote: [RemoteVersion], origin: (VersionID) -> String) -> [(id: VersionID, copy: String)] {
        let (claimed, present) = (claimed, Set(remote.map(\.id)))
        var copied: [String: (id: VersionID, receipt: Receipt)] = [:]
        for (id, receipt) in receipts where receipt.state == .copied && present.contains(receipt.copy) {
            copied[origin(id)] = (id, receipt)
        }
        return remote.compactMap { version in
            guard !claimed.contains(version.id), let proper = version.origin.flatMap({ copied[$0] }),
                !proper.receipt.isDynamic || proper.receipt.etag == version.etag
            else { return nil }
            return (proper.id, version.id)
        }
    }

    /// Of the versions that have been deleted here, the one whose copy arrived last.
    private var lastOrphan: Receipt? { orphans.values.filter { $0.state == .copied }.max { $0.sequence < $1.sequence } }

    /// Whether sending a version again makes it current at the remote in place of a delete marker of ours, or of a
    /// version that had taken the place of one.
    func undeletes(_ version: Version) -> Bool {
        guard let receipt = version.receipt, !version.isMarker else { return false }
        // A sequence of 0 is a repair's, and says nothing about the order.
        guard version.id == versions.last?.id, receipt.state == .copied, receipt.sequence > 0, let removed = lastOrphan,
            versions.allSatisfy({ $0.receipt?.sequence ?? 0 < removed.sequence })
        else { return receipt.isUndeleted }
        return removed.isMarker || removed.isUndeleted
    }

    /// Whether the key's last version has been deleted here, after its delete marker.
    var isPurged: Bool { versions.isEmpty && !hasUnsettled && lastOrphan?.isUndeleted == true }

    /// Whether a purged key was deleted at the remote, and is current only because its marker was purged first.
    ///
    /// Only receipts can tell that. A marker in the remote's listing may be its own, or older than the last write.
    func isRevived(in remote: [RemoteVersion]) -> Bool {
        guard isPurged, let current = remote.first(where: \.isLatest), !current.isMarker else { return false }
        return current.id == lastOrphan?.copy
    }

    /// The versions whose receipts say `copied` although the remote does not have them so.
    func faults(in remote: [RemoteVersion]) -> [(version: Version, difference: ReplicationDifference)] {
        let places = Dictionary(zip(remote.map(\.id), remote.indices)) { first, _ in first }
        var previous = Int.max
        return versions.compactMap { version in
            guard let receipt = version.receipt, receipt.state == .copied else { return nil }
            if receipt.copy == Receipt.unversioned {
                let current = remote.first { $0.isLatest && !$0.isMarker }
                let isMet = version.isMarker ? current == nil : current?.etag == receipt.etag
                return isMet || version.id != versions.last?.id ? nil : (version, .notCurrent)
            }
            guard let place = places[receipt.copy], remote[place].etag == receipt.etag else {
                return (version, .missing)
            }
            // Some stores list delete markers apart from versions, so only the place of the latter is known.
            if !version.isMarker {
                guard place < previous else { return (version, .outOfOrder) }
                previous = place
            }
            return version.id == versions.last?.id && !remote[place].isLatest ? (version, .notCurrent) : nil
        }
    }

    /// Receipts that make `nextStep` correct the faults.
    func corrections(for remote: [RemoteVersion]) -> [(id: VersionID, receipt: Receipt)] {
        faults(in: remote).compactMap { version, difference in
            guard var receipt = version.receipt else { return nil }
            receipt.sequence = 0
            if difference == .missing { receipt.copy = "" }
            return (version.id, receipt)
        }
    }

    func differences(
        from remote: [RemoteVersion], _ scope: Scope, origin: (VersionID) -> String
    ) -> [(id: VersionID, difference: ReplicationDifference)] {
        let own = versions.compactMap { version -> (id: VersionID, difference: ReplicationDifference)? in
            if isDue(version, scope) { return (version.id, .missing) }
            guard let receipt = version.receipt else { return nil }
            if receipt.state == .failed { return (version.id, .failed) }
            return receipt.state == .copied && receipt.changed != version.changed ? (version.id, .outdated) : nil
        }
        return own + faults(in: remote).map { ($0.version.id, $0.difference) }
            + duplicates(in: remote, origin: origin).map { ($0.id, .duplicate) }
    }
}

/// A version or delete marker that another site has sent here.
struct ReceivedReplica {
    var id: VersionID
    var isMarker = false
    var etag = ""
    /// See `ReplicaOrigin`.
    var origin = ""

    /// A large object has another ETag at the site it came from, so its version id there counts too.
    func isCurrent(in remote: [RemoteVersion]) -> Bool {
        guard let current = remote.first(where: { $0.isLatest && !$0.isMarker }) else { return isMarker }
        return !isMarker && (current.etag == etag || origin.split(separator: "/").last == current.id[...])
    }
}

extension Receipt {
    mutating func arrive(as copy: String, etag: String, sequence: UInt64) {
        state = .copied
        self.copy = copy
        self.etag = etag
        self.sequence = sequence
        isOwn = true
        upload = ""
        if isDynamic, etag != replacedETag { replaced = "" }
        replacedETag = ""
    }
}
