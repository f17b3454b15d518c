import ClusterMap
import Daemon
import Diagnostics
import Faults
import HTTPClient
package import LocalNode
package import Logging
package import Membership
package import Monitoring
package import RemoteCalls
import StorageWire
import Synchronization

/// A node's part in sending alerts. See Documentation/decisions/0065-alerts-need-no-majority.md.
package final class AlertService: Sendable {
    private let identity: ClusterIdentity
    private let membership: MapService
    private let health: HealthMonitor
    private let logger: Logger
    private let store: AlertStore
    private let client = HTTPClient()
    private let decision = Mutex(AlertDecision())
    /// When each node, by number, has last polled this one.
    private let polls = Mutex<[Int: ContinuousClock.Instant]>([:])
    /// What the sender has asked this node to retry, and the outcomes, by the channel's name.
    private let retries = Mutex<[String: AlertCalls.Dispatch]>([:])
    private let retried = Mutex<[String: AlertCalls.Dispatch]>([:])
    private let startedAt = ContinuousClock.now
    private let rounds = Mutex<RepeatedWork?>(nil)

    /// The pause between two rounds.
    private static let interval = HealthCheck.round
    /// Longer than a round in which every request times out.
    private static let takeoverTime = interval * 5
    /// After a start, the cloud's checks keep problems to themselves for their grace periods.
    private static let warmUpTime = interval * 16

    /// Starts the rounds, and serves `AlertCalls`.
    package init(
        directory: ClusterDirectory, identity: ClusterIdentity, membership: MapService, calls: CallTable,
        health: HealthMonitor, logger: Logger
    ) throws {
        self.identity = identity
        self.membership = membership
        self.health = health
        self.logger = logger
        store = try AlertStore(AlertFile(directory, identity), logger: logger)
        serve(on: calls)
        let work = try RepeatedWork { [self] in
            do { try runRound() } catch {
                logger.error("Failed to check for alerts", metadata: ["error": "\(error)"])
            }
            return Self.interval
        }
        rounds.withLock { $0 = work }
    }

    /// The channels that fail.
    package var findings: [Finding] { store.state.findings }

    /// Cancels the messages that are being sent, and saves the state. It may be called again.
    package func close() {
        client.close()
        rounds.withLock { $0.take() }?.stop()
        store.close()
    }

    /// The nodes' own calls do not block, so they never wait behind those that need the cloud's database.
    private func serve(on calls: CallTable) {
        calls.serve(AlertCalls.poll, mayBlock: false) { [self] in try report(for: $0) }
        calls.serve(AlertCalls.merge, mayBlock: false) { [store] other in
            store.update { $0.merge(other) }
            return store.state
        }
        calls.serve(AlertCalls.retry, mayBlock: false) { [self] dispatch in
            retries.withLock { $0[dispatch.channel.name] = dispatch }
            rounds.withLock { $0 }?.hurry()
            return Nothing()
        }
        calls.serve(AlertCalls.store) { [store] other in
            store.update { $0.merge(other) }
            try store.save()
            return Nothing()
        }
        calls.serve(AlertCalls.test) { [self] channel in
            let outcome = attempt(AlertCalls.Dispatch(message: AlertMessage(), channel: channel))
            record(outcome)
            // `doctor` reads the file. A failure to save is logged and retried in the background.
            try? store.save()
            return AlertCalls.Delivery(failure: outcome.failure)
        }
    }

    private var sender: Int? {
        polls.withLock { $0 }.filter { $0.value.duration(to: .now) < Self.takeoverTime }.keys.min()
    }

    private func report(for poll: AlertCalls.Poll) throws -> AlertCalls.Report {
        guard !client.isClosed else { throw Fault.ending }
        polls.withLock { $0[poll.node] = .now }
        let state = store.state
        let (cloud, own) = (health.report, health.requested.results(of: [.node], .cached).own)
        return AlertCalls.Report(
            sender: sender, state: state.digest == poll.digest ? nil : state, machine: own[.node],
            cloud: cloud.findings,
            isCloudReady: cloud.cloud.map { $0.ready && startedAt.duration(to: .now) > Self.warmUpTime },
            retried: Array(retried.withLock { exchange(&$0, with: [:]) }.values))
    }

    private func runRound() throws {
        func standBy() { decision.withLock { $0 = AlertDecision() } }
        try send(Array(retries.withLock { exchange(&$0, with: [:]) }.values)) { [self] outcome in
            retried.withLock { $0[outcome.channel.name] = outcome }
        }
        guard !store.state.channels.values.isEmpty, let map = membership.map,
            let own = map.node(membership.nodeID)?.number, sender ?? own >= own
        else { return standBy() }
        let nodes = try NodeClient(identity: identity, encryption: LinkEncryption(isOn: map.encryptsLinks))
        defer { nodes.close() }
        let calls = CallClient(nodes, identity: identity)
        let poll = AlertCalls.Poll(node: own, digest: store.state.digest)
        let reports = try calls.ask(all: map.nodes, AlertCalls.poll, poll).map { try? $0.get() }
        let copies = reports.compactMap { $0?.state }
        for copy in copies { store.update { $0.merge(copy) } }
        for case let report? in reports { report.retried.forEach(record) }
        // A sender that cannot reach this node may still reach the others.
        if reports.contains(where: { $0?.sender ?? own < own }) {
            standBy()
        } else {
            let others = zip(map.nodes, reports).filter { $0.number != own && $1 != nil }.map(\.0)
            try notify(of: observe(map, reports), helpedBy: others, calls)
        }
        guard !copies.isEmpty || store.state.digest != poll.digest else { return }
        _ = try calls.ask(all: map.nodes, AlertCalls.merge, store.state)
    }

    private func observe(_ map: ClusterMap, _ reports: [AlertCalls.Report?]) -> Observation {
        var observation = Observation()
        for results in health.requested.results(of: [.cluster], .recent).own.values {
            observation.add(cluster: results, nodes: map.nodes.map(\.name))
        }
        for (node, report) in zip(map.nodes, reports) { observation.add(report, of: node.name) }
        // Without their database, the services' checks find nothing.
        let services = zip(map.nodes, reports).filter { node, report in
            !node.isAgentOnly && (node.hasCloudPort || report?.isCloudReady != nil)
        }
        let isKnown = services.isEmpty || services.contains { $0.1?.isCloudReady == true }
        observation.add([], from: .init(part: .cloud), isComplete: isKnown)
        return observation
    }

    /// The nodes take turns at a channel that fails, since the cause may be this node's own uplink.
    private func notify(of observation: Observation, helpedBy others: [MapNode], _ calls: CallClient) throws {
        let state = store.state
        decision.withLock { $0.observe(observation, state) }
        var own: [AlertCalls.Dispatch] = []
        for channel in state.channels.values {
            guard let message = decision.withLock({ $0.message(for: channel, state) }) else { continue }
            let dispatch = AlertCalls.Dispatch(message: message, channel: channel)
            if let deputy = decision.withLock({ $0.deputy(for: channel, among: others) }) {
                _ = try calls.ask(all: [deputy], AlertCalls.retry, dispatch)
            } else {
                own.append(dispatch)
            }
        }
        try send(own, then: record)
    }

    /// Each has a thread, so that a channel that hangs does not delay the others.
    private func send(_ dispatches: [AlertCalls.Dispatch], then: @escaping @Sendable (AlertCalls.Dispatch) -> Void)
        throws
    {
        var threads: [ServiceThread] = []
        defer { for thread in threads { thread.join() } }
        for one in dispatches where !client.isClosed {
            threads.append(try ServiceThread(named: "alert") { [self] in then(attempt(one)) })
        }
    }

    private func attempt(_ dispatch: AlertCalls.Dispatch) -> AlertCalls.Dispatch {
        let origin = AlertMessage.Origin(
            clusterID: identity.clusterID, node: membership.map?.node(membership.nodeID)?.name ?? membership.nodeID,
            time: WallClock.system.seconds)
        let name = dispatch.channel.name
        var outcome = dispatch
        do {
            try dispatch.channel.send(dispatch.message, from: origin, client: client)
            logger.notice(
                "Sent an alert", metadata: ["channel": "\(name)", "title": "\(dispatch.message.title(origin))"])
        } catch {
            let reason = client.isClosed ? "the node is shutting down" : "\(error)".line(maxBytes: 400)
            logger.error("Failed to send an alert", metadata: ["channel": "\(name)", "reason": "\(reason)"])
            outcome.failure = "\(reason) (on \(origin.node))"
        }
        return outcome
    }

    private func record(_ outcome: AlertCalls.Dispatch) {
        guard outcome.failure == nil || !client.isClosed else { return }
        store.update { $0.record(outcome.message, to: outcome.channel, failure: outcome.failure) }
    }
}
