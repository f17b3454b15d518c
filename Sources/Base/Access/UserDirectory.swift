import Daemon
import Synchronization

/// The v1 users as a running server sees them: authenticates, issues and verifies tokens, and notices edits of the
/// users file within a second. Safe to use from every event loop.
package final class UserDirectory: TokenVerifier {
    /// A token and until when it is good.
    package struct IssuedToken: Sendable {
        /// Text of `X-Auth-Token`.
        package let text: [UInt8]
        /// Seconds of life left.
        package let lifetime: UInt64
        package let identity: Identity
        /// `AUTH_account`, for `X-Storage-Url`.
        package let storageAccount: [UInt8]
    }

    /// Verified tokens that are remembered; a power of two.
    private static let cacheSlots = 2048
    /// More of the users file than this is not parsed on a request's thread.
    private static let maxRefreshBytes = 256 << 10

    /// A class, because every request looks at one: a copy would count references to all of it.
    private final class CachedToken: Sendable {
        let text: [UInt8]
        let expiry: UInt64
        let identity: Identity
        /// Of the users that it was verified against. Generations may have changed in any other.
        let revision: UInt64

        init(text: [UInt8], expiry: UInt64, identity: Identity, revision: UInt64) {
            self.revision = revision
            self.text = text
            self.expiry = expiry
            self.identity = identity
        }
    }

    /// The users as they were read once. A class for the same reason.
    private final class Loaded: Sendable {
        let users: UserFile
        let version: UserStore.Version?
        /// Counts how often other users came into force.
        let revision: UInt64

        init(_ users: UserFile, version: UserStore.Version?, revision: UInt64) {
            self.users = users
            self.version = version
            self.revision = revision
        }
    }

    private struct State {
        var loaded: Loaded
        /// Second of the last look at the file.
        var lastCheck: UInt64
        var lastFailure: UserStore.Failure?

        mutating func use(_ users: UserFile, version: UserStore.Version?) {
            let isSame = users.digests == loaded.users.digests
            loaded = Loaded(users, version: version, revision: loaded.revision + (isSame ? 0 : 1))
            lastFailure = nil
        }
    }

    /// Where requests call `edit`.
    package let changes = UserChangeQueue()
    /// Where requests call `MinIOSealing`: one at a time, because each call takes 64 MiB.
    package let sealing = UserChangeQueue(pool: WorkerPool(named: "sealing", threads: 1))
    private let store: UserStore
    private let signer: MessageAuthenticator
    let sessions: SealedBox
    let linkSigner: MessageAuthenticator
    let linkKeys: SealedBox
    private let recoveryKeys: BucketRecoveryKeys
    package let site: SiteAccess
    package let ledger = CredentialLedger()
    private let lifetime: UInt64
    private let state: ReadMostly<State>
    /// Direct-mapped by the end of the token, which is the end of a MAC and so evenly spread. Empty until it is used.
    private let tokens = PerLoop<[CachedToken?]> { [] }
    /// Held from reading the file to using it: what was read earlier does not replace what was read later.
    private let reloading = Mutex(())
    private let isReloadQueued = Atomic(false)
    private let identityService = ReadMostly<(any IdentityProvider)?>(nil)
    private let distant = ReadMostly<(any DistantIdentityProvider)?>(nil)
    /// Whether there is one: every request asks that.
    private let isDistant = Atomic(false)
    private let signInService = Mutex<ProjectSignIn.Service?>(nil)

    /// Reads the users file, which may be absent.
    /// - Parameters:
    ///   - tokenLifetime: how long tokens are good.
    ///   - now: seconds since the epoch.
    package init(
        store: UserStore, clusterKey: ClusterKey, tokenLifetime: Duration = SignedToken.defaultLifetime, now: UInt64
    ) throws(UserStore.Failure) {
        self.store = store
        signer = MessageAuthenticator(key: clusterKey.derive("v1 tokens"))
        sessions = SealedBox(key: clusterKey.derive("sessions"))
        linkSigner = MessageAuthenticator(key: clusterKey.derive("links"))
        linkKeys = clusterKey.box("link keys")
        recoveryKeys = BucketRecoveryKeys(clusterKey: clusterKey)
        site = SiteAccess(clusterKey: clusterKey)
        lifetime = UInt64(clamping: max(1, tokenLifetime.components.seconds))
        let version = try store.version()
        state = ReadMostly(State(loaded: Loaded(try store.load(), version: version, revision: 0), lastCheck: now))
    }

    /// Why the last reload failed, while the users read before stay in force; nil when all is well.
    package var reloadFailure: UserStore.Failure? {
        state.value.lastFailure
    }

    /// Works with what the file has now, at once. Blocks.
    package func reload() {
        reloading.withLock { _ in
            do throws(UserStore.Failure) {
                let version = try store.version()
                let users = try store.load(knowing: state.value.loaded.users)
                state.update { $0.use(users, version: version) }
            } catch {
                state.update { $0.lastFailure = error }
            }
        }
    }

    /// A token for `account:name` when `key` is right.
    package func authenticate(qualifiedName: [UInt8], key: [UInt8], now: UInt64) -> IssuedToken? {
        let users = loaded(now: now).users
        guard let user = users.authenticate(qualifiedName: qualifiedName, key: key), !UserLocks.bar(user, in: users)
        else { return nil }
        let token = SignedToken(
            account: user.account, user: user.name, roles: user.roles, groups: [], expiry: now + lifetime,
            generation: user.generation)
        let text = token.encode(signer: signer, nonce: (try? RandomBytes.make(9)) ?? [])
        let chain = CredentialChain(CredentialChain.fingerprint(ofToken: text), madeBy: user.chain)
        var identity = user.identity
        identity.credential = chain
        ledger.add(
            CredentialRecord(
                chain, user: user.chain.id, project: String(decoding: user.account, as: UTF8.self),
                created: Int(clamping: now), expires: Int(clamping: token.expiry)))
        return IssuedToken(
            text: text, lifetime: lifetime, identity: identity, storageAccount: StorageAccount.name(of: user.account))
    }

    /// Ends a token of the store on every node. Blocks.
    ///
    /// - Parameter now: 10-microsecond ticks since 1970.
    package func signOut(token text: [UInt8], now: UInt64) throws(UserStore.Failure) {
        guard let token = text.withUnsafeBytes({ SignedToken.decode($0, signer: signer) }) else { return }
        try edit { users throws(UserFile.Failure) in
            guard let user = try? users.user(token.account, token.user), user.generation == token.generation else {
                return
            }
            let id = CredentialChain.fingerprint(ofToken: text)
            try users.signOut(token: id, of: user, expiry: token.expiry, now: now)
        }
    }

    /// Who signs requests of the S3 API with an id, and with which secret.
    ///
    /// - Parameters:
    ///   - id: of an access key, or `account:name`.
    ///   - token: of a session, if the id is one's.
    package func signer(_ id: [UInt8], token: [UInt8]? = nil, now: UInt64) throws(Signer.Failure) -> Signer {
        let signer = try find(id, token: token, now: now)
        if let project = Self.project(of: signer.user, signingWith: id), !identityServiceHas(project, now: now) {
            throw token == nil ? .unknownKey : .expiredToken
        }
        if let origin = signer.session?.origin, origin.needsIdentityService, !signer.isOfIdentityService {
            try requireParent(of: origin, now: now)
        }
        return signer
    }

    /// A session is valid only while the key that asked for it is.
    private func requireParent(of origin: SessionOrigin, now: UInt64) throws(Signer.Failure) {
        guard !origin.parentKey.isEmpty else { return }
        guard let parent = try? find(origin.parentKey, token: nil, now: now), parent.keyTerms?.isRestrictive != true,
            Session.generation(of: parent.identity, secret: parent.secret) == origin.parentGeneration
        else { throw .expiredToken }
    }

    /// Returns the project that must be enabled for a key to work.
    private static func project(of user: UserFile.User?, signingWith id: [UInt8]) -> IdentityPrincipal? {
        guard let user, user.isOfProject, ProjectKey.isID(id) else { return nil }
        return IdentityPrincipal(projectOf: user.account)
    }

    private func find(_ id: [UInt8], token: [UInt8]?, now: UInt64) throws(Signer.Failure) -> Signer {
        let users = users(now: now) { $0 }
        let signer = try find(id, token: token, in: users, now: now)
        // The marks hold even if a concurrent change or a restore brings the key back.
        let keys = (signer.identity.credential?.ids ?? []).prefix(token == nil ? 1 : 2)
        guard keys.allSatisfy({ CredentialChain.isUser($0) || users.revocationTime(of: $0) == nil }) else {
            throw token == nil ? .unknownKey : .expiredToken
        }
        if let origin = signer.session?.origin, !origin.needsIdentityService { try requireParent(of: origin, now: now) }
        return signer
    }

    private func find(_ id: [UInt8], token: [UInt8]?, in users: UserFile, now: UInt64) throws(Signer.Failure)
        -> Signer
    {
        guard let token else {
            if let signer = recoveryKeys.signer(id) ?? site.signer(id) { return signer }
            let stored = ChosenKeys.storedID(id, in: users)
            if let (user, secret) = users.signer(stored) {
                let signer = Signer(user, of: users, accessKey: stored, token: nil, secret: secret, session: nil)
                guard !UserLocks.bar(user, in: users), now < signer.keyTerms?.expiry ?? .max else { throw .unknownKey }
                return signer
            }
            guard let known = keyPair(id, in: users, now: now), let denials = StorePeople(users).denials(of: known.identity)
            else { throw .unknownKey }
            return Signer(known.identity, accessKey: id, secret: known.secret, denials: denials)
        }
        guard let session = Session(token, accessKey: id, box: sessions) else { throw .invalidToken }
        guard now < session.expiry else { throw .expiredToken }
        if session.traits.contains(.ofIdentityService) {
            guard let known = keyPair(session.user, in: users, now: now),
                Session.generation(of: known.identity, secret: known.secret) == session.generation,
                let denials = StorePeople(users).denials(of: known.identity)
            else { throw .expiredToken }
            return Signer(
                known.identity, accessKey: id, token: token, secret: session.secret, session: session,
                sessionPolicies: session.documents(in: users), denials: denials)
        }
        guard let user = users[session.user], user.generation == session.generation, !UserLocks.bar(user, in: users),
            !session.mayBeLogin || !users.hasEnded(token: String(decoding: id, as: UTF8.self))
        else { throw .expiredToken }
        return Signer(user, of: users, accessKey: id, token: token, secret: session.secret, session: session)
    }

    /// Of this site's identity service, or of a linked site's.
    private func keyPair(_ id: [UInt8], in users: UserFile, now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        identityService.value?.signer(id, now: now) ?? SiteIdentities(users).signer(id, now: now)
    }

    /// Returns what a distant identity service must have been asked before `signer` can accept a `ProjectKey`.
    package func questions(ofProjectKey id: [UInt8], token: [UInt8]?, now: UInt64) -> [IdentityQuestion] {
        let session = token.flatMap { Session($0, accessKey: id, box: sessions) }
        if let session, session.traits.contains(.ofIdentityService) { return [.accessKey(session.user)] }
        let user = users(now: now) { users in session.flatMap { users[$0.user] } ?? users.signer(id)?.user }
        var questions: [IdentityQuestion] = []
        if let project = Self.project(of: user, signingWith: id) { questions.append(.principal(project)) }
        if let origin = session?.origin, origin.needsIdentityService { questions.append(.accessKey(origin.parentKey)) }
        return questions
    }

    /// Whether somebody who has signed a while ago could do so now, with the same rights. An identity service on another node is not asked again.
    package func isUnchanged(_ known: Signer, now: UInt64) -> Bool {
        let isLocal = distantIdentity == nil
        guard !known.isOfIdentityService || isLocal else { return true }
        let (id, token) = (known.accessKey, known.token)
        guard let found = try? isLocal ? signer(id, token: token, now: now) : find(id, token: token, now: now) else {
            return false
        }
        return found.secret == known.secret && found.identity == known.identity && found.roles == known.roles
            && found.policies == known.policies && found.sessionPolicies == known.sessionPolicies
            && found.keyTerms?.expiry == known.keyTerms?.expiry
    }

    /// Credentials with which somebody acts as a user for a while; `nil` when there is none of this `account:name`.
    ///
    /// - Parameters:
    ///   - name: of the session, empty for one of the user's own.
    ///   - policy: what they are good for at most; empty: for all that the user may do.
    ///   - claims: see `Session.hasRoom(for:)`.
    ///   - parent: who asks; `nil` for a web identity.
    ///   - lifetime: seconds.
    package func beginSession(
        of user: [UInt8], name: [UInt8], policy: [UInt8], managedPolicies: [[UInt8]] = [],
        claims: Session.Claims = [:], parent: Signer? = nil, lifetime: UInt64, now: UInt64
    ) throws(CryptographyError) -> SessionCredentials? {
        guard let user = users(now: now, { $0[user] }) else { return nil }
        var session = Session(
            user: user.qualifiedName, name: name, policy: policy, expiry: now + lifetime, generation: user.generation,
            secret: try RandomBytes.makeKeyText())
        session.claims = claims
        session.managedPolicies = managedPolicies
        session.origin = SessionOrigin(parent, now: now)
        let isOfProject = user.isOfProject || parent?.isOfIdentityService == true
        let credentials = try session.credentials(box: sessions, isOfProject: isOfProject)
        note(credentials, of: user.identity, madeBy: parent?.identity.credential ?? user.chain, now: now)
        return credentials
    }

    /// Credentials with the rights of a signer's lasting key. With a name and a policy, those of GetFederationToken.
    package func beginSession(
        as signer: Signer, name: [UInt8], policy: [UInt8], managedPolicies: [[UInt8]] = [], lifetime: UInt64, now: UInt64
    ) throws(CryptographyError) -> SessionCredentials {
        var session = Session(
            user: signer.user?.qualifiedName ?? signer.accessKey, name: name, policy: policy, expiry: now + lifetime,
            generation: signer.user?.generation ?? Session.generation(of: signer.identity, secret: signer.secret),
            secret: try RandomBytes.makeKeyText())
        session.managedPolicies = managedPolicies
        if signer.isOfIdentityService { session.traits.insert(.ofIdentityService) }
        if !name.isEmpty { session.traits.insert(.federated) }
        session.origin = SessionOrigin(signer, now: now)
        let credentials = try session.credentials(box: sessions, isOfProject: signer.isOfProject)
        note(credentials, of: signer.identity, madeBy: signer.identity.credential, now: now)
        return credentials
    }

    private func note(
        _ session: SessionCredentials, of identity: Identity, madeBy maker: CredentialChain?, now: UInt64
    ) {
        let chain = CredentialChain(String(decoding: session.accessKey, as: UTF8.self), madeBy: maker)
        ledger.add(
            CredentialRecord(
                chain, user: identity.displayName, project: identity.projectID, created: Int(clamping: now),
                expires: Int(clamping: session.expiry)))
    }

    /// Another number after each change of the users: until then everything stays true that they were asked.
    package func revision(now: UInt64) -> UInt64 {
        // Both only grow.
        fileRevision(now: now) &+ (identityService.value?.revision ?? 0)
    }

    /// The same for the users file alone, without asking the identity service.
    package func fileRevision(now: UInt64) -> UInt64 { loaded(now: now).revision }

    /// Asks the users as they are now.
    package func users<Answer>(now: UInt64, _ question: (UserFile) -> Answer) -> Answer {
        question(loaded(now: now).users)
    }

    /// Changes the users, in the file and here, where that counts at once. Blocks.
    package func edit<Result>(
        _ change: (inout UserFile) throws(UserFile.Failure) -> Result
    ) throws(UserStore.Failure) -> Result {
        let known = state.value.loaded.users
        let result = try store.edit(knowing: known, change)
        reload()
        return result
    }

    /// Whether a user has this storage account (`AUTH_account`).
    package func knows(storageAccount name: [UInt8], now: UInt64) -> Bool {
        users(now: now) { $0.knows(storageAccount: name) }
    }

    /// What all tokens of OpenStack's identity service begin with: the version of Fernet, and a time before 2106.
    private static let fernet = Array("gAAAAA".utf8)

    /// They have some 250 bytes, and 27 for each group that an identity provider has named: up to 100.
    private static let longestFernet = 4096

    /// Has OpenStack's identity service verify its tokens, and tell the secrets of its access keys.
    package func trust(_ provider: any IdentityProvider) {
        identityService.update { $0 = provider }
        let provider = provider as? any DistantIdentityProvider
        distant.update { $0 = provider }
        isDistant.store(provider != nil, ordering: .releasing)
    }

    /// Whether users of an identity service may exist, here or on another node.
    package var trustsIdentityService: Bool { identityService.value != nil }

    /// Checks the passwords of the identity service's users; `nil` without a cluster map.
    package var projectSignIn: ProjectSignIn.Service? {
        get { signInService.withLock { $0 } }
        set { signInService.withLock { $0 = newValue } }
    }

    /// The identity service, where it has to be asked before a request begins.
    package var distantIdentity: (any DistantIdentityProvider)? {
        guard isDistant.load(ordering: .acquiring) else { return nil }
        return distant.value
    }

    /// See `IdentityProvider.acceptsNames(in:now:)`. A distant service must have been asked first.
    package func acceptsNames(in account: [UInt8], now: UInt64) -> Bool {
        identityService.value?.acceptsNames(in: account, now: now) ?? false
    }

    /// See `IdentityProvider.has(_:now:)`. A distant service must have been asked first. A linked site's projects count.
    package func identityServiceHas(_ principal: IdentityPrincipal, now: UInt64) -> Bool {
        if identityService.value?.has(principal, now: now) == true { return true }
        return principal.kind == .project
            && users(now: now) { SiteIdentities($0).isEnabled(project: Array(principal.name.utf8)) == true }
    }

    /// Whether a token looks like one of the identity service.
    package static func isOfIdentityService(_ token: UnsafeRawBufferPointer) -> Bool {
        token.first == UInt8(ascii: "g") && token.count <= longestFernet && token.starts(with: fernet)
    }

    package func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        if token.starts(with: Self.fernet), let verifier = identityService.value {
            var identity = verifier.verify(token, now: now)
            guard let known = identity, known.storeUser != nil else { return identity }
            guard let denials = StorePeople(loaded(now: now).users).denials(of: known) else { return nil }
            identity?.hasPolicies = !denials.isEmpty
            return identity
        }
        guard (1...SignedToken.maximumLength).contains(token.count) else { return nil }
        let slot = Self.slot(token)
        let loaded = loaded(now: now)
        if let cached = tokens.withValue({ $0.isEmpty ? nil : $0[slot] }), cached.revision == loaded.revision,
            cached.text.withUnsafeBytes({ equalInConstantTime($0, token) })
        {
            return now < cached.expiry ? cached.identity : nil
        }
        guard let decoded = SignedToken.decode(token, signer: signer), now < decoded.expiry else { return nil }
        let qualifiedName = decoded.account + [UInt8(ascii: ":")] + decoded.user
        guard let user = loaded.users[qualifiedName], user.generation == decoded.generation else { return nil }
        guard !UserLocks.bar(user, in: loaded.users) else { return nil }
        let id = CredentialChain.fingerprint(ofToken: Array(token))
        guard !loaded.users.hasEnded(token: id) else { return nil }
        var identity = decoded.identity
        identity.credential = CredentialChain(id, madeBy: user.chain)
        identity.hasPolicies = !loaded.users.policies(of: user).isEmpty
        let cached = CachedToken(text: Array(token), expiry: decoded.expiry, identity: identity, revision: loaded.revision)
        tokens.withValue { tokens in
            if tokens.isEmpty { tokens = Array(repeating: nil, count: Self.cacheSlots) }
            tokens[slot] = cached
        }
        return identity
    }

    private static func slot(_ token: UnsafeRawBufferPointer) -> Int {
        // Three characters of base64url carry 18 bits, of which the last few may be fixed by padding.
        let hash = token.suffix(4).reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return Int(hash ^ hash >> 15) & (cacheSlots - 1)
    }

    private func loaded(now: UInt64) -> Loaded {
        let known = state.value
        guard known.lastCheck != now else { return known.loaded }
        let (loaded, isRefreshed) = state.update { (state) -> (Loaded, Bool) in
            let isRefreshed = refresh(&state, now: now)
            return (state.loaded, isRefreshed)
        }
        if !isRefreshed, !isReloadQueued.exchange(true, ordering: .relaxed) {
            changes.submitReload { [self] isActive in
                if isActive { reload() }
                isReloadQueued.store(false, ordering: .relaxed)
            }
        }
        return loaded
    }

    /// Looks at the file at most once a second. A file that cannot be read leaves the known users in force.
    ///
    /// - Returns: false if there is too much to read here.
    private func refresh(_ state: inout State, now: UInt64) -> Bool {
        guard now != state.lastCheck else { return true }
        state.lastCheck = now
        do throws(UserStore.Failure) {
            let version = try store.version()
            guard version != state.loaded.version else { return true }
            guard let users = try store.load(knowing: state.loaded.users, maxBytes: Self.maxRefreshBytes) else {
                return false
            }
            state.use(users, version: version)
        } catch {
            state.lastFailure = error
        }
        return true
    }
}
