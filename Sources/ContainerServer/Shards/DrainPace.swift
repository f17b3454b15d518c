import NIOCore

/// How fast a device empties a replaced table. Each row costs a record, and only that table's devices write them. No I/O.
struct DrainPace {
    /// The rows that clients write in a second, on the whole node.
    var clientRate: Int64
    var devices: Int
    /// The live rows that the table still has.
    var rows: Int64
    /// Until the device should have no fenced rows any more.
    var timeLeft: TimeAmount

    static let pageRows = 100
    private static let busyRate: Int64 = 200
    /// A device evicts one row for so many that clients write to the average device.
    private static let clientRowsPerEviction: Int64 = 4
    /// After a rest, the pace is decided again.
    private static let maxRest = TimeAmount.seconds(2)

    /// The time to wait after a page of `pageRows`; `nil` for full speed.
    var rest: TimeAmount? {
        guard clientRate >= Self.busyRate, timeLeft > .zero else { return nil }
        let clientRows = Int64(Self.pageRows * devices) * Self.clientRowsPerEviction
        let forClients = TimeAmount.microseconds(clientRows * 1_000_000 / clientRate)
        let forDeadline = TimeAmount.nanoseconds(timeLeft.nanoseconds / max(1, rows / Int64(Self.pageRows)))
        return min(forClients, forDeadline, Self.maxRest)
    }
}
