import Synchronization

/// The sizes and times of an archive's transfers.
struct TransferLimits: Sendable {
    /// False for this store, whose guests must not be crowded out, and whose simulation must be deterministic.
    let isRemote: Bool
    var memory = TransferMemory.process
    /// For how long work that is under way waits for its repository.
    var maxOutage = Duration.seconds(300)
    /// A pack is sent when it has this much.
    var packBytes = 16 << 20
    /// What one transfer holds at most: four packs. It has to be at least `TransferMemory.guaranteedBytes`.
    var maxBytes = 65 << 20
    /// A backup reads at least so many chunks between two checkpoints.
    var checkpointChunks = 1024
}

/// Shares the memory for data in flight among the transfers of a process.
final class TransferMemory: Sendable {
    static let process = TransferMemory()

    /// What a transfer gets even if others have taken all, so that a target that hangs stops no other.
    static let guaranteedBytes = 18 << 20
    static let sharedBytes = 192 << 20

    private let state = Mutex<(users: Int, bytes: Int)>((0, 0))

    func join() { state.withLock { $0.users += 1 } }

    func leave(releasing bytes: Int) { state.withLock { $0 = ($0.users - 1, $0.bytes - bytes) } }

    /// - Parameter held: what the caller has already.
    func take(_ bytes: Int, besides held: Int) -> Bool {
        state.withLock { state in
            let isWithinShare = held + bytes <= Self.sharedBytes / max(1, state.users)
            guard held + bytes <= Self.guaranteedBytes || isWithinShare && state.bytes + bytes <= Self.sharedBytes
            else { return false }
            state.bytes += bytes
            return true
        }
    }

    func release(_ bytes: Int) { state.withLock { $0.bytes -= bytes } }
}
