import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Checks an action of IAM against the caller's policies and ownership. Nothing else makes an `IAMPermit`.
struct IAMGate {
    private let request: ProxyRequest
    private let form: IAMForm
    private let caller: IAMCaller

    /// Refuses what would let the caller gain rights, whatever actions their policies allow.
    init(_ request: ProxyRequest, _ form: IAMForm, _ admin: AdminRights? = nil) throws(IAMError) {
        (self.request, self.form, caller) = (request, form, try IAMCaller(request, form, service: "iam", admin: admin))
        // It could make itself a key without those limits.
        if caller.signer.keyTerms?.isRestrictive == true, !form.isRead {
            throw .denied("A key with a policy or an expiry cannot change users, keys or policies.")
        }
        // With a new access key, such a session would outlast its expiry.
        if let session = caller.signer.session, session.name.isEmpty || session.isFederated {
            let source = session.isFederated ? "GetFederationToken" : "GetSessionToken"
            throw .denied("Keys of \(source) are not for IAM: sign with the user's own.")
        }
        // A project's IAM user or role needs every right that it could give away.
        guard let user = caller.signer.user, user.isOfProject, !form.isRead else { return }
        let isAboutOwnKey =
            form.action.hasSuffix("AccessKey") && caller.signer.session == nil
            && form.optional("UserName") ?? user.name == user.name
        guard isAboutOwnKey || caller.hasEveryRight else {
            throw .denied(
                "A project's IAM user or role can change IAM only with AdministratorAccess, and without a Deny or a "
                    + "session policy.")
        }
    }

    private var users: UserFile { request.gateway.users.users(now: request.gateway.now()) { $0 } }

    func permit(on resource: [UInt8]) throws(IAMError) -> IAMPermit {
        try caller.require(on: resource)
        return IAMPermit(request, form, caller)
    }

    // MARK: Users, groups and roles

    func permit(onAll kind: PrincipalKind) throws -> IAMPermit {
        try permit(on: kind.arn(caller.account, path: UserFile.User.root, name: []))
    }

    /// Also for a managed policy.
    func permit(toCreate kind: PrincipalKind) throws -> (IAMPermit, NewEntry) {
        let (name, path) = (try form.required(kind.field), form.optional("Path") ?? UserFile.User.root)
        let permit = try permit(on: kind.arn(caller.account, path: path, name: name))
        try form.refuse("PermissionsBoundary", "Tags.member.1.Key")
        guard users.count(kind, of: caller.account) < kind.quota else {
            let plural = kind == .policy ? "managed policies" : "\(kind.rawValue)s"
            throw IAMError.limit("An account has \(kind.quota) \(plural) at most.")
        }
        return (permit, NewEntry(kind: kind, name: name, path: path))
    }

    /// - Parameter orCaller: whether the caller is meant if the form names nobody.
    func permit(onEntry kind: PrincipalKind, orCaller: Bool = false) throws -> (IAMPermit, UserFile.User) {
        let (permit, entry) = try namedEntry(kind, orCaller: orCaller)
        if !form.isRead { try caller.requireControl(of: users.withMembers(entry)) }
        return (permit, entry)
    }

    /// The group's other members are not affected.
    func permitOnMembership() throws -> (IAMPermit, Membership) {
        let (permit, group) = try namedEntry(.group, orCaller: false)
        guard let user = users.principal(.user, try form.required("UserName"), of: caller.account), !user.isRoot else {
            throw IAMError.missing(.user)
        }
        try caller.requireControl(of: [group, user])
        return (permit, Membership(group: group, user: user))
    }

    private func namedEntry(_ kind: PrincipalKind, orCaller: Bool) throws -> (IAMPermit, UserFile.User) {
        let isCaller = orCaller && caller.signer.user != nil && form.optional(kind.field) == nil
        let name = isCaller ? caller.name : try form.required(kind.field)
        let found = users.principal(kind, name, of: caller.account)
        let arn = kind.arn(caller.account, path: found?.path ?? UserFile.User.root, name: found?.shortName ?? name)
        let permit = try permit(on: arn)
        guard let found, !found.isRoot || isCaller else { throw IAMError.missing(kind) }
        return (permit, found)
    }

    /// On the user who has the access key that the form names.
    func permitOnAccessKey() throws -> (IAMPermit, UserFile.User) {
        let id = try form.required("AccessKeyId")
        let owner = users.principals(.user, of: caller.account).first { user in user.accessKeys.contains { $0.id == id }
        }
        let path = owner?.path ?? UserFile.User.root
        let permit = try permit(on: PrincipalKind.user.arn(caller.account, path: path, name: owner?.name ?? []))
        guard let owner, !owner.isRoot || owner.name == caller.name else { throw UserFile.Failure.noSuchAccessKey }
        return (permit, owner)
    }

    // MARK: Managed policies

    func permitOnPolicy() throws -> (IAMPermit, AttachablePolicy) {
        let arn = try form.required("PolicyArn")
        let found = AttachablePolicy.find(arn: arn, of: caller.account, in: users)
        let permit = try permit(on: found?.arn ?? arn)
        guard let found else { throw AttachablePolicy.missing }
        return (permit, found)
    }

    /// The change affects everyone to whom the policy applies.
    func permitToChangePolicy() throws -> (IAMPermit, UserFile.User) {
        let (permit, policy) = try permitOnPolicy()
        guard let entry = policy.entry else { throw IAMError.denied("Amazon's managed policies cannot be changed.") }
        let users = users
        let affected = users.dependents(of: entry).flatMap(users.withMembers)
        try caller.requireControl(of: [entry] + affected)
        return (permit, entry)
    }

    // MARK: OpenID Connect providers

    func permitToCreateProvider() throws -> (IAMPermit, url: String) {
        let url = String(decoding: try form.required("Url"), as: UTF8.self)
        let provider = FederatedPrincipal(WebIdentityProvider.name(of: url), of: caller.account)
        return (try permit(on: provider.arn), url)
    }

    func permitOnProvider() throws -> (IAMPermit, RegisteredProvider) {
        guard let named = FederatedPrincipal(arn: try form.required(PrincipalKind.provider.field)) else {
            throw IAMError.invalidInput("OpenIDConnectProviderArn is not the ARN of a provider.")
        }
        let permit = try permit(on: named.arn)
        guard let entry = users.provider(named, of: caller.account), let provider = entry.provider else {
            throw IAMError.missing("There is no such OpenID Connect provider.")
        }
        if !form.isRead { try caller.requireControl(of: [entry]) }
        return (permit, RegisteredProvider(entry: entry, provider: provider))
    }
}

/// The right to do one action of IAM in the caller's account, and a handler's only way to the user file.
struct IAMPermit {
    let form: IAMForm
    let caller: IAMCaller
    private let request: ProxyRequest

    fileprivate init(_ request: ProxyRequest, _ form: IAMForm, _ caller: IAMCaller) {
        (self.request, self.form, self.caller) = (request, form, caller)
    }

    /// Without `AUTH_`.
    var account: [UInt8] { caller.account }
    /// In ticks.
    var now: UInt64 { request.gateway.timestamps.wallTicks() }
    /// As they are now.
    var users: UserFile { request.gateway.users.users(now: request.gateway.now()) { $0 } }

    var isUpgradeFinished: Bool { request.cluster.formats >= .release1Point1 }
    var ledger: CredentialLedger { request.gateway.users.ledger }
    /// The caller's credential, which is stored with a new key or role.
    var maker: CredentialChain? { request.recordedMaker }

    /// Tells the ledger of a user's new keys.
    func noteCredentials(of name: [UInt8]) {
        for record in (try? users.user(account, name))?.credentialRecords ?? [] { ledger.add(record) }
    }

    func entries(_ kind: PrincipalKind) -> [UserFile.User] { users.principals(kind, of: account) }

    /// Changes the user file, within the rate limits and away from the event loop.
    ///
    /// - Parameter ignoresShare: whether a project may exceed its share of the file.
    func edit<Outcome: Sendable>(
        ignoresShare: Bool = false,
        _ change: @escaping @Sendable (inout UserFile, _ now: UInt64) throws(UserFile.Failure) -> Outcome
    ) async throws -> Outcome {
        let project = caller.signer.isOfProject && !ignoresShare ? account : nil
        let isDenial = addsDenial
        let removesRights =
            isDenial || form.action.hasPrefix("Delete") || form.action.hasPrefix("Detach")
            || form.action.hasPrefix("Remove") || form.action == "UpdateAccessKey" && form["Status"] == "Inactive"
        try await UserChangeLimits.admit(request, in: StorageAccount.name(of: account), removesRights: removesRights)
        let (directory, now) = (request.gateway.users, now)
        let work: @Sendable () throws -> Outcome = {
            try directory.edit { file throws(UserFile.Failure) in
                guard let project else { return try change(&file, now) }
                return try file.withinShare(of: project, isDenial: isDenial) { file throws(UserFile.Failure) in
                    try change(&file, now)
                }
            }
        }
        let result: Result<Outcome, any Error> = await request.waitForOtherThread { then in
            directory.changes.submit(for: account, work, then: then)
        }
        return try result.get()
    }

    /// Whether the action stores a policy with a `Deny`, or puts someone under one.
    private var addsDenial: Bool {
        var documents: [[UInt8]] = []
        if form.action.hasPrefix("Attach"), let arn = form.optional("PolicyArn") {
            documents =
                AttachablePolicy.find(arn: arn, of: account, in: users).map { [$0.versions.current.document] } ?? []
        } else if form.action == "AddUserToGroup", let name = form.optional("GroupName") {
            documents = users.principal(.group, name, of: account).map { users.policies(of: $0).map(\.document) } ?? []
        } else if form.action.contains("Policy"), let document = form.optional("PolicyDocument") {
            documents = [document]
        }
        return documents.contains(where: NamedPolicy.mentionsDenial)
    }

    /// Changes one entry, for an action without a result.
    func change(
        _ entry: UserFile.User, _ body: @escaping @Sendable (inout UserFile.User) throws(UserFile.Failure) -> Void
    ) async throws -> IAMResult {
        try await edit { users, now throws(UserFile.Failure) in
            try users.change(entry.account, entry.name, now: now, body)
        }
        return .empty
    }

    /// Removes one entry, for an action without a result.
    func remove(_ entry: UserFile.User) async throws -> IAMResult {
        try await edit { users, now throws(UserFile.Failure) in
            try users.remove(account: entry.account, name: entry.name, now: now)
        }
        return .empty
    }

    /// Refuses a trust policy that names someone who does not exist, unless the present one does too.
    func checkPrincipals(of trust: TrustPolicy, replacing present: RoleTerms? = nil) async throws {
        let named = present.flatMap { try? TrustPolicy(stored: $0.trust) }?.named ?? []
        try await PolicyPrincipalCheck.run(trust.named, replacing: named, request)
    }
}
