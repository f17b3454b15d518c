import Access
import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import HostNetwork
import NetworkAgent
import NodeCommands
import PlatformKit
import Ring
import Setup

/// `ringfort init`: sets the package's service up and starts it.
struct InitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Set this machine up as a node, and start the service.",
        discussion: """
            Asks what it cannot find out, writes /etc/default/ringfort, starts the systemd service and prints the \
            dashboard's address. With the package ringfort-hypervisor installed, the node also runs servers. Run it \
            again to change an option; what you leave out stays as it is. It needs root.

            Examples:
              ringfort init
              ringfort init --yes --lan 192.168.1.200-192.168.1.250
              ringfort init --yes --device /disks/a --device /disks/b --device /disks/c
              ringfort init --yes --join https://10.0.0.1:8080 --token TOKEN
              ringfort init --yes --recovery-key-file recovery.key --device /disks/a --device /disks/b --device /disks/c
            """)

    @Flag(name: .shortAndLong, help: "Ask nothing, and use the defaults.")
    var yes = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    @Option(help: ArgumentHelp("The node's data directory (default: /var/lib/ringfort).", valueName: "dir"))
    var data: String?

    @Option(
        help: ArgumentHelp(
            "A directory on a disk, for a new node or a disk that has moved; repeat for each disk.", valueName: "path"),
        completion: .directory)
    var device: [String] = []

    @Option(help: "How many replicas of each object a new store keeps (default: 3).")
    var replicas: Int?

    @Option(help: ArgumentHelp("The address to listen on (default: all addresses).", valueName: "address"))
    var listen: String?

    @Option(help: ArgumentHelp("The address at which other nodes reach this one.", valueName: "address"))
    var advertise: String?

    @Flag(inversion: .prefixedNo, help: "Serve HTTPS with the cluster's own authority (default beyond loopback).")
    var tls: Bool?

    @Option(help: "The port for S3 and Swift clients (default: 8080).")
    var port: Int?

    @Option(help: ArgumentHelp("The port for other nodes (default: 6200).", valueName: "port"))
    var storagePort: Int?

    @Option(help: ArgumentHelp("The port of the dashboard and the OpenStack APIs (default: 5000).", valueName: "port"))
    var cloudPort: Int?

    @Flag(inversion: .prefixedNo, help: "Run servers here, or do not (default: if ringfort-hypervisor is installed).")
    var hypervisor: Bool?

    @Option(help: ArgumentHelp("kvm, or qemu to emulate guests (default: kvm if it is available).", valueName: "type"))
    var virtType: String?

    @Option(
        help: ArgumentHelp(
            "Take floating IPs from these unused addresses of the machine's LAN.", valueName: "[interface:]first-last"))
    var lan: String?

    @Option(
        help: ArgumentHelp(
            "Take floating IPs from this range, which only this machine reaches (default: 172.24.4.0/24).",
            valueName: "cidr"))
    var externalNetwork: String?

    @Option(
        help: ArgumentHelp(
            "Connect a physical network, for external networks that any host can route; repeat for several.",
            valueName: "name:interface[:address/length]"))
    var physicalNetwork: [String] = []

    @Option(help: ArgumentHelp("The address of this host's tunnels (default: the node's).", valueName: "address"))
    var tunnelAddress: String?

    @Option(
        help: ArgumentHelp(
            "An unused IPv4 address at which clients reach the cloud, whichever node is lost.", valueName: "address"))
    var virtualIp: String?

    @Option(help: ArgumentHelp("Join the cluster of the node at this URL.", valueName: "url"))
    var join: String?

    @Option(help: "The token for --join, from `ringfort token create`.")
    var token: String?

    @OptionGroup var recovery: RecoveryOptions

    private static let hypervisorUnit = "/usr/lib/systemd/system/ringfort-guests.service"
    private static let startTimeout = Duration.seconds(300)
    /// Long enough for the node to try a failed part again.
    private static let retryTimeout = Duration.seconds(30)

    func validate() throws {
        guard (join == nil) == (token == nil) else { throw ValidationError("--join and --token go together") }
        guard join == nil || !recovery.isGiven else { throw ValidationError("a node that comes back needs no --join") }
        guard data?.hasPrefix("/") != false else { throw ValidationError("--data is an absolute path") }
        guard !device.contains(where: { $0.contains(",") }) else {
            throw ValidationError("--device is one path without commas; repeat it for each disk")
        }
    }

    func run() throws {
        guard geteuid() == 0 else { throw CommandError("this command needs root: run it with sudo") }
        // A node that has tried to join can no longer create a cluster, so a typo must not get that far.
        guard token.map({ JoinToken(text: $0.utf8) != nil }) != false else {
            throw CommandError("the token is damaged: copy all of what `ringfort token create` printed")
        }
        let service = try SystemService()
        let file = try EnvironmentFile.read()
        let current = ClusterDirectory(file.variables["RINGFORT_DATA"] ?? DataOptions.packageDirectory)
        let directory = data.map { ClusterDirectory($0) } ?? current
        guard directory.path == current.path || access(current.file("cluster.json"), F_OK) != 0 else {
            throw CommandError("the service has a node in \(current.path), and `init` does not move it")
        }
        if recovery.isGiven {
            let configured = (file.variables["RINGFORT_DEVICE"] ?? "").split(separator: ",").map { String($0) }
            try recovery.restore(directory, devices: device.isEmpty ? configured : device, for: service)
        }
        let machine = try describe(directory)
        let plan = try SetupPlan(typed: typed(in: directory), file: file, machine: machine, ask: ask)
        if plan["join-url"] == nil { try StateRestore(directory, devices: plan.devices).refuseOldDisks() }
        try checkOptions(plan, directory)
        try plan.check(for: service)
        try checkPublicNetwork(plan, directory)
        let wasStarted = try plan.apply(to: service) { Terminal.say($0) }
        let health = try awaitHealth(directory)
        try report(
            directory, plan, health, wasStarted: wasStarted, isNew: !machine.hasNode || recovery.withoutRecoveryKey)
        for finding in health.findings {
            Terminal.say("\(finding.isProblem ? "Problem" : "Note"): \(finding.message)\n  Fix: \(finding.fix)")
        }
        if [health.cloud, health.hypervisor].contains(where: { $0?.ready == false }) { throw ExitCode.failure }
    }

    /// The options on the command line, by their names in `up`.
    private func typed(in directory: ClusterDirectory) -> [String: String] {
        let options: [String: (any CustomStringConvertible)?] = [
            "data": directory.path == DataOptions.packageDirectory ? nil : data,
            "device": device.isEmpty ? nil : device.joined(separator: ","), "replicas": replicas, "listen": listen,
            "tls": tls, "port": port, "storage-port": storagePort, "cloud-port": cloudPort, "hypervisor": hypervisor,
            "virt-type": virtType, "lan": lan, "external-network": externalNetwork, "join-url": join, "token": token,
            "advertise": advertise, "virtual-ip": virtualIp, "tunnel-address": tunnelAddress,
            "physical-network": physicalNetwork.isEmpty ? nil : physicalNetwork.joined(separator: ","),
        ]
        return options.compactMapValues { $0?.description }
    }

    private func describe(_ directory: ClusterDirectory) throws -> SetupPlan.Machine {
        var machine = SetupPlan.Machine(dataDirectory: directory.path)
        machine.hasNode = access(directory.file("cluster.json"), F_OK) == 0
        machine.hasDeviceFolders = !directory.deviceFolders.isEmpty
        machine.hasHypervisorPackage = access(Self.hypervisorUnit, F_OK) == 0
        guard machine.hasNode else { return machine }
        guard try join == nil || directory.storedMap()?.nodes.count != 1 else {
            throw CommandError("this machine has a cluster of its own in \(directory.path), and cannot join another")
        }
        let (member, host) = (try MemberFile.open(directory), try HostSettings(directory))
        let own = try member.flatMap { try directory.storedMap()?.devices(of: $0.node).map(\.id) } ?? []
        machine.ownDevices = device.filter { directory.holdsDevice(at: $0, among: own) }
        let options: [String: (any CustomStringConvertible)?] = [
            "listen": member?.listen, "port": member?.port, "storage-port": member?.storagePort,
            "cloud-port": member?.cloudPort, "cloud-database": member?.cloudDatabase,
            "hypervisor": host.isHypervisor ? true : nil, "external-network": host.externalNetwork,
            "lan": host.lan, "physical-network": host.physicalNetworks, "ovn-northbound": host.ovnNorthbound,
        ]
        machine.remembered = options.compactMapValues { $0?.description }
        return machine
    }

    private func ask(_ question: String) throws -> String {
        guard !yes else { return "" }
        guard isatty(STDIN_FILENO) == 1 else {
            throw CommandError("there is no terminal to ask questions on: add --yes to use the defaults")
        }
        Terminal.say(question + " ", terminator: "")
        guard let line = readLine() else { throw CommandError("no answer was given. Nothing was changed") }
        return line[...].withoutSpaces
    }

    /// Parses the service's options as the service will.
    private func checkOptions(_ plan: SetupPlan, _ directory: ClusterDirectory) throws {
        for entry in ProcessEnvironment.all where entry.hasPrefix("RINGFORT_") {
            unsetenv(String(entry.prefix { $0 != "=" }))
        }
        for (name, value) in plan.file.variables where name.hasPrefix("RINGFORT_") { setenv(name, value, 1) }
        let command = plan["join-url"] == nil ? "up" : "join"
        let arguments = try CommandEnvironment(
            arguments: [command, "--data", directory.path], commands: RootCommand.nodeCommands
        ).arguments
        let root = RootCommand.current
        do { _ = try root.parseAsRoot(arguments) } catch { throw CommandError(root.message(for: error)) }
        try FileOwner.returnToCaller()
        guard access(directory.file("cluster.json"), F_OK) != 0 else { return }
        _ = try NewDevice.all(in: plan.devices)
    }

    /// A range that the node refuses would keep its hypervisor from starting.
    private func checkPublicNetwork(_ plan: SetupPlan, _ directory: ClusterDirectory) throws {
        guard ["lan", "external-network"].contains(where: { plan[$0] != plan.valueBefore($0) }) else { return }
        let (lan, range, host) = (plan["lan"], plan["external-network"], try HostSettings(directory))
        // Only a hypervisor's database belongs to root, and has floating IPs that can be in the way.
        _ =
            try host.isHypervisor
            ? NetworkingAssembly.check(lan: lan, externalNetwork: range, host: host.name, in: directory)
            : PublicNetwork.check(lan: lan, externalNetwork: range)
    }

    /// The node's health when its services and its hypervisor have started, or keep failing to.
    private func awaitHealth(_ directory: ClusterDirectory) throws -> HealthReport {
        let began = ContinuousClock.now
        while true {
            let health = try HealthFile(directory).read(of: NodeFile.read(from: directory))
            let states = [health.cloud, health.hypervisor].compactMap { $0?.state }
            let timeout = states.contains(.failed) ? Self.retryTimeout : Self.startTimeout
            if states.allSatisfy({ $0 == .ready }) || began.duration(to: .now) > timeout { return health }
            usleep(200_000)
        }
    }

    private func report(
        _ directory: ClusterDirectory, _ plan: SetupPlan, _ health: HealthReport, wasStarted: Bool, isNew: Bool
    ) throws {
        let store = try directory.exportedVariables(in: "credentials.env") ?? [:]
        let cloud = plan["cloud-port"] == nil ? [:] : try directory.exportedVariables(in: "openrc") ?? [:]
        let dashboard = cloud["OS_AUTH_URL"]?.replacing("/identity/v3", with: "/dashboard/")
        let storeURL = store["AWS_ENDPOINT_URL"]
        let runsServers = health.hypervisor?.ready == true
        guard !json else {
            let result = JSONValue(fields: [
                "started": wasStarted, "data": directory.path, "url": storeURL, "dashboard": dashboard,
                "hypervisor": runsServers,
            ])
            return print(result.text)
        }
        print(wasStarted ? "Ringfort is running." : "Ringfort is running; nothing had to change.")
        if let dashboard {
            let password = isNew ? cloud["OS_PASSWORD"].map { Array($0.utf8) } : nil
            print(DashboardLine(url: dashboard, data: directory.path, password: password).text)
        }
        if let url = storeURL {
            print("S3 and Swift \(url) (credentials in \(directory.file("credentials.env")))")
        }
        if store["OS_CACERT"] != nil {
            print("Browsers and other machines' clients must trust \(ClientCertificates.authorityFile(directory))")
        }
        if isNew, !plan.devices.isEmpty, plan["join-url"] == nil {
            print("Save the recovery key, for the loss of the system disk: ringfort backup key")
        }
        if runsServers { print("To start a server: ringfort launch debian-13") }
        Terminal.flush()
    }
}
