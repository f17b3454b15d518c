/// What snapshots, forks and restores promise, in terms of `BucketModel`.
///
/// A read of a snapshot is judged as a read of its bucket while the snapshot was taken. A fork begins with its
/// parent's requests until then.
struct SnapshotModel {
    /// Of all buckets and snapshots.
    let calls: [BucketCall]
    let days: [UInt64]
    let disturbances: [UInt64]
    /// From then on, any snapshot may be missing.
    var end = UInt64.max

    func violations(in buckets: [String]) -> [Violation] {
        buckets.flatMap { model(of: $0).violations() } + cuts.flatMap(checkLife) + changes()
    }

    func model(of bucket: String) -> BucketModel {
        let history = history(of: bucket)
        let reads = cuts.filter { $0.bucket == bucket }.flatMap { backdatedReads(of: $0, among: history) }
        return BucketModel(
            calls: (history + reads).sorted { $0.began < $1.began }, days: days, disturbances: disturbances)
    }

    /// The requests that have taken snapshots, or tried to.
    var cuts: [BucketCall] { calls.filter { if case .snapshot = $0.action { true } else { false } } }

    /// The request at whose instant a fork or a restore finds the bucket.
    func cut(behind call: BucketCall) -> BucketCall? {
        switch call.action {
        case .fork(_, nil): call
        case .fork(_, let name?), .restoreSnapshot(let name, _): cuts.first { $0.action == .snapshot(name) }
        default: nil
        }
    }

    // MARK: Histories

    func history(of bucket: String) -> [BucketCall] {
        let own = calls.filter { $0.bucket == bucket }
        return own.flatMap(inheritance) + own + own.flatMap(effects)
    }

    /// What a restore may have done to each key. `changes` checks what it must have done.
    private func effects(of restore: BucketCall) -> [BucketCall] {
        guard case .restoreSnapshot(_, let prefix) = restore.action, restore.outcome != .refused else { return [] }
        return BucketCall.keys.filter { $0.hasPrefix(prefix) }.flatMap { key in
            [restore.action, .delete, .deleteVersion("null")].map { action in
                let effect = restore.copy(as: action, key)
                effect.outcome = .unknown
                return effect
            }
        }
    }

    /// A fork has its parent's versioning, but not its rules, its locks or the expiry of its objects.
    private func inheritance(of fork: BucketCall) -> [BucketCall] {
        guard case .fork(let parent, _) = fork.action, let cut = cut(behind: fork) else { return [] }
        let endOfRules = cut.copy(as: .lifecycle(nil), "")
        (endOfRules.began, endOfRules.ended) = (cut.ended + 1, cut.ended + 1)
        return [endOfRules]
            + history(of: parent).compactMap { call in
                var (action, last) = (call.action, cut)
                switch action {
                case .put(let content, _, _), .complete(let content, _, _, _): action = .put(content, nil, nil)
                case .hold, .retain: action = .metadata
                case .versioning: last = fork
                case .delete, .deleteVersion, .restore, .restoreSnapshot, .metadata: break
                case .lifecycle, .createBucket, .deleteBucket: break
                default: return nil
                }
                guard !last.precedes(call) else { return nil }
                let hasExpired = call.expiryDay.map { $0 < days.count && days[$0] <= cut.ended } ?? false
                let inherited = call.copy(as: action, call.key, by: hasExpired ? nil : .plain)
                inherited.ended = min(call.ended, last.ended)
                if call.outcome == .done, !call.precedes(last) { inherited.outcome = .unknown }
                return inherited
            }
    }

    /// The reads of a snapshot, moved to its instant. That is no earlier than any write which they show.
    private func backdatedReads(of cut: BucketCall, among history: [BucketCall]) -> [BucketCall] {
        let reads = reads(of: cut)
        let entries = reads.flatMap(\.entries)
        let shown = history.filter { write in
            entries.contains {
                $0.content == write.content && $0.key == write.key && write.replacesCurrent
                    && ($0.content != nil || $0.version != "null" && $0.version == write.version)
            }
        }
        let instant = min(max(cut.began, shown.map(\.began).max() ?? 0), cut.ended)
        return reads.map { read in
            let moved = read.copy(as: read.action, read.key)
            (moved.began, moved.ended) = (instant, cut.ended)
            return moved
        }
    }

    /// Those that tell what it has. A 404 may also mean that it is not there.
    func reads(of cut: BucketCall) -> [BucketCall] {
        calls.filter { read in
            guard read.bucket == cut.view, read.isRead, read.outcome == .done else { return false }
            guard read.status == 200 else { return mustExist(cut, during: read) }
            return read.means != .copy || !read.entries.isEmpty
        }
    }

    // MARK: The life of a snapshot

    private func deletions(of cut: BucketCall) -> [BucketCall] {
        calls.filter { $0.action == .deleteSnapshot(cut.snapshot ?? "") && $0.outcome != .refused }
    }

    /// A lock counts even if it began later: its success says that the snapshot was still there.
    private func lock(against deletion: BucketCall) -> BucketCall? {
        calls.first {
            guard case .lockSnapshot(let name, let day) = $0.action, name == deletion.snapshot else { return false }
            return $0.outcome == .done && (day >= days.count || deletion.ended < days[day])
        }
    }

    private func mustExist(_ cut: BucketCall, during call: BucketCall) -> Bool {
        cut.outcome == .done && cut.precedes(call) && call.began < end
            && deletions(of: cut).allSatisfy { call.precedes($0) || lock(against: $0) != nil }
    }

    private func checkLife(of cut: BucketCall) -> [Violation] {
        let deletions = deletions(of: cut).filter { $0.outcome == .done }
        let broken = deletions.compactMap { deletion in
            lock(against: deletion).map { Violation(kind: .lockBroken, write: cut, read: deletion, other: $0) }
        }
        return broken
            + calls.compactMap { call in
                if call.bucket == cut.view, !call.isRead, 200..<300 ~= call.status {
                    return Violation(kind: .snapshotChanged, write: cut, read: call)
                }
                guard let isThere = finding(of: call, about: cut) else { return nil }
                guard isThere else {
                    return mustExist(cut, during: call) ? Violation(kind: .snapshotLost, write: cut, read: call) : nil
                }
                guard cut.outcome != .refused else { return Violation(kind: .refusedWriteSeen, write: cut, read: call) }
                return deletions.first { $0.ended + BucketModel.settingsDelay < call.began }.map {
                    Violation(kind: .snapshotRevived, write: cut, read: call, other: $0)
                }
            }
    }

    /// Whether a response says that a snapshot exists; `nil` if it does not tell.
    private func finding(of call: BucketCall, about cut: BucketCall) -> Bool? {
        guard call.outcome == .done else { return nil }
        switch call.action {
        case .list where call.bucket == cut.view, .listVersions where call.bucket == cut.view: return call.status == 200
        case .listSnapshots where call.bucket == cut.bucket: return call.entries.contains { $0.key == cut.snapshot }
        case .deleteBucket where call.bucket == cut.bucket: return false
        default: return call.bucket == cut.view && call.status == 200 ? true : nil
        }
    }
}
