import Access
import ArgumentParser
import Daemon
import Ring

/// `ringfort key`: pairs with which users sign requests of the S3 API.
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Manage the access keys of users for the S3 API.",
        discussion: """
            Every user can sign S3 requests with ACCOUNT:USER as the access key and their password as the secret key. \
            Additional key pairs are for applications that should not know the password. A user has up to 8. They carry \
            the user's permissions, work on every node, and are removed with the user.

            Examples:
              ringfort key add --data ./data photos:ann
              ringfort key list --data ./data photos:ann --json
              ringfort key remove --data ./data photos:ann RFAKQ5T7YH2MZK4X6B3N
            """,
        subcommands: [Add.self, Remove.self, List.self])

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Create a key pair, or import an existing one.",
            discussion: """
                A new secret key is shown only once. Import a pair from MinIO, Ceph or another S3 store so that its \
                applications keep their credentials. Upgrade all nodes before the first import.

                Examples:
                  ringfort key add photos:ann >> credentials.env
                  ringfort key add photos:ann --access-key photo-app --secret-key-file ./secret
                """)
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var name: UserCommand.Name
        @Option(help: "The access key to import: 3 to 128 letters, digits and . _ - @ +") var accessKey: String?
        @Option(help: "Its secret key, 8 to 256 characters. Visible in the process list.") var secretKey: String?
        @Option(help: ArgumentHelp("Read the secret key from a file; - is standard input.", valueName: "file"))
        var secretKeyFile: String?

        func validate() throws {
            guard [secretKey, secretKeyFile].count(where: { $0 != nil }) == (accessKey == nil ? 0 : 1) else {
                throw ValidationError(
                    "to import a pair, give --access-key and either --secret-key or --secret-key-file")
            }
        }

        private func importPair(_ accessKey: String) throws {
            let text = try secretKeyFile.map { try CommandEnvironment.contents(ofFile: $0 == "-" ? "/dev/stdin" : $0) }
            let (id, secret) = (Array(accessKey.utf8), Array((text ?? secretKey ?? "").utf8))
            let problem = try UserCommand.edit(options) { users throws(UserFile.Failure) -> String? in
                if let problem = users.importProblem(id: id, secret: secret) { return problem }
                try users.importAccessKey(
                    id: id, secret: secret, account: name.account, name: name.user, now: WallClock.system.ticks)
                return nil
            }
            if let problem { throw CommandError(problem) }
            let members = [
                JSONMember("user", .string(name.text)), JSONMember("access_key", .string(accessKey)),
                JSONMember("imported", .bool(true)),
            ]
            print(options.json ? JSONValue.object(members).text : "\(accessKey) imported for \(name.text)")
        }

        func run() throws {
            if let accessKey { return try importPair(accessKey) }
            let pair = try UserCommand.edit(options) { users throws(UserFile.Failure) in
                try users.addAccessKey(account: name.account, name: name.user, now: WallClock.system.ticks)
            }
            let (id, secret) = (String(decoding: pair.id, as: UTF8.self), String(decoding: pair.secret, as: UTF8.self))
            guard options.json else {
                return print("export AWS_ACCESS_KEY_ID=\(id)\nexport AWS_SECRET_ACCESS_KEY=\(secret)")
            }
            let members = [
                JSONMember("user", .string(name.text)), JSONMember("access_key", .string(id)),
                JSONMember("secret_key", .string(secret)),
            ]
            print(JSONValue.object(members).text)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a key pair. Requests signed with it are refused from then on.",
            discussion: "Example: ringfort key remove --data ./data photos:ann RFAKQ5T7YH2MZK4X6B3N")
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var name: UserCommand.Name
        @Argument(help: "The access key, as `list` shows it.") var key: String

        func run() throws {
            try UserCommand.edit(options) { users throws(UserFile.Failure) in
                try users.removeAccessKey(
                    Array(key.utf8), account: name.account, name: name.user, now: WallClock.system.ticks)
            }
            guard options.json else { return print(key, "removed") }
            print(JSONValue.object([JSONMember("access_key", .string(key)), JSONMember("removed", .bool(true))]).text)
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the access keys of a user, without their secrets.",
            discussion: "Example: ringfort key list --data ./data photos:ann")
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var name: UserCommand.Name

        func run() throws {
            let user: UserFile.User
            do { user = try options.store().load().user(name.account, name.user) } catch {
                throw CommandError("\(error)")
            }
            if options.json {
                let list = user.accessKeys.map { pair in
                    JSONValue.object([
                        JSONMember("access_key", .string(String(decoding: pair.id, as: UTF8.self))),
                        JSONMember("created", .integer(Int(pair.created / UserFile.ticksPerSecond))),
                    ])
                }
                return print(JSONValue.array(list).text)
            }
            for pair in user.accessKeys { print(String(decoding: pair.id, as: UTF8.self)) }
        }
    }
}
