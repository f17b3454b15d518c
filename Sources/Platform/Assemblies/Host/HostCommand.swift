import Diagnostics
import ServiceAPI
import ArgumentParser
import ClusterMap
import ControlNode
import Daemon
import Glibc
import Logging
import NetworkAgent
import Networking
import Setup

/// `ringfort host`: what is done on a hypervisor itself.
struct HostCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "host", abstract: "Stop a hypervisor's guests, clean it up, and connect ports to namespaces.",
        discussion: "Networks and servers are managed with the `openstack` client. These commands need root.",
        subcommands: [
            HostPlugCommand.self, HostUnplugCommand.self, HostStopGuestsCommand.self, HostStartGuestsCommand.self,
            HostRemoveGuestCommand.self, HostCleanCommand.self,
        ])

    static func hostSwitch(of directory: ClusterDirectory) throws -> HostSwitch {
        guard geteuid() == 0 else { throw CommandError("this command needs root") }
        _ = try directory.open()
        return HostSwitch(
            directory: try NetworkingAssembly.ovnDirectory(directory),
            nodeID: try MemberFile.openOrCreate(directory).node)
    }

    /// For a command on a hypervisor without the services. It works while the node is down.
    static func ask<Request, Response>(
        _ call: HostCalls.Call<Request, Response>, _ request: Request, _ directory: ClusterDirectory
    ) throws -> Response {
        let host = HostIdentity(
            name: try HostSettings(directory).name, nodeID: try MemberFile.openOrCreate(directory).node, address: "")
        let client = try NodeClient(of: directory)
        defer { client.close() }
        return try CallClient(client, in: directory).ask(
            any: directory.storedMap()?.controlMembers ?? [], call, .init(host: host, value: request))
    }

    /// Binds a port to this host or unbinds it, and then changes its device.
    static func bind(
        _ port: String, isBound: Bool, data: String,
        then: (HostSwitch, (id: String, mac: String, mtu: Int)) throws -> Void
    ) throws {
        let directory = ClusterDirectory(data)
        let (hostSwitch, settings) = (try hostSwitch(of: directory), try HostSettings(directory))
        guard settings.isHypervisor, hostSwitch.isRunning else {
            throw CommandError("start this node with --hypervisor first")
        }
        let member = try MemberFile.openOrCreate(directory)
        guard !member.isAgentOnly else {
            let subject = HostCalls.Subject(server: port, detail: isBound ? settings.name : "")
            let bound = try CommandError.reportingFaults { try ask(HostCalls.bind, subject, directory) }
            return try then(hostSwitch, (bound.id, bound.mac, bound.mtu))
        }
        let networking = try NetworkingService(
            database: CloudFiles.database(of: NetworkingAssembly.database, directory, server: member.cloudDatabase),
            nodeID: member.node,
            hostName: settings.name, logger: Logger(label: "host"))
        defer { networking.close() }
        try then(
            hostSwitch, CommandError.reportingFaults { try networking.bind(port, to: isBound ? settings.name : "") })
    }
}

/// `ringfort host plug`
struct HostPlugCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plug", abstract: "Connect a port to a network namespace on this host, in place of a guest.",
        discussion: """
            The namespace is created if it does not exist. Its device gets the port's MAC address and no IP address.

            Example:
              openstack port create --network private probe
              ringfort host plug probe --namespace probe --data ./data
              ip netns exec probe dhclient -sf /bin/true -v eth0
            """)

    @Argument(help: "The id or name of a port that no device uses.")
    var port: String

    @OptionGroup var location: DataOptions

    @Option(help: ArgumentHelp("The namespace, as `ip netns` names it.", valueName: "name"))
    var namespace: String

    @Option(help: ArgumentHelp("The name of the device in the namespace.", valueName: "name"))
    var interface = "eth0"

    func validate() throws {
        guard [namespace, interface].allSatisfy({ MapNode.isName($0) && !"-.".contains($0.prefix(1)) }),
            interface.count <= 15
        else {
            throw ValidationError(
                "--namespace and --interface have letters, digits, dots, dashes and underscores; an interface at most 15"
            )
        }
    }

    func run() throws {
        try HostCommand.bind(port, isBound: true, data: location.path) {
            try $0.plug(port: $1.id, mac: $1.mac, mtu: $1.mtu, namespace: namespace, device: interface)
        }
    }
}

/// `ringfort host unplug`
struct HostUnplugCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unplug", abstract: "Disconnect a port that `host plug` has connected.")

    @Argument(help: "The id or name of the port.")
    var port: String

    @OptionGroup var location: DataOptions

    func run() throws { try HostCommand.bind(port, isBound: false, data: location.path) { try $0.unplug(port: $1.id) } }
}

/// `ringfort host clean`
struct HostCleanCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clean",
        abstract: "Power off a stopped node's guests and remove its bridges, firewall rules and daemons.",
        discussion: """
            Guests and packet forwarding outlive `ringfort up`, and its databases outlive a crash. This ends them. \
            Servers, volumes and networks stay in the \
            cloud's database and the store, and the next start with --hypervisor sets the host up again.
            """)

    @OptionGroup var location: DataOptions

    @Option(
        help: ArgumentHelp(
            "Also give the data directory and the node's devices to this user, to run the node without root.",
            valueName: "user"))
    var owner: String?

    func run() throws {
        let directory = ClusterDirectory(location.path)
        let hostSwitch = try HostCommand.hostSwitch(of: directory)
        let lock = try DirectoryLock(directory: directory.path)
        let guests = try HypervisorAssembly.clean(directory)
        try hostSwitch.clean()
        try ControlSupervisor.stopEngines(
            in: ControlDirectory(directory, node: MemberFile.openOrCreate(directory).node, directory.open()))
        if let owner {
            let devices = try directory.storedMap()?.devices(of: MemberFile.openOrCreate(directory).node) ?? []
            // The data directory is last, because its owner decides who the node and this command run as.
            let paths = (devices.map(\.path) + ["."]).map(directory.resolved).filter(ClusterDirectory.isDirectory)
            try Ownership.give(paths, to: owner)
        }
        withExtendedLifetime(lock) {
            print("Removed \(guests) guest\(guests == 1 ? "" : "s") and the host's networking.")
        }
    }
}
