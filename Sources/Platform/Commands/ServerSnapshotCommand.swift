import ArgumentParser
import CommandKit
import Launch
import ServiceAPI

/// `ringfort server snapshot`
struct ServerSnapshotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Take snapshots of servers, and restore them.",
        subcommands: [Create.self, List.self, Restore.self, Attach.self, Detach.self, Delete.self])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Take a snapshot of all disks of a server at one instant.",
            discussion: "Example: ringfort server snapshot create web before-upgrade")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The snapshot's name. Defaults to one with the time.") var name: String?
        @Option(help: "A description.") var description: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run {
                try RestorePointClient($0, .snapshot).create(of: server, name: name, description: description)
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List snapshots, newest first.", discussion: "Example: ringfort server snapshot list web")

        @Argument(help: "A server's name or id. Defaults to all of the project.", completion: .names(.server))
        var server: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try RestorePointClient($0, .snapshot).list(of: server) }
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract:
                "Restart a server from a snapshot, after a snapshot of the present; or make a new server or volume.",
            discussion: "Example: ringfort server snapshot restore web before-upgrade")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The snapshot's name or id. Defaults to the newest.") var name: String?
        @OptionGroup var options: RestoreOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try options.restore(.snapshot, name, of: server, in: $0) }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a snapshot. No other depends on it.",
            discussion: "Example: ringfort server snapshot delete web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The snapshot's name or id.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .snapshot)
                let point = try client.find(name, of: server)
                try confirmation.ask("Delete the snapshot \(name) of \(server)?")
                return try client.delete(point)
            }
        }
    }
}
