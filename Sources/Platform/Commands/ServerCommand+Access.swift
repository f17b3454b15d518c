import ArgumentParser
import CommandKit
import Glibc
import JSON
import Launch

/// The commands that look at a server, or into it.
extension ServerCommand {
    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the project's servers.",
            discussion: "Example: ringfort server list")

        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerReports($0).list() } }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show a server's status, addresses, open ports and hardware.",
            discussion: "Example: ringfort server show web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerReports($0).show(server) } }
    }

    struct SSH: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ssh",
            abstract: "Log in to a server with ssh, or run a command there.",
            discussion: """
                Finds the address, the user and the key. With --json, prints them instead.

                Example: ringfort server ssh web -- df -h
                """)

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Argument(help: "After --: options for ssh, and a command.") var arguments: [String] = []
        @Option(help: "The login user. Defaults to that of the launch, then to the image's, then to root.") var user:
            String?
        @Flag(name: .customLong("private"), help: "Use the server's own address, not its floating IP.") var isPrivate =
            false

        func run() throws {
            let target = try cloud.signIn().sshTarget(server, user: user, privately: isPrivate)
            guard !cloud.json else { return print(target.document.text) }
            execvp("ssh", (target.sshCommand + arguments).map { strdup($0) } + [nil])
            throw CommandError("cannot run ssh: \(String(cString: strerror(errno))). Is OpenSSH's client installed?")
        }
    }

    struct Console: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "console",
            abstract: "Open a server's serial console, which Ctrl-] leaves; or print the link to its screen.",
            discussion: "Example: ringfort server console web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Flag(help: "Print what the guest has written so far, and exit.") var log = false
        @Flag(help: "Print a link that shows its screen in a browser, and exit.") var screen = false

        func validate() throws {
            guard !log || !screen else { throw ValidationError("Give either --log or --screen.") }
            guard log || screen || !cloud.json else { throw ValidationError("--json needs --log or --screen.") }
        }

        func run() throws {
            guard !screen else { return try cloud.run { try $0.screen(of: server) } }
            guard !log else { return try cloud.run { try SerialConsole(of: server, $0).output() } }
            try SerialConsole(of: server, cloud.signIn()).attach(log: ProgressLog())
        }
    }
}
