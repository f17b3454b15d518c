import Access
import S3Protocol

/// Operations of STS: keys that are good for a while.
extension ServiceRequest {
    private static let longestPolicy = 2048
    private static let maxPolicyARNs = 10

    func performForSession() throws(ServiceError) {
        switch action {
        case "GetCallerIdentity": try getCallerIdentity()
        case "GetSessionToken": try getSessionToken()
        case "GetFederationToken": try getFederationToken()
        case "AssumeRole": try assumeRole()
        case Self.webIdentityAction: try assumeRoleWithWebIdentity()
        default: throw unknownAction
        }
    }

    private func getCallerIdentity() throws(ServiceError) {
        let signer = try signer
        let session = signer.session?.name ?? []
        let arn: [UInt8]
        let id: [UInt8]
        if signer.session?.isFederated == true {
            (arn, id) = (federatedARN(session), federatedID(session))
        } else if let user = signer.user {
            arn = session.isEmpty ? user.arn : Self.arn(of: session, user)
            id = session.isEmpty ? user.id : user.id + [UInt8(ascii: ":")] + session
        } else {
            guard let own = s3.caller?.identityARN else { throw .accessDenied }
            (arn, id) = (own, signer.identity.user)
        }
        answer { xml in
            xml.add("Arn", arn)
            xml.add("UserId", id)
            xml.add("Account", StorageAccount.name(of: place.account))
        }
    }

    private static func arn(of session: [UInt8], _ user: UserFile.User) -> [UInt8] {
        Array("arn:aws:sts::".utf8) + StorageAccount.name(of: user.account) + Array(":assumed-role/".utf8)
            + user.shortName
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
        let lifetime = try number("DurationSeconds", in: 900...129_600) ?? 43_200
        let credentials = try beginOwnSession(name: [], policy: [], lifetime)
        answer { $0.add(credentials) }
    }

    /// A key that can do what both the caller and a policy allow. Like GetSessionToken, it needs no permission.
    private func getFederationToken() throws(ServiceError) {
        try requireLastingKey()
        let name = try sessionName("Name", maxLength: 32)
        guard s3.policies?.judge(question(on: federatedARN(name), by: s3.caller)) != .denied else {
            throw .accessDenied
        }
        let lifetime = try number("DurationSeconds", in: 900...129_600) ?? 43_200
        let managed = try managedSessionPolicies(in: place.account)
        if managed.isEmpty { _ = try required("Policy") }
        let credentials = try beginOwnSession(
            name: name, policy: try sessionPolicy(allowsClaims: false), managed: managed, lifetime)
        answer { xml in
            xml.add(credentials)
            xml.add("FederatedUser") { xml in
                xml.add("FederatedUserId", federatedID(name))
                xml.add("Arn", federatedARN(name))
            }
        }
    }

    private func federatedID(_ name: [UInt8]) -> [UInt8] {
        StorageAccount.name(of: place.account) + [UInt8(ascii: ":")] + name
    }

    private func federatedARN(_ name: [UInt8]) -> [UInt8] {
        Array("arn:aws:sts::".utf8) + StorageAccount.name(of: place.account) + Array(":federated-user/".utf8) + name
    }

    private func beginOwnSession(
        name: [UInt8], policy: [UInt8], managed: [AttachablePolicy] = [], _ lifetime: UInt64
    ) throws(ServiceError) -> SessionCredentials {
        let signer = try signer
        // They would refuse the token.
        if signer.isOfIdentityService || !name.isEmpty, gateway.hasOlderNodes() { throw ServiceError(.olderNodes) }
        do {
            return try gateway.users.beginSession(
                as: signer, name: name, policy: policy, managedPolicies: managed.map(\.sessionID), lifetime: lifetime,
                now: gateway.now())
        } catch { throw ServiceError(.cryptography(error)) }
    }

    /// What a request to assume a role asks for.
    struct SessionTerms {
        let name: [UInt8]
        /// Seconds.
        let lifetime: UInt64
        let policy: [UInt8]
        var managed: [AttachablePolicy] = []
        var claims: Session.Claims = [:]
    }

    func sessionTerms() throws(ServiceError) -> SessionTerms {
        SessionTerms(
            name: try sessionName("RoleSessionName", maxLength: 64),
            lifetime: try number("DurationSeconds", in: 900...43_200) ?? 3600,
            policy: try sessionPolicy(allowsClaims: action == Self.webIdentityAction))
    }

    private func sessionName(_ field: StaticString, maxLength: Int) throws(ServiceError) -> [UInt8] {
        let name = try required(field)
        guard 2...maxLength ~= name.count, name.allSatisfy({ $0 > 32 && $0 < 127 && !"/:*?".utf8.contains($0) }) else {
            throw .invalid("\(field) has 2 to \(maxLength) letters, digits and =,.@-")
        }
        return name
    }

    /// Empty if the request has none.
    private func sessionPolicy(allowsClaims: Bool) throws(ServiceError) -> [UInt8] {
        try refuse("Tags.member.1.Key")
        let policy = optional("Policy") ?? []
        guard policy.count <= Self.longestPolicy else {
            throw ServiceError("PackedPolicyTooLarge", 400, "Policy has \(Self.longestPolicy) bytes at most.")
        }
        if !policy.isEmpty {
            do throws(S3Error) {
                if allowsClaims { _ = try UserPolicy(policy) } else { try UserPolicy.check(policy) }
            } catch { throw ServiceError(error) }
        }
        return policy
    }

    /// Those of `PolicyArns`. Call it only for a caller who may act in the account: it tells which policies exist.
    func managedSessionPolicies(in account: [UInt8]) throws(ServiceError) -> [AttachablePolicy] {
        let arns = fields.all(from: "PolicyArns.").map(\.value)
        guard arns.count <= Self.maxPolicyARNs, self["PolicyArns"].isEmpty else {
            throw .invalid("PolicyArns is a list of at most \(Self.maxPolicyARNs) members.")
        }
        // They would refuse the token.
        if !arns.isEmpty, gateway.hasOlderNodes() { throw ServiceError(.olderNodes) }
        return try arns.map { arn throws(ServiceError) in
            guard let policy = find(policy: arn, in: account) else {
                throw ServiceError(
                    "MalformedPolicyDocument", 400, "A policy in PolicyArns does not exist in the session's account.")
            }
            return policy
        }
    }

    private func assumeRole() throws(ServiceError) {
        try requireLastingKey()
        var terms = try sessionTerms()
        let role = try assumed(try required("RoleArn"))
        terms.managed = try managedSessionPolicies(in: role.account)
        try grant(role, terms)
    }

    /// Responds with credentials for a role, and with what `details` writes.
    func grant(
        _ role: UserFile.User, _ terms: SessionTerms, details: (inout XMLWriter) -> Void = { _ in }
    ) throws(ServiceError) {
        guard terms.lifetime <= role.terms?.longestSession ?? terms.lifetime else {
            throw .invalid("DurationSeconds exceeds the MaxSessionDuration of the role.")
        }
        let credentials = try begin(role.qualifiedName, terms)
        answer { xml in
            xml.add(credentials)
            xml.add("AssumedRoleUser") { xml in
                xml.add("AssumedRoleId", role.id + [UInt8(ascii: ":")] + terms.name)
                xml.add("Arn", Self.arn(of: terms.name, role))
            }
            details(&xml)
        }
    }

    /// Splits the ARN of a role into its account, without `AUTH_`, and its name.
    static func role(in arn: [UInt8]) throws(ServiceError) -> (account: [UInt8], name: [UInt8]) {
        let parts = arn.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        guard parts.count == 6, case let id = ARNAccount.id(parts[4]), id.starts(with: StorageAccount.resellerPrefix),
            let name = parts[5].split(separator: UInt8(ascii: "/")).dropFirst().last.map({ Array($0) })
        else { throw .accessDenied }
        return (Array(id.dropFirst(StorageAccount.resellerPrefix.count)), name)
    }

    /// A role that trusts the sender. Or else a user of his account, if he owns that or a policy allows it.
    private func assumed(_ arn: [UInt8]) throws(ServiceError) -> UserFile.User {
        let (account, name) = try Self.role(in: arn)
        if let role = try? users.user(account, PrincipalKind.role.name(name)) {
            guard isTrusted(by: role) else { throw .accessDenied }
            return role
        }
        guard account == place.account, let user = try? users.user(account, name),
            (try? expectMayChange([user])) != nil
        else { throw .accessDenied }
        // No trust policy stands in between, so the other user's rights would be there for the taking.
        if s3.signer?.user?.isOfProject == true, name != place.name, !hasEveryRight { throw .accessDenied }
        // By the path that he has, whichever was asked for.
        if name != place.name { try allow(on: PrincipalKind.role.arn(account, path: user.path, name: name)) }
        return user
    }

    private func isTrusted(by role: UserFile.User) -> Bool {
        guard var caller = s3.caller, let trust = try? TrustPolicy(stored: role.terms?.trust ?? []) else {
            return false
        }
        if let problem = trust.problem { UserPolicies.report(problem, of: role.arn, to: gateway.logger) }
        let isEditable = role.account == place.account && role.isOfProject
        caller.mayBeAnyMember = s3.signer?.user?.isOfProject == true && !isEditable
        let own = s3.policies?.judge(question(on: role.arn, by: caller))
        // Whose account is trusted is so himself if that lets him.
        if own == .allowed { caller.accounts.append(caller.home) }
        return own != .denied && trust.judge(question(on: role.arn, by: caller)) == .allowed
    }

    private func begin(_ user: [UInt8], _ terms: SessionTerms) throws(ServiceError) -> SessionCredentials {
        let credentials: SessionCredentials?
        do {
            credentials = try gateway.users.beginSession(
                of: user, name: terms.name, policy: terms.policy, managedPolicies: terms.managed.map(\.sessionID),
                claims: terms.claims, lifetime: terms.lifetime, now: gateway.now())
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
