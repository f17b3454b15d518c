/// What a proxy wants to know that only the node with OpenStack's identity service can say.
package enum IdentityQuestion: Hashable, Sendable {
    /// Who has this token.
    case token([UInt8])
    /// Who signs with this access key, and with which secret.
    case accessKey([UInt8])
    /// Whether the container ACLs of this storage account may use names. See `IdentityAnswer(isYes:)`.
    case namesInAccount([UInt8])
    /// See `IdentityProvider.has(_:now:)`.
    case principal(IdentityPrincipal)
}

/// What that node says: `identity` is `nil` for nobody.
package struct IdentityAnswer: Equatable, Sendable {
    package let identity: Identity?
    /// Of an access key.
    package let secret: [UInt8]
    /// Of a token, in seconds since 1970.
    package let expiry: UInt64

    package init(identity: Identity?, secret: [UInt8] = [], expiry: UInt64 = .max) {
        self.identity = identity
        self.secret = secret
        self.expiry = expiry
    }

    /// The answer to `namesInAccount` or `principal`: an identity without any rights for yes, and none for no.
    package init(isYes: Bool) {
        let empty = Identity(
            user: [], ownedAccounts: [], groups: [], memberships: [], isResellerAdmin: false, isService: false)
        self.init(identity: isYes ? empty : nil)
    }
}

/// The two on their way between nodes. Links may be in the clear, and whoever reads a token can use it: both are sealed with the key of the cluster.
package struct IdentityEnvelope: Sendable {
    private let box: SealedBox

    private static let (question, answer) = (Array("question".utf8), Array("answer".utf8))

    package init(clusterKey: ClusterKey) { box = SealedBox(key: clusterKey.derive("identity questions")) }

    package func seal(_ question: IdentityQuestion) throws(CryptographyError) -> [UInt8] {
        let texts: [[UInt8]] =
            switch question {
            case .token(let token): [[0], token]
            case .accessKey(let key): [[1], key]
            case .namesInAccount(let account): [[2], account]
            case .principal(let principal): [[3], principal.text]
            }
        return try box.seal(ByteStrings.encode(texts), context: Self.question)
    }

    /// `nil` for what no node of the cluster has sealed.
    package func question(_ sealed: [UInt8]) -> IdentityQuestion? {
        guard let opened = try? box.open(sealed, context: Self.question), let texts = ByteStrings.decode(opened),
            texts.count == 2
        else { return nil }
        return switch texts[0] {
        case [0]: .token(texts[1])
        case [1]: .accessKey(texts[1])
        case [2]: .namesInAccount(texts[1])
        case [3]: IdentityPrincipal(text: texts[1][...]).map { .principal($0) }
        default: nil
        }
    }

    package func seal(_ answer: IdentityAnswer) throws(CryptographyError) -> [UInt8] {
        try box.seal(answer.encoded, context: Self.answer)
    }

    /// `nil` for what no node of the cluster has sealed.
    package func answer(_ sealed: [UInt8]) -> IdentityAnswer? {
        (try? box.open(sealed, context: Self.answer)).flatMap { IdentityAnswer(encoded: $0) }
    }
}

extension IdentityAnswer {
    /// The user's name travels as a group with this first byte. Older nodes refuse a further field, and no ACL can name
    /// such a group.
    private static let nameMark: UInt8 = 0
    /// The same for each of the user's principals.
    private static let principalMark: UInt8 = 1
    /// The same for the chain of the credential.
    private static let credentialMark: UInt8 = 2
    /// The same for the domain of the project.
    private static let domainMark: UInt8 = 3

    /// The same for equal answers. It has the secret in the clear.
    var encoded: [UInt8] {
        var texts: [[UInt8]] = []
        if let identity {
            var groups = identity.groups + (identity.userName.map { [[Self.nameMark] + $0] } ?? [])
            groups += identity.principals.map { [Self.principalMark] + $0.text }.sorted { $0.lexicographicallyPrecedes($1) }
            if let chain = identity.credential { groups.append([Self.credentialMark] + Array(chain.text.utf8)) }
            if let domain = identity.projectDomain { groups.append([Self.domainMark] + domain) }
            texts = [
                secret, identity.user, [identity.isResellerAdmin ? 1 : 0, identity.isService ? 1 : 0],
                ByteStrings.encode(identity.ownedAccounts), ByteStrings.encode(groups),
                ByteStrings.encode(identity.memberships.flatMap { [$0.project, $0.user] }),
                withUnsafeBytes(of: expiry.bigEndian) { Array($0) }, identity.accountOfGroups ?? [],
            ]
            // None at all is something else than no rule.
            if let rules = identity.allowedRequests {
                let words = rules.flatMap { [$0.service, $0.method, $0.path] }
                texts.append(ByteStrings.encode(words.map { Array($0.utf8) }))
            }
        }
        return ByteStrings.encode(texts)
    }

    init?(encoded: [UInt8]) {
        guard let texts = ByteStrings.decode(encoded) else { return nil }
        guard !texts.isEmpty else {
            self.init(identity: nil)
            return
        }
        guard (8...9).contains(texts.count), texts[2].count == 2, texts[6].count == 8,
            let accounts = ByteStrings.decode(texts[3]),
            let groups = ByteStrings.decode(texts[4]), let pairs = ByteStrings.decode(texts[5]),
            pairs.count.isMultiple(of: 2),
            let words = ByteStrings.decode(texts.count > 8 ? texts[8] : []), words.count.isMultiple(of: 3)
        else { return nil }
        let rules = stride(from: 0, to: words.count, by: 3).map { place in
            let words = words[place..<place + 3].map { String(decoding: $0, as: UTF8.self) }
            return RequestRule(service: words[0], method: words[1], path: words[2])
        }
        let memberships = stride(from: 0, to: pairs.count, by: 2).map {
            Identity.Membership(project: pairs[$0], user: pairs[$0 + 1])
        }
        var identity = Identity(
            user: texts[1], ownedAccounts: accounts,
            groups: groups.filter { $0.first ?? .max > Self.domainMark },
            memberships: memberships,
            isResellerAdmin: texts[2][0] == 1, isService: texts[2][1] == 1,
            allowedRequests: texts.count > 8 ? rules : nil)
        identity.userName = groups.last { $0.first == Self.nameMark }.map { Array($0.dropFirst()) }
        let principals = groups.filter { $0.first == Self.principalMark }
        identity.principals = Set(principals.compactMap { IdentityPrincipal(text: $0.dropFirst()) })
        let chain = groups.last { $0.first == Self.credentialMark }
        identity.credential = chain.map { CredentialChain(text: $0.dropFirst()) }
        identity.projectDomain = groups.last { $0.first == Self.domainMark }.map { Array($0.dropFirst()) }
        identity.accountOfGroups = texts[7].isEmpty ? nil : texts[7]
        self.init(
            identity: identity, secret: texts[0], expiry: texts[6].reduce(0) { $0 << 8 | UInt64($1) })
    }
}

/// Texts one after the other, each behind its length in four bytes.
private enum ByteStrings {
    static func encode(_ texts: [[UInt8]]) -> [UInt8] {
        texts.flatMap { text in withUnsafeBytes(of: UInt32(text.count).bigEndian) { Array($0) } + text }
    }

    static func decode(_ bytes: [UInt8]) -> [[UInt8]]? {
        var rest = bytes[...]
        var texts: [[UInt8]] = []
        while !rest.isEmpty {
            guard rest.count >= 4 else { return nil }
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(4)
            guard rest.count >= length else { return nil }
            texts.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return texts
    }
}
