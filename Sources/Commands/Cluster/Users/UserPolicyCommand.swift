import Access
import ArgumentParser
import JSON
import LocalNode
import Login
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
              ringfort user policy delete --data ./data photos:ann read-cats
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
        @OptionGroup var options: AdminOptions
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String
        @Argument(help: "The file with the policy document; - is standard input.") var file: String
        @Flag(help: "The document was written for MinIO. Rewrite it so that it means the same here.") var minio = false

        /// Leaves room for indentation, which does not count towards a policy's limit.
        private static let maxFileSize = 1 << 20

        func run() throws {
            let path = file == "-" ? "/dev/stdin" : file
            var document = Array(try ProcessEnvironment.text(ofFile: path, limit: Self.maxFileSize).utf8)
            if minio { document = MinIOPolicy.translate(userPolicy: document) }
            do { try UserPolicy.check(document) } catch { throw CommandError("\(file): \(error.message)") }
            let text = String(decoding: document, as: UTF8.self)
            try options.show(SetUserPolicy(user: user.text, name: name, document: text))
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a policy of a user.",
            discussion: "Example: ringfort user policy delete --data ./data photos:ann read-cats")
        @OptionGroup var options: AdminOptions
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try options.show(RemoveUserPolicy(user: user.text, name: name)) {
                try confirmation.ask("Delete the policy \(name) of \(user)?")
            }
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Print the document of a policy.",
            discussion: "Example: ringfort user policy show --data ./data photos:ann read-cats")
        @OptionGroup var options: AdminOptions
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name
        @Argument(help: "The name of the policy.") var name: String

        func run() throws {
            let policies = try UserPolicyCommand.policies(of: user, options)
                .filter { $0.name == name }
            guard let policy = policies.first else { throw CommandError("\(UserFile.Failure.noSuchPolicy)") }
            print(policy.document)
            for other in policies where other.document != policy.document {
                Terminal.say("The user has another policy of this name (\(other.origin ?? "inline")).".printable)
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the policies of a user: inline, attached, and those of their groups.",
            discussion: "Example: ringfort user policy list --data ./data photos:ann --json")
        @OptionGroup var options: AdminOptions
        @Argument(help: "ACCOUNT:USER") var user: UserCommand.Name

        func run() throws {
            let policies = try UserPolicyCommand.policies(of: user, options)
            if options.json { return print(JSONValue.array(policies.map { .string($0.name) }).text) }
            for policy in policies { print((policy.name + (policy.origin.map { " (\($0))" } ?? "")).printable) }
        }
    }

    private static func policies(of user: UserCommand.Name, _ options: AdminOptions) throws -> [ListUserPolicies.Policy] {
        try options.connect(announcing: false).send(ListUserPolicies(user: user.text)).policies
    }
}
