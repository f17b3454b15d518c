import Synchronization

/// Bounds the transfers that limits keep slow. Each holds about 1 MiB of the node's buffer memory, and is never evicted.
final class PacedTransfers: Sendable {
    private let counts = Mutex<(total: Int, byAccount: [[UInt8]: Int])>((0, [:]))
    private let maxTotal, maxPerAccount: Int

    /// A transfer with this many bytes a second is like one without a limit.
    private static let fastRate = 1 << 20

    init(bufferBytes: Int) {
        maxTotal = (bufferBytes >> 20) / 2
        maxPerAccount = maxTotal / 4
    }

    /// Returns whether there is room. Then `end` has to follow.
    func begin(in account: [UInt8], rate: Int) -> Bool {
        counts.withLock { counts in
            let own = counts.byAccount[account, default: 0] + 1
            guard rate / own >= Self.fastRate || own <= maxPerAccount && counts.total < maxTotal else { return false }
            counts.byAccount[account] = own
            counts.total += 1
            return true
        }
    }

    func end(in account: [UInt8]) {
        counts.withLock { counts in
            let own = counts.byAccount[account, default: 1] - 1
            counts.byAccount[account] = own == 0 ? nil : own
            counts.total -= 1
        }
    }
}
