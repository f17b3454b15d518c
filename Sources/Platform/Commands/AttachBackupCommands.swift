import ArgumentParser
import CommandKit
import Launch
import ServiceAPI

/// Which disks of a server's snapshot or backup are attached, and where.
struct AttachOptions: ParsableArguments {
    @Argument(help: "The name or id of the server that it was taken of.", completion: .names(.server)) var server:
        String
    @Argument(help: "Its name or id. Defaults to the newest.") var name: String?
    @Option(help: "Only this disk, such as vdb. Can be repeated.") var disk: [String] = []
    @Option(help: ArgumentHelp("Attach it to this server instead.", valueName: "server"), completion: .names(.server))
    var to: String?

    func attach(with client: AttachedBackupClient) throws -> CommandResult {
        try client.attach(name, of: server, disks: disk, to: to)
    }
}

/// What is detached from which server.
struct DetachOptions: ParsableArguments {
    @Argument(help: "The name or id of the server that has it attached.", completion: .names(.server)) var server:
        String
    @Argument(help: "Its name or id. Defaults to all.") var name: String?

    func detach(with client: AttachedBackupClient) throws -> CommandResult { try client.detach(name, from: server) }
}

extension ServerBackupCommand {
    struct Attach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach",
            abstract: "Give a server the disks of a backup, read-only, to copy files from. Nothing is restored.",
            discussion: "Example: ringfort server backup attach web monday --disk vdb")

        @OptionGroup var options: AttachOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try options.attach(with: AttachedBackupClient($0, .backup)) } }
    }

    struct Detach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach",
            abstract: "Take an attached backup away from a server. Unmount it first.",
            discussion: "Example: ringfort server backup detach web")

        @OptionGroup var options: DetachOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try options.detach(with: AttachedBackupClient($0, .backup)) } }
    }
}

extension ServerSnapshotCommand {
    struct Attach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach",
            abstract: "Give a server the disks of a snapshot, read-only, to copy files from. Nothing is restored.",
            discussion: "Example: ringfort server snapshot attach web before-upgrade --disk vdb")

        @OptionGroup var options: AttachOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try options.attach(with: AttachedBackupClient($0, .snapshot)) } }
    }

    struct Detach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach",
            abstract: "Take an attached snapshot away from a server. Unmount it first.",
            discussion: "Example: ringfort server snapshot detach web")

        @OptionGroup var options: DetachOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try options.detach(with: AttachedBackupClient($0, .snapshot)) } }
    }
}

/// `ringfort volume backup`
struct VolumeBackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Attach the backup of a volume to a server, to copy files from it.",
        subcommands: [Attach.self, Detach.self])

    struct Attach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach",
            abstract: "Give a server a volume backup as a read-only disk. Nothing is restored.",
            discussion: "Example: ringfort volume backup attach web monday")

        @Argument(help: "The name or id of the server that gets it.", completion: .names(.server)) var server: String
        @Argument(help: "The volume backup's name or id.") var name: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws {
            try cloud.run { try AttachedBackupClient($0, .volumeBackup).attach(volumeBackup: name, to: server) }
        }
    }

    struct Detach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach",
            abstract: "Take an attached volume backup away from a server. Unmount it first.",
            discussion: "Example: ringfort volume backup detach web")

        @OptionGroup var options: DetachOptions
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try options.detach(with: AttachedBackupClient($0, .volumeBackup)) } }
    }
}
