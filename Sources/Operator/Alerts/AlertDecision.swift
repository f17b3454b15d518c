import Throttling

/// Decides what each channel has to be sent. It counts rounds, so it needs no clock.
struct AlertDecision {
    private var present: [String: Alert] = [:]
    /// In which of the last eight rounds each alert has been present, one bit for each.
    private var sightings: [String: UInt8] = [:]
    /// For how many rounds each alert that has been sent has been gone.
    private var absent: [String: Int] = [:]
    private var retries: [String: (attempts: Int, round: Int)] = [:]
    private var round = 0

    /// Of the last eight: a restart passes unreported, but a crash loop does not.
    static let roundsToRaise = 3
    /// Longer than the health checks take to run again after an outage.
    static let roundsToResolve = 5
    /// Of open alerts, in each project. Members can cause some kinds, which must not crowd out the others.
    static let maxPerCheck = 50
    private static let maxAlerts = 400
    /// In rounds.
    private static let backoff = Backoff(first: 1, limit: 20)

    mutating func observe(_ observation: Observation, _ state: AlertState) {
        round += 1
        present = observation.alerts
        sightings = sightings.mapValues { $0 << 1 }.filter { $0.value != 0 }
        for key in present.keys { sightings[key, default: 0] |= 1 }
        let gone = state.sent.values.map(\.alert).filter(observation.rulesOut)
        absent = Dictionary(gone.map { ($0.key, absent[$0.key, default: 0] + 1) }, uniquingKeysWith: max)
        retries = retries.filter { state.failures[$0.key] != nil }
    }

    /// `nil` if there is nothing to send now. A message counts as an attempt, which puts off the next if it fails.
    mutating func message(for channel: AlertChannel, _ state: AlertState) -> AlertMessage? {
        guard round >= retries[channel.id]?.round ?? 0 else { return nil }
        let open = state.alerts(sentTo: channel)
        // Only a message ends a channel's failure, so there must always be one to retry.
        let keys = Set(open.filter { $0.check != AlertState.failureCheck || $0.subject != channel.name }.map(\.key))
        var counts = Dictionary(open.map { ([$0.check, $0.project], 1) }, uniquingKeysWith: +)
        var message = AlertMessage(resolved: open.filter { absent[$0.key, default: 0] >= Self.roundsToResolve })
        let due = present.filter {
            sightings[$0.key, default: 0].nonzeroBitCount >= Self.roundsToRaise && !keys.contains($0.key)
        }
        for alert in due.sorted(by: { $0.key < $1.key }).map(\.value) {
            // The first of its kind always has room.
            let limit = open.count + message.raised.count < Self.maxAlerts ? Self.maxPerCheck : 1
            guard counts[[alert.check, alert.project], default: 0] < limit else { continue }
            counts[[alert.check, alert.project], default: 0] += 1
            message.raised.append(alert)
        }
        guard !message.isEmpty else { return nil }
        let attempts = (retries[channel.id]?.attempts ?? 0) + 1
        retries[channel.id] = (attempts, round + Self.backoff.delay(afterFailures: attempts))
        return channel.portion(of: message)
    }

    /// Which of the other nodes makes the current attempt; `nil` for this one, which makes the first.
    func deputy<Node>(for channel: AlertChannel, among others: [Node]) -> Node? {
        let turn = ((retries[channel.id]?.attempts ?? 1) - 1) % (others.count + 1)
        return turn == 0 ? nil : others[turn - 1]
    }
}
