import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// Turns a MinIO's identities into items that read and write them here, with the requests that `mc admin` sends.
struct IdentityItems {
    private let identities: MinIOIdentities
    private let admin: MinIOAdmin
    private let record: MigrationRecord
    /// The root user's key, unless the store here has it already.
    private var root: (accessKey: String, key: MinIOIdentities.Key)?

    private let knowsRoot: Bool

    private static let rootKind = "root key"

    /// - Parameter source: the key with which the identities were read.
    init(_ identities: MinIOIdentities, key source: Migration.Key?, to client: S3Client, record: MigrationRecord) throws
    {
        self.identities = identities
        self.record = record
        admin = MinIOAdmin(client)
        knowsRoot = identities.isByRoot && source != nil
        guard knowsRoot, let source else { return }
        let isRecorded = record.entries["\(Self.rootKind) \(source.accessKey)"] != nil
        guard try isRecorded || !signsIn(source.accessKey, source.secretKey) else { return }
        root = (source.accessKey, MinIOIdentities.Key(parent: nil, secret: source.secretKey))
    }

    /// The users that were moved, and that the source no longer has.
    var deletedUsers: [String] { deleted("user", identities.users.keys) }

    /// In the order in which they are written. Each list needs only earlier ones.
    var phases: [[MigrationItem]] {
        let oldKeys = deleted("key", Array(identities.keys.keys) + identities.orphanKeys).map { key("key", $0, nil) }
        let oldRoots = knowsRoot ? deleted(Self.rootKind, root.map { [$0.accessKey] } ?? []) : []
        let rootKey = root.map { [key(Self.rootKind, $0.accessKey, $0.key)] } ?? []
        let policies = Array(identities.policies.keys) + identities.builtInPolicies.keys
        return [
            oldKeys + oldRoots.map { key(Self.rootKind, $0, nil) }, deletedUsers.map(user),
            policies.sorted().map(policy), identities.groups.keys.sorted().map(group),
            identities.users.keys.sorted().map(user),
            identities.keys.keys.sorted().map { key("key", $0, identities.keys[$0]) } + rootKey,
            deleted("group", identities.groups.keys).map(group),
            deleted("policy", policies).map(policy),
        ]
    }

    /// The users here that the source lacks, and that the record does not have.
    func foreignUsers() throws -> [String] {
        guard case .object(let users)? = try admin.read("list-users", isSealed: true) else { return [] }
        return users.map(\.name).filter { identities.users[$0] == nil && record.entries["user \($0)"] == nil }
    }

    private func deleted(_ kind: String, _ present: some Sequence<String>) -> [String] {
        let present = Set(present)
        return record.names(after: kind + " ").filter {
            !present.contains($0) && identities.unreadable["\(kind) \($0)"] == nil
        }
    }

    // MARK: Policies and groups

    /// A built-in one is an item too, because somebody may have redefined it here to allow more.
    private func policy(_ name: String) -> MigrationItem {
        let (own, builtIn) = (identities.policies[name], identities.builtInPolicies[name])
        let label = "policy \(name)"
        func find() throws -> JSONValue? { try admin.read("info-canned-policy", ["name": name, "v": "2"])?["Policy"] }
        var item = MigrationItem(name: label, wanted: builtIn == nil ? own.map(Self.state) : "built in") {
            guard let found = try find() else { return nil }
            guard MinIOIdentities.isBuiltIn(name, found) else { return Self.state(found) }
            // Nobody has written it, so it is not in the way of the source's.
            return builtIn == nil && record.entries[label] == nil ? nil : "built in"
        } write: {
            if let document = own ?? builtIn {
                try admin.send("PUT", "add-canned-policy", ["name": name], body: document.encoded)
            } else {
                try admin.send("DELETE", "remove-canned-policy", ["name": name])
            }
        }
        // A new one is attached to nobody.
        item.grants = record.entries[label] == nil ? [] : grants(named: [name])
        item.presentGrants = { try [find().map(PolicyStatements.init) ?? .unlimited] }
        return item
    }

    private func grants(named policies: [String]) -> [PolicyStatements] {
        policies.compactMap { identities.policies[$0] ?? identities.builtInPolicies[$0] }.map(PolicyStatements.init)
    }

    /// The store rewrites a policy as it takes it, and a second rewriting changes nothing.
    private static func state(_ policy: JSONValue) -> String {
        ((try? JSONValue(parsing: MinIOPolicy.translate(userPolicy: policy.encoded))) ?? policy).canonicalPolicy
    }

    /// Its members are a part of their own items.
    private func group(_ name: String) -> MigrationItem {
        let wanted = identities.groups[name]
        func attached() throws -> [String]? {
            try admin.read("group", ["group": name]).map { $0["policy"].commaSeparated }
        }
        var item = MigrationItem(name: "group \(name)", wanted: wanted?.joined(separator: ",")) {
            try attached()?.joined(separator: ",")
        } write: {
            guard let wanted else { return try change(name, members: [], isRemoval: true) }
            let found = try attached()
            if found == nil { try change(name, members: [], isRemoval: false) }
            try attach(wanted, insteadOf: found ?? [], to: JSONMember("group", .string(name)))
        }
        item.needs = (wanted ?? []).map { "policy \($0)" }
        item.grants = grants(named: wanted ?? [])
        // A new one has no members.
        item.presentGrants = { try attached().map(grants(named:)) ?? [.unlimited] }
        return item
    }

    /// Without members, this creates or deletes the group.
    private func change(_ group: String, members: [String], isRemoval: Bool) throws {
        let body = JSONValue(fields: ["group": group, "members": members, "isRemove": isRemoval])
        try admin.send("PUT", "update-group-members", body: body.encoded)
    }

    private func attach(_ wanted: [String], insteadOf found: [String], to holder: JSONMember) throws {
        let changes = [("attach", Set(wanted).subtracting(found)), ("detach", Set(found).subtracting(wanted))]
        for (verb, names) in changes where !names.isEmpty {
            let policies = JSONMember("policies", .array(names.sorted().map(JSONValue.string)))
            try admin.send("POST", "idp/builtin/policy/\(verb)", sealing: .object([policies, holder]))
        }
    }

    // MARK: Users

    private func user(_ name: String) -> MigrationItem {
        func state(_ user: MinIOIdentities.User) -> String {
            "\(user.isEnabled) \(user.policies) \(user.groups.sorted())"
        }
        let wanted = identities.users[name]
        var item = MigrationItem(name: "user \(name)", wanted: wanted.map(state)) {
            try findUser(name).map(state)
        } write: {
            if let wanted { return try write(wanted, as: name) }
            try admin.send("DELETE", "remove-user", ["accessKey": name])
        }
        guard let wanted else { return item }
        item.secret = wanted.secret
        item.hasSecret = { try !wanted.isEnabled || signsIn(name, wanted.secret) }
        item.needs = wanted.policies.map { "policy \($0)" } + wanted.groups.map { "group \($0)" }
        item.grants = grants(of: wanted)
        item.presentGrants = { try findUser(name).map(grants(of:)) ?? [] }
        return item
    }

    private func grants(of user: MinIOIdentities.User) -> [PolicyStatements] {
        user.isEnabled ? grants(named: user.policies + user.groups.flatMap { identities.groups[$0] ?? [] }) : []
    }

    /// Without the secret.
    private func findUser(_ name: String) throws -> MinIOIdentities.User? {
        try admin.read("user-info", ["accessKey": name]).map { found in
            MinIOIdentities.User(
                secret: "", isEnabled: found["status"]?.string == "enabled",
                policies: found["policyName"].commaSeparated,
                groups: found["memberOf"].strings)
        }
    }

    /// A new user stays disabled until every policy applies, because a missing one may be one that denies.
    private func write(_ user: MinIOIdentities.User, as name: String) throws {
        func status(_ isEnabled: Bool) -> String { isEnabled ? "enabled" : "disabled" }
        let staysEnabled = try user.isEnabled && findUser(name)?.isEnabled == true
        let body = JSONValue(fields: ["secretKey": user.secret, "status": status(staysEnabled)])
        try admin.send("PUT", "add-user", ["accessKey": name], sealing: body)
        guard let found = try findUser(name) else { throw CommandError("it was not created") }
        for group in Set(user.groups).subtracting(found.groups) { try change(group, members: [name], isRemoval: false) }
        try attach(user.policies, insteadOf: found.policies, to: JSONMember("user", .string(name)))
        for group in Set(found.groups).subtracting(user.groups) { try change(group, members: [name], isRemoval: true) }
        guard found.isEnabled != user.isEnabled else { return }
        try admin.send("PUT", "set-user-status", ["accessKey": name, "status": status(user.isEnabled)])
    }

    // MARK: Keys

    private func key(_ kind: String, _ accessKey: String, _ wanted: MinIOIdentities.Key?) -> MigrationItem {
        func state(_ key: MinIOIdentities.Key) -> String {
            "\(key.isEnabled) \(key.expiration?.seconds ?? 0) \(key.policy.map(Self.state) ?? "")"
        }
        var item = MigrationItem(name: "\(kind) \(accessKey)", wanted: wanted.map(state)) {
            try findKey(accessKey).map(state)
        } write: {
            if try findKey(accessKey) != nil {
                try admin.send("DELETE", "delete-service-account", ["accessKey": accessKey])
            }
            if let wanted { try create(wanted, as: accessKey) }
        }
        guard let wanted else { return item }
        let canSignIn = wanted.isEnabled && wanted.parent.flatMap { identities.users[$0] }?.isEnabled != false
        item.secret = "\(wanted.parent ?? "") \(wanted.secret)"
        item.hasSecret = { try !canSignIn || signsIn(accessKey, wanted.secret) }
        item.needs = wanted.parent.map { ["user \($0)"] } ?? []
        func rights(_ key: MinIOIdentities.Key) -> [PolicyStatements] {
            key.isEnabled ? [key.policy.map(PolicyStatements.init) ?? .unlimited] : []
        }
        if wanted.parent == nil { item.grants = rights(wanted) }
        item.presentGrants = { try findKey(accessKey).map(rights) ?? [] }
        return item
    }

    /// Without its user and its secret.
    private func findKey(_ accessKey: String) throws -> MinIOIdentities.Key? {
        guard let found = try admin.read("info-service-account", ["accessKey": accessKey], isSealed: true) else {
            return nil
        }
        let policy = found["impliedPolicy"] == .bool(true) ? nil : found["policy"]?.string
        return MinIOIdentities.Key(
            parent: nil, secret: "", isEnabled: found["accountStatus"]?.string != "off",
            policy: policy.flatMap { try? JSONValue(parsing: $0.utf8) },
            expiration: MinIOIdentities.expiration(in: found))
    }

    /// The root user's keys become keys of the user who migrates.
    private func create(_ key: MinIOIdentities.Key, as accessKey: String) throws {
        func text(_ value: String?) -> String? { value?.isEmpty == true ? nil : value }
        let body = JSONValue(omittingNil: [
            "targetUser": text(key.parent), "accessKey": accessKey, "secretKey": key.secret, "policy": key.policy,
            "name": text(key.name), "description": text(key.description),
            "expiration": text(key.expiration?.description),
        ])
        try admin.send("PUT", "add-service-account", sealing: body)
        guard !key.isEnabled else { return }
        let query = ["accessKey": accessKey]
        do {
            try admin.send("POST", "update-service-account", query, sealing: JSONValue(fields: ["newStatus": "off"]))
        } catch {
            try admin.send("DELETE", "delete-service-account", query)
            throw error
        }
    }

    /// Whether the store here knows the pair, whatever it may do.
    private func signsIn(_ accessKey: String, _ secret: String) throws -> Bool {
        let endpoint = admin.client.endpoint
        var settings = EndpointSettings()
        settings.url = endpoint.url.description
        settings.caFile = endpoint.caFile
        settings.region = endpoint.region
        settings.accessKey = accessKey
        settings.secretKey = secret
        do { try S3Client(S3Endpoint(settings)).send(S3Request("GET", nil)) } catch let failure as S3Failure
            where !failure.isTemporary
        {
            return failure.code == "AccessDenied"
        }
        return true
    }
}
