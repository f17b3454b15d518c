/// What MinIO's admin API stores with an access key.
package struct AccessKeyTerms: Equatable, Sendable {
    /// Of a user's keys that have terms. They do not count among `UserFile.User.maximumAccessKeys`.
    package static let maxKeys = 100
    /// Of those keys' lines, so that a user's entry fits into a message between nodes.
    static let maxBytes = 256 << 10
    package static let maxPolicyBytes = 4096
    /// Of the name, and of the description.
    package static let maxLabelBytes = 256

    /// The first second since 1970 in which the key signs nothing.
    package var expiry: UInt64?
    /// The key can do only what both this document and its user allow. Empty: all that the user can.
    package var policy: [UInt8] = []
    package var name: [UInt8] = []
    package var description: [UInt8] = []

    package init() {}

    /// Whether the key is worth less than its user's password.
    package var isRestrictive: Bool { expiry != nil || !policy.isEmpty }
}

extension AccessKey {
    private static let termsWord = Array("terms".utf8)

    /// `terms EXPIRY POLICY NAME DESCRIPTION SECRET ID CREATED [off]`
    func line(with terms: AccessKeyTerms) -> [UInt8] {
        var fields: [[UInt8]] = [Self.termsWord, Array("\(terms.expiry ?? 0)".utf8)]
        for text in [terms.policy, terms.name, terms.description, secret] { fields.append(ByteText.base64URL(text)) }
        fields += [id, Array("\(created)".utf8)]
        if !isActive { fields.append(Array("off".utf8)) }
        return Array(fields.joined(separator: [32]))
    }

    /// `nil` for anything that `line(with:)` does not produce.
    init?(termsLine line: ArraySlice<UInt8>) {
        let fields = line.split(separator: 32, omittingEmptySubsequences: false)
        guard fields.count == 8 || fields.count == 9 && fields[8].elementsEqual("off".utf8),
            fields[0].elementsEqual(Self.termsWord), let expiry = UInt64(String(decoding: fields[1], as: UTF8.self)),
            let created = UInt64(String(decoding: fields[7], as: UTF8.self)), UserFile.isName(Array(fields[6]))
        else { return nil }
        let texts = fields[2...5].compactMap { ByteText.bytes(base64URL: $0) }
        guard texts.count == 4 else { return nil }
        var terms = AccessKeyTerms()
        terms.expiry = expiry == 0 ? nil : expiry
        terms.policy = texts[0]
        terms.name = texts[1]
        terms.description = texts[2]
        self.init(id: Array(fields[6]), secret: texts[3], created: created)
        self.isActive = fields.count == 8
        self.terms = terms
    }
}

extension UserFile.User {
    /// The access keys that count among `maximumAccessKeys`.
    var plainKeyCount: Int { accessKeys.count(where: { $0.terms == nil }) }

    /// Whether the access keys are within their limits.
    var keysFit: Bool {
        let lengths = accessKeys.filter { $0.terms != nil }.map {
            $0.line.count - ($0.isActive ? 0 : " off".utf8.count)
        }
        return plainKeyCount <= Self.maximumAccessKeys && lengths.count <= AccessKeyTerms.maxKeys
            && lengths.reduce(0, +) <= AccessKeyTerms.maxBytes
    }
}
