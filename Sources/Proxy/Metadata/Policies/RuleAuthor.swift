package import Access
import JSON
import S3Protocol
package import StorageWire

/// The kinds of bucket configuration by which the store later reads, writes or deletes objects.
package enum RuleKind: String, CaseIterable {
    case replication, inventory, lifecycle, logging

    /// The bucket's item that holds the authors; see `Documentation/formats/bucket-configuration.md`.
    package var authorsItem: [UInt8] { Array("s3-\(rawValue)-authors".utf8) }
}

/// The caller who made a bucket's rule, as policies saw them then. The rule's worker acts as that caller.
package struct RuleAuthor: Equatable {
    /// What conditions see of one of the store's users or roles, besides its name.
    struct StoreUser: Equatable, Sendable {
        let id, arn: [UInt8]
        let isOfProject: Bool
    }

    /// `nil` for an anonymous request.
    var identity: Identity?
    /// `nil` for a user of the identity service.
    var storeUser: StoreUser?
    /// Of a role's session, whose `aws:userid` ends in it.
    var sessionName: [UInt8]?
    /// Whether the user's own policies had a `Deny`, then or since. Deleting the user must not lift it.
    var hadDenials = false
    var sessionPolicies: [[UInt8]] = []
    var claims: Session.Claims = [:]
    /// The values of `connectionKeys`. `nil` if the caller could have removed the policies that look at them.
    var connection: [String: [UInt8]]?

    package static let connectionKeys = ["aws:sourceip", "aws:securetransport", "s3:tlsversion"]
    /// With more names than this, the user counts as a member of every group that is denied something.
    static let maxPrincipals = 100

    /// Keeps only what policies can name.
    static func identity(
        user: [UInt8], name: [UInt8]? = nil, project: [UInt8]? = nil, accounts: [[UInt8]],
        principals: Set<IdentityPrincipal> = []
    ) -> Identity {
        var identity = Identity(
            user: user, ownedAccounts: accounts, groups: [], memberships: [], isResellerAdmin: false, isService: false)
        identity.userName = name
        identity.accountOfGroups = project
        identity.principals =
            principals.count <= maxPrincipals
            ? principals : principals.filter { $0.kind != .group }.union([.unlistedGroups])
        return identity
    }

    /// The root user of an account. It stands in for the author of a rule that an earlier release has stored.
    static func owner(of account: [UInt8]) -> RuleAuthor {
        let name = Array(account.dropFirst(StorageAccount.resellerPrefix.count))
        return RuleAuthor(identity: identity(user: name + [UInt8(ascii: ":")] + name, accounts: [account]))
    }

    /// For messages.
    var name: String { identity.map { Self.text($0.userName ?? $0.user) } ?? "an anonymous client" }

    fileprivate static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension RuleAuthor.StoreUser {
    init(_ user: UserFile.User) { self.init(id: user.id, arn: user.arn, isOfProject: user.isOfProject) }
}

extension RuleAuthor {
    package init(_ signer: Signer?, hadDenials: Bool, connection: [String: [UInt8]]?) {
        let identity = signer.map { signer in
            Self.identity(
                user: signer.identity.user, name: signer.identity.userName, project: signer.identity.accountOfGroups,
                accounts: signer.identity.ownedAccounts, principals: signer.identity.principals)
        }
        self.init(
            identity: identity, hadDenials: hadDenials, sessionPolicies: signer?.sessionPolicies ?? [],
            claims: signer?.session?.claims ?? [:], connection: connection)
        storeUser = signer?.user.map { StoreUser($0) }
        if let session = signer?.session, !session.name.isEmpty, !session.isFederated { sessionName = session.name }
    }

    fileprivate init(_ json: JSONValue) {
        func bytes(_ value: JSONValue?) -> [UInt8]? { value?.string.map { Array($0.utf8) } }
        func list(_ value: JSONValue?) -> [[UInt8]] { value?.array?.compactMap(bytes) ?? [] }
        func table(_ value: JSONValue?) -> [String: JSONValue]? {
            guard case .object(let members)? = value else { return nil }
            return Dictionary(members.map { ($0.name, $0.value) }) { first, _ in first }
        }
        let identity = bytes(json["user"]).map { user in
            Self.identity(
                user: user, name: bytes(json["name"]), project: bytes(json["project"]),
                accounts: list(json["accounts"]),
                principals: Set(list(json["principals"]).compactMap { IdentityPrincipal(text: $0[...]) }))
        }
        self.init(
            identity: identity, hadDenials: json["hadDenials"] == .bool(true),
            sessionPolicies: list(json["sessionPolicies"]), claims: table(json["claims"])?.mapValues(list) ?? [:],
            connection: table(json["connection"])?.compactMapValues(bytes))
        sessionName = bytes(json["session"])
        if let id = bytes(json["userID"]), let arn = bytes(json["arn"]) {
            storeUser = StoreUser(id: id, arn: arn, isOfProject: json["isOfProject"] == .bool(true))
        }
    }

    fileprivate var members: [JSONMember] {
        func string(_ bytes: [UInt8]) -> JSONValue { .string(Self.text(bytes)) }
        func list(_ values: [[UInt8]]) -> JSONValue { .array(values.map(string)) }
        func table(_ values: [String: JSONValue]) -> JSONValue {
            .object(values.sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value) })
        }
        let principals = (identity?.principals ?? []).map(\.text).sorted { $0.lexicographicallyPrecedes($1) }
        let fields: [(name: String, value: JSONValue?)] = [
            ("user", identity.map { string($0.user) }),
            ("name", identity?.userName.map(string)),
            ("project", identity?.accountOfGroups.map(string)),
            ("accounts", identity.map { list($0.ownedAccounts) }),
            ("principals", principals.isEmpty ? nil : list(principals)),
            ("userID", storeUser.map { string($0.id) }),
            ("arn", storeUser.map { string($0.arn) }),
            ("isOfProject", storeUser?.isOfProject == true ? .bool(true) : nil),
            ("session", sessionName.map(string)),
            ("hadDenials", hadDenials ? .bool(true) : nil),
            ("sessionPolicies", sessionPolicies.isEmpty ? nil : list(sessionPolicies)),
            ("claims", claims.isEmpty ? nil : table(claims.mapValues(list))),
            ("connection", connection.map { table($0.mapValues(string)) }),
        ]
        return fields.compactMap { field in field.value.map { JSONMember(field.name, $0) } }
    }
}

/// The authors of a bucket's configurations of one kind.
package struct RuleAuthors: Equatable {
    /// By the id of the configuration. It is empty for a kind of which a bucket has only one.
    package var byID: [[UInt8]: RuleAuthor] = [:]

    package init(byID: [[UInt8]: RuleAuthor] = [:]) {
        self.byID = byID
    }

    /// An author of several configurations is stored once.
    package var stored: [UInt8] {
        var groups: [(author: RuleAuthor, ids: [JSONValue])] = []
        for (id, author) in byID.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            let index = groups.firstIndex { $0.author == author } ?? groups.endIndex
            if index == groups.endIndex { groups.append((author, [])) }
            groups[index].ids.append(.string(RuleAuthor.text(id)))
        }
        return JSONValue.array(groups.map { .object([JSONMember("ids", .array($0.ids))] + $0.author.members) }).encoded
    }
}

extension RuleAuthors {
    package init(_ kind: RuleKind, of bucket: TableHead) {
        self.init()
        guard let text = bucket.item(kind.authorsItem), let groups = (try? JSONValue(parsing: text))?.array else {
            return
        }
        for group in groups {
            let author = RuleAuthor(group)
            for id in group["ids"]?.array?.compactMap(\.string) ?? [] { byID[Array(id.utf8)] = author }
        }
    }
}
