import Access
import S3Protocol

/// Operations of STS: keys that are good for a while.
extension ServiceRequest {
    private static let longestPolicy = 2048

    func performForSession(_ action: String) throws(ServiceError) {
        switch action {
        case "GetCallerIdentity": try getCallerIdentity()
        case "GetSessionToken": try getSessionToken()
        case "AssumeRole": try assumeRole()
        default: throw unknownAction
        }
    }

    private func getCallerIdentity() throws(ServiceError) {
        let (account, name) = place
        let session = try signer.session?.name ?? []
        let user = api.users.users(now: api.now()) { $0[account + [UInt8(ascii: ":")] + name] }
        guard let user else { throw .accessDenied }
        answer { xml in
            xml.add(
                "Arn", session.isEmpty ? Self.arn(of: user) : Self.arn(of: session, user))
            xml.add("UserId", session.isEmpty ? user.id : user.id + [UInt8(ascii: ":")] + session)
            xml.add("Account", StorageAccount.name(of: account))
        }
    }

    private static func arn(of session: [UInt8], _ user: UserFile.User) -> [UInt8] {
        Array("arn:aws:sts::".utf8) + StorageAccount.name(of: user.account) + Array(":assumed-role/".utf8) + user.name
            + [UInt8(ascii: "/")] + session
    }

    /// Nobody makes a session longer, or more than it may do, by another one.
    private func requireLastingKey() throws(ServiceError) {
        guard try signer.session == nil else {
            throw ServiceError("AccessDenied", 403, "Sessions can't begin sessions: sign with the user's own key.")
        }
    }

    private func getSessionToken() throws(ServiceError) {
        try requireLastingKey()
        let lifetime = try number("DurationSeconds", in: 900...129_600, otherwise: 43_200)
        let credentials = try begin(identity?.user ?? [], name: [], policy: [], lifetime)
        answer { $0.add(credentials) }
    }

    /// The roles are the users of the account: who owns it, or is allowed to by a policy, acts as one of them.
    private func assumeRole() throws(ServiceError) {
        try requireLastingKey()
        let role = try required("RoleArn")
        let session = try required("RoleSessionName")
        guard 2...64 ~= session.count, session.allSatisfy({ $0 > 32 && $0 < 127 && !"/:*?".utf8.contains($0) }) else {
            throw .invalid("RoleSessionName has 2 to 64 letters, digits and =,.@-")
        }
        let lifetime = try number("DurationSeconds", in: 900...43_200, otherwise: 3600)
        let policy = fields.value(of: "Policy").map { Array($0) } ?? []
        guard policy.count <= Self.longestPolicy else {
            throw ServiceError("PackedPolicyTooLarge", 400, "Policy has \(Self.longestPolicy) bytes at most.")
        }
        if !policy.isEmpty {
            do throws(S3Error) { _ = try UserPolicy(policy) } catch { throw ServiceError(error) }
        }
        let (account, own) = place
        let parts = role.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        guard parts.count == 6, parts[4].elementsEqual(StorageAccount.name(of: account)),
            let name = parts[5].split(separator: UInt8(ascii: "/")).dropFirst().last.map({ Array($0) })
        else { throw .accessDenied }
        let user = api.users.users(now: api.now()) { $0[account + [UInt8(ascii: ":")] + name] }
        guard let user, user.roles.isSubset(of: try signer.roles) else { throw .accessDenied }
        // By the path that he has, whichever was asked for.
        if name != own { try allow("sts:AssumeRole", on: Self.arn(account, "role", path: user.path, name: name)) }
        let credentials = try begin(user.qualifiedName, name: session, policy: policy, lifetime)
        answer { xml in
            xml.add(credentials)
            xml.add("AssumedRoleUser") { xml in
                xml.add("AssumedRoleId", user.id + [UInt8(ascii: ":")] + session)
                xml.add("Arn", Self.arn(of: session, user))
            }
        }
    }

    private func begin(
        _ user: [UInt8], name: [UInt8], policy: [UInt8], _ lifetime: UInt64
    ) throws(ServiceError) -> SessionCredentials {
        let credentials: SessionCredentials?
        do {
            credentials = try api.users.beginSession(
                of: user, name: name, policy: policy, lifetime: lifetime, now: api.now())
        } catch { throw ServiceError(.cryptography(error)) }
        guard let credentials else { throw .accessDenied }
        return credentials
    }
}

extension XMLWriter {
    fileprivate mutating func add(_ credentials: SessionCredentials) {
        add("Credentials") { xml in
            xml.add("AccessKeyId", credentials.accessKey)
            xml.add("SecretAccessKey", credentials.secret)
            xml.add("SessionToken", credentials.token)
            xml.add("Expiration", SwiftTimestamp.s3(credentials.expiry * SwiftTimestamp.ticksPerSecond))
        }
    }
}
