package import Access
import HTTPServer

/// Keeps a private key from other users, and tells the audit log which key a request was about.
extension ProxyRequest: KeyUser {
    package func admit(_ response: ManagedKeyCache.Response, to query: KeyQuery) throws(EncryptionProblem) {
        if case .failure(.unavailable) = response { return }
        let facts = loop.knownKeys.facts(for: query)
        if let facts, facts.isNew { audit.record(creationOf: AuditTarget(type: "key", id: facts.id, name: facts.name)) }
        guard case .success(let key) = response else { return noteRefusal(of: facts, query) }
        guard let facts, facts.id == key.id else { throw .unavailable }
        // A temporary URL or a form acts for no user, whatever token comes with it.
        guard !facts.mayBeUsed(by: requester.pass == nil ? identity : nil), !requester.isRecovery,
            !requester.isLinkedSite
        else { return }
        noteRefusal(of: facts, query)
        throw .privateKey
    }

    /// An import takes the ids from another store, where they name keys.
    package func createsKeys(in account: [UInt8]) -> Bool {
        isCopyFromOtherStore && requester.owns(account)
    }

    private func noteRefusal(of facts: KeyFacts?, _ query: KeyQuery) {
        let asked =
            switch query {
            case .newest(_, let name, _): String(decoding: name, as: UTF8.self)
            case .version(_, let id): id
            }
        refusedKey = AuditTarget(type: "key", id: facts?.id ?? asked, name: facts?.name)
    }
}

extension ProxyRequest {
    /// Whether a migration or another site's replication has sent it.
    package var isCopyFromOtherStore: Bool {
        (head.first("x-ringfort-import") ?? head.first("x-ringfort-origin")) != nil
    }
}
