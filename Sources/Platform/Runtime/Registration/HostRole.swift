import CommandKit
import Daemon
import Glibc
package import LocalNode
package import Monitoring

/// What one start of a node does for guests on its machine.
package protocol HostRole: Sendable {
    static func validate(_ options: HostOptions) throws
    /// The options of `ringfort init` that make another machine a host like the one with this directory.
    static func joinOptions(in directory: ClusterDirectory) throws -> [String]

    /// Remembers the options in the data directory.
    init(_ options: HostOptions, in directory: ClusterDirectory, hasCloud: Bool) throws

    var isHypervisor: Bool { get }
    /// Also true for simulated guests.
    var runsServers: Bool { get }
    /// Whether the node can leave the services to the control nodes.
    var canRunAgentsOnly: Bool { get }
    /// The same role for services that open after the node has reported that it is ready.
    var unattended: Self { get }

    /// The machine's name in the services' APIs.
    func hostName() throws -> String
    /// After a start that has failed: forgets the new options.
    func undo()
    func takeGuestLinksDown() throws
    /// Starts the host's agents without the services.
    func openAgents(_ attempt: CloudAttempt, parts: Parts) throws -> any HostAgents
}

/// The agents of a hypervisor beyond the control nodes.
package protocol HostAgents: Sendable {
    var clientSettings: ClientSettings { get }
    /// Whether the compute agent runs, which takes the guests off the network when the host is cut off.
    var hasComputeAgent: Bool { get }
    var chores: [Chore] { get }
    var healthCheck: HealthCheck { get }
}

/// The role in a program without the services that run guests.
struct StoreOnlyHost: HostRole {
    let isHypervisor = false
    let runsServers = false
    let canRunAgentsOnly = false
    var unattended: Self { self }

    static func lacks(_ subject: String) -> CommandError {
        CommandError("\(subject) needs the whole cloud, and this build has only the store: use `make run-cloud`")
    }

    static func validate(_ options: HostOptions) throws {
        guard options.hypervisor != true, !CommandEnvironment.isTyped(anyOf: HostOptions.self) else {
            throw lacks("a hypervisor")
        }
    }

    static func joinOptions(in directory: ClusterDirectory) -> [String] { [] }

    /// Refuses a node that has had other services: its backups would leave their databases out.
    init(_ options: HostOptions, in directory: ClusterDirectory, hasCloud: Bool) throws {
        let own = CloudTables(directory: directory, server: nil).paths
        let folder = CloudFiles.directory(directory)
        let files = try access(folder, F_OK) == 0 ? DirectoryListing.names(in: folder) : []
        guard !files.contains(where: { $0.hasSuffix(".db") && !own.contains("\(folder)/\($0)") }) else {
            throw Self.lacks("the node in \(directory.path)")
        }
    }

    func hostName() -> String { MachineAddresses.machineName }
    func undo() {}
    func takeGuestLinksDown() {}
    func openAgents(_ attempt: CloudAttempt, parts: Parts) throws -> any HostAgents { throw Self.lacks("a hypervisor") }
}
