/// Bugs that the store still has. A run counts their violations, and fails on all others.
///
/// Each is recognized by its circumstances, as narrowly as a history allows. Delete a case when its bug is fixed.
package enum KnownFault: String, CaseIterable, Sendable {
    case losingWriteSeen = "a conditional write is a version before it has won"
    case nullVersionMissed = "a request for the null version misses it while it moves"
    case versionDeletionHidesKey = "a key has no current version while one is deleted"
    case requestOutlivesBucket = "nodes go on using a deleted bucket"

    func explains(_ violation: Violation, in model: BucketModel) -> Bool {
        let (kind, write, read) = (violation.kind, violation.write, violation.read)
        let between = model.calls(between: write, and: read)
        let hold = kind == .lockBroken && violation.other !== write ? violation.other : nil
        switch self {
        case .losingWriteSeen:
            let losers = model.calls.filter {
                $0.key == write.key && $0.condition != nil && ($0.outcome == .unknown || $0.status >= 400)
                    && model.mayHaveHappened(.versioning(isOn: true), before: $0)
            }
            guard kind == .hidden else { return kind == .refusedWriteSeen && losers.contains { $0 === write } }
            // The deletion of a version makes the loser current, which then withdraws.
            return between.contains { call in
                call.deletedVersion != nil && losers.contains { $0.span.overlaps(call.span) }
            }
        case .nullVersionMissed:
            let actions: [BucketCall.Action] = [.getVersion("null"), .deleteVersion("null"), .hold("null", isOn: true)]
            let moves =
                between.filter(\.replacesCurrent).map(\.span) + model.expirations(of: write, before: read).map(\.span)
            return [read, violation.other ?? read].contains { call in
                guard actions.contains(call.action), model.mayHaveHappened(.versioning(isOn: true), before: call),
                    call !== hold || !model.removers(of: write, before: read).isEmpty
                else { return false }
                return moves.contains { $0.overlaps(call.span) } || call !== hold && model.mayBeNull(call)
            }
        case .versionDeletionHidesKey:
            return kind == .hidden
                && between.contains { $0.deletedVersion != nil && ($0.outcome == .unknown || !$0.precedes(read)) }
        case .requestOutlivesBucket:
            return ![.refusedWriteSeen, .invented].contains(kind)
                && model.mayMiss(.deleteBucket, write)
        }
    }
}

extension BucketModel {
    /// Whether the node of a request may not yet have known of a change to the bucket.
    fileprivate func mayMiss(_ action: BucketCall.Action, _ call: BucketCall) -> Bool {
        effective(on: "").contains {
            $0.action == action && call.span.overlaps($0.began...$0.ended + Self.settingsDelay)
        }
    }
}
