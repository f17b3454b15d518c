import LocalNode

/// The notification targets that `MINIO_NOTIFY_KIND_KEY_NAME` variables describe.
package struct MinIOTargets: Sendable {
    /// By their names, with the keys of `mc admin config`. Only those that have an `ENABLE` variable.
    package private(set) var webhooks: [String: [String: String]] = [:]
    /// The variables that enable a target of another kind.
    package private(set) var unsupported: [String] = []

    private static let prefix = "MINIO_NOTIFY_"
    private static let keys = [
        "ENABLE", "ENDPOINT", "AUTH_TOKEN", "CLIENT_CERT", "CLIENT_KEY", "QUEUE_DIR", "QUEUE_LIMIT",
    ]

    init(_ variables: inout MinIOVariables) throws {
        for variable in variables.names(beginningWith: Self.prefix) {
            let words = variable.dropFirst(Self.prefix.count).split(separator: "_", maxSplits: 2)
            guard words.count >= 2, words[1] == "ENABLE" else { continue }
            guard words[0] == "WEBHOOK" else {
                if try variables.takeSwitch(variable) { unsupported.append(variable) }
                continue
            }
            let suffix = words.count == 3 ? "_" + words[2] : ""
            var values: [String: String] = [:]
            for key in Self.keys {
                values[key.lowercased()] = try variables.take("\(Self.prefix)WEBHOOK_\(key)\(suffix)")
            }
            webhooks[words.count == 3 ? String(words[2]) : "_"] = values
        }
    }
}
