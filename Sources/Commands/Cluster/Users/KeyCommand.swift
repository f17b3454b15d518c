import ArgumentParser

/// `ringfort key`: pairs with which users sign requests of the S3 API.
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Manage the access keys of users for the S3 API.",
        discussion: """
            A user of the store can sign S3 requests with ACCOUNT:USER as the access key and their password as the secret key. \
            Additional key pairs are for applications that should not know the password. A user has up to 8. They carry \
            the user's permissions, work on every node, and are removed with the user. A user of the identity service \
            always needs a pair, which is for one project.

            Examples:
              ringfort key create --data ./data photos:ann
              ringfort key list --data ./data photos:ann --json
              ringfort key delete --data ./data photos:ann RFAKQ5T7YH2MZK4X6B3N
            """,
        subcommands: [Add.self, Remove.self, List.self])

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a key pair, or import an existing one.",
            discussion: """
                A new secret key is shown only once. Import a pair from MinIO, Ceph or another S3 store so that its \
                applications keep their credentials. Upgrade all nodes before the first import.

                Examples:
                  ringfort key create photos:ann >> credentials.env
                  ringfort key create photos:ann --access-key photo-app --secret-key-file ./secret
                """)
        @OptionGroup var options: AdminOptions
        @Argument(help: UserCommand.Name.help) var name: UserCommand.Name
        @Option(help: "The access key to import: 3 to 128 letters, digits and . _ - @ +") var accessKey: String?
        @Option(help: "Its secret key, 8 to 256 characters. Visible in the process list.") var secretKey: String?
        @Option(help: ArgumentHelp("Read the secret key from a file; - is standard input.", valueName: "file"))
        var secretKeyFile: String?
        @Option(help: "For a user of the identity service. Defaults to their default or only project.")
        var project: String?

        func validate() throws {
            guard [secretKey, secretKeyFile].count(where: { $0 != nil }) == (accessKey == nil ? 0 : 1) else {
                throw ValidationError(
                    "to import a pair, give --access-key and either --secret-key or --secret-key-file")
            }
        }

        func run() throws {
            let text = try secretKeyFile.map(ProcessEnvironment.secret(inFile:))
            try options.show(
                AddKey(name: name.text, project: project, accessKey: accessKey, secretKey: text ?? secretKey))
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a key pair. Requests signed with it are refused from then on.",
            discussion: "Example: ringfort key delete --data ./data photos:ann RFAKQ5T7YH2MZK4X6B3N")
        @OptionGroup var options: AdminOptions
        @Argument(help: UserCommand.Name.help) var name: UserCommand.Name
        @Argument(help: "The access key, as `list` shows it.") var key: String
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try options.show(RemoveKey(name: name.text, key: key)) {
                try confirmation.ask("Delete the key \(key) of \(name)?")
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the access keys of a user, without their secrets.",
            discussion: "Example: ringfort key list --data ./data photos:ann")
        @OptionGroup var options: AdminOptions
        @Argument(help: UserCommand.Name.help) var name: UserCommand.Name

        func run() throws { try options.show(ListKeys(name: name.text)) }
    }
}
