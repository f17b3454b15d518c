import NIOCore
import Ring
import StorageWire

/// Finds the `PendingVersion`s that interrupted writes have left, and settles them. It also completes the
/// `SegmentCopies` of locked versions, such as those that an earlier release has locked.
///
/// It has to list all versions, so it goes through a bucket at most once a day, and only after a change. Bound to its
/// event loop.
final class PendingVersionSweep {
    private let walk: ContainerWalk
    /// The day of a bucket's last sweep, and the last change that needs no other.
    private var swept: [PathHash: (day: Int64, change: Timestamp)] = [:]

    /// A commit follows its version within seconds. One that comes after the sweep fails.
    private static let minAgeSeconds: Int64 = 3_600
    private static let page = 1_000
    private static let maxRemembered = 100_000

    private var loop: ProxyLoop { walk.loop }

    init(_ walk: ContainerWalk) { self.walk = walk }

    func visit(_ bucket: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        let day = loop.timestamps.trustedSeconds / 86_400
        guard let head = state.head, head.value(of: "X-Versions-Enabled") != nil,
            swept[bucket.shareHash].map({ $0.day != day && $0.change != state.lastChange }) ?? true
        else { return walk.eventLoop.makeSucceededVoidFuture() }
        let promise = walk.eventLoop.makePromise(of: Void.self)
        sweep(bucket, ContainerFacts(of: bucket.hash, head: head), after: UploadName.end, isClean: true) {
            [self] isClean in
            if swept.count >= Self.maxRemembered { swept.removeAll() }
            swept[bucket.shareHash] = (day, isClean ? state.lastChange : .never)
            promise.succeed()
        }
        return promise.futureResult
    }

    /// - Parameter then: whether nothing is left to do.
    private func sweep(
        _ bucket: TableTarget, _ facts: ContainerFacts, after marker: [UInt8], isClean: Bool,
        then: @escaping (Bool) -> Void
    ) {
        // A locked `null` version can be stored under its key.
        let end = facts.lock == nil ? VersionName.end : []
        let query = ListTable(table: bucket.address(0), limit: Self.page, marker: marker, endMarker: end)
        walk.list(bucket, query.within(bucket.shareRange)) { [self] page in
            guard let page else { return then(false) }
            let pending = page.rows.filter(\.isPending)
            let due = pending.filter { $0.timestamp.seconds + Self.minAgeSeconds < loop.timestamps.trustedSeconds }
            let manifests = page.rows.filter { facts.lock != nil && $0.storedType?.hasNamedSegments == true }
            settle(due[...], bucket, facts) { [self] isSettled in
                let isClean = isClean && isSettled && due.count == pending.count
                retainSegments(manifests[...], bucket, facts, isClean: isClean) { [self] isClean in
                    guard let next = page.next else { return then(isClean) }
                    loop.afterOthers { [self] in sweep(bucket, facts, after: next, isClean: isClean, then: then) }
                }
            }
        }
    }

    private func retainSegments(
        _ rows: ArraySlice<TableRow>, _ bucket: TableTarget, _ facts: ContainerFacts, isClean: Bool,
        then: @escaping (Bool) -> Void
    ) {
        guard let row = rows.first else { return then(isClean) }
        guard !walk.isStopped, SegmentRetention.isAvailable(loop),
            let key = facts.ownTarget(VersionName.decode(row.name)?.object ?? row.name, in: loop.cluster)
        else { return then(false) }
        SegmentRetention.run(loop, key, storedAs: row.name) { [self] result in
            if case .failure(let failure) = result { walk.note(failure, bucket) }
            let isClean = isClean && (try? result.get()) == .complete
            loop.afterOthers { [self] in retainSegments(rows.dropFirst(), bucket, facts, isClean: isClean, then: then) }
        }
    }

    private func settle(
        _ rows: ArraySlice<TableRow>, _ bucket: TableTarget, _ facts: ContainerFacts, then: @escaping (Bool) -> Void
    ) {
        guard let row = rows.first, !walk.isStopped else { return then(rows.isEmpty) }
        PendingVersion.settle(row, in: facts, loop) { [self] result in
            guard case .failure(let failure) = result else {
                return settle(rows.dropFirst(), bucket, facts, then: then)
            }
            walk.note(failure, bucket)
            then(false)
        }
    }
}
