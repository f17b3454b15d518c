import JSON
import Glibc
import Logging
import PlatformKit
import SQL
import Synchronization

/// Follows the keys in etcd on a control node: expires them, chooses a primary where Patroni cannot, stops a primary that
/// has lost its key, and restarts engines that hang. Decision 63 has the reasons.
final class DatabaseGuard: Sendable {
    private struct State {
        var latest: (keys: DatabaseKeys, at: ContinuousClock.Instant)?
        var rules = FailoverRules()
        var lease = PrimaryLease()
        var stepDown = StepDown()
        var etcd = HangWatch(limit: .seconds(15))
        /// The last write of this node's Patroni, or when it last had an excuse for making none.
        var patroni: (process: pid_t?, index: Int?, at: ContinuousClock.Instant) = (nil, nil, .now)
        var serverSilentSince: ContinuousClock.Instant?
    }

    /// Others have taken over long before, so this only has to be safe under overload.
    private static let maxPatroniSilence = Duration.seconds(60)
    private static let maxServerSilence = Duration.seconds(20)

    let client: KeyClient
    private let directory: ControlDirectory
    private let server: PostgreSQLProcesses
    private let etcd, patroni: EngineProcess
    let logger: Logger
    private let state = Mutex(State())

    init(_ directory: ControlDirectory, client: KeyClient, etcd: EngineProcess, patroni: EngineProcess, logger: Logger)
    {
        self.directory = directory
        self.client = client
        server = PostgreSQLProcesses(directory: directory)
        (self.etcd, self.patroni) = (etcd, patroni)
        self.logger = logger
    }

    /// `nil` unless a majority has confirmed them in the last seconds.
    var keys: DatabaseKeys? {
        state.withLock { $0.latest.flatMap { $0.at.duration(to: .now) < .seconds(5) ? $0.keys : nil } }
    }

    /// Whether a majority responds, or did in the last seconds. It does not rely on `watchKeys`.
    func probeMajority() -> Bool {
        if let keys = try? client.read().keys { state.withLock { $0.latest = (keys, .now) } }
        return keys != nil
    }

    /// The standby that may be promoted although Patroni has not named it.
    func choice(_ plan: ControlPlan) -> String? {
        state.withLock { $0.rules.choice(among: plan.members.map(\.engineName), now: .now) }
    }

    /// To be called every second.
    func watchKeys(as own: ControlMember, _ plan: ControlPlan) throws {
        let read = try? client.read()
        let now = ContinuousClock.now
        let (etcdID, patroniID) = (etcd.id, patroni.id)
        let etcdResponds = read?.from == own || client.responds(own)
        let (rules, isEtcdHung, isPatroniHung) = state.withLock { state in
            if let keys = read?.keys {
                if let last = state.latest?.keys { logChanges(from: last, to: keys, plan) }
                state.latest = (keys, now)
                state.rules.note(keys, now: now)
                state.lease.note(keys, own: own.engineName, now: now)
            }
            let index = read?.keys.entries[DatabaseKeys.Name.member(own.engineName)]?.index ?? state.patroni.index
            if read?.from != own || patroniID != state.patroni.process || index != state.patroni.index {
                state.patroni = (patroniID, index, now)
            }
            return (
                state.rules, state.etcd.isHung(etcdID, responds: etcdResponds),
                now - state.patroni.at > Self.maxPatroniSilence
            )
        }
        if isEtcdHung, let etcdID { restart("etcd") { kill(etcdID, SIGKILL) } }
        if isPatroniHung, let patroniID {
            restart("Patroni") {
                kill(patroniID, SIGKILL)
                server.kill()
            }
        }
        guard let keys = read?.keys else { return }
        let expired = rules.expired(now: now) { name in
            plan.member(name).map { $0 != own && PortProbe($0.host, port: $0.databasePort, seconds: 1) == .silent }
                ?? true
        }
        for (name, index) in expired { try client.write(name, nil, ifAt: index) }
        if let chosen = rules.choice(among: plan.members.map(\.engineName), now: now), chosen == own.engineName {
            logger.warning(
                "The last primary named no successor; promoting this node, which has every acknowledged change")
            try promote(own, keys, discarding: [keys.sync.leader].compactMap { $0 }, isForced: false)
        }
        guard var upgrade = keys.upgrade, upgrade.stage == .preparing else { return }
        if upgrade.node == own.engineName { try client.write(DatabaseKeys.Name.upgradeHeartbeat, "") }
        guard let problem = rules.upgradeProblem(now: now) else { return }
        (upgrade.stage, upgrade.problem) = (.failed, problem)
        let name = DatabaseKeys.Name.upgrade
        try client.write(name, upgrade.stored.text, ifAt: keys.entries[name]?.index)
    }

    /// Whether Patroni must stay stopped, so that a standby takes over from this primary. To be called every second.
    func stepsDown(_ own: ControlMember, _ plan: ControlPlan, _ status: DatabaseWatch.Status?) -> Bool {
        let (keys, others) = (keys, plan.members.filter { $0 != own }.map(\.engineName))
        let isAlone = status?.primary == own && status?.standbys.isEmpty == true
        return state.withLock { state in
            let wasActive = state.stepDown.isActive
            state.stepDown.note(keys ?? DatabaseKeys(), others: others, isPrimaryWithoutStandby: isAlone, now: .now)
            if state.stepDown.isActive, !wasActive {
                logger.error("No standby reaches this node's PostgreSQL; letting another node become the primary")
            }
            return state.stepDown.isActive
        }
    }

    /// Lets Patroni promote one member and no other.
    ///
    /// - Parameter discarding: members whose log may have gone another way under the number of the new timeline. Patroni
    ///   would not notice that, so they set their copies aside.
    func promote(_ member: ControlMember, _ keys: DatabaseKeys, discarding: [String], isForced: Bool) throws {
        for name in discarding {
            try client.write(DatabaseKeys.Name.discard(name), isForced ? DatabaseKeys.forced : "")
        }
        try client.write(DatabaseKeys.Name.discard(member.engineName), nil)
        let name = DatabaseKeys.Name.sync
        guard
            try !client.write(name, DatabaseKeys.syncValue(naming: member.engineName), ifAt: keys.entries[name]?.index)
        else { return }
        for name in discarding where keys.entries[DatabaseKeys.Name.discard(name)] == nil {
            try client.write(DatabaseKeys.Name.discard(name), nil)
        }
        throw ControlError("another node has become the primary meanwhile")
    }

    /// To be called every second. It never waits for the network.
    func fenceIfNeeded(isActive: Bool) {
        let isPrimary = isActive && server.isPrimary
        guard state.withLock({ $0.lease.hasLapsed(isPrimary: isPrimary, now: .now) }) else { return }
        logger.error("Patroni has not renewed the leader key in time; stopping this node's PostgreSQL")
        server.kill()
    }

    /// - Parameter canCommit: whether it is the primary, and has the standby that commits may wait for.
    func watchServer(of own: ControlMember, canCommit: Bool) {
        let began = ContinuousClock.now
        let responds =
            server.postmaster == nil || Database.responds(at: directory.serverURL(own), writes: canCommit, seconds: 5)
        let isHung = state.withLock { state in
            state.serverSilentSince = responds ? nil : state.serverSilentSince ?? began
            guard let since = state.serverSilentSince, since.duration(to: .now) > Self.maxServerSilence else {
                return false
            }
            state.serverSilentSince = nil
            return true
        }
        if isHung { restart("PostgreSQL", server.kill) }
    }

    private func logChanges(from old: DatabaseKeys, to new: DatabaseKeys, _ plan: ControlPlan) {
        if old.leader != new.leader {
            logger.notice(
                "The database's primary has changed", metadata: ["node": "\(plan.member(new.leader)?.name ?? "none")"])
        }
        guard let upgrade = new.upgrade, upgrade.stage != old.upgrade?.stage else { return }
        var details: Logger.Metadata = ["version": "\(upgrade.version)", "stage": "\(upgrade.stage)"]
        details["reason"] = upgrade.problem.map { "\($0)" }
        logger.notice("The upgrade of PostgreSQL has reached another stage", metadata: details)
    }

    private func restart(_ name: String, _ kill: () -> Void) {
        DaemonRestarts.note(name, logger: logger)
        kill()
    }
}
