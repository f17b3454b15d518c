import Access
import S3Protocol
import StorageWire

/// One of Amazon's managed policies, or one of the account's own.
enum AttachablePolicy {
    case builtIn(ManagedPolicy)
    case custom(UserFile.User, PolicyVersions)

    init?(_ entry: UserFile.User?) {
        guard let entry, let versions = entry.versions else { return nil }
        self = .custom(entry, versions)
    }

    /// `nil` for one of Amazon's.
    var entry: UserFile.User? { if case .custom(let entry, _) = self { entry } else { nil } }

    var name: [UInt8] {
        switch self {
        case .builtIn(let policy): Array(policy.rawValue.utf8)
        case .custom(let entry, _): entry.shortName
        }
    }

    var arn: [UInt8] {
        switch self {
        case .builtIn(let policy): Array(policy.arn.utf8)
        case .custom(let entry, _): entry.arn
        }
    }

    var versions: PolicyVersions {
        switch self {
        case .builtIn(let policy): PolicyVersions(document: policy.policy.document, description: [], now: 0)
        case .custom(_, let versions): versions
        }
    }

    /// What a session's token has of it. A later policy of the same name has another.
    var sessionID: [UInt8] { entry?.id ?? name }

    /// Orders lists. An account can give its own policy the name of one of Amazon's.
    var sortKey: [UInt8] { entry == nil ? name + [UInt8(ascii: "!")] : name }

    func isAttached(to owner: UserFile.User) -> Bool {
        switch self {
        case .builtIn(let policy): owner.attached.contains(policy)
        case .custom(let entry, _): owner.attachedCustom.contains(entry.shortName)
        }
    }
}

/// Operations of IAM on managed policies, their versions and attachments.
///
/// Source: AWS Identity and Access Management User Guide, "Managed policies and inline policies".
extension ServiceRequest {
    static let maxAttachedPolicies = 20

    func createManagedPolicy() throws(ServiceError) {
        let entry = try newEntry(.policy)
        let versions = PolicyVersions(
            document: try managedDocument(named: entry.name), description: try description() ?? [],
            now: gateway.timestamps.wallTicks())
        add(entry) {
            $0.versions = versions
        } respond: { xml, made in
            xml.add("Policy") { $0.addFields(of: .custom(made, versions), attachments: 0) }
        }
    }

    func getManagedPolicy() throws(ServiceError) {
        let policy = try allowedPolicy()
        let count = owners.count(where: policy.isAttached)
        answer { xml in xml.add("Policy") { $0.addFields(of: policy, attachments: count) } }
    }

    func listManagedPolicies() throws(ServiceError) {
        try allow(on: [UInt8(ascii: "*")])
        let scope = self["Scope"]
        guard ["", "All", "AWS", "Local"].contains(scope) else { throw .invalid("Scope is All, AWS or Local.") }
        var policies: [AttachablePolicy] = scope == "Local" ? [] : ManagedPolicy.allCases.map { .builtIn($0) }
        if scope != "AWS" { policies += users.principals(.policy, of: place.account).compactMap(AttachablePolicy.init) }
        var counts: [[UInt8]: Int] = [:]
        for owner in owners {
            for key in owner.attached.map({ AttachablePolicy.builtIn($0).sortKey }) + owner.attachedCustom {
                counts[key, default: 0] += 1
            }
        }
        let prefix = optional("PathPrefix") ?? UserFile.User.root
        policies = policies.filter { ($0.entry?.path ?? UserFile.User.root).starts(with: prefix) }
        if self["OnlyAttached"] == "true" { policies = policies.filter { counts[$0.sortKey] != nil } }
        // There are no permission boundaries.
        if self["PolicyUsageFilter"] == "PermissionsBoundary" { policies = [] }
        try list("Policies", policies, by: \.sortKey) { $0.addFields(of: $1, attachments: counts[$1.sortKey] ?? 0) }
    }

    func deleteManagedPolicy() throws(ServiceError) {
        let (entry, now) = (try changedPolicy(), gateway.timestamps.wallTicks())
        edit { users throws(UserFile.Failure) in
            let owners = PrincipalKind.identities.flatMap { users.principals($0, of: entry.account) }
            guard !owners.contains(where: { $0.attachedCustom.contains(entry.shortName) }) else {
                throw .inUse("The policy is attached to users, groups or roles. Detach it first.")
            }
            guard try users.user(entry.account, entry.name).versions?.all.count == 1 else {
                throw .inUse("The policy has versions besides its default. Delete them first.")
            }
            try users.remove(account: entry.account, name: entry.name, now: now)
        }
    }

    // MARK: Versions

    func createPolicyVersion() throws(ServiceError) {
        let (entry, now) = (try changedPolicy(), gateway.timestamps.wallTicks())
        let document = try managedDocument(named: entry.shortName)
        let isDefault = self["SetAsDefault"] == "true"
        edit { users throws(UserFile.Failure) in
            guard var versions = try users.user(entry.account, entry.name).versions else { throw .noSuchPolicy }
            let version = try versions.add(document, now: now)
            if isDefault { try versions.setDefault(version.number) }
            try users.change(entry.account, entry.name, now: now) { $0.versions = versions }
            return version
        } _: { (xml, version: PolicyVersions.Version) in
            xml.add("PolicyVersion") { $0.addFields(of: version, isDefault: isDefault) }
        }
    }

    func getPolicyVersion() throws(ServiceError) {
        let versions = try allowedPolicy().versions
        guard let version = versions[try versionNumber()] else { throw ServiceError(.noSuchVersion) }
        answer { xml in
            xml.add("PolicyVersion") { xml in
                xml.addFields(of: version, isDefault: version == versions.current)
                xml.add("Document", PercentEncoding.encoded(version.document))
            }
        }
    }

    func listPolicyVersions() throws(ServiceError) {
        let versions = try allowedPolicy().versions
        // Newest first, as at Amazon.
        try list("Versions", versions.all, by: { Array("\(UInt64.max - $0.number)".utf8) }) { xml, version in
            xml.addFields(of: version, isDefault: version == versions.current)
        }
    }

    /// SetDefaultPolicyVersion and DeletePolicyVersion.
    func changePolicyVersion() throws(ServiceError) {
        let (entry, number) = (try changedPolicy(), try versionNumber())
        let deletes = action == "DeletePolicyVersion"
        change(entry) { entry throws(UserFile.Failure) in
            if deletes { try entry.versions?.remove(number) } else { try entry.versions?.setDefault(number) }
        }
    }

    private func versionNumber() throws(ServiceError) -> UInt64 {
        let id = try required("VersionId")
        guard id.first == UInt8(ascii: "v"), let number = id.dropFirst().decimal else {
            throw .invalid("VersionId is v and a number.")
        }
        return number
    }

    // MARK: Attachments

    func attachedPolicies(of owner: UserFile.User) -> [AttachablePolicy] {
        let users = users
        let custom = owner.attachedCustom.map { try? users.user(owner.account, PrincipalKind.policy.name($0)) }
        return owner.attached.map { .builtIn($0) } + custom.compactMap(AttachablePolicy.init)
    }

    func listAttached(_ kind: PrincipalKind) throws(ServiceError) {
        let prefix = optional("PathPrefix") ?? UserFile.User.root
        let policies = attachedPolicies(of: try subject(kind))
            .filter { ($0.entry?.path ?? UserFile.User.root).starts(with: prefix) }
        try list("AttachedPolicies", policies, by: \.sortKey) { xml, policy in
            xml.add("PolicyName", policy.name)
            xml.add("PolicyArn", policy.arn)
        }
    }

    func setAttached(_ isAttached: Bool, _ kind: PrincipalKind) throws(ServiceError) {
        let (owner, policy) = (try subject(kind, changes: true), try namedPolicy())
        let (limit, now) = (Self.maxAttachedPolicies, gateway.timestamps.wallTicks())
        edit { users throws(UserFile.Failure) in
            // It may have been deleted meanwhile.
            if let entry = policy.entry, users[entry.qualifiedName] == nil { throw .noSuchPolicy }
            try users.change(owner.account, owner.name, now: now) { owner throws(UserFile.Failure) in
                guard isAttached || policy.isAttached(to: owner) else { throw .noSuchPolicy }
                switch policy {
                case .builtIn(let policy):
                    owner.attached = owner.attached.filter { $0 != policy } + (isAttached ? [policy] : [])
                case .custom(let entry, _):
                    let name = entry.shortName
                    owner.attachedCustom = owner.attachedCustom.filter { $0 != name } + (isAttached ? [name] : [])
                }
                guard owner.attached.count + owner.attachedCustom.count <= limit else {
                    throw .limit("At most \(limit) managed policies can be attached to a \(kind.rawValue).")
                }
            }
        }
    }

    /// ListEntitiesForPolicy.
    func listAttachments() throws(ServiceError) {
        let policy = try allowedPolicy()
        let (filter, prefix) = (self["EntityFilter"], optional("PathPrefix") ?? UserFile.User.root)
        let isBoundary = self["PolicyUsageFilter"] == "PermissionsBoundary"
        let found = owners.filter { owner in
            policy.isAttached(to: owner) && ["", owner.kind.noun].contains(filter) && owner.path.starts(with: prefix)
        }
        let (shown, marker) = try page(of: isBoundary ? [] : found, by: \.name)
        answer { xml in
            for kind in PrincipalKind.identities {
                xml.add(named: "Policy\(kind.noun)s") { xml in
                    for owner in shown where owner.kind == kind {
                        xml.add("member") { xml in
                            xml.add(kind.field, owner.shortName)
                            xml.add(kind.noun + "Id", owner.id)
                        }
                    }
                }
            }
            xml.add(marker: marker)
        }
    }

    // MARK: What the request names

    /// The account's users, groups and roles.
    private var owners: [UserFile.User] {
        let users = users
        return PrincipalKind.identities.flatMap { users.principals($0, of: place.account) }
    }

    /// Finds the policy of `PolicyArn`. One of another account does not exist for the caller.
    private func namedPolicy() throws(ServiceError) -> AttachablePolicy {
        guard let policy = find(policy: try required("PolicyArn")) else {
            throw ServiceError("NoSuchEntity", 404, "There is no such policy: ListPolicies shows which there are.")
        }
        return policy
    }

    /// Among Amazon's and those of an account, by default the caller's.
    func find(policy arn: [UInt8], in account: [UInt8]? = nil) -> AttachablePolicy? {
        let account = account ?? place.account
        if let policy = ManagedPolicy.allCases.first(where: { arn.elementsEqual($0.arn.utf8) }) {
            return .builtIn(policy)
        }
        let parts = arn.split(separator: UInt8(ascii: ":"), maxSplits: 5, omittingEmptySubsequences: false)
        guard arn.starts(with: "arn:aws:iam::".utf8), parts.count == 6,
            ARNAccount.id(parts[4]) == StorageAccount.name(of: account),
            let name = parts[5].split(separator: UInt8(ascii: "/")).last,
            let entry = try? users.user(account, PrincipalKind.policy.name(name)),
            parts[5].elementsEqual(Array("policy".utf8) + entry.path + name)
        else { return nil }
        return AttachablePolicy(entry)
    }

    /// The same, if the caller may do this with it.
    private func allowedPolicy() throws(ServiceError) -> AttachablePolicy {
        let arn = try required("PolicyArn")
        try allow(on: find(policy: arn)?.arn ?? arn)
        return try namedPolicy()
    }

    /// The same for a change, which also changes everyone to whom the policy applies.
    private func changedPolicy() throws(ServiceError) -> UserFile.User {
        let policy = try allowedPolicy()
        guard let entry = policy.entry else {
            throw ServiceError("AccessDenied", 403, "Amazon's managed policies cannot be changed.")
        }
        try expectMayChange([entry] + owners.filter(policy.isAttached).flatMap(withMembers))
        return entry
    }

    private func managedDocument(named name: [UInt8]) throws(ServiceError) -> [UInt8] {
        let document = NamedPolicy.storedText(try required("PolicyDocument"))
        guard document.count <= NamedPolicy.limit else {
            throw ServiceError(.limit("A managed policy has at most \(NamedPolicy.limit) bytes, without white space."))
        }
        guard NamedPolicy(name: name, document: document).isSound else { throw ServiceError(.badPolicy) }
        try check(document: document, allowsClaims: true)
        return document
    }
}

extension XMLWriter {
    fileprivate mutating func addFields(of policy: AttachablePolicy, attachments: Int) {
        let versions = policy.versions
        add("PolicyName", policy.name)
        add("PolicyId", policy.entry?.id ?? Array("RFMANAGED".utf8) + policy.name)
        add("Arn", policy.arn)
        add("Path", policy.entry?.path ?? UserFile.User.root)
        add("DefaultVersionId", "v\(versions.current.number)".utf8)
        add("AttachmentCount", attachments)
        add("PermissionsBoundaryUsageCount", 0)
        add("IsAttachable", true)
        if !versions.description.isEmpty { add("Description", versions.description) }
        add("CreateDate", SwiftTimestamp.s3(policy.entry?.created ?? 0))
        add("UpdateDate", SwiftTimestamp.s3(policy.entry?.changed ?? 0))
    }

    fileprivate mutating func addFields(of version: PolicyVersions.Version, isDefault: Bool) {
        add("VersionId", "v\(version.number)".utf8)
        add("IsDefaultVersion", isDefault)
        add("CreateDate", SwiftTimestamp.s3(version.created))
    }
}
