package import Access
internal import JSON

/// Who asks, as policies name him.
package struct PolicyCaller: Sendable {
    /// Storage accounts (`AUTH_photos`) that he owns.
    package var accounts: [[UInt8]]
    /// `photos:alice`
    package var user: [UInt8]
    /// When it is no user, but a part of this store that acts for one: `logging.s3.amazonaws.com`.
    package var service: [UInt8]?
    /// When it is no user, but the holder of a token of this provider.
    package var provider: FederatedPrincipal?
    /// A user of the identity service, and the account of the token's project. Only conditions look at it.
    private var projectUser: (account: [UInt8]?, name: [UInt8])?
    fileprivate var principals: Set<IdentityPrincipal> = []
    /// `account:name`, if the user of the identity service is one of the store. A `Deny` for that name binds them.
    fileprivate var storeUser: [UInt8]?
    /// That user's ARN with its path, and their id.
    package var storeEntry: (arn: [UInt8], id: [UInt8])?
    /// Whether any member of a project could hold these credentials. A `Deny` for any of its users or groups binds them.
    package var mayBeAnyMember = false
    /// Whether it stands for a temporary URL, a form or container sync. Conditions see only the account's owner there.
    package var isKeyHolder = false

    package init(accounts: [[UInt8]], user: [UInt8]) {
        self.accounts = accounts
        self.user = user
    }

    /// The holder of a token or a key.
    package init(_ identity: Identity) {
        self.init(accounts: identity.ownedAccounts, user: identity.user)
        projectUser = identity.userName.map { (identity.accountOfGroups, $0) }
        principals = identity.principals
        storeUser = identity.storeUser
    }

    /// Whether it is a user of the identity service.
    package var isOfIdentityService: Bool { projectUser != nil }

    /// The ARN that names a user of the identity service as a principal, and nobody else.
    package var identityARN: [UInt8]? {
        projectUser.map { _ in IdentityPrincipal(.user, id: String(decoding: user, as: UTF8.self)).arn }
    }

    /// Returns the values of `aws:PrincipalArn`, beginning with the one that a variable gets.
    package func conditionARNs(first: [UInt8]) -> [[UInt8]] { [first, arn] + (identityARN.map { [$0] } ?? []) }

    /// The values that a condition key has for `storeUser` in their own account; `nil` if it says nothing about them.
    func valuesInStore(of key: String) -> [[UInt8]]? {
        guard let storeUser else { return nil }
        let own = PolicyCaller(accounts: [], user: storeUser)
        switch key {
        case "aws:principalarn": return [storeEntry?.arn ?? own.arn, own.arn]
        case "aws:principalaccount": return [own.home]
        case "aws:username": return [own.name]
        case "aws:userid": return storeEntry.map { [$0.id] }
        default: return nil
        }
    }

    package init(service: String) {
        self.init(accounts: [], user: [])
        self.service = Array(service.utf8)
    }

    package init(provider: FederatedPrincipal) {
        self.init(accounts: [], user: [])
        self.provider = provider
    }

    /// The account that he is a user of, whether he owns it or not.
    package var home: [UInt8] { StorageAccount.name(of: user.prefix { $0 != UInt8(ascii: ":") }) }

    /// `arn:aws:iam::AUTH_photos:user/alice`
    package var arn: [UInt8] { Array("arn:aws:iam::".utf8) + home + Array((isRole ? ":" : ":user/").utf8) + name }

    /// Whether it is somebody who acts as a role: `photos:role/readers`.
    package var isRole: Bool { PrincipalKind(of: name) == .role }

    /// Whether he is a user of an account, or owns it.
    package func belongs(to account: [UInt8]) -> Bool { account == home || accounts.contains(account) }

    /// The value of `aws:username`.
    package var conditionName: [UInt8] { projectUser?.name ?? name }

    /// The value of `aws:PrincipalAccount` for a user of the identity service.
    package var projectAccount: [UInt8]? { projectUser?.account }

    /// The value of `aws:PrincipalArn` for a user of the identity service: `arn:aws:iam::AUTH_PROJECT:user/NAME`.
    package var projectARN: [UInt8]? {
        projectUser.map { Array("arn:aws:iam::".utf8) + ($0.account ?? home) + Array(":user/".utf8) + $0.name }
    }

    /// Without the account.
    package var name: [UInt8] { Array(user.drop { $0 != UInt8(ascii: ":") }.dropFirst()) }
}

/// Someone who must exist when a policy names them.
package enum NamedPrincipal: Hashable, Sendable {
    /// A storage account: one of the store's own users, or a project's.
    case account([UInt8])
    /// An IAM user or role of a storage account.
    case user(account: [UInt8], name: [UInt8])
    case identity(IdentityPrincipal)
}

/// Whom a statement is about.
///
/// An account is named by its id (`AUTH_photos`) or as `arn:aws:iam::AUTH_photos:root`, and means all of its users; one of them is `arn:aws:iam::AUTH_photos:user/alice`, a role ends in `:role/readers`.
/// In those `photos` will do for `AUTH_photos`, as in the policies that are written for Ceph.
struct PolicyPrincipals: Sendable {
    private enum Principal: Equatable, Sendable {
        case everybody
        case account([UInt8])
        case user(account: [UInt8], name: [UInt8])
        case service([UInt8])
        case federated(FederatedPrincipal)
        case identity(IdentityPrincipal)
    }

    private let principals: [Principal]
    private let isInverse: Bool
    private let isDenial: Bool

    /// - Parameter allowsFederated: only trust policies can name OpenID Connect providers.
    init(
        _ plain: JSONValue?, not inverse: JSONValue?, isDenial: Bool, allowsFederated: Bool = false
    ) throws(S3Error) {
        guard let document = plain ?? inverse, (plain == nil) != (inverse == nil) else {
            throw BucketPolicy.malformed("Missing required field Principal")
        }
        // Everybody but a few would be let in, those without any name too.
        guard plain != nil || isDenial else {
            throw S3Error(.invalidArgument, "Allow with NotPrincipal is not allowed")
        }
        isInverse = plain == nil
        self.isDenial = isDenial
        var principals: [Principal] = []
        switch document {
        case .string(let text): principals.append(try Self.principal(Array(text.utf8)))
        case .object(let members):
            for kind in members {
                guard let texts = kind.value.texts else { throw BucketPolicy.malformed("Invalid principal in policy") }
                switch kind.name {
                case "AWS", "CanonicalUser": for text in texts { principals.append(try Self.principal(text)) }
                case "Service": principals += texts.map { .service($0) }
                case "Federated" where allowsFederated:
                    for text in texts {
                        guard let provider = FederatedPrincipal(arn: text) else {
                            throw BucketPolicy.malformed(
                                "A Federated principal is the ARN of an OpenID Connect provider, not \(SavedText.quoted(text))"
                            )
                        }
                        principals.append(.federated(provider))
                    }
                default: throw BucketPolicy.malformed("Invalid principal in policy: \(SavedText.quoted(kind.key))")
                }
            }
        default: throw BucketPolicy.malformed("Invalid principal in policy")
        }
        guard !principals.isEmpty else { throw BucketPolicy.malformed("Invalid principal in policy") }
        self.principals = principals
    }

    private static func principal(_ text: [UInt8]) throws(S3Error) -> Principal {
        if text == [UInt8(ascii: "*")] { return .everybody }
        guard text.starts(with: "arn:") else { return .account(text) }
        if text.starts(with: IdentityPrincipal.arnPrefix),
            let named = IdentityPrincipal(text: text.dropFirst(IdentityPrincipal.arnPrefix.count)),
            named.kind != .project, !named.name.isEmpty
        {
            return .identity(named)
        }
        let parts = text.split(separator: UInt8(ascii: ":"), maxSplits: 5, omittingEmptySubsequences: false).map(
            Array.init)
        guard parts.count == 6, parts[2].elementsEqual("iam"), !parts[4].isEmpty else {
            throw BucketPolicy.malformed("Invalid principal in policy: \(SavedText.quoted(text))")
        }
        let account = ARNAccount.id(parts[4])
        if parts[5].elementsEqual("root") { return .account(account) }
        let kind = PrincipalKind(of: parts[5])
        guard kind == .role || parts[5].starts(with: "user/"), parts[5].count > 5 else {
            throw BucketPolicy.malformed("Invalid principal in policy: \(SavedText.quoted(text))")
        }
        // The path before the name gives nothing.
        return .user(account: account, name: kind.name(parts[5].split(separator: UInt8(ascii: "/")).last ?? []))
    }

    func match(_ caller: PolicyCaller?) -> Bool {
        if isDenial, !isInverse, let name = caller?.storeUser, match(PolicyCaller(accounts: [], user: name)) { return true }
        return principals.contains { principal in
            switch principal {
            // Services do only what is said of them.
            // A provider's users are admitted only by the provider's name.
            case .everybody: caller?.service == nil && (isDenial || caller?.provider == nil)
            case .federated(let provider): caller?.provider == provider
            case .service(let name): caller?.service == name
            // What an account is given its owners have. What it is denied, or spared, concerns all of its users.
            case .account(let account):
                caller.map { isDenial ? $0.belongs(to: account) : $0.accounts.contains(account) } ?? false
                    || isDenial && !isInverse && caller?.projectAccount == account
            case .identity(let named): caller.map { matches(named, $0) } ?? false
            case .user(let account, let name):
                caller.map { $0.home == account && $0.name == name } ?? false
            }
        } != isInverse
    }

    private func matches(_ named: IdentityPrincipal, _ caller: PolicyCaller) -> Bool {
        if caller.principals.contains(named) { return true }
        guard isDenial, !isInverse else { return false }
        return caller.mayBeAnyMember || named.kind == .group && caller.principals.contains(.unlistedGroups)
    }

    var isEverybody: Bool { !isInverse && principals.contains(.everybody) }

    var providers: [FederatedPrincipal] {
        principals.compactMap { principal in
            guard case .federated(let provider) = principal else { return nil }
            return provider
        }
    }

    var named: [NamedPrincipal] {
        principals.compactMap { principal in
            switch principal {
            case .everybody, .service, .federated: nil
            case .account(let account): .account(account)
            case .user(let account, let name): .user(account: account, name: name)
            case .identity(let named): .identity(named)
            }
        }
    }
}
