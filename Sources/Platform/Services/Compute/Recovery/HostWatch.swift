import PlatformKit

/// Decides which hosts one node votes to declare lost. It does no I/O; times are in microseconds.
struct HostWatch {
    /// A host whose last heartbeat is older is probed.
    static let probeAge = 10 * Moment.second
    /// By then a host that is only cut off has taken its guests off the network.
    static let voteAge = 20 * Moment.second
    /// For so long it must have ignored every probe.
    private static let minSilence = 4 * Moment.second
    /// A longer time between two passes means that the database, or this node, was away.
    private static let maxGap = 8 * Moment.second
    /// Longer than a failover of the database.
    private static let longOutage = 60 * Moment.second
    /// After a long outage, the hosts that are not back yet get so long to boot.
    static let bootTime = 180 * Moment.second

    private var lastPass: Int64?
    /// When this node started, or a long outage ended.
    private var returnedAt: Int64 = 0
    private var silentSince: [String: Int64] = [:]

    /// More hosts than this that go silent together indicate a fault of the network.
    static func maxLosses(among hostCount: Int) -> Int { max(1, hostCount / 3) }

    /// - Parameter silent: the hosts that have just ignored a probe, and are not lost yet.
    mutating func votes(silent: [Host], among hostCount: Int, now: Int64) -> [Host] {
        let gap = lastPass.map { abs(now - $0) } ?? .max
        lastPass = now
        if gap > Self.longOutage { returnedAt = now }
        let known = gap > Self.maxGap ? [:] : silentSince
        silentSince = Dictionary(silent.map { ($0.name, known[$0.name] ?? now) }) { first, _ in first }
        guard silent.count <= Self.maxLosses(among: hostCount) else { return [] }
        return silent.filter { host in
            host.silence(at: now) >= Self.voteAge && now - (silentSince[host.name] ?? now) >= Self.minSilence
                && (host.updatedAt > returnedAt || now - returnedAt >= Self.bootTime)
        }
    }
}
