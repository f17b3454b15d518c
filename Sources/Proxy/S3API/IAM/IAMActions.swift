import Access
import S3Protocol
import StorageWire

/// The operations of IAM, and what they have in common.
extension ServiceRequest {
    private static let pageSize: UInt64 = 100

    func performForIAM() throws(ServiceError) {
        // With a new key it would outlast its end.
        if let session = try signer.session, session.name.isEmpty || session.isFederated {
            let source = session.isFederated ? "GetFederationToken" : "GetSessionToken"
            throw ServiceError("AccessDenied", 403, "Keys of \(source) are not for IAM: sign with the user's own.")
        }
        try expectMayGrant()
        for kind in PrincipalKind.identities where try perform(for: kind) { return }
        switch action {
        case "GetUser": try get(.user)
        case "UpdateUser": try rename(.user, to: "NewUserName")
        case "GetGroup": try getGroup()
        case "UpdateGroup": try rename(.group, to: "NewGroupName")
        case "AddUserToGroup": try setMembership(true)
        case "RemoveUserFromGroup": try setMembership(false)
        case "ListGroupsForUser": try list("Groups", users.groups(of: try subject(.user)))
        case "GetRole": try get(.role)
        case "UpdateRole": try updateRole()
        case "UpdateAssumeRolePolicy": try updateTrust()
        case "CreateAccessKey", "UpdateAccessKey", "DeleteAccessKey", "ListAccessKeys": try performForKey()
        case "ListPolicies": try listManagedPolicies()
        case "CreatePolicy": try createManagedPolicy()
        case "GetPolicy": try getManagedPolicy()
        case "DeletePolicy": try deleteManagedPolicy()
        case "ListEntitiesForPolicy": try listAttachments()
        case "CreatePolicyVersion": try createPolicyVersion()
        case "GetPolicyVersion": try getPolicyVersion()
        case "ListPolicyVersions": try listPolicyVersions()
        case "SetDefaultPolicyVersion", "DeletePolicyVersion": try changePolicyVersion()
        case "GetAccountSummary": try summarize()
        case "CreateOpenIDConnectProvider": try createProvider()
        case "GetOpenIDConnectProvider": try getProvider()
        case "ListOpenIDConnectProviders": try listProviders()
        case "DeleteOpenIDConnectProvider": try deleteProvider()
        case "AddClientIDToOpenIDConnectProvider": try setClientID(isAccepted: true)
        case "RemoveClientIDFromOpenIDConnectProvider": try setClientID(isAccepted: false)
        case "UpdateOpenIDConnectProviderThumbprint": try updateThumbprints()
        // There are none, which tools want to know before they delete something.
        case "ListInstanceProfilesForRole": try listNothing("InstanceProfiles", of: .role)
        case "ListMFADevices": try listNothing("MFADevices", of: .user)
        case "ListSigningCertificates": try listNothing("Certificates", of: .user)
        case "ListSSHPublicKeys": try listNothing("SSHPublicKeys", of: .user)
        case "ListServiceSpecificCredentials": try listNothing("ServiceSpecificCredentials", of: .user)
        case "DeleteLoginProfile": throw ServiceError("NoSuchEntity", 404, "The user has no login profile.")
        default: throw unknownAction
        }
    }

    /// What is alike for users, groups and roles; `false`: it is none of that.
    private func perform(for kind: PrincipalKind) throws(ServiceError) -> Bool {
        switch action {
        case "List\(kind.noun)s": try listAll(kind)
        case "Create\(kind.noun)": try create(kind)
        case "Delete\(kind.noun)": try delete(kind)
        case "List\(kind.noun)Policies": try listPolicies(kind)
        case "Get\(kind.noun)Policy": try getPolicy(kind)
        case "Put\(kind.noun)Policy": try putPolicy(kind)
        case "Delete\(kind.noun)Policy": try deletePolicy(kind)
        case "ListAttached\(kind.noun)Policies": try listAttached(kind)
        case "Attach\(kind.noun)Policy": try setAttached(true, kind)
        case "Detach\(kind.noun)Policy": try setAttached(false, kind)
        default: return false
        }
        return true
    }

    /// As they are now.
    var users: UserFile { gateway.users.users(now: gateway.now()) { $0 } }

    /// What the request names, if the sender may do that with it.
    ///
    /// - Parameters:
    ///   - changes: whether it is changed: by nobody who has fewer roles, and could give them to himself.
    ///   - orCaller: whether the sender is meant where nobody is named.
    func subject(_ kind: PrincipalKind, changes: Bool = false, orCaller: Bool = false) throws(ServiceError)
        -> UserFile.User
    {
        let isCaller = orCaller && s3.signer?.user != nil && fields.value(of: kind.field) == nil
        let name = isCaller ? place.name : try required(kind.field)
        let found = users.principal(kind, name, of: place.account)
        try allow(on: kind.arn(place.account, path: found?.path ?? UserFile.User.root, name: found?.shortName ?? name))
        guard let found, !found.isRoot || isCaller else { throw kind.missing }
        if changes { try expectMayChange(withMembers(found)) }
        return found
    }

    /// Returns an entry and, if it is a group, its users.
    func withMembers(_ entry: UserFile.User) -> [UserFile.User] {
        [entry] + (entry.kind == .group ? members(of: entry) : [])
    }

    /// Changes a user, a group or a role, and answers.
    func change(
        _ subject: UserFile.User, _ body: @escaping @Sendable (inout UserFile.User) throws(UserFile.Failure) -> Void
    ) {
        let now = gateway.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in try users.change(subject.account, subject.name, now: now, body) }
    }

    private func summarize() throws(ServiceError) {
        try allow(on: [UInt8(ascii: "*")])
        var figures = [
            ("AccessKeysPerUserQuota", UserFile.User.maximumAccessKeys),
            ("GroupsPerUserQuota", UserFile.User.maximumGroups),
            ("Policies", users.principals(.policy, of: place.account).count),
            ("PoliciesQuota", PrincipalKind.policy.quota),
            ("PolicySizeQuota", NamedPolicy.limit),
            ("VersionsPerPolicyQuota", PolicyVersions.maxCount),
        ]
        for kind in PrincipalKind.identities {
            figures.append(("\(kind.noun)s", users.principals(kind, of: place.account).count { !$0.isRoot }))
            figures.append(("\(kind.noun)sQuota", kind.quota))
            figures.append(("\(kind.noun)PolicySizeQuota", NamedPolicy.limit))
            figures.append(("AttachedPoliciesPer\(kind.noun)Quota", Self.maxAttachedPolicies))
        }
        answer { xml in
            xml.add("SummaryMap") { xml in
                for (name, number) in figures {
                    xml.add("entry") { xml in
                        xml.add("key", name.utf8)
                        xml.add("value", number)
                    }
                }
            }
        }
    }

    // MARK: Lists

    private func listNothing(_ name: String, of kind: PrincipalKind) throws(ServiceError) {
        _ = try subject(kind, orCaller: kind == .user)
        try list(name, [])
    }

    func list(_ name: String, _ principals: [UserFile.User]) throws(ServiceError) {
        try list(name, principals, by: \.shortName) { $0.addFields(of: $1) }
    }

    /// A page of a list, in the order of names, whose case doesn't count.
    ///
    /// - Parameter owner: whose list it is, where the answer tells that.
    func list<Item>(
        _ name: String, _ items: [Item], of owner: UserFile.User? = nil, by key: (Item) -> [UInt8],
        _ write: (inout XMLWriter, Item) -> Void
    ) throws(ServiceError) {
        let (shown, marker) = try page(of: items, by: key)
        answer { xml in
            if let owner { xml.add(owner) }
            xml.add(named: name) { xml in
                for item in shown { xml.add("member") { write(&$0, item) } }
            }
            xml.add(marker: marker)
        }
    }

    /// Returns the items that the request asks for, and the marker of the next page if there is one.
    func page<Item>(
        of items: [Item], by key: (Item) -> [UInt8]
    ) throws(ServiceError) -> (items: [Item], marker: [UInt8]?) {
        func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            let (lower, other) = (left.map(ASCII.lower), right.map(ASCII.lower))
            return lower == other ? left.lexicographicallyPrecedes(right) : lower.lexicographicallyPrecedes(other)
        }
        let limit = Int(try number("MaxItems", in: 1...1000) ?? Self.pageSize)
        let marker = optional("Marker")
        let rest = items.sorted { precedes(key($0), key($1)) }.filter { item in
            marker.map { precedes($0, key(item)) } ?? true
        }
        return (Array(rest.prefix(limit)), rest.count > limit ? key(rest[limit - 1]) : nil)
    }
}

extension XMLWriter {
    /// Ends a page of a list.
    mutating func add(marker: [UInt8]?) {
        add("IsTruncated", marker != nil)
        if let marker { add("Marker", marker) }
    }
}

extension PrincipalKind {
    /// As in the names of operations.
    var noun: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }

    /// Of requests and answers, with its name.
    var field: StaticString {
        switch self {
        case .user: "UserName"
        case .group: "GroupName"
        case .role: "RoleName"
        case .provider: "OpenIDConnectProviderArn"
        case .policy: "PolicyName"
        }
    }

    /// How many an account can make, as in AWS.
    var quota: Int {
        switch self {
        case .user: 5000
        case .group: 300
        case .role: 1000
        case .provider: 100
        case .policy: 1500
        }
    }

    var missing: ServiceError { ServiceError("NoSuchEntity", 404, "There is no such \(rawValue).") }

    func arn(_ account: [UInt8], path: [UInt8], name: [UInt8]) -> [UInt8] {
        Array("arn:aws:iam::".utf8) + StorageAccount.name(of: account) + Array(":\(rawValue)".utf8) + path + name
    }
}

extension UserFile.User {
    var arn: [UInt8] {
        guard isRoot else { return kind.arn(account, path: path, name: shortName) }
        return Array("arn:aws:iam::".utf8) + StorageAccount.name(of: account) + Array(":root".utf8)
    }
}
