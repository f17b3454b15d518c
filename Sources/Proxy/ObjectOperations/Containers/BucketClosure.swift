import Daemon
import NIOCore
import StorageWire

/// The mark of a bucket that is about to be deleted. Writes wait while it is there.
/// See Documentation/design/consistency.md.
enum BucketClosure {
    static let item = TableHead.closureName

    /// A deletion that takes longer closes the bucket again.
    static let validity = TimeAmount.seconds(5)
    /// A write that has waited so long for one closure takes its deletion for interrupted, and reopens the bucket.
    private static let timeout = TimeAmount.seconds(6)
    /// It does not wait for a closure that is so old by the clock.
    private static let staleSeconds: Int64 = 120
    /// For all closures together.
    private static let maxWait = TimeAmount.seconds(15)
    private static let pause = TimeAmount.milliseconds(25)
    private static let beingDeleted = StorageFailure(.busy, "the bucket is being deleted")

    /// Yields the time of the closure, or `nil` if the bucket is gone.
    static func close(_ loop: ProxyLoop, _ table: TableTarget, then: @escaping StorageCallback<Timestamp?>) {
        // The store ignores a closure when it writes to its own containers.
        let isBinding = table.account != LeftSegments.account
        let metadata = [ObjectHead.Header(name: item, value: isBinding ? TableHead.bindingClosure : Array("1".utf8))]
        TableChanges.update(loop, table, creates: false, policy: UpdateTable.anyPolicy, metadata: metadata) { outcome in
            switch outcome {
            case .stored(let time, _): then(.success(time))
            case .unavailable(let failure): then(.failure(failure))
            case .missing, .deleted, .notEmpty, .policyConflict: then(.success(nil))
            }
        }
    }

    /// Ends this closure, and no later one. If that fails, the next write does it.
    static func reopen(_ loop: ProxyLoop, _ table: TableTarget, _ closure: Timestamp, then: @escaping () -> Void) {
        TableChanges.update(
            loop, table, creates: false, policy: UpdateTable.anyPolicy,
            metadata: [ObjectHead.Header(name: item, value: [])], at: closure.next
        ) { _, _ in then() }
    }

    /// Reads a bucket for a request that may write to it.
    ///
    /// A creation or a reopening that only a minority has is completed first. Another majority could otherwise find the
    /// bucket deleted, and take an acknowledged write for a failed one. So is a change of versioning: a proxy that
    /// asks another majority could go on overwriting objects that this one keeps.
    static func read(
        _ loop: ProxyLoop, _ table: TableTarget, acceptsMinority: ((TableState) -> Bool)? = nil,
        then: @escaping (TableRead.Outcome) -> Void
    ) {
        TableRead.run(loop, table, acceptsMinority: acceptsMinority) { outcome in
            guard case .state(let state) = outcome, !state.isStartKnown || !state.isVersioningKnown,
                let head = state.head, head.put > head.deleted, !loop.cluster.isEventual(head.policy)
            else { return then(outcome) }
            TableChanges.restore(loop, table, head, undoing: head.deleted) { restored in
                switch restored {
                case .stored: then(outcome)
                // Reads must go on where the replicas take no writes.
                case _ where state.isStartKnown: then(outcome)
                case .unavailable(let failure): then(.unavailable(failure))
                case .missing, .deleted, .notEmpty, .policyConflict: then(.unavailable(beingDeleted))
                }
            }
        }
    }

    /// Reads the bucket until it is open or deleted.
    static func awaitEnd(_ loop: ProxyLoop, _ table: TableTarget, then: @escaping StorageCallback<TableState>) {
        awaitEnd(loop, table, seen: nil, until: loop.eventLoop.now + maxWait, then: then)
    }

    private static func awaitEnd(
        _ loop: ProxyLoop, _ table: TableTarget, seen: (closure: Timestamp, since: NIODeadline)?,
        until deadline: NIODeadline, then: @escaping StorageCallback<TableState>
    ) {
        read(loop, table) { outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                guard state.isLive, let head = state.head, let closure = head.closure else {
                    return then(.success(state))
                }
                let now = loop.eventLoop.now
                guard now < deadline else { return then(.failure(beingDeleted)) }
                let since = seen.flatMap { $0.closure == closure ? $0.since : nil } ?? now
                func again() {
                    loop.eventLoop.assumeIsolated().scheduleTask(in: pause) {
                        awaitEnd(loop, table, seen: (closure, since), until: deadline, then: then)
                    }
                }
                let isStale = now - since > timeout || loop.timestamps.trustedSeconds - closure.seconds > staleSeconds
                if isStale { undo(closure, of: head, loop, table, then: again) } else { again() }
            }
        }
    }

    /// Also voids the interrupted deletion, which may have reached a minority of the replicas.
    private static func undo(
        _ closure: Timestamp, of head: TableHead, _ loop: ProxyLoop, _ table: TableTarget, then: @escaping () -> Void
    ) {
        var open = head
        open.merge(TableHead.Item(name: item, value: [], timestamp: closure.next))
        let ticks = UInt64(validity.nanoseconds / 1_000_000_000) * SwiftTimestamp.ticksPerSecond
        TableChanges.restore(loop, table, open, undoing: Timestamp(ticks: closure.ticks + ticks)) { _ in then() }
    }
}
