import Hypervisor
import JSON
import Logging
import PlatformKit
import SQL
import Synchronization

/// Compares this host's guests with the servers that should be here. Servers with an operation are left to it.
final class Reconciler: Sendable {
    /// Seconds between passes when the driver reports nothing, and between attempts to start one guest.
    private static let interval = 15 * Timestamp.second

    private struct State {
        var lastPass: Int64 = 0
        var passes = 0
        /// When each guest was last handed to the agent.
        var attempts: [String: Int64] = [:]
    }

    private let agent: Agent
    private let state = Mutex(State())

    init(agent: Agent) { self.agent = agent }

    func runIfDue() throws {
        guard !agent.driver.isHostStopping else { return }
        let (now, context) = (agent.context.world.now, agent.context)
        let hasNews = agent.hasNews.withLock { news in
            defer { news = false }
            return news
        }
        guard hasNews || state.withLock({ abs(now - $0.lastPass) >= Self.interval }) else { return }
        state.withLock { state in
            state.lastPass = now
            state.attempts = state.attempts.filter { abs(now - $0.value) < Self.interval }
        }
        let select = """
            SELECT \(NetworkCache.columns), disks, host, vm_state, power_state FROM server
            WHERE deleted_at IS NULL AND (host = ?1 OR other_host = ?1)
            """
        let rows = try context.read { try $0.rows(select, [.text(agent.name)]) }
        var guests = try agent.driver.guests()
        var differing: [String] = []
        for row in rows {
            let id = row.text("id") ?? ""
            let guest = guests.removeValue(forKey: id)
            guard row.text("last_job_id") == nil else { continue }
            let hasOtherDevices =
                try guest.map { try $0.state == .running && Self.devicesDiffer($0, from: row) } ?? false
            let power = Self.power(guest?.state)
            let isExpected =
                power == row.number("power_state") && power != Server.Power.crashed && !hasOtherDevices
                && (row.text("vm_state") != "active" || power == Server.Power.running)
            if row.text("host") == agent.name ? !isExpected : guest != nil { differing.append(id) }
        }
        for id in differing + guests.keys where state.withLock({ $0.attempts[id] == nil }) {
            state.withLock { $0.attempts[id] = now }
            agent.begin(AgentCommand(.reconcile, server: id))
        }
        agent.dropResponses(keeping: Set(rows.filter { $0.text("last_job_id") != nil }.compactMap { $0.text("id") }))
        let refreshes = state.withLock { state in
            state.passes += hasNews ? 0 : 1
            return !hasNews && state.passes % 4 == 0
        }
        if refreshes { try NetworkCache(context: context).refresh(rows) }
    }

    /// Whether the guest has a port that its server has not, or lacks one of the server's ports or disks.
    private static func devicesDiffer(_ guest: GuestStatus, from server: SQLRow) throws -> Bool {
        let ports = try (server.json("interfaces").array ?? []).map { $0.field("port_id") }
        let volumes = try (server.json("disks").array ?? []).filter { $0.field("state") == "attached" }
            .map { $0.field("volume_id") }
        return Set(ports) != Set(guest.interfaces.map(\.portID)) || !guest.ejectedPorts.isEmpty
            || !Set(volumes).isSubset(of: guest.disks.map(\.volumeID))
    }

    /// Gives a running guest exactly its server's ports, and all of its disks. Attaching what it has does nothing.
    private static func restoreDevices(of server: Server, in guest: GuestStatus, _ agent: Agent) throws {
        let plan = GuestPlan(context: agent.context, server: server)
        for port in guest.interfaces.map(\.portID) where !server.portIDs.contains(port) {
            try agent.driver.detach(port: port, from: server.id)
        }
        for interface in server.interfaces where interface.isInGuest {
            try agent.driver.attach(plan.guestInterface(interface), to: server.id)
        }
        for disk in server.disks where disk.isInGuest { try agent.driver.attach(plan.guestDisk(disk), to: server.id) }
    }

    private static func power(_ state: PowerState?) -> Int {
        switch state {
        case .running?: Server.Power.running
        case .paused?: Server.Power.paused
        case .suspended?: Server.Power.suspended
        case .crashed?: Server.Power.crashed
        case .shutOff?, .incoming?, .migrated?, nil: Server.Power.shutDown
        }
    }

    /// Brings one guest in line with its server, or the other way round. No other command runs on it meanwhile.
    static func reconcile(_ id: String, _ agent: Agent) throws {
        let (context, driver) = (agent.context, agent.driver)
        let found = try context.read { try Server.find(id, in: $0) }
        if let found, found.lastJobID != nil, [found.host, found.otherHost].contains(agent.name) { return }
        guard let server = found, server.deletedAt == nil, server.host == agent.name else {
            guard try driver.status(of: id) != nil else { return }
            context.logger.notice("Removing a guest that no longer belongs on this host", metadata: ["server": "\(id)"])
            return try driver.remove(id)
        }
        // The last step of a live migration to this host was skipped. If the guest has not survived, it boots below.
        if try driver.status(of: id)?.state == .incoming {
            do { try driver.finishIncoming(id) } catch HypervisorError.wrongState, HypervisorError.failed {
                try driver.remove(id)
            }
        }
        var guest = try driver.status(of: id)
        let wasOn = [Server.Power.running, Server.Power.paused, Server.Power.crashed].contains(server.powerState)
        let shouldRun = [.active, .paused, .rescued].contains(server.vmState) || server.vmState == .resized && wasOn
        var failure, deviceFailure: (any Error)?
        let wasNotRestarted = server.powerState == Server.Power.crashed && guest?.state == .shutOff
        if shouldRun, guest?.state ?? .crashed == .crashed || wasNotRestarted {
            context.logger.notice(
                "Restarting a guest that has crashed or whose host was restarted", metadata: ["server": "\(id)"])
            do { try driver.start(GuestPlan(context: context, server: server).specification()) } catch {
                failure = error
            }
        } else if server.vmState == .stopped, guest?.state ?? .shutOff != .shutOff {
            try driver.stop(id, grace: .zero)
        } else if let guest, guest.state == .running {
            do { try restoreDevices(of: server, in: guest, agent) } catch { deviceFailure = error }
        }
        guest = try driver.status(of: id)
        // A start that has failed can leave the guest shut off, which must not pass for the guest's own decision.
        try record(failure != nil ? Server.Power.crashed : power(guest?.state), of: server, context)
        if let error = failure ?? deviceFailure { throw error }
    }

    private static func record(_ power: Int, of seen: Server, _ context: Context) throws {
        let states: [Int: Server.State] = [
            Server.Power.running: .active, Server.Power.paused: .paused, Server.Power.shutDown: .stopped,
            Server.Power.suspended: .suspended,
        ]
        try context.write { change in
            guard var server = try Server.find(seen.id, in: change.rows), server.updatedAt == seen.updatedAt else {
                return
            }
            if [.active, .paused, .suspended].contains(server.vmState) {
                server.vmState = states[power] ?? server.vmState
            }
            guard (power, server.vmState) != (seen.powerState, seen.vmState) else { return }
            server.powerState = power
            try change.save(
                &server, event: server.vmState == .stopped && seen.vmState != .stopped ? "power_off.end" : "update")
        }
    }
}
