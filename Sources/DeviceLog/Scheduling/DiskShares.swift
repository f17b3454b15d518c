/// The kinds of work that share a disk. Each yields to those before it, down to its `reserve`.
package enum DiskWork: Int, CaseIterable, Sendable {
    /// Clients' small reads and writes, and listings.
    case request
    /// Clients' large uploads and downloads.
    case transfer
    /// Replication, rebuilds, drains, expiry and row updates.
    case repair
    case compaction
    case audit

    /// Its part of the disk's time while earlier kinds want all of it.
    var reserve: Double {
        switch self {
        case .request: 1
        case .transfer: 0.4
        case .repair: 0.35
        case .compaction: 0.03
        case .audit: 0.08
        }
    }

    /// For how many nanoseconds after an operation of an earlier kind it assumes that another one follows. A client
    /// waits for each response, and a repair for other disks.
    var grace: UInt64 { self == .compaction || self == .audit ? 100_000_000 : 2_000_000 }

    /// The longest that it waits for one turn, in nanoseconds. It is well below the timeouts of its callers.
    var maximumWait: Double {
        switch self {
        case .request: 0
        case .transfer: 150e6
        case .repair: 1e9
        case .compaction, .audit: 2e9
        }
    }
}

/// Divides a disk's time among the kinds of work. No I/O; all times are nanoseconds of a monotonic clock.
///
/// The time in which several operations are in progress counts equally for each. A kind of work pays for it only while
/// an earlier kind is at work too, so idle time is free. It earns its reserve all the time, and waits while in debt.
struct DiskShares {
    private struct Account {
        var active = 0
        var credit = 0.0
        var lastEnd: UInt64?
    }

    private var accounts = [Account](repeating: Account(), count: DiskWork.allCases.count)
    private var time: UInt64 = 0

    /// For so long after an operation, a transfer or a repair is expected to go on.
    private static let gap: UInt64 = 20_000_000
    private static let maximumCredit = 20e6
    /// For so long after its last operation, a kind of work counts as using the disk.
    private static let recently: UInt64 = 250_000_000
    /// Requests that may always be in progress.
    private static let minimumRequests = 2

    mutating func begin(_ work: DiskWork, now: UInt64) {
        advance(to: now)
        accounts[work.rawValue].active += 1
    }

    mutating func end(_ work: DiskWork, now: UInt64) {
        advance(to: now)
        accounts[work.rawValue].active -= 1
        accounts[work.rawValue].lastEnd = time
    }

    /// Charges time in which a request was kept waiting without being in progress.
    mutating func charge(_ work: DiskWork, nanoseconds: UInt64) { add(-Double(nanoseconds), to: work.rawValue) }

    /// The time after which to ask again, or `nil` if an operation may begin.
    mutating func delay(_ work: DiskWork, now: UInt64) -> UInt64? {
        advance(to: now)
        let credit = accounts[work.rawValue].credit
        return credit < 0 ? UInt64(-credit) + 1 : nil
    }

    /// Whether one more request would leave a transfer or a repair less than its reserve, on a disk that serves its
    /// operations in turn. It then has to wait until one of them ends.
    mutating func isCrowded(now: UInt64) -> Bool {
        advance(to: now)
        guard accounts[DiskWork.request.rawValue].active >= Self.minimumRequests else { return false }
        let total = accounts.reduce(1) { $0 + $1.active }
        return [DiskWork.transfer, .repair].contains { work in
            let account = accounts[work.rawValue]
            // Requests would otherwise fill the disk's queue between two of its operations.
            let next = account.active == 0 && account.lastEnd.map { $0 + Self.gap > now } ?? false ? 1 : 0
            let active = account.active + next
            return active > 0 && account.credit > 0 && Double(active) / Double(total + next) < work.reserve
        }
    }

    /// Whether an earlier kind has used the disk recently. Operations should then be short.
    func isShared(_ work: DiskWork, now: UInt64) -> Bool {
        accounts[..<work.rawValue].contains { $0.active > 0 || $0.lastEnd.map { $0 + Self.recently > now } ?? false }
    }

    private mutating func advance(to now: UInt64) {
        guard now > time else { return }
        let total = Double(max(1, accounts.reduce(0) { $0 + $1.active }))
        // When the kinds before the current one have last used the disk.
        var lastUse: UInt64?
        for index in accounts.indices {
            let account = accounts[index]
            if index > 0, let work = DiskWork(rawValue: index) {
                let wantedUntil = max(time, min(now, lastUse.map { $0 + work.grace } ?? 0))
                add(Double(wantedUntil - time) * (work.reserve - Double(account.active) / total), to: index)
                add(Double(now - wantedUntil), to: index)
            }
            if let end = account.active > 0 ? now : account.lastEnd { lastUse = max(lastUse ?? 0, end) }
        }
        time = now
    }

    private mutating func add(_ amount: Double, to index: Int) {
        guard let work = DiskWork(rawValue: index) else { return }
        let floor = -work.reserve * work.maximumWait
        accounts[index].credit = min(max(accounts[index].credit + amount, floor), Self.maximumCredit)
    }
}
