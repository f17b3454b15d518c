import NIOCore
import Ring
import StorageWire

/// Applies quotas to the uploads of one request, which all go to one account. Bound to its event loop.
///
/// An upload is checked three times: its announced length before the body, the bytes as they arrive, and its real
/// size against the usage before the commit. Far from a quota, `QuotaLeases` save most reads of the usage. Near
/// one, `QuotaLeftovers` are taken out of it.
package final class QuotaCheck {
    private let loop: ProxyLoop
    private let commits: QuotaCommits
    /// Whether only the container's quota binds the caller.
    private let ignoresAccount: Bool
    private var account: (first: TableState, latest: TableState, readAt: NIODeadline)?
    /// What this request has committed, by storage policy. The account's totals show it only seconds later.
    private var committed: [UInt8: Quota.Usage] = [:]
    /// The bytes that were left at the last call of `admit`.
    private var admitted: (container: PathHash, bytes: UInt64)?
    /// Set once `reserveCopies` has succeeded.
    private var copies: QuotaCommits.Ticket?

    /// An account's totals lag by much more, so it is no use to read them more often.
    private static let accountLifetime = TimeAmount.seconds(1)
    /// An upload of unknown length may be as long as this.
    private static let maxLength = Constraints().maxFileSize
    private static let pollInterval = TimeAmount.milliseconds(5)
    private static let crowded = StorageFailure(.busy, "other uploads to a nearly full bucket have not ended")

    init(_ loop: ProxyLoop, commits: QuotaCommits, ignoresAccount: Bool) {
        self.loop = loop
        self.commits = commits
        self.ignoresAccount = ignoresAccount
    }

    /// Checks the length that is announced for an upload; 0 if it is unknown.
    func admit(_ length: UInt64, to bucket: ContainerFacts) async throws(OperationError) {
        guard let quotas = quotas(of: bucket) else { return }
        let usage = try await readUsage(of: bucket, quotas, announced: length)
        admitted = (bucket.hash, quotas.room(with: usage))
        try quotas.refusal(of: length, with: usage).check()
    }

    /// Checks only the number of objects, for a multipart upload whose bytes count already.
    package func admitCompletion(in bucket: ContainerFacts) async throws(OperationError) {
        guard var quotas = quotas(of: bucket) else { return }
        (quotas.container.bytes, quotas.account.bytes, quotas.policy.bytes) = (nil, nil, nil)
        try quotas.refusal(of: 0, with: try await readUsage(of: bucket, quotas)).check()
    }

    /// Keeps room for the `SegmentCopies` of one version until the request ends. They count as bytes, not as objects.
    func reserveCopies(_ size: Int64, in bucket: ContainerFacts) async throws(OperationError) {
        guard copies == nil, var quotas = quotas(of: bucket) else { return }
        (quotas.container.count, quotas.account.count, quotas.policy.count) = (nil, nil, nil)
        let ticket = commits.enter(bucket.hash, size: size, count: 0)
        let ahead = ticket.ahead
        let usage = try await readUsage(of: bucket, quotas, toCommit: (UInt64(clamping: size), ahead))
        try quotas.refusal(of: UInt64(clamping: size) + UInt64(clamping: ahead.bytes), with: usage).check()
        copies = ticket
    }

    /// The size of the largest body that fitted at the last call of `admit`; `.max` if no limit is known.
    func room(in bucket: ContainerFacts) -> Int64 {
        guard let admitted, admitted.container == bucket.hash, quotas(of: bucket) != nil else { return .max }
        return Int64(clamping: admitted.bytes)
    }

    /// Checks the real size of a body before its commit. The caller has to keep the ticket until that has ended.
    ///
    /// If the body fits only without the commits ahead of it, this waits for them: the usage may include them already.
    func confirm(_ size: Int64, in bucket: ContainerFacts, for client: (any ConnectedClient)?)
        async throws(OperationError) -> QuotaCommits.Ticket?
    {
        guard let quotas = quotas(of: bucket) else { return nil }
        let ticket = quotas.container.isEmpty ? nil : commits.enter(bucket.hash, size: size, with: copies)
        let deadline = loop.eventLoop.now + loop.limits.writeTimeout
        let length = UInt64(clamping: size)
        while true {
            // This is taken before the usage, so that a commit that ends in between is not missed by both.
            let ahead: Quota.Usage = ticket?.ahead ?? (0, 0)
            let usage = try await readUsage(of: bucket, quotas, toCommit: (length, ahead))
            try quotas.refusal(of: length, with: usage).check()
            let expected = (usage.container.bytes + ahead.bytes, usage.container.count + ahead.count)
            guard let ticket, quotas.container.isExceeded(by: length, with: expected) else { break }
            repeat {
                guard loop.eventLoop.now < deadline else { throw OperationError(Self.crowded) }
                _ = try await loop.executor.wait(whileConnected: client) { then in
                    loop.eventLoop.assumeIsolated().scheduleTask(in: Self.pollInterval) { then(true) }
                }
            } while ticket.ahead == ahead
        }
        committed[quotas.policyIndex, default: (0, 0)].bytes += size
        committed[quotas.policyIndex, default: (0, 0)].count += 1
        return ticket
    }

    private func quotas(of bucket: ContainerFacts) -> Quotas? {
        guard var quotas = bucket.quotas else { return nil }
        if ignoresAccount { (quotas.account, quotas.policy) = (Quota(), Quota()) }
        return quotas.isEmpty ? nil : quotas
    }

    // MARK: Usage

    /// - Parameters:
    ///   - announced: the length of an upload that is checked again before its commit; 0 if it is unknown.
    ///   - commit: what is written without a further check if the usage leaves room.
    private func readUsage(
        of bucket: ContainerFacts, _ quotas: Quotas, announced: UInt64 = 0,
        toCommit commit: (size: UInt64, ahead: Quota.Usage)? = nil
    ) async throws(OperationError) -> Quotas.Usage {
        let head = bucket.head
        let size = commit?.size ?? announced
        let wanted = commit == nil && announced == 0 ? Self.maxLength : size
        var container: Quota.Usage = (0, 0)
        if !quotas.container.isEmpty {
            let table = TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
            var state = try await read(table, adding: size) { state, spent in
                // A single table takes every row anyway, so the last check can afford to read it.
                guard announced > 0 || head.isSharded && state.isSharded else { return false }
                return QuotaLeases.covers(spent, of: quotas.container, used: (state.bytes, state.count))
            }
            if let commit, needsRecount(state, of: bucket, quotas.container, commit.size, ahead: commit.ahead) {
                state = try await loop.replicas.recount(table, state, waits: true)
            }
            container = (state.bytes, state.count)
            if state.bytes > 0,
                quotas.container.lacksBytes(for: wanted, with: Quota.total([container, commit?.ahead ?? (0, 0)]))
            {
                let recent = commits.recent(in: bucket.hash, now: loop.eventLoop.now).bytes
                let counted = await QuotaLeftovers.counted(in: table, state, recent: recent, loop)
                try quotas.container.checkBacklog(ofUnusedParts: counted.unusedParts)
                container.bytes = counted.bytes
            }
        }
        let isFresh = account.map { loop.eventLoop.now - $0.readAt < Self.accountLifetime } ?? false
        if !isFresh, !quotas.account.isEmpty || !quotas.policy.isEmpty {
            let table = TableTarget(cluster: loop.cluster, account: head.account)
            let state = try await read(table, adding: size) { state, spent in
                let sum = state.sums.first { $0.policy == quotas.policyIndex }
                return QuotaLeases.covers(spent, of: quotas.account, used: (state.bytes, state.count))
                    && QuotaLeases.covers(spent, of: quotas.policy, used: (sum?.bytes ?? 0, sum?.count ?? 0))
            }
            account = (account?.first ?? state, state, loop.eventLoop.now)
        }
        let listed = usage(container, quotas, without: [:])
        guard listed.account.bytes > 0,
            quotas.account.lacksBytes(for: wanted, with: listed.account)
                || quotas.policy.lacksBytes(for: wanted, with: listed.policy)
        else { return listed }
        let table = TableTarget(cluster: loop.cluster, account: head.account)
        let leftovers = await commits.leftovers.uncounted(in: table, loop)
        try quotas.account.checkBacklog(ofUnusedParts: leftovers.unusedParts.values.reduce(0, &+))
        try quotas.policy.checkBacklog(ofUnusedParts: leftovers.unusedParts[quotas.policyIndex] ?? 0)
        return usage(container, quotas, without: leftovers.uncounted)
    }

    /// The state of a table: from its lease if `isCovered` accepts that, and otherwise from its replicas.
    private func read(_ table: TableTarget, adding size: UInt64, isCovered: (TableState, Quota.Usage) -> Bool)
        async throws(OperationError) -> TableState
    {
        let now = loop.eventLoop.now
        if let state = commits.leases.spend(size, in: table.hash, now: now, if: isCovered) { return state }
        let stored = try await loop.replicas.read(table, acceptsMinority: loop.cluster.acceptsMinority)
        let state = await loop.replicas.withCurrentTotals(stored, of: table)
        commits.leases.note(state, of: table.hash, askedAt: now)
        return state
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

    private func usage(_ container: Quota.Usage, _ quotas: Quotas, without leftovers: [UInt8: Int64])
        -> Quotas.Usage
    {
        guard let account else { return Quotas.Usage(container: container) }
        func used(in isCounted: (_ policy: UInt8) -> Bool) -> Quota.Usage {
            func sums(_ state: TableState) -> [Quota.Usage] {
                state.sums.filter { isCounted($0.policy) }.map {
                    (max(0, $0.bytes - leftovers[$0.policy, default: 0]), $0.count)
                }
            }
            let own = Quota.total(sums(account.first) + committed.filter { isCounted($0.key) }.values)
            let reported = Quota.total(sums(account.latest))
            return (max(own.bytes, reported.bytes), max(own.count, reported.count))
        }
        return Quotas.Usage(
            container: container, account: used { _ in true }, policy: used { $0 == quotas.policyIndex })
    }
}
