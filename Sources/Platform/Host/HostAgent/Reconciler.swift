import Hypervisor
import Logging
import PlatformKit
import ServiceAPI
import Synchronization

/// Compares this host's guests with the servers that should be here, and changes whichever is wrong.
final class Reconciler: Sendable {
    /// Between passes when the driver reports nothing, and between attempts to start one guest.
    private static let interval = Duration.seconds(15).microseconds

    private struct State {
        var lastPass: Int64 = 0
        /// When each guest was last handed to the agent.
        var attempts: [String: Int64] = [:]
        var queue = StartQueue()
    }

    private let agent: HostAgent
    private let state = Mutex(State())

    init(agent: HostAgent) { self.agent = agent }

    func runIfDue() throws {
        guard !agent.driver.isHostStopping else { return }
        let now = agent.world.now
        let hasNews = agent.hasNews.withLock { exchange(&$0, with: false) } || agent.isolation.isActive
        guard hasNews || state.withLock({ abs(now - $0.lastPass) >= Self.interval }) else { return }
        state.withLock { state in
            state.lastPass = now
            state.attempts = state.attempts.filter { abs(now - $0.value) < Self.interval }
        }
        let servers = try agent.isolation.reconnect { try agent.control.summaries(mustBeCurrent: $0) }
        var guests = try agent.driver.guests()
        let down = servers.filter { Self.needsStart($0, guests[$0.id]) }
        let waiting = state.withLock { $0.queue.waiting(among: down, at: now, isBusy: agent.isBusy) }
        agent.queuedAt.withLock { times in for id in waiting { times[id] = now } }
        if !waiting.isEmpty { agent.hasNews.withLock { $0 = true } }
        let differing = servers.filter {
            Self.differs(guests.removeValue(forKey: $0.id), from: $0) && !waiting.contains($0.id)
        }
        for id in differing.map(\.id) + guests.keys.sorted() where state.withLock({ $0.attempts[id] == nil }) {
            state.withLock { $0.attempts[id] = now }
            agent.begin(.reconcile(ServerID(id)))
        }
        agent.dropResponses(keeping: Set(servers.filter(\.hasOperation).map(\.id)))
    }

    private static func needsStart(_ server: GuestSummary, _ guest: GuestStatus?) -> Bool {
        server.isHere && !server.hasOperation && !server.isUnconfirmed && guest?.state ?? .crashed == .crashed
            && shouldRun(server.state, server.power)
    }

    private static func shouldRun(_ state: ServerState, _ power: ServerPower) -> Bool {
        [.active, .paused, .rescued].contains(state)
            || state == .resized && [.running, .paused, .crashed].contains(power)
    }

    private static func differs(_ guest: GuestStatus?, from server: GuestSummary) -> Bool {
        guard !server.hasOperation else { return false }
        guard server.isHere, !server.isUnconfirmed else { return guest != nil }
        let power = power(guest?.state)
        guard power == server.power, power != .crashed else { return true }
        guard let guest, guest.state == .running else { return server.state == .active }
        return Set(server.portIDs) != Set(guest.interfaces.map(\.portID)) || !guest.ejectedPorts.isEmpty
            || !Set(server.volumeIDs).isSubset(of: guest.disks.map(\.volumeID))
    }

    private static func power(_ state: PowerState?) -> ServerPower {
        switch state {
        case .running?: .running
        case .paused?: .paused
        case .suspended?: .suspended
        case .crashed?: .crashed
        case .shutOff?, .incoming?, .migrated?, nil: .shutDown
        }
    }

    /// Brings one guest in line with its server, or the other way round. No other command runs on it meanwhile.
    static func reconcile(_ id: String, _ agent: HostAgent) throws {
        let driver = agent.driver
        guard let server = try agent.control.assignment(of: id, for: nil) else { return try agent.strays.settle(id) }
        agent.strays.forget(id)
        guard server.place != .busy else { return }
        guard server.place != .unconfirmed else { return try confirm(server, agent) }
        guard server.place == .here else {
            guard try driver.status(of: id) != nil else { return }
            agent.logger.notice("Removing a guest that no longer belongs on this host", metadata: ["server": "\(id)"])
            return try driver.remove(id)
        }
        // The last step of a live migration to this host was skipped. If the guest has not survived, it boots below.
        if try driver.status(of: id)?.state == .incoming {
            do { try driver.finishIncoming(id) } catch HypervisorError.wrongState, HypervisorError.failed {
                try driver.remove(id)
            }
        }
        // The destination of a live migration was lost just as the guest had left. That is a crash, not a shutdown.
        if try driver.status(of: id)?.state == .migrated { try driver.remove(id) }
        let guest = try driver.status(of: id)
        let wasNotRestarted = server.power == .crashed && guest?.state == .shutOff
        // The host was lost during a resume, which had used up the saved memory.
        let wasResumed = server.state == .suspended && guest?.state == .crashed
        var failure, deviceFailure: (any Error)?
        if shouldRun(server.state, server.power) || wasResumed, guest?.state ?? .crashed == .crashed || wasNotRestarted
        {
            agent.logger.notice(
                "Restarting a guest that has crashed or whose host was restarted", metadata: ["server": "\(id)"])
            do { try driver.start(agent.control.specification(of: server)) } catch { failure = error }
        } else if server.state == .stopped, guest?.state ?? .shutOff != .shutOff {
            try driver.stop(id, grace: .zero)
        } else if let guest, guest.state == .running {
            do { try restoreDevices(of: server, in: guest, driver) } catch { deviceFailure = error }
        }
        // A start that has failed can leave the guest shut off, which must not pass for the guest's own decision.
        try agent.control.report(failure != nil ? .crashed : power(driver.status(of: id)?.state), of: server)
        if let error = failure ?? deviceFailure { throw error }
    }

    private static func confirm(_ server: GuestAssignment, _ agent: HostAgent) throws {
        guard let guest = try agent.driver.status(of: server.id), guest.state != .migrated else { return }
        let isRunning = guest.state == .running || guest.state == .paused
        let attachments = server.disks.filter { server.plugged.contains($0.volumeID) }.map(\.attachmentID)
        let ports = server.interfaces.map(\.portID).filter(server.plugged.contains)
        let isSame =
            Set(attachments) == Set(guest.disks.map(\.attachmentID))
            && Set(ports) == Set(guest.interfaces.map(\.portID))
        // A guest that is off gets its devices from the row when it starts.
        try agent.control.confirm(server, isRunning: isRunning, hasSameDevices: isSame || !isRunning)
    }

    /// Gives a running guest exactly its server's ports, and all of its disks. Attaching what it has does nothing.
    private static func restoreDevices(
        of server: GuestAssignment, in guest: GuestStatus, _ driver: any HypervisorDriver
    )
        throws
    {
        for port in guest.interfaces.map(\.portID) where !server.interfaces.contains(where: { $0.portID == port }) {
            try driver.detach(port: port, from: server.id)
        }
        for port in server.interfaces where server.plugged.contains(port.portID) {
            try driver.attach(port, to: server.id)
        }
        for disk in server.disks where server.plugged.contains(disk.volumeID) { try driver.attach(disk, to: server.id) }
    }
}
