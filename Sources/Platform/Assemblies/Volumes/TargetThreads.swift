import PlatformKit
import Synchronization

/// Threads for each backup target that has been used, so that one which hangs holds up only its own backups.
final class TargetThreads: Sendable {
    /// Further targets, and those whose threads cannot be started, use the shared ones.
    private static let maxTargets = 16

    private let shared: Turns
    /// `nil` once it is closed.
    private let byTarget = Mutex<[String: Turns]?>([:])

    init(sharing shared: Turns) { self.shared = shared }

    func work(at target: String) -> LongWork {
        let own = byTarget.withLock { all -> Turns? in
            if let count = all?.count, count < Self.maxTargets, all?[target] == nil {
                all?[target] = try? Turns(named: "backup target")
            }
            return all?[target]
        }
        return { [turns = own ?? shared] in turns.submit(for: $0, $1) }
    }

    func close() {
        let all = byTarget.withLock { $0.take() } ?? [:]
        TargetWork.stop(by: all.values.map { turns in { turns.close() } })
    }
}
