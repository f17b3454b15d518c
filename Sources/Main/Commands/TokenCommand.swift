import Access
import ArgumentParser
import ClusterMap
import Daemon
import Glibc
import Membership
import Ring

/// `ringfort token`: what lets a new node into the cluster.
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create join tokens for new nodes.",
        discussion: """
            Example:
              ringfort token create --data ./data --ttl 600
            """,
        subcommands: [Create.self])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a single-use token that lets one node join.",
            discussion: """
                Until the token expires, anyone who has it can join the cluster and obtain its secrets, so treat it \
                like a password. The whole command for the next machine goes to standard error. Nothing is stored until it is used. The store does not need to be running.

                Examples:
                  ringfort token create --data ./data
                  ringfort token create --data ./data --role storage --ttl 600 --json
                """)

        @OptionGroup var location: DataOptions
        var data: String { location.path }
        @Option(help: "The role of the new node: storage (devices), proxy (the API) or all.") var role: NodeRole = .all
        @Option(
            help: "How long the token is valid, in seconds or as 15m, 2h, 7d (default: 1h).",
            transform: OptionValues.wholeSeconds)
        var ttl = 3_600
        @Flag(help: "Print the result as JSON.") var json = false

        private static let longest = 30 * 86_400

        func validate() throws {
            guard (1...Self.longest).contains(ttl) else {
                throw ValidationError("--ttl is a number of seconds from 1 to \(Self.longest)")
            }
        }

        func run() throws {
            let identity = try ClusterDirectory(data).open()
            if let member = try MemberFile.open(ClusterDirectory(data)), member.advertise == nil,
                ["0.0.0.0", "::"].contains(member.listen)
            {
                let note =
                    "Other machines cannot join until this node has an address for them. Run `ringfort init "
                    + "--advertise ADDRESS`, or restart `ringfort up` with that option.\n"
                _ = write(STDERR_FILENO, note, note.utf8.count)
            }
            let claim = JoinToken.Claim(
                id: try RandomBytes.make(16), role: role.tokenCode,
                expiry: UInt64(WallClock.system.seconds) + UInt64(ttl))
            let text = String(decoding: JoinToken(claim, clusterKey: identity.accessKey).text, as: UTF8.self)
            let command = try joinCommand(token: text)
            guard json else {
                if let command { Terminal.say("On the next machine, install the packages and run:\n  \(command)\nThe token alone:") }
                return print(text)
            }
            let value = JSONValue.object([
                JSONMember("token", .string(text)), JSONMember("role", .string(role.rawValue)),
                JSONMember("expires", .integer(Int(claim.expiry))),
                JSONMember("command", command.map { .string($0) } ?? .null),
            ])
            print(value.text)
        }

        /// `nil` unless this node has an address and a client port that another machine can use.
        private func joinCommand(token: String) throws -> String? {
            let directory = ClusterDirectory(data)
            guard let member = try MemberFile.open(directory), let node = try directory.storedMap()?.node(member.node),
                node.apiPort != 0, node.host != "localhost", node.host != "::1", !node.host.hasPrefix("127.")
            else { return nil }
            let url = "\(member.encryption.scheme)://\(Quoting.authority(node.host, node.apiPort))"
            let host = try HostSettings(directory)
            var options = ["--yes", "--join", url, "--token", token]
            if role == .storage || member.cloudPort == nil || member.cloudDatabase != nil && !member.usesControlPlane {
                options.append("--no-hypervisor")
            } else {
                // Addresses differ from host to host, so a network with one is left to the operator.
                let networks = (host.physicalNetworks ?? "").split(separator: ",").filter { !$0.contains("/") }
                options += ["--cloud-port", "\(member.cloudPort ?? 0)"] + networks.flatMap { ["--physical-network", String($0)] }
                if let type = host.virtType { options += ["--virt-type", type] }
            }
            return (["ringfort", "init"] + options.map { Quoting.shell($0) }).joined(separator: " ")
        }
    }
}

extension NodeRole: ExpressibleByArgument {
    package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
