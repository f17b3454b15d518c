import Access
package import ArgumentParser
package import AuditLog
import ClusterCommands
import Glibc
import Proxy

/// Records the commands that act on a data directory. Those that call the public APIs are recorded there, with their
/// `AuditOperator`.
package struct CommandAudit {
    private var data: String?
    private var account: [UInt8]?
    private var user: AuditedUser?
    private var arguments: [(name: String, value: String)] = []

    /// The last words of the commands that change nothing. Any other command is recorded.
    private static let readers: Set = [
        "list", "show", "status", "doctor", "verify", "where", "usage", "search", "bench", "export-request",
        "ready", "check", "access",
    ]
    /// These actions keep the names under which they were first recorded, so that one search finds all records.
    private static let actionNames = [
        "alert create": "alert add", "alert delete": "alert remove", "cloud backup create": "cloud backup",
        "key create": "key add", "key delete": "key remove",
        "policy create": "policy add", "policy delete": "policy remove",
        "user create": "user add", "user delete": "user remove", "user policy delete": "user policy remove",
    ]
    /// The arguments whose text is recorded. Any other text may be a secret; numbers, flags and choices are none.
    private static let plainArguments: Set = [
        "name", "names", "user", "roles", "account", "accessKey", "node", "device", "folder", "path", "file", "id",
        "policy", "alias", "rename", "erasure", "bucket", "remote", "backup", "volume", "port", "provider", "pace",
        "owner", "namespace", "from", "to", "weight", "deviceClass", "target", "attachment", "project", "domain",
    ]

    /// Runs a command. Of those that serve, only an export is recorded, by itself.
    package static func run(_ command: inout any ParsableCommand) throws {
        var record = command is any ServingCommand ? nil : begin(command)
        var audit = CommandAudit()
        if record != nil { audit.read(command) }
        // The command may remove its user, or add them.
        let user = audit.findUser()
        if let user { record?.note(user) }
        do { try command.run() } catch {
            try? record?.write(RootCommand.current.exitCode(for: error).isSuccess ? .success : .failure)
            throw error
        }
        if user == nil, let added = audit.findUser() { record?.note(added) }
        try? record?.write(.success)
    }

    private func findUser() -> AuditTarget? { data.flatMap { user?.find(inNodeAt: $0) } }

    /// A log that cannot be written stops no command, since commands are how an operator repairs that.
    package static func begin(_ command: any ParsableCommand) -> CommandRecord? {
        do { return try makeRecord(of: command) } catch {
            Terminal.say("Warning: this command is not recorded in the audit log: \(error)")
            return nil
        }
    }

    private static func makeRecord(of command: any ParsableCommand) throws -> CommandRecord? {
        guard !readers.contains(type(of: command)._commandName) || CommandLine.arguments.contains("--repair") else {
            return nil
        }
        var audit = CommandAudit()
        audit.read(command)
        guard let data = audit.data, let words = words(of: type(of: command), below: RootCommand.current) else {
            return nil
        }
        let name = words.joined(separator: " ")
        var record = AuditRecord(service: "command", action: actionNames[name] ?? name, result: .unknown)
        let user = FileOwner.name(of: getuid())
        let person = AuditOperator(ofProcessAs: user)
        record.isAuthenticated = true
        record.user = person.name
        record.principal = person.name == user ? nil : user
        record.address = person.address
        record.project = audit.account.map(AuditRecord.project(of:))
        record.resource = audit.arguments.map { "\($0.name)=\($0.value)" }.joined(separator: " ")
        return try CommandRecord(record, in: ClusterDirectory(data))
    }

    private static func words(of command: any ParsableCommand.Type, below parent: any ParsableCommand.Type) -> [String]?
    {
        for child in parent.configuration.subcommands {
            if child == command { return [child._commandName] }
            if let rest = words(of: command, below: child) { return [child._commandName] + rest }
        }
        return nil
    }

    /// Collects the values that the parser has left in the properties' wrappers.
    private mutating func read(_ options: any ParsableArguments) {
        account = account ?? (options as? any ProjectArgument)?.auditedAccount
        for child in Mirror(reflecting: options).children {
            guard let name = child.label.map({ String($0.dropFirst()) }), name != "json",
                let value = Mirror(reflecting: child.value).descendant("_parsedValue", "value")
            else { continue }
            if let location = value as? DataOptions {
                data = location.path
            } else if let options = value as? AdminOptions {
                data = options.data
            } else if let group = value as? any ParsableArguments {
                read(group)
            } else if value as? Bool != false || Mirror(reflecting: value).displayStyle == .optional,
                let text = Self.text(of: value, isPlain: isPlain(name))
            {
                arguments.append((name, text))
                user = user ?? AuditedUser(argument: value)
                account = account ?? (value as? any ProjectArgument)?.auditedAccount
            }
        }
    }

    private func isPlain(_ name: String) -> Bool {
        guard name == "value" else { return Self.plainArguments.contains(name) }
        let setting = arguments.first { $0.name == "name" }.flatMap { Setting(rawValue: $0.value.lowercased()) }
        return setting.map { !$0.mayHoldSecret } ?? false
    }

    /// `nil` for what was not given.
    private static func text(of value: Any, isPlain: Bool) -> String? {
        let mirror = Mirror(reflecting: value)
        if mirror.displayStyle == .optional || mirror.displayStyle == .collection {
            let texts = mirror.children.compactMap { text(of: $0.value, isPlain: isPlain) }
            return texts.isEmpty ? nil : texts.joined(separator: ",")
        }
        let isChoice = mirror.displayStyle == .enum && mirror.children.isEmpty
        let isShown = isPlain || isChoice || value is Bool || value is any Numeric
        // A URL may have a password in it.
        return isShown && !"\(value)".contains("://") ? "\(value)" : "***"
    }
}
