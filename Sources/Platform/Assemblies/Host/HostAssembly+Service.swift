package import CloudBackups
package import PlatformKit

/// Beside the services, the host only waits for the compute service to start it.
extension HostAssembly: ServiceAssembly {
    package static let name = "host"
    package static var hostRole: (any HostRole.Type)? { HostStart.self }
    package static var commands: ServiceCommands {
        ServiceCommands(setup: [InitCommand.self], administration: [HostCommand.self])
    }

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] { [] }

    package convenience init(_ context: ServiceContext, parts: Parts) throws {
        guard let start = context.host as? HostStart else { throw CommandError("another service has the host's role") }
        try self.init(
            member: context.member, proxy: context.proxy, address: context.address, hostStart: start,
            services: context.calls, isShared: context.isShared, health: context.health, world: context.world,
            logger: context.logger)
    }

    package var services: [Service] { [] }
    package var catalog: [ServiceEndpoint] { [] }
    package var tasks: [PeriodicTask] { [] }
    package var holdings: ProjectHoldings { ProjectHoldings([]) }
    package func changeMark() -> String { "" }
}
