import Access
package import ArgumentParser
import Daemon
import Glibc
import Ring

/// Supplies the options of `up` and `join` from `RINGFORT_*` environment variables.
///
/// `--cloud-port` is `RINGFORT_CLOUD_PORT`, or the content of the file that `RINGFORT_CLOUD_PORT_FILE` names. The
/// options are read from the commands' own definitions, so a new option needs no entry here.
package struct CommandEnvironment {
    /// The command line, followed by the options that came from the environment.
    package private(set) var arguments: [String]
    /// The variables that supplied them.
    package private(set) var usedVariables: [String] = []

    private struct Definition {
        let name: String
        let isFlag: Bool
        let isRepeating: Bool

        var variable: String { prefix + name.uppercased().replacing("-", with: "_") }
    }

    /// A paragraph for `--help`.
    package static let help = """
        Every option can also come from the environment: --cloud-port is RINGFORT_CLOUD_PORT, and so on. Append _FILE \
        to the name to read the value from a file. Flags take true or false, and repeated options take a \
        comma-separated list. The command line overrides the environment. Durations are seconds, or take a unit: \
        \(Quantities.durationExamples).
        """
    package static let joinURLVariable = "RINGFORT_JOIN_URL"
    private static let prefix = "RINGFORT_"

    /// Only `commands` take options from the environment. An option on the command line overrides its variable.
    package init(arguments given: [String], commands: [any ParsableCommand.Type]) throws {
        arguments = given
        if let entry = ProcessEnvironment.all.first(where: {
            $0.unicodeScalars.starts(with: "\u{FEFF}\(Self.prefix)".unicodeScalars)
        }
        ) {
            let name = String(entry.unicodeScalars.dropFirst().prefix { $0 != "=" })
            throw CommandError("a byte order mark stands before \(name); save its file as UTF-8 without one")
        }
        guard let command = commands.first(where: { $0.configuration.commandName == given.first }),
            !Self.variables.isEmpty, !given.contains("--help"), !given.contains("-h")
        else { return }
        let definitions = Self.definitions(of: command)
        let overridden = Self.overridden(by: given)
        var added: [String] = []
        for option in definitions where !overridden.contains(option.name) {
            guard let value = try Self.value(of: option.variable) else { continue }
            usedVariables.append(option.variable)
            if !option.isFlag {
                let values = option.isRepeating ? value.split(separator: ",").map(\.withoutSpaces) : [value]
                added += values.map { "--\(option.name)=\($0)" }
            } else if try Self.isTrue(value, option.variable) {
                added.append("--\(option.name)")
            } else if definitions.contains(where: { $0.name == "no-" + option.name }) {
                added.append("--no-\(option.name)")
            }
        }
        arguments.insert(contentsOf: added, at: given.firstIndex(of: "--") ?? given.endIndex)
    }

    /// Returns a variable's value, or the content of the file in `NAME_FILE`. An empty variable counts as unset.
    package static func value(of variable: String) throws -> String? {
        func read(_ name: String) -> String? {
            guard var value = getenv(name).map({ String(cString: $0) }) else { return nil }
            // A file of variables with CRLF line ends leaves a CR in each value when a shell reads it.
            if value.last == "\r" { value.removeLast() }
            return value.isEmpty ? nil : value
        }
        guard let path = read(variable + "_FILE") else { return read(variable) }
        guard read(variable) == nil else { throw CommandError("set either \(variable) or \(variable)_FILE, not both") }
        do { return try ProcessEnvironment.contents(ofFile: path) } catch {
            throw CommandError("\(variable)_FILE: \(error)")
        }
    }

    /// The `RINGFORT_*` variables that name no option, probably because of a typing mistake.
    package static func unknownVariables(for commands: [any ParsableCommand.Type]) -> [String] {
        let candidates = variables
        guard !candidates.isEmpty else { return [] }
        let known = commands.flatMap { definitions(of: $0) }.map(\.variable) + [joinURLVariable]
        return candidates.filter { name in !known.contains { name == $0 || name == $0 + "_FILE" } }.sorted()
    }

    /// Whether the command line itself has one of these options, as opposed to the environment.
    package static func isTyped(anyOf options: any ParsableArguments.Type) -> Bool {
        let typed = overridden(by: CommandLine.arguments)
        return definitions(of: options).contains { typed.contains($0.name) }
    }

    /// The options that take one value and are given several different ones. The parser would keep only the last.
    package static func repeatedOptions(in arguments: [String], of command: any ParsableCommand.Type) -> [String] {
        var values: [String: Set<String>] = [:]
        let options = Array(arguments.prefix { $0 != "--" })
        for (index, argument) in options.enumerated() where argument.hasPrefix("--") {
            let parts = argument.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let value = parts.count > 1 ? String(parts[1]) : options.dropFirst(index + 1).first ?? ""
            values[String(parts[0]), default: []].insert(value)
        }
        guard values.values.contains(where: { $0.count > 1 }) else { return [] }
        return definitions(of: command).filter { !$0.isFlag && !$0.isRepeating && values[$0.name]?.count ?? 0 > 1 }.map(
            \.name)
    }

    private static var variables: [String] {
        ProcessEnvironment.all.filter { $0.hasPrefix(prefix) && !$0.hasPrefix(prefix + "TEST_") }
            .map { entry in String(entry.prefix { $0 != "=" }) }
    }

    /// The options that the command line sets, and those that would contradict them.
    private static func overridden(by arguments: [String]) -> Set<String> {
        let rivals = [
            "no-tls": ["tls", "tls-cert", "tls-key"], "tls": ["no-tls"], "tls-cert": ["tls", "no-tls"],
            "device": ["devices"], "devices": ["device"], "encrypt": ["no-encrypt"], "no-encrypt": ["encrypt"],
        ]
        let names = arguments.filter { $0.hasPrefix("--") }.map { argument in
            String(argument.dropFirst(2).prefix { $0 != "=" })
        }
        return Set(names + names.flatMap { rivals[$0] ?? [] })
    }

    private static func definitions(of command: any ParsableArguments.Type) -> [Definition] {
        let description = try? JSONValue(parsing: Array(command._dumpHelp().utf8))
        return (description?["command"]?["arguments"]?.array ?? []).compactMap { argument in
            let long = argument["names"]?.array?.first { $0["kind"]?.string == "long" }
            guard let name = long?["name"]?.string, name != "help", name != "version" else { return nil }
            return Definition(
                name: name, isFlag: argument["kind"]?.string == "flag",
                isRepeating: argument["isRepeating"] == .bool(true))
        }
    }

    private static func isTrue(_ value: String, _ variable: String) throws -> Bool {
        switch value.lowercased() {
        case "true", "yes", "on", "1": true
        case "false", "no", "off", "0": false
        default: throw CommandError("\(variable) must be true or false")
        }
    }
}
