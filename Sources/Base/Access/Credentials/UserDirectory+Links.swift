/// A key of an account or a container that signs temporary URLs, forms or container sync.
package struct LinkKey: Sendable {
    package let key: [UInt8]
    /// With `AUTH_`.
    package let account: [UInt8]
    /// Empty for a key of the account.
    package let container: [UInt8]
    /// Its stamp and its chain. A release before 1.0 stores none, and leaves that of the previous key.
    package var note: [UInt8]?

    /// Begins an encrypted key. No header's value does.
    fileprivate static let marker: UInt8 = 1

    package init(_ key: [UInt8], account: [UInt8], container: [UInt8], note: [UInt8]? = nil) {
        self.key = key
        self.account = account
        self.container = container
        self.note = note
    }

    package static func isEncrypted(_ stored: [UInt8]) -> Bool { stored.first == marker }
}

/// The stored form and the makers of link keys, and the makers of the dashboard's share links.
extension UserDirectory {
    private typealias Prefix = CredentialChain.Prefix
    private static let shareContext = Array("share link".utf8)

    // MARK: Link keys

    /// The same for the same key in the same place, so that heads can be compared.
    package func encrypted(_ link: LinkKey) throws(CryptographyError) -> [UInt8] {
        try [LinkKey.marker] + linkKeys.seal(link.key, context: [], code: code(of: link, purpose: 3))
    }

    /// `nil` for a key that another cluster key has encrypted.
    package func linkKey(stored: [UInt8]) -> [UInt8]? {
        LinkKey.isEncrypted(stored) ? try? linkKeys.open(Array(stored.dropFirst()), context: []) : stored
    }

    /// Returns the note that is stored beside a new link key.
    ///
    /// - Parameter namesMaker: whether it tells its maker from a later user of that name. Release 1.0 cannot read that.
    package func note(for link: LinkKey, madeBy maker: CredentialChain, namesMaker: Bool, now: UInt64) -> [UInt8] {
        let chain = CredentialChain(id(of: link), madeBy: maker)
        let project = StorageAccount.project(of: link.account)
        ledger.add(CredentialRecord(chain, project: project, created: Int(clamping: now)))
        return note(chain, in: link.account, namesMaker: namesMaker, now: now)
    }

    /// The note in the other form; `nil` if the key has none, or has ended.
    package func renewedNote(of link: LinkKey, namesMaker: Bool, now: UInt64) -> [UInt8]? {
        let (chain, isValid) = check(link, now: now)
        return isValid && chain.ids.count > 1 ? note(chain, in: link.account, namesMaker: namesMaker, now: now) : nil
    }

    /// A note that no later user of the maker's name makes valid; `nil` unless the maker is known to be removed.
    package func finalNote(of link: LinkKey, now: UInt64) -> [UInt8]? {
        let chain = check(link, now: now).chain
        guard let holder = chain.holder, users(now: now, { $0.entries[Array(holder.utf8)]?.isRemoved }) == true else {
            return nil
        }
        return Array("\(stamp(of: chain, in: link.account, now: now) &+ 1) \(chain.text)".utf8)
    }

    private func note(_ chain: CredentialChain, in account: [UInt8], namesMaker: Bool, now: UInt64) -> [UInt8] {
        let created = namesMaker ? creation(ofHolder: chain, now: now) ?? 0 : 0
        return Array("\(stamp(of: chain, in: account, now: now) &+ created) \(chain.text)".utf8)
    }

    /// Returns the chain of a stored link key, and whether it still counts. It ends with the user who has set it.
    package func check(_ link: LinkKey, now: UInt64) -> (chain: CredentialChain, isValid: Bool) {
        let id = id(of: link)
        let noted = link.note.flatMap(Self.parse).flatMap { $0.chain.id == id ? $0 : nil }
        let chain = noted?.chain ?? CredentialChain([id])
        guard let created = creation(ofHolder: chain, now: now) else { return (chain, false) }
        let stamp = stamp(of: chain, in: link.account, now: now)
        return (chain, [stamp, stamp &+ created].contains(noted?.stamp ?? 0))
    }

    /// 0 unless the holder is a user of the store, and `nil` if that one has been removed.
    private func creation(ofHolder chain: CredentialChain, now: UInt64) -> UInt64? {
        guard let holder = chain.holder, Prefix.user.rest(of: holder) == nil else { return 0 }
        return users(now: now) { $0[Array(holder.utf8)]?.created }
    }

    private func id(of link: LinkKey) -> String {
        Prefix.linkKey.id(CredentialChain.hex(code(of: link, purpose: 1).prefix(12)))
    }

    private func code(of link: LinkKey, purpose: UInt8) -> [UInt8] {
        var message = [purpose]
        for field in [link.account, link.container, link.key] { message.append(lengthPrefixed: field) }
        return linkSigner.code(message)
    }

    private func stamp(of chain: CredentialChain, in account: [UInt8], now: UInt64) -> UInt64 {
        let ids = chain.ids + [Prefix.linkKeys.id(StorageAccount.project(of: account))]
        return users(now: now) { $0.revocationStamp(of: ids) }
    }

    // MARK: Share links

    /// Returns the `temp_url_maker` of a new share link. It is encrypted, because the link goes to outsiders.
    package func beginShareLink(in account: [UInt8], madeBy maker: CredentialChain, expiry: Int, now: UInt64)
        throws(CryptographyError) -> [UInt8]
    {
        let chain = CredentialChain(Prefix.shareLink.id(CredentialChain.hex(try RandomBytes.make(12))), madeBy: maker)
        let text = Array("\(shareStamp(of: chain, now: now)) \(chain.text)".utf8)
        let parameter = ByteText.base64URL(try sessions.seal(text, context: Self.shareContext))
        ledger.add(
            CredentialRecord(
                chain, project: StorageAccount.project(of: account), created: Int(clamping: now), expires: expiry))
        return parameter
    }

    /// The key that signs one share link. Nobody who has the link or the link key can sign for another maker.
    package func key(ofShareLink parameter: [UInt8], linkKey: [UInt8]) -> [UInt8] {
        var message: [UInt8] = [2]
        for field in [parameter, linkKey] { message.append(lengthPrefixed: field) }
        return linkSigner.code(message)
    }

    /// Returns the chain of a share link, and whether the users file lets it count.
    package func check(shareLink parameter: [UInt8], now: UInt64) -> (chain: CredentialChain, isValid: Bool)? {
        guard let sealed = ByteText.bytes(base64URL: parameter),
            let text = try? sessions.open(sealed, context: Self.shareContext), let noted = Self.parse(text)
        else { return nil }
        return (noted.chain, shareStamp(of: noted.chain, now: now) == noted.stamp)
    }

    /// It also changes when the maker is a user of the store and is removed.
    private func shareStamp(of chain: CredentialChain, now: UInt64) -> UInt64 {
        users(now: now) { users in
            let maker: UserFile.User? = chain.holder.flatMap { users[Array($0.utf8)] }
            return users.revocationStamp(of: chain.ids) &+ (maker?.created ?? 0)
        }
    }

    private static func parse(_ text: [UInt8]) -> (stamp: UInt64, chain: CredentialChain)? {
        let fields = text.split(separator: 32, maxSplits: 1)
        guard fields.count == 2, let stamp = UInt64(String(decoding: fields[0], as: UTF8.self)) else { return nil }
        return (stamp, CredentialChain(text: fields[1]))
    }

}

extension StorageAccount {
    /// The name of a storage account without `AUTH_`.
    package static func project(of account: [UInt8]) -> String {
        String(
            decoding: account.dropFirst(account.starts(with: resellerPrefix) ? resellerPrefix.count : 0), as: UTF8.self)
    }
}
