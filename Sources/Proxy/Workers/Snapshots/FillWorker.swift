package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Makes buckets independent of their bases: those with a source outside the store, and the forks of snapshots that
/// have been deleted.
///
/// A fork costs nothing until then, because its parent's visit starts the fill.
package final class FillWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// Begins the problem of a fill that cannot end. The bucket's path follows, and after a colon the reason.
    package static let problem = "the fill cannot end in "

    /// Counts the records that were copied.
    package let control = WorkerControl(name: "bucket-fill", unit: .objects)
    private let walk: ContainerWalk
    /// The fills that have met unreadable objects. Each attempt goes through the rest of the base again.
    private var stuck: [PathHash: (base: BucketBase?, reason: String, notBefore: NIODeadline)] = [:]
    private var loop: ProxyLoop { walk.loop }

    private static let width = 2
    private static let maxRemembered = 10_000
    /// Such a fill rests this many times as long as it has taken, and at most so long.
    private static let (restFactor, maxRest): (Int64, TimeAmount) = (20, .hours(1))
    private static let pageSize = 1_000
    private static let whiteoutsAtOnce = 8

    /// - Parameter interval: from the end of a pass to the next one.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        walk = ContainerWalk(
            control, width: Self.width, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    /// Whether the worker has something to do for a container.
    package static func concerns(_ head: TableHead) -> Bool {
        guard head.put > head.deleted else { return false }
        return head.base.map { $0.parent == nil } == true || head.snapshots.snapshots.contains(where: \.isReleased)
    }

    package func start() { walk.eventLoop.execute { [self] in walk.start(visit) } }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    /// Runs a pass now, or once more after the current one.
    func run() -> EventLoopFuture<Void> { walk.run() }

    private func visit(_ bucket: TableTarget, _ state: TableState) async throws(OperationError) {
        guard let head = state.head else { return }
        if let base = head.base, base.parent == nil { await fill(bucket, head) }
        for snapshot in head.snapshots.snapshots where snapshot.isReleased {
            for fork in snapshot.forks where !walk.isStopped {
                let table = TableTarget(cluster: loop.cluster, account: head.account, container: fork.container)
                do {
                    let state = try await loop.replicas.read(table)
                    if state.isLive, let own = state.head, own.isFork(of: snapshot, in: head) { await fill(table, own) }
                } catch {
                    walk.note(error, table)
                }
            }
        }
    }

    private func fill(_ bucket: TableTarget, _ head: TableHead) async {
        // `SnapshotWorker` deletes it.
        guard !head.isRetired || !head.snapshots.snapshots.isEmpty else { return }
        if let last = stuck[bucket.hash], last.base == head.base, loop.eventLoop.now < last.notBefore,
            !control.isAwaited
        {
            return report(last.reason, bucket)
        }
        stuck[bucket.hash] = nil
        let began = loop.eventLoop.now
        do {
            if head.base == .filled {
                // The cut of an interrupted attempt may have reached only a minority.
                try await BucketSnapshots(loop, bucket).detach(head)
            } else {
                control.note(activity: "filling \(bucket.path)")
                switch try await BucketFill(walk, control, bucket, head).run() {
                case .postponed: return control.note(unfinished: "the fill of \(bucket.path) has to wait")
                case .complete(let head): try await BucketSnapshots(loop, bucket).detach(head)
                case .unreadable(let reason):
                    let rest = TimeAmount.nanoseconds((loop.eventLoop.now - began).nanoseconds * Self.restFactor)
                    if stuck.count >= Self.maxRemembered { stuck.removeAll() }
                    stuck[bucket.hash] = (head.base, reason, loop.eventLoop.now + min(rest, Self.maxRest))
                    return report(reason, bucket)
                }
            }
            try await removeBase(of: bucket, generation: head.generation)
        } catch {
            guard error.failure?.reason != .busy else {
                return control.note(unfinished: "\(bucket.path): \(error.asFailure.detail)")
            }
            // Other changes of the bucket and outages of the store end by themselves.
            let isPassing = error.kind == .notFound || error.text == nil && error.failure?.reason != .full
            if isPassing {
                walk.note(error, bucket)
            } else {
                report(error.text != nil && error.failure != nil ? error.asFailure.detail : error.summary, bucket)
            }
        }
    }

    private func report(_ reason: String, _ bucket: TableTarget) {
        walk.note(lasting: "\(Self.problem)\(bucket.path): \(reason)")
    }

    // MARK: Whiteouts

    /// Deletes the whiteouts of a filled bucket, and then its last trace of a base.
    private func removeBase(of bucket: TableTarget, generation: Timestamp) async throws(OperationError) {
        guard let head = try await loop.replicas.read(bucket).head, head.base == .filled,
            try await walk.copyCatalog(of: head, bucket)
        else { return }
        let facts = ContainerFacts(of: bucket.hash, head: head)
        var next: [UInt8]? = []
        while let marker = next {
            guard !walk.isStopped else { return }
            walk.refreshCluster()
            let page = try await loop.replicas.page(bucket, after: marker, limit: Self.pageSize)
            guard page.state.head?.generation == generation, page.state.head?.base == .filled else { return }
            try await remove(page.rows.filter { $0.label.isWhiteout && !KeptName.isOne($0.name) }, facts)
            next = page.next
        }
        try await BucketSnapshots(loop, bucket).amendWithItems { _, head in
            head.generation == generation && head.base == .filled ? [BucketBase.removal] : []
        }
    }

    private func remove(_ whiteouts: [TableRow], _ facts: ContainerFacts) async throws(OperationError) {
        try await walk.forEach(whiteouts, width: Self.whiteoutsAtOnce, pacedBy: control) {
            [self] row async throws(OperationError) in
            guard let target = facts.target(row.name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
            try await loop.records.discard(target, at: row.timestamp.next)
        }
    }
}
