import NIOCore
import Ring
package import StorageWire

/// Applies quotas to the uploads of one request, which all go to one account. Bound to its event loop.
///
/// An upload is checked three times: its announced length before the body, the bytes as they arrive, and its real
/// size against fresh usage before the commit.
package final class QuotaCheck {
    private let loop: ProxyLoop
    private let commits: QuotaCommits
    /// Whether only the container's quota binds the caller.
    private let ignoresAccount: Bool
    private var account: (first: TableState, latest: TableState, readAt: NIODeadline)?
    /// What this request has committed, by storage policy. The account's totals show it only seconds later.
    private var committed: [UInt8: Quota.Usage] = [:]
    /// The bytes that were left at the last call of `admit`.
    private var room: (container: PathHash, bytes: UInt64)?
    /// Set once `reserveCopies` has succeeded.
    private var copies: QuotaCommits.Ticket?

    /// An account's totals lag by much more, so it is no use to read them more often.
    private static let accountLifetime = TimeAmount.seconds(1)
    private static let pollInterval = TimeAmount.milliseconds(5)

    /// In a box, because the `ObjectTarget` that carries it has to be `Sendable`.
    static func bound(to loop: ProxyLoop, commits: QuotaCommits, ignoresAccount: Bool) -> NIOLoopBoundBox<QuotaCheck> {
        NIOLoopBoundBox(QuotaCheck(loop, commits: commits, ignoresAccount: ignoresAccount), eventLoop: loop.eventLoop)
    }

    private init(_ loop: ProxyLoop, commits: QuotaCommits, ignoresAccount: Bool) {
        self.loop = loop
        self.commits = commits
        self.ignoresAccount = ignoresAccount
    }

    /// Checks the length that is announced for an upload; 0 if it is unknown.
    func admit(_ length: UInt64, to bucket: ContainerFacts, then: @escaping (StorageFailure?) -> Void) {
        guard let quotas = quotas(of: bucket) else { return then(nil) }
        readUsage(of: bucket, quotas, onFailure: then) { [self] usage in
            room = (bucket.hash, quotas.room(with: usage))
            then(quotas.refusal(of: length, with: usage)?.failure)
        }
    }

    /// Checks only the number of objects, for a multipart upload whose bytes count already.
    package func admitCompletion(in bucket: ContainerFacts, then: @escaping (StorageFailure?) -> Void) {
        guard var quotas = quotas(of: bucket) else { return then(nil) }
        (quotas.container.bytes, quotas.account.bytes, quotas.policy.bytes) = (nil, nil, nil)
        readUsage(of: bucket, quotas, onFailure: then) { [quotas] in then(quotas.refusal(of: 0, with: $0)?.failure) }
    }

    /// Keeps room for the `SegmentCopies` of one version until the request ends. They count as bytes, not as objects.
    func reserveCopies(_ size: Int64, in bucket: ContainerFacts, then: @escaping (StorageFailure?) -> Void) {
        guard copies == nil, var quotas = quotas(of: bucket) else { return then(nil) }
        (quotas.container.count, quotas.account.count, quotas.policy.count) = (nil, nil, nil)
        let ticket = commits.enter(bucket.hash, size: size, count: 0)
        let ahead = ticket.ahead
        let needed = UInt64(clamping: size) + UInt64(clamping: ahead.bytes)
        readUsage(of: bucket, quotas, toCommit: (UInt64(clamping: size), ahead), onFailure: then) {
            [self, quotas] usage in
            if let refusal = quotas.refusal(of: needed, with: usage) { return then(refusal.failure) }
            copies = ticket
            then(nil)
        }
    }

    /// Makes an upload fail with a `WriteRefusal` if its body does not fit.
    func limit(_ upload: ObjectUpload, in bucket: ContainerFacts) {
        guard let quotas = quotas(of: bucket) else { return }
        if let room, room.container == bucket.hash { upload.quotaRoom = Int64(clamping: room.bytes) }
        upload.addPreparation { [self, unowned upload] then in
            if !quotas.container.isEmpty {
                upload.quotaTicket = commits.enter(bucket.hash, size: upload.size, with: copies)
            }
            confirm(upload, bucket, quotas, until: loop.eventLoop.now + loop.limits.writeTimeout, then: then)
        }
    }

    private func quotas(of bucket: ContainerFacts) -> Quotas? {
        guard var quotas = bucket.quotas else { return nil }
        if ignoresAccount { (quotas.account, quotas.policy) = (Quota(), Quota()) }
        return quotas.isEmpty ? nil : quotas
    }

    /// If the upload fits only without the commits ahead of it, it waits for them: the usage may include them already.
    private func confirm(
        _ upload: ObjectUpload, _ bucket: ContainerFacts, _ quotas: Quotas, until deadline: NIODeadline,
        then: @escaping (StorageFailure?) -> Void
    ) {
        // Taken before the usage, so that a commit that ends in between is not missed by both.
        let ahead: Quota.Usage = upload.quotaTicket?.ahead ?? (0, 0)
        let size = UInt64(clamping: upload.size)
        func wait() {
            guard loop.eventLoop.now < deadline else {
                return then(StorageFailure(.busy, "other uploads to a nearly full bucket have not ended"))
            }
            loop.eventLoop.assumeIsolated().scheduleTask(in: Self.pollInterval) { [self] in
                // Without a ticket, the upload has ended.
                guard let current = upload.quotaTicket?.ahead else { return }
                if current == ahead { wait() } else { confirm(upload, bucket, quotas, until: deadline, then: then) }
            }
        }
        readUsage(of: bucket, quotas, toCommit: (size, ahead), onFailure: then) { [self] usage in
            if let refusal = quotas.refusal(of: size, with: usage) { return then(refusal.failure) }
            let expected = (usage.container.bytes + ahead.bytes, usage.container.count + ahead.count)
            guard !quotas.container.isExceeded(by: size, with: expected) else { return wait() }
            committed[quotas.policyIndex, default: (0, 0)].bytes += upload.size
            committed[quotas.policyIndex, default: (0, 0)].count += 1
            then(nil)
        }
    }

    // MARK: Usage

    /// - Parameter commit: what is written without a further check if the usage leaves room.
    private func readUsage(
        of bucket: ContainerFacts, _ quotas: Quotas, toCommit commit: (size: UInt64, ahead: Quota.Usage)? = nil,
        onFailure: @escaping (StorageFailure?) -> Void, then: @escaping (Quotas.Usage) -> Void
    ) {
        func orFail(_ then: @escaping (TableState) -> Void) -> (TableRead.Outcome) -> Void {
            { outcome in
                switch outcome {
                case .state(let state): then(state)
                case .unavailable(let failure): onFailure(failure)
                }
            }
        }
        func read(_ table: TableTarget, then: @escaping (TableState) -> Void) {
            TableRead.run(loop, table, acceptsMinority: loop.cluster.acceptsMinority, completion: orFail(then))
        }
        func addAccount(to container: Quota.Usage) {
            let isFresh = account.map { loop.eventLoop.now - $0.readAt < Self.accountLifetime } ?? false
            if isFresh || quotas.account.isEmpty && quotas.policy.isEmpty { return then(usage(container, quotas)) }
            read(TableTarget(cluster: loop.cluster, account: bucket.head.account)) { [self] state in
                account = (account?.first ?? state, state, loop.eventLoop.now)
                then(usage(container, quotas))
            }
        }
        guard !quotas.container.isEmpty else { return addAccount(to: (0, 0)) }
        let table = TableTarget(cluster: loop.cluster, account: bucket.head.account, container: bucket.head.container)
        read(table) { [self] state in
            guard let commit, needsRecount(state, of: bucket, quotas.container, commit.size, ahead: commit.ahead) else {
                return addAccount(to: (state.bytes, state.count))
            }
            let counted = orFail { addAccount(to: ($0.bytes, $0.count)) }
            TableRecount.run(loop, table, state, waits: true, completion: counted)
        }
    }

    /// Where the replicas disagree, the sums are those of one, which may lack uploads whose tickets have ended.
    /// A recount costs as much as a listing, so it is made only if these uploads decide whether there is room.
    private func needsRecount(
        _ state: TableState, of bucket: ContainerFacts, _ quota: Quota, _ size: UInt64, ahead: Quota.Usage
    ) -> Bool {
        // Asked every time, because that is what makes it forget.
        let recent = commits.recent(in: bucket.hash, now: loop.eventLoop.now)
        let listed: Quota.Usage = (state.bytes, state.count)
        guard !state.areSumsAgreed, !quota.isExceeded(by: size, with: listed) else { return false }
        return quota.isExceeded(by: size, with: Quota.total([listed, ahead, recent]))
    }

    private func usage(_ container: Quota.Usage, _ quotas: Quotas) -> Quotas.Usage {
        guard let account else { return Quotas.Usage(container: container) }
        func used(in isCounted: (_ policy: UInt8) -> Bool) -> Quota.Usage {
            func sums(_ state: TableState) -> [Quota.Usage] {
                state.sums.filter { isCounted($0.policy) }.map { ($0.bytes, $0.count) }
            }
            let own = Quota.total(sums(account.first) + committed.filter { isCounted($0.key) }.values)
            let reported = Quota.total(sums(account.latest))
            return (max(own.bytes, reported.bytes), max(own.count, reported.count))
        }
        return Quotas.Usage(
            container: container, account: used { _ in true }, policy: used { $0 == quotas.policyIndex })
    }
}
