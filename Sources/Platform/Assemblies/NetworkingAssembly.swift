package import CloudBackups
import Daemon
import Glibc
import HAProxy
import HostNetwork
import Logging
import NetworkAgent
import Networking
package import PlatformKit
import ServiceAPI
import Synchronization

/// The networking and load balancer services.
package final class NetworkingAssembly: ServiceAssembly {
    package static let name = "networking"
    /// The name of its database file and of its schema on PostgreSQL.
    static let database = "networks"

    package let services: [Service]
    package let catalog = [
        ServiceEndpoint(type: "network", name: "neutron", path: "/networking"),
        ServiceEndpoint(type: "load-balancer", name: "octavia", path: "/load-balancer"),
    ]
    package let tasks: [PeriodicTask]
    package let healthChecks: [HealthCheck]
    package let holdings: ProjectHoldings
    let networking: NetworkingService

    private static let firstProject = "admin"

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        [tables.database(database, NetworkingService.tables.keeping(NetworkingService.revocations))]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let networking = try parts.start("service") {
            try NetworkingService(
                database: context.database(Self.database), nodeID: context.nodeID, hostName: context.hostName,
                world: context.world,
                keyManager: (context.requireService("key-manager"), context.directory.open().accessKey),
                logger: context.logger)
        } stop: {
            $0.close()
        }
        let requests = try parts.start("requests", pool: WorkerPool(named: "network", threads: 4))
        let alive = Self.serveHosts(networking, context)
        let machine = try context.require(HostAssembly.self)
        let own = try parts.startTasks {
            try networking.startTasks(
                databases: { machine.databases }, publish: context.events.publish)
        }
        let watch =
            [networking.balancerHostsChore(silent: context.cluster.silentNodes)] + (context.isShared ? [alive] : [])
        tasks = try own + parts.startTasks("host watch") { try watch.start(logger: context.logger) }
        healthChecks = networking.healthChecks
        holdings = networking.holdings
        self.networking = networking
        services = networking.services(caller: context.caller).map {
            var service = $0
            service.workers = requests
            service.formerCaller = context.formerCaller
            return service
        }
    }

    package func changeMark() throws -> String { try networking.changeMark() }

    /// Returns the chore that stores the heartbeats of hosts whose reports have needed no other work.
    private static func serveHosts(_ networking: NetworkingService, _ context: ServiceContext) -> Chore {
        let (calls, cluster, nodeID) = (context.calls, context.cluster, context.nodeID)
        let alive = Mutex<Set<String>>([])
        // The own host's report always goes to the tables, because it also does what depends on time and on the map.
        calls.serve(
            HostCalls.report, revision: { $0.host.nodeID == nodeID ? nil : networking.revision },
            repeated: { request in _ = alive.withLock { $0.insert(request.host.nodeID) } },
            { try networking.receive($0.value, isInCluster: cluster.contains, controlNodes: cluster.controlNodes) })
        // Traffic is stored without a new revision, so a report that has some is never a repetition.
        calls.serve(
            HostCalls.balancers,
            revision: { $0.value.processes.values.allSatisfy(\.traffic.isEmpty) ? networking.revision : nil },
            { try networking.exchange($0.value) })
        calls.serve(HostCalls.networkCopies, revision: { _ in networking.revision }) {
            try networking.copies(for: $0.host.name, known: $0.value)
        }
        calls.serve(HostCalls.identify) { try networking.identify($0.value) }
        calls.serve(HostCalls.resolve) {
            try networking.resolve($0.value.name, on: $0.value.network, from: $0.value.guest)
        }
        calls.serve(HostCalls.ensurePublic) {
            try networking.ensure($0.value, host: $0.host.name, owner: firstProject)
            return Nothing()
        }
        calls.serve(HostCalls.bind) {
            let port = try networking.bind($0.value.server, to: $0.value.detail ?? "")
            return HostCalls.BoundPort(id: port.id, mac: port.mac, mtu: port.mtu)
        }
        return Chore("network-heartbeats", everySeconds: 10) { _ in
            let nodes = alive.withLock { exchange(&$0, with: []) }
            if !nodes.isEmpty { try networking.noteAlive(nodes: nodes.sorted()) }
        }
    }

    /// Checks a value of `--lan` or `--external-network` against the machine and against the addresses that the cloud in
    /// `directory` uses, if there is one. Changes nothing, and works while the node runs.
    @discardableResult
    static func check(
        lan: String?, externalNetwork: String?, host: String, in directory: ClusterDirectory
    ) throws -> PublicNetwork? {
        guard let network = try PublicNetwork.check(lan: lan, externalNetwork: externalNetwork) else { return nil }
        guard let member = try MemberFile.open(directory) else { return network }
        let path = CloudFiles.database(of: database, directory, server: member.cloudDatabase)
        guard member.cloudDatabase != nil || access(path, F_OK) == 0 else { return network }
        let networking = try NetworkingService(
            database: path, nodeID: member.node, hostName: host, logger: Logger(label: "host"))
        defer { networking.close() }
        try CommandError.reportingFaults { try networking.check(network, host: host, owner: firstProject) }
        return network
    }

    /// Where a node keeps OVN's databases, logs and certificates.
    static func ovnDirectory(_ directory: ClusterDirectory) throws -> String { try directory.resolvedPath() + "/ovn" }
}
