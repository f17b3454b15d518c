package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Splits and merges the listings of containers, and keeps their totals.
package final class ShardWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// Whether a split or merge may begin now. Simulations choose the moment with it.
    package typealias Gate = @Sendable (any EventLoop) -> EventLoopFuture<Bool>

    /// Counts the rows that are copied.
    package let control = WorkerControl(name: "sharder", unit: .objects)
    let walk: ContainerWalk
    let limits: ShardLimits
    let gate: Gate
    private var keepers: [PathHash: ShardKeeper] = [:]
    private var found: Set<PathHash> = []

    /// Containers whose shards are changed at once.
    private static let maxChanging = 4

    package init(
        eventLoop: any EventLoop, workers: WorkerPool, limits: ShardLimits, timestamps: TimestampSource,
        source: TableSource, gate: @escaping Gate
    ) {
        self.limits = limits
        self.gate = gate
        // The walk ignores a pause, because quotas need the totals.
        walk = ContainerWalk(
            control, width: 4, visitsDeleted: true, ignoresPause: true, eventLoop: eventLoop, workers: workers,
            interval: limits.interval, timestamps: timestamps, source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in
            walk.start(if: { [self] in beginPass() }) { [self] container, state in
                found.insert(container.hash)
                let keeper = keepers[container.hash] ?? ShardKeeper(container, self)
                keepers[container.hash] = keeper
                await keeper.visit(state)
            }
        }
    }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    private func beginPass() -> Bool {
        keepers = keepers.filter { found.contains($0.key) || $0.value.isRunning }
        found = []
        if keepers.values.allSatisfy({ !$0.hasFailed }) { control.noteRecovery() }
        return true
    }

    var hasRoomForChange: Bool { keepers.values.count(where: \.isChanging) < Self.maxChanging }
}
