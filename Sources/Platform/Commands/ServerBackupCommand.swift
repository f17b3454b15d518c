import ArgumentParser
import CommandKit
import Launch
import ServiceAPI

/// `ringfort server backup`
struct ServerBackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back servers up, to this store or another, and restore them.",
        subcommands: [
            Create.self, List.self, Restore.self, Attach.self, Detach.self, Verify.self, Protect.self, Unprotect.self,
            Delete.self, Import.self,
            Forget.self,
        ])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Back up all disks of a server as they are at one instant.",
            discussion: "Example: ringfort server backup create web --target offsite")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name. Defaults to one with the time.") var name: String?
        @Option(help: "A description.") var description: String?
        @Option(help: "A backup target, or local for this store. Defaults to the default target.") var target: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run {
                try RestorePointClient($0, .backup).create(
                    of: server, name: name, description: description, target: target)
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List backups, newest first.", discussion: "Example: ringfort server backup list web")

        @Argument(help: "A server's name or id. Defaults to all of the project.", completion: .names(.server))
        var server: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try RestorePointClient($0, .backup).list(of: server) }
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract:
                "Restart a server from a backup, after a snapshot of the present; or make a new server or volume.",
            discussion: "Example: ringfort server backup restore web --new-server web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id. Defaults to the newest.") var name: String?
        @OptionGroup var options: RestoreOptions
        @Flag(help: "With --new-volume: write zeros for damaged chunks, and name them.") var skipDamaged = false
        @OptionGroup var cloud: ScopedAccessOptions

        func validate() throws {
            guard !skipDamaged || options.newVolume != nil else {
                throw ValidationError("--skip-damaged needs --new-volume.")
            }
        }

        func run() throws {
            try cloud.run {
                try options.restore(.backup, name, of: server, in: $0, skipsDamage: skipDamaged)
            }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Read a backup back, and check every chunk.",
            discussion: "Example: ringfort server backup verify web")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id. Defaults to the newest.") var name: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                return try client.verify(client.find(name, of: server))
            }
        }
    }

    struct Protect: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "protect",
            abstract: "Keep a backup from being deleted or pruned.",
            discussion: "Example: ringfort server backup protect web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                return try client.setProtection(of: client.find(name, of: server), to: true)
            }
        }
    }

    struct Unprotect: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unprotect",
            abstract: "Let a backup be deleted or pruned again.",
            discussion: "Example: ringfort server backup unprotect web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                return try client.setProtection(of: client.find(name, of: server), to: false)
            }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a backup. No other depends on it.",
            discussion: "Example: ringfort server backup delete web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @Argument(help: "The backup's name or id.") var name: String
        @Flag(help: "For administrators: forget it if deleting it at its target fails.") var force = false
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                let point = try client.find(name, of: server)
                try confirmation.ask("Delete the backup \(name) of \(server)?")
                return try client.delete(point, isForced: force)
            }
        }
    }

    struct Forget: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forget",
            abstract: "For administrators: remove backups from this cloud, and leave them at their target.",
            discussion: "Example: ringfort server backup forget web monday")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String?
        @Argument(help: "The backup's name or id.") var name: String?
        @Option(help: "Forget all of the project's backups at this target.") var target: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func validate() throws {
            guard target == nil ? name != nil : server == nil else {
                throw ValidationError("Give either a server and a backup, or --target.")
            }
        }

        func run() throws {
            try cloud.run { session in
                let client = RestorePointClient(session, .backup)
                let named = try server.map { [try client.find(name, of: $0)] }
                return try client.forget(named ?? target.map(client.all) ?? [])
            }
        }
    }

    struct Import: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import",
            abstract: "For administrators: add the backups that a lost cloud has left at a target.",
            discussion: """
                Each backup returns to the project that made it. If this cloud lacks that project, yours gets it.

                Example: ringfort server backup import offsite
                """)

        @Argument(help: "The name of the backup target.") var target: String
        @Option(
            help: ArgumentHelp("Give your project the backups of this old project, and no others.", valueName: "id"))
        var sourceProject: String?
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try RestorePointClient($0, .backup).importAll(from: target, sourceProject: sourceProject) }
        }
    }
}
