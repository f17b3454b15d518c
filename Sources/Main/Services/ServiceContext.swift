import HostNetwork
import Logging
import Metering
import NIOCore
import PlatformKit
import Synchronization

/// What a service gets from the node that it runs on.
final class ServiceContext: Sendable {
    let proxy: ProxyAssembly
    let directory: ClusterDirectory
    let cluster: MapClusterView
    let nodeID: String
    /// The address at which other nodes reach this one.
    let address: String
    let hostStart: HostStart
    let health: HealthMonitor
    /// Services add their parts of the hypervisor here, and the compute service starts them.
    let hypervisor: HypervisorStart
    /// Events and calls between nodes.
    let events: EventPost
    let logger: Logger
    let world: World
    /// The event loops of the node's listeners.
    let group: any EventLoopGroup
    /// Issues a token with the rights of a trust; `nil` if the trust is gone.
    let trustToken: @Sendable (_ trustID: String) throws -> String?
    private let server: String?
    private let authentication: Service

    private struct State {
        var host: HostSettings
        var services: [String: LocalService] = [:]
        var hostNetwork: (any HostNetworking)?
        var metering: MeteringService?
    }
    private let state: Mutex<State>

    /// `server` is the address of the PostgreSQL server, if the tables are on one. `authentication` is a service whose
    /// way of checking tokens the others share.
    init(
        proxy: ProxyAssembly, directory: ClusterDirectory, cluster: MapClusterView, address: String, server: String?,
        authentication: Service,
        trustToken: @escaping @Sendable (String) throws -> String?, group: any EventLoopGroup,
        events: EventPost, world: World, hostStart: HostStart, health: HealthMonitor, logger: Logger
    ) throws {
        self.hostStart = hostStart
        self.health = health
        hypervisor = HypervisorStart(monitor: health, logger: logger)
        self.trustToken = trustToken
        self.group = group
        self.proxy = proxy
        self.directory = directory
        self.cluster = cluster
        self.address = address
        self.server = server
        self.authentication = authentication
        self.events = events
        self.world = world
        self.logger = logger
        nodeID = try MemberFile.openOrCreate(directory).node
        state = Mutex(State(host: try hostStart.settings()))
    }

    var host: HostSettings { state.withLock { $0.host } }

    /// Throws as long as the host's options cannot be applied. The first step of a hypervisor's start.
    func settleHost() throws {
        let settings = try hostStart.settle()
        state.withLock { $0.host = settings }
    }

    /// Adds checks of a part of the hypervisor to the node's health, for as long as that part runs.
    func watch(_ checks: [HealthCheck], until cleanups: inout [HypervisorStart.Cleanup]) throws {
        cleanups.append { [health] in health.remove(checks) }
        try health.add(checks)
    }

    /// `DIR/cloud`
    var cloudDirectory: String { CloudAssembly.directory(directory) }
    /// Whether the tables are on PostgreSQL, where other nodes may share them.
    var isShared: Bool { server != nil }
    /// Who has a token.
    var caller: @Sendable (_ token: String) throws -> Caller? { authentication.caller }
    /// Who had a token that has expired; for `Service.formerCaller`.
    var formerCaller: @Sendable (_ token: String) throws -> Caller? { authentication.formerCaller }

    /// The ports of this host; `nil` unless it is a hypervisor.
    var hostNetwork: (any HostNetworking)? {
        get { state.withLock { $0.hostNetwork } }
        set { state.withLock { $0.hostNetwork = newValue } }
    }

    /// Takes the samples of this host's guests.
    var metering: MeteringService? {
        get { state.withLock { $0.metering } }
        set { state.withLock { $0.metering = newValue } }
    }

    /// The path or URL of a service's database.
    func database(_ name: String) -> String { CloudAssembly.database(of: name, directory, server: server) }

    /// Another service by the first segment of its paths, such as `image`; `nil` if it has not started.
    func service(_ name: String) -> LocalService? { state.withLock { $0.services[name] } }

    /// The same for a service that the caller cannot do without.
    func requireService(_ name: String) throws -> LocalService {
        guard let service = service(name) else { throw Fault(503, "The \(name) service is not running.") }
        return service
    }

    /// Makes a service available to the others.
    func register(_ service: Service) {
        let local = LocalService(service) { [events, name = service.name] in events.tell($0, of: name) }
        state.withLock { $0.services[service.name] = local }
    }
}
