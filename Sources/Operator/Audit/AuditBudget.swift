import Access

/// Bounds how fast each project's deeds fill the log. A deed's record is never left out, because a flood could then
/// hide it. Instead, the project's further requests wait. Does no I/O.
struct AuditBudget {
    /// Objects have a budget of their own, so a busy bucket holds up no change of configuration.
    private struct Account: Hashable {
        let project: String
        let user: String?
        let isForObjects: Bool
    }

    /// 0: there is no limit.
    let mebibytesPerHour: Int
    /// When each account will have earned all that it has spent, in nanoseconds of uptime.
    private var paidAt: [Account: UInt64] = [:]

    private static let hour: UInt64 = 3_600_000_000_000
    /// What is earned in this time can be spent at once.
    private static let burst = hour / 4
    /// Users below this fraction of the budget do not wait for a busy colleague, so they can still revoke a key.
    private static let userFraction: UInt64 = 16
    /// Requests a second of a project without a limit, for each MiB an hour of the setting.
    private static let unlimitedRequests = 100
    /// Beyond it, only projects are tracked.
    private static let maxAccounts = 20_000

    init(mebibytesPerHour: Int) { self.mebibytesPerHour = mebibytesPerHour }

    mutating func charge(_ bytes: Int, to sender: AuditSender, isAboutObject: Bool, now: UInt64) {
        guard mebibytesPerHour > 0 else { return }
        let cost =
            UInt64(bytes) * (Self.hour >> 20) / UInt64(isAboutObject ? rate(forObjectsOf: sender) : mebibytesPerHour)
        let (project, user) = Self.accounts(of: sender, isAboutObject)
        paidAt[project] = max(paidAt[project] ?? 0, now) + cost
        guard paidAt[user] != nil || paidAt.count < Self.maxAccounts else { return }
        paidAt[user] = min(max(paidAt[user] ?? 0, now) + cost * Self.userFraction, now + 2 * Self.burst)
    }

    /// In MiB an hour. It allows for a record of 1 KiB for each request that the project may send, so it only slows
    /// requests that make many records.
    private func rate(forObjectsOf sender: AuditSender) -> Int {
        let requests = sender.requestLimit.map { min($0, 1 << 30) } ?? mebibytesPerHour * Self.unlimitedRequests
        return mebibytesPerHour + requests * 3600 / 1024
    }

    /// In nanoseconds; 0 if the sender can go on.
    func delay(for sender: AuditSender, isAboutObject: Bool, now: UInt64) -> UInt64 {
        func excess(_ account: Account, bursts: UInt64) -> UInt64 {
            let limit = now + bursts * Self.burst
            return max(paidAt[account] ?? 0, limit) - limit
        }
        let (project, user) = Self.accounts(of: sender, isAboutObject)
        // At twice the burst everybody waits, or a project could flood the log through many users.
        return max(min(excess(project, bursts: 1), excess(user, bursts: 1)), excess(project, bursts: 2))
    }

    mutating func forgetPaidAccounts(now: UInt64) { paidAt = paidAt.filter { $0.value > now } }

    private static func accounts(of sender: AuditSender, _ isForObjects: Bool) -> (project: Account, user: Account) {
        (
            Account(project: sender.project, user: nil, isForObjects: isForObjects),
            Account(project: sender.project, user: sender.user, isForObjects: isForObjects)
        )
    }
}
