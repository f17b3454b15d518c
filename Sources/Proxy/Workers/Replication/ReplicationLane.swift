import Daemon
import NIOCore
import S3Protocol
import StorageWire

/// Works off this node's part of the backlog of one bucket for one destination, independently of all others. Bound to
/// its event loop.
///
/// It sweeps the backlog from the oldest entry on, again and again. An entry is deleted only after its key is up to
/// date, so a failure or a crash leaves it for a later sweep. An idle lane sleeps until the worker visits its bucket,
/// or one of its shards, again.
final class ReplicationLane {
    /// The entries of one key in one page.
    private struct Batch {
        var key: [UInt8]
        var entries: [BacklogEntry]

        var isRepair: Bool { entries.contains(where: \.isRepair) }
    }

    private(set) var link: ReplicationLink
    private(set) var backlog = ReplicationLink.BacklogSize()
    private(set) var retries = RetrySchedule()
    private(set) var isStopped = false

    private let worker: ReplicationWorker
    private let holder: Int
    /// In the order of their keys, which do not overlap.
    private var shares: [ReplicationShare] = []
    private let budget: RemoteBudget
    private var bucket: RemoteBucket?
    /// Until then the remote bucket counts as reachable and versioned.
    private var checkedUntil = NIODeadline.distantPast
    private var pending: ArraySlice<Batch> = []
    /// For keys of `pending`.
    private var prefetch: RowPrefetch?
    private var groups = OpenGroups()
    /// Where the sweep continues; `nil` between sweeps.
    private var marker: [UInt8]?
    /// A listing, a check of the remote or a pause is under way.
    private var isWaiting = false
    private var running: [[UInt8]: ReplicationShare] = [:]
    /// The shares of `running`, each once.
    private var runningShares: [ReplicationShare] = []
    private var nextCount = NIODeadline.distantPast
    private var lastWork: NIODeadline
    private var followUntil = NIODeadline.distantPast
    private var isFollowScheduled = false
    private var isSweepDue = false
    private var nextIdleCheck = NIODeadline.distantPast
    /// Keys with a write under way, which are left alone until the next tick.
    private var unsettled: Set<[UInt8]> = []
    /// Set between two ticks, unless it sleeps.
    private var timer: Scheduled<Void>?
    /// The worker's passes since it fell asleep; `nil` while it is awake.
    private var passesAsleep: Int?
    private var watchdog: Scheduled<Void>?

    /// While keys keep coming, the end of a peer's backlog is read this often, and this far back.
    private static let followInterval = TimeAmount.milliseconds(50)
    private static let followTicks = 2 * SwiftTimestamp.ticksPerSecond
    private static let followDuration = TimeAmount.seconds(5)
    /// A bucket that sends nothing must still learn that its destination has become a peer.
    private static let idleCheckInterval = TimeAmount.minutes(10)
    private static let page = 512
    /// A scan fills the backlog up to this size, and a larger one is counted less often.
    private static let shortBacklog = 1000
    private static let busyInterval = TimeAmount.seconds(1)
    /// After a minute without work.
    private static let idleInterval = TimeAmount.seconds(5)
    /// A bucket that still has its rule, and is still this node's, is visited more often.
    private static let maxPassesAsleep = 2 * WalkSchedule.fullPassPeriod
    private static let countInterval = TimeAmount.seconds(15)
    private static let checkInterval = TimeAmount.seconds(60)

    private var loop: ProxyLoop { link.loop }
    private var now: NIODeadline { loop.eventLoop.now }
    private var slots: TransferSlots { budget.keys }
    /// Of `slots`. A lane takes up to half of them.
    private var slotsPerKey: Int {
        // Under a rate limit fewer keys run, so that none crawls into a timeout.
        let streams = (bucket?.remote.rateLimit ?? .max) / Remote.rateLimits.lowerBound
        // A pace counts keys when they end, so a wide start would overshoot it.
        let factor = worker.control.settings.pace > 0 ? 4 : 1
        return max((link.peer == nil ? 4 : 1) * factor, slots.capacity / streams)
    }
    private var hasRoom: Bool { running.count * slotsPerKey < slots.capacity / 2 }

    init(_ link: ReplicationLink, of worker: ReplicationWorker, holder: Int, budget: RemoteBudget) {
        self.link = link
        self.worker = worker
        self.budget = budget
        self.holder = holder
        lastWork = link.loop.eventLoop.now
    }

    func start() {
        watch()
        startTick()
    }

    func stop() {
        isStopped = true
        timer?.cancel()
        watchdog?.cancel()
        bucket?.cancel()
    }

    // MARK: Shares

    var failedKeys: Int { shares.reduce(0) { $0 + $1.failedKeys.count } }

    /// Takes on the keys of a table that the worker has found. What it replaces is dropped by a later pass first.
    func add(table: UInt64, keys: KeyRange) {
        let known = shares.first { $0.overlaps(keys) }
        if let known, known.lease.table.table == table, known.keys == keys {
            known.isFound = true
            return
        }
        // Only a lane that is awake drops shares.
        if passesAsleep != nil { lastWork = now }
        guard known == nil else { return }
        let share = ReplicationShare(lease: ReplicationLease(link, table: table, keys: keys, holder: holder))
        shares.insert(share, at: shares.firstIndex { $0.keys.reaches(beyond: keys.after) } ?? shares.endIndex)
    }

    /// Drops the shares that the last pass did not find, and stops with the last one.
    ///
    /// - Parameter wasSought: whether that pass has looked for a table.
    func beginPass(wasSought: (TableTarget) -> Bool) {
        if let passes = passesAsleep {
            passesAsleep = passes + 1
            let missed = shares.filter { !$0.isFound && wasSought($0.lease.table) }
            for share in missed { share.lease.removeIfReplaced() }
            for share in shares { share.isFound = false }
            if passes >= Self.maxPassesAsleep { stop() }
            guard passes > 0 && !missed.isEmpty || isStopped else { return }
            // This stops the lane and removes the leases if the bucket or its rule is gone.
            return loop.executor.spawn { [self] in try? await readRules() }
        }
        for share in shares where !share.isFound || share.lease.isReplaced { share.lease.removeIfReplaced() }
        shares.removeAll { !$0.isFound || $0.lease.isReplaced }
        for share in shares { share.isFound = false }
        if shares.isEmpty { stop() }
    }

    private func share(of key: [UInt8]) -> ReplicationShare? {
        var (low, high) = (0, shares.count)
        while low < high {
            let middle = (low + high) / 2
            if shares[middle].keys.after.lexicographicallyPrecedes(key) { low = middle + 1 } else { high = middle }
        }
        guard low > 0 else { return nil }
        let through = shares[low - 1].keys.through
        return through.isEmpty || !through.lexicographicallyPrecedes(key) ? shares[low - 1] : nil
    }

    private var holdsLeases: Bool { runningShares.allSatisfy(\.lease.isHeld) }

    /// Ends running requests once a lease has lapsed, even if the tick that should renew it is stuck.
    private func watch() {
        if !holdsLeases { bucket?.cancel() }
        watchdog = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.idleInterval) { [self] in watch() }
    }

    // MARK: Each second

    /// Looks for work at once if the lane is idle. Returns whether it sleeps afterwards.
    func visit() async -> Bool {
        // One look in a pass serves all shards.
        if passesAsleep == 0, isIdle { return true }
        if passesAsleep != nil || timer != nil && isIdle { await tick(maySleep: true) }
        return passesAsleep != nil
    }

    private var isBusy: Bool { now < lastWork + .minutes(1) }
    /// A long backlog is not counted in every tick, so new entries could hide among those of other nodes.
    private var isIdle: Bool {
        !isBusy && running.isEmpty && retries.problem.isEmpty && failedKeys == 0 && backlog.seen <= Self.shortBacklog
    }

    private func startTick() {
        timer = nil
        loop.executor.spawn { [self] in await tick(maySleep: false) }
    }

    private func tick(maySleep: Bool) async {
        timer.take()?.cancel()
        worker.refreshCluster()
        do throws(ReplicationFailure) { try await maintain() } catch { fail(nil, error) }
        guard !isStopped else { return worker.dropStoppedLanes() }
        worker.publish(self)
        if backlog.count > 0 || now < followUntil || shares.contains(where: \.isScanning) { lastWork = now }
        guard !maySleep || !isIdle else {
            passesAsleep = 0
            watchdog?.cancel()
            return
        }
        if passesAsleep.take() != nil {
            // Shards that rest are not visited before the next pass.
            for share in shares { share.isFound = true }
            watch()
        }
        scheduleTick()
    }

    private func scheduleTick() {
        let interval = isBusy ? Self.busyInterval : Self.idleInterval
        timer = loop.eventLoop.assumeIsolated().scheduleTask(in: interval) { [self] in startTick() }
    }

    private func maintain() async throws(ReplicationFailure) {
        guard !isStopped else { return }
        try await readRules()
        guard await isRunningAfterTurn() else { return }
        try await count()
        guard await isRunningAfterTurn() else { return }
        try await maintainLeases()
        guard await isRunningAfterTurn() else { return }
        beginSweep()
        guard await isRunningAfterTurn() else { return }
        try await advanceScans()
        await loop.takeTurn()
    }

    private func isRunningAfterTurn() async -> Bool {
        await loop.takeTurn()
        return !isStopped
    }

    /// Follows changes of the bucket's settings. Stops the lane if the bucket or its destination is gone.
    private func readRules() async throws(ReplicationFailure) {
        let state: TableState
        do { state = try await loop.replicas.read(link.table) } catch { throw ReplicationFailure(error) }
        let hasOtherBase = state.head?.base != link.facts.base
        if state.isLive, !hasOtherBase, state.head?.hasSettings(of: link.facts.head) == true { return }
        guard state.isLive, let head = state.head,
            let changed = ReplicationLink(loop, ContainerFacts(of: link.facts.hash, head: head), link.destination)
        else {
            stop()
            for share in shares { share.lease.remove() }
            if state.isSharded { ReplicationLease(link, table: ShardLayout.root, holder: holder).remove() }
            return
        }
        // Another policy or author may allow what was denied.
        let hasOtherRights = [S3Item.policy, RuleKind.replication.authorsItem].contains {
            changed.facts.head.storedItem($0) != link.facts.head.storedItem($0)
        }
        // The rules may have been disabled and enabled again in between.
        let isRewritten = changed.rulesTime != link.rulesTime && passesAsleep != nil
        // No write has queued the objects of a source that `migrate --serve` has attached.
        let hasNewSource = hasOtherBase && changed.facts.base?.isForeign == true
        if changed.digest != link.digest || isRewritten || hasNewSource
            || hasOtherRights && (failedKeys > 0 || !running.isEmpty)
        {
            for share in shares { share.scanAgain() }
        }
        link = changed
    }

    private func count() async throws(ReplicationFailure) {
        for share in shares { share.beginScanIfDue(link, now: now) }
        guard now >= nextCount else { return }
        var busy: Set<ObjectIdentifier> = []
        backlog = try await link.countBacklog { entry in
            share(of: entry.key).map { busy.insert(ObjectIdentifier($0)) } != nil
        }
        let isPartial = backlog.seen >= ReplicationLink.maxCounted
        for share in shares { share.hasWork = isPartial || busy.contains(ObjectIdentifier(share)) }
        if backlog.seen > Self.shortBacklog { nextCount = now + Self.countInterval }
        if busy.isEmpty, !isPartial, running.isEmpty { retries = RetrySchedule() }
    }

    private func maintainLeases() async throws(ReplicationFailure) {
        for share in shares {
            do {
                try await share.lease.maintain(
                    hasWork: share.hasWork || now < share.activeUntil || share.runningKeys > 0,
                    problem: retries.problem, failed: share.failedKeys, isScanning: share.isScanning,
                    lacksKey: bucket?.lacksKey == true)
            } catch {
                // A shard without a majority must not stop the others.
                guard shares.count > 1 else { throw ReplicationFailure(error) }
                worker.control.note(
                    error: "\(link.table.path) to \(link.destination.title): \(ReplicationFailure(error))")
            }
            await loop.takeTurn()
        }
    }

    private func beginSweep() {
        dissolve(groups.closeSlow { running[$0] != nil })
        if shares.contains(where: { $0.hasWork && $0.lease.isHeld }), connect() {
            isSweepDue = true
            unsettled = []
            pump()
        } else if worker.remotes[link.destination.remote]?.allows(link.facts.head.account) == true, connect(),
            let bucket, now >= nextIdleCheck
        {
            nextIdleCheck = now + Self.idleCheckInterval
            loop.executor.spawn { [self] in try? await identify(bucket) }
        }
    }

    /// The scans keep the backlog short, so that new changes do not wait behind all existing objects.
    private func advanceScans() async throws(ReplicationFailure) {
        guard worker.control.timeToNextStep() == nil else { return }
        // A count that was cut off may have seen only the entries of other nodes.
        let waiting = backlog.seen >= ReplicationLink.maxCounted ? backlog.seen : backlog.count
        var room = Self.shortBacklog - max(0, waiting - retries.refusedKeys)
        let end = now + Self.busyInterval
        // What is queued for a shard that cannot be sent yet would take the room of the others.
        for share in shares.filter({ $0.isScanning && !$0.lease.awaitsHandover }) {
            room = try await share.advanceScan(limit: room, now: now, until: end)
            await loop.takeTurn()
        }
    }

    // MARK: The remote

    /// Follows the operator's changes of the remote. Returns whether there is one to use.
    private func connect() -> Bool {
        let remotes = worker.remotes
        if let bucket, bucket.remote == remotes[link.destination.remote] { return true }
        bucket?.isOpen = { false }
        bucket?.cancel()
        bucket = nil
        do throws(ReplicationFailure) {
            bucket = try RemoteBucket(loop, link.destination, of: link.facts.head, in: remotes)
        } catch {
            if retries.allows(at: now) { fail(nil, error) }
            return false
        }
        bucket?.budget = budget
        bucket?.isOpen = { [weak self] in self.map { !$0.isStopped && $0.holdsLeases } ?? false }
        (retries, checkedUntil) = (RetrySchedule(), .distantPast)
        nextIdleCheck = .distantPast
        return true
    }

    private func fail(_ key: [UInt8]?, _ failure: ReplicationFailure) {
        guard !isStopped else { return }
        retries.fail(key, failure, now: now)
        if failure.kind == .unavailable { checkedUntil = .distantPast }
        worker.control.note(error: "\(link.table.path) to \(link.destination.title): \(retries.problem)")
    }

    // MARK: The sweep

    /// Starts a task for each key that may begin now. Every task of the sweep calls this again when it ends.
    private func pump() {
        while let bucket, bucket.isOpen(), !isWaiting, retries.allows(at: now), hasRoom, groups.hasRoom {
            guard !link.awaitsSettings else { return }
            guard let batch = pending.first else { return refill() }
            guard let share = share(ofReady: batch.key) else {
                pending.removeFirst()
                dissolve(groups.finish(batch.entries, areSent: false))
                continue
            }
            if let delay = worker.control.timeToNextStep() {
                return holdSweep { [self] in await loop.sleep(min(delay, Self.busyInterval)) }
            }
            // What a repair sends depends on whether the remote replicates back by now.
            let margin = batch.isRepair ? Self.checkInterval - Self.busyInterval : .zero
            guard now + margin < checkedUntil else { return holdSweep { [self] in await check(bucket) } }
            let rows = prefetch(from: batch.key)
            pending.removeFirst()
            running[batch.key] = share
            if share.runningKeys == 0 { runningShares.append(share) }
            share.runningKeys += 1
            if link.peer != nil {
                followUntil = now + Self.followDuration
                share.activeUntil = followUntil
            }
            loop.executor.spawn { [self, slotsPerKey] in await run(batch, rows, to: bucket, slots: slotsPerKey) }
        }
    }

    /// The share of a key that may begin now.
    private func share(ofReady key: [UInt8]) -> ReplicationShare? {
        guard let share = share(of: key), share.lease.isHeld, running[key] == nil, retries.allows(key, at: now),
            !unsettled.contains(key)
        else { return nil }
        return share
    }

    /// What reads the rows of the first pending key, together with those of the next ones.
    private func prefetch(from key: [UInt8]) -> RowPrefetch? {
        if let prefetch, prefetch.covers(key) { return prefetch }
        guard prefetch?.isSparse != true, pending.count >= RowPrefetch.minKeys else { return nil }
        let keys = pending.prefix(RowPrefetch.maxKeys).map(\.key).filter { share(ofReady: $0) != nil }
        prefetch = RowPrefetch(link, keys: keys)
        return prefetch
    }

    /// Lets no further key begin until `step` has ended.
    private func holdSweep(during step: @escaping () async -> Void) {
        isWaiting = true
        loop.executor.spawn { [self] in
            await step()
            isWaiting = false
            await loop.takeTurn()
            pump()
        }
    }

    /// During an outage this is the only request, so nothing is read or written here in vain.
    private func check(_ bucket: RemoteBucket) async {
        // The result says nothing if an operator has changed the remote meanwhile.
        do {
            try await identify(bucket)
            if bucket === self.bucket { checkedUntil = now + Self.checkInterval }
        } catch {
            if bucket === self.bucket { fail(nil, error) }
        }
    }

    /// Checks the remote, and follows it if it has become a peer or ceased to be one.
    private func identify(_ bucket: RemoteBucket) async throws(ReplicationFailure) {
        let peer = try await bucket.check(from: link.facts.hash)
        guard peer != link.peer, bucket.isOpen() else { return }
        try await link.record(peer: peer)
        try await readRules()
    }

    /// Reads the newest entries again soon, so that a change need not wait for the next tick.
    private func follow() {
        guard now < followUntil, !isFollowScheduled else { return }
        isFollowScheduled = true
        loop.eventLoop.assumeIsolated().scheduleTask(in: Self.followInterval) { [self] in
            isFollowScheduled = false
            guard marker == nil, pending.isEmpty, !isSweepDue else { return pump() }
            let since = Timestamp(ticks: max(link.now.ticks, Self.followTicks) - Self.followTicks)
            marker = BacklogEntry(time: since, key: []).name(in: link.destination)
            pump()
        }
    }

    /// Continues the sweep with its next page, or begins another if one is due.
    private func refill() {
        if marker == nil, isSweepDue {
            marker = []
            isSweepDue = false
        }
        guard let marker else { return follow() }
        holdSweep { [self] in await readPage(after: marker) }
    }

    private func readPage(after marker: [UInt8]) async {
        let open = groups.names
        let page: TablePage
        do { page = try await link.backlogPage(after: marker, limit: Self.page) } catch { return fail(nil, error) }
        let rows = page.rows.filter { !open.contains($0.name) }
        let entries = rows.flatMap { BacklogEntry.all(in: $0, of: link.destination) }
        groups.open(entries)
        prefetch = nil
        var byKey = Dictionary(grouping: entries, by: \.key)
        pending =
            entries.compactMap { entry in
                byKey.removeValue(forKey: entry.key).map { Batch(key: entry.key, entries: $0) }
            }[...]
        self.marker = page.next
    }

    /// After a failure the group is still in the backlog, and a later sweep reads it again.
    private func dissolve(_ closed: [OpenGroups.Dissolution]) {
        for group in closed where !isStopped {
            loop.executor.spawn { [self] in
                do throws(ReplicationFailure) { try await link.dissolve(group) } catch { fail(nil, error) }
                groups.release(group.name)
                await loop.takeTurn()
                pump()
            }
        }
    }

    // MARK: One key

    private func run(_ batch: Batch, _ prefetch: RowPrefetch?, to bucket: RemoteBucket, slots count: Int) async {
        await slots.acquire(count)
        let listed = await prefetch?.take(batch.key)
        await loop.takeTurn()
        var isSent = false
        do {
            try await replicate(batch, listed, over: link, to: bucket)
            isSent = true
            retries.succeed(batch.key)
            _ = worker.control.step(1)
        } catch {
            // A request that the lane itself has interrupted is no failure of the remote.
            if bucket.isOpen() { fail(batch.key, error) }
        }
        running.removeValue(forKey: batch.key)?.runningKeys -= 1
        runningShares.removeAll { $0.runningKeys == 0 }
        slots.release(count)
        dissolve(groups.finish(batch.entries, areSent: isSent))
        pump()
    }

    /// Brings a key up to date, and then deletes those of its entries that are in no group.
    ///
    /// - Parameter link: stays the same throughout, even if the rules change.
    private func replicate(_ batch: Batch, _ listed: KeyRows?, over link: ReplicationLink, to bucket: RemoteBucket)
        async throws(ReplicationFailure)
    {
        guard bucket.isOpen() else { throw RemoteBucket.closed }
        let failure: String?
        if link.peer == nil {
            failure = try await KeyReplication.run(
                link, bucket, key: batch.key, listed: listed, isRepair: batch.isRepair)
        } else {
            let outcome = try await PeerReplication.run(link, bucket, key: batch.key, listed: listed, batch.entries)
            if outcome.isUnsettled { unsettled.insert(batch.key) }
            failure = outcome.failure
        }
        running[batch.key]?.note(batch.key, failure: failure)
        for entry in batch.entries where entry.group == nil {
            try await link.remove(entry.name(in: link.destination))
            await loop.takeTurn()
        }
    }
}
