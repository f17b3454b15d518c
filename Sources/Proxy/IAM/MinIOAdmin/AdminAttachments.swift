import Access
import JSON
import Proxy

/// `mc admin policy attach`, `detach`, `entities`, and the older `set`
enum AdminAttachments {
    private static let aliases = ["AttachUserOrGroupPolicy", "UpdatePolicyAssociation"]

    static func attach(_ request: AdminRequest) async throws -> JSONValue? { try await change(true, request) }

    static func detach(_ request: AdminRequest) async throws -> JSONValue? { try await change(false, request) }

    private static func change(_ attaches: Bool, _ request: AdminRequest) async throws -> JSONValue {
        let body = try request.json()
        let (user, group) = (try body.text(of: "user"), try body.text(of: "group"))
        let names = try body.list(of: "policies")
        guard !names.isEmpty, user.isEmpty != group.isEmpty else {
            throw IAMError.badArgument("Name at least one policy, and either a user or a group.")
        }
        let kind: PrincipalKind = user.isEmpty ? .group : .user
        request.audit("PolicyName", names)
        let action = "\(attaches ? "Attach" : "Detach")\(kind.noun)Policy"
        let (permit, owner) = try request.permit(action, or: aliases, on: kind, user + group)
        try requireExisting(names, permit)
        let changed = try await permit.edit { users, now throws(UserFile.Failure) -> [[UInt8]] in
            let present = try users.user(owner.account, owner.name).adminPolicyNames
            let changed = names.filter { present.contains($0) != attaches }
            try changePolicies(
                of: owner, adding: attaches ? changed : [], removing: attaches ? [] : changed, in: &users, now: now)
            return changed
        }
        // mc takes this error for a success.
        guard !changed.isEmpty else {
            throw IAMError("XMinioAdminPolicyChangeAlreadyApplied", 400, "This change is already in effect.")
        }
        let list = JSONValue(list: changed)
        return JSONValue(omittingNil: [
            "policiesAttached": attaches ? list : nil, "policiesDetached": attaches ? nil : list,
            "updatedAt": JSONValue(time: permit.now),
        ])
    }

    static func replace(_ request: AdminRequest) async throws -> JSONValue? {
        let kind: PrincipalKind = request["isGroup"].elementsEqual("true".utf8) ? .group : .user
        let name = try request.required("userOrGroup")
        let names = request["policyName"].split(separator: UInt8(ascii: ",")).map { Array($0) }
        request.audit("PolicyName", names)
        let (permit, owner) = try request.permit("Attach\(kind.noun)Policy", or: aliases, on: kind, name)
        _ = try request.permit("Detach\(kind.noun)Policy", or: aliases, on: kind, name)
        try requireExisting(names, permit)
        try await permit.edit { users, now throws(UserFile.Failure) in
            let present = try users.user(owner.account, owner.name).adminPolicyNames
            try changePolicies(
                of: owner, adding: names.filter { !present.contains($0) },
                removing: present.filter { !names.contains($0) }, in: &users, now: now)
        }
        return nil
    }

    private static func requireExisting(_ names: [[UInt8]], _ permit: IAMPermit) throws(IAMError) {
        let users = permit.users
        guard names.allSatisfy({ AdminPolicy(named: $0, in: permit.account, users) != nil }) else {
            throw .unknown(.policy)
        }
    }

    /// Without a filter, it lists the holders of every policy.
    static func list(_ request: AdminRequest) throws -> JSONValue? {
        let permit = try request.gate("ListEntitiesForPolicy", or: ["ListUserPolicies"]).permit(onAll: .policy)
        let (file, users, groups) = (permit.users, permit.entries(.user), permit.entries(.group))
        let (userNames, groupNames, policyNames) = (request.all("user"), request.all("group"), request.all("policy"))
        func mapping(of group: UserFile.User) -> JSONValue {
            JSONValue(fields: [
                "group": JSONValue(text: group.adminName), "policies": JSONValue(list: group.adminPolicyNames),
            ])
        }
        let ofUsers = users.filter { userNames.contains($0.adminName) }.map { user in
            JSONValue(fields: [
                "user": JSONValue(text: user.adminName), "policies": JSONValue(list: user.adminPolicyNames),
                "memberOfMappings": file.groups(of: user).map(mapping),
            ])
        }
        var holders: [[UInt8]: (users: [[UInt8]], groups: [[UInt8]])] = [:]
        let listsAll = userNames.isEmpty && groupNames.isEmpty && policyNames.isEmpty
        for owner in users + groups {
            for name in owner.adminPolicyNames where listsAll || policyNames.contains(name) {
                if owner.kind == .user {
                    holders[name, default: ([], [])].users.append(owner.adminName)
                } else {
                    holders[name, default: ([], [])].groups.append(owner.adminName)
                }
            }
        }
        let ofPolicies = holders.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { policy in
            JSONValue(fields: [
                "policy": JSONValue(text: policy.key), "users": JSONValue(list: policy.value.users),
                "groups": JSONValue(list: policy.value.groups),
            ])
        }
        let ofGroups = groups.filter { groupNames.contains($0.adminName) }.map(mapping)
        return JSONValue(fields: [
            "timestamp": JSONValue(time: permit.now), "userMappings": ofUsers, "groupMappings": ofGroups,
            "policyMappings": ofPolicies,
        ])
    }

    /// Attaches and detaches policies by the names that MinIO's clients have for them.
    static func changePolicies(
        of owner: UserFile.User, adding: [[UInt8]], removing: [[UInt8]], in file: inout UserFile, now: UInt64
    ) throws(UserFile.Failure) {
        guard !adding.isEmpty || !removing.isEmpty else { return }
        var added: [AttachablePolicy] = []
        for name in adding {
            if case .canned(let canned) = AdminPolicy(named: name, in: owner.account, file) {
                try AdminPolicies.add(name, document: canned.document, of: owner.account, to: &file, now: now)
            }
            guard case .attachable(let policy) = AdminPolicy(named: name, in: owner.account, file) else {
                throw .noSuchPolicy
            }
            added.append(policy)
        }
        try file.change(owner.account, owner.name, now: now) { owner throws(UserFile.Failure) in
            owner.attached.removeAll { removing.contains(Array($0.rawValue.utf8)) }
            owner.attachedCustom.removeAll { removing.contains(EscapedName.decode($0)) }
            for policy in added { try owner.setAttached(true, policy) }
        }
    }
}
