package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Removes the parts of objects that are gone: of large objects that were sent in parts and have been replaced or deleted since. And those that no object has come of.
///
/// Every such object leaves a mark in its container when it comes into being (`UploadName.completed`). The sweeper compares the marks with what is listed, which says
/// of each object which upload it came from, and asks the objects themselves before it deletes anything (`UploadReferences`). Every node looks for marks on its devices; the first primary of a container does the work. A container is only looked at again after a change, and
/// a hundredth of the time at most.
package final class UploadSweeper: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    /// What the names of marks, and of the versions that `PendingVersionSweep` looks at, begin with.
    package static let names: [UInt8] = [0]
    /// A bucket with object lock is visited also without such names, for its `null` versions.
    package static let item = S3Item.lock
    /// Begins the worker's error while a locked version lacks `SegmentCopies`. The version's name follows.
    package static let unprotectedPrefix = "a lock lacks copies of segments: "

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    private var eventLoop: any EventLoop { walk.eventLoop }
    /// When a container had changed last as it was swept, and from when on it may be swept again.
    private var swept: [PathHash: (change: Timestamp, rest: NIODeadline)] = [:]
    /// Counts the parts that were removed.
    package let control = WorkerControl(name: "upload-sweeper", unit: .objects)

    private static let marksPage = 1000
    private static let partsAtOnce = 8
    private static let maximumMemories = 100_000
    /// It rests so many times as long as it has worked.
    private static let restFactor: Int64 = 99

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource
    ) {
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps,
            source: source)
    }

    package func start() {
        eventLoop.execute { [self] in
            let versions = PendingVersionSweep(walk)
            walk.visitsDeleted = true
            walk.start { [self] container, state in
                guard state.isLive else { return LateWriteSweep(walk: walk, bucket: container).run() }
                return versions.visit(container, state).flatMap { [self] in sweep(container, state) }
            }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in walk.stop() }
    }

    /// A pass now, or once more after the one under way.
    func run() -> EventLoopFuture<Void> { walk.run() }

    private func sweep(_ container: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        guard let head = state.head else { return eventLoop.makeSucceededVoidFuture() }
        let began = eventLoop.now
        if let memory = swept[container.shareHash], !control.isAwaited,
            memory.change == state.lastChange || began < memory.rest
        {
            return eventLoop.makeSucceededVoidFuture()
        }
        control.note(activity: "comparing \(container.path)")
        let promise = eventLoop.makePromise(of: Void.self)
        sweep(container, head, after: UploadName.completed) { [self] isWhole in
            if swept.count >= Self.maximumMemories { swept.removeAll() }
            let rest = TimeAmount.nanoseconds((eventLoop.now - began).nanoseconds * Self.restFactor)
            swept[container.shareHash] = (isWhole ? state.lastChange : .never, eventLoop.now + rest)
            promise.succeed()
        }
        return promise.futureResult
    }

    // MARK: Marks

    private struct Mark {
        var name: [UInt8]
        var key: [UInt8]
        var id: [UInt8]
        /// See `CompletedUpload.respite`.
        var respite: Int64?

        init?(_ row: TableRow) {
            guard let upload = UploadName.decode(row.name) else { return nil }
            (name, key, id) = (row.name, upload.key, upload.id)
            respite = CompletedUpload.respite(of: row)
        }
    }

    /// - Parameter then: whether all marks were looked at, and nothing is left to do.
    private func sweep(
        _ container: TableTarget, _ head: TableHead, after marker: [UInt8], then: @escaping (Bool) -> Void
    ) {
        guard !walk.isStopped else { return then(false) }
        let query = ListTable(
            table: container.address(0), limit: Self.marksPage, marker: marker, prefix: UploadName.completed)
        list(container, query.within(container.shareRange)) { [self] rows in
            guard let rows else { return then(false) }
            let now = loop.timestamps.trustedSeconds
            let marks = rows.compactMap(Mark.init)
            guard let last = marks.last else { return then(true) }
            unused(marks, in: container) { [self] gone in
                guard let gone else { return then(false) }
                let due = gone.filter { $0.respite ?? now <= now }
                unreferenced(due, in: container, head, now: now) { [self] garbage in
                    remove(garbage, from: container, head) { [self] isDone in
                        guard isDone else { return then(false) }
                        sweep(container, head, after: last.name) { then($0 && garbage.count == gone.count) }
                    }
                }
            }
        }
    }

    /// Those of which the objects confirm that they do not need the parts.
    private func unreferenced(
        _ marks: [Mark], in container: TableTarget, _ head: TableHead, now: Int64, then: @escaping ([Mark]) -> Void
    ) {
        var garbage: [Mark] = []
        BoundedTasks.run(marks.count, width: Self.partsAtOnce, on: eventLoop) { [self] index in
            let mark = marks[index]
            let key = ObjectTarget(
                cluster: loop.cluster, policy: head.policy, account: container.account, container: container.container,
                containerHash: container.hash, object: mark.key)
            guard let key, !walk.isStopped else { return eventLoop.makeSucceededVoidFuture() }
            let promise = eventLoop.makePromise(of: Void.self)
            UploadReferences(loop: loop, target: key, id: mark.id).areNeeded(now: now) { [self] result in
                switch result {
                case .failure(let failure): walk.note(failure, container)
                case .success(let areNeeded): if !areNeeded { garbage.append(mark) }
                }
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { _ in then(garbage) }
    }

    /// Those whose parts no listed object has, and none is to have.
    ///
    /// Uploads first: one that is completed meanwhile is an object before it ends.
    private func unused(_ marks: [Mark], in container: TableTarget, then: @escaping ([Mark]?) -> Void) {
        guard let first = marks.first, let last = marks.last else { return then([]) }
        func compare(_ begun: Set<[UInt8]>?) {
            guard let begun else { return then(nil) }
            uploads(in: container, from: first.key, through: last.key) { present in
                guard let present else { return then(nil) }
                then(marks.filter { !present.contains($0.id) && ($0.respite == nil || !begun.contains($0.id)) })
            }
        }
        guard marks.contains(where: { $0.respite != nil }) else { return compare([]) }
        let begun = ListTable(
            table: container.address(0), limit: ListTable.maximumLimit, marker: UploadName.upload(first.key, []),
            endMarker: UploadName.upload(last.key, [255]))
        gather(container, begun, [], id: { UploadName.decode($0.name)?.id }, then: compare)
    }

    /// The uploads that objects of these names, and their versions, have come from.
    ///
    /// Names first: an object that becomes a version meanwhile is one before its name leads to it. Versions in any container: it may have begun to keep them since the sweep began.
    private func uploads(
        in container: TableTarget, from first: [UInt8], through last: [UInt8], then: @escaping (Set<[UInt8]>?) -> Void
    ) {
        let names = ListTable(
            table: container.address(0), limit: ListTable.maximumLimit, marker: first.predecessor, endMarker: last + [0]
        ).withoutVersions
        gather(container, names, []) { [self] found in
            guard let found else { return then(nil) }
            let versions = ListTable(
                table: container.address(0), limit: ListTable.maximumLimit, marker: VersionName.prefix(of: first),
                endMarker: VersionName.prefix(of: last) + [255])
            gather(container, versions, found, then: then)
        }
    }

    private func gather(
        _ container: TableTarget, _ query: ListTable, _ found: Set<[UInt8]>,
        id: @escaping (TableRow) -> [UInt8]? = \.upload, then: @escaping (Set<[UInt8]>?) -> Void
    ) {
        guard !walk.isStopped else { return then(nil) }
        list(container, query) { [self] rows in
            guard let rows else { return then(nil) }
            var found = found
            for row in rows { if let id = id(row) { found.insert(id) } }
            guard rows.count == query.limit, let last = rows.last else { return then(found) }
            var next = query
            next.marker = last.name
            gather(container, next, found, id: id, then: then)
        }
    }

    private func list(_ container: TableTarget, _ query: ListTable, then: @escaping ([TableRow]?) -> Void) {
        walk.list(container, query) { then($0?.rows) }
    }

    // MARK: Parts

    /// - Parameter then: whether all of them are gone.
    private func remove(
        _ gone: [Mark], from container: TableTarget, _ head: TableHead,
        then: @escaping (Bool) -> Void
    ) {
        guard let upload = gone.first else { return then(true) }
        let query = ListTable(
            table: container.address(0), limit: ListTable.maximumLimit, prefix: UploadName.parts(of: upload.id))
        list(container, query) { [self] rows in
            guard let rows else { return then(false) }
            // The mark goes last: it is what the parts are found by.
            remove(rows.map(\.name), container, head) { [self] isDone in
                guard isDone else { return then(false) }
                guard rows.count < query.limit else { return remove(gone, from: container, head, then: then) }
                remove([upload.name], container, head) { [self] isDone in
                    guard isDone else { return then(false) }
                    remove(Array(gone.dropFirst()), from: container, head, then: then)
                }
            }
        }
    }

    private func remove(
        _ names: [[UInt8]], _ container: TableTarget, _ head: TableHead, then: @escaping (Bool) -> Void
    ) {
        var isDone = true
        BoundedTasks.run(
            names.count, width: Self.partsAtOnce, on: eventLoop, pause: control.timeToNextStep
        ) { [self] index in
            let promise = eventLoop.makePromise(of: Void.self)
            let target = ObjectTarget(
                cluster: loop.cluster, policy: head.policy, account: container.account, container: container.container,
                containerHash: container.hash, object: names[index])
            guard let target, !walk.isStopped else {
                isDone = false
                promise.succeed()
                return promise.futureResult
            }
            ObjectChanges.delete(loop, target) { [self] outcome in
                if case .unavailable(let failure) = outcome {
                    isDone = false
                    walk.note(failure, container)
                } else {
                    _ = control.step(1)
                }
                promise.succeed()
            }
            return promise.futureResult
        }.assumeIsolated().whenComplete { _ in then(isDone) }
    }
}
