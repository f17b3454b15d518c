/// Decides when a control node's role moves to another zone, and when it moves back. It does no I/O.
package struct ZoneSpreading: Sendable {
    /// For so long all members must have worked.
    private static let settlingTime = Duration.seconds(60)
    /// A new member that has no copy of the database by then gives the role back.
    private static let maxCopyTime = Duration.seconds(600)
    private static let maxAttempts = 10

    private var completeSince: ContinuousClock.Instant?
    private var last: (from: String, to: String, at: ContinuousClock.Instant)?
    /// The nodes that have given the role back.
    private var unsuitable: Set<String> = []

    package init() {}

    /// - Parameter move: takes the names of two nodes, and throws if that move is refused.
    package mutating func advance(
        _ report: ControlReport, possible: [(from: String, to: String)], now: ContinuousClock.Instant,
        move: (_ from: String, _ to: String) throws -> Void
    ) {
        completeSince = report.isComplete ? completeSince ?? now : nil
        // An older move is from before another node was the primary, and may have succeeded meanwhile.
        if let (from, to, at) = last, now - at < Self.maxCopyTime * 2,
            report.members.contains(where: { $0.name == to && !$0.isCurrent })
        {
            guard now - at >= Self.maxCopyTime, (try? move(to, from)) != nil else { return }
            unsuitable.insert(to)
        }
        last = nil
        guard let since = completeSince, now - since >= Self.settlingTime else { return }
        completeSince = nil
        let candidates = possible.filter { !unsuitable.contains($0.to) }.prefix(Self.maxAttempts)
        last = candidates.first { (try? move($0.from, $0.to)) != nil }.map { ($0.from, $0.to, now) }
    }
}
