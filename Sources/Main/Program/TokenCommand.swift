import Access
import ArgumentParser
import CloudRuntime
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
            commandName: "create",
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
            if let member = try MemberFile.open(ClusterDirectory(data)), member.advertise == nil,
                ["0.0.0.0", "::"].contains(member.listen)
            {
                let note =
                    "Other machines cannot join until this node has an address for them. Run `ringfort init "
                    + "--advertise ADDRESS`, or restart `ringfort up` with that option.\n"
                _ = write(STDERR_FILENO, note, note.utf8.count)
            }
            let directory = ClusterDirectory(data)
            let invitation = try Invitation(from: directory, role: role, seconds: ttl, hostOptions: ServiceRegistry.hostRole.joinOptions(in: directory))
            guard !json else { return print(invitation.json.text) }
            if let command = invitation.command {
                Terminal.say("On the next machine, install the packages and run:\n  \(command)\nThe token alone:")
            }
            print(invitation.token)
        }
    }
}

extension NodeRole: ExpressibleByArgument {
    package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
