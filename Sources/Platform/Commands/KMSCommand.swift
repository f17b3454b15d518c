import ArgumentParser
import CommandKit
import Launch

/// `ringfort kms`
struct KMSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kms", abstract: "Manage the keys that encrypt objects and volumes.",
        subcommands: [
            Create.self, List.self, Disable.self, Enable.self, Rotate.self, Delete.self, Destroy.self, Root.self,
        ])

    struct Target: ParsableArguments {
        @Argument(help: "The key's name or id.") var key: String
        @OptionGroup var cloud: ScopedAccessOptions

        func perform(_ action: KeyClient.Action) throws { try cloud.run { try KeyClient($0).perform(action, on: key) } }
    }

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Generate a key for SSE-KMS in your project.", discussion: "Example: ringfort kms create payroll")
        @Argument(help: "The name that S3 clients give as the key id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws { try cloud.run { try KeyClient($0).create(name) } }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List your project's keys.", discussion: "Example: ringfort kms list --json")
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try KeyClient($0).list() } }
    }

    struct Disable: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "disable",
            abstract: "Stop all reads and writes of what a key encrypts.",
            discussion: "Example: ringfort kms disable payroll")
        @OptionGroup var target: Target

        func run() throws { try target.perform(.disable) }
    }

    struct Enable: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "enable",
            abstract: "Enable a key, and cancel its deletion.", discussion: "Example: ringfort kms enable payroll")
        @OptionGroup var target: Target

        func run() throws { try target.perform(.enable) }
    }

    struct Rotate: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate",
            abstract: "Add a version for new data. Existing data stays readable.",
            discussion: "Example: ringfort kms rotate payroll")
        @OptionGroup var target: Target

        func run() throws { try target.perform(.rotate) }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Disable a key now, and destroy it and its data after a waiting period.",
            discussion: "Example: ringfort kms delete payroll --after 7d")
        @OptionGroup var target: Target
        @Option(
            help: ArgumentHelp("The waiting period, from 7d to 365d. (default: 30d)", valueName: "days"),
            transform: OptionValues.wholeDays)
        var after: Int?
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try target.cloud.run { session in
                try confirmation.ask(
                    "Delete the key \(target.key), and all data that it encrypts?",
                    warning: "After the waiting period, this cannot be undone.")
                return try KeyClient(session).delete(target.key, days: after)
            }
        }
    }

    struct Destroy: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "destroy",
            abstract: "Confirm the end of a key that data still needs. For administrators.",
            discussion: """
                A key that a volume or a locked object needs outlasts its waiting period. This destroys it then.

                Example: ringfort kms destroy payroll
                """)
        @OptionGroup var target: Target
        @OptionGroup var confirmation: Confirmation

        func run() throws { try target.cloud.run { try KeyClient($0).destroy(target.key, confirm: confirmation.ask) } }
    }

    struct Root: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "root",
            abstract: "Show or move the root key, which encrypts all keys and secrets. For administrators.",
            subcommands: [Show.self, Vault.self, Local.self], defaultSubcommand: Show.self)
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show where the root key is, and test it.", discussion: "Example: ringfort kms root show")
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws { try cloud.run { try KeyClient($0).showRoot() } }
    }

    struct Move: ParsableArguments {
        @Flag(help: "Go on although the present root key is unavailable. Its keys and secrets stay, and still need it.")
        var leaveUnreadable = false
    }

    struct Vault: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "vault",
            abstract: "Use a transit key of Vault or OpenBao as the root key.",
            discussion: """
                Run it again, with all options, for a new address or token, or after Vault has rotated the key.

                Example: ringfort kms root vault https://vault.example.com:8200 --key ringfort --token-file token
                """)
        @Argument(help: "Vault's address.") var url: String
        @Option(help: ArgumentHelp("The transit key.", valueName: "name")) var key: String
        @Option(help: ArgumentHelp("A file with a periodic token.", valueName: "file"), completion: .file())
        var tokenFile: String
        @Option(help: ArgumentHelp("Where the transit engine is mounted.", valueName: "path")) var mount = "transit"
        @Option(help: ArgumentHelp("Vault's namespace.", valueName: "path")) var namespace: String?
        @Option(help: ArgumentHelp("Vault's certificate authority, in PEM.", valueName: "file"), completion: .file())
        var caFile: String?
        @OptionGroup var move: Move
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run {
                try KeyClient($0).useVault(
                    url: url, key: key, mount: mount, namespace: namespace, tokenFile: tokenFile, caFile: caFile,
                    leavingUnreadable: move.leaveUnreadable)
            }
        }
    }

    struct Local: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "local",
            abstract: "Use the cluster key as the root key again.",
            discussion: "Example: ringfort kms root local")
        @OptionGroup var move: Move
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws { try cloud.run { try KeyClient($0).useClusterKey(leavingUnreadable: move.leaveUnreadable) } }
    }
}
