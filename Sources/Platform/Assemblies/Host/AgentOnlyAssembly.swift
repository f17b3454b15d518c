import Diagnostics
import NIOCore
import Access
import BlockStorage
import ClusterMap
import ComputeHost
import Daemon
import Identity
import Logging
import Membership
import PlatformKit
import Synchronization

/// A hypervisor beyond the control nodes. It runs its host's agents and no service, and has no access to the database.
///
/// Its cloud port leads to a control node, so clients that know this node's address keep working.
final class AgentOnlyAssembly: HostAgents {
    let host: HostAssembly
    let clientSettings: ClientSettings
    private let relay: PortRelay
    private let password: String
    /// The host that the clients' files name.
    private let published = Mutex<String?>(nil)

    init(
        member: Member, proxy: ProxyAssembly, places: MemberPlaces, port: Int, hostStart: HostStart,
        password: [UInt8], health: HealthMonitor, group: any EventLoopGroup, logger: Logger, parts: Parts
    ) throws {
        try Self.forgetDatabase(in: member.directory)
        let world = World.system(clock: proxy.clock.forServices)
        host = try HostAssembly(
            member: member, proxy: proxy, address: places.host, hostStart: hostStart, services: nil, isShared: true,
            health: health, world: world, logger: logger)
        let afterRelay = parts.reserve()
        relay = try parts.start("relay") {
            do { return try PortRelay(host: places.listen, port: port, group: group) } catch {
                throw CommandError("can't listen on \(places.listen):\(port): \(error). Try another --cloud-port.")
            }
        } stop: {
            $0.close()
        }
        clientSettings = ClientSettings(places: places, proxy: proxy, directory: member.directory, port: relay.port)
        self.password = String(decoding: password, as: UTF8.self)
        try afterRelay.start("signals") {
            world.signals.subscribe(to: [.command]) { [link = host.link] in
                // If this is lost, the operation finds out within seconds.
                _ = try? link.ask(HostCalls.commandEnded, $0.id)
            }
        } stop: {
            world.signals.cancel($0)
        }
        member.share(nil)
        proxy.users.trust(DistantIdentityService(map: member.map, clusterKey: member.identity.accessKey))
        try publish()
        _ = try? findControlNode()
        try host.start(parts: afterRelay)
    }

    var hasComputeAgent: Bool { host.hasAgent }

    var chores: [Chore] {
        [
            Chore("agent-only", everySeconds: 5) { [self] _ in
                CloudMembership.record(nil, of: host.member.context)
                try publish()
            }
        ]
    }

    /// Also shows the state of the control plane here.
    var healthCheck: HealthCheck {
        let failure = Finding.problem(
            "control-unavailable", "No control node serves this hypervisor, so its servers cannot be changed",
            fix: "Run `ringfort doctor` on a control node, and check the network. Guests keep running.")
        return HealthCheck("control-link", impact: .apis, failure: failure) { [self] outcome in
            let report = try findControlNode()
            outcome.facts = report.facts.filter { $0.key != .virtualIP }
            outcome.facts[.virtualIP] = host.proxy.cloudVirtualIP
            outcome.findings = report.findings.filter { $0.check == "control-plane-degraded" }.map {
                Finding.note($0.check, $0.message, fix: $0.fix)
            }
        }
    }

    private func findControlNode() throws -> HealthReport {
        var reason = "there is none"
        for node in host.link.controlNodes {
            do {
                let health = try host.member.calls.ask(node.id, NodeHealth.call, Nothing())
                let report = try health.report
                guard let port = health.cloudPort, report.cloud?.ready == true else {
                    throw CommandError("\(node.name): \(report.cloud?.reason ?? "its services are not running")")
                }
                relay.lead(to: node.host, port: port)
                return report
            } catch { reason = "\(error)" }
        }
        throw CommandError(reason)
    }

    private func publish() throws {
        let address = clientSettings.host
        guard published.withLock({ $0 != address }) else { return }
        try clientSettings.write(password: password)
        published.withLock { $0 = address }
    }

    /// The keys are copies of those in the database.
    private static func forgetDatabase(in directory: ClusterDirectory) throws {
        var file = try MemberFile.openOrCreate(directory)
        guard !file.isAgentOnly else { return }
        try ChildProcess.run(
            ["rm", "-rf", CloudFiles.keys(directory).path, CloudFiles.secrets(directory).path], seconds: 60)
        (file.cloudDatabase, file.usesControlPlane) = (nil, true)
        try file.write(to: directory)
    }
}
