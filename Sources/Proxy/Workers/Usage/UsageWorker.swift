package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Samples the usage of all buckets once an hour, on the first primary of the `UsageArchive` that responds.
package final class UsageWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// Counts the buckets that were measured.
    package let control = WorkerControl(name: "usage", unit: .objects)
    private let walk: ContainerWalk
    private var due: NIODeadline

    private static let period = TimeAmount.hours(1)
    /// After a start, and while another node has the work.
    private static let delay = TimeAmount.minutes(10)

    /// The table whose primaries have the work, even before it exists.
    package static let table = TableHead(
        account: LeftSegments.account, container: Array(UsageArchive.container.utf8), policy: 0, created: .never,
        put: .never)

    /// - Parameters:
    ///   - interval: how often it looks whether a sample is due.
    ///   - source: has `table` on each device.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        walk = ContainerWalk(
            control, visitsDeleted: true, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
        due = eventLoop.now + Self.delay
    }

    package func start() {
        walk.eventLoop.execute { [self] in
            walk.start(if: takeTurn) { [self] (_, _) async throws(OperationError) in
                // After a failure, the next pass tries again.
                due = walk.eventLoop.now
                let sampling = UsageSampling(walk.loop, control) { [walk] in walk.isStopped }
                if try await sampling.run() { due = walk.eventLoop.now + Self.period }
            }
        }
    }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    private func takeTurn() -> Bool {
        guard control.isAwaited || due <= walk.eventLoop.now else { return false }
        due = walk.eventLoop.now + Self.delay
        walk.refreshCluster()
        return walk.loop.usage.isAvailable
    }
}
