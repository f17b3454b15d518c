/// The fields of an entry of the users file, and what wins when both sites have changed one.
extension UserFile.User {
    /// What a site link has last written into an entry.
    struct SiteMark: Equatable, Sendable {
        /// See `SiteState.token`.
        let token: String
        /// The entry's first name, by which the other site knows it after a renaming.
        let origin: [UInt8]

        private static let word = Array("site".utf8)

        init(token: String, origin: [UInt8]) {
            self.token = token
            self.origin = origin
        }

        /// `site TOKEN ORIGIN`
        var line: [UInt8] { Array([Self.word, Array(token.utf8), origin].joined(separator: [32])) }

        init?(_ line: ArraySlice<UInt8>) {
            let words = line.split(separator: 32)
            guard words.count == 3, words[0].elementsEqual(Self.word) else { return nil }
            self.init(token: String(decoding: words[1], as: UTF8.self), origin: Array(words[2]))
        }
    }

    /// The inline policy that denies everything while a restriction from the other site cannot be applied.
    static let heldPolicy = NamedPolicy(name: Array("ringfort-site-held".utf8), document: CommonPolicy.denyingAll)

    /// Whether each site has a user of this name, with a password and roles of its own.
    package var isOwnAdministrator: Bool { Self.administrators.contains(qualifiedName) }

    static let administrators = [Array("admin:admin".utf8), MinIORootUser.qualifiedName]

    /// The access key that `MINIO_ROOT_USER` names, which each site sets for itself.
    var ownRootKey: AccessKey? {
        guard qualifiedName == MinIORootUser.qualifiedName else { return nil }
        return accessKeys.first { $0.id == MinIORootUser.keyID(inPath: path) }
    }

    var siteFields: SiteFields {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        var fields: SiteFields = [:]
        if !isOwnAdministrator {
            fields = ["name": name, "created": Array("\(created)".utf8), "secret": key, "path": path]
            for role in roles.names { fields["role:\(role)"] = [] }
            if isOfProject { fields["project"] = [] }
            fields["maker:-"] = makers[[UInt8(ascii: "-")]].map { Array($0.text.utf8) }
        }
        for pair in accessKeys where pair != ownRootKey {
            // Another secret is another key, so a rotation revokes the old one.
            fields["key:\(PercentEncoding.encoded(pair.id).siteText):\(SiteRecord.digest([pair.secret]))"] = pair.line
            fields["maker:\(text(pair.id))"] = makers[pair.id].map { Array($0.text.utf8) }
        }
        for policy in policies {
            fields[policy == Self.heldPolicy ? "held" : "policy:\(text(policy.name))"] = policy.document
        }
        for policy in attached { fields["managed:\(policy.rawValue)"] = [] }
        for policy in attachedCustom { fields["attach:\(text(policy))"] = [] }
        for group in groups { fields["group:\(text(group))"] = [] }
        fields["versions"] = versions?.text
        fields["trust"] = terms?.text
        fields["provider"] = provider?.text
        return fields
    }

    /// Takes over the fields. An administrator keeps what is each site's own. Limits are not checked.
    mutating func set(siteFields fields: SiteFields) {
        func all(_ kind: String) -> [(name: String, value: [UInt8])] {
            fields.filter { $0.key.hasPrefix(kind + ":") }.sorted { $0.key < $1.key }
                .map { (String($0.key.dropFirst(kind.count + 1)), $0.value) }
        }
        let (root, itself) = ([ownRootKey].compactMap { $0 }, [UInt8(ascii: "-")])
        makers = makers.filter { isOwnAdministrator && ($0.key == itself || $0.key == root.first?.id) }
        if !isOwnAdministrator {
            name = fields["name"] ?? name
            created = fields["created"].flatMap { UInt64($0.siteText) } ?? created
            key = fields["secret"] ?? key
            path = fields["path"] ?? Self.root
            isOfProject = fields["project"] != nil
            roles = UserRoles(all("role").compactMap { UserRoles(name: $0.name) })
        }
        let keys = all("key").compactMap { AccessKey(anyLine: $0.value) }
        accessKeys =
            root
            + keys.enumerated().sorted { ($0.element.created, $0.offset) < ($1.element.created, $1.offset) }
            .map(\.element)
        for (id, chain) in all("maker") { makers[Array(id.utf8)] = CredentialChain(text: chain) }
        policies = all("policy").map { NamedPolicy(name: Array($0.name.utf8), document: $0.value) }
        if fields["held"] != nil { policies.append(Self.heldPolicy) }
        attached = all("managed").compactMap { ManagedPolicy(rawValue: $0.name) }
        attachedCustom = all("attach").map { Array($0.name.utf8) }
        groups = all("group").map { Array($0.name.utf8) }
        versions = fields["versions"].flatMap { PolicyVersions($0[...]) }
        terms = fields["trust"].flatMap { RoleTerms($0[...]) }
        provider = fields["provider"].flatMap { WebIdentityProvider($0[...]) }
    }

    /// The `SiteRecord.Resolver` of users. A removal wins, except that no `Deny` is lost.
    package static func stricter(_ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
        if field.hasPrefix("policy:") {
            return CommonPolicy(later, earlier) == .empty ? nil : commonDocument(later, earlier)
        }
        guard let later, let earlier else { return nil }
        if field.hasPrefix("key:"), let one = AccessKey(anyLine: later), let other = AccessKey(anyLine: earlier) {
            return one.restricted(by: other).line
        }
        if field == "versions", let one = PolicyVersions(later[...]), let other = PolicyVersions(earlier[...]) {
            return one.mappingDocuments { commonDocument($0, other.current.document) }.text
        }
        if field == "trust", var one = RoleTerms(later[...]), let other = RoleTerms(earlier[...]) {
            let nobody = #"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sts:*"}]}"#
            one.trust = commonDocument(one.trust, other.trust, otherwise: Array(nobody.utf8))
            one.longestSession = min(one.longestSession, other.longestSession)
            return one.text
        }
        if field == "provider", var one = WebIdentityProvider(later[...]), let other = WebIdentityProvider(earlier[...])
        {
            one.clientIDs.removeAll { !other.clientIDs.contains($0) }
            return one.text
        }
        // Of the mark that disables a user.
        return field == "mark" && earlier.elementsEqual("off".utf8) ? earlier : later
    }

    fileprivate static func commonDocument(
        _ one: [UInt8]?, _ other: [UInt8]?, otherwise closed: [UInt8] = CommonPolicy.denyingAll
    ) -> [UInt8] {
        guard case .document(let text) = CommonPolicy(one, other), text.count <= NamedPolicy.limit else {
            return closed
        }
        return text
    }
}

extension AccessKey {
    init?(anyLine line: [UInt8]) {
        guard let key = AccessKey(line) ?? AccessKey(importedLine: line[...]) ?? AccessKey(termsLine: line[...]) else {
            return nil
        }
        self = key
    }

    fileprivate func restricted(by other: AccessKey) -> AccessKey {
        var key = self
        key.isActive = isActive && other.isActive
        guard var limits = terms ?? other.terms else { return key }
        limits.expiry = [terms?.expiry, other.terms?.expiry].compactMap { $0 }.min()
        // An empty policy is no limit.
        let policies = [terms?.policy, other.terms?.policy].compactMap { $0 }.filter { !$0.isEmpty }
        limits.policy =
            policies.count == 2 ? UserFile.User.commonDocument(policies[0], policies[1]) : policies.first ?? []
        key.terms = limits
        return key
    }
}

extension [UInt8] {
    var siteText: String { String(decoding: self, as: UTF8.self) }
}
