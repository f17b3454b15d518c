import PlatformKit

/// What a node that may hold the virtual IP tells the others every second.
package struct AddressReport: StoredValue {
    /// The ids of those that have responded to it in the last seconds.
    package var reached: [String] = []
    /// Those of them that have the address, and itself if it does.
    package var holders: [String] = []
    /// Whether its APIs work, and whether keepalived can run there.
    package var isServing = false, canHold = false

    package init() {}
}

/// Decides whether a node may take part in VRRP, which by itself gives the address to every node that hears no other.
/// It does no I/O.
package struct AddressRules: Sendable {
    package enum Obstacle: Equatable, Sendable {
        /// It has not heard the others yet, and they may not know of it.
        case starting
        case noMajority
        /// Another node serves while this one does not, or reaches more nodes.
        case betterNode
        /// Both have had the address, so they do not hear each other's VRRP.
        case rival
        /// It is alone in its cloud, and a machine outside it announces the address.
        case otherCloud
    }

    private static let startTime = Duration.seconds(3)
    /// Longer than reports differ after one event.
    private static let gracePeriod = Duration.seconds(5)
    /// Longer than a failover in the other cloud. A node that has just left this one counts as such for as long.
    private static let otherCloudTimeout = Duration.seconds(10)

    private var startedAt, outrankedSince, conflictSince, otherCloudHeardAt: ContinuousClock.Instant?
    private var rival: String?

    package init() {}

    /// - Parameters:
    ///   - candidates: how many nodes may hold the address, with this one.
    ///   - others: the reports of those in `own.reached`. A node that is starting has none.
    ///   - hearsVRRP: whether another node's VRRP message has arrived since the last call.
    package mutating func obstacle(
        for id: String, _ own: AddressReport, others: [String: AddressReport], candidates: Int, hearsVRRP: Bool,
        now: ContinuousClock.Instant
    ) -> Obstacle? {
        // Of two, the first can serve alone.
        func hasMajority(_ report: AddressReport) -> Bool {
            candidates < 3 || 2 * (report.reached.count + 1) > candidates
        }
        func rank(_ report: AddressReport) -> (Int, Int) { (report.isServing ? 1 : 0, report.reached.count) }
        let started = startedAt ?? (candidates == 1 ? now - Self.startTime : now)
        startedAt = started
        let isOutranked = others.values.contains { $0.canHold && hasMajority($0) && rank($0) > rank(own) }
        outrankedSince = isOutranked ? outrankedSince ?? now : nil
        let holders = Self.holders(own, others: others)
        let first = holders.contains(id) ? holders.min().flatMap { $0 == id ? nil : $0 } : nil
        conflictSince = first == nil ? nil : conflictSince ?? now
        if let conflictSince, now - conflictSince >= Self.gracePeriod { rival = first }
        if let known = rival, hearsVRRP || !holders.contains(known) { rival = nil }
        otherCloudHeardAt = candidates > 1 ? nil : hearsVRRP ? now : otherCloudHeardAt
        if let otherCloudHeardAt, now - otherCloudHeardAt < Self.otherCloudTimeout { return .otherCloud }
        // A node that has crashed and started again keeps the address.
        guard now - started >= Self.startTime else { return own.holders.contains(id) ? nil : .starting }
        guard hasMajority(own) else { return .noMajority }
        if let outrankedSince, now - outrankedSince >= Self.gracePeriod { return .betterNode }
        return rival == nil ? nil : .rival
    }

    /// Also those that only the others reach.
    package static func holders(_ own: AddressReport, others: [String: AddressReport]) -> Set<String> {
        Set(own.holders + others.values.flatMap(\.holders))
    }
}
