import Ring

/// Decides how far a batch that a full store has refused may go into the store's reserve.
///
/// A guest must be able to boot and to trim, but one that only keeps writing must not take the reserve from the others.
struct ReserveBudget: Sendable {
    enum Purpose {
        case write
        /// A trim is in the batch or waits behind it.
        case trim
        /// Compaction, which frees more than it writes.
        case relocation
    }

    private let bytes: Int
    private var forWrites: Int
    private var forTrims: Int
    private var batchesSinceRefusal = Self.batchesToRefill

    /// Devices fill at different times, so one stored batch does not show that the store has room again.
    private static let batchesToRefill = 1024

    init(bytes: Int) {
        self.bytes = bytes
        forWrites = bytes
        forTrims = bytes
    }

    /// Whether the store has lately been full.
    var isInUse: Bool { batchesSinceRefusal < Self.batchesToRefill }

    /// The access for the next attempt at a batch with `size` bytes of data, or `nil` if it has to wait for room.
    mutating func raise(_ access: ReserveAccess, size: Int, for purpose: Purpose) -> ReserveAccess? {
        batchesSinceRefusal = 0
        guard bytes > 0, access != .essential else { return nil }
        if size == 0 || purpose == .relocation { return .essential }
        if access == .none, size <= forWrites {
            forWrites -= size
            return .limited
        }
        guard purpose == .trim, size <= forTrims else { return nil }
        forTrims -= size
        return .essential
    }

    mutating func noteStored() {
        guard isInUse else { return }
        batchesSinceRefusal += 1
        if !isInUse { (forWrites, forTrims) = (bytes, bytes) }
    }
}
