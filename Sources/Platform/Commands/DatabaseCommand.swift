import ArgumentParser
import CommandKit
import Launch
import ServiceAPI

/// `ringfort database`
struct DatabaseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "database", abstract: "Restore a database instance, or get the certificate that verifies it.",
        discussion: "`openstack database` does all else.", subcommands: [Restore.self, Archive.self, Certificate.self])

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Take an instance back to a time or a backup. Its present data goes to the trash.",
            discussion: """
                Examples:
                  ringfort database restore shop --to '10m ago'
                  ringfort database restore shop --to latest --name shop-copy
                """)

        @Argument(help: "The instance's name or id.") var instance: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(
            help: ArgumentHelp(
                "A time with its zone, such as 2030-01-31T14:05:00Z; one such as '10m ago'; or 'latest'.",
                valueName: "time"))
        var to: String?
        @Option(help: ArgumentHelp("The name or id of one of its backups.", valueName: "name")) var backup: String?
        @Option(help: "Make a new instance with this name, and leave the present one as it is.") var name: String?
        @OptionGroup var confirmation: Confirmation

        func validate() throws {
            guard (to == nil) != (backup == nil) else { throw ValidationError("Give either --to or --backup.") }
        }

        func run() throws {
            try cloud.run { session in
                try DatabaseInstances(session).restore(instance, time: to, backup: backup, as: name) {
                    try confirmation.ask($0, warning: "Its clients lose their connections, and all later changes.")
                }
            }
        }
    }

    struct Archive: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "archive",
            abstract: "Show the times that an instance can be restored to, or set how far back.",
            discussion: "Example: ringfort database archive shop --days 14")

        @Argument(help: "The instance's name or id.") var instance: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(help: "Keep the log for 0 to \(DatabaseLimits.maxArchiveDays) days. 0 turns the archive off.")
        var days: Int?
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { try DatabaseInstances($0).archive(of: instance, days: days, confirm: confirmation.ask) }
        }
    }

    struct Certificate: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "certificate", abstract: "Print the CA certificate with which clients verify an instance.",
            discussion: "Example: ringfort database certificate shop >ca.pem")

        @Argument(help: "The instance's name or id.") var instance: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try DatabaseInstances($0).certificate(of: instance) } }
    }
}
