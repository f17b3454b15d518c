/// Decides when Patroni's keys have expired, and who is promoted when Patroni finds nobody. It does no I/O.
///
/// etcd's v2 API expires keys by comparing the wall clocks of two machines. So they get a long lifetime, and each
/// supervisor deletes those that it has seen unchanged for too long by its own monotonic clock.
struct FailoverRules {
    typealias Instant = ContinuousClock.Instant

    /// In seconds, for Patroni's `ttl`. It covers any clock that the certificates accept.
    static let keyLifetime = 2 * 86_400
    static let expiry = Duration.seconds(16)
    /// For a primary whose machine does not respond either, which overload does not cause.
    static let earlyExpiry = Duration.seconds(5)
    /// A primary whose key has not been renewed for so long is stopped.
    static let fenceTime = Duration.seconds(13)
    /// Without a leader, before a standby is chosen. With `earlyExpiry` it is longer than `fenceTime`.
    private static let choiceDelay = Duration.seconds(10)
    /// For so long the standbys' positions must have stood still.
    private static let settlingTime = Duration.seconds(4)
    /// For a last primary whose PostgreSQL does not start.
    private static let restartTime = Duration.seconds(30)

    private var keys = DatabaseKeys()
    private var firstSeen: [String: (index: Int, at: Instant)] = [:]
    private var leaderlessSince: Instant?

    mutating func note(_ keys: DatabaseKeys, now: Instant) {
        self.keys = keys
        firstSeen = Dictionary(
            uniqueKeysWithValues: keys.entries.map { name, entry in
                (name, firstSeen[name].flatMap { $0.index == entry.index ? $0 : nil } ?? (entry.index, now))
            })
        leaderlessSince = keys.leader == nil ? leaderlessSince ?? now : nil
        let current = Dictionary(
            uniqueKeysWithValues: memberNames.compactMap { name in keys.position(of: name).map { (name, $0) } })
        if current != positions.value { positions = (current, now) }
    }

    private var positions: (value: [String: DatabaseKeys.Position], since: Instant?) = ([:], nil)

    private var memberNames: [String] {
        let prefix = DatabaseKeys.Name.member("")
        return keys.entries.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    /// For how long a key has been the same; `nil` if there is none.
    func age(of name: String, now: Instant) -> Duration? { firstSeen[name].map { now - $0.at } }

    /// The keys to delete, in order, unless they have changed since.
    func expired(now: Instant, isSilent: (_ member: String) -> Bool) -> [(name: String, index: Int)] {
        func isOlder(_ name: String, than limit: Duration) -> Bool { age(of: name, now: now) ?? .zero >= limit }
        let leader = DatabaseKeys.Name.leader
        var names = (memberNames.map(DatabaseKeys.Name.member) + [leader]).filter { isOlder($0, than: Self.expiry) }
        if let holder = keys.leader, !names.contains(leader), isOlder(leader, than: Self.earlyExpiry), isSilent(holder)
        {
            names += [DatabaseKeys.Name.member(holder), leader]
        }
        if isOlder(DatabaseKeys.Name.wanted, than: .seconds(90)) { names.append(DatabaseKeys.Name.wanted) }
        return names.compactMap { name in keys.entries[name].map { (name, $0.index) } }
    }

    /// The standby that has every acknowledged change, when the last primary is gone and has named none that takes over.
    ///
    /// Each such change is on a standby, so it takes all of them to know which.
    func choice(among members: [String], now: Instant) -> String? {
        guard let leaderlessSince, now - leaderlessSince >= Self.choiceDelay, keys.isStrict,
            let lost = keys.sync.leader, let since = positions.since, now - since >= Self.settlingTime,
            !keys.isPresent(lost) || keys.state(of: lost) == "start failed" && now - leaderlessSince >= Self.restartTime
        else { return nil }
        let others = members.filter { $0 != lost }
        let known = others.compactMap { name in positions.value[name].map { (position: $0, name: name) } }
        // A position that is no longer reported stands still too, and may be from before the last changes.
        let ages = others.compactMap { age(of: DatabaseKeys.Name.member($0), now: now) }
        guard known.count == others.count, known.count >= ControlPlan.fullSize - 1,
            ages.allSatisfy({ $0 < Self.settlingTime }),
            others.allSatisfy({ keys.entries[DatabaseKeys.Name.discard($0)] == nil })
        else { return nil }
        return known.max { $0 < $1 }?.name
    }

    /// Why a major upgrade that is being prepared must be given up. No change is acknowledged while it lasts.
    func upgradeProblem(now: Instant) -> String? {
        guard let upgrade = keys.upgrade, upgrade.stage == .preparing,
            let elapsed = age(of: DatabaseKeys.Name.upgrade, now: now)
        else { return nil }
        let silence = min(elapsed, age(of: DatabaseKeys.Name.upgradeHeartbeat, now: now) ?? elapsed)
        guard silence <= .seconds(30) else { return "the primary was lost" }
        let hasRunningStandby = memberNames.contains { $0 != upgrade.node && keys.state(of: $0) != "stopped" }
        return hasRunningStandby && elapsed > .seconds(60) ? "a standby did not stop" : nil
    }
}

/// Makes a primary give up when all standbys run but none follows it, because it can commit nothing. It does no I/O.
struct StepDown {
    /// Longer than the standbys need to follow a new primary.
    private static let delay = Duration.seconds(15)
    /// If no standby has taken over by then, it tries again itself.
    private static let maxWait = Duration.seconds(45)

    private var aloneSince, until: ContinuousClock.Instant?

    var isActive: Bool { until != nil }

    mutating func note(
        _ keys: DatabaseKeys, others: [String], isPrimaryWithoutStandby: Bool, now: ContinuousClock.Instant
    ) {
        if let end = until {
            if now >= end || keys.leader.map(others.contains) == true { until = nil }
            return
        }
        let ready = others.count { keys.position(of: $0) != nil && keys.entries[DatabaseKeys.Name.discard($0)] == nil }
        guard isPrimaryWithoutStandby, keys.isStrict, ready == ControlPlan.fullSize - 1 else { return aloneSince = nil }
        let since = aloneSince ?? now
        aloneSince = since
        if now - since >= Self.delay { (aloneSince, until) = (nil, now + Self.maxWait) }
    }
}

/// Whether this node's PostgreSQL may still be the primary. It does no I/O.
struct PrimaryLease {
    private var index: Int?
    private var validUntil: ContinuousClock.Instant?
    private var lastLook: ContinuousClock.Instant?

    mutating func note(_ keys: DatabaseKeys, own: String, now: ContinuousClock.Instant) {
        guard let entry = keys.entries[DatabaseKeys.Name.leader], entry.value == own, entry.index != index else {
            return
        }
        index = entry.index
        validUntil = now + FailoverRules.fenceTime
    }

    /// To be called every second.
    mutating func hasLapsed(isPrimary: Bool, now: ContinuousClock.Instant) -> Bool {
        defer { lastLook = now }
        // A new primary, and a supervisor that has stood still itself, need time to read the key.
        if !isPrimary || lastLook.map({ now - $0 > .seconds(5) }) ?? true {
            validUntil = max(validUntil ?? now, now + .seconds(8))
        }
        return now > validUntil ?? now
    }
}
