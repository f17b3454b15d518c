import StorageWire

/// The versions of one key and their receipts for a peer, which takes them in any order. No I/O.
struct PeerHistory {
    /// By id, oldest first.
    private(set) var versions: [KeyHistory.Version] = []
    /// The receipts of versions that have been deleted here.
    private(set) var orphans: [VersionID: Receipt] = [:]
    private(set) var pointer = KeyPointer.nothing
    /// The versions that are likely to be sent in one buffer.
    private(set) var unsentShortVersions: Set<VersionID> = []
    private var pointerTicks: UInt64 = 0

    /// - Parameter nullID: see `KeyHistory.init`.
    init(_ rows: KeyRows, nullID: VersionID? = nil) {
        orphans = rows.receiptsByID
        if let row = rows.name {
            let known = orphans.first { $0.key.isNull && $0.value.changed == row.timestamp.ticks }?.key
            let id = rows.currentID ?? nullID ?? known ?? VersionID(nullAt: row.timestamp)
            pointer = .version(id)
            pointerTicks = row.timestamp.ticks
            if rows.currentID == nil { add(id, row, isUnderKey: true) }
        }
        let underKey = versions.first?.id
        for row in rows.versions {
            if let id = VersionName.decode(row.name)?.id, id != underKey { add(id, row, isUnderKey: false) }
        }
        versions.sort { $0.id.timestamp < $1.id.timestamp }
    }

    private mutating func add(_ id: VersionID, _ row: TableRow, isUnderKey: Bool) {
        if !isUnderKey, orphans[id] == nil, row.bytes <= RemoteBudget.maxBufferedBody { unsentShortVersions.insert(id) }
        versions.append(
            KeyHistory.Version(
                id: id, isMarker: row.isDeleteMarker, isUnderKey: isUnderKey, changed: row.timestamp.ticks,
                receipt: orphans.removeValue(forKey: id)))
    }

    /// Whether the key points to its newest version, or to nothing if that is a delete marker.
    var pointsToNewest: Bool { pointer == versions.last.map { $0.isMarker ? .nothing : .version($0.id) } ?? .nothing }

    /// Whether the rules may want a version. Only its metadata can tell for sure.
    func mayInclude(_ version: KeyHistory.Version, _ scope: KeyHistory.Scope) -> Bool {
        version.receipt?.state == .copied
            || version.changed >= scope.since.ticks && (scope.includesMarkers || !version.isMarker)
    }

    /// Whether a version has changed since its receipt, or has none.
    func isDue(_ version: KeyHistory.Version, _ scope: KeyHistory.Scope) -> Bool {
        guard let receipt = version.receipt else { return mayInclude(version, scope) }
        switch receipt.state {
        case .sending: return true
        case .copied: return receipt.changed != version.changed || receipt.lacksLock
        case .skipped, .failed:
            return mayInclude(version, scope) && (receipt.changed != version.changed || receipt.rules != scope.rules)
        }
    }

    /// A version is written before its key points to it, and is deleted again if the write's condition fails.
    func isUnsettled(_ version: StoredVersion, now: Timestamp) -> Bool {
        guard pointer != version.pointer, !version.head.isReplica else { return false }
        let covered = pointer == .nothing ? versions.last(where: \.isMarker)?.changed ?? 0 : pointerTicks
        return version.reply.dataTimestamp.ticks > covered
            && KeyHistory.isSettling(version.reply.dataTimestamp, now: now)
    }

    /// Whether an attempt with plain S3 may have made a copy that has another id. Only those note the expected ETag.
    var isInDoubt: Bool {
        (versions.compactMap(\.receipt) + orphans.values).contains { $0.state == .sending && !$0.etag.isEmpty }
    }

    func needsWork(_ scope: KeyHistory.Scope) -> Bool {
        !pointsToNewest || !orphans.isEmpty || versions.contains { isDue($0, scope) }
    }

    /// The same pointer in the peer's ids.
    func translated(_ pointer: KeyPointer) -> KeyPointer {
        versions.last { $0.id == pointer.id }?.receipt?.copyID.map(KeyPointer.version) ?? pointer
    }
}

extension Receipt {
    /// The id at a peer. It is the version's own, unless an earlier release made the copy.
    var copyID: VersionID? { VersionID(parsing: copy.utf8) }

    /// Why a version has been given up, or has arrived without its lock.
    var failure: String? { state == .failed || lacksLock ? reason : nil }

    /// The `reason` of a version that is skipped because a client has deleted its copy.
    static let deletedThere = "it was deleted at the remote"
    static let changeDenied = "the remote's key may not make one of the changes to its copy"
}

/// What a peer is to get of a version.
enum PeerShare {
    case nothing
    /// Changes of its tags, locks and metadata; its bytes only if `restores`.
    case replica(restores: Bool)
    case everything

    /// - Parameter isRepair: a peer that has lost its data may have lost its rules too, so then every replica counts.
    init(_ version: StoredVersion, _ receipt: Receipt?, _ peer: PeerKey, isRepair: Bool) {
        guard version.head.replicationStatus != .replica else {
            let isMutual = peer.bucket.replicatesBack && version.head.isReplica
            let restores =
                isRepair && version.head.isReplica && peer.rule(for: version) != nil
                && (peer.scope.includesMarkers || !version.head.isDeleteMarker)
            let isShared = restores || isMutual || version.origin?.bucket == peer.link.peer
            self = isShared ? .replica(restores: restores) : .nothing
            return
        }
        // An import has an old id, and is new all the same.
        let written =
            version.head.replicationStatus != nil || version.head.isDeleteMarker ? version.reply.dataTimestamp : .never
        let isCovered =
            max(written, version.id.timestamp) >= peer.scope.since
            && (peer.scope.includesMarkers || !version.head.isDeleteMarker)
        // A version that has a copy keeps one, even if its tags no longer match.
        self = receipt?.state == .copied || isCovered && peer.rule(for: version) != nil ? .everything : .nothing
    }
}
