import Access
import ArgumentParser
import Daemon
import Glibc
package import Launch
import Setup

/// How a command finds the cloud, and its output format. Unlike `DataOptions`, root stays root: it only reads one file
/// of the node, and opens the user's files.
struct CloudAccessOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Sign in with the openrc file in this node's data directory.",
            discussion: "Defaults to the OS_* variables, then to RINGFORT_DATA, then to the package's service.",
            valueName: "dir"),
        completion: .directory)
    var data: String?

    @Flag(help: "Print JSON.") var json = false

    func validate() throws {
        guard data != "" else { throw ValidationError("--data must not be empty") }
    }

    func signIn() throws -> CloudSession {
        if data == nil, Self.variable("OS_AUTH_URL") != nil {
            return try CloudSession(CloudCredentials(variable: Self.variable))
        }
        let given = try data ?? CommandEnvironment.value(of: "RINGFORT_DATA")
        let directory =
            given ?? (try? EnvironmentFile.read())?.variables["RINGFORT_DATA"] ?? DataOptions.packageDirectory
        return try CloudSession.signIn(openrcIn: directory)
    }

    func run(_ command: (CloudSession) throws -> CommandResult) throws {
        print(try command(signIn()).text(asJSON: json))
    }

    private static func variable(_ name: String) -> String? {
        getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension CloudSession {
    private static let maxFileBytes = 64 << 10

    /// Signs in as the administrator of the node in `directory`.
    package static func signIn(openrcIn directory: String) throws -> CloudSession {
        let variables = try exports(in: directory + "/openrc")
        return try CloudSession(CloudCredentials { variables[$0] })
    }

    /// The variables of a file that a node has written.
    private static func exports(in path: String) throws -> [String: String] {
        guard access(path, R_OK) == 0 || errno != EACCES else {
            throw CommandError("cannot read \(path). Run the command with sudo, or set the OS_* variables.")
        }
        guard let bytes = try AtomicFile.read(path, limit: maxFileBytes) else {
            throw CommandError(
                "\(path) does not exist. Pass --data DIR of a node with cloud services, or set the OS_* variables.")
        }
        var variables: [String: String] = [:]
        for line in SavedText.utf8(bytes).split(separator: 10) where line.starts(with: "export ".utf8) {
            let assignment = line.dropFirst("export ".count)
            let name = assignment.prefix { $0 != UInt8(ascii: "=") }
            let value = Quoting.unquoted(Array(assignment.dropFirst(name.count + 1)))
            variables[String(decoding: name, as: UTF8.self)] = String(decoding: value, as: UTF8.self)
        }
        return variables
    }
}
