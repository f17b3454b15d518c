import Access
import Proxy
import S3Protocol

/// The actions of STS, which issue temporary credentials.
enum STSSessions {
    static func getCallerIdentity(_ caller: IAMCaller) throws -> IAMResult {
        let (signer, session) = (caller.signer, caller.signer.session?.name ?? [])
        let identity: (arn: [UInt8], id: [UInt8])
        if signer.session?.isFederated == true {
            let user = FederatedUser(account: caller.account, name: session)
            identity = (user.arn, user.id)
        } else if let user = signer.user {
            identity = session.isEmpty ? (user.arn, user.id) : self.identity(of: session, user)
        } else {
            guard let arn = caller.principal.identityARN else { throw IAMError.accessDenied }
            identity = (arn, signer.identity.user)
        }
        return IAMResult { xml in
            xml.add("Arn", identity.arn)
            xml.add("UserId", identity.id)
            xml.add("Account", StorageAccount.name(of: caller.account))
        }
    }

    static func getSessionToken(_ permit: SessionPermit) throws -> IAMResult {
        let credentials = try permit.begin(SessionTerms(lifetime: permit.form.ownSessionLifetime()))
        return IAMResult { $0.add(credentials) }
    }

    /// The credentials can do what both the caller and a policy allow.
    static func getFederationToken(_ permit: SessionPermit, _ user: FederatedUser) throws -> IAMResult {
        var terms = SessionTerms(name: user.name, lifetime: try permit.form.ownSessionLifetime())
        terms.managed = try permit.managedPolicies()
        if terms.managed.isEmpty { _ = try permit.form.required("Policy") }
        terms.policy = try permit.form.sessionPolicy(allowsClaims: false)
        let credentials = try permit.begin(terms)
        return IAMResult { xml in
            xml.add(credentials)
            xml.add("FederatedUser") { xml in
                xml.add("FederatedUserId", user.id)
                xml.add("Arn", user.arn)
            }
        }
    }

    static func assumeRole(_ permit: SessionPermit, _ session: RoleSession) throws -> IAMResult {
        var terms = session.terms
        terms.managed = try permit.managedPolicies()
        return try begin(session.role, terms, permit)
    }

    /// MinIO's AssumeRole: a session with the caller's own rights, narrowed by a policy.
    static func assumeOwnRights(_ permit: SessionPermit) throws -> IAMResult {
        var terms = try permit.form.minioTerms()
        terms.lifetime = permit.fixedLifetime ?? terms.lifetime
        terms.managed = try permit.managedPolicies()
        let credentials = try permit.begin(terms)
        return IAMResult { xml in
            xml.add("AssumedRoleUser") { xml in
                xml.add("Arn", [UInt8]())
                xml.add("AssumeRoleId", [UInt8]())
            }
            xml.add(credentials)
        }
    }

    static func assumeRoleWithWebIdentity(_ permit: SessionPermit, _ session: RoleSession, _ holder: WebIdentity) throws
        -> IAMResult
    {
        var terms = session.terms
        terms.managed = try permit.managedPolicies()
        let limits = terms.managed.map(\.versions.current.document) + [terms.policy]
        terms.claims = try holder.claims(usedBy: permit.users.policies(of: session.role).map(\.document) + limits)
        let credentials = try begin(session.role, terms, permit)
        return IAMResult { xml in
            credentials.write(&xml)
            xml.add("SubjectFromWebIdentityToken", holder.subject.utf8)
            xml.add("Provider", holder.principal.arn)
            xml.add("Audience", holder.audiences[0].utf8)
        }
    }

    private static func begin(_ role: UserFile.User, _ terms: SessionTerms, _ permit: SessionPermit) throws -> IAMResult
    {
        guard terms.lifetime <= role.terms?.longestSession ?? terms.lifetime else {
            throw IAMError.invalid("DurationSeconds exceeds the MaxSessionDuration of the role.")
        }
        let (credentials, identity) = (try permit.begin(terms), identity(of: terms.name, role))
        return IAMResult { xml in
            xml.add(credentials)
            xml.add("AssumedRoleUser") { xml in
                xml.add("AssumedRoleId", identity.id)
                xml.add("Arn", identity.arn)
            }
        }
    }

    private static func identity(of session: [UInt8], _ role: UserFile.User) -> (arn: [UInt8], id: [UInt8]) {
        let prefix = Array("arn:aws:sts::".utf8) + StorageAccount.name(of: role.account) + Array(":assumed-role/".utf8)
        return (prefix + role.shortName + [UInt8(ascii: "/")] + session, role.id + [UInt8(ascii: ":")] + session)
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
