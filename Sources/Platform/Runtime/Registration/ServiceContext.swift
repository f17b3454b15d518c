import Access
package import Daemon
package import Identity
package import Logging
import Membership
package import NIOCore
package import Node
package import PlatformKit
package import ServiceAPI
import Synchronization

/// What a service gets from the node that it runs on.
package final class ServiceContext: Sendable {
    package let member: Member
    package let proxy: ProxyAssembly
    package let tables: CloudTables
    package let host: any HostRole
    /// The machine's name in the services' APIs.
    package let hostName: String
    /// The address at which other nodes reach this one.
    package let address: String
    package let identity: IdentityService
    /// Who has a token.
    package let caller: @Sendable (_ token: String) throws -> Caller?
    /// Where each service serves what hosts ask of it.
    package let calls: CallTable
    /// Where notifications go.
    package let events: EventPost
    package let health: HealthMonitor
    package let logger: Logger
    package let world: World
    /// The event loops of the node's listeners.
    package let group: any EventLoopGroup
    /// The cloud port's threads for requests, and those for moving large bodies.
    package let workers, movers: WorkerPool

    private struct State {
        var services: [String: LocalService] = [:]
        var assemblies: [any ServiceAssembly] = []
        var keys: (any KeyService)?
    }
    private let state = Mutex(State())

    init(
        _ attempt: CloudAttempt, tables: CloudTables, host: any HostRole, identity: IdentityService, calls: CallTable,
        events: EventPost, world: World, workers: WorkerPool, movers: WorkerPool
    ) throws {
        self.tables = tables
        self.host = host
        self.identity = identity
        self.calls = calls
        self.events = events
        self.world = world
        self.workers = workers
        self.movers = movers
        member = attempt.member
        proxy = attempt.proxy
        address = attempt.places.host
        health = attempt.health
        logger = attempt.logger
        group = attempt.group
        hostName = try host.hostName()
        caller = identity.service.caller
    }

    package var directory: ClusterDirectory { member.directory }
    package var nodeID: String { member.map.nodeID }
    package var cluster: MapClusterView { MapClusterView(member: member) }
    /// `DIR/cloud`
    package var cloudDirectory: String { CloudFiles.directory(directory) }
    /// Whether the tables are on PostgreSQL, where other nodes may share them.
    package var isShared: Bool { tables.server != nil }
    /// Who had a token that has expired; for `Service.formerCaller`.
    package var formerCaller: @Sendable (_ token: String) throws -> Caller? { identity.formerCaller }

    /// Set once the key manager has started.
    package var keys: (any KeyService)? {
        get { state.withLock { $0.keys } }
        set { state.withLock { $0.keys = newValue } }
    }

    /// The path or URL of a service's database.
    package func database(_ name: String) -> String { tables.path(name) }

    /// Another service by the first segment of its paths, such as `image`; `nil` if it has not started.
    package func service(_ name: String) -> LocalService? { state.withLock { $0.services[name] } }

    /// The same for a service that the caller cannot do without.
    package func requireService(_ name: String) throws -> LocalService {
        guard let service = service(name) else { throw Fault(503, "The \(name) service is not running.") }
        return service
    }

    /// An assembly that comes earlier in the program's list.
    package func require<Assembly: ServiceAssembly>(_ type: Assembly.Type) throws -> Assembly {
        guard let found = state.withLock({ $0.assemblies }).compactMap({ $0 as? Assembly }).first else {
            throw Fault(503, "The \(type.name) service is not running.")
        }
        return found
    }

    /// Those of these encryption keys that any service needs. Throws unless all services run.
    package func keysInUse(among keys: Set<String>) throws -> Set<String> {
        let assemblies = state.withLock { $0.assemblies }
        guard assemblies.count == ServiceRegistry.all.count else { throw Fault(503, "Not all services are running.") }
        return Set(try assemblies.flatMap { try $0.keysInUse(among: keys) })
    }

    package func projectsWithBuckets() throws -> [String] {
        try state.withLock { $0.assemblies }.flatMap { try $0.projectsWithBuckets() }
    }

    /// Releases the services, which refer to this context. Their files close with the last reference.
    package func close() { _ = state.withLock { exchange(&$0, with: State()) } }

    /// Makes a service available to the others.
    package func register(_ service: Service) {
        let local = LocalService(service) { [events, name = service.name] in events.tell($0, of: name) }
        state.withLock { $0.services[service.name] = local }
    }

    package func start(_ type: any ServiceAssembly.Type, parts: Parts) throws -> any ServiceAssembly {
        let assembly = try type.init(self, parts: parts.section(type.name))
        assembly.services.forEach(register)
        state.withLock { $0.assemblies.append(assembly) }
        return assembly
    }
}
