import ArgumentParser
import CloudCommands

/// `ringfort user revoke`
struct UserRevokeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke", abstract: "List and end all credentials that a user or a key has made.",
        discussion: """
            It ends tokens, sessions, keys, application credentials, trusts and links on every node, and replaces the \
            password of a user of the store. Keys and roles that were made for applications, and a project's other \
            link keys, are only listed unless you add --applications. Nothing that is ended can be brought back.

            Examples:
              ringfort user revoke --data ./data ann --dry-run
              ringfort user revoke --data ./data RFAKQ5T7YH2MZK4X6B3N --applications
            """)

    @OptionGroup var options: AdminOptions
    @Argument(help: "ACCOUNT:USER, the name or id of a user of the identity service, or the id of a credential.")
    var name: String
    @Flag(help: "Also end what applications may depend on.") var applications = false
    @Flag(help: "Only list what would be ended.") var dryRun = false
    @OptionGroup var confirmation: Confirmation

    func run() throws {
        try options.show(RevokeCredentials(name: name, applications: applications, dryRun: dryRun)) {
            if !dryRun { try confirmation.ask("End the credentials that \(name) has made?") }
        }
    }
}
