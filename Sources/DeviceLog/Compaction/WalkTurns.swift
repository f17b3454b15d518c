/// Shares the compaction thread between a long walk and compaction. On a large device, a walk can take longer than
/// clients need to fill the headroom.
final class WalkTurns {
    private static let turn = Duration.seconds(1)

    private let gauge: PressureGauge
    private let compact: (_ until: ContinuousClock.Instant) -> Void
    private var turnEnd = ContinuousClock.now + WalkTurns.turn

    init(_ gauge: PressureGauge, compact: @escaping (_ until: ContinuousClock.Instant) -> Void) {
        self.gauge = gauge
        self.compact = compact
    }

    /// Call it between two steps of the walk. It rests for clients, or compacts if the device is nearly full. Blocks.
    func giveWay() {
        gauge.pace()
        guard ContinuousClock.now >= turnEnd else { return }
        if gauge.pressure > .none { compact(.now + Self.turn) }
        turnEnd = .now + Self.turn
    }
}
