import Daemon
import NIOCore
import Ring
import StorageWire

/// Looks after the shards of one container. What it remembers only saves work: another node can take over at any step,
/// or run beside it. Bound to the worker's event loop.
final class ShardKeeper {
    private unowned let worker: ShardWorker
    private let account: [UInt8]
    private let name: [UInt8]
    private var head: TableHead?
    private(set) var isRunning = false
    private(set) var isChanging = false
    private(set) var hasFailed = false
    /// Lets the worker's pass go on, while a long copy continues here.
    private var visited: EventLoopPromise<Void>?
    /// The version of the layout whose sources are known to be retired.
    private var cleanVersion: UInt64 = 0
    private var copied: (version: UInt64, through: [UInt8]) = (0, [])
    private var lastSurvey: (rows: [UInt64: Int64], time: NIODeadline) = ([:], .distantPast)

    private static let maxSyncPointLagSeconds: Int64 = 3_600

    private var loop: ProxyLoop { worker.walk.loop }
    private var container: TableTarget { TableTarget(cluster: loop.cluster, account: account, container: name) }
    private var directory: ShardDirectory { ShardDirectory(loop, container) }

    init(_ container: TableTarget, _ worker: ShardWorker) {
        self.worker = worker
        (account, name) = (container.account, container.container)
    }

    func visit(_ state: TableState) -> EventLoopFuture<Void> {
        // A split needs a majority for every listing, which such a policy promises to do without.
        guard !isRunning, let head = state.head, head.sharding != nil || !loop.cluster.isEventual(head.policy) else {
            return loop.eventLoop.makeSucceededVoidFuture()
        }
        let promise = loop.eventLoop.makePromise(of: Void.self)
        (self.head, visited, isRunning) = (head, promise, true)
        if head.sharding == nil { follow(ShardLayout()) } else { directory.read(then: next(follow)) }
        return promise.futureResult
    }

    private func end(_ failure: StorageFailure? = nil) {
        hasFailed = failure != nil && failure != .fenced
        if hasFailed, let failure { worker.walk.note(failure, container) }
        (isRunning, isChanging) = (false, false)
        visited.take()?.succeed()
    }

    private func next<Value>(_ step: @escaping (Value) -> Void) -> (Result<Value, StorageFailure>) -> Void {
        { [self, worker] result in
            guard !worker.walk.isStopped else { return end() }
            worker.refreshCluster()
            switch result {
            case .failure(let failure): end(failure)
            case .success(let value): step(value)
            }
        }
    }

    private func beginChange() -> Bool {
        guard isChanging || worker.hasRoomForChange else { return false }
        isChanging = true
        visited.take()?.succeed()
        return true
    }

    private func follow(_ layout: ShardLayout) {
        if layout.isCopying {
            guard beginChange() else { return end() }
            let fenced = next { [self] in survey(layout) { [self] _ in copy(layout) } }
            directory.fence(layout, then: fenced)
        } else if layout.version > cleanVersion {
            // The survey fails on a lost shard, to which `clean` would give a new head.
            let published = next { [self] in
                ShardSurvey.run(loop, container, layout.compacted, then: next { [self] _ in clean(layout) })
            }
            directory.publish(layout, then: published)
        } else {
            survey(layout.compacted, then: plan)
        }
    }

    // MARK: Totals

    /// Writes the totals into the container's head if they have changed.
    private func survey(_ layout: ShardLayout, then: @escaping (ShardSurvey) -> Void) {
        ShardSurvey.run(
            loop, container, layout,
            then: next { [self] survey in
                guard let head, layout.version > 0 else { return then(survey) }
                let unmarked = survey.states.filter {
                    $0.key != ShardLayout.root && $0.value.head?.sharding?.isSynced != true
                }
                let marks = (head.isSynced ? unmarked.keys.sorted() : []).map { table in
                    var state = ShardState(table: table)
                    state.isSynced = true
                    return state
                }
                let merged = next { [self] in shareSyncPoint(of: head, survey) { then(survey) } }
                directory.merge(marks + news(survey), then: merged)
            })
    }

    /// Tells the shards which deleted rows container sync no longer needs. After a failure, the next pass does it.
    private func shareSyncPoint(of head: TableHead, _ survey: ShardSurvey, then: @escaping () -> Void) {
        let sent = head.isSynced ? head.syncPoint?.time ?? .never : Timestamp(rawValue: .max)
        let outdated = survey.states.filter { table, state in
            guard table != ShardLayout.root, let known = state.head?.unsentDeletions else { return false }
            return known > sent || sent.seconds - known.seconds > Self.maxSyncPointLagSeconds
        }.keys.sorted()
        guard !outdated.isEmpty else { return then() }
        let point = TableHead.SyncPoint(time: sent, lastLook: 0, destination: 0)
        loop.runAll(outdated.count) { [self] index, done in
            TableChanges.update(
                loop, container.table(outdated[index], in: loop.cluster), creates: false, policy: UpdateTable.anyPolicy,
                metadata: [point.header]
            ) { _ in done(nil) }
        } then: { _ in
            then()
        }
    }

    /// What the container's head lacks.
    private func news(_ survey: ShardSurvey) -> [ShardState] {
        guard let head else { return [] }
        var (root, totals) = (ShardState(table: ShardLayout.root), survey.totals)
        let known = head.shardTotals ?? head.sharding?.totals
        root.layoutVersion = survey.layout.version
        if known?.sums != totals.sums || known?.lastChange ?? .never < totals.lastChange {
            totals.lastChange = max(totals.lastChange, (known?.lastChange ?? .never).next)
            if totals.rows > 0 { totals.lastChange = max(totals.lastChange, head.deleted.next) }
            root.totals = totals
        }
        guard root.totals != nil || head.sharding?.layoutVersion ?? 0 < root.layoutVersion else { return [] }
        if head.sharding == nil { self.head?.sharding = root } else { self.head?.sharding?.merge(root) }
        return [root]
    }

    // MARK: Deciding

    private func plan(_ survey: ShardSurvey) {
        let (layout, now) = (survey.layout, loop.eventLoop.now)
        let idleBefore = loop.timestamps.trustedSeconds - worker.limits.idleTime.nanoseconds / 1_000_000_000
        let isDeleted = head.map { $0.put <= $0.deleted } ?? false
        let milliseconds = max(1_000, (now - lastSurvey.time).nanoseconds / 1_000_000)
        let shards = layout.segments.map { segment in
            let state = survey.states[segment.table]
            let rows = state?.rows ?? 0
            return ShardPlan.Shard(
                rows: rows, isIdle: isDeleted || state?.lastChange.seconds ?? 0 <= idleBefore,
                isBusy: (rows - (lastSurvey.rows[segment.table] ?? rows)) * 1_000 / milliseconds >= ShardLimits.busyRate
            )
        }
        let devices = loop.cluster.containers.devices.count { $0?.weight ?? 0 > 0 }
        guard let plan = ShardPlan(shards, limits: worker.limits, devices: devices) else {
            lastSurvey = (survey.states.mapValues(\.rows), now)
            return end()
        }
        worker.gate(loop.eventLoop).hop(to: loop.eventLoop).assumeIsolated().whenComplete { [self] isOpen in
            guard (try? isOpen.get()) == true, worker.control.timeToNextStep() == nil, beginChange() else {
                return end()
            }
            switch plan {
            case .merge(let indices): announce(layout.merging(indices, into: newID()), survey)
            case .split(let index, let rows, let pieces):
                findBounds(
                    layout.segments[index], rows: rows, count: pieces - 1,
                    then: next { [self] bounds in
                        guard !bounds.isEmpty else { return end() }
                        announce(
                            layout.splitting(index, at: bounds, into: (0...bounds.count).map { _ in newID() }), survey)
                    })
            }
        }
    }

    private func newID() -> UInt64 { max(loop.timestamps.next().rawValue, ShardLayout.directory + 1) }

    /// Any replica's bounds will do.
    private func findBounds(
        _ segment: ShardLayout.Segment, rows: Int, count: Int, found: [[UInt8]] = [], replica: Int = 0,
        then: @escaping (Result<[[UInt8]], StorageFailure>) -> Void
    ) {
        guard found.count < count else { return then(.success(found)) }
        let table = container.table(segment.table, in: loop.cluster)
        guard replica < table.primaries.count else {
            return then(.failure(StorageFailure(.unreachable, "no replica responds")))
        }
        let device = table.primaries[replica]
        let request = ShardRequest.bound(table.address(device), after: found.last ?? segment.after, rows: rows)
        let reply = loop.cluster.nodes.node(ofDevice: device)?.ask(
            .replication(.shard(request)), within: loop.limits.commitTimeout, on: loop.eventLoop)
        (reply ?? loop.eventLoop.makeSucceededFuture(.absent)).assumeIsolated().whenSuccess { [self] reply in
            guard case .body(let bound) = reply else {
                return findBounds(segment, rows: rows, count: count, found: found, replica: replica + 1, then: then)
            }
            guard bound.readableBytes > 0 else { return then(.success(found)) }
            findBounds(
                segment, rows: rows, count: count, found: found + [Array(bound.readableBytesView)], replica: replica,
                then: then)
        }
    }

    /// The heads come first: that of a new table keeps its deleted rows from being purged during the copy, and that of the
    /// container needs totals before it is fenced. A full store refuses them.
    private func announce(_ layout: ShardLayout, _ survey: ShardSurvey) {
        guard layout.fits else { return end() }
        let heads = layout.replacements.map { table in
            var state = ShardState(table: table)
            state.range = layout.range(of: table) ?? KeyRange()
            state.isSynced = head?.isSynced ?? false
            return state
        }
        let created = next { [self] in directory.propose(layout, then: next(follow)) }
        directory.merge(news(survey) + heads, reserveAccess: .none, then: created)
    }

    // MARK: Carrying out

    private func copy(_ layout: ShardLayout) {
        if copied.version != layout.version { copied = (layout.version, []) }
        let first = layout.index(of: copied.through + [0])
        guard let index = layout.segments[first...].firstIndex(where: { $0.source != nil }),
            let source = layout.segments[index].source
        else { return follow(layout.copied) }
        if let pause = worker.control.timeToNextStep() {
            loop.eventLoop.assumeIsolated().scheduleTask(in: pause) { [self] in
                next { [self] in copy(layout) }(.success(()))
            }
            return
        }
        worker.control.note(activity: "moving rows of \(container.path)")
        let range = layout.range(at: index).intersection(KeyRange(after: copied.through))
        let table = MergedListing.Table(container.table(source, in: loop.cluster), earliest: .fenced, latest: .fenced)
        let query = ListTable(table: table.target.address(0), limit: ShardRequest.maxRows, includesDeleted: true)
        MergedListing.run(
            loop, [table], query, within: range,
            completion: next { [self] _, entries in
                var rows: [TableRow] = []
                guard ListingEntry.forEach(in: entries, { if case .row(let row) = $0 { rows.append(row) } }) else {
                    return end(StorageFailure(.corrupt, "a listing can't be read"))
                }
                let target = container.table(layout.segments[index].table, in: loop.cluster)
                let batch = ForwardedRows(
                    table: target.hash, head: nil, rows: rows, isPatient: true, reserveAccess: .limited)
                let through = rows.count == query.limit ? rows[rows.count - 1].name : range.through
                let stored = next { [self] in
                    _ = worker.control.step(Int64(batch.rows.count))
                    guard !through.isEmpty else { return follow(layout.copied) }
                    copied.through = through
                    loop.afterOthers { [self] in copy(layout) }
                }
                RowDelivery.run(loop, batch) { stored($0.map { .failure($0) } ?? .success(())) }
            })
    }

    /// After the layout without sources is published.
    private func clean(_ layout: ShardLayout) {
        let active = layout.replacements.map { table in
            var state = ShardState(table: table)
            state.range = layout.range(of: table) ?? KeyRange()
            state.activated = loop.timestamps.next()
            return state
        }
        directory.merge(
            active + layout.sources.map { ShardState(table: $0, stage: .retired) },
            then: next { [self] in
                cleanVersion = layout.version
                follow(layout)
            })
    }
}
