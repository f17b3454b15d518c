import ArgumentParser
import CommandKit
import Launch

/// The commands that decide who reaches a server.
extension ServerCommand {
    fileprivate static let portsHelp: ArgumentHelp = "Ports such as 443, 53/udp, 8000-8100 or ping."

    struct Open: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "open",
            abstract: "Open ports of one server.",
            discussion: """
                Servers that share its security groups are not affected.

                Example: ringfort server open web 80 443
                """)

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: ServerCommand.portsHelp) var ports: [String]
        @Option(help: ArgumentHelp("Only for this address or network. Defaults to anywhere.", valueName: "cidr"))
        var from: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try ServerFirewall(of: server, $0, log: ProgressLog()).open(ports, from: from) }
        }
    }

    struct Close: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "close",
            abstract: "Close ports of one server, for every address.",
            discussion: "Example: ringfort server close web 80")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: ServerCommand.portsHelp) var ports: [String]
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerFirewall(of: server, $0, log: ProgressLog()).close(ports) } }
    }
}

/// `ringfort server address`
struct ServerAddressCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "address", abstract: "Give a server a floating IP, or take it away.",
        subcommands: [Attach.self, Detach.self])

    struct Attach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach",
            abstract: "Give a server a floating IP, unless it has one.",
            discussion: "Example: ringfort server address attach web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "A free floating IP of the project. Defaults to the server's last one, or another.")
        var address: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerAddressing(of: server, $0, log: ProgressLog()).attach(address) } }
    }

    struct Detach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach",
            abstract: "Take a server's floating IPs away. The project keeps them.",
            discussion: "Example: ringfort server address detach web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Flag(help: "Give them back to the external network. Another project may get them.") var release = false
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { session in
                let addressing = try ServerAddressing(of: server, session, log: ProgressLog())
                if release { try confirmation.ask("Give up the floating IPs of \(server)?") }
                return try addressing.detach(releasing: release)
            }
        }
    }
}
