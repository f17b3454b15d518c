internal import Encoding
package import JSON

extension MinIOVolume {
    /// A kind of file below `config/iam`.
    private struct IdentityKind {
        let folder: String
        let suffix: String
        /// The file of the export that has it.
        let export: String
        /// Whether one that cannot be read is exported as `null`. Otherwise a restriction could be lost unnoticed.
        var mayBeNull = false
        var convert: @Sendable (JSONValue) -> JSONValue = { $0 }
    }

    private static let identityKinds = [
        IdentityKind(folder: "policies", suffix: "/policy.json", export: "policies", mayBeNull: true) {
            $0["Policy"] ?? $0
        },
        IdentityKind(folder: "users", suffix: "/identity.json", export: "users", mayBeNull: true, convert: user),
        IdentityKind(
            folder: "service-accounts", suffix: "/identity.json", export: "svcaccts", mayBeNull: true,
            convert: serviceAccount),
        IdentityKind(folder: "groups", suffix: "/members.json", export: "groups"),
        IdentityKind(folder: "policydb/users", suffix: ".json", export: "user_mappings"),
        IdentityKind(folder: "policydb/groups", suffix: ".json", export: "group_mappings"),
        IdentityKind(folder: "policydb/sts-users", suffix: ".json", export: "stsuser_mappings"),
    ]
    /// They are stored only if they have been redefined.
    private static let builtInPolicies: [(name: String, actions: [JSONValue])] = [
        ("readwrite", ["s3:*"]), ("readonly", ["s3:GetBucketLocation", "s3:GetObject"]),
        ("writeonly", ["s3:PutObject"]), ("consoleAdmin", ["admin:*", "s3:*"]), ("diagnostics", ["admin:ServerInfo"]),
    ]
    private static let maxIdentities = 1_000_000

    /// The policies, users, groups and access keys, as the files of `mc admin cluster iam export`, such as `users`.
    package func exportIdentities() throws(VolumeError) -> [String: JSONValue] {
        var files: [String: JSONValue] = [:]
        for kind in Self.identityKinds {
            var members: [JSONMember] = []
            for (name, path, _) in try identityFiles(kind) {
                do {
                    if let stored = try systemDocument(path) { members.append(JSONMember(name, kind.convert(stored))) }
                } catch {
                    guard kind.mayBeNull, !error.isFinal else { throw error }
                    members.append(JSONMember(name, .null))
                }
            }
            for (name, actions) in Self.builtInPolicies
            where kind.export == "policies" && !members.contains(where: { $0.name == name }) {
                let statement: JSONValue = [
                    "Effect": "Allow", "Action": .array(actions), "Resource": ["arn:aws:s3:::*"],
                ]
                members.append(JSONMember(name, ["Version": "2012-10-17", "Statement": [statement]]))
            }
            files[kind.export] = .object(members)
        }
        return files
    }

    /// Changes when a policy, a user, a group or an access key does. It needs no key of a KMS.
    package func identityFingerprint() throws(VolumeError) -> String {
        var fingerprint = Fingerprint()
        for kind in Self.identityKinds {
            for file in try identityFiles(kind) {
                fingerprint.add(Array(file.path.utf8))
                fingerprint.add(Array((file.etag ?? "").utf8))
            }
        }
        return fingerprint.text
    }

    private func identityFiles(_ kind: IdentityKind) throws(VolumeError) -> [(
        name: String, path: String, etag: String?
    )] {
        let prefix = Array("config/iam/\(kind.folder)/".utf8)
        var walk = try KeyWalk(Self.systemBucket, of: self, from: prefix)
        var files: [(name: String, path: String, etag: String?)] = []
        while let stored = walk.next() {
            let path = stored.key.text
            if let failure = stored.failure, path.hasSuffix("/") { throw VolumeError("MinIO's \(path): \(failure)") }
            guard stored.key.starts(with: prefix) else { break }
            guard path.hasSuffix(kind.suffix) else { continue }
            guard files.count < Self.maxIdentities else { throw VolumeError("MinIO has too many \(kind.folder)") }
            let name = stored.key.dropFirst(prefix.count).dropLast(kind.suffix.utf8.count).text
            files.append((name, path, stored.versions.first?.etag))
        }
        return files
    }

    private static func user(_ stored: JSONValue) -> JSONValue {
        guard let fields = stored["credentials"], let secret = fields["secretKey"] else { return .null }
        return ["secretKey": secret, "status": fields["status"]?.string == "off" ? "disabled" : "enabled"]
    }

    /// Its policy is a claim of its token.
    private static func serviceAccount(_ stored: JSONValue) -> JSONValue {
        guard let fields = stored["credentials"], let secret = fields["secretKey"],
            let payload = fields["sessionToken"]?.string?.utf8.split(separator: UInt8(ascii: ".")).dropFirst().first,
            let claims = ByteText.bytes(base64URL: payload).flatMap({ try? JSONValue(parsing: $0) })
        else { return .null }
        var policy = JSONValue.null
        if let encoded = claims["sessionPolicy"]?.string {
            guard let parsed = ByteText.bytes(base64: encoded.utf8).flatMap({ try? JSONValue(parsing: $0) }) else {
                return .null
            }
            policy = parsed
        }
        return [
            "parent": fields["parentUser"] ?? .null, "secretKey": secret, "claims": claims, "sessionPolicy": policy,
            "status": fields["status"] ?? "on", "name": fields["name"] ?? "",
            "description": fields["description"] ?? "",
            "expiration": fields["expiration"].flatMap { $0.string?.hasPrefix("0001") == true ? nil : $0 }
                ?? "1970-01-01T00:00:00Z",
        ]
    }
}
