import CloudCommands
import Synchronization

/// The services that this program was linked with, besides identity and the dashboard, which every cloud port has.
///
/// It is global because the argument parser creates commands from their types.
package enum ServiceRegistry {
    private static let list = Mutex<[any ServiceAssembly.Type]>([])

    /// The program calls it before it parses its arguments.
    package static func install(_ services: [any ServiceAssembly.Type]) { list.withLock { $0 = services } }

    package static var all: [any ServiceAssembly.Type] { list.withLock { $0 } }

    package static var commands: [ServiceCommands] {
        let own = ServiceCommands(use: [projectCommand], administration: [ControlCommand.self, IdentityCommand.self])
        return all.reversed().map { $0.commands } + [own]
    }

    package static var hostRole: any HostRole.Type { all.compactMap { $0.hostRole }.first ?? StoreOnlyHost.self }

    /// Whether the program lacks the services that run guests.
    package static var isStoreOnly: Bool { hostRole == StoreOnlyHost.self }

    /// Whether nodes may share a database. Each backs all of it up, so each needs every service.
    static var mayShareDatabase: Bool { !isStoreOnly }
}
