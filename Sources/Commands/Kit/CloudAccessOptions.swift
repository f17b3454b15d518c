import Access
import ArgumentParser
import Daemon
import Glibc
package import Login

/// How a command finds the cloud, and its output format. Unlike `DataOptions`, root stays root: it only reads one file
/// of the node, and opens the user's files.
package struct CloudAccessOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Sign in with the openrc file in this node's data directory.",
            discussion: "Defaults to OS_AUTH_URL, RINGFORT_DATA, OS_CLOUD, the saved login, or the package's service.",
            valueName: "dir"),
        completion: .directory)
    var data: String?

    @Option(help: ArgumentHelp("Sign in to this cloud of clouds.yaml.", valueName: "name"), completion: .clouds)
    var osCloud: String?

    @Option(help: ArgumentHelp("Use this saved login.", valueName: "name"), completion: .logins)
    var login: String?

    @Flag(help: "Print JSON.") package var json = false

    func validate() throws {
        guard data != "" else { throw ValidationError("--data must not be empty") }
        guard data == nil || osCloud == nil else { throw ValidationError("Give either --data or --os-cloud.") }
        guard login == nil || (data ?? osCloud) == nil else {
            throw ValidationError("--login cannot be combined with --data or --os-cloud.")
        }
    }

    /// What was given on the command line.
    package var given: (data: String?, cloud: String?, login: String?) { (data, osCloud, login) }

    /// A variable that is set, and takes precedence over the saved login.
    package static var variableBeforeLogin: String? {
        ["OS_AUTH_URL", "RINGFORT_DATA", "OS_CLOUD", "AWS_PROFILE", "AWS_ACCESS_KEY_ID", "AWS_ENDPOINT_URL"].first {
            variable($0) != nil
        }
    }

    /// Whether a variable names a cloud to sign in to.
    static var hasCloudVariable: Bool { variable("OS_AUTH_URL") != nil || variable("OS_CLOUD") != nil }

    package func signIn() throws -> CloudSession { try Self.signIn(data: data, cloud: osCloud, login: login) }

    /// Options come before variables, and variables before files.
    package static func signIn(data: String?, cloud: String?, login: String? = nil) throws -> CloudSession {
        if let login { return try SavedLogin.named(login).signIn() }
        if let data { return try CloudSession.signIn(openrcIn: data) }
        if let cloud { return try CloudSession(CloudsFile().credentials(of: cloud)) }
        if variable("OS_AUTH_URL") != nil { return try CloudSession(CloudCredentials(variable: variable)) }
        if let data = try CommandEnvironment.value(of: "RINGFORT_DATA") { return try signIn(data: data, cloud: nil) }
        if let cloud = variable("OS_CLOUD") { return try signIn(data: nil, cloud: cloud) }
        if let login = try SavedLogin.current() { return try login.signIn() }
        let directory = DataOptions.serviceDirectory
        do { return try CloudSession.signIn(openrcIn: directory) } catch let error as CommandError {
            throw CommandError("\(error) Or sign in with: ringfort login URL")
        }
    }

    package func run(_ command: (CloudSession) throws -> CommandResult) throws {
        print(try command(signIn()).text(asJSON: json))
    }

    private static func variable(_ name: String) -> String? {
        getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension CloudSession {
    /// Signs in as the administrator of the node in `directory`.
    package static func signIn(openrcIn directory: String) throws -> CloudSession {
        let variables = try exports(in: ClusterDirectory(directory))
        var credentials = try CloudCredentials { variables[$0] }
        credentials.operatorHeaders = ClusterDirectory(directory).operatorHeaders
        return try CloudSession(credentials)
    }

    /// The variables of a file that a node has written.
    private static func exports(in directory: ClusterDirectory) throws -> [String: String] {
        let path = directory.file("openrc")
        guard access(path, R_OK) == 0 || errno != EACCES else {
            throw CommandError("cannot read \(path). Run the command with sudo, or set the OS_* variables.")
        }
        guard let variables = try directory.exportedVariables(in: "openrc") else {
            throw CommandError(
                "\(path) does not exist. Pass --data DIR of a node with cloud services, or set the OS_* variables.")
        }
        return variables
    }
}
