import Daemon
import NIOCore
import Ring
import StorageWire

/// Takes a worker to each container that has work for it, in repeated passes.
///
/// Every node looks for such containers on its own devices. The first primary of a container, or of a shard, that
/// responds does the work. If the source has a feed, a visit can let its container `rest` until it changes or is due.
final class ContainerWalk: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    /// Does the work for one container, whose state a majority of its replicas has reported. An error is noted.
    typealias Visit = (TableTarget, TableState) async throws(OperationError) -> Void

    let eventLoop: any EventLoop
    let loop: ProxyLoop
    private let control: WorkerControl
    private let source: TableSource
    private let width: Int
    private let visitsDeleted: Bool
    private let ignoresPause: Bool
    private let isUrgent: Bool
    private let passes: PassSchedule
    private let interval: TimeAmount
    /// The last lasting problem of this pass, and whether the pass before had one.
    private var problem: (text: String, rank: Int)?
    private var hadProblem = false
    private var schedules: [UInt16: WalkSchedule] = [:]
    /// The ring that the schedules go by.
    private var ring: Ring?
    /// Until when the containers that are being visited may rest. A failure sets 0.
    private var rests: [PathHash: Int64?] = [:]
    /// One table of each first primary whose containers rest here because it responds.
    private var holders: [UInt16: TableTarget] = [:]
    /// The containers whose shards rest here. Their settings are on other devices, so each pass reads their heads.
    private var parents: [PathHash: Parent] = [:]
    /// First primaries that have not responded in this pass.
    private var silent: Set<UInt16> = []
    /// What the last pass has looked for: these tables, and all on these devices.
    private var sought: (tables: Set<PathHash>, devices: Set<UInt16>) = ([], [])

    private struct Parent {
        let container: TableTarget
        /// Of the head that the shards' visits have seen.
        let digest: UInt64?
        /// The device of each.
        var shards: [PathHash: UInt16] = [:]
    }

    /// - Parameters:
    ///   - width: containers that are visited at once.
    ///   - ignoresPause: for a worker that pauses only a part of its work, and does that itself.
    ///   - isUrgent: for work that cannot wait for a full pass when a device misses changes.
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    init(
        _ control: WorkerControl, width: Int = 1, visitsDeleted: Bool = false, ignoresPause: Bool = false,
        isUrgent: Bool = false, eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount,
        timestamps: TimestampSource, source: TableSource
    ) {
        self.control = control
        self.width = width
        self.visitsDeleted = visitsDeleted
        self.ignoresPause = ignoresPause
        self.isUrgent = isUrgent
        self.eventLoop = eventLoop
        self.interval = interval
        self.source = source
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: source.cluster(), timestamps: timestamps, workers: workers,
            limits: source.limits)
        loop.listeners = source.listeners
        loop.audit = source.audit
        loop.foreignSources = source.foreignSources
    }

    /// Whether no further container will be visited.
    var isStopped: Bool { passes.isStopped }

    /// Schedules the passes. It has to be called on the event loop.
    ///
    /// - Parameter isWanted: asked before each pass.
    func start(if isWanted: @escaping () -> Bool = { true }, _ visit: @escaping Visit) {
        passes.start(after: interval) { [self] in
            loop.future { [self] in
                control.beginPass(total: nil)
                defer { control.endPass() }
                guard isWanted() else { return }
                let devices = source.devices().sorted()
                sought = ([], [])
                await checkSchedules(of: devices)
                for device in devices { await visitContainers(on: device, visit) }
                reportProblem()
                control.note(activity: "")
            }
        }
    }

    /// Takes the operators' settings, which say where the worker's events may be sent at once.
    func use(_ settings: ProxySettings?) { eventLoop.execute { [self] in loop.settings = settings } }

    func use(_ subjects: PolicySubjects?) { eventLoop.execute { [self] in loop.policySubjects = subjects } }

    /// Runs a pass now, or once more after the current one. It visits only what has changed or is due.
    func run() -> EventLoopFuture<Void> { passes.run() }

    /// Makes the next pass visit all containers, because something that visits depend on has changed.
    func wakeAll() {
        for device in Array(schedules.keys) { schedules[device]?.reset() }
    }

    /// During a visit: the next one can wait until the container's head or rows change, or until a time in seconds since
    /// 1970. It does not wait if a failure or a denial is noted for the container.
    func rest(_ container: TableTarget, until time: Int64 = .max) {
        guard let known = rests[container.shareHash] else { return }
        rests[container.shareHash] = min(known ?? time, time)
    }

    /// Whether the last pass would have visited a table, if the source had selected it and this node were responsible.
    func wasSought(_ table: TableTarget) -> Bool {
        sought.tables.contains(table.hash) || table.primaries.contains { sought.devices.contains($0) }
    }

    func stop() {
        control.stop()
        passes.stop()
    }

    /// Switches to the node's current rings.
    func refreshCluster() { loop.cluster = source.cluster() }

    /// Wakes all containers if an operator waits, or if another device may be responsible for some.
    private func checkSchedules(of devices: [UInt16]) async {
        guard source.feed != nil else { return }
        refreshCluster()
        let present = Set(devices)
        schedules = schedules.filter { present.contains($0.key) }
        silent = []
        if ring !== loop.cluster.containers || control.isAwaited {
            ring = loop.cluster.containers
            holders = [:]
            parents = [:]
            return wakeAll()
        }
        if isUrgent { await wakeUnwritable(among: devices) }
        let known = holders.sorted { $0.key < $1.key }
        await loop.runSteps(known.count, width: Self.probeWidth) { [self] index in
            guard await !loop.replicas.isHeld(known[index].value, before: 1) else { return }
            holders[known[index].key] = nil
            wakeAll()
        }
        let sharded = parents.sorted { $0.key < $1.key }.map(\.value)
        await loop.runSteps(sharded.count, width: Self.probeWidth) { [self] index in
            // After a failure the visits read it again, and report that.
            let state = try? await loop.replicas.read(sharded[index].container)
            if state == nil || state?.head?.digest != sharded[index].digest { wakeShards(of: sharded[index].container) }
        }
    }

    /// A device that takes no rows sees no changes, yet the later primaries leave its containers to it.
    private func wakeUnwritable(among devices: [UInt16]) async {
        guard let node = devices.first.flatMap({ loop.cluster.nodes.node(ofDevice: $0) }),
            let reply = try? await loop.value(of: node.ask(.status, within: loop.limits.readTimeout, on: eventLoop)),
            case .status(let status) = reply
        else { return }
        for device in status.devices where Self.unwritableStates.contains(device.state) {
            schedules[device.device]?.reset()
        }
    }

    /// Values of `DeviceStatus.state`. The last three hide whether a device is also full.
    private static let unwritableStates = ["full", "read-only", "failing", "slow", "index damaged"]

    /// Makes the next pass visit the shards of a container that rest on this node.
    func wakeShards(of container: TableTarget) {
        for (shard, device) in parents.removeValue(forKey: container.hash)?.shards ?? [:] {
            schedules[device]?.set(shard, dueAt: 0)
        }
    }

    private func watchParent(of shard: TableTarget, on device: UInt16, digest: UInt64?) {
        if parents[shard.hash]?.digest != digest { wakeShards(of: shard) }
        parents[shard.hash, default: Parent(container: shard, digest: digest)].shards[shard.shareHash] = device
    }

    private static let probeWidth = 16

    private func visitContainers(on device: UInt16, _ visit: @escaping Visit) async {
        let now = max(loop.timestamps.trustedSeconds, Timestamp(ticks: loop.timestamps.wallTicks()).seconds)
        do {
            if let feed = source.feed,
                let wanted = schedules[device, default: WalkSchedule()].beginPass(
                    changes: feed.changes(device), now: now)
            {
                sought.tables.formUnion(wanted)
                return try await visitSome(wanted[...], on: device, feed, visit)
            }
            sought.devices.insert(device)
            var next: PathHash? = HashRange.all.first
            while let first = next, !isStopped {
                let page = try await loop.value(of: source.page(device, first))
                await visitEach(page.tables, on: device, visit)
                next = page.next
            }
        } catch {
            schedules[device]?.reset()
            control.note(error: "the containers on device \(device) can't be read: \(error)")
        }
    }

    /// Visits those of some sorted tables that the source selects.
    private func visitSome(
        _ tables: ArraySlice<PathHash>, on device: UInt16, _ feed: TableSource.Feed, _ visit: @escaping Visit
    ) async throws {
        var wanted = tables
        var found: [TableHead] = []
        while let first = wanted.first, !isStopped {
            let page = try await loop.value(of: feed.first(device, first))
            // The source selects nothing else before its next page.
            let passed = wanted.prefix { table in table == first || page.next.map { table < $0 } ?? true }
            found += page.tables.filter { passed.contains(targets(of: $0).table.hash) }
            wanted = wanted.dropFirst(passed.count)
            guard wanted.isEmpty || found.count >= Self.batchSize else { continue }
            await visitEach(found, on: device, visit)
            found = []
        }
    }

    private static let batchSize = 64

    private func visitEach(_ heads: [TableHead], on device: UInt16, _ visit: @escaping Visit) async {
        await loop.runSteps(heads.count, width: width, pacedBy: ignoresPause ? nil : control) { [self] index in
            refreshCluster()
            let (container, table) = targets(of: heads[index])
            guard !isStopped, let place = table.primaries.firstIndex(of: device) else { return }
            rests[table.hash] = .some(nil)
            await visitIfResponsible(container, table, place: place, visit)
            let time = rests.removeValue(forKey: table.hash).flatMap { $0 }
            schedules[device]?.set(table.hash, dueAt: time ?? 0)
        }
    }

    /// The container that a head belongs to, and the table that has it.
    private func targets(of head: TableHead) -> (container: TableTarget, table: TableTarget) {
        var container =
            head.container.isEmpty
            ? TableTarget(cluster: loop.cluster, account: head.account)
            : TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
        let table = head.sharding.map { container.table($0.table, in: loop.cluster) } ?? container
        if let shard = head.sharding, shard.isShard { container.share = (shard.table, table.hash, shard.range) }
        return (container, table)
    }

    private func visitIfResponsible(_ container: TableTarget, _ table: TableTarget, place: Int, _ visit: Visit) async {
        if source.feed != nil, place > 0, let first = table.primaries.first, !silent.contains(first) {
            if await loop.replicas.isHeld(table, before: 1) {
                holders[first] = table
                rests[table.hash] = Int64.max
                return
            }
            silent.insert(first)
        }
        guard await !loop.replicas.isHeld(table, before: place) else { return }
        do throws(OperationError) {
            let state = try await loop.replicas.read(container)
            if source.feed != nil, container.share != nil {
                watchParent(of: container, on: table.primaries[place], digest: state.head?.digest)
            }
            if state.isLive || visitsDeleted { try await visit(container, state) } else { rest(container) }
        } catch {
            note(error, container)
        }
    }

    /// A number that changes with the rows of a worker's share; `nil` if the replicas disagree. It can miss changes that
    /// arrive late and cancel out in the sums.
    ///
    /// - Parameter whole: the container's state. A shard ignores its totals, which depend on the sharder.
    func contents(of container: TableTarget, _ whole: TableState) async throws(OperationError) -> UInt64? {
        guard let share = container.share else { return Self.contents(of: [whole], in: whole) }
        let own = try await loop.replicas.read(container.table(share.table, in: loop.cluster))
        if own.head?.sharding?.stripeCount == 1 { return Self.contents(of: [own], in: whole) }
        guard let layout = try? await loop.replicas.shards.layout(of: container),
            let segment = layout.segments.first(where: { $0.table == share.table })
        else { return nil }
        var states = [own]
        for stripe in segment.tables.dropFirst() {
            states.append(try await loop.replicas.read(container.table(stripe, in: loop.cluster)))
        }
        return Self.contents(of: states, in: whole)
    }

    /// As `contents`, for all shards of a container; `nil` also if one cannot be read.
    func contentsOfAllShards(of container: TableTarget, _ whole: TableState) async -> UInt64? {
        let bucket = TableTarget(cluster: loop.cluster, account: container.account, container: container.container)
        guard let survey = try? await loop.replicas.shards.survey(bucket) else { return nil }
        return Self.contents(of: survey.layout.tables.compactMap { survey.states[$0] }, in: whole)
    }

    private static func contents(of tables: [TableState], in whole: TableState) -> UInt64? {
        guard tables.allSatisfy({ $0.areSumsAgreed || $0.isSharded }) else { return nil }
        var digest = Digest64()
        digest.add(whole.head?.value(of: "X-Versions-Enabled") ?? [])
        digest.add((whole.head?.created ?? .never).rawValue)
        for table in tables {
            digest.add(table.lastChange.rawValue)
            for number in [table.rows, table.bytes, table.count] { digest.add(UInt64(bitPattern: number)) }
        }
        return digest.value
    }

    /// Returns a page of the container's rows, or `nil` after a stop or a failure. A failure is noted.
    ///
    /// - Parameter isStored: whether they are the rows of its own table, instead of those that `Listings` shows.
    func list(_ container: TableTarget, _ query: ListTable, isStored: Bool = true) async -> TablePage? {
        guard !isStopped else { return nil }
        do {
            return try await isStored ? loop.replicas.page(container, query) : loop.listings.page(container, query)
        } catch {
            note(error, container)
            return nil
        }
    }

    func note(_ error: OperationError, _ container: TableTarget) {
        control.note(error: "\(container.path): \(error.summary)")
        rest(container, until: 0)
    }

    func note(_ failure: StorageFailure, _ container: TableTarget) { note(OperationError(failure), container) }

    /// Notes that a policy has stopped a bucket's rule.
    func note(_ denial: RuleDenial, _ bucket: TableTarget) {
        note(lasting: "\(denial.text) (\(bucket.path))")
        rest(bucket, until: 0)
    }

    /// Notes a problem that needs an operator. It stays the worker's last error until a pass meets none, so its
    /// container must not rest.
    ///
    /// - Parameter rank: lower for one that any user can cause, and that must not hide a worse one. There may be many
    ///   of those, so they are also among the worker's `outages`.
    func note(lasting text: String, rank: Int = .max) {
        if rank < .max { control.note(outageOf: text, reason: "") }
        if rank >= problem?.rank ?? .min { problem = (text, rank) }
    }

    private func reportProblem() {
        if let problem { control.note(error: problem.text, cause: nil) } else if hadProblem { control.noteRecovery() }
        hadProblem = problem.take() != nil
    }
}

extension TableTarget {
    /// What a worker remembers its work by.
    var shareHash: PathHash { share?.hash ?? hash }
    /// The names that a worker is to do.
    var shareRange: KeyRange { share?.range ?? KeyRange() }
    /// The keys that a worker is to do with all their versions; `nil` if its shard has only hidden rows.
    var shareKeys: KeyRange? { shareRange.objectKeys }

    /// `AUTH_photos/cats`, for people.
    var path: String { String(decoding: account + [UInt8(ascii: "/")] + container, as: UTF8.self) }
}

extension KeyRange {
    /// The part above all hidden names. These parts of a container's shards cover every key once.
    var objectKeys: KeyRange? {
        func isHidden(_ bound: [UInt8]) -> Bool { !VersionName.end.lexicographicallyPrecedes(bound) }
        guard through.isEmpty || !isHidden(through) else { return nil }
        return KeyRange(after: isHidden(after) ? [] : after, through: through)
    }

    /// Whether some name above `bound` may be in the range.
    func reaches(beyond bound: [UInt8]) -> Bool { through.isEmpty || bound.lexicographicallyPrecedes(through) }
}
