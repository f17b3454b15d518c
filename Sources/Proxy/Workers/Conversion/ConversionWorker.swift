package import Daemon
package import NIOCore
package import StorageWire

/// Moves the bodies of buckets whose storage policy has been changed. Other buckets are never visited.
package final class ConversionWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// Begins the problem of a conversion that cannot end. The bucket's path follows, and after a colon the reason.
    package static let problem = "the conversion cannot end in "

    /// Counts the bytes that were moved.
    package let control = WorkerControl(name: "bucket-conversion", unit: .bytes)
    private let walk: ContainerWalk
    private let portion: @Sendable () -> Double
    /// By the digests of their requests, the conversions that have had to skip records. They scan the bucket again.
    private var restEnds: [UInt64: NIODeadline] = [:]

    private static let width = 2
    private static let maxRemembered = 10_000
    /// Such a conversion rests this many times as long as it has taken, or longer if it waits for an operator.
    private static let (restFactor, stalledRestFactor): (Int64, Int64) = (2, 20)
    private static let maxRest = TimeAmount.hours(1)

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - portion: how much of the node its clients leave to background work, from 0 to 1.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource, portion: @escaping @Sendable () -> Double
    ) {
        self.portion = portion
        walk = ContainerWalk(
            control, width: Self.width, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    /// Whether the worker has something to do for a container.
    package static func concerns(_ head: TableHead) -> Bool {
        head.put > head.deleted && ConversionProgress(of: head) != nil
    }

    package func start() { walk.eventLoop.execute { [self] in walk.start(visit) } }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    private func visit(_ bucket: TableTarget, _ state: TableState) async throws(OperationError) {
        guard let head = state.head, TransferMark(of: head) == nil, var progress = ConversionProgress(of: head)
        else { return }
        let began = walk.eventLoop.now
        if control.isAwaited || restEnds[progress.digest] ?? began <= began {
            control.note(activity: "converting \(bucket.path)")
            let conversion = BucketConversion(
                walk, control, bucket, head, progress, bytes: state.bytesWithSnapshots, portion: portion)
            do { try await conversion.run() } catch {
                // Another request has replaced this one, and the next pass takes it up.
                guard error.kind == .notFound else { throw error }
                return control.note(unfinished: "\(bucket.path): \(error.summary)")
            }
            progress = conversion.progress
            if restEnds.count >= Self.maxRemembered { restEnds = [:] }
            let factor = progress.problem.isEmpty ? Self.restFactor : Self.stalledRestFactor
            let rest = min(TimeAmount.nanoseconds((walk.eventLoop.now - began).nanoseconds * factor), Self.maxRest)
            restEnds[progress.digest] = progress.stage == .liveRecords ? walk.eventLoop.now + rest : nil
        }
        if !progress.problem.isEmpty {
            walk.note(lasting: "\(Self.problem)\(bucket.path): \(progress.problem)")
        } else if progress.stage != .done {
            control.note(unfinished: "\(bucket.path) has records that could not be moved yet")
        }
    }
}
