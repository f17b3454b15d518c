import Access
import ArgumentParser

/// `ringfort user`: the users of the store and of the identity service.
struct UserCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user",
        abstract: "List, create, disable and delete users.",
        discussion: """
            A user of the store is written ACCOUNT:USER and uses the storage account AUTH_ACCOUNT. A name without a \
            colon, or an id, means a user of the identity service. Users are shared by the whole cluster, so these \
            commands work on any node, and through an administrator's login. The command waits until the change is active on that node; \
            other reachable nodes apply it within two seconds. A node that is unreachable or stopped, including this \
            one, catches up when it returns. If two changes to a user conflict, the later one wins. Changing a key or \
            removing a user revokes the user's tokens.

            Examples:
              ringfort user create --data ./data photos:ann --role .admin
              ringfort user list --data ./data --json
              ringfort user set-key --data ./data photos:ann --key "a better one"
              ringfort user delete --data ./data photos:ann
            """,
        subcommands: [
            Add.self, Remove.self, List.self, SetKey.self, Disable.self, Enable.self, UserRevokeCommand.self,
            UserPolicyCommand.self,
        ])

    /// ACCOUNT:USER, or the name or id of a user of the identity service.
    struct Name: ExpressibleByArgument, CustomStringConvertible, ProjectArgument {
        static var help: ArgumentHelp { "ACCOUNT:USER, or a user of the identity service." }

        let text: String

        init?(argument: String) {
            let own = AllUsers.StoreName(argument)
            guard !argument.isEmpty, own?.account.isEmpty != true, own?.user.isEmpty != true else { return nil }
            text = argument
        }

        var description: String { text }
        var auditedAccount: [UInt8]? { AllUsers.StoreName(text).map { StorageAccount.name(of: $0.account) } }
    }

    /// The key (password) that a user is to have.
    struct KeyOptions: ParsableArguments {
        @Option(help: "The user's key (password).") var key: String?
        @Option(
            help: ArgumentHelp("Read the key from a file; - is standard input.", valueName: "file"), completion: .file()
        )
        var keyFile: String?

        func validate() throws {
            guard key == nil || keyFile == nil else { throw ValidationError("give either --key or --key-file") }
        }

        func read() throws -> String? {
            try keyFile.map(ProcessEnvironment.secret(inFile:)) ?? key
        }
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a user.",
            discussion: """
                Without --key, a random key is generated and printed. Roles: .admin owns the account; .reseller_admin \
                can act on every account; .service is for the service token of composite requests. A user without a \
                role can do only what ACLs allow.

                Examples:
                  ringfort user create --data ./data photos:ann --role .admin
                  ringfort user create --data ./data carl --project web --role member
                """)
        @OptionGroup var options: AdminOptions
        @Argument(help: Name.help) var name: Name
        @OptionGroup var key: KeyOptions
        @Option(name: .customLong("role"), help: "A role; repeat for several.") var roles: [String] = []
        @Option(help: "The project in which a user of the identity service gets the roles, or else member.")
        var project: String?
        @Option(help: "The domain of a user of the identity service.") var domain: String?

        func run() throws {
            let request = AddUser(name: name.text, key: try key.read(), roles: roles, project: project, domain: domain)
            if let problem = request.problem { throw ValidationError(problem) }
            try options.show(request)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a user.",
            discussion: """
                The user's tokens are revoked. The data in the account is kept.

                Example: ringfort user delete --data ./data photos:ann
                """)
        @OptionGroup var options: AdminOptions
        @Argument(help: Name.help) var name: Name
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try options.show(RemoveUser(name: name.text)) {
                try confirmation.ask("Delete the user \(name), with their keys and policies?")
            }
        }
    }

    struct SetKey: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-key", abstract: "Change a user's key (password).",
            discussion: """
                The user's existing tokens are revoked. Without --key, a random key is generated and printed.

                Example: ringfort user set-key --data ./data photos:ann
                """)
        @OptionGroup var options: AdminOptions
        @Argument(help: Name.help) var name: Name
        @OptionGroup var key: KeyOptions

        func run() throws { try options.show(SetUserKey(name: name.text, key: key.read())) }
    }

    struct Disable: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "disable", abstract: "Lock a user out, and keep their keys and roles.",
            discussion: """
                It also works on a stopped node, and then takes effect when the node starts.

                Example: ringfort user disable --data ./data photos:ann
                """)
        @OptionGroup var options: AdminOptions
        @Argument(help: Name.help) var name: Name

        func run() throws {
            if try options.show(SetUserState(name: name.text, enabled: false)).hasProblems { throw ExitCode.failure }
        }
    }

    struct Enable: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "enable", abstract: "Let a disabled user in again.",
            discussion: "Example: ringfort user enable --data ./data photos:ann")
        @OptionGroup var options: AdminOptions
        @Argument(help: Name.help) var name: Name

        func run() throws { try options.show(SetUserState(name: name.text, enabled: true)) }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the users and their roles; keys are not shown.",
            discussion: "Example: ringfort user list --data ./data --json --all")
        @OptionGroup var options: AdminOptions
        @Flag(help: "With --json, also list the users of the identity service, and each user's kind.") var all = false

        func run() throws {
            let report = try options.show(ListUsers(kinds: all || !options.json ? .all : .store))
            if all, report.hasProblems { throw ExitCode.failure }
        }
    }
}
