package import Access
import NIOCore
package import StorageWire

/// Looks up SSE-KMS keys. Completions run on the event loop, at once if the key is cached.
extension ProxyLoop {
    package var hasManagedKeys: Bool { objectKeys?.managed?.use() ?? .unused != .unused }

    /// The key manager's key for a new object, or `nil` if the method needs none.
    package func findKey(
        for method: Encryption?, in account: [UInt8], by user: (any KeyUser)?,
        then: @escaping (Result<ManagedKey?, EncryptionProblem>) -> Void
    ) {
        guard !lacksKey(for: method) else { return then(.failure(.noStoreKey)) }
        guard case .named(let name)? = method, !Encryption.isOwnKey(name), let use = objectKeys?.managed?.use(),
            use != .unused
        else { return then(.success(nil)) }
        let query = KeyQuery.newest(account: account, name: name, creates: user?.createsKeys(in: account) ?? false)
        let mayBeUnknown = use == .optional || isStoreKeyID(name)
        findKey(query) { response in
            if case .failure(.unknown) = response, mayBeUnknown { return then(.success(nil)) }
            then(Self.key(in: response, to: query, for: user))
        }
    }

    /// Whether the method needs the cluster key, although that is on a data disk.
    package func lacksKey(for method: Encryption?) -> Bool {
        if case .customer? = method { false } else { method != nil && settings?.hasStoreKey == false }
    }

    /// MinIO's clients may write an id with this prefix.
    private func isStoreKeyID(_ name: [UInt8]) -> Bool {
        settings?.storeKeyIDs.contains(Array(name.trimmingPrefix("arn:aws:kms:".utf8))) == true
    }

    /// The stored `BodyLock` by which a manifest, which is not encrypted itself, says how its segments are.
    package func makeManifestLock(
        for method: Encryption, in account: [UInt8], by user: (any KeyUser)?,
        then: @escaping (Result<MetadataItem, EncryptionProblem>) -> Void
    ) {
        findKey(for: method, in: account, by: user) { [self] key in
            then(
                Result { () throws(EncryptionProblem) in
                    let lock = try key.flatMap(BodyLock.make(method, objectKeys).lock).get()
                    return MetadataItem(name: S3Item.encryption, value: lock.stored)
                })
        }
    }

    /// The key that opens a stored object, or `nil` if it needs none of the key manager.
    func findKey(
        of object: ObjectHead, by user: (any KeyUser)?, then: @escaping (Result<ManagedKey?, EncryptionProblem>) -> Void
    ) {
        guard let query = object.bodyLock?.keyQuery else { return then(.success(nil)) }
        findKey(query) { then(Self.key(in: $0, to: query, for: user)) }
    }

    private static func key(in response: ManagedKeyCache.Response, to query: KeyQuery, for user: (any KeyUser)?)
        -> Result<ManagedKey?, EncryptionProblem>
    {
        do throws(EncryptionProblem) { try user?.admit(response, to: query) } catch { return .failure(error) }
        return response.map { Optional($0) }.mapError { EncryptionProblem($0) }
    }

    private func findKey(_ query: KeyQuery, then: @escaping (ManagedKeyCache.Response) -> Void) {
        guard let keys = objectKeys?.managed else { return then(.failure(.unavailable)) }
        // The box is emptied on the event loop, so that the request is not released on another thread.
        let waiting = NIOLoopBoundBox(Optional(then), eventLoop: eventLoop)
        let cached = keys.lookUp(query) { [eventLoop] response in
            eventLoop.execute { waiting.value.take()?(response) }
        }
        if let cached { waiting.value.take()?(cached) }
    }
}

extension EncryptionProblem {
    init(_ refusal: KeyRefusal) { self = refusal == .unavailable ? .unavailable : .refused(refusal) }

    private static let failurePrefix = "the SSE-KMS key is "

    /// As the outcome of an upload.
    package var failure: StorageFailure {
        if self == .privateKey { return StorageFailure(.refused, Self.privateKeyMessage) }
        if self == .noStoreKey { return StorageFailure(.refused, Self.noStoreKeyMessage) }
        guard case .refused(let refusal) = self else {
            return StorageFailure(.busy, "the encryption key is unavailable")
        }
        return StorageFailure(.refused, Self.failurePrefix + refusal.rawValue)
    }

    /// The refusal of a key that has ended an upload.
    init?(ending failure: StorageFailure) {
        if failure.reason == .refused, [Self.privateKeyMessage, Self.noStoreKeyMessage].contains(failure.detail) {
            self = failure.detail == Self.privateKeyMessage ? .privateKey : .noStoreKey
            return
        }
        guard failure.reason == .refused, failure.detail.hasPrefix(Self.failurePrefix),
            let refusal = KeyRefusal(rawValue: String(failure.detail.dropFirst(Self.failurePrefix.count)))
        else { return nil }
        self = .refused(refusal)
    }
}
