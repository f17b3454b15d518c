import Access

/// What an API has to know before it stores an access key that a client has chosen.
extension ProxyRequest {
    /// Whether the id is that of a credential outside the users file, which a key in the file would hide.
    package func isForeignAccessKey(_ id: [UInt8]) async throws -> Bool {
        try await learn(.accessKey(id))
        if let signer = try? gateway.users.signer(id, now: gateway.now()) { return signer.isOfIdentityService }
        // It may be disabled for the moment.
        let holder = gateway.users.ledger.record(ofAccessKey: id)?.chain.holder
        return holder.flatMap { CredentialChain.Prefix.user.rest(of: $0) } != nil
    }
}
