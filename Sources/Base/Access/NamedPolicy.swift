/// What the owner of an account lets one of its users do through the S3 API, or forbids him: a document under a name.
///
/// Source: AWS Identity and Access Management User Guide, "Inline policies".
package struct NamedPolicy: Equatable, Sendable {
    package var name: [UInt8]
    /// JSON, as it was written. What it says is not looked at here.
    package var document: [UInt8]

    package static let longestName = 128
    /// Bytes of all inline documents of a user, group or role, and of one managed policy. The highest of AWS's limits.
    package static let limit = 10_240
    /// Longer documents are stored without their white space.
    static let verbatimLimit = 2048
    private static let word = Array("policy ".utf8)

    package init(name: [UInt8], document: [UInt8]) {
        self.name = name
        self.document = document
    }

    /// Returns a document in UTF-8. As in AWS, white space does not count toward the limit, so a long one loses it.
    package static func storedText(_ document: [UInt8]) -> [UInt8] {
        let text = SavedText.utf8(document)
        return text.count > verbatimLimit ? JSONDocument.compacted(text) : text
    }

    /// `policy read-photos eyJWZXJz…`
    var text: [UInt8] { Self.word + name + [32] + ByteText.base64URL(document) }

    /// `nil` for anything that `text` does not say.
    init?(_ text: some Collection<UInt8>) {
        let fields = text.split(separator: 32, omittingEmptySubsequences: false)
        guard fields.count == 3, text.starts(with: Self.word), let document = ByteText.bytes(base64URL: fields[2])
        else {
            return nil
        }
        self.init(name: Array(fields[1]), document: document)
        guard isSound else { return nil }
    }

    /// Letters, digits and `+=,.@_-`, as AWS has it.
    package var isSound: Bool {
        (1...Self.longestName).contains(name.count) && document.count <= Self.limit
            && name.allSatisfy { $0 &- 48 < 10 || ($0 | 32) &- 97 < 26 || "+=,.@_-".utf8.contains($0) }
    }
}

extension UserFile.User {
    /// More than one to change them without a pause.
    package static let maximumAccessKeys = 8
    private static let path = Array("path ".utf8)
    private static let group = Array("group ".utf8)
    private static let managed = Array("managed ".utf8)
    private static let attach = Array("attach ".utf8)
    private static let project = Array("project".utf8)

    fileprivate var inlinePolicyBytes: Int { policies.reduce(0) { $0 + $1.document.count } }

    /// What is sealed: the key and, each on a line of its own, everything else that he has.
    var secrets: [UInt8] {
        var lines = accessKeys.map(\.line) + policies.map(\.text) + (path == Self.root ? [] : [Self.path + path])
        lines += groups.map { Self.group + $0 }
        lines += attached.map { Self.managed + $0.rawValue.utf8 }
        lines += attachedCustom.map { Self.attach + $0 }
        if let versions { lines.append(versions.text) }
        if isOfProject { lines.append(Self.project) }
        if let terms { lines.append(terms.text) }
        if let provider { lines.append(provider.text) }
        lines += makerLines
        if let site { lines.append(site.line) }
        lines += siteEdits.map(\.line)
        return lines.reduce(key) { $0 + [UInt8(ascii: "\n")] + $1 }
    }

    /// Takes the secrets out of what was sealed; `false` when they are not sound.
    mutating func read(secrets: [UInt8]) -> Bool {
        let lines = secrets.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        key = Array(lines[0])
        for line in lines.dropFirst() {
            if let pair = AccessKey(line) ?? AccessKey(importedLine: line) ?? AccessKey(termsLine: line) {
                accessKeys.append(pair)
            } else if let policy = NamedPolicy(line) {
                policies.append(policy)
            } else if line.starts(with: Self.path), Self.isPath(line.dropFirst(Self.path.count)) {
                path = Array(line.dropFirst(Self.path.count))
            } else if line.starts(with: Self.group) {
                groups.append(Array(line.dropFirst(Self.group.count)))
            } else if let policy = ManagedPolicy.allCases.first(where: {
                line.elementsEqual(Self.managed + $0.rawValue.utf8)
            }) {
                attached.append(policy)
            } else if line.starts(with: Self.attach) {
                attachedCustom.append(Array(line.dropFirst(Self.attach.count)))
            } else if let read = PolicyVersions(line) {
                versions = read
            } else if line.elementsEqual(Self.project) {
                isOfProject = true
            } else if let read = RoleTerms(line) {
                terms = read
            } else if let read = WebIdentityProvider(line) {
                provider = read
            } else if let read = SiteMark(line) {
                site = read
            } else if let read = SiteEdit(line) {
                siteEdits.append(read)
            } else if !read(makerLine: line) {
                return false
            }
        }
        return plainKeyCount <= Self.maximumAccessKeys && inlinePolicyBytes <= NamedPolicy.limit
    }

    /// Whether he is to his account what the root user is in AWS, whom nobody else sees or changes: its owner who has its name.
    package var isRoot: Bool { name == account && roles.contains(.admin) }

    /// What AWS's clients know him by, whatever he is called: nobody else has it, not even one of his name after him.
    package var id: [UInt8] {
        guard !isRoot else { return StorageAccount.name(of: account) }
        let digest = KeyedDigest.sha256.code(of: kind == .user ? Array("\(created)".utf8) : key, key: account)
        return Array("RFID".utf8) + AccessKey.letters(of: digest)
    }

    /// `/`, or names between slashes.
    package static func isPath(_ text: some BidirectionalCollection<UInt8>) -> Bool {
        text.count <= 512 && text.first == UInt8(ascii: "/") && text.last == UInt8(ascii: "/")
            && text.allSatisfy { $0 > 32 && $0 < 127 }
    }
}

extension UserFile {
    /// Adds a policy, or replaces the one of this name. Tokens stay good.
    package mutating func setPolicy(
        _ policy: NamedPolicy, account: [UInt8], name: [UInt8], now: UInt64
    ) throws(Failure) {
        let policy = NamedPolicy(name: policy.name, document: NamedPolicy.storedText(policy.document))
        guard policy.isSound else { throw .badPolicy }
        try change(account, name, now: now) { user throws(Failure) in try user.set(policy) }
    }

    package mutating func removePolicy(
        _ policy: [UInt8], account: [UInt8], name: [UInt8], now: UInt64
    ) throws(Failure) {
        try change(account, name, now: now) { user throws(Failure) in
            guard let index = user.policies.firstIndex(where: { $0.name == policy }) else { throw .noSuchPolicy }
            user.policies.remove(at: index)
        }
    }

    /// Where a user stands among others, which changes nothing but what he is called.
    package mutating func setPath(_ path: [UInt8], account: [UInt8], name: [UInt8], now: UInt64) throws(Failure) {
        guard User.isPath(path) else { throw .badName }
        try change(account, name, now: now) { user throws(Failure) in user.path = path }
    }
}

extension UserFile.User {
    fileprivate mutating func set(_ policy: NamedPolicy) throws(UserFile.Failure) {
        if let index = policies.firstIndex(where: { $0.name == policy.name }) {
            policies[index] = policy
        } else {
            policies.append(policy)
        }
        if inlinePolicyBytes > NamedPolicy.verbatimLimit {
            policies = policies.map {
                NamedPolicy(name: $0.name, document: JSONDocument.compacted($0.document))
            }
        }
        guard inlinePolicyBytes <= NamedPolicy.limit else { throw .tooManyPolicies }
    }
}
