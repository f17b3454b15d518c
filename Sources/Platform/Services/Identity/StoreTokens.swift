package import Access
import PlatformKit
import SQL
import Synchronization

/// What the store asks about tokens of the identity service: whose they are, and which accounts are his.
///
/// The project of a token owns the account `AUTH_` and its id. What was found out stays true until somebody changes users, projects or roles.
package final class StoreTokens: IdentityProvider {
    private struct Known {
        let identity: Identity?
        let expires: Int64
        let revision: UInt64
    }

    /// Roles whose owners may use the whole account of their project.
    private static let operators: Set<String> = ["admin", "manager", "member", "swiftoperator"]
    private static let most = 10_000

    let authentication: Authentication
    private let credentials: Credentials
    private let known = Mutex<[[UInt8]: Known]>([:])
    /// By access key. An entry lasts for its second, because memberships can end without a change of the database.
    private let signers = Mutex<[[UInt8]: (identity: Identity, secret: [UInt8], second: UInt64, revision: UInt64)]>([:])
    private let verdicts = Mutex<[IdentityQuestion: (isYes: Bool, revision: UInt64)]>([:])

    init(_ authentication: Authentication, _ credentials: Credentials) {
        self.authentication = authentication
        self.credentials = credentials
    }

    /// Both only grow.
    package var revision: UInt64 {
        authentication.database.revision &+ authentication.keys.revision(now: authentication.now())
    }

    package func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        let revision = revision
        if let found = signers.withLock({ $0[accessKey] }), found.revision == revision, now == found.second {
            return (found.identity, found.secret)
        }
        guard let answer = try? answer(to: .accessKey(accessKey)), let identity = answer.identity else { return nil }
        signers.withLock { signers in
            if signers.count >= Self.most { signers.removeAll() }
            signers[accessKey] = (identity, answer.secret, now, revision)
        }
        return (identity, answer.secret)
    }

    package func acceptsNames(in account: [UInt8], now: UInt64) -> Bool { isYes(.namesInAccount(account)) }

    package func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool { isYes(.principal(principal)) }

    private func isYes(_ question: IdentityQuestion) -> Bool {
        let revision = authentication.database.revision
        if let found = verdicts.withLock({ $0[question] }), found.revision == revision { return found.isYes }
        guard let answer = try? answer(to: question) else { return false }
        verdicts.withLock { verdicts in
            if verdicts.count >= Self.most { verdicts.removeAll() }
            verdicts[question] = (answer.identity != nil, revision)
        }
        return answer.identity != nil
    }

    func lookUpAcceptsNames(in account: [UInt8]) throws -> Bool {
        let id = String(decoding: account.dropFirst(StorageAccount.resellerPrefix.count), as: UTF8.self)
        let project = try authentication.database.lookUp {
            try $0.row("SELECT domain_id FROM project WHERE id = ?", [.text(id)])
        }
        if let project { return project.text("domain_id") == "default" }
        // The account of a deleted project may have been in any domain.
        return !(id.utf8.count == 32 && id.allSatisfy(\.isHexDigit))
    }

    package func expiry(of token: [UInt8]) -> UInt64 {
        known.withLock { UInt64(clamping: $0[token]?.expires ?? 0) }
    }

    package func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        let text = Array(token)
        let revision = revision
        let now = Int64(clamping: now)
        if let found = known.withLock({ $0[text] }), found.revision == revision, now < found.expires {
            return found.identity
        }
        // A database that can't be read opens nothing.
        // Whoever makes up tokens fills no memory.
        guard let facts = try? owner(of: text), let identity = try? identity(facts.caller) else { return nil }
        let found = Known(identity: identity, expires: facts.end, revision: revision)
        known.withLock { known in
            if known.count >= Self.most { known.removeAll() }
            known[text] = found
        }
        return found.identity
    }

    /// Asks the database, unless that has happened a moment ago and nothing has changed since. Throws when it can't be reached.
    func answer(to question: IdentityQuestion) throws -> IdentityAnswer {
        switch question {
        case .token(let token):
            let facts = try owner(of: token)
            return IdentityAnswer(
                identity: try facts.map { try identity($0.caller) }, expiry: UInt64(clamping: facts?.end ?? 0))
        case .accessKey(let key):
            let signer = try credentials.signer(String(decoding: key, as: UTF8.self))
            return IdentityAnswer(
                identity: try signer.map { try identity($0.caller) }, secret: Array((signer?.secret ?? "").utf8),
                expiry: UInt64(clamping: signer?.end ?? 0))
        case .namesInAccount(let account): return IdentityAnswer(isYes: try lookUpAcceptsNames(in: account))
        case .principal(let principal):
            return IdentityAnswer(isYes: try authentication.database.lookUp { try PolicyPrincipals(rows: $0).has(principal) })
        }
    }

    /// Who has a token, or is the user of a `TokenPair`, and until when.
    private func owner(of token: [UInt8]) throws -> (caller: Caller, end: Int64)? {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        guard let pair = TokenPair(token) else {
            return try authentication.facts(text(token), isUrgent: true).map { ($0.caller, $0.end) }
        }
        // The answer is for any request, and access rules are for some.
        guard let service = try authentication.facts(text(pair.service), isUrgent: true), service.caller.isService,
            service.caller.allowedRequests == nil,
            let user = try authentication.expired(text(pair.user), isUrgent: true)
        else { return nil }
        return (user.caller, min(service.end, user.token.expires + Authentication.window))
    }

    func identity(_ caller: Caller) throws -> Identity {
        func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
        var identity = Identity(
            user: bytes(caller.user.id), ownedAccounts: [], groups: [], memberships: [],
            isResellerAdmin: caller.hasCloudRole("ResellerAdmin"), isService: caller.isService,
            allowedRequests: caller.allowedRequests)
        // The row of a user of the store has another name while a local user has theirs.
        let isOfStore = caller.user.id.utf8.count == StorePerson.idLength
        let storeName = try isOfStore ? authentication.database.lookUp { try StoreUsers.name(ofID: caller.user.id, $0) } : nil
        identity.userName = bytes(storeName ?? caller.user.name)
        identity.credential = caller.credential
        let now = authentication.now()
        identity.principals = try authentication.database.lookUp { try PolicyPrincipals(rows: $0).all(of: caller, now: now) }
        guard case .project(let project, let domain) = caller.scope else { return identity }
        identity.groups = caller.roles.sorted().map(bytes)
        identity.accountOfGroups = StorageAccount.name(of: project.id.utf8)
        identity.projectDomain = bytes(domain.id)
        let user = caller.user
        identity.memberships = [.init(project: bytes(project.id), user: bytes(user.id))]
        // Names say only in the first domain who is meant.
        if domain.id == "default", caller.domain.id == "default" {
            for pair in [(project.name, user.name), (project.name, user.id), (project.id, user.name)] {
                identity.memberships.append(.init(project: bytes(pair.0), user: bytes(pair.1)))
            }
        }
        if !caller.roles.isDisjoint(with: Self.operators) {
            identity.ownedAccounts = [StorageAccount.name(of: project.id.utf8)]
        }
        return identity
    }
}
