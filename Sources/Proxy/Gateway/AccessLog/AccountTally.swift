import Daemon
import Synchronization

/// Counts the successful requests of each account for billing, once it is started.
package final class AccountTally: Sendable {
    package struct Counts: Sendable {
        package var reads = 0, writes = 0, receivedBytes = 0, sentBytes = 0
    }

    /// On each event loop. Further accounts are not counted until the counts are collected.
    private static let maxAccounts = 100_000

    private let isCounting = Atomic(false)
    private let counts = PerLoop<[[UInt8]: Counts]> { [:] }

    package func start() { isCounting.store(true, ordering: .relaxed) }

    func count(_ account: [UInt8], isRead: Bool, receivedBytes: UInt64, sentBytes: UInt64) {
        guard isCounting.load(ordering: .relaxed) else { return }
        let request = Counts(
            reads: isRead ? 1 : 0, writes: isRead ? 0 : 1, receivedBytes: Int(clamping: receivedBytes),
            sentBytes: Int(clamping: sentBytes))
        counts.withValue { counts in
            guard counts.count < Self.maxAccounts || counts[account] != nil else { return }
            counts[account, default: Counts()].add(request)
        }
    }

    /// Hands the counts since the last call to `record`. They are kept if it throws.
    package func collect(_ record: ([[UInt8]: Counts]) throws -> Void) rethrows {
        var parts: [[[UInt8]: Counts]] = []
        counts.withEach { counts in
            parts.append(counts)
            counts = [:]
        }
        var taken: [[UInt8]: Counts] = [:]
        for (account, part) in parts.joined() { taken[account, default: Counts()].add(part) }
        guard !taken.isEmpty else { return }
        do { try record(taken) } catch {
            counts.withValue { for (account, old) in taken { $0[account, default: Counts()].add(old) } }
            throw error
        }
    }
}

extension AccountTally.Counts {
    fileprivate mutating func add(_ other: Self) {
        reads &+= other.reads
        writes &+= other.writes
        receivedBytes &+= other.receivedBytes
        sentBytes &+= other.sentBytes
    }
}
