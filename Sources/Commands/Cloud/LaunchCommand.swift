import ArgumentParser
import Daemon
import JSON
import Launch
import PlatformKit

/// `ringfort launch`: from an image to an `ssh` command.
struct LaunchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "launch",
        abstract: "Launch a server, and print the ssh command that logs in to it.",
        discussion: """
            Creates what is missing: the image, an SSH key, a network with a router, a security group that admits \
            SSH and ping, and a floating IP. Then it waits for the server's SSH. Repeating the command continues with \
            the server of the same name.

            Example: ringfort launch debian-13
            """)

    @Argument(
        help: "A name from `ringfort image catalog`, an image's name or id, a file or a URL.", completion: .file())
    var image: String
    @OptionGroup var cloud: CloudAccessOptions
    @Option(help: "The server's name. Defaults to the image's.") var name: String?
    @Option(help: "A flavor's name or id. Defaults to the smallest that the image fits.") var flavor: String?
    @Option(
        help: ArgumentHelp("An SSH public key. Defaults to one in ~/.ssh, or to a new one.", valueName: "file.pub"),
        completion: .file(extensions: ["pub"]))
    var key: String?
    @Option(help: "The login user for the ssh command. Defaults to the image's, then to root.") var user: String?
    @Option(help: "A network's name or id. Defaults to the project's oldest with a route out.") var network: String?
    @Option(help: ArgumentHelp("What a file or URL must match: sha256:HEX or sha512:HEX.", valueName: "sum"))
    var checksum: String?
    @Option(help: "The format of a file or URL, such as qcow2 or raw. Defaults to the file's, or the URL's suffix.")
    var format: String?
    @Option(help: ArgumentHelp("How long to wait for the server and its SSH.", valueName: "duration"))
    var timeout = "15m"

    private static let maxTimeoutSeconds: Int64 = 86_400

    func run() throws {
        guard let seconds = Quantities.wholeSeconds(timeout), (1...Self.maxTimeoutSeconds).contains(seconds) else {
            throw ValidationError("--timeout takes whole seconds from 1s to 1d, such as 90s or 15m")
        }
        guard !image.isEmpty else { throw ValidationError("the image must not be empty") }
        var request = LaunchRequest(image: image, timeout: .seconds(seconds))
        request.name = name
        request.flavor = flavor
        request.key = key
        request.user = user
        request.network = network
        request.checksum = checksum
        request.format = format
        let server = try LaunchServer(request, cloud.signIn(), log: ProgressLog()).run()
        let command = server.sshCommand.map(Quoting.shell).joined(separator: " ")
        let document: JSONValue = [
            "id": .string(server.id), "name": .string(server.name), "address": .string(server.address),
            "user": .string(server.user), "identity_file": JSONValue(server.identityFile), "ssh": .string(command),
        ]
        print(cloud.json ? document.text : command)
    }
}
