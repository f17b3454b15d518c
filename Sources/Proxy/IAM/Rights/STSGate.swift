import Access
import Daemon
import Logging
import Proxy
import S3Protocol

/// Checks who may begin which session. Nothing else makes a `SessionPermit`.
struct STSGate {
    private let request: ProxyRequest
    private let form: IAMForm

    init(_ request: ProxyRequest, _ form: IAMForm) {
        (self.request, self.form) = (request, form)
    }

    private var gateway: Gateway { request.gateway }
    private var users: UserFile { gateway.users.users(now: gateway.now()) { $0 } }

    func caller() throws(IAMError) -> IAMCaller { try IAMCaller(request, form, service: "sts") }

    /// Nobody may extend a session or its rights through another one.
    private func callerWithOwnKey() throws(IAMError) -> IAMCaller {
        let caller = try caller()
        guard caller.signer.session == nil else {
            throw .denied("Sessions can't begin sessions: sign with the user's own key.")
        }
        guard caller.signer.keyTerms?.isRestrictive != true else {
            throw .denied("A key with a policy or an expiry cannot begin sessions.")
        }
        return caller
    }

    // MARK: Sessions with the caller's rights

    func permitOwnSession() throws -> SessionPermit {
        SessionPermit(gateway, form, for: .caller(try callerWithOwnKey()))
    }

    /// Like GetSessionToken it needs no permission, but a policy can deny it.
    func permitFederation() throws -> (SessionPermit, FederatedUser) {
        let caller = try callerWithOwnKey()
        let user = FederatedUser(account: caller.account, name: try form.sessionName("Name", maxLength: 32))
        guard caller.verdict(on: user.arn, as: caller.principal) != .denied else { throw IAMError.accessDenied }
        return (SessionPermit(gateway, form, for: .caller(caller)), user)
    }

    /// For MinIO's AssumeRole, whose role is absent or a dummy; `nil` for a request that means Amazon's.
    ///
    /// An ARN in an account of this store is no dummy, so a role that was deleted does not give wider rights.
    func permitWithoutRole() throws -> SessionPermit? {
        guard request.standardDialect.isMinIO else { return nil }
        let caller = try callerWithOwnKey()
        if let account = try? form.role().account, account == caller.account || users.hasPrincipals(account) {
            return nil
        }
        guard caller.verdict(on: Array("*".utf8), as: caller.principal) != .denied else { throw IAMError.accessDenied }
        return SessionPermit(gateway, form, for: .caller(caller))
    }

    // MARK: Roles

    func permitRole() throws -> (SessionPermit, RoleSession) {
        let caller = try callerWithOwnKey()
        let terms = try form.roleTerms(allowsClaims: false)
        let role = try assumedRole(by: caller)
        return (
            SessionPermit(gateway, form, for: .role(role, parent: caller.signer)), RoleSession(role: role, terms: terms)
        )
    }

    /// A role that trusts the caller, or else a user of their account if they own that or a policy allows it.
    private func assumedRole(by caller: IAMCaller) throws(IAMError) -> UserFile.User {
        let (account, name) = try form.role()
        if let role = try? users.user(account, PrincipalKind.role.name(name)) {
            guard trusts(role, caller) else { throw .accessDenied }
            return role
        }
        guard account == caller.account, let user = try? users.user(account, name),
            (try? caller.requireControl(of: [user])) != nil
        else { throw .accessDenied }
        guard name != caller.name else { return user }
        // No trust policy protects the other user's rights.
        if caller.isCreatedByProject, !caller.hasEveryRight { throw .accessDenied }
        // With the user's real path, whichever the form has.
        try caller.require(on: PrincipalKind.role.arn(account, path: user.path, name: name))
        return user
    }

    private func trusts(_ role: UserFile.User, _ caller: IAMCaller) -> Bool {
        guard let trust = try? TrustPolicy(stored: role.terms?.trust ?? []) else { return false }
        if let problem = trust.problem { UserPolicies.report(problem, of: role.arn, to: gateway.logger) }
        var principal = caller.principal
        let isEditable = role.account == caller.account && role.isOfProject
        principal.mayBeAnyMember = caller.isCreatedByProject && !isEditable
        let own = caller.verdict(on: role.arn, as: principal)
        // Trust in an account extends to the users whose own policies allow the action.
        if own == .allowed { principal.accounts.append(principal.home) }
        return own != .denied && trust.judge(caller.question(on: role.arn, by: principal)) == .allowed
    }

    // MARK: Web identities

    func permitWebIdentity() async throws -> (SessionPermit, RoleSession, WebIdentity) {
        try form.refuse("ProviderId")
        let terms = try form.roleTerms(allowsClaims: true)
        let (account, name) = try form.role()
        let holder = try await verify(WebIdentity.token(in: form), for: account)
        guard let role = try? users.user(account, PrincipalKind.role.name(name)),
            let trust = try? TrustPolicy(stored: role.terms?.trust ?? [])
        else { throw IAMError.accessDenied }
        let principal = PolicyCaller(provider: holder.principal)
        let question = PolicyQuestion(action: "sts:" + form.action, arn: role.arn, caller: principal) { key in
            if let claim = holder.principal.claim(in: key) { return holder.values(of: claim) }
            if key == "sts:rolesessionname" { return [terms.name] }
            return request.gate.conditionValues(key, action: form.action, by: nil)
        }
        guard trust.judge(question) == .allowed else { throw IAMError.accessDenied }
        let permit = SessionPermit(gateway, form, for: .role(role, parent: nil))
        return (permit, RoleSession(role: role, terms: terms), holder)
    }

    private func verify(_ token: JSONWebToken, for account: [UInt8]) async throws -> WebIdentity {
        // The claims come first, so that a token which cannot succeed causes no request to its issuer.
        let issuer = try WebIdentity(token, in: account, users, now: gateway.now()).issuer
        let verdict = await request.waitForOtherThread { then in
            gateway.issuerKeys.verify(
                token, of: issuer, for: account, networks: request.settings?.openIDNetworks ?? [], now: gateway.now(),
                logger: gateway.logger, completion: then)
        }
        switch verdict {
        // The provider may have changed while its keys were fetched.
        case .signed: return try WebIdentity(token, in: account, users, now: gateway.now())
        case .notSigned: throw WebIdentity.invalid("no key of its issuer has signed it")
        case .unavailable:
            // The reason would tell anybody about the node's network.
            throw IAMError(
                "IDPCommunicationError", 400,
                "The keys of the token's issuer could not be fetched. The server's log has the reason.")
        }
    }
}

/// The right to begin a session of the caller or of one role.
struct SessionPermit {
    fileprivate enum Subject {
        case caller(IAMCaller)
        case role(UserFile.User, parent: Signer?)
    }

    private static let maxPolicyARNs = 10

    let form: IAMForm
    private let gateway: Gateway
    private let subject: Subject

    fileprivate init(_ gateway: Gateway, _ form: IAMForm, for subject: Subject) {
        (self.gateway, self.form, self.subject) = (gateway, form, subject)
    }

    /// As they are now.
    var users: UserFile { gateway.users.users(now: gateway.now()) { $0 } }

    /// What the operator has set for MinIO's sessions, in seconds.
    var fixedLifetime: UInt64? { gateway.minio.value?.sessionLifetime }

    private var account: [UInt8] {
        switch subject {
        case .caller(let caller): caller.account
        case .role(let role, _): role.account
        }
    }

    /// Those of `PolicyArns`. It takes a permit because it reveals which policies exist in the session's account.
    func managedPolicies() throws(IAMError) -> [AttachablePolicy] {
        let arns = form.values(from: "PolicyArns.")
        guard arns.count <= Self.maxPolicyARNs, form["PolicyArns"].isEmpty else {
            throw .invalid("PolicyArns is a list of at most \(Self.maxPolicyARNs) members.")
        }
        return try arns.map { arn throws(IAMError) in
            guard let policy = AttachablePolicy.find(arn: arn, of: account, in: users) else {
                throw IAMError(
                    "MalformedPolicyDocument", 400, "A policy in PolicyArns does not exist in the session's account.")
            }
            return policy
        }
    }

    func begin(_ terms: SessionTerms) throws(IAMError) -> SessionCredentials {
        let (managed, now) = (terms.managed.map(\.sessionID), gateway.now())
        let credentials: SessionCredentials?
        do {
            switch subject {
            case .caller(let caller):
                credentials = try gateway.users.beginSession(
                    as: caller.signer, name: terms.name, policy: terms.policy, managedPolicies: managed,
                    lifetime: terms.lifetime, now: now)
            case .role(let role, let parent):
                credentials = try gateway.users.beginSession(
                    of: role.qualifiedName, name: terms.name, policy: terms.policy, managedPolicies: managed,
                    claims: terms.claims, parent: parent, lifetime: terms.lifetime, now: now)
            }
        } catch { throw IAMError(.cryptography(error)) }
        guard let credentials else { throw .accessDenied }
        return credentials
    }
}
