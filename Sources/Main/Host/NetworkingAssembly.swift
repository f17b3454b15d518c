import Access
import Addressing
import Daemon
import Glibc
import HTTPServer
import HostNetwork
import JSON
import Logging
import Messaging
import NIOCore
import NetworkAgent
import Networking
import PlatformKit

/// The networking and load balancer services and, on a hypervisor, the host's network agent.
final class NetworkingAssembly: ServiceAssembly {
    /// The name of its database file and of its schema on PostgreSQL.
    static let database = "networks"

    let services: [Service]
    let catalog = [
        CatalogEntry(type: "network", name: "neutron", path: "/networking"),
        CatalogEntry(type: "load-balancer", name: "octavia", path: "/load-balancer"),
    ]
    let tasks: [PeriodicTask]
    let healthChecks: [HealthCheck]
    /// What to do when it closes, last first.
    private let cleanups: [@Sendable () -> Void]

    private static let topic = Topic("ringfort", "network-reports")
    private static let firstProject = "admin"

    init(_ context: ServiceContext) throws {
        var cleanups: [@Sendable () -> Void] = []
        do {
            let networking = try NetworkingService(
                database: context.database(Self.database), nodeID: context.nodeID, hostName: context.host.name,
                world: context.world,
                keyManager: (context.requireService("key-manager"), context.directory.open().accessKey),
                logger: context.logger)
            let requests = WorkerPool(named: "network", threads: 4)
            cleanups += [networking.close, requests.close]
            try requests.start()
            let endpoint = Endpoint(version: "1.0") { call in
                guard call.method == "report" else { throw RemoteFailure.noSuchMethod(call.method) }
                return try networking.receive(
                    ValueDecoder.decode(
                        HostReport.self, from: call["report"], named: "report", source: .lenientRequest),
                    isInCluster: context.cluster.contains
                ).json
            }
            if context.isShared {
                let servers = try context.events.serve(Self.topic, as: context.nodeID, threads: 1, [endpoint])
                cleanups.append { for server in servers { server.close() } }
            }
            let agent = StartedAgent()
            cleanups.append(context.hypervisor.close)
            if context.hostStart.isHypervisor { Self.addAgent(agent, networking, to: context) }
            let own = try networking.startTasks(
                databases: { agent.value?.databases ?? context.host.siteDatabases }, publish: context.events.publish)
            cleanups.append { for task in own { task.stop() } }
            let watch = try [networking.balancerHostsChore(silent: context.cluster.silentNodes)].start(
                logger: context.logger)
            cleanups += watch.map { $0.stop }
            tasks = own + watch
            healthChecks = networking.healthChecks
            services = networking.services(caller: context.caller).map {
                var service = $0
                (service.workers, service.formerCaller) = (requests, context.formerCaller)
                return service
            }
        } catch {
            for cleanup in cleanups.reversed() { cleanup() }
            throw error
        }
        self.cleanups = cleanups
    }

    func close() { for cleanup in cleanups.reversed() { cleanup() } }

    /// Checks a value of `--lan` or `--external-network` against the machine and against the addresses that the cloud in
    /// `directory` uses, if there is one. Changes nothing, and works while the node runs.
    @discardableResult
    static func check(
        lan: String?, externalNetwork: String?, host: String, in directory: ClusterDirectory
    ) throws -> PublicNetwork? {
        guard let network = try PublicNetwork.check(lan: lan, externalNetwork: externalNetwork) else { return nil }
        guard let member = try MemberFile.open(directory) else { return network }
        let path = CloudAssembly.database(of: database, directory, server: member.cloudDatabase)
        guard member.cloudDatabase != nil || access(path, F_OK) == 0 else { return network }
        let networking = try NetworkingService(
            database: path, nodeID: member.node, hostName: host, logger: Logger(label: "host"))
        defer { networking.close() }
        try VolumeCommand.reportingFaults { try networking.check(network, host: host, owner: firstProject) }
        return network
    }

    /// Where a node keeps OVN's databases, logs and certificates.
    static func ovnDirectory(_ directory: ClusterDirectory) throws -> String { try directory.resolvedPath() + "/ovn" }

    static func start(_ agent: NetworkAgent, _ networking: NetworkingService, _ context: ServiceContext) throws {
        try VolumeCommand.reportingFaults {
            try agent.synchronize()
            if let network = context.host.publicNetwork {
                try networking.ensure(network, host: context.host.name, owner: firstProject)
            }
        }
    }

    static func makeAgent(_ context: ServiceContext, _ networking: NetworkingService) throws -> NetworkAgent {
        let host = context.host
        // OVN takes no host names.
        guard let address = MachineAddresses.resolve(context.address) else {
            throw CommandError("cannot resolve \(context.address)")
        }
        var configuration = AgentConfiguration(
            directory: try ovnDirectory(context.directory), nodeID: context.nodeID, hostName: host.name,
            address: address,
            tunnelAddress: host.tunnelAddress.flatMap { IPAddress($0) } ?? address)
        configuration.physicalNetworks = (host.physicalNetworks ?? "").split(separator: ",").compactMap {
            PhysicalNetwork($0)
        }
        configuration.publicNetwork = host.publicNetwork
        configuration.underlayMTU = host.underlayMtu
        (configuration.siteDatabases, configuration.isShared) = (host.siteDatabases, context.isShared)
        let cloudPort = try MemberFile.openOrCreate(context.directory).cloudPort
        configuration.openPorts = [cloudPort, context.proxy.listener.address.port].compactMap { $0 }
        let listen = context.proxy.listener.address.ipAddress
        configuration.servesOtherMachines = listen.map { !$0.hasPrefix("127.") && $0 != "::1" } ?? false
        let identity = try context.directory.open()
        // Not the authority that clients trust: whoever holds one of these certificates controls every network.
        let authority = CertificateAuthority(
            clusterKey: ClusterKey(secret: identity.accessKey.derive("ovn")), clusterID: identity.clusterID)
        var links = NetworkAgent.Links(
            report: { [events = context.events, isShared = context.isShared, cluster = context.cluster] report in
                let call = MethodCall("report", [JSONMember("report", report.stored)])
                // This node has the service too, so a broker that is down stops nothing.
                guard isShared, let answer = try? events.bus.call(topic, call, within: .seconds(3)) else {
                    return try networking.receive(report, isInCluster: cluster.contains)
                }
                return HostPlan(json: answer)
            }, identify: networking.identify, resolve: networking.resolve,
            certificates: {
                let own = try authority.issue(for: [address.description], now: Int(WallClock.system.seconds))
                return ["ca.pem": try authority.certificate(), "cert.pem": own.chain, "key.pem": own.key]
            })
        links.isInMaintenance = { context.cluster.nodesInMaintenance.contains(context.nodeID) }
        return try NetworkAgent(configuration, links: links)
    }
}
