import ArgumentParser

/// `ringfort user revoke`
struct UserRevokeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke", abstract: "List and end all credentials that a user or a key has made.",
        discussion: """
            It ends tokens, sessions, keys, application credentials, trusts and links on every node, and a user's \
            password. That includes the users, keys and roles that were made for others, with all that they have made, and \
            the link keys that could be read. Nothing that is ended can be brought back.

            Examples:
              ringfort user revoke --data ./data ann --dry-run
              ringfort user revoke --data ./data RFAKQ5T7YH2MZK4X6B3N --keep-applications
            """)

    enum Reach: EnumerableFlag {
        case applications, keepApplications

        static func help(for value: Reach) -> ArgumentHelp? {
            value == .applications ? "End what applications may depend on." : "Only list what they may depend on."
        }
    }

    @OptionGroup var options: AdminOptions
    @Argument(help: "ACCOUNT:USER, the name or id of a user of the identity service, or the id of a credential.")
    var name: String
    @Flag var reach = Reach.applications
    @Flag(help: "Only list what would be ended.") var dryRun = false
    @OptionGroup var confirmation: Confirmation

    func run() throws {
        try options.show(RevokeCredentials(name: name, applications: reach == .applications, dryRun: dryRun)) {
            let links = reach == .applications ? ", and all link keys that they could read" : ""
            if !dryRun { try confirmation.ask("End the credentials that \(name) has made\(links)?") }
        }
    }
}
