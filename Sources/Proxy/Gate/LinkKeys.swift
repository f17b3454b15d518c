import Access
import Daemon
package import StorageWire

/// Link keys and share links know their makers, and end when one of those is revoked.
package struct LinkKeys {
    let request: ProxyRequest

    private static let revoked = OperationError(.unauthenticated, "401 Unauthorized: The link has been revoked\n")

    /// For a signature that has been verified with a key from the `Gate`. Fails if that is revoked.
    package func identify(by key: SigningKey) throws(OperationError) {
        try require(check(key))
        admit(key.pass)
    }

    /// The same for a share link, which also ends when its maker is deleted.
    package func identify(by key: SigningKey, shareLink parameter: [UInt8]) async throws {
        let gateway = request.gateway
        try require(check(key))
        guard let link = gateway.users.check(shareLink: parameter, now: gateway.now()) else { throw Self.revoked }
        try require(link)
        if let id = link.chain.holder.flatMap({ CredentialChain.Prefix.user.rest(of: $0) }) {
            let maker = IdentityPrincipal(.user, id: id)
            try await request.learn(.principal(maker))
            guard gateway.users.identityServiceHas(maker, now: gateway.now()) else { throw Self.revoked }
        }
        admit(key.pass)
    }

    /// Returns changes of an account's or container's items as they are stored: link keys are encrypted, and have a
    /// note about their maker. Refuses to bring a revoked key back, since whoever was revoked knows it.
    package func stored(_ changes: [ObjectHead.Header], _ table: TableTarget, replacing head: TableHead?)
        throws -> [ObjectHead.Header]
    {
        let (users, now) = (request.gateway.users, request.gateway.now())
        let isCurrent = request.loop.cluster.formats >= .release1Point1
        return try changes.flatMap { change -> [ObjectHead.Header] in
            guard let slot = LinkKeySlot.all.first(where: { $0.name == change.name }) else { return [change] }
            guard !change.value.isEmpty else { return [change, ObjectHead.Header(name: slot.noteName, value: [])] }
            let link = LinkKey(change.value, account: table.account, container: table.container)
            let item = ObjectHead.Header(name: change.name, value: isCurrent ? try users.encrypted(link) : link.key)
            // Tools send all of a container's settings again.
            if let present = head.flatMap({ slot.read(in: $0, users) }), present.key == link.key {
                guard !users.check(present, now: now).isValid else { return [item] }
                throw OperationError(.invalid, "This key has been revoked, or its maker deleted. Set another one.")
            }
            let note = request.requester.credential.map {
                users.note(for: link, madeBy: $0, namesMaker: isCurrent, now: now)
            }
            return [item, ObjectHead.Header(name: slot.noteName, value: note ?? [])]
        }
    }

    /// The items as clients see them. A link key that has ended is not among them, so that they set a new one.
    package func visibleItems(of head: TableHead) -> [MetadataItem] {
        let (users, now) = (request.gateway.users, request.gateway.now())
        return head.items.compactMap { item in
            guard let slot = LinkKeySlot.all.first(where: { $0.name == item.name }) else { return item }
            guard let link = slot.read(in: head, users), users.check(link, now: now).isValid else { return nil }
            return MetadataItem(name: item.name, value: link.key)
        }
    }

    private func check(_ key: SigningKey) -> (chain: CredentialChain, isValid: Bool) {
        let link = LinkKey(key.key, account: key.pass.account, container: key.pass.container ?? [], note: key.note)
        return request.gateway.users.check(link, now: request.gateway.now())
    }

    /// The audit log names a link that is refused too.
    private func require(_ link: (chain: CredentialChain, isValid: Bool)) throws(OperationError) {
        request.requester.linkCredential = link.chain
        guard link.isValid else { throw Self.revoked }
    }

    private func admit(_ pass: Pass) {
        request.requester.pass = pass
        request.noteCredentialUse()
    }
}

extension ProxyRequest {
    package var linkKeys: LinkKeys { LinkKeys(request: self) }
}

extension LinkKeySlot {
    func key(of head: TableHead?, opening pass: Pass, _ users: UserDirectory) -> SigningKey? {
        head.flatMap { read(in: $0, users) }.map { SigningKey(key: $0.key, pass: pass, note: $0.note) }
    }
}
