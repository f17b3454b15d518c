import Access
import ArgumentParser
import ClusterMap
import Diagnostics
import JSON
import Login
import Proxy
import Ring

/// `ringfort remote`: the S3 endpoints that buckets can be replicated to.
struct RemoteCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remote", abstract: "Manage the S3 endpoints that buckets can be replicated to.",
        discussion: """
            A bucket's replication rule names a remote as arn:ringfort:replication::REMOTE:BUCKET. Remotes apply to the \
            whole cluster. Their credentials are stored encrypted, and are never shown.

            Example: ringfort remote list --data ./data
            """,
        subcommands: [Add.self, List.self, Remove.self], defaultSubcommand: List.self)

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Register a remote, or replace one.",
            discussion: """
                The accounts that you name can replicate to every bucket that the key may write. The endpoint is first \
                contacted when a replication rule names it.

                Example:
                  ringfort remote add offsite https://s3.example.com --access-key KEY --secret-key-file ./secret \\
                      --account photos
                """)

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the remote: lower-case letters, digits and hyphens.") var name: String
        @Argument(help: "The URL of its S3 API, without a bucket.") var url: String
        @Option(help: "The access key.") var accessKey: String
        @Option(help: ArgumentHelp("A file with the secret key; - is standard input.", valueName: "file"))
        var secretKeyFile: String
        @Option(help: "The region for signatures (default: us-east-1).") var region: String?
        @Option(help: "An account or a project that may replicate to it; repeat for several.") var account: [String] =
            []
        @Flag(help: "Let every account replicate to it.") var allAccounts = false
        @Flag(
            inversion: .prefixedNo, help: "Send SSE-S3 and SSE-KMS objects without asking the remote to encrypt them.")
        var allowUnencrypted: Bool?
        @Option(
            help: ArgumentHelp(
                "Bytes a second that each node may send, such as 10MiB; 0 is no limit.", valueName: "size"),
            transform: OptionValues.size)
        var rateLimit: Int64?
        @Flag(
            inversion: .prefixedNo,
            help: "In buckets that replicate both ways, delete a version here when it is deleted there by its id.")
        var shareDeletes: Bool?
        @Flag(help: "Change the remote of this name, for example its key. Options that you leave out stay.")
        var replace = false

        func validate() throws {
            guard account.isEmpty == allAccounts || replace && account.isEmpty else {
                throw ValidationError("give either --account or --all-accounts")
            }
        }

        func run() throws {
            let old = replace ? try Remote.all(in: options.ask { try $0.newestMap() }.settings)[name] : nil
            guard old != nil || allAccounts || !account.isEmpty else {
                throw ValidationError("give either --account or --all-accounts")
            }
            let accounts = allAccounts ? nil : account.isEmpty ? old?.accounts : try account.map(storageAccount)
            var remote = try Remote(
                name: name, url: url, region: region ?? old?.region ?? "us-east-1", accounts: accounts,
                allowsUnencrypted: allowUnencrypted ?? old?.allowsUnencrypted ?? false,
                rateLimit: rateLimit == 0 ? nil : rateLimit.map { Int($0) } ?? old?.rateLimit)
            remote.sharesDeletes = shareDeletes ?? old?.sharesDeletes ?? false
            let secret = try ProcessEnvironment.secret(inFile: secretKeyFile)
            let keys = ObjectKeys(clusterKey: try ClusterDirectory(options.data).open().accessKey)
            try remote.setCredentials(accessKey: accessKey, secretKey: secret, keys: keys)
            try options.ask { client in
                let known = try Remote.all(in: client.newestMap().settings)
                guard replace || known[name] == nil else {
                    throw CommandError("there already is a remote \(name); use --replace to change it")
                }
            }
            try options.change(
                .changeSettings([Remote.settingPrefix + name: remote.stored]), "Remote \(name) is \(remote.url)")
            if !options.json, remote.url.hasPrefix("http:") {
                print("Without https, objects cross the network unencrypted.")
            }
        }

        private func storageAccount(_ given: String) throws -> String {
            guard let path = StorePath(given), path.container == nil,
                !given.contains(where: { $0.isWhitespace || ",:;*\"".contains($0) })
            else { throw CommandError("\(given.debugDescription) is not an account; repeat --account for several") }
            let directory = ClusterDirectory(options.data)
            let users = try directory.users(directory.open()).load()
            let isProjectID =
                path.account.count == "AUTH_".utf8.count + 32
                && path.account.suffix(32).allSatisfy { Character(UnicodeScalar($0)).isHexDigit }
            guard !isProjectID, !users.list.contains(where: { StorageAccount.name(of: $0.account) == path.account })
            else {
                return path.description
            }
            // A project's account is named after its id.
            let projects = (try? CloudSession.signIn(openrcIn: options.data).projectIDs(named: given)) ?? []
            guard projects.count <= 1 else {
                throw CommandError(
                    "several projects are named \(given); use an id: \(projects.joined(separator: ", "))")
            }
            if projects.isEmpty { ProgressLog().step("There is no account or project \(given) yet.") }
            return projects.first.map { "AUTH_\($0)" } ?? path.description
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the remotes, without their credentials.",
            discussion: "Example: ringfort remote list --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let remotes = try Remote.all(in: options.ask { try $0.map() }.settings).values.filter { $0.site == nil }
                .sorted { $0.name < $1.name }
            guard !options.json else {
                return print(JSONValue(fields: ["remotes": remotes.map(Self.json)]).text)
            }
            var table = TextTable("NAME", "URL", "REGION", "ACCOUNTS")
            for remote in remotes {
                let accounts = remote.accounts?.joined(separator: ", ") ?? "all"
                let deletes = remote.sharesDeletes ? "  (shares deletes)" : ""
                let limit = remote.rateLimit.map { "  (up to \(Terminal.size(Int64($0)))/s)" } ?? ""
                table.add(
                    remote.name, remote.url, remote.region,
                    accounts + limit + deletes + (remote.allowsUnencrypted ? "  (allows unencrypted copies)" : ""))
            }
            print(table)
        }

        private static func json(_ remote: Remote) -> JSONValue {
            JSONValue(fields: [
                "name": remote.name, "url": remote.url, "region": remote.region, "all_accounts": remote.accounts == nil,
                "accounts": remote.accounts ?? [], "allow_unencrypted": remote.allowsUnencrypted,
                "share_deletes": remote.sharesDeletes, "rate_limit": remote.rateLimit,
            ])
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a remote. Nothing is deleted there.",
            discussion: "Example: ringfort remote remove offsite --data ./data")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the remote.") var name: String
        @Flag(help: "Remove it even if buckets replicate to it. Their changes then wait until it is added again.")
        var force = false

        func run() throws {
            let setting = Remote.settingPrefix + name
            guard setting != SiteLink.setting, try options.ask({ try $0.newestMap() }).settings[setting] != nil else {
                throw CommandError("there is no remote \(name): `ringfort remote list` shows them")
            }
            let users = force ? [] : try ReplicationClient(data: options.data).reports().filter { $0.remote == name }
            if let first = users.first {
                throw CommandError(
                    "\(users.count) bucket(s), such as \(first.bucket), replicate to \(name); delete their rules or use --force"
                )
            }
            try options.change(.changeSettings([Remote.settingPrefix + name: ""]), "Removed remote \(name)")
        }
    }
}
