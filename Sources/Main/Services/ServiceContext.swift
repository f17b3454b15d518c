import KeyManager
import Logging
import NIOCore
import Networking
import PlatformKit
import ServiceAPI
import Synchronization

/// What a service gets from the node that it runs on.
final class ServiceContext: Sendable {
    let proxy: ProxyAssembly
    let directory: ClusterDirectory
    let cluster: MapClusterView
    let nodeID: String
    /// The address at which other nodes reach this one.
    let address: String
    /// The node's own host, which the compute service starts.
    let machine: HostAssembly
    /// Where each service serves what hosts ask of it.
    let calls: CallTable
    /// Where notifications go.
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
        var services: [String: LocalService] = [:]
        var networking: NetworkingService?
        var keys: (any KeyService)?
        var volumeKeysInUse: KeyUsers.Volumes?
    }
    private let state = Mutex(State())

    /// `server` is the address of the PostgreSQL server, if the tables are on one. `authentication` is a service whose
    /// way of checking tokens the others share.
    init(
        machine: HostAssembly, calls: CallTable, server: String?, authentication: Service,
        trustToken: @escaping @Sendable (String) throws -> String?, group: any EventLoopGroup, events: EventPost
    ) {
        self.machine = machine
        self.calls = calls
        self.trustToken = trustToken
        self.group = group
        self.server = server
        self.authentication = authentication
        self.events = events
        proxy = machine.proxy
        directory = machine.member.directory
        cluster = MapClusterView(member: machine.member)
        nodeID = machine.link.host.nodeID
        address = machine.link.host.address
        world = machine.world
        logger = machine.logger
    }

    var host: HostSettings { machine.settings }

    /// `DIR/cloud`
    var cloudDirectory: String { CloudFiles.directory(directory) }
    /// Whether the tables are on PostgreSQL, where other nodes may share them.
    var isShared: Bool { server != nil }
    /// Who has a token.
    var caller: @Sendable (_ token: String) throws -> Caller? { authentication.caller }
    /// Who had a token that has expired; for `Service.formerCaller`.
    var formerCaller: @Sendable (_ token: String) throws -> Caller? { authentication.formerCaller }

    var networking: NetworkingService? {
        get { state.withLock { $0.networking } }
        set { state.withLock { $0.networking = newValue } }
    }

    /// Set once the key manager has started.
    var keys: (any KeyService)? {
        get { state.withLock { $0.keys } }
        set { state.withLock { $0.keys = newValue } }
    }

    /// Set once block storage has started.
    var volumeKeysInUse: KeyUsers.Volumes? {
        get { state.withLock { $0.volumeKeysInUse } }
        set { state.withLock { $0.volumeKeysInUse = newValue } }
    }

    /// The path or URL of a service's database.
    func database(_ name: String) -> String { CloudFiles.database(of: name, directory, server: server) }

    /// Another service by the first segment of its paths, such as `image`; `nil` if it has not started.
    func service(_ name: String) -> LocalService? { state.withLock { $0.services[name] } }

    /// The same for a service that the caller cannot do without.
    func requireService(_ name: String) throws -> LocalService {
        guard let service = service(name) else { throw Fault(503, "The \(name) service is not running.") }
        return service
    }

    /// Releases the services, which refer to this context. Their files close with the last reference.
    func close() { _ = state.withLock { exchange(&$0, with: State()) } }

    /// Makes a service available to the others.
    func register(_ service: Service) {
        let local = LocalService(service) { [events, name = service.name] in events.tell($0, of: name) }
        state.withLock { $0.services[service.name] = local }
    }
}
