import Access
import S3Protocol
import StorageWire

/// Operations of IAM on users, their access keys and their policies.
extension ServiceRequest {
    private static let pageSize: UInt64 = 100

    func performForUser(_ action: String) throws(ServiceError) {
        // With a new key it would outlast its end.
        guard try signer.session?.name.isEmpty != true else {
            throw ServiceError(
                "AccessDenied", 403, "Keys of GetSessionToken are not for IAM: sign with the user's own.")
        }
        switch action {
        case "ListUsers": try listUsers()
        case "GetUser": try getUser()
        case "CreateUser": try createUser()
        case "UpdateUser": try updateUser()
        case "DeleteUser": try deleteUser()
        case "CreateAccessKey", "UpdateAccessKey", "DeleteAccessKey", "ListAccessKeys": try performForKey(action)
        case "PutUserPolicy", "GetUserPolicy", "DeleteUserPolicy", "ListUserPolicies": try performForPolicy(action)
        // There are none, which tools want to know.
        case "ListGroups": try listNothing("Groups", of: "iam:ListGroups")
        case "ListRoles": try listNothing("Roles", of: "iam:ListRoles")
        case "ListPolicies": try listNothing("Policies", of: "iam:ListPolicies")
        case "ListOpenIDConnectProviders":
            try listNothing("OpenIDConnectProviderList", of: "iam:ListOpenIDConnectProviders")
        case "ListGroupsForUser": try listNothing("Groups")
        case "ListAttachedUserPolicies": try listNothing("AttachedPolicies")
        case "ListMFADevices": try listNothing("MFADevices")
        case "ListSigningCertificates": try listNothing("Certificates")
        case "ListSSHPublicKeys": try listNothing("SSHPublicKeys")
        case "ListServiceSpecificCredentials": try listNothing("ServiceSpecificCredentials")
        case "DeleteLoginProfile": throw ServiceError("NoSuchEntity", 404, "The user has no login profile.")
        default: throw unknownAction
        }
    }

    // MARK: Users

    /// The user that the request names, or whoever asks; the latter may do that with him.
    ///
    /// - Parameter changes: whether he is changed: by nobody who has fewer roles than he, who could give them to himself.
    private func subject(_ action: String, changes: Bool = false) throws(ServiceError) -> UserFile.User {
        let (account, caller) = place
        let given = fields.value(of: "UserName").map { Array($0) }
        let name = given ?? caller
        let user = api.users.users(now: api.now()) { $0[account + [UInt8(ascii: ":")] + name] }
        try allow("iam:" + action, on: Self.arn(account, path: user?.path ?? UserFile.User.root, name: name))
        guard let user, !user.isRoot || given == nil else { throw ServiceError(.noSuchUser) }
        let own = try signer.roles
        guard !changes || user.roles.isSubset(of: own) else { throw .accessDenied }
        return user
    }

    static func arn(_ account: [UInt8], _ kind: String = "user", path: [UInt8], name: [UInt8]) -> [UInt8] {
        Array("arn:aws:iam::".utf8) + StorageAccount.name(of: account) + Array(":\(kind)".utf8) + path + name
    }

    static func arn(of user: UserFile.User) -> [UInt8] {
        guard user.isRoot else { return arn(user.account, path: user.path, name: user.name) }
        return Array("arn:aws:iam::".utf8) + StorageAccount.name(of: user.account) + Array(":root".utf8)
    }

    private func listUsers() throws(ServiceError) {
        let account = place.account
        try allow("iam:ListUsers", on: Self.arn(account, path: UserFile.User.root, name: []))
        let prefix = fields.value(of: "PathPrefix").map { Array($0) } ?? UserFile.User.root
        let users = api.users.users(now: api.now()) { file in
            file.list.filter { $0.account == account && !$0.isRoot && $0.path.starts(with: prefix) }
        }
        try list("Users", users, by: \.name) { $0.addFields(of: $1) }
    }

    private func getUser() throws(ServiceError) {
        let user = try subject("GetUser")
        answer { $0.add("User") { $0.addFields(of: user) } }
    }

    private func createUser() throws(ServiceError) {
        let account = place.account
        let name = try required("UserName")
        let path = fields.value(of: "Path").map { Array($0) } ?? UserFile.User.root
        try allow("iam:CreateUser", on: Self.arn(account, path: path, name: name))
        // Nobody knows it: it is no use until somebody sets another one.
        guard let key = try? RandomBytes.makeKeyText() else { throw ServiceError(.badKey) }
        let now = api.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in
            try users.add(account: account, name: name, key: key, roles: [], now: now)
            if path != UserFile.User.root { try users.setPath(path, account: account, name: name, now: now) }
            return try users.user(account, name)
        } _: { xml, user in
            xml.add("User") { $0.addFields(of: user) }
        }
    }

    private func updateUser() throws(ServiceError) {
        _ = try required("UserName")
        let user = try subject("UpdateUser", changes: true)
        let path = fields.value(of: "NewPath").map { Array($0) }
        let name = fields.value(of: "NewUserName").map { Array($0) } ?? user.name
        try allow("iam:UpdateUser", on: Self.arn(user.account, path: path ?? user.path, name: name))
        let now = api.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in
            if let path { try users.setPath(path, account: user.account, name: user.name, now: now) }
            if name != user.name { try users.rename(account: user.account, name: user.name, to: name, now: now) }
        }
    }

    private func deleteUser() throws(ServiceError) {
        _ = try required("UserName")
        let user = try subject("DeleteUser", changes: true)
        guard user.accessKeys.isEmpty, user.policies.isEmpty else {
            throw ServiceError("DeleteConflict", 409, "The user still has access keys or policies: delete them first.")
        }
        let now = api.timestamps.wallTicks()
        edit { users throws(UserFile.Failure) in
            try users.remove(account: user.account, name: user.name, now: now)
        }
    }

    // MARK: Access keys

    private func performForKey(_ action: String) throws(ServiceError) {
        let user = try subject(action, changes: action != "ListAccessKeys")
        let now = api.timestamps.wallTicks()
        switch action {
        case "ListAccessKeys":
            return try list("AccessKeyMetadata", user.accessKeys, by: \.id) { $0.addFields(of: $1, user: user.name) }
        case "CreateAccessKey":
            return edit { users throws(UserFile.Failure) in
                try users.addAccessKey(account: user.account, name: user.name, now: now)
            } _: { xml, pair in
                xml.add("AccessKey") { xml in
                    xml.addFields(of: pair, user: user.name)
                    xml.add("SecretAccessKey", pair.secret)
                }
            }
        default: break
        }
        let id = try required("AccessKeyId")
        guard action == "UpdateAccessKey" else {
            return edit { users throws(UserFile.Failure) in
                try users.removeAccessKey(id, account: user.account, name: user.name, now: now)
            }
        }
        let status = self["Status"]
        guard status == "Active" || status == "Inactive" else { throw .invalid("Status is Active or Inactive.") }
        edit { users throws(UserFile.Failure) in
            try users.setAccessKey(
                id, isActive: status == "Active", account: user.account, name: user.name, now: now)
        }
    }

    // MARK: Policies

    private func performForPolicy(_ action: String) throws(ServiceError) {
        _ = try required("UserName")
        let user = try subject(action, changes: action.hasPrefix("Put") || action.hasPrefix("Delete"))
        if action == "ListUserPolicies" {
            return try list("PolicyNames", user.policies, by: \.name) { $0.add(text: $1.name) }
        }
        let name = try required("PolicyName")
        let now = api.timestamps.wallTicks()
        switch action {
        case "GetUserPolicy":
            guard let policy = user.policies.first(where: { $0.name == name }) else {
                throw ServiceError(.noSuchPolicy)
            }
            answer { xml in
                xml.add("UserName", user.name)
                xml.add("PolicyName", name)
                xml.add("PolicyDocument", PercentEncoding.encoded(policy.document))
            }
        case "DeleteUserPolicy":
            edit { users throws(UserFile.Failure) in
                try users.removePolicy(name, account: user.account, name: user.name, now: now)
            }
        default:
            let policy = NamedPolicy(name: name, document: try required("PolicyDocument"))
            do throws(S3Error) { _ = try UserPolicy(policy.document) } catch { throw ServiceError(error) }
            edit { users throws(UserFile.Failure) in
                try users.setPolicy(policy, account: user.account, name: user.name, now: now)
            }
        }
    }

    // MARK: Lists

    /// - Parameter action: `nil`: it is about a user.
    private func listNothing(_ name: String, of action: String? = nil) throws(ServiceError) {
        if let action { try allow(action, on: [UInt8(ascii: "*")]) } else { _ = try subject("GetUser") }
        answer { xml in
            xml.add(named: name) { _ in }
            xml.add("IsTruncated", false)
        }
    }

    /// A page of a list, in the order of names, whose case doesn't count.
    private func list<Item>(
        _ name: String, _ items: [Item], by key: (Item) -> [UInt8],
        _ write: (inout XMLWriter, Item) -> Void
    ) throws(ServiceError) {
        func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            let (lower, other) = (left.map(ASCII.lower), right.map(ASCII.lower))
            return lower == other ? left.lexicographicallyPrecedes(right) : lower.lexicographicallyPrecedes(other)
        }
        let limit = Int(try number("MaxItems", in: 1...1000, otherwise: Self.pageSize))
        let marker = fields.value(of: "Marker").map { Array($0) }
        let rest = items.sorted { precedes(key($0), key($1)) }.filter { item in
            marker.map { precedes($0, key(item)) } ?? true
        }
        answer { xml in
            xml.add(named: name) { xml in
                for item in rest.prefix(limit) { xml.add("member") { write(&$0, item) } }
            }
            xml.add("IsTruncated", rest.count > limit)
            if rest.count > limit { xml.add("Marker", key(rest[limit - 1])) }
        }
    }
}

extension XMLWriter {
    fileprivate mutating func addFields(of user: UserFile.User) {
        add("Path", user.path)
        add("UserName", user.name)
        add("UserId", user.id)
        add("Arn", ServiceRequest.arn(of: user))
        add("CreateDate", SwiftTimestamp.s3(user.created))
    }

    fileprivate mutating func addFields(of pair: AccessKey, user: [UInt8]) {
        add("UserName", user)
        add("AccessKeyId", pair.id)
        add("Status", pair.isActive ? "Active" : "Inactive")
        add("CreateDate", SwiftTimestamp.s3(pair.created))
    }
}
