package import Access
import NIOCore
import StorageWire

/// Looks up SSE-KMS keys at the key manager. A lookup does not suspend if the key is cached.
package struct EncryptionKeys {
    private let loop: ProxyLoop

    init(_ loop: ProxyLoop) { self.loop = loop }

    package var hasManagedKeys: Bool { loop.objectKeys?.managed?.use() ?? .unused != .unused }

    /// Whether the method needs the cluster key, although that is on a data disk.
    package func lacksKey(for method: Encryption?) -> Bool {
        if case .customer? = method { false } else { method != nil && loop.settings?.hasStoreKey == false }
    }

    /// The key manager's key for a new object, or `nil` if the method needs none.
    package func key(for method: Encryption?, in account: [UInt8], by user: (any KeyUser)?)
        async throws(EncryptionProblem) -> ManagedKey?
    {
        guard !lacksKey(for: method) else { throw .noStoreKey }
        guard case .named(let name)? = method, !Encryption.isOwnKey(name), let use = loop.objectKeys?.managed?.use(),
            use != .unused
        else { return nil }
        let query = KeyQuery.newest(account: account, name: name, creates: user?.createsKeys(in: account) ?? false)
        let mayBeUnknown = use == .optional || isStoreKeyID(name)
        let response = await response(to: query)
        if case .failure(.unknown) = response, mayBeUnknown { return nil }
        return try key(in: response, to: query, for: user)
    }

    /// The key that opens a stored object, or `nil` if it needs none of the key manager.
    func key(of object: ObjectHead, by user: (any KeyUser)?) async throws(EncryptionProblem) -> ManagedKey? {
        guard let query = object.bodyLock?.keyQuery else { return nil }
        return try key(in: await response(to: query), to: query, for: user)
    }

    /// The stored `BodyLock` by which a manifest, which is not encrypted itself, says how its segments are.
    package func manifestLock(for method: Encryption, in account: [UInt8], by user: (any KeyUser)?)
        async throws(EncryptionProblem) -> MetadataItem
    {
        let key = try await key(for: method, in: account, by: user)
        let lock = try BodyLock.make(method, loop.objectKeys).lock(key).get()
        return MetadataItem(name: S3Item.encryption, value: lock.stored)
    }

    /// MinIO's clients may write an id with this prefix.
    private func isStoreKeyID(_ name: [UInt8]) -> Bool {
        loop.settings?.storeKeyIDs.contains(Array(name.trimmingPrefix("arn:aws:kms:".utf8))) == true
    }

    private func key(in response: ManagedKeyCache.Response, to query: KeyQuery, for user: (any KeyUser)?)
        throws(EncryptionProblem) -> ManagedKey
    {
        try user?.admit(response, to: query)
        return try response.mapError { EncryptionProblem($0) }.get()
    }

    private func response(to query: KeyQuery) async -> ManagedKeyCache.Response {
        guard let cache = loop.objectKeys?.managed else { return .failure(.unavailable) }
        return await loop.executor.wait { [eventLoop = loop.eventLoop] resume in
            // The box is emptied on the event loop, so that the request is not released on another thread.
            let waiting = NIOLoopBoundBox(Optional(resume), eventLoop: eventLoop)
            let cached = cache.lookUp(query) { response in
                eventLoop.execute { waiting.value.take()?(response) }
            }
            if let cached { waiting.value.take()?(cached) }
        }
    }
}
