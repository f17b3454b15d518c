/// The variables that the service's process was started with.
package struct ServiceEnvironment {
    /// Those that a process has although they are no options of the file, or are no longer needed there.
    private static let transient = ["RINGFORT_ASKED_FOR_PAGES", "RINGFORT_JOIN_URL", "RINGFORT_TOKEN"]

    private var variables: [String: String] = [:]
    /// The options that came from the service's file.
    private var options: [String: String] = [:]

    /// - Parameters:
    ///   - bytes: the contents of `/proc/PID/environ`.
    ///   - unitVariables: the unit's own assignments, as `systemctl show` prints them.
    package init(_ bytes: [UInt8], unitVariables: String) {
        for entry in bytes.split(separator: 0).map({ String(decoding: $0, as: UTF8.self) }) {
            let parts = entry.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { continue }
            variables[parts[0]] = parts[1]
            let isOfUnit = [" \(entry) ", " \"\(entry)\" "].contains { " \(unitVariables) ".contains($0) }
            if Self.isOption(parts[0]), !isOfUnit { options[parts[0]] = parts[1] }
        }
    }

    var user: String? { variables["USER"] }

    /// Whether a restart with this file would change nothing.
    package func matches(_ file: EnvironmentFile) -> Bool {
        let wanted = file.variables
        return wanted.allSatisfy { variables[$0.key] == $0.value } && options.keys.allSatisfy { wanted[$0] != nil }
    }

    /// The file with the options that the process has, in place of those that have been edited since.
    package func reverting(_ edited: EnvironmentFile) -> EnvironmentFile {
        var file = edited
        for name in Set(edited.variables.keys.filter(Self.isOption)).union(options.keys).sorted() {
            file.set(name, to: variables[name])
        }
        return file
    }

    private static func isOption(_ name: String) -> Bool { name.hasPrefix("RINGFORT_") && !transient.contains(name) }
}
