import ArgumentParser
import CommandKit
import Daemon
import JSON
import Launch
import PlatformKit
import ServiceAPI

/// `ringfort launch`: from an image to an `ssh` command.
struct LaunchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "launch",
        abstract: "Launch a server, and print the ssh command that logs in to it.",
        discussion: """
            Creates what is missing: the image, an SSH key, a network with a router, a security group that admits \
            SSH and ping, and a floating IP. Then it waits for the server's SSH. Repeating the command continues with \
            the server of the same name. For an ISO image, it prints the link to the server's screen instead.

            Example: ringfort launch debian-13
            """)

    @Argument(
        help: "A name from `ringfort image catalog`, an image's name or id, a file or a URL.",
        completion: .names(.catalogEntry, .image, orFiles: true))
    var image: String
    @OptionGroup var cloud: CloudAccessOptions
    @Option(help: "The server's name. Defaults to the image's.") var name: String?
    @Option(help: "A flavor's name or id. Defaults to the smallest that the image fits.", completion: .names(.flavor))
    var flavor: String?
    @OptionGroup var size: SizeOptions
    @Option(
        help: ArgumentHelp("The root disk, such as 40GiB. A bare number is in GiB.", valueName: "size"),
        transform: SizeOptions.gibibytes)
    var disk: Int?
    @Option(help: "The firmware: bios or uefi. Defaults to the image's.", transform: { try Self.choice($0) })
    var firmware: ServerFirmware?
    @Option(
        help: "The disks' bus: virtio, scsi, sata or ide. Defaults to the image's.", transform: { try Self.choice($0) })
    var bus: ServerDiskBus?
    @Option(help: ArgumentHelp("The MAC address. Defaults to a new one.", valueName: "address")) var mac: String?
    @Flag(help: "Print the link to the server's screen, and do not wait for SSH.") var screen = false
    @Option(
        help: ArgumentHelp(
            "A cloud-init file or a script for the first boot; - for standard input.", valueName: "file"),
        completion: .file())
    var userData: String?
    @Option(help: "Launch so many servers, named NAME-1, NAME-2 and so on.") var count: Int?
    @Option(
        help: ArgumentHelp("An SSH public key. Defaults to one in ~/.ssh, or to a new one.", valueName: "file.pub"),
        completion: .file(extensions: ["pub"]))
    var key: String?
    @Option(help: "The login user for the ssh command. Defaults to the image's, then to root.") var user: String?
    @Option(
        help: "A network's name or id. Defaults to the project's oldest with a route out.", completion: .names(.network)
    ) var network: String?
    @Flag(help: "Put the server directly on the LAN, with an address from its DHCP and no security groups.")
    var bridged = false
    @Option(help: ArgumentHelp("What a file or URL must match: sha256:HEX or sha512:HEX.", valueName: "sum"))
    var checksum: String?
    @Option(help: "The format of a file or URL, such as qcow2 or raw. Defaults to the file's, or the URL's suffix.")
    var format: String?
    @Option(help: ArgumentHelp("How long to wait for the server and its SSH.", valueName: "duration"))
    var timeout = "15m"

    private static let maxTimeoutSeconds: Int64 = 86_400

    private static func choice<Choice: FieldChoice>(_ text: String) throws -> Choice where Choice.RawValue == String {
        guard let choice = Choice(rawValue: text.lowercased()) else {
            throw ValidationError("expected one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return choice
    }

    func run() throws {
        guard let seconds = Quantities.wholeSeconds(timeout), (1...Self.maxTimeoutSeconds).contains(seconds) else {
            throw ValidationError("--timeout takes whole seconds from 1s to 1d, such as 90s or 15m")
        }
        guard !image.isEmpty else { throw ValidationError("the image must not be empty") }
        guard !bridged || network == nil else { throw ValidationError("--bridged excludes --network") }
        var request = LaunchRequest(image: image, timeout: .seconds(seconds))
        request.name = name
        request.flavor = flavor
        request.key = key
        request.user = user
        request.network = network
        request.isBridged = bridged
        request.checksum = checksum
        request.format = format
        request.size = try ServerSize(cpus: size.cpus, memory: size.memory, disk: disk)
        request.hardware.firmware = firmware
        request.hardware.diskBus = bus
        request.hardware.macAddress = mac
        request.opensScreen = screen
        request.userData = userData
        request.count = count
        guard flavor == nil || request.size == nil else {
            throw ValidationError("--flavor excludes --cpus, --memory and --disk")
        }
        let servers = try LaunchServer(request, cloud.signIn(), log: ProgressLog()).run()
        let document: JSONValue = count == nil ? servers[0].document : ["servers": .array(servers.map(\.document))]
        let lines = servers.map { $0.screenURL?.printable ?? $0.commandLine }
        print(cloud.json ? document.text : lines.joined(separator: "\n"))
    }
}

extension LaunchedServer {
    var commandLine: String { sshCommand.map(Quoting.shell).joined(separator: " ") }

    var document: JSONValue {
        [
            "id": .string(id), "name": .string(name), "address": address.isEmpty ? .null : .string(address),
            "user": .string(user), "identity_file": JSONValue(identityFile),
            "ssh": address.isEmpty ? .null : .string(commandLine), "screen": JSONValue(screenURL),
        ]
    }
}
