import Access
import ArgumentParser
import ClusterMap
import Daemon
import LocalNode
import Ring
import S3Protocol

/// `ringfort user policy`: what users may do through the S3 API.
struct UserPolicyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy",
        abstract: "Manage the IAM policies that control what users can do through the S3 API.",
        discussion: """
            A user without a role can do what bucket ACLs and bucket policies allow. A user policy, in AWS IAM syntax, \
            grants more access within the user's account, or denies an action regardless of what else allows it. A \
            user's policies can total 10,240 bytes. You can also set them with the AWS CLI: `aws iam put-user-policy`.

            Examples:
              ringfort user policy set --data ./data photos:ann read-cats policy.json
              ringfort user policy list --data ./data photos:ann
              ringfort user policy show --data ./data photos:ann read-cats
              ringfort user policy remove --data ./data photos:ann read-cats
            """,
        subcommands: [Set.self, Remove.self, Show.self, List.self])

    struct Set: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Add a policy to a user, or replace the one with the same name.",
            discussion: """
                policy.json:
                  {"Version": "2012-10-17",
                   "Statement": {"Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetObject"],
                                 "Resource": ["arn:aws:s3:::cats", "arn:aws:s3:::cats/*"]}}

                Example: ringfort user policy set --data ./data photos:ann read-cats policy.json
                """)
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String
        @Argument(help: "The file with the policy document; - is standard input.") var file: String

        func run() throws {
            let document = try FileOwner.asCaller { try RingFileAccess.read(file == "-" ? "/dev/stdin" : file) }
            do { try UserPolicy.check(document) } catch { throw CommandError("\(file): \(error.message)") }
            func set(in users: inout UserFile) throws(UserFile.Failure) {
                try users.setPolicy(
                    NamedPolicy(name: Array(name.utf8), document: document), account: user.account, name: user.user,
                    now: WallClock.system.ticks)
            }
            let hasOlderNodes = try ClusterDirectory(options.data).storedMap()?.isUpgraded == false
            try UserCommand.edit(options) { users throws(UserFile.Failure) in
                if hasOlderNodes { try users.keepingFormat(set) } else { try set(in: &users) }
            }
            UserPolicyCommand.report(options, name, "set")
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a policy from a user.",
            discussion: "Example: ringfort user policy remove --data ./data photos:ann read-cats")
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String

        func run() throws {
            try UserCommand.edit(options) { users throws(UserFile.Failure) in
                try users.removePolicy(
                    Array(name.utf8), account: user.account, name: user.user, now: WallClock.system.ticks)
            }
            UserPolicyCommand.report(options, name, "removed")
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Print the document of a policy.",
            discussion: "Example: ringfort user policy show --data ./data photos:ann read-cats")
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String

        func run() throws {
            let policies = try UserPolicyCommand.policies(of: user, options)
            guard let policy = policies.first(where: { $0.name.elementsEqual(name.utf8) }) else {
                throw CommandError("\(UserFile.Failure.noSuchPolicy)")
            }
            print(String(decoding: policy.document, as: UTF8.self))
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the policies of a user.",
            discussion: "Example: ringfort user policy list --data ./data photos:ann --json")
        @OptionGroup var options: UserCommand.Options
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name

        func run() throws {
            let names = try UserPolicyCommand.policies(of: user, options).map {
                String(decoding: $0.name, as: UTF8.self)
            }
            if options.json { return print(JSONValue.array(names.map { .string($0) }).text) }
            for name in names { print(name) }
        }
    }

    private static func policies(of user: UserCommand.Name, _ options: UserCommand.Options) throws -> [NamedPolicy] {
        do { return try options.store().load().user(user.account, user.user).policies } catch {
            throw CommandError("\(error)")
        }
    }

    private static func report(_ options: UserCommand.Options, _ name: String, _ done: String) {
        guard options.json else { return print(name, done) }
        print(JSONValue.object([JSONMember("policy", .string(name)), JSONMember(done, .bool(true))]).text)
    }
}
