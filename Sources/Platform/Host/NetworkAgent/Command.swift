import Daemon
import Glibc

/// Why the host's network could not be set up.
package struct HostNetworkError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Runs the programs of Open vSwitch, OVN and iproute2, without a shell.
enum Command {
    private static let directories = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

    static func isInstalled(_ program: String) -> Bool {
        directories.contains { access("\($0)/\(program)", X_OK) == 0 }
    }

    /// Returns the program's standard output, without the final line break.
    @discardableResult
    static func run(_ arguments: [String], environment: [String] = []) throws -> String {
        // Open vSwitch's tools would write each of their calls to the journal.
        let command =
            ["env", "PATH=" + directories.joined(separator: ":"), "OVS_SYSLOG_METHOD=null"] + environment + arguments
        do { return try ChildProcess.run(command, named: arguments[0], seconds: 60) } catch {
            throw HostNetworkError("\(error)")
        }
    }

    /// Runs a command line of the service's own words, split at spaces.
    @discardableResult
    static func run(line: String) throws -> String { try run(words(line)) }

    static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    /// Whether a network device exists in this namespace.
    static func hasDevice(_ name: String) -> Bool { if_nametoindex(name) != 0 }
}
