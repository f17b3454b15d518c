import ArgumentParser
import CommandKit
import Launch

/// `ringfort server`
struct ServerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "server", abstract: "List, log in to, change, back up and delete servers.",
        discussion: "`ringfort launch` creates one.",
        subcommands: [
            List.self, Show.self, SSH.self, Console.self, Start.self, Stop.self, Reboot.self, Resize.self, Grow.self,
            Attach.self, Detach.self, Open.self, Close.self, ServerAddressCommand.self, Rename.self, Clone.self,
            Migrate.self, ServerSnapshotCommand.self, ServerBackupCommand.self, Rewind.self, Delete.self,
        ])

    static let timeHelp = ArgumentHelp(
        "A time with its zone, such as 2030-01-31T14:05:00Z, or one such as '10m ago'.", valueName: "time")

    struct Rewind: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rewind",
            abstract: "Take a server back to any second in its rewind window, or set or show that window.",
            discussion: """
                The server restarts. A snapshot keeps its present state.

                Example:
                  ringfort server rewind web --window 24h
                  ringfort server rewind web --to '10m ago'
                """)

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(help: ServerCommand.timeHelp) var to: String?
        @Option(help: "Rewind only this disk, such as vdb. Can be repeated.") var disk: [String] = []
        @Option(
            help: ArgumentHelp(
                "Keep this much history from now on: 1m to 30d, or 0 to drop it.", valueName: "duration"),
            transform: OptionValues.wholeSeconds)
        var window: Int?
        @OptionGroup var confirmation: Confirmation

        func validate() throws {
            guard to == nil || window == nil else { throw ValidationError("Give either --to or --window.") }
            guard to != nil || disk.isEmpty else { throw ValidationError("--disk needs --to.") }
        }

        func run() throws {
            try cloud.run { session in
                let client = RewindClient(session)
                guard let to else {
                    return try client.window(ofServer: server, setTo: window, confirm: confirmation.ask)
                }
                return try client.rewind(server: server, to: to, disks: disk)
            }
        }
    }

    struct Grow: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "grow",
            abstract: "Grow a server's root disk while it runs.",
            discussion: "Example: ringfort server grow web --size 40")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(help: "The new size. A bare number is in GiB.", transform: { try Int($0) ?? SizeOptions.gibibytes($0) })
        var size: Int
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { session in
                try confirmation.ask("Grow the root disk of \(server) to \(size) GiB?")
                return try session.growRootDisk(of: server, to: size)
            }
        }
    }
}
