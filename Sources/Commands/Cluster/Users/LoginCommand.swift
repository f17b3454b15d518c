import ArgumentParser
import Login

/// `ringfort login`
struct LoginCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Sign in to a cloud, and remember it for the other commands.",
        discussion: """
            Shows the fingerprint of the cloud's certificate, and reads your password from the terminal or from \
            standard input. An application credential and an S3 key pair are kept in ~/.config/ringfort, but never \
            the password. Logins to other clouds or projects, or as other users, are kept beside each other, and \
            commands use the newest until you choose another.

            Examples:
              ringfort login https://cloud.example:5000 --user ann
              ringfort login https://test.example:5000 --user admin --name test
              ringfort login --list
              ringfort login --use default
            """)

    @Argument(help: "The URL of the cloud or its dashboard. Without it, shows the chosen login.") var url: String?
    @Option(help: "Your user name. Defaults to asking for it.") var user: String?
    @Option(help: "The name of the user's domain, if it is not the default one.") var domain: String?
    @Option(help: "A project's name or id. Defaults to your default or only one.") var project: String?
    @Option(
        help: ArgumentHelp("Trust this certificate authority, such as a node's ca.pem.", valueName: "file"),
        completion: .file())
    var caFile: String?
    @Option(
        help: ArgumentHelp("Accept only a certificate with this fingerprint, or its authority's.", valueName: "sha256"))
    var fingerprint: String?
    @Option(help: "Save the login under this name. The first is called default, and others USER@HOST.")
    var name: String?
    @Flag(help: "Send the password to an http URL on another machine.") var allowHttp = false
    @Flag(help: "List the saved logins.") var list = false
    @Option(help: ArgumentHelp("Choose the saved login that commands use.", valueName: "name"), completion: .logins)
    var use: String?
    @Flag(help: "Print JSON.") var json = false

    func validate() throws {
        guard url != nil || [user, domain, project, caFile, fingerprint, name].allSatisfy({ $0 == nil }) else {
            throw ValidationError("Give the cloud's URL.")
        }
        guard [url != nil, list, use != nil].filter({ $0 }).count <= 1 else {
            throw ValidationError("Give only one of a URL, --list and --use.")
        }
    }

    func run() throws {
        if let use { try SavedLogin.named(use).choose() }
        print(try (url.map(logIn) ?? saved()).text(asJSON: json))
        if let variable = CloudAccessOptions.variableBeforeLogin {
            let users = variable.hasPrefix("AWS_") ? "the object commands" : "commands"
            Terminal.say("Warning: \(variable) is set, and \(users) use it instead of this login.")
        }
    }

    private func saved() throws -> CommandResult {
        if list { return SavedLogin.list() }
        guard let login = try SavedLogin.current() else {
            throw CommandError("you are not logged in. Run: ringfort login URL")
        }
        return login.summary
    }

    private func logIn(at url: String) throws -> CommandResult {
        var login = try LogIn(url: url, log: ProgressLog())
        login.name = name
        login.user = user
        login.domain = domain
        login.project = project
        login.authorityFile = caFile
        login.fingerprint = fingerprint
        login.allowsHTTP = allowHttp
        return try login.run()
    }
}

/// `ringfort logout`
struct LogoutCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logout", abstract: "Revoke a saved login's credentials, and forget it.",
        discussion: """
            It asks for your password only if the login can no longer revoke itself.

            Example: ringfort logout
            """)

    @Argument(help: "The login's name. Defaults to the chosen one.", completion: .logins) var name: String?
    @Flag(help: "Only remove the login from this machine. Its credentials stay valid.") var local = false
    @Flag(help: "Print JSON.") var json = false

    func run() throws { print(try SavedLogin.logOut(named: name, revoking: !local).text(asJSON: json)) }
}
