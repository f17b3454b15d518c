package import ArgumentParser
package import CloudBackups
import Daemon
package import HTTPServer
package import LocalNode
package import Node
package import PlatformKit

/// All that a service adds to the program: its commands, its state, its parts and its checks.
///
/// `Main` lists the services. They start in that order, each may use those before it, and they stop in reverse.
package protocol ServiceAssembly: Sendable {
    /// Of its section among the node's parts.
    static var name: String { get }
    static var commands: ServiceCommands { get }
    /// Only the service that runs guests has one.
    static var hostRole: (any HostRole.Type)? { get }

    /// Its databases, which backups, restores and the move to PostgreSQL take along. `stores` is `nil` for a caller
    /// that needs only their tables.
    static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service]

    /// Starts what it needs on nodes without a cloud port too.
    static func start(onEveryNode member: Member, process: ServerProcess, parts: Parts) throws

    /// Starts the service, and puts all that has to stop on `parts`. No requests arrive once they stop.
    init(_ context: ServiceContext, parts: Parts) throws

    /// Starts work that needs all services, and the node's membership in the cloud. It stops before requests do.
    func open(_ context: ServiceContext, parts: Parts) throws

    /// Its APIs on the cloud port.
    var services: [Service] { get }
    var catalog: [ServiceEndpoint] { get }
    /// For `ringfort workers`.
    var tasks: [PeriodicTask] { get }
    /// For `ringfort doctor`, besides the check that its tasks work.
    var healthChecks: [HealthCheck] { get }
    /// For `ringfort project delete`.
    var holdings: ProjectHoldings { get }

    /// That of its database: see `Database.changeMark`. It has no default, so that no service goes without backups.
    func changeMark() throws -> String

    /// Puts what is no route, such as a WebSocket, in front of the cloud port's APIs.
    func extend(_ application: any HTTPApplication, _ context: ServiceContext) throws -> any HTTPApplication

    /// Those of these encryption keys that its resources need.
    func keysInUse(among keys: Set<String>) throws -> Set<String>

    /// The projects that it has seen buckets of, on any node.
    func projectsWithBuckets() throws -> [String]
}

extension ServiceAssembly {
    package static var commands: ServiceCommands { ServiceCommands() }
    package static var hostRole: (any HostRole.Type)? { nil }
    package static func start(onEveryNode member: Member, process: ServerProcess, parts: Parts) {}

    package var healthChecks: [HealthCheck] { [] }
    package func open(_ context: ServiceContext, parts: Parts) {}
    package func keysInUse(among keys: Set<String>) -> Set<String> { [] }
    package func projectsWithBuckets() -> [String] { [] }

    package func extend(_ application: any HTTPApplication, _ context: ServiceContext) -> any HTTPApplication {
        application
    }
}

/// A service's commands, by their group in `ringfort --help`.
package struct ServiceCommands {
    package let setup, use, administration: [any ParsableCommand.Type]

    package init(
        setup: [any ParsableCommand.Type] = [], use: [any ParsableCommand.Type] = [],
        administration: [any ParsableCommand.Type] = []
    ) {
        self.setup = setup
        self.use = use
        self.administration = administration
    }
}

/// A service in the catalog.
package struct ServiceEndpoint: Sendable {
    let type: String
    package let name: String
    /// On the cloud port, such as `/volume/v3`.
    package let path: String

    package init(type: String, name: String, path: String) {
        self.type = type
        self.name = name
        self.path = path
    }
}
