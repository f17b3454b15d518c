import NIOCore
import Ring
import StorageWire

/// Finds the `PendingVersion`s that interrupted writes have left, and settles them. It also completes the
/// `SegmentCopies` of locked versions, such as those that an earlier release has locked.
///
/// It has to list all versions, so it goes through a bucket at most once a day, and only after a change. Bound to its
/// event loop.
final class PendingVersionSweep: @unchecked Sendable {
    // Unchecked: everything happens on the walk's event loop.

    private let walk: ContainerWalk
    /// The day of a bucket's last sweep, and the last change that needs no other.
    private var swept: [PathHash: (day: Int64, change: Timestamp)] = [:]
    /// By bucket, the stored name of a locked version whose copies could not be completed.
    private var unprotected: [PathHash: [UInt8]] = [:]

    /// A commit follows its version within seconds. One that comes after the sweep fails.
    private static let minAgeSeconds: Int64 = 3_600
    private static let page = 1_000
    private static let maxRemembered = 100_000

    private var loop: ProxyLoop { walk.loop }

    init(_ walk: ContainerWalk) { self.walk = walk }

    func visit(_ bucket: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        recheck(bucket, state).flatMap { [self] in sweepIfDue(bucket, state) }.map { [self] in
            guard let name = unprotected[bucket.shareHash] else { return }
            let version = ObjectName(bucket.account, bucket.container, name)
            walk.note(lasting: UploadSweeper.unprotectedPrefix + version.label)
        }
    }

    /// Once the version that is reported has its copies or is gone, the next one is looked for at once.
    private func recheck(_ bucket: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        guard let name = unprotected[bucket.shareHash], let head = state.head,
            let key = key(of: name, ContainerFacts(of: bucket.hash, head: head))
        else { return walk.eventLoop.makeSucceededVoidFuture() }
        let promise = walk.eventLoop.makePromise(of: Void.self)
        SegmentRetention.isComplete(loop, key, storedAs: name) { [self] result in
            if case .success(true) = result { (unprotected[bucket.shareHash], swept[bucket.shareHash]) = (nil, nil) }
            promise.succeed()
        }
        return promise.futureResult
    }

    private func key(of name: [UInt8], _ facts: ContainerFacts) -> ObjectTarget? {
        facts.ownTarget(VersionName.decode(name)?.object ?? name, in: loop.cluster)
    }

    private func sweepIfDue(_ bucket: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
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
        guard !walk.isStopped, let key = key(of: row.name, facts) else { return then(false) }
        SegmentRetention.run(loop, key, storedAs: row.name) { [self] result in
            switch result {
            case .failure(let failure): walk.note(failure, bucket)
            case .success(.complete): break
            case .success: if unprotected.count < Self.maxRemembered { unprotected[bucket.shareHash] = row.name }
            }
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
