package import Access
package import Daemon
import HTTPClient
package import NIOCore
import Ring
import S3Protocol
package import StorageWire
import Synchronization

/// Runs a site link: it keeps the users, accounts and buckets of both sites equal. `ReplicationWorker` sends the objects.
package final class SiteWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `buckets`.

    package var controls: [WorkerControl] { [control, accountsControl] }
    /// Counts the users and buckets that it has exchanged.
    private let control = WorkerControl(name: "site-link", unit: .objects)

    /// Which tables it visits: all of the users' while the site is linked, and otherwise those that still look linked.
    package final class Selection: Sendable {
        fileprivate let isLinked = Atomic(false)

        package init() {}

        /// The name tells one condition from the other.
        package var current: (name: String, condition: @Sendable (TableHead) -> Bool) {
            let isLinked = isLinked.load(ordering: .relaxed)
            return (
                "site \(isLinked)",
                { $0.account != LeftSegments.account && $0.sharding?.isShard != true && (isLinked || $0.isLinked) }
            )
        }
    }

    /// What a visit has found out about a table.
    private struct Visit {
        let head: UInt64
        /// Of the users, if the head has link keys, which end with their makers.
        let users: UInt64?
        /// In seconds since 1970.
        let due: Int64
        let failures: Int
    }

    private let buckets, accounts: ContainerWalk
    private let accountsControl = WorkerControl(name: "site-accounts", unit: .objects)
    private let devices: @Sendable () -> [UInt16]
    private let selection: Selection
    private var directory: UserDirectory?
    private var userSync: SiteUserSync?
    private var link: SiteLink?
    private var timer: Scheduled<Void>?
    private var isRoundRunning = false
    private var visits: [PathHash: Visit] = [:]
    /// The passes that have yet to look for buckets with the items of a link that has ended.
    private var releasePasses = 1
    /// The bucket that is being compared with the other site's copy.
    private var comparing: PathHash?

    private static let roundInterval = TimeAmount.seconds(1)
    /// An unchanged bucket is exchanged this often, for the sake of a site that has been restored.
    private static let restSeconds: Int64 = 600
    private static let maxRetrySeconds: Int64 = 30
    /// A table's further failures are reported as a conflict.
    private static let quietFailures = 2
    private static let maxVisits = 200_000

    /// - Parameters:
    ///   - containers, accounts: find the tables of `selection`.
    ///   - keys: decrypt the link's secret and its ledger.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        keys: ObjectKeys?, selection: Selection, containers: TableSource, accounts: TableSource
    ) {
        devices = containers.devices
        self.selection = selection
        buckets = ContainerWalk(
            control, width: 8, visitsDeleted: true, isUrgent: true, eventLoop: eventLoop, workers: workers,
            interval: min(interval, .seconds(2)), timestamps: timestamps, source: containers)
        self.accounts = ContainerWalk(
            accountsControl, width: 8, eventLoop: eventLoop, workers: workers, interval: min(interval, .seconds(5)),
            timestamps: timestamps, source: accounts)
        for walk in [buckets, self.accounts] { walk.loop.objectKeys = keys }
    }

    package func start() {
        buckets.eventLoop.execute { [self] in
            buckets.start(if: { [self] in beginPass() }) { [self] in await visit($0, $1, on: buckets) }
            accounts.start(if: { [self] in isReady }) { [self] in await visit($0, $1, on: accounts) }
        }
    }

    package func stop() {
        buckets.eventLoop.execute { [self] in
            for walk in [buckets, accounts] { walk.stop() }
            timer?.cancel()
        }
    }

    package func use(_ settings: ProxySettings?, subjects: PolicySubjects?) {
        // A bucket's dialect can depend on the users.
        for walk in [buckets, accounts] { walk.use(subjects) }
        buckets.eventLoop.execute { [self] in
            directory = subjects?.directory
            if userSync == nil { userSync = directory.map { SiteUserSync(buckets.loop, $0, control) } }
            let new = SiteLink(among: settings?.remotes, buckets.loop.objectKeys)
            guard new != link else { return }
            // Other nodes may go by the link for a while longer.
            (link, visits, releasePasses) = (new, [:], 30)
            selection.isLinked.store(new != nil, ordering: .relaxed)
            buckets.wakeAll()
            if !isRoundRunning { scheduleRound(in: .zero) }
        }
    }

    /// For operators. It never holds a secret.
    static func describe(_ error: any Error) -> String {
        switch error {
        case let error as OperationError: "this site is unavailable: \(error.summary)"
        case let error as HTTPClientError: "the other site is unreachable: \(error)"
        default: "\(error)"
        }
    }

    // MARK: Users

    private func scheduleRound(in delay: TimeAmount) {
        timer?.cancel()
        guard link != nil, !buckets.isStopped else { return }
        timer = buckets.eventLoop.scheduleTask(in: delay) { [self] in buckets.loop.spawn { [self] in await runRound() }
        }
    }

    private func runRound() async {
        guard let link, let userSync, !control.settings.isPaused else { return scheduleRound(in: Self.roundInterval) }
        isRoundRunning = true
        buckets.refreshCluster()
        let hasMore = await userSync.runRound(over: link, devices: devices())
        isRoundRunning = false
        scheduleRound(in: hasMore ? .zero : Self.roundInterval)
    }

    // MARK: Buckets and accounts

    /// While the other site is unreachable, changes wait in the heads, so that only the last of them is compared.
    private var isReady: Bool { link != nil && userSync?.isReachable == true && !control.settings.isPaused }

    private func beginPass() -> Bool {
        guard link == nil else { return isReady }
        guard releasePasses > 0, let userSync else { return false }
        releasePasses -= 1
        buckets.wakeAll()
        buckets.loop.spawn { [self] in if (try? await userSync.end()) == nil { releasePasses += 1 } }
        return true
    }

    private func visit(_ table: TableTarget, _ state: TableState, on walk: ContainerWalk) async {
        guard let head = state.head, let directory else { return walk.rest(table) }
        guard let link else { return await release(table, state) }
        let now = Timestamp(ticks: walk.loop.timestamps.wallTicks()).seconds
        let hasLinkKeys = LinkKeySlot.all.contains { head.storedItem($0.name) != nil }
        let revision = hasLinkKeys ? directory.fileRevision(now: UInt64(clamping: now)) : nil
        let last = visits[table.hash].flatMap { $0.head == head.digest && $0.users == revision ? $0 : nil }
        if let last, now < last.due, last.due - now <= Self.restSeconds, !control.isAwaited {
            return walk.rest(table, until: hasLinkKeys ? now + 5 : last.due)
        }
        guard isReady else { return }
        var isDone = false
        do {
            isDone = try await synchronize(table, state, over: link, directory, on: walk.loop)
            try await report(failure: nil, of: table, on: walk.loop)
            if last?.failures ?? 0 > 0, isDone { control.noteRecovery() }
        } catch  where error as? OperationError != .contended {
            control.note(error: "\(table.path): \(Self.describe(error))")
            if last?.failures ?? 0 >= Self.quietFailures {
                try? await report(failure: Self.describe(error), of: table, on: walk.loop)
            }
        } catch {}
        let failures = isDone ? 0 : min((last?.failures ?? 0) + 1, 10)
        let due = now + (isDone ? Self.restSeconds : min(1 << failures / 2, Self.maxRetrySeconds))
        if visits.count >= Self.maxVisits { visits = [:] }
        visits[table.hash] = Visit(head: head.digest, users: revision, due: due, failures: failures)
        walk.rest(table, until: hasLinkKeys ? min(due, now + 5) : due)
    }

    /// No backlog shows a bucket or a setting that has not reached the other site.
    private func report(failure: String?, of table: TableTarget, on loop: ProxyLoop) async throws {
        let name = "failed " + SiteBucket.name(table.account, table.container, id: [])
        let title = "\(table.container.isEmpty ? "account" : "bucket") \(table.path)"
        try await SiteLedger(loop).report(failure, of: name, title: title)
    }

    /// Returns false if something is left to do.
    private func synchronize(
        _ table: TableTarget, _ state: TableState, over link: SiteLink, _ users: UserDirectory, on loop: ProxyLoop
    ) async throws -> Bool {
        let exchange = SiteExchange(loop, users)
        let stem = SiteBucket.name(table.account, table.container, id: [])
        guard !exchange.isSuspended(table.account) else { return false }
        guard !table.container.isEmpty else { return try await exchange.run(stem, over: link) }
        let head = state.isLive && state.head?.isRetired == false ? state.head : nil
        guard head?.isBeingRecovered != true, TransferMark(of: head) == nil else { return false }
        let obstacle = head.flatMap { LinkedVersioning($0).obstacle }
        try await exchange.ledger.report(obstacle, of: stem, title: "bucket \(table.path)")
        if let head, obstacle == nil, head.siteDestination == nil || Versioning(head) != .kept {
            let items = LinkedVersioning(head).missingItems(id: loop.timestamps.next(), keepDays: link.terms.keepDays)
            try await ContainerChanges(loop, table).post(metadata: items, state: state)
            return false
        }
        let current = head?.siteID.map { SiteBucket.name(table.account, table.container, id: $0) }
        var isDone = true
        // A deleted namesake has to go at the other site first.
        for name in try await exchange.ledger.rows(ofBucket: table).filter({ $0 != current })
            + [current].compactMap({ $0 })
        {
            if try await !exchange.run(name, over: link) { isDone = false }
            _ = control.step(1)
        }
        guard isDone, current != nil else { return isDone }
        return try await compareIfDue(table, over: link, on: loop)
    }

    /// After a new link, or when the other site has made its copy anew, that may lack what was sent before.
    private func compareIfDue(_ table: TableTarget, over link: SiteLink, on loop: ProxyLoop) async throws -> Bool {
        guard let head = try await loop.replicas.read(table).head else { return false }
        let mark = Array(link.secret.id.utf8) + [32] + (head.storedItem(S3Item.siteCopy) ?? [])
        let item = ObjectHead.Header(name: S3Item.siteCompared, value: mark)
        guard let last = head.storedItem(item.name) else {
            return try await loop.replicas.update(table, metadata: [item]).timestamp != nil
        }
        guard last != mark else { return true }
        guard comparing == nil else { return false }
        comparing = table.hash
        loop.spawn { [self] in
            do {
                _ = try await BucketComparison.run(
                    loop, account: table.account, bucket: table.container, remotes: [link.remote.name: link.remote],
                    only: link.remote.name, repairs: true)
                try await loop.replicas.update(table, metadata: [item])
            } catch {
                control.note(error: "\(table.path): \(Self.describe(error))")
            }
            comparing = nil
        }
        return false
    }

    /// The bucket keeps its id, so that the sites can be linked again.
    private func release(_ table: TableTarget, _ state: TableState) async {
        guard state.isLive, state.head?.siteDestination != nil else { return buckets.rest(table) }
        let items = [S3Item.siteLink, S3Item.sitePeer].map { ObjectHead.Header(name: $0, value: []) }
        do { try await ContainerChanges(buckets.loop, table).post(metadata: items, state: state) } catch {
            buckets.note(error, table)
        }
        // Another pass confirms it.
        releasePasses = max(releasePasses, 1)
    }
}
