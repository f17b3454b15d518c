package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// The worker that removes what writes have left behind: unused parts (`UnusedPartsSweep`), pending versions
/// (`PendingVersionSweep`), idle uploads (`IdleUploadSweep`) and writes to deleted buckets (`LateWriteSweep`).
///
/// It looks for unused parts in a bucket only after a change, and for at most a hundredth of the time.
package final class UploadSweeper: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The prefix of the names that it looks at: those of uploads' markers and of versions.
    package static let names: [UInt8] = [0]
    /// A bucket with object lock is visited also without such names, for its `null` versions.
    package static let item = S3Item.lock
    /// Begins the worker's error while a locked version lacks `SegmentCopies`. The version's name follows.
    package static let unprotectedPrefix = "a lock lacks copies of segments: "

    /// Counts the parts that were removed.
    package let control = WorkerControl(name: "upload-sweeper", unit: .objects)
    private let walk: ContainerWalk
    /// The last change of a bucket that needs no other sweep, and the earliest time for the next one.
    private var swept: [PathHash: (change: Timestamp, notBefore: NIODeadline)] = [:]

    private static let maxRemembered = 100_000
    /// A bucket rests this many times as long as its search has taken. Writers with a quota may wait for the next one.
    private static let restFactor: Int64 = 99
    /// A page that takes longer has waited for an unreachable replica, which says nothing about the bucket's size.
    private static let maxPageTime = TimeAmount.milliseconds(100)

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource
    ) {
        walk = ContainerWalk(
            control, visitsDeleted: true, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in
            let versions = PendingVersionSweep(walk)
            let uploads = IdleUploadSweep(walk)
            walk.start(if: uploads.beginPass) { [self] (bucket, state) async throws(OperationError) in
                guard state.isLive else { return try await LateWriteSweep(walk: walk, bucket: bucket).run() }
                try await versions.visit(bucket, state)
                await uploads.visit(bucket, state)
                await sweepPartsIfDue(bucket, state)
                walk.rest(bucket, until: swept[bucket.shareHash]?.change == state.lastChange ? .max : 0)
            }
        }
    }

    package func stop() {
        walk.eventLoop.execute { [self] in walk.stop() }
    }

    package func use(_ settings: ProxySettings?) { walk.use(settings) }

    /// Runs a pass now, or once more after the current one.
    func run() -> EventLoopFuture<Void> { walk.run() }

    private func sweepPartsIfDue(_ bucket: TableTarget, _ state: TableState) async {
        guard let head = state.head else { return }
        let began = walk.eventLoop.now
        if let last = swept[bucket.shareHash], !control.isAwaited,
            last.change == state.lastChange || began < last.notBefore
        {
            return
        }
        control.note(activity: "comparing \(bucket.path)")
        let facts = ContainerFacts(of: bucket.hash, head: head)
        var sweep = UnusedPartsSweep(walk: walk, control: control, bucket: bucket, facts: facts)
        let isClean = await sweep.run()
        if swept.count >= Self.maxRemembered { swept.removeAll() }
        let rest = Self.rest(afterSearching: walk.eventLoop.now - began - sweep.deletingTime, pages: sweep.pageCount)
        swept[bucket.shareHash] = (isClean ? state.lastChange : .never, walk.eventLoop.now + rest)
    }

    static func rest(afterSearching time: TimeAmount, pages: Int) -> TimeAmount {
        .nanoseconds(min(time.nanoseconds, maxPageTime.nanoseconds * Int64(pages)) * restFactor)
    }
}
