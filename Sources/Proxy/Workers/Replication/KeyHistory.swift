import S3Protocol
import StorageWire

/// The versions of one key and their receipts for one destination. Decides what to send next, without I/O.
///
/// A remote orders versions by arrival. So they are sent one at a time, oldest first. If a version has to go between
/// two that are already there, the later ones are sent again and their first copies are deleted.
struct KeyHistory {
    struct Version: Equatable {
        var id: VersionID
        var isMarker = false
        /// A `null` version that is still stored under the key itself.
        var isUnderKey = false
        /// The tick of its last change, including one of its tags or metadata.
        var changed: UInt64 = 0
        var receipt: Receipt?

        /// A delete marker that only the remote has. A key can have no current version here although its newest version
        /// is not a marker, as after an interrupted write. A remote would serve that version.
        var isImpliedMarker: Bool { id == Self.impliedMarkerID }

        static let impliedMarkerID = VersionID(.never)

        /// The name under which it is stored.
        func name(of key: [UInt8]) -> [UInt8] { isUnderKey ? key : VersionName.encode(key, id) }
    }

    /// Which versions of the key the rules want.
    struct Scope {
        /// Older versions are left out.
        var since = Timestamp.never
        var includesMarkers = true
        /// See `Receipt.rules`.
        var rules = ""

        func includes(_ version: Version) -> Bool {
            version.id.timestamp >= since && (includesMarkers || !version.isMarker)
        }
    }

    enum Step: Equatable {
        case send(Version)
        /// Its tags or metadata may have changed since it was copied.
        case update(Version)
        case deleteReplaced(VersionID, Receipt)
        /// The version no longer exists here. Its copy stays.
        case forget(VersionID, Receipt)
    }

    /// Oldest first, but the current version is last even if its upload began before another's.
    var versions: [Version]
    /// The receipts of versions that have been deleted here.
    var orphans: [VersionID: Receipt] = [:]
    /// Whether a version was left out because a write is still under way and may yet be undone.
    var hasUnsettled = false

    /// `nil` when the remote is up to date.
    func nextStep(_ scope: Scope) -> Step? {
        var last: UInt64 = 0
        for version in versions {
            guard let receipt = version.receipt, receipt.state == .copied else {
                if isDue(version, scope) { return .send(version) }
                continue
            }
            if !receipt.replaced.isEmpty { return .deleteReplaced(version.id, receipt) }
            if receipt.sequence <= last { return .send(version) }
            if receipt.changed != version.changed { return .update(version) }
            last = receipt.sequence
        }
        // The newest version or delete marker was removed here, so the one before it is current again.
        if let current = versions.last, current.receipt?.state == .copied,
            orphans.values.contains(where: { $0.state == .copied && $0.sequence > last })
        {
            return .send(current)
        }
        return orphans.min { $0.key.timestamp < $1.key.timestamp }.map { .forget($0.key, $0.value) }
    }

    /// Whether a version that has no copy is to be sent, or at least looked at.
    func isDue(_ version: Version, _ scope: Scope) -> Bool {
        let isWanted =
            version.isImpliedMarker
            ? scope.includesMarkers && versions.dropLast().last?.receipt?.state == .copied : scope.includes(version)
        guard let receipt = version.receipt else { return isWanted }
        switch receipt.state {
        case .sending: return true
        case .copied: return false
        case .skipped, .failed: return isWanted && (receipt.changed != version.changed || receipt.rules != scope.rules)
        }
    }

    /// Why a version that the rules want has been given up, or has arrived without its lock.
    func failure(in scope: Scope) -> String? {
        versions.filter(scope.includes).compactMap(\.receipt).last { $0.state == .failed || $0.lacksLock }?.reason
    }

    var receipts: [(id: VersionID, receipt: Receipt)] {
        versions.compactMap { version in version.receipt.map { (version.id, $0) } } + orphans.map { ($0.key, $0.value) }
    }

    var isInDoubt: Bool { receipts.contains { $0.receipt.state == .sending } }

    var nextSequence: UInt64 { (receipts.map(\.receipt.sequence).max() ?? 0) + 1 }

    mutating func set(_ receipt: Receipt?, of id: VersionID) {
        if let index = versions.lastIndex(where: { $0.id == id }) {
            versions[index].receipt = receipt
        } else {
            orphans[id] = receipt
        }
    }
}

extension KeyHistory {
    /// After this time a version counts even though its key never came to point to it.
    private static let settleSeconds: Int64 = 20

    /// A write from a clock that was more than an hour ahead is not waited for.
    static func isSettling(_ time: Timestamp, now: Timestamp) -> Bool {
        (-3600..<settleSeconds).contains(now.seconds - time.seconds)
    }

    /// - Parameters:
    ///   - nullID: of what is stored under the key itself. Rows do not have it, so without it it is estimated.
    ///   - removed: when a key that has no row ceased to point to a version.
    init(_ rows: KeyRows, nullID: VersionID? = nil, removed: Timestamp = .never, now: Timestamp) {
        self.init(versions: [], orphans: rows.receiptsByID)
        let current = rows.currentID
        var isBelowMarker = false
        for row in rows.versions {
            guard let id = VersionName.decode(row.name)?.id else { continue }
            let version = Version(
                id: id, isMarker: row.isDeleteMarker, changed: row.timestamp.ticks,
                receipt: orphans.removeValue(forKey: id))
            // A version is written before its key points to it, and is deleted again if a condition fails.
            let isAhead = rows.name.map { id != current && row.modified > $0.timestamp }
            if version.receipt == nil, isAhead ?? !(version.isMarker || isBelowMarker),
                Self.isSettling(row.modified, now: now)
            {
                hasUnsettled = true
                continue
            }
            isBelowMarker = isBelowMarker || version.isMarker
            versions.append(version)
        }
        versions.reverse()
        if let row = rows.name, current == nil {
            let known = orphans.first { $0.key.isNull && $0.value.changed == row.timestamp.ticks }?.key
            let id = nullID ?? known ?? VersionID(nullAt: row.timestamp)
            let receipt = orphans.removeValue(forKey: id) ?? versions.first { $0.id == id }?.receipt
            versions.removeAll { $0.id == id }
            versions.append(Version(id: id, isUnderKey: true, changed: row.timestamp.ticks, receipt: receipt))
        } else if let index = versions.lastIndex(where: { $0.id == current }) {
            versions.append(versions.remove(at: index))
        }
        if rows.name == nil, versions.last?.isMarker == false { addImpliedMarker(removed: removed, now: now) }
    }

    private mutating func addImpliedMarker(removed: Timestamp, now: Timestamp) {
        let receipt = orphans.removeValue(forKey: Version.impliedMarkerID)
        // While a version is being deleted, its key points nowhere for a moment.
        if receipt == nil, hasUnsettled || !orphans.isEmpty || Self.isSettling(removed, now: now) {
            hasUnsettled = true
        } else {
            versions.append(Version(id: Version.impliedMarkerID, isMarker: true, receipt: receipt))
        }
    }
}
