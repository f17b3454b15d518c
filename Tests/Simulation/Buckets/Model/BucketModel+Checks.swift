/// A response that contradicts the model.
struct Violation: CustomStringConvertible {
    enum Kind: String {
        case refusedWriteSeen = "a refused write is seen"
        case lost = "an acknowledged version is gone"
        case lockBroken = "a locked version or snapshot is gone"
        case hidden = "a key does not show its current version"
        case stale = "a replaced version is current"
        case revived = "a deleted version is back"
        case twoWinners = "two writes have won with the same condition"
        case notVersioned = "a bucket with versioning has made no version"
        case expired = "an expired object is read"
        case renamed = "a version is listed twice, or with another id"
        case bucketRevived = "a deleted bucket is there"
        case invented = "a response shows what nobody wrote"
        case uploadLost = "an open upload is gone"
        case snapshotLost = "an acknowledged snapshot is gone"
        case snapshotRevived = "a deleted snapshot is back"
        case snapshotChanged = "a snapshot has changed"
        case forkDiffers = "a fork differs from its snapshot"
        case notRestored = "a restored key differs from its snapshot"
        /// A known limit, which fails no run.
        case drifted = "a failed write has changed a snapshot"
        case lockErased = "a bucket has lost its object lock"
        case settingLost = "an acknowledged setting is lost"
        case settingRefused = "a setting within its limit is refused"
    }

    var kind: Kind
    var write: BucketCall
    var read: BucketCall
    /// The request that locked, replaced or deleted the write.
    var other: BucketCall?

    var description: String {
        "\(kind.rawValue): \(write), according to \(read)" + (other.map { ", despite \($0)" } ?? "")
    }
}

extension BucketModel {
    /// Compares every response with what the other requests allow. Reports each write once for each kind.
    func violations() -> [Violation] {
        var reported: [Violation.Kind: Set<Int>] = [:]
        // A conditional write that anybody has seen must have been entitled to win, whatever its client heard.
        let seen = Set(calls.flatMap(\.entries).compactMap(\.content))
        let effective = calls.filter {
            $0.outcome == .done || $0.outcome == .unknown && $0.condition != nil && seen.contains($0.content ?? -1)
        }
        return (effective.flatMap(check) + calls.compactMap(checkUpload)).filter {
            reported[$0.kind, default: []].insert($0.write.number).inserted
        }
    }

    private func check(_ read: BucketCall) -> [Violation] {
        var entries = read.entries
        if case .matches(let content, _)? = read.condition { entries = [.init(key: read.key, content: content)] }
        var found = checkWrite(read) + [checkBucket(read)]
        for entry in entries where entry.content ?? 0 != 0 {
            guard let write = calls.first(where: { $0.content == entry.content && $0.key == entry.key }),
                !read.precedes(write)
            else { return [Violation(kind: .invented, write: read, read: read)] }
            found.append(checkPresent(write, read) ?? (read.showsCurrent ? checkCurrent(write, read) : nil))
            if read.action == .get { found.append(checkExpiry(write, read)) }
            if read.action == .listVersions { found.append(checkID(of: entry, write, read)) }
        }
        for write in read.key.isEmpty ? calls : effective(on: read.key) {
            guard write.content != nil, write.outcome == .done, write.precedes(read),
                !entries.contains(where: { $0.content == write.content })
            else { continue }
            switch read.action {
            case .listVersions, .deleteBucket: found.append(checkGone(write, read))
            case .getVersion(let id) where id == write.version && isAbout(write, read):
                found.append(checkGone(write, read))
            default:
                if read.showsCurrent, !entries.contains(where: { $0.key == write.key }) {
                    found.append(checkHidden(write, read))
                }
            }
        }
        return found.compactMap { $0 }
    }

    private func checkBucket(_ read: BucketCall) -> Violation? {
        guard read.status < 300, read.outcome == .done, read.action != .createBucket else { return nil }
        let deletion = effective(on: "").last { $0.action == .deleteBucket && $0.outcome == .done && $0.precedes(read) }
        guard let deletion else { return nil }
        let mayBeBack = calls.contains {
            $0.action == .createBucket && $0.outcome != .refused && !$0.precedes(deletion) && !read.precedes($0)
        }
        return mayBeBack ? nil : Violation(kind: .bucketRevived, write: deletion, read: read)
    }

    private func checkWrite(_ write: BucketCall) -> [Violation?] {
        guard write.content != nil else { return [] }
        guard write.version != "null" || mayBeNull(write) else {
            return [Violation(kind: .notVersioned, write: write, read: write)]
        }
        guard let condition = write.condition else { return [] }
        return calls(between: write, and: write).map { rival in
            guard rival.outcome == .done, rival.condition == condition else { return nil }
            let isRestored = effective(on: write.key).contains {
                $0.isRestore && !(write.precedes($0) && rival.precedes($0))
            }
            let isUndone = isRestored || checkHidden(write, rival) == nil || checkHidden(rival, write) == nil
            return isUndone ? nil : Violation(kind: .twoWinners, write: write, read: rival)
        }
    }

    private func checkPresent(_ write: BucketCall, _ read: BucketCall) -> Violation? {
        guard write.outcome != .refused else { return Violation(kind: .refusedWriteSeen, write: write, read: read) }
        guard !mayBeRestored(write, before: read) else { return nil }
        let deletion = acknowledged(between: write, and: read).first {
            if let id = $0.deletedVersion { return id == write.version && isAbout(write, $0) }
            return $0.replacesCurrent && !mayHaveHappened(.versioning(isOn: true), before: $0)
        }
        return deletion.map { Violation(kind: .revived, write: write, read: read, other: $0) }
    }

    private func checkID(of entry: BucketCall.Entry, _ write: BucketCall, _ read: BucketCall) -> Violation? {
        let isSame = write.version == nil || write.version == "null" || write.version == entry.version
        let isOnce = read.entries.count { $0.content == entry.content } == 1
        return isSame && isOnce || mayBeRestored(write, before: read)
            ? nil : Violation(kind: .renamed, write: write, read: read)
    }

    /// Only a change of the object, or the deletion of what has replaced it, ends its expiry.
    private func checkExpiry(_ write: BucketCall, _ read: BucketCall) -> Violation? {
        guard let day = write.expiryDay, start(ofDay: day) < read.began else { return nil }
        let isLifted = calls(between: write, and: read).contains { call in
            switch call.action {
            case .metadata, .hold, .retain, .restore, .restoreSnapshot: true
            case .deleteVersion(let id):
                id == "null" || !effective(on: write.key).contains { $0.version == id && $0.precedes(write) }
            default: false
            }
        }
        return isLifted ? nil : Violation(kind: .expired, write: write, read: read)
    }

    /// An older version becomes current again only when a client restores it, or deletes a version and all newer ones
    /// are gone.
    private func checkCurrent(_ write: BucketCall, _ read: BucketCall) -> Violation? {
        guard !calls(between: write, and: read).contains(where: \.isRestore) else { return nil }
        let newer = acknowledged(between: write, and: read).first { change in
            guard change.replacesCurrent else { return false }
            guard calls(between: change, and: read).contains(where: { $0.deletedVersion != nil }) else { return true }
            let leavesVersion = change.content != nil || change.version != "null"
            return leavesVersion && removers(of: change, before: read).isEmpty
        }
        return newer.map { Violation(kind: .stale, write: write, read: read, other: $0) }
    }

    private func checkGone(_ write: BucketCall, _ read: BucketCall) -> Violation? {
        let removers = removers(of: write, before: read)
        guard removers.allSatisfy({ lock(on: write, against: $0) != nil }) else { return nil }
        let holder = lock(on: write, against: removers.last ?? Cause(call: read, span: read.span))
        return Violation(kind: holder == nil ? .lost : .lockBroken, write: write, read: read, other: holder)
    }

    /// For a read that has found no current version.
    private func checkHidden(_ write: BucketCall, _ read: BucketCall) -> Violation? {
        let mayBeDeleted = calls(between: write, and: read).contains { delete in
            // The Swift API leaves a key without a current version when that is deleted.
            guard delete.action == .delete else { return delete.deletedVersion != nil && delete.api == .swift }
            guard let marker = delete.version, marker != "null" else { return true }
            return !acknowledged(between: delete, and: read).contains { $0.deletedVersion == marker }
        }
        guard !mayBeDeleted, removers(of: write, before: read).isEmpty else { return nil }
        // An earlier marker can hide it again only after the deletion of a version.
        let seen = sightings(of: write, before: read).last(where: \.showsCurrent)?.began ?? 0
        let since = calls(between: write, and: read).contains { $0.deletedVersion != nil } ? 0 : seen
        guard expirations(above: write, before: read).allSatisfy({ $0.span.upperBound < since }) else { return nil }
        return Violation(kind: .hidden, write: write, read: read)
    }

    /// The requests for a key that have certainly taken effect after a change and before a read.
    private func acknowledged(between change: BucketCall, and read: BucketCall) -> [BucketCall] {
        effective(on: change.key).filter { $0.outcome == .done && change.precedes($0) && $0.precedes(read) }
    }
}
