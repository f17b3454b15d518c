import StorageWire

/// Decides when a failed proposal is repeated, because each new one leaves the heads of its tables behind. No I/O.
///
/// The layout is repeated whole, since a head's range can only shrink. Attempts 1, 2, 4, 8 and so on get a new one,
/// because the failure may be that of the old tables' devices.
struct ShardProposals {
    private var last: ShardLayout?
    private var attempts = 0

    /// The layout to propose again as the successor of `current`; `nil` if a new one is due.
    func repeatable(after current: ShardLayout) -> ShardLayout? {
        last?.version == current.version + 1 && (attempts + 1).nonzeroBitCount > 1 ? last : nil
    }

    mutating func noteAttempt(_ layout: ShardLayout) {
        attempts = last?.version == layout.version ? attempts + 1 : 1
        last = layout
    }
}
