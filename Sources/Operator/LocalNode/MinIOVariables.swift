import Access
import Daemon

/// The `MINIO_*` variables, with those of MinIO's file of variables. Each is used, named as ignored, or refused.
package struct MinIOVariables {
    /// Returns the text of a file, or `nil` if there is none.
    package typealias FileReader = (_ path: String) throws -> String?

    private var values: [String: String]
    private var used: Set<String> = []
    private let read: FileReader

    /// MinIO's image looks for these Docker secrets, even if no variable names them.
    private static let usualFiles = [
        "MINIO_ROOT_USER": "access_key", "MINIO_ROOT_PASSWORD": "secret_key", "MINIO_KMS_SECRET_KEY": "kms_master_key",
        "MINIO_CONFIG_ENV": "config.env",
    ]

    /// By the beginnings of their names: the variables whose loss would let more in, or record or encrypt less.
    private static let refusals: [(prefixes: [String], advice: String)] = [
        (
            ["MINIO_KMS_", "MINIO_SSE_"],
            "set only MINIO_KMS_SECRET_KEY, and turn encryption on for each bucket; the manual's guides/keys has Vault"
        ),
        (["MINIO_IDENTITY_"], "the manual's guides/web-identity and guides/ldap describe other sources of users"),
        (["MINIO_POLICY_", "MINIO_IAM_OPA_"], "only the store's own policies decide on access"),
        (
            ["MINIO_AUDIT_WEBHOOK_ENABLE", "MINIO_AUDIT_KAFKA_ENABLE", "MINIO_AUDIT_LOGGER_"],
            "use `ringfort settings set audit.forward`"
        ),
        (["MINIO_ETCD_"], "the store keeps its users itself"),
        (["MINIO_WORM"], "use object lock"),
        (["MINIO_CERT_PASSWD"], "decrypt the private key"),
        (["MINIO_GROUPNAME"], "choose the container's user with `user:` or --user"),
        (["MINIO_BROWSER_HSTS_"], "have a reverse proxy send that header"),
    ]
    private static let sessionLengths = ["MINIO_BROWSER_SESSION_DURATION", "MINIO_STS_DURATION"]
    private static let maxSessionSeconds = 86_400.0

    package init(_ environment: [String: String], read: @escaping FileReader) throws {
        values = environment.filter { $0.key.hasPrefix("MINIO_") }
        self.read = read
        // As in MinIO, the file overrides the environment.
        let lines = try file(of: "MINIO_CONFIG_ENV")?.split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in (lines ?? []).enumerated() {
            guard let (name, value) = try Self.assignment(in: line.withoutSpaces, line: index + 1) else { continue }
            if !name.hasPrefix("RINGFORT_") {
                values[name] = value
            } else if environment[name] != value {
                throw CommandError("\(name) has no effect in MINIO_CONFIG_ENV_FILE: set it in the environment")
            }
        }
        values = values.filter { !$0.value.isEmpty }
    }

    /// `nil` for a comment or an empty line. No error shows the line, which may have a secret.
    private static func assignment(in statement: String, line: Int) throws -> (name: String, value: String)? {
        guard !statement.isEmpty, !statement.hasPrefix("#") else { return nil }
        guard let match = statement.wholeMatch(of: /(?:export\s+)?([A-Za-z_][A-Za-z0-9_.\-]*)\s*=(.*)/) else {
            throw CommandError("line \(line) of MINIO_CONFIG_ENV_FILE is not NAME=VALUE")
        }
        let (name, value) = (String(match.1), match.2.withoutSpaces)
        let isQuoted = value.count >= 2 && value.first == value.last && (value.first == "\"" || value.first == "'")
        return (name, isQuoted ? String(value.dropFirst().dropLast()) : value)
    }

    /// The trimmed content of the file that `NAME_FILE` names, or else the variable's value.
    package mutating func take(_ name: String) throws -> String? {
        used.insert(name)
        guard let content = try file(of: name).map({ $0[...].withoutSpaces }) else { return values[name] }
        guard !content.isEmpty else { throw CommandError("the file of \(name)_FILE is empty") }
        return content
    }

    /// In order, and without `_FILE`.
    package func names(beginningWith prefix: String) -> [String] {
        let names = values.keys.filter { $0.hasPrefix(prefix) }
        return Set(names.map { $0.hasSuffix("_FILE") ? String($0.dropLast("_FILE".count)) : $0 }).sorted()
    }

    /// The seconds of `MINIO_STS_DURATION`. One that is too short for the dashboard is left for `finish` to refuse.
    package mutating func takeSessionLifetime() -> UInt64? {
        let name = "MINIO_STS_DURATION"
        guard let seconds = values[name].flatMap({ Quantities.seconds($0) }), seconds >= Self.maxSessionSeconds else {
            return nil
        }
        used.insert(name)
        return UInt64(min(seconds, 365 * 86_400))
    }

    /// A variable that is `on` unless it says otherwise.
    package mutating func takeSwitch(_ name: String) throws -> Bool {
        guard let value = try take(name) else { return true }
        guard Self.isOff(value) || ["on", "true", "1", "enabled"].contains(value.lowercased()) else {
            throw CommandError("\(name) must be on or off")
        }
        return !Self.isOff(value)
    }

    /// Returns the names of the variables that nothing has taken. Throws if one of them must not be ignored.
    package mutating func finish() throws -> [String] {
        let left = values.filter { !used.contains($0.key) }.sorted { $0.key < $1.key }
        let refused = left.compactMap { entry in
            Self.advice(for: entry.key, entry.value).map { "\n  \(entry.key): \($0)" }
        }
        guard refused.isEmpty else {
            throw CommandError(
                "these variables are not supported, and ignoring them would weaken a protection. Remove them to start "
                    + "without it:\(refused.joined())")
        }
        return left.map(\.key)
    }

    /// `nil` for a variable that can be ignored.
    private static func advice(for name: String, _ value: String) -> String? {
        if name == "MINIO_CONFIG" { return "move its settings into options and variables" }
        if name == "MINIO_API_ROOT_ACCESS" {
            let user = String(decoding: MinIORootUser.qualifiedName, as: UTF8.self)
            return isOff(value) ? "run `ringfort user disable \(user)` instead" : nil
        }
        if sessionLengths.contains(name) {
            let seconds = Quantities.seconds(value) ?? 0
            return seconds < maxSessionSeconds ? "a session lasts for up to 24 hours while it is used" : nil
        }
        guard !isOff(value) else { return nil }
        return refusals.first { refusal in refusal.prefixes.contains { name.hasPrefix($0) } }?.advice
    }

    private static func isOff(_ value: String) -> Bool {
        ["off", "false", "0", "disabled"].contains(value.lowercased())
    }

    private mutating func file(of name: String) throws -> String? {
        let variable = name + "_FILE"
        used.insert(variable)
        let given = values[variable].flatMap { $0.isEmpty ? nil : $0 }
        guard let path = given ?? Self.usualFiles[name] else { return nil }
        // The image's working directory is the root. A file that happens to be in another one must not count.
        for place in path.hasPrefix("/") ? [path] : [given ?? "/" + path, "/run/secrets/" + path] {
            if let text = try read(place) { return text }
        }
        // MinIO would go on, perhaps with its default password.
        guard given == nil || given == Self.usualFiles[name] || values[name]?.isEmpty == false else {
            throw CommandError("\(variable): \(path) does not exist")
        }
        return nil
    }
}
