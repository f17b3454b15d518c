import JSON
import LocalNode
import S3Protocol

/// The policies, groups, users and access keys of a MinIO, from its IAM export. No I/O.
struct MinIOIdentities {
    struct User {
        let secret: String
        var isEnabled: Bool
        let policies: [String]
        var groups: [String] = []
    }

    /// A service account, or the root user's own key.
    struct Key {
        /// `nil` for the root user.
        let parent: String?
        let secret: String
        var isEnabled = true
        var policy: JSONValue?
        var expiration: ObjectTime?
        var name, description: String?
    }

    /// Without MinIO's built-in ones, unless they have been redefined.
    private(set) var policies: [String: JSONValue] = [:]
    private(set) var builtInPolicies: [String: JSONValue] = [:]
    /// The policies of each group. A disabled group has none.
    private(set) var groups: [String: [String]] = [:]
    private(set) var users: [String: User] = [:]
    private(set) var keys: [String: Key] = [:]
    /// The keys that cannot be moved, because their user is unknown.
    private(set) var orphanKeys: [String] = []
    /// Why users and keys are left out, by the names of their items, such as `user ann`.
    private(set) var unreadable: [String: String] = [:]
    /// Whether the export was made with the root user's key, which is not in it.
    private(set) var isByRoot = false
    var notes: [String] = []

    /// Names the points in which a policy allows less here than at MinIO.
    var changedMeanings: [String] {
        let own = keys.compactMap { name, key in key.policy.map { ("of the access key \(name)", $0) } }
        return (policies.map { ($0.key, $0.value) } + own).flatMap { name, policy in
            MinIOPolicy.differences(in: policy.encoded, ofUser: true).map { "the meaning of the policy \(name): \($0)" }
        }.sorted()
    }

    /// The actions that the built-in policies allow on everything.
    private static let builtIn: [String: Set<String>] = [
        "readwrite": ["s3:*"], "readonly": ["s3:GetBucketLocation", "s3:GetObject"], "writeonly": ["s3:PutObject"],
        "consoleAdmin": ["admin:*", "s3:*"], "diagnostics": ["admin:ServerInfo"],
    ]
    /// They also have these at MinIO, which mean nothing here.
    private static let idleActions: Set<String> = [
        "kms:*", "admin:BandwidthMonitor", "admin:ConsoleLog", "admin:OBDInfo", "admin:Profiling", "admin:Prometheus",
        "admin:ServerTrace", "admin:TopLocksInfo",
    ]

    /// - Parameters:
    ///   - accessKey: the key that made the export; `nil` for that of a session.
    ///   - describe: asks MinIO about an access key; `nil` if it does not tell.
    ///   - file: returns one of the archive's files.
    init(
        exportedBy accessKey: String?, now: ObjectTime, describe: (String) throws -> JSONValue?,
        file: (String) throws -> [UInt8]?
    ) throws {
        func members(_ name: String) throws -> [JSONMember] {
            guard let bytes = try file("iam-assets/\(name).json"), let document = try? JSONValue(parsing: bytes) else {
                throw CommandError("MinIO's IAM export has no valid \(name).json")
            }
            if case .object(let members) = document { return members }
            return []
        }
        let defined = try members("policies")
        for policy in defined {
            if Self.isBuiltIn(policy.name, policy.value) {
                builtInPolicies[policy.name] = policy.value
            } else {
                policies[policy.name] = policy.value
            }
        }
        let names = Set(defined.map(\.name))
        func attached(_ file: String) throws -> [String: [String]] {
            let lists = try members(file).map { ($0.name, $0.value["policy"].commaSeparated.filter(names.contains)) }
            return Dictionary(lists) { _, later in later }
        }
        let ofUsers = try attached("user_mappings")
        let listed = try members("users")
        for user in listed {
            guard let secret = user.value["secretKey"]?.string else {
                unreadable["user \(user.name)"] = Self.noSecret
                continue
            }
            let isEnabled = user.value["status"]?.string == "enabled"
            users[user.name] = User(secret: secret, isEnabled: isEnabled, policies: ofUsers[user.name] ?? [])
        }
        let ofGroups = try attached("group_mappings")
        for group in try members("groups") { add(group, policies: ofGroups[group.name] ?? []) }
        let accounts = try members("svcaccts")
        isByRoot = accessKey.map { key in !(listed + accounts).contains { $0.name == key } } ?? false
        for account in accounts {
            do { try add(account, root: isByRoot ? accessKey : nil, now: now, describe) } catch let error
                as CommandError
            {
                unreadable["key \(account.name)"] = "\(error)"
            }
        }
        let external =
            try ofUsers.keys.filter { users[$0] == nil && unreadable["user \($0)"] == nil }
            + ofGroups.keys.filter { groups[$0] == nil }
            + (file("iam-assets/stsuser_mappings.json") == nil ? [] : members("stsuser_mappings").map(\.name))
        if !external.isEmpty { notes.append("the policies of LDAP or OpenID users and groups: \(external.abridged)") }
        if !orphanKeys.isEmpty {
            let owners = isByRoot ? "LDAP or OpenID users" : "the root user, or of LDAP or OpenID users"
            notes.append("access keys of \(owners): \(orphanKeys.abridged)")
        }
        if !isByRoot { notes.append("the root user's key, because the source was read without it") }
    }

    /// MinIO refuses the members of a disabled group everything, also what their own policies allow.
    private mutating func add(_ group: JSONMember, policies: [String]) {
        let isEnabled = group.value["status"]?.string == "enabled"
        groups[group.name] = isEnabled ? policies : []
        if !isEnabled, !policies.isEmpty { notes.append("the policies of the disabled group \(group.name)") }
        let members = group.value["members"].strings
        for member in members { users[member]?.groups.append(group.name) }
        guard !isEnabled, !members.isEmpty else { return }
        for member in members { users[member]?.isEnabled = false }
        notes.append("the status of the disabled group \(group.name); its members are disabled: \(members.abridged)")
    }

    private mutating func add(
        _ account: JSONMember, root: String?, now: ObjectTime, _ describe: (String) throws -> JSONValue?
    ) throws {
        let fields = account.value
        guard let parent = fields["parent"]?.string else { throw CommandError(Self.noSecret) }
        guard unreadable["user \(parent)"] == nil else { throw CommandError("it needs the user \(parent)") }
        guard users[parent] != nil || parent == root else { return orphanKeys.append(account.name) }
        guard let secret = fields["secretKey"]?.string else { throw CommandError(Self.noSecret) }
        // Before April 2024, MinIO's export lacked the expiry.
        guard let details = try fields["expiration"] == nil ? describe(account.name) : fields else {
            return notes.append("the access key \(account.name), whose expiry MinIO does not tell")
        }
        // Taken for absent, a status or an expiry of the wrong type would leave the key working.
        struct Limits: Decodable { let status, expiration: String? }
        do { for source in [fields, details] { _ = try source.read(as: Limits.self) } } catch {
            throw CommandError("MinIO's record of it is invalid: \(error)")
        }
        if let text = details["expiration"]?.string, S3Date.seconds(Array(text.utf8)) == nil {
            throw CommandError("MinIO's record of it is invalid: its expiry is no date")
        }
        let expiration = Self.expiration(in: details)
        if let expiration, expiration <= now { return }
        let policy = fields["sessionPolicy"].flatMap { $0["Statement"].items.isEmpty ? nil : $0 }
        // A key whose own policy is lost would get all rights of its user.
        guard policy != nil || fields["claims"]?["sa-policy"]?.string != "embedded-policy" else {
            return notes.append("the access key \(account.name), whose policy is empty")
        }
        keys[account.name] = Key(
            parent: parent == root ? nil : parent, secret: secret, isEnabled: fields["status"]?.string != "off",
            policy: policy, expiration: expiration, name: fields["name"]?.string,
            description: fields["description"]?.string)
    }

    /// MinIO writes the start of 1970 for a key that does not expire.
    static func expiration(in key: JSONValue) -> ObjectTime? {
        key["expiration"]?.string.flatMap { S3Date.seconds(Array($0.utf8)) }.flatMap {
            $0 > 0 ? ObjectTime(seconds: $0) : nil
        }
    }

    /// Whether it has the name of a built-in policy, and the same effect.
    static func isBuiltIn(_ name: String, _ policy: JSONValue) -> Bool {
        guard let expected = builtIn[name] else { return false }
        var actions: Set<String> = []
        for statement in policy["Statement"].items {
            let own = statement["Action"].strings
            let coversAll = ["*", "arn:aws:s3:::*"].contains(where: statement["Resource"].strings.contains)
            guard statement["Effect"]?.string == "Allow", statement["Condition"] == nil, !own.isEmpty,
                coversAll || own.allSatisfy({ $0.hasPrefix("admin:") || $0.hasPrefix("kms:") })
            else { return false }
            actions.formUnion(own)
        }
        // At MinIO `GetObject` includes this, and a Ringfort spells it out.
        if actions.contains("s3:GetObject") { actions.remove("s3:GetObjectVersion") }
        return actions.subtracting(idleActions) == expected
    }

    private static let noSecret = "MinIO's record of it is incomplete"
}

extension JSONValue? {
    /// The elements of an array, or a single value as one element.
    var items: [JSONValue] {
        guard let value = self, value != .null else { return [] }
        return value.array ?? [value]
    }

    var strings: [String] { items.compactMap(\.string) }

    /// The names in a string such as `readonly, audit`, sorted.
    var commaSeparated: [String] {
        (self?.string ?? "").split(separator: ",").map { String($0.drop(while: \.isWhitespace)) }.sorted()
    }
}

extension [String] {
    /// The first few, for a message.
    var abridged: String { sorted().prefix(20).joined(separator: ", ") + (count > 20 ? " and \(count - 20) more" : "") }
}
