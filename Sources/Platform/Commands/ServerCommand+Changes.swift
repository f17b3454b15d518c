import ArgumentParser
import CommandKit
import Launch

/// The commands that rename, copy and move a server.
extension ServerCommand {
    struct Rename: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rename",
            abstract: "Rename a server. Its guest keeps its host name.",
            discussion: "Example: ringfort server rename web shop")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The new name.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerChanges(of: server, $0, log: ProgressLog()).rename(to: name) } }
    }

    struct Clone: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "clone",
            abstract: "Start a copy of a server, with all its disks and new addresses.",
            discussion: "Example: ringfort server clone web web-test")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The name of the copy.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ServerChanges(of: server, $0, log: ProgressLog()).clone(as: name) } }
    }

    struct Migrate: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "migrate",
            abstract: "For administrators: move a server to another host. A running one keeps running.",
            discussion: "Example: ringfort server migrate web --to node2")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Option(help: ArgumentHelp("The new host. Defaults to the scheduler's choice.", valueName: "host"))
        var to: String?
        @Flag(help: "Shut the guest down, and boot it on the new host.") var restart = false
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try ServerChanges(of: server, $0, log: ProgressLog()).migrate(to: to, restarting: restart) }
        }
    }
}
