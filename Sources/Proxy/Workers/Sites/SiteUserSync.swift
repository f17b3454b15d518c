import Access
import Daemon
import NIOCore
import StorageWire

/// Keeps the users of two linked sites equal, and notes how the link fares. Bound to its event loop.
///
/// Every node asks whether the other site responds. One of them compares the users, and exchanges those that differ.
final class SiteUserSync {
    /// Whether the other site has responded in the last round.
    private(set) var isReachable = false
    private let loop: ProxyLoop
    private let users: UserDirectory
    private let exchange: SiteExchange
    private let control: WorkerControl
    private var status = SiteStatus()
    private var published: SiteStatus?
    private var round = 0
    /// The differences that an exchange has not removed, and when they are due again.
    private var resting: [String: (values: String, until: NIODeadline, delay: TimeAmount)] = [:]
    private var nextReview = NIODeadline.distantPast

    /// After so many entries the sites compare again, so that a revocation waits for no more.
    private static let batch = 64
    private static let width = 8
    private static let maxDelay = TimeAmount.seconds(30)
    private static let reviewInterval = TimeAmount.seconds(5)
    private static let publishSeconds = 15
    private static let horizonTicks = 600 * UserFile.ticksPerSecond

    init(_ loop: ProxyLoop, _ users: UserDirectory, _ control: WorkerControl) {
        self.loop = loop
        self.users = users
        self.control = control
        exchange = SiteExchange(loop, users)
    }

    /// Returns whether more is waiting.
    ///
    /// - Parameter devices: of this node.
    func runRound(over link: SiteLink, devices: [UInt16]) async -> Bool {
        if status.link != link.secret.id { (status, resting) = (SiteStatus(link: link.secret.id), [:]) }
        var (isLeader, hasMore) = (false, false)
        do {
            isLeader = try await exchange.ledger.isLed(by: devices)
            hasMore = try await compare(over: link, isLeader: isLeader)
            (status.problem, status.contact) = (nil, Int(clamping: exchange.seconds))
        } catch {
            status.problem = SiteWorker.describe(error)
        }
        guard isLeader else {
            published = nil
            return false
        }
        do { try await publish() } catch { control.note(error: SiteWorker.describe(error)) }
        return hasMore
    }

    /// Without a link, the names of removed users are freed as before.
    func end() async throws {
        isReachable = false
        guard users.users(now: exchange.seconds, { $0.siteHorizon }) != nil else { return }
        try await setHorizon(nil)
    }

    private func compare(over link: SiteLink, isLeader: Bool) async throws -> Bool {
        let began = loop.timestamps.wallTicks()
        let horizon = users.users(now: exchange.seconds) { $0.siteHorizon }
        if isLeader, horizon == nil { try await setHorizon(0) }
        let index = try await exchange.index()
        round += 1
        let page: SiteExchange.IndexPage
        do {
            page = try await exchange.send(.index, SiteExchange.IndexQuery(sums: index.sums, first: round), over: link)
        } catch {
            isReachable = false
            throw error
        }
        isReachable = true
        status.clockOffset = page.now &- Int(clamping: exchange.seconds)
        guard isLeader else { return false }
        let theirs = Dictionary(page.buckets.compactMap { key, values in Int(key).map { ($0, values) } }) { first, _ in
            first
        }
        let all = try await loop.onWorker { index.differences(from: theirs) }
        if all.isEmpty { resting = [:] }
        let due = all.filter { difference in
            resting[difference.entry.name].map { $0.values != difference.values || $0.until <= loop.eventLoop.now }
                ?? true
        }
        status.waiting = due.count { resting[$0.entry.name]?.values != $0.values }
        try await send(due.prefix(Self.batch), over: link)
        try await reviewConflicts(over: link)
        let isSettled = status.waiting == 0 && page.isWhole
        if isSettled, began > (horizon ?? 0) + Self.horizonTicks { try await setHorizon(began) }
        return due.count > Self.batch
    }

    /// Groups and policies go before the users that they restrict, and a deletion before its successor.
    private func send(_ differences: ArraySlice<SiteIndex.Difference>, over link: SiteLink) async throws {
        var failure: (any Error)?
        for (_, phase) in Dictionary(grouping: differences, by: \.phase).sorted(by: { $0.key < $1.key }) {
            await loop.runSteps(phase.count, width: Self.width) { [self] index in
                let (name, values) = (phase[index].entry.name, phase[index].values)
                let delay = resting[name].flatMap { $0.values == values ? min($0.delay * 2, Self.maxDelay) : nil }
                resting[name] = (
                    values, loop.eventLoop.now + (delay ?? .milliseconds(500)), delay ?? .milliseconds(500)
                )
                do {
                    _ = try await exchange.run(name, over: link)
                    _ = control.step(1)
                } catch {
                    // It is due again at once, and a user who keeps changing is no failure of the link.
                    resting[name] = nil
                    if error as? OperationError != .contended { failure = error }
                }
            }
        }
        if let failure { throw failure }
    }

    /// A conflict can end by a deletion that leaves no difference behind.
    private func reviewConflicts(over link: SiteLink) async throws {
        guard loop.eventLoop.now >= nextReview else { return }
        nextReview = loop.eventLoop.now + Self.reviewInterval
        let conflicts = try await exchange.ledger.conflicts()
        guard !conflicts.isEmpty else { return }
        do { _ = try await exchange.run(conflicts[round % conflicts.count].name, over: link) } catch {
            guard error as? OperationError == .contended else { throw error }
        }
    }

    private func setHorizon(_ time: UInt64?) async throws {
        let now = loop.timestamps.wallTicks()
        try await exchange.edit { file throws(UserFile.Failure) in try file.setSiteHorizon(time, now: now) }
    }

    private func publish() async throws {
        let now = Int(clamping: exchange.seconds)
        if let published,
            (published.link, published.problem, published.waiting) == (status.link, status.problem, status.waiting),
            abs(now - published.written) < Self.publishSeconds
        {
            return
        }
        if status.contact == 0, let last = try await SiteStatus.read(loop), last.link == status.link {
            status.contact = last.contact
        }
        status.written = now
        try await exchange.ledger.publish(status)
        published = status
    }
}
