import Daemon
import DiskImages
import Glibc

/// Why the host's network could not be set up.
package struct HostNetworkError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// Runs the programs of Open vSwitch, OVN and iproute2, without a shell.
enum Command {
    private static let directories = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
    private static let timeoutNanoseconds: UInt64 = 60_000_000_000

    static func isInstalled(_ program: String) -> Bool {
        directories.contains { access("\($0)/\(program)", X_OK) == 0 }
    }

    /// Returns the program's standard output, without the final line break.
    @discardableResult
    static func run(_ arguments: [String], environment: [String] = []) throws -> String {
        let child = try ChildProcess(
            ["env", "PATH=" + directories.joined(separator: ":")] + environment + arguments, maxOutputBytes: 16 << 20)
        let deadline = MonotonicClock.system.nanoseconds + timeoutNanoseconds
        while MonotonicClock.system.nanoseconds < deadline {
            guard let succeeded = child.wait(milliseconds: 1000) else { continue }
            func trimmed(_ text: String) -> String { text.hasSuffix("\n") ? String(text.dropLast()) : text }
            guard succeeded else {
                throw HostNetworkError("\(arguments[0]) failed: \(trimmed(child.text).suffix(500))")
            }
            return trimmed(child.output)
        }
        throw HostNetworkError("\(arguments[0]) did not finish within a minute")
    }

    /// Runs a command line of the service's own words, split at spaces.
    @discardableResult
    static func run(line: String) throws -> String { try run(words(line)) }

    static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    /// Whether a network device exists in this namespace.
    static func hasDevice(_ name: String) -> Bool { if_nametoindex(name) != 0 }
}
