import ArgumentParser
import Launch
import ServiceAPI

/// `ringfort server backup`
struct ServerBackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back servers up, to this store or another, and restore them.",
        subcommands: [Create.self, List.self, Restore.self, Verify.self, Delete.self, Import.self])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Back up all disks of a server as they are at one instant.",
            discussion: "Example: ringfort server backup create web --target offsite")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name. Defaults to one with the time.") var name: String?
        @Option(help: "A description.") var description: String?
        @Option(help: "A backup target, or local for this store. Defaults to the default target.") var target: String?
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run {
                try RestorePointClient($0, .backup).create(
                    of: server, name: name, description: description, target: target)
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List backups, newest first.", discussion: "Example: ringfort server backup list web")

        @Argument(help: "A server's name or id. Defaults to all of the project.", completion: .names(.server))
        var server: String?
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try RestorePointClient($0, .backup).list(of: server) }
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Restart a server from a backup, after a snapshot of the present; or make a new server or volume.",
            discussion: "Example: ringfort server backup restore web --new-server web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id. Defaults to the newest.") var name: String?
        @OptionGroup var options: RestoreOptions
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try options.restore(name, of: server, with: RestorePointClient($0, .backup)) }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Read a backup back, and check every chunk.",
            discussion: "Example: ringfort server backup verify web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id. Defaults to the newest.") var name: String?
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                return try client.verify(client.find(name, of: server))
            }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a backup. No other depends on it.",
            discussion: "Example: ringfort server backup delete web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id.") var name: String
        @Flag(help: "For administrators: forget it even if its target is gone.") var force = false
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                return try client.delete(client.find(name, of: server), isForced: force)
            }
        }
    }

    struct Import: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "For administrators: add the backups that a lost cloud has left at a target to your project.",
            discussion: "Example: ringfort server backup import offsite")

        @Argument(help: "The name of the backup target.") var target: String
        @Option(help: ArgumentHelp("Only those of this project of the old cloud.", valueName: "id")) var sourceProject:
            String?
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try RestorePointClient($0, .backup).importAll(from: target, sourceProject: sourceProject) }
        }
    }
}
