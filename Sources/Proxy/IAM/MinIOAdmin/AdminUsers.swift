import Access
import JSON
import Proxy

/// `mc admin user`
enum AdminUsers {
    /// Creates a user, or sets the secret of one that exists.
    static func add(_ request: AdminRequest) async throws -> JSONValue? {
        let (name, body) = (try request.required("accessKey"), try request.json())
        let (secret, status) = (try body.text(of: "secretKey"), try body.text(of: "status"))
        let isDisabled = status.isEmpty ? false : try meansDisabled(status)
        guard try body.text(of: "policy").isEmpty else { throw IAMError.badArgument("Attach the policy separately.") }
        let account = request.account
        let stored = AdminNames.stored(.user, name, of: account, in: request.users)
        guard AdminNames.entry(.user, stored, of: account, in: request.users) == nil else {
            try await update(stored, secret: secret, isDisabled: isDisabled, request)
            return nil
        }
        let fields: [IAMForm.Field] = [("UserName", stored)]
        let (permit, _) = try request.gate("CreateUser", or: ["CreateUser"], fields).permit(toCreate: .user)
        let arn = PrincipalKind.user.arn(account, path: UserFile.User.root, name: stored)
        _ = try request.gate("CreateAccessKey", or: ["CreateUser"], fields).permit(on: arn)
        try await request.check(newKey: name, secret: secret)
        let maker = permit.maker
        try await permit.edit { users, now throws(UserFile.Failure) in
            let user = try AdminNames.add(.user, stored, of: account, to: &users, now: now)
            try ChosenKeys.add(
                id: EscapedName.encode(name), secret: secret, terms: AccessKeyTerms(), to: user, maker: maker,
                in: &users, now: now)
            try UserLocks.setDisabled(isDisabled, account: account, name: stored, in: &users, now: now)
        }
        permit.noteCredentials(of: stored)
        return nil
    }

    private static func update(_ stored: [UInt8], secret: [UInt8], isDisabled: Bool, _ request: AdminRequest)
        async throws
    {
        let (permit, user) = try request.permit("CreateAccessKey", or: ["CreateUser"], onKeysOf: stored)
        let (key, maker) = (try ownKey(of: user), permit.maker)
        if isDisabled != cannotSign(user, in: permit.users) {
            _ = try permitStatus(isDisabled, of: user.adminName, request)
        }
        try await permit.edit { users, now throws(UserFile.Failure) in
            try ChosenKeys.change(key.id, of: user, maker: maker, in: &users, now: now) { $0.secret = secret }
            try setDisabled(isDisabled, user, in: &users, now: now)
        }
        permit.noteCredentials(of: stored)
    }

    static func setStatus(_ request: AdminRequest) async throws -> JSONValue? {
        let isDisabled = try meansDisabled(request["status"])
        let (permit, user) = try permitStatus(isDisabled, of: request.required("accessKey"), request)
        try await permit.edit { users, now throws(UserFile.Failure) in
            try setDisabled(isDisabled, user, in: &users, now: now)
        }
        return nil
    }

    private static func permitStatus(_ isDisabled: Bool, of name: [UInt8], _ request: AdminRequest) throws
        -> (IAMPermit, UserFile.User)
    {
        let status = IAMForm.status(isActive: !isDisabled)
        let (permit, user) = try request.permit(
            "UpdateAccessKey", or: [isDisabled ? "DisableUser" : "EnableUser"], on: .user, name, [status])
        _ = try ownKey(of: user)
        guard user.name != permit.caller.name else { throw IAMError.denied("You cannot disable yourself.") }
        return (permit, user)
    }

    /// Refuses other users. They may be people with roles in the cloud, whom an operator has locked out.
    private static func ownKey(of user: UserFile.User) throws(IAMError) -> AccessKey {
        guard !user.isAdminRoot, let key = user.ownKey else {
            throw .denied("Only users that `mc admin user add` has made can be changed this way.")
        }
        return key
    }

    /// Also removes the user's access keys.
    static func remove(_ request: AdminRequest) async throws -> JSONValue? {
        let name = try request.required("accessKey")
        let (permit, user) = try request.permit("DeleteUser", or: ["DeleteUser"], on: .user, name)
        _ = try request.permit("DeleteAccessKey", or: ["DeleteUser"], on: .user, name)
        guard user.name != permit.caller.name else { throw IAMError.denied("You cannot remove yourself.") }
        _ = try await permit.remove(user)
        return nil
    }

    static func list(_ request: AdminRequest) throws -> JSONValue? {
        let permit = try request.gate("ListUsers", or: ["ListUsers"]).permit(onAll: .user)
        let users = permit.users
        return JSONValue(
            byName: permit.entries(.user).filter { !$0.isAdminRoot }.map { ($0.adminName, view(of: $0, users)) })
    }

    static func get(_ request: AdminRequest) throws -> JSONValue? {
        let stored = AdminNames.stored(.user, try request.required("accessKey"), of: request.account, in: request.users)
        let (permit, user) = try request.permit("GetUser", or: ["GetUser"], onKeysOf: stored)
        return view(of: user, permit.users)
    }

    private static func view(of user: UserFile.User, _ users: UserFile) -> JSONValue {
        JSONValue(fields: [
            "status": cannotSign(user, in: users) ? "disabled" : "enabled",
            "policyName": JSONValue(text: user.adminPolicyList),
            "memberOf": JSONValue(list: users.groups(of: user).map(\.adminName)),
            "updatedAt": JSONValue(time: user.changed),
        ])
    }

    static func meansDisabled(_ status: [UInt8]) throws(IAMError) -> Bool {
        if status.elementsEqual("disabled".utf8) { return true }
        guard status.elementsEqual("enabled".utf8) else { throw .badArgument("The status is enabled or disabled.") }
        return false
    }

    /// IAM may have disabled only the user's own key.
    private static func cannotSign(_ user: UserFile.User, in file: UserFile) -> Bool {
        UserLocks.isDisabled(user, in: file) || user.ownKey?.isActive == false
    }

    private static func setDisabled(_ isDisabled: Bool, _ user: UserFile.User, in file: inout UserFile, now: UInt64)
        throws(UserFile.Failure)
    {
        if !isDisabled, let key = user.ownKey {
            try ChosenKeys.change(key.id, of: user, maker: nil, in: &file, now: now) { $0.isActive = true }
        }
        guard UserLocks.isDisabled(user, in: file) != isDisabled else { return }
        try UserLocks.setDisabled(isDisabled, account: user.account, name: user.name, in: &file, now: now)
    }
}
