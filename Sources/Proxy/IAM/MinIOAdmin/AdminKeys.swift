import Access
import JSON
import Proxy
import S3Protocol

/// `mc admin accesskey` and `mc admin user svcacct`
enum AdminKeys {
    static func add(_ request: AdminRequest) async throws -> JSONValue? {
        let body = try request.json()
        let stored = storedUser(try body.text(of: "targetUser"), request)
        let (permit, user) = try request.permit("CreateAccessKey", or: ["CreateServiceAccount"], onKeysOf: stored)
        let (chosenName, chosenSecret) = (try body.text(of: "accessKey"), try body.text(of: "secretKey"))
        let name = chosenName.isEmpty ? ByteText.hex(try RandomBytes.make(10)) : chosenName
        let secret = chosenSecret.isEmpty ? try RandomBytes.makeKeyText() : chosenSecret
        // It would count as that user's own key.
        let namesake = AdminNames.stored(.user, name, of: permit.account, in: permit.users)
        guard AdminNames.entry(.user, namesake, of: permit.account, in: permit.users) == nil else {
            throw IAMError.badArgument("An access key cannot have the name of a user.")
        }
        let change = try AdminKeyChange(body, isEdit: false, now: request.proxy.gateway.now())
        try await request.check(newKey: name, secret: secret)
        let (id, terms, maker) = (EscapedName.encode(name), change.applied(to: AccessKeyTerms()), permit.maker)
        request.audit("AccessKeyId", [id])
        try await permit.edit { users, now throws(UserFile.Failure) in
            try ChosenKeys.add(id: id, secret: secret, terms: terms, to: user, maker: maker, in: &users, now: now)
        }
        permit.noteCredentials(of: user.name)
        let credentials = JSONValue(omittingNil: [
            "accessKey": JSONValue(text: name), "secretKey": JSONValue(text: secret), "expiration": time(terms.expiry),
        ])
        return JSONValue(fields: ["credentials": credentials])
    }

    static func update(_ request: AdminRequest) async throws -> JSONValue? {
        let body = try request.json()
        let (secret, isActive) = (try body.text(of: "newSecretKey"), try isActive(body.text(of: "newStatus")))
        let status = isActive.map { [IAMForm.status(isActive: $0)] } ?? []
        let (permit, user, key) = try find("UpdateAccessKey", or: "UpdateServiceAccount", status, request)
        let change = try AdminKeyChange(body, isEdit: true, now: request.proxy.gateway.now())
        if !secret.isEmpty || !change.isEmpty {
            // A new secret or wider terms are as good as a new key.
            _ = try request.permit("CreateAccessKey", or: ["UpdateServiceAccount"], onKeysOf: user.name)
        }
        let maker = permit.maker
        try await permit.edit { users, now throws(UserFile.Failure) in
            try ChosenKeys.change(key.id, of: user, maker: maker, in: &users, now: now) { key in
                if !secret.isEmpty { key.secret = secret }
                if let isActive { key.isActive = isActive }
                if !change.isEmpty { key.terms = change.applied(to: key.terms ?? AccessKeyTerms()) }
            }
        }
        permit.noteCredentials(of: user.name)
        return nil
    }

    private static func isActive(_ status: [UInt8]) throws(IAMError) -> Bool? {
        switch String(decoding: status, as: UTF8.self) {
        case "": return nil
        case "on", "enabled": return true
        case "off", "disabled": return false
        default: throw .badArgument("The status is on or off.")
        }
    }

    static func remove(_ request: AdminRequest) async throws -> JSONValue? {
        let (permit, user, key) = try find("DeleteAccessKey", or: "RemoveServiceAccount", [], request)
        try await permit.edit { users, now throws(UserFile.Failure) in
            try users.removeAccessKey(key.id, account: user.account, name: user.name, now: now)
        }
        return nil
    }

    static func get(_ request: AdminRequest) throws -> JSONValue? {
        let (_, user, key) = try find("ListAccessKeys", or: "ListServiceAccounts", [], request)
        return view(of: key, of: user, isDetailed: true)
    }

    static func list(_ request: AdminRequest) throws -> JSONValue? {
        JSONValue(fields: ["accounts": keys(of: try listedUser(storedUser(request["user"], request), request))])
    }

    /// Sessions are not stored, so none is listed.
    static func listByUser(_ request: AdminRequest) throws -> JSONValue? {
        var users: [UserFile.User] = []
        if request["all"].elementsEqual("true".utf8) {
            let gate = try request.gate("ListAccessKeys", or: ["ListServiceAccounts"])
            // Only after this very message does mc ask for the caller's own keys.
            guard let permit = try? gate.permit(onAll: .user) else {
                throw IAMError("AccessDenied", 403, "Access Denied.")
            }
            let holders = permit.entries(.user).filter { !$0.serviceAccounts.isEmpty }
            users = holders.compactMap { try? listedUser($0.name, request) }
        } else {
            let names = request.all("users")
            for name in names.isEmpty ? [[]] : names {
                users.append(try listedUser(storedUser(name, request), request))
            }
        }
        if request["listType"].elementsEqual("sts-only".utf8) { users = [] }
        return JSONValue(byName: users.map { ($0.adminName, JSONValue(fields: ["serviceAccounts": keys(of: $0)])) })
    }

    // MARK: Lookups

    /// Without a name, the caller.
    private static func storedUser(_ name: [UInt8], _ request: AdminRequest) -> [UInt8] {
        if name.isEmpty, let caller = request.signer.user { return caller.name }
        return AdminNames.stored(.user, name, of: request.account, in: request.users)
    }

    private static func listedUser(_ stored: [UInt8], _ request: AdminRequest) throws -> UserFile.User {
        try request.permit("ListAccessKeys", or: ["ListServiceAccounts"], onKeysOf: stored).1
    }

    /// Finds the key of the query among the account's.
    private static func find(_ action: String, or alias: String, _ more: [IAMForm.Field], _ request: AdminRequest)
        throws
        -> (IAMPermit, UserFile.User, AccessKey)
    {
        let id = EscapedName.encode(try request.required("accessKey"))
        let fields: [IAMForm.Field] = [("AccessKeyId", id)] + more
        let holder = ChosenKeys.holder(of: id, in: request.users).flatMap { $0.account == request.account ? $0 : nil }
        let stored = holder?.name ?? storedUser([], request)
        let (permit, user) = try request.permit(action, or: [alias], onKeysOf: stored, fields)
        guard let key = user.serviceAccounts.first(where: { $0.id == id }) else {
            throw IAMError("XMinioInvalidIAMCredentials", 404, "The specified service account is not found.")
        }
        return (permit, user, key)
    }

    // MARK: Views

    private static func keys(of user: UserFile.User) -> JSONValue {
        .array(user.serviceAccounts.map { view(of: $0, of: user, isDetailed: false) })
    }

    private static func view(of key: AccessKey, of user: UserFile.User, isDetailed: Bool) -> JSONValue {
        let terms = key.terms ?? AccessKeyTerms()
        let policy = terms.policy.isEmpty ? Array(#"{"Version":"","Statement":null}"#.utf8) : terms.policy
        // mc reads 1970 as "never" in a list, where it needs a time, but not in the details.
        let expiration: JSONValue? = isDetailed && terms.expiry == nil ? nil : time(terms.expiry)
        return JSONValue(omittingNil: [
            "accessKey": JSONValue(text: EscapedName.decode(key.id)), "parentUser": JSONValue(text: user.adminName),
            "accountStatus": key.isActive ? "on" : "off", "impliedPolicy": terms.policy.isEmpty,
            "policy": isDetailed ? JSONValue(text: policy) : nil, "name": JSONValue(text: terms.name),
            "description": JSONValue(text: terms.description), "expiration": expiration, "userType": "Service Account",
            "userProvider": "builtin",
        ])
    }

    private static func time(_ seconds: UInt64?) -> JSONValue {
        JSONValue(time: (seconds ?? 0) * UserFile.ticksPerSecond)
    }
}

/// The terms that a request gives a key. What it does not name stays as it is.
struct AdminKeyChange: Sendable {
    private var policy, name, description: [UInt8]?
    /// 0 means never.
    private var expiry: UInt64?

    /// - Parameter now: in seconds since 1970.
    init(_ body: JSONValue, isEdit: Bool, now: UInt64) throws {
        policy = try Self.policy(body[isEdit ? "newPolicy" : "policy"])
        name = try Self.label(body.text(of: isEdit ? "newName" : "name"))
        description = try Self.label(body.text(of: isEdit ? "newDescription" : "description"))
        let time = try body.text(of: isEdit ? "newExpiration" : "expiration")
        guard !time.isEmpty else { return }
        // Clients write "never" as 1970 or as the year 1.
        guard let seconds = time.starts(with: "0001-".utf8) ? 0 : S3Date.seconds(time), seconds == 0 || seconds > now
        else { throw IAMError.badArgument("The expiry must be a time in the future.") }
        expiry = UInt64(seconds)
    }

    var isEmpty: Bool { policy == nil && name == nil && description == nil && expiry == nil }

    func applied(to old: AccessKeyTerms) -> AccessKeyTerms {
        var terms = old
        if let policy { terms.policy = policy }
        if let name { terms.name = name }
        if let description { terms.description = description }
        if let expiry { terms.expiry = expiry == 0 ? nil : expiry }
        return terms
    }

    /// A document without a version and statements stands for no policy.
    private static func policy(_ value: JSONValue?) throws -> [UInt8]? {
        guard let value, value != .null else { return nil }
        let blanks: [JSONValue] = [.null, .string(""), .array([])]
        if case .object(let members) = value, members.allSatisfy({ blanks.contains($0.value) }) { return [] }
        let given = JSONDocument.compacted(value.encoded)
        let document = MinIOPolicy.translate(userPolicy: given)
        guard given.count <= AccessKeyTerms.maxPolicyBytes, document.count <= NamedPolicy.limit else {
            throw IAMError.badArgument("A key's policy has at most \(AccessKeyTerms.maxPolicyBytes) bytes.")
        }
        try UserPolicy.check(document)
        return document
    }

    private static func label(_ text: [UInt8]) throws(IAMError) -> [UInt8]? {
        guard text.count <= AccessKeyTerms.maxLabelBytes,
            text.allSatisfy({ $0 >= 32 && $0 != 127 || $0 == 9 || $0 == 10 })
        else { throw .badArgument("A name or description is a text of at most \(AccessKeyTerms.maxLabelBytes) bytes.") }
        return text.isEmpty ? nil : text
    }
}
