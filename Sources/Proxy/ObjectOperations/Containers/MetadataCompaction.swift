import Daemon
import NIOCore
package import StorageWire

/// Makes a table forget its removed custom metadata before that fills its head.
///
/// It sets a floor on a majority, which ends all changes below that. A read of those replicas then has every
/// acknowledged one, and is written back as complete up to the floor.
package enum MetadataCompaction {
    private static let maxReads = 5

    /// Call it before a client's change of metadata.
    ///
    /// - Parameters:
    ///   - state: what the table was a moment before.
    ///   - failed: called instead of `then`; the change must not be made.
    package static func runIfDue(
        _ loop: ProxyLoop, _ target: TableTarget, _ state: TableState, failed: @escaping (StorageFailure) -> Void,
        then: @escaping () -> Void
    ) {
        guard state.isLive, let latest = state.head?.dueHorizon else { return then() }
        func end(_ outcome: TableChanges.Outcome) {
            if case .unavailable(let failure) = outcome { failed(failure) } else { then() }
        }
        let item = ObjectHead.Header(name: TableHead.floorName, value: [])
        TableChanges.update(
            loop, target, creates: false, policy: UpdateTable.anyPolicy, metadata: [item], above: latest
        ) { outcome, _ in
            guard case .stored(let floor, _) = outcome else { return end(outcome) }
            forget(through: floor, loop, target, readsLeft: maxReads, completion: end)
        }
    }

    private static func forget(
        through floor: Timestamp, _ loop: ProxyLoop, _ target: TableTarget, readsLeft: Int,
        completion: @escaping (TableChanges.Outcome) -> Void
    ) {
        guard readsLeft > 0 else { return completion(.unavailable(StorageFailure(.busy, "replicas are out of sync"))) }
        TableRead.run(loop, target, floor: floor) { outcome in
            switch outcome {
            case .unavailable(let failure): completion(.unavailable(failure))
            case .state(let state):
                guard state.isLive, var head = state.head, head.dueHorizon != nil else { return completion(.missing) }
                guard state.agreedFloor >= floor else {
                    loop.eventLoop.assumeIsolated().scheduleTask(in: TableChanges.pause) {
                        forget(through: floor, loop, target, readsLeft: readsLeft - 1, completion: completion)
                    }
                    return
                }
                head.forgetRemovals(through: floor)
                TableChanges.restore(loop, target, head, undoing: head.deleted, completion: completion)
            }
        }
    }
}
