/// The credentials that the users file holds, and their makers.
extension UserFile {
    /// All access keys and roles, and the key pairs of a linked site.
    package var credentialRecords: [CredentialRecord] {
        entries.values.filter { !$0.isRemoved }.flatMap { $0.user.credentialRecords }
            + SiteIdentities(self).credentialRecords
    }
}

extension UserFile.User {
    private static let makerWord = Array("maker ".utf8)
    /// In `makers`, the entry itself. No access key is this short.
    private static let itself = [UInt8(ascii: "-")]

    /// Of its access keys and of a password that a credential has set, or of a role.
    package var credentialRecords: [CredentialRecord] {
        guard kind != .role else { return [record(of: chain, kind: "role", created: created)] }
        let keys = accessKeys.map { record(of: chain(ofKey: $0.id), created: $0.created) }
        return makers[Self.itself] == nil ? keys : keys + [record(of: chain, kind: "password", created: created)]
    }

    /// Of a user's password, or of a role.
    package var chain: CredentialChain {
        CredentialChain(String(decoding: qualifiedName, as: UTF8.self), madeBy: makers[Self.itself])
    }

    /// - Parameter id: of one of its access keys, or `account:name`.
    package func chain(ofKey id: [UInt8]) -> CredentialChain {
        guard !id.contains(UInt8(ascii: ":")) else { return chain }
        return CredentialChain(
            String(decoding: id, as: UTF8.self), of: String(decoding: qualifiedName, as: UTF8.self), madeBy: makers[id])
    }

    /// Records who has made one of its access keys, or without `key` the entry.
    package mutating func setMaker(_ maker: CredentialChain?, ofKey key: [UInt8]? = nil) {
        makers[key ?? Self.itself] = maker
    }

    /// `maker KEY ID...`
    var makerLines: [[UInt8]] {
        ([Self.itself] + accessKeys.map(\.id)).compactMap { key -> [UInt8]? in
            guard let maker = makers[key] else { return nil }
            let head: [UInt8] = Self.makerWord + key
            return head + Array(" \(maker.text)".utf8)
        }
    }

    /// Returns false for any other line.
    mutating func read(makerLine line: ArraySlice<UInt8>) -> Bool {
        let fields = line.split(separator: 32, maxSplits: 2)
        guard line.starts(with: Self.makerWord), fields.count == 3 else { return false }
        makers[Array(fields[1])] = CredentialChain(text: fields[2])
        return true
    }

    private func record(of chain: CredentialChain, kind: String? = nil, created: UInt64) -> CredentialRecord {
        CredentialRecord(
            chain, kind: kind, user: String(decoding: qualifiedName, as: UTF8.self),
            project: String(decoding: account, as: UTF8.self), created: Int(clamping: created / UserFile.ticksPerSecond)
        )
    }
}
