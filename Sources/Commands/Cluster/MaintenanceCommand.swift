import ArgumentParser
package import ClusterMap
import Daemon
import Diagnostics
import Glibc
import JSON
import Login
import Monitoring
import Ring

/// `ringfort node maintenance`
struct MaintenanceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "maintenance",
        abstract: "Move a node's servers and roles to other nodes, or back.",
        discussion: """
            With `on`, running servers migrate live and stopped ones cold. The node hands over the database primary, \
            the virtual IP and routers' gateways. When the command has succeeded, the machine can be rebooted. With \
            `off`, its servers come back. The node keeps its devices and its data throughout.

            Run it on a node with the OpenStack services. It is safe to repeat, and the work goes on if it is interrupted.

            Examples:
              ringfort node maintenance store-2 on
              ringfort node maintenance store-2 off
            """)

    enum Mode: String, ExpressibleByArgument, CaseIterable {
        case on, off
    }

    @OptionGroup var options: RunningStoreOptions
    @Argument(help: "The name of the node.") var name: String
    @Argument(help: "on or off.") var mode: Mode
    @Option(
        help: "How long to wait, in seconds or as 15m, 2h (default: 1h; 0 does not wait).",
        transform: OptionValues.wholeSeconds)
    var timeout = 3600

    func run() throws {
        let directory = ClusterDirectory(options.data)
        let (map, local) = try options.ask { (try $0.map(), $0.node) }
        guard let node = map.nodes.first(where: { $0.name == name }) else {
            throw CommandError("there is no node \(name): `ringfort node list` shows them")
        }
        let hasServers = node.hasCloudPort
        guard try !hasServers || MemberFile.open(directory)?.cloudPort != nil else {
            throw CommandError("run this command on a node with the OpenStack services")
        }
        _ = try options.ask { try $0.setMaintenance(of: name, mode == .on, in: map) }
        if hasServers, timeout > 0 {
            try wait(for: node) { try HealthFile(directory).read(of: local) }
        }
        guard !options.json else {
            let value: JSONValue = ["node": .string(name), "maintenance": .bool(mode == .on)]
            return print(value.text)
        }
        let done = mode == .on ? "\(name) is in maintenance." : "\(name) is in service."
        print(timeout > 0 ? done : "Maintenance of \(name) is \(mode). Repeat the command without --timeout 0 to wait.")
    }

    private func wait(for node: MapNode, health: () throws -> HealthReport) throws {
        let deadline = ContinuousClock.now + .seconds(timeout)
        var (session, shown): (CloudSession?, String) = (nil, "")
        while true {
            let waitingFor: String
            do {
                let cloud = try session ?? CloudSession.signIn(openrcIn: options.data)
                session = cloud
                // A connection to the virtual IP goes silent when the address moves.
                cloud.idleTimeout = .seconds(5)
                guard let remaining = try remaining(cloud.maintenance(of: node.id), health()) else { return }
                waitingFor = remaining
            } catch let error where CloudSession.isTemporary(error) {
                // The APIs pause while the database or the virtual IP changes hands.
                waitingFor = "the APIs (\(error))"
            }
            guard ContinuousClock.now < deadline else { throw CommandError("timed out waiting for \(waitingFor)") }
            if waitingFor != shown { Terminal.say("Waiting for \(waitingFor)") }
            shown = waitingFor
            sleep(1)
        }
    }

    /// What has yet to happen; `nil` if nothing.
    private func remaining(_ progress: HostMaintenance, _ health: HealthReport) throws -> String? {
        guard progress.enabled == (mode == .on), progress.applied else { return "the compute service" }
        guard mode == .on else {
            if progress.host != nil, !progress.hostUp { return "the hypervisor of \(name) to start" }
            if progress.serversToReturn > 0 { return "\(progress.serversToReturn) server(s) to return" }
            let isDegraded = health.findings.contains { $0.check == "control-plane-degraded" }
            return isDegraded ? "all control nodes to have a current copy of the database" : nil
        }
        guard progress.servers == 0 else {
            guard progress.stuckServers.count >= min(progress.servers, HostMaintenance.maxStuckServers) else {
                return "\(progress.servers) server(s) to leave"
            }
            let stuck = progress.stuckServers.map { "\($0.name) (\($0.id)): \($0.reason)".printable }
            throw CommandError(
                "\(name) is in maintenance, but \(progress.servers) server(s) cannot leave it:\n"
                    + stuck.map { "  \($0)\n" }.joined()
                    + "Remove the cause and repeat the command, or end the maintenance with `off`.")
        }
        guard [name, "none"].contains(health.facts[.databasePrimary]) else { return nil }
        guard health.facts[.databasePrimary] == "none" || health.facts[.databaseStandbys] != "none" else {
            throw CommandError(
                "\(name) has no servers left, but no other node can take over the database: the APIs stop while it is down"
            )
        }
        return "another node to take over the database"
    }
}

extension ClusterClient {
    /// Refuses to take a control node out while another is down: its reboot would leave the cloud without a majority.
    package func setMaintenance(of name: String, _ isOn: Bool, in map: ClusterMap) throws -> ChangeResult {
        let members = map.controlMembers
        if isOn, members.count == ControlRole.maxMembers, members.contains(where: { $0.name == name }) {
            let reached = try statuses(map)
            if let down = members.first(where: { $0.name != name && reached[$0.id] == nil }) {
                throw CommandError(
                    "the control node \(down.name) is down, and the cloud needs two of its control nodes. "
                        + "Start or replace it first")
            }
        }
        return try change(.setMaintenance(name: name, isOn))
    }
}
