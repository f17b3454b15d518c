import Daemon
import NIOCore
import S3Protocol
import StorageWire

/// Works off the backlog of one bucket for one destination, independently of all others. Bound to its event loop.
///
/// It sweeps the backlog from the oldest entry on, again and again. An entry is deleted only after its key is up to
/// date, so a failure or a crash leaves it for a later sweep.
final class ReplicationLane {
    /// The entries of one key in one page.
    private struct Batch {
        var key: [UInt8]
        var entries: [BacklogEntry]
    }

    private(set) var link: ReplicationLink
    private(set) var backlog = ReplicationLink.Backlog()
    private(set) var retries = RetrySchedule()
    private(set) var failedKeys = FailedKeys()
    private(set) var isStopped = false

    private let worker: ReplicationWorker
    private let lease: ReplicationLease
    private let slots: TransferSlots
    private var bucket: RemoteBucket?
    /// Until then the remote bucket counts as reachable and versioned.
    private var checkedUntil = NIODeadline.distantPast
    private var pending: ArraySlice<Batch> = []
    /// Where the sweep continues; `nil` between sweeps.
    private var marker: [UInt8]?
    /// A listing, a check of the remote or a pause is under way.
    private var isWaiting = false
    private var running: Set<[UInt8]> = []
    private var scan: BucketScan?
    private var nextScan = NIODeadline.distantPast
    /// Until then a proxy may still follow earlier rules, and leave a write out of the backlog.
    private var scanStart = NIODeadline.distantPast
    private var nextCount = NIODeadline.distantPast
    private var lastWork: NIODeadline
    private var timer: Scheduled<Void>?
    private var watchdog: Scheduled<Void>?

    private static let maxRunningKeys = 8
    private static let page = 256
    /// A scan fills the backlog up to this size, and a larger one is counted less often.
    private static let shortBacklog = 1000
    private static let busyInterval = TimeAmount.seconds(1)
    /// After a minute without work.
    private static let idleInterval = TimeAmount.seconds(5)
    private static let countInterval = TimeAmount.seconds(15)
    private static let checkInterval = TimeAmount.seconds(60)
    private static let scanInterval = TimeAmount.hours(24)

    private var loop: ProxyLoop { link.loop }
    private var now: NIODeadline { loop.eventLoop.now }

    init(_ link: ReplicationLink, of worker: ReplicationWorker, holder: Int, slots: TransferSlots) {
        self.link = link
        self.worker = worker
        self.slots = slots
        lease = ReplicationLease(link, holder: holder)
        lastWork = link.loop.eventLoop.now
    }

    func start() {
        watch()
        tick()
    }

    func stop() {
        isStopped = true
        timer?.cancel()
        watchdog?.cancel()
        bucket?.cancel()
    }

    /// Ends running requests once the lease has lapsed, even if the tick that should renew it is stuck.
    private func watch() {
        if !lease.isHeld { bucket?.cancel() }
        watchdog = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.idleInterval) { [self] in watch() }
    }

    // MARK: Each second

    private func tick() {
        worker.refreshCluster()
        let phases: [(@escaping ReplicationCallback<Void>) -> Void] = [
            readRules, count, maintainLease, sweep, advanceScan,
        ]
        link.loop.forEach(phases[...]) { [self] phase, next in
            if isStopped { next(.success(())) } else { phase(next) }
        } then: { [self] result in
            guard !isStopped else { return worker.dropStoppedLanes() }
            if case .failure(let failure) = result { fail(nil, failure) }
            worker.publish(self)
            if backlog.count > 0 || scan != nil { lastWork = now }
            let interval = now < lastWork + .minutes(1) ? Self.busyInterval : Self.idleInterval
            timer = loop.eventLoop.assumeIsolated().scheduleTask(in: interval) { [self] in tick() }
        }
    }

    private func readRules(then: @escaping ReplicationCallback<Void>) {
        TableRead.run(loop, link.table) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): return then(.failure(ReplicationFailure(failure)))
            case .state(let state):
                if state.isLive, state.head?.hasSettings(of: link.facts.head) == true { break }
                let facts = state.head.map { ContainerFacts(of: link.facts.hash, head: $0) }
                guard state.isLive, let changed = facts.flatMap({ ReplicationLink(loop, $0, link.destination) }) else {
                    stop()
                    lease.remove()
                    break
                }
                if changed.digest != link.digest { (scan, nextScan) = (nil, .distantPast) }
                link = changed
            }
            then(.success(()))
        }
    }

    private func count(then: @escaping ReplicationCallback<Void>) {
        if scan == nil, now >= nextScan {
            failedKeys.beginScan()
            scan = BucketScan(link) { [weak self] in self?.failedKeys.note($0, $1) }
            scanStart = now + ContainerFactsCache.lifetime
        }
        guard now >= nextCount else { return then(.success(())) }
        link.countBacklog { [self] result in
            result.orFail(then) { counted in
                backlog = counted
                if counted.count > Self.shortBacklog { nextCount = now + Self.countInterval }
                if counted.count == 0, running.isEmpty { retries = RetrySchedule() }
                then(.success(()))
            }
        }
    }

    private func maintainLease(then: @escaping ReplicationCallback<Void>) {
        let hasWork = backlog.count > 0 || !running.isEmpty
        lease.maintain(
            hasWork: hasWork, problem: retries.problem, failed: failedKeys, isScanning: scan != nil, then: then)
    }

    private func sweep(then: @escaping ReplicationCallback<Void>) {
        if backlog.count > 0, connect() {
            if marker == nil, pending.isEmpty { marker = [] }
            pump()
        }
        then(.success(()))
    }

    /// The scan keeps the backlog short, so that new changes do not wait behind all existing objects.
    private func advanceScan(then: @escaping ReplicationCallback<Void>) {
        guard let scan, now >= scanStart, worker.control.timeToNextStep() == nil else { return then(.success(())) }
        let room = Self.shortBacklog - max(0, backlog.count - retries.refusedKeys)
        scan.advance(limit: room, until: now + Self.busyInterval) { [self] result in
            if scan.isComplete {
                (self.scan, nextScan) = (nil, now + Self.scanInterval)
                failedKeys.endScan()
            }
            then(result)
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
            bucket = try RemoteBucket(loop, link.destination, for: link.facts.head.account, in: remotes)
        } catch {
            if retries.allows(at: now) { fail(nil, error) }
            return false
        }
        bucket?.isOpen = { [weak self] in self.map { !$0.isStopped && $0.lease.isHeld } ?? false }
        (retries, checkedUntil) = (RetrySchedule(), .distantPast)
        return true
    }

    private func fail(_ key: [UInt8]?, _ failure: ReplicationFailure) {
        guard !isStopped else { return }
        retries.fail(key, failure, now: now)
        if failure.kind == .unavailable { checkedUntil = .distantPast }
        worker.control.note(error: "\(link.table.path) to \(link.destination): \(retries.problem)")
    }

    // MARK: The sweep

    private func pump() {
        while let bucket, bucket.isOpen(), !isWaiting, retries.allows(at: now), running.count < Self.maxRunningKeys {
            guard let batch = pending.first else { return readPage() }
            guard !running.contains(batch.key), retries.allows(batch.key, at: now) else {
                pending.removeFirst()
                continue
            }
            if let delay = worker.control.timeToNextStep() { return pause(delay) }
            guard now < checkedUntil else { return check(bucket) }
            pending.removeFirst()
            running.insert(batch.key)
            slots.acquire { [self] in link.loop.turns.take { [self] in replicate(batch, to: bucket) } }
        }
    }

    private func resume(_ result: Result<Void, ReplicationFailure>) {
        isWaiting = false
        if case .failure(let failure) = result { fail(nil, failure) }
        link.loop.turns.take { [self] in pump() }
    }

    private func pause(_ delay: TimeAmount) {
        isWaiting = true
        loop.eventLoop.assumeIsolated().scheduleTask(in: min(delay, Self.busyInterval)) { [self] in resume(.success(()))
        }
    }

    /// During an outage this is the only request, so nothing is read or written here in vain.
    private func check(_ bucket: RemoteBucket) {
        isWaiting = true
        bucket.checkVersioning { [self] result in
            guard bucket === self.bucket else { return resume(.success(())) }
            resume(result.map { checkedUntil = now + Self.checkInterval })
        }
    }

    private func readPage() {
        guard let marker else { return }
        isWaiting = true
        let prefix = BacklogEntry.prefix(of: link.destination)
        link.list(ListTable(table: link.table.address(0), limit: Self.page, marker: marker, prefix: prefix)) {
            [self] result in
            if case .success(let page) = result {
                let entries = page.rows.compactMap { BacklogEntry($0, in: link.destination) }
                var byKey = Dictionary(grouping: entries, by: \.key)
                pending =
                    entries.compactMap { entry in
                        byKey.removeValue(forKey: entry.key).map { Batch(key: entry.key, entries: $0) }
                    }[...]
                self.marker = page.next
            }
            resume(result.map { _ in })
        }
    }

    private func replicate(_ batch: Batch, to bucket: RemoteBucket) {
        let done: ReplicationCallback<Void> = { [self] result in
            running.remove(batch.key)
            slots.release()
            switch result {
            case .success:
                retries.succeed(batch.key)
                _ = worker.control.step(1)
            case .failure(let failure): if bucket.isOpen() { fail(batch.key, failure) }
            }
            pump()
        }
        guard bucket.isOpen() else { return done(.failure(RemoteBucket.closed)) }
        let link = link
        KeyReplication.run(link, bucket, key: batch.key, isRepair: batch.entries.contains(where: \.isRepair)) {
            [self] result in
            result.orFail(done) { reason in
                failedKeys.note(batch.key, reason)
                link.loop.forEach(
                    batch.entries[...], { link.remove($0.name(in: link.destination), then: $1) }, then: done)
            }
        }
    }
}
