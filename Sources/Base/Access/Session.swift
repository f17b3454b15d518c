/// A key pair that is good for a while, and the token that goes with it. Any node can check it alone: nothing is stored.
///
/// Source: AWS Security Token Service API Reference, "Credentials".
package struct SessionCredentials: Sendable {
    package let accessKey: [UInt8]
    package let secret: [UInt8]
    package let token: [UInt8]
    /// Seconds since 1970.
    package let expiry: UInt64
}

/// What the token of such a pair says: whoever signs with it acts as a user.
package struct Session: Equatable, Sendable {
    /// The values of a web identity token's claims, by the keys that policies use.
    package typealias Claims = [String: [[UInt8]]]

    /// What the first format of the token cannot say.
    struct Traits: OptionSet, Sendable {
        let rawValue: UInt8

        /// `user` is an access key of the identity service.
        static let ofIdentityService = Traits(rawValue: 1)
        static let federated = Traits(rawValue: 2)
        static let hasManagedPolicies = Traits(rawValue: 4)
    }

    /// `account:name`
    package var user: [UInt8]
    /// Who assumed the user has called it so; empty for a session of his own.
    package var name: [UInt8]
    /// It may do no more than this document allows; empty: all that the user may.
    package var policy: [UInt8]
    /// Seconds since 1970.
    package var expiry: UInt64
    /// Of the user when it began: another key or other roles end it.
    var generation: UInt64
    var secret: [UInt8]
    var traits: Traits = []
    /// Those that the policies used when it began. One that the web identity token lacked has no values.
    package var claims: Claims = [:]
    /// Further session policies: the names of Amazon's managed policies, and the ids of the account's own.
    var managedPolicies: [[UInt8]] = []
    /// `nil` if an earlier release has begun it.
    package var origin: SessionOrigin?

    /// Whether it comes from GetFederationToken.
    package var isFederated: Bool { traits.contains(.federated) }

    private static let longestToken = 8192
    private static let prefix = Array("RFSK".utf8)

    /// Whether claims leave room in a token for the longest names and session policy.
    package static func hasRoom(for claims: Claims) -> Bool {
        claims.values.allSatisfy { $0.count < 256 } && encoded(claims).count <= 3072
    }

    private static func encoded(_ claims: Claims) -> [UInt8] {
        var text: [UInt8] = []
        for (key, values) in claims {
            text.append(lengthPrefixed: Array(key.utf8))
            text.append(UInt8(clamping: values.count))
            for value in values { text.append(lengthPrefixed: value) }
        }
        return text
    }

    /// - Parameters:
    ///   - box: one for sessions only.
    ///   - isOfProject: whether it needs the identity service; see `ProjectKey`.
    func credentials(box: SealedBox, isOfProject: Bool) throws(CryptographyError) -> SessionCredentials {
        let accessKey = (isOfProject ? ProjectKey.sessionPrefix : Self.prefix) + (try AccessKey.makeLetters())
        let traits = managedPolicies.isEmpty ? self.traits : self.traits.union(.hasManagedPolicies)
        var text: [UInt8] = traits.isEmpty ? [1] : [2, traits.rawValue]
        text.append(bigEndian: expiry)
        text.append(bigEndian: generation)
        for field in [user, name, policy, secret] { text.append(lengthPrefixed: field) }
        if !managedPolicies.isEmpty { text.append(lengthPrefixed: Array(managedPolicies.joined(separator: [32]))) }
        var claims = self.claims
        claims[SessionOrigin.claim] = origin?.values
        let token = ByteText.base64URL(try box.seal(text + Self.encoded(claims), context: accessKey))
        return SessionCredentials(accessKey: accessKey, secret: secret, token: token, expiry: expiry)
    }

    /// Opens a token, which belongs to one access key only; `nil` for any other.
    init?(_ token: [UInt8], accessKey: [UInt8], box: SealedBox) {
        guard token.count <= Self.longestToken, let sealed = ByteText.bytes(base64URL: token),
            let text = try? box.open(sealed, context: accessKey)
        else { return nil }
        var reader = ByteReader(text[...])
        guard let format = reader.byte(), 1...2 ~= format, let traits = format == 1 ? 0 : reader.byte(), traits < 8,
            let expiry = reader.bigEndian(), let generation = reader.bigEndian(),
            let user = reader.lengthPrefixed(), let name = reader.lengthPrefixed(),
            let policy = reader.lengthPrefixed(), let secret = reader.lengthPrefixed()
        else { return nil }
        self.init(
            user: user, name: name, policy: policy, expiry: expiry, generation: generation, secret: secret)
        self.traits = Traits(rawValue: traits)
        if self.traits.contains(.hasManagedPolicies) {
            guard let list = reader.lengthPrefixed() else { return nil }
            managedPolicies = list.split(separator: 32).map { Array($0) }
        }
        while let key = reader.lengthPrefixed(), let count = reader.byte() {
            claims[String(decoding: key, as: UTF8.self)] = (0..<count).compactMap { _ in reader.lengthPrefixed() }
        }
        origin = claims.removeValue(forKey: SessionOrigin.claim).flatMap { SessionOrigin(values: $0) }
    }

    /// The generation of a key pair of the identity service. Anybody can register the id of a deleted pair again.
    static func generation(of identity: Identity, secret: [UInt8]) -> UInt64 {
        let owner = identity.user + [0] + (identity.accountOfGroups ?? []) + [0] + secret
        return KeyedDigest.sha256.code(of: owner, key: prefix).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    init(user: [UInt8], name: [UInt8], policy: [UInt8], expiry: UInt64, generation: UInt64, secret: [UInt8]) {
        self.user = user
        self.name = name
        self.policy = policy
        self.expiry = expiry
        self.generation = generation
        self.secret = secret
    }
}

/// Who signs a request, and with which secret.
package final class Signer: Sendable {
    /// What he was found by.
    package let accessKey: [UInt8]
    package let token: [UInt8]?
    package let secret: [UInt8]
    package let identity: Identity
    /// Or the role that he acts as; `nil` for whom the identity service knows.
    package let user: UserFile.User?
    package var roles: UserRoles { user?.roles ?? [] }
    /// What the user's policies say.
    package let policies: [NamedPolicy]
    /// Further policies, whose `Allow` does not count.
    package let denials: [NamedPolicy]
    /// `nil` where he signs with a key that is good for ever.
    package let session: Session?
    /// The documents that limit the session, or the access key.
    package let sessionPolicies: [[UInt8]]
    package let keyTerms: AccessKeyTerms?
    /// Whether they sign with one of the `BucketRecoveryKeys`.
    package let isRecovery: Bool
    /// Set for the linked site: the id of the one bucket that its key opens.
    package let siteBucket: [UInt8]?
    /// It is OpenStack's identity service that knows him.
    package var isOfIdentityService: Bool { user == nil }
    /// Whether it is a user of the identity service, or an IAM user or role that a project has created.
    package var isOfProject: Bool { user?.isOfProject ?? true }

    /// Why nobody is known to sign so.
    package enum Failure: Error, Equatable {
        case unknownKey
        /// It is none of this cluster, or belongs to another key.
        case invalidToken
        case expiredToken
    }

    /// Somebody whom an identity service knows; what he may do is in his identity.
    init(
        _ identity: Identity, accessKey: [UInt8], token: [UInt8]? = nil, secret: [UInt8], session: Session? = nil,
        sessionPolicies: [[UInt8]] = [], denials: [NamedPolicy] = [], isRecovery: Bool = false,
        siteBucket: [UInt8]? = nil
    ) {
        self.isRecovery = isRecovery
        self.siteBucket = siteBucket
        self.denials = denials
        self.accessKey = accessKey
        self.token = token
        self.secret = secret
        var identity = identity
        // A node of an earlier release sends no chain.
        let key =
            identity.credential
            ?? CredentialChain([
                CredentialChain.id(ofIdentityKey: session?.user ?? accessKey),
                CredentialChain.Prefix.user.id(String(decoding: identity.user, as: UTF8.self)),
            ])
        let id = String(decoding: accessKey, as: UTF8.self)
        identity.credential = session == nil ? key : CredentialChain(id, madeBy: key)
        self.identity = identity
        user = nil
        policies = []
        keyTerms = nil
        self.sessionPolicies = sessionPolicies
        self.session = session
    }

    init(
        _ user: UserFile.User, of users: UserFile, accessKey: [UInt8], token: [UInt8]?, secret: [UInt8],
        session: Session?
    ) {
        self.accessKey = accessKey
        self.token = token
        self.secret = secret
        self.session = session
        var identity = user.identity
        let id = String(decoding: accessKey, as: UTF8.self)
        identity.credential =
            session.map { CredentialChain(id, madeBy: $0.origin?.maker ?? user.chain) } ?? user.chain(ofKey: accessKey)
        self.identity = identity
        self.user = user
        policies = users.policies(of: user)
        denials = []
        isRecovery = false
        siteBucket = nil
        let terms = session == nil ? user.accessKeys.first(where: { $0.id == accessKey })?.terms : nil
        keyTerms = terms
        let keyPolicy = terms?.policy ?? []
        sessionPolicies = session.map { $0.documents(in: users) } ?? (keyPolicy.isEmpty ? [] : [keyPolicy])
    }
}
