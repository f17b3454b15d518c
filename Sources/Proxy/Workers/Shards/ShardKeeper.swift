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
    private var endVisit: (() -> Void)?
    /// The version of the layout whose sources are known to be retired.
    private var cleanVersion: UInt64 = 0
    private var copied: (version: UInt64, sources: Int, through: [UInt8]) = (0, 0, [])
    private var proposals = ShardProposals()
    private let planner: ShardPlanner

    private static let maxSyncPointLagSeconds: Int64 = 3_600
    private static let shardsAtOnce = 16

    private var loop: ProxyLoop { worker.walk.loop }
    private var container: TableTarget { TableTarget(cluster: loop.cluster, account: account, container: name) }

    init(_ container: TableTarget, _ worker: ShardWorker) {
        self.worker = worker
        (account, name) = (container.account, container.container)
        planner = ShardPlanner(container, worker.walk.loop, limits: worker.limits)
    }

    /// Returns when there is nothing more to do, or when a split or merge begins, which goes on in the background.
    func visit(_ state: TableState) async {
        // A split needs a majority for every listing, which such a policy promises to do without.
        guard !isRunning, let head = state.head, head.sharding != nil || !loop.cluster.isEventual(head.policy) else {
            return
        }
        self.head = head
        isRunning = true
        await loop.executor.wait(until: { endVisit in
            self.endVisit = endVisit
            loop.executor.spawn { [self, worker] in
                await run()
                withExtendedLifetime(worker) {}
            }
        })
    }

    private func run() async {
        do throws(OperationError) {
            var next: ShardLayout? = ShardLayout()
            if head?.sharding != nil {
                next = try await loop.replicas.shards.layout(of: container)
                try checkpoint()
            }
            while let layout = next { next = try await advance(layout) }
            hasFailed = false
        } catch {
            worker.walk.refreshCluster()
            hasFailed = !worker.walk.isStopped && error.failure != .fenced
            if hasFailed { worker.walk.note(error, container) }
        }
        isRunning = false
        isChanging = false
        endVisit.take()?()
    }

    /// Follows each step: it ends the work if the worker has stopped, and otherwise switches to the current rings.
    private func checkpoint() throws(OperationError) {
        guard !worker.walk.isStopped else { throw OperationError(StorageFailure(.closing)) }
        worker.walk.refreshCluster()
    }

    private func beginChange() -> Bool {
        guard isChanging || worker.hasRoomForChange else { return false }
        isChanging = true
        endVisit.take()?()
        return true
    }

    /// Does what a layout calls for, and returns the layout to go on with, if any.
    private func advance(_ layout: ShardLayout) async throws(OperationError) -> ShardLayout? {
        if layout.isCopying {
            guard beginChange() else { return nil }
            try await loop.replicas.shards.fence(layout, of: container)
            try checkpoint()
            try await updateTotals(survey(layout))
            try await copy(layout)
            return layout.copied
        }
        if layout.version > cleanVersion {
            try await loop.replicas.shards.publish(layout, of: container)
            try checkpoint()
            // The survey fails on a lost shard, to which `clean` would give a new head.
            _ = try await survey(layout.compacted)
            try await clean(layout)
            return layout
        }
        let survey = try await survey(layout.compacted)
        try await updateTotals(survey)
        guard let changed = try await plan(survey), changed.fits else { return nil }
        proposals.noteAttempt(changed)
        return try await announce(changed, survey)
    }

    private func survey(_ layout: ShardLayout) async throws(OperationError) -> ShardSurvey {
        let survey = try await loop.replicas.shards.survey(container, layout)
        try checkpoint()
        return survey
    }

    private func merge(_ states: [ShardState], reserveAccess: ReserveAccess = .essential) async throws(OperationError) {
        try await loop.replicas.shards.merge(states, of: container, reserveAccess: reserveAccess)
        try checkpoint()
    }

    // MARK: Totals

    /// Writes the totals into the container's head if they have changed.
    private func updateTotals(_ survey: ShardSurvey) async throws(OperationError) {
        guard let head, survey.layout.version > 0 else { return }
        let unmarked = survey.states.filter { $0.key != ShardLayout.root && $0.value.head?.sharding?.isSynced != true }
        let synced = (head.isSynced ? unmarked.keys.sorted() : []).map { table in
            var state = ShardState(table: table)
            state.isSynced = true
            return state
        }
        try await merge(synced + news(survey))
        await shareSyncPoint(of: head, survey)
    }

    /// Lets the shards know which deleted rows container sync no longer needs. After a failure, the next pass does it.
    private func shareSyncPoint(of head: TableHead, _ survey: ShardSurvey) async {
        let sent = head.isSynced ? head.syncPoint?.time ?? .never : Timestamp(rawValue: .max)
        let outdated = survey.states.filter { table, state in
            guard table != ShardLayout.root, let known = state.head?.unsentDeletions else { return false }
            return known > sent || sent.seconds - known.seconds > Self.maxSyncPointLagSeconds
        }.keys.sorted()
        let point = TableHead.SyncPoint(time: sent, lastLook: 0, destination: 0)
        await loop.runSteps(outdated.count, width: Self.shardsAtOnce) { [self] index in
            _ = try? await loop.replicas.update(
                container.table(outdated[index], in: loop.cluster), metadata: [point.header])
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

    /// Returns the layout with the next split or merge, if one is due and may begin now.
    private func plan(_ survey: ShardSurvey) async throws(OperationError) -> ShardLayout? {
        let isDeleted = head.map { $0.put <= $0.deleted } ?? false
        guard let plan = await planner.plan(survey, isDeleted: isDeleted) else { return nil }
        let isOpen = try? await loop.value(of: worker.gate(loop.eventLoop))
        guard isOpen == true, worker.control.timeToNextStep() == nil, beginChange() else { return nil }
        if let layout = proposals.repeatable(after: survey.layout) { return layout }
        let layout = try await planner.layout(for: plan, survey)
        try checkpoint()
        return layout
    }

    /// Proposes a layout, and returns the one that the directory has afterwards.
    ///
    /// The heads come first, and a full store refuses them. A new table's head keeps its deleted rows from being purged
    /// during the copy, and the container's head needs totals before it is fenced.
    private func announce(_ layout: ShardLayout, _ survey: ShardSurvey) async throws(OperationError) -> ShardLayout {
        let heads = layout.replacements.map { table in
            var state = layout.state(of: table)
            state.isSynced = head?.isSynced ?? false
            return state
        }
        try await merge(news(survey) + heads, reserveAccess: .none)
        let agreed = try await loop.replicas.shards.propose(layout, for: container)
        try checkpoint()
        return agreed
    }

    // MARK: Carrying out

    /// Copies the rows of each new range from each of its sources, a page at a time.
    private func copy(_ layout: ShardLayout) async throws(OperationError) {
        if copied.version != layout.version { copied = (layout.version, 0, []) }
        let route = ShardRoute(layout, of: container, by: loop.cluster.hasher)
        let parts = layout.segments.indices.flatMap { index in
            layout.segments[index].sources.map { (source: $0, range: layout.range(at: index)) }
        }
        while copied.sources < parts.count {
            if let pause = worker.control.timeToNextStep() {
                await loop.sleep(pause)
                try checkpoint()
                continue
            }
            worker.control.note(activity: "moving rows of \(container.path)")
            let (source, range) = parts[copied.sources]
            let last = try await copyPage(of: range.intersection(KeyRange(after: copied.through)), from: source, route)
            copied.through = last ?? []
            if last == nil { copied.sources += 1 }
            await loop.yield()
        }
    }

    /// Returns the last name that it has copied, or `nil` at the end of the range.
    private func copyPage(of range: KeyRange, from source: UInt64, _ route: ShardRoute) async throws(OperationError)
        -> [UInt8]?
    {
        let table = MergedListing.Table(container.table(source, in: loop.cluster), earliest: .fenced, latest: .fenced)
        let query = ListTable(table: table.target.address(0), limit: ShardRequest.maxRows, includesDeleted: true)
        let entries = try await loop.replicas.mergedRows([table], query, within: range).entries
        try checkpoint()
        var rows: [TableRow] = []
        guard ListingEntry.forEach(in: entries, { if case .row(let row) = $0 { rows.append(row) } }) else {
            throw OperationError(ListingPage.unreadable)
        }
        try await loop.replicas.shards.deliver(
            ForwardedRows(table: table.target.hash, head: nil, rows: rows, isPatient: true, reserveAccess: .limited),
            by: route)
        try checkpoint()
        _ = worker.control.step(Int64(rows.count))
        return rows.count == query.limit ? rows.last?.name : nil
    }

    /// Activates the new tables and retires the old ones, once the layout without sources is published.
    private func clean(_ layout: ShardLayout) async throws(OperationError) {
        let active = layout.replacements.map { table in
            var state = layout.state(of: table)
            state.activated = loop.timestamps.next()
            return state
        }
        try await merge(active + layout.sourceStates)
        cleanVersion = layout.version
    }
}
