import Access
import Daemon
import NIOCore
import StorageWire

/// Reads a bucket outside the store as the records that its fill stores.
///
/// What cannot be read gives `unavailable` with the key's name, and never counts as absent.
struct ForeignBase {
    struct Found {
        let record: ObjectRecord
        /// `nil` if the body is in the record's reply.
        let body: ForeignBody?
    }

    let loop: ProxyLoop
    /// See `BucketBase.foreign`.
    let id: String

    private static let partType = Array("application/octet-stream".utf8)

    init(_ loop: ProxyLoop, _ id: String) {
        self.loop = loop
        self.id = id
    }

    /// Whether the source has a record of this name, even one that cannot be read.
    func contains(_ name: [UInt8]) async throws(OperationError) -> Bool {
        guard let (key, kind) = ForeignLayout.Name.parse(name), let found = try await history(of: key) else {
            return false
        }
        return found.key.failure != nil || Self.layout(for: kind, in: found) != nil
    }

    /// The record that has the target's name at the source, as a record of the target's bucket; `nil` if there is none.
    ///
    /// Its head and body belong together: each call encrypts with a new data key.
    func record(_ target: ObjectTarget, wantsBody: Bool) async throws(OperationError) -> Found? {
        guard let (key, name) = ForeignLayout.Name.parse(target.object), let found = try await history(of: key) else {
            return nil
        }
        if let failure = found.key.failure { throw Self.error(about: key, ForeignProblem(failure)) }
        guard let listed = Self.layout(for: name, in: found) else { return nil }
        switch name {
        case .key where found.keepsVersions:
            return try await pointer(to: listed, at: target)
        case .key, .version:
            return try await object(detailed(listed), at: target, wantsBody: wantsBody)
        case .part(let number, _):
            return try await part(number, of: detailed(listed), at: target, wantsBody: wantsBody)
        case .marker:
            let head = ObjectHead(target, etag: BodyDigest.ofEmptyBody, size: 0, metadata: listed.marker)
            return record(head, at: target, of: listed, bytes: ByteBuffer())
        }
    }

    private static func layout(for name: ForeignLayout.Name, in found: ForeignCache.Entry) -> ForeignLayout? {
        let layouts = found.key.versions.lazy.map {
            ForeignLayout(key: found.key.name, version: $0, keepsVersions: found.keepsVersions)
        }
        return switch name {
        case .key: layouts.first.flatMap { $0.version.isDeleteMarker ? nil : $0 }
        case .version(let id): found.keepsVersions ? layouts.first { $0.version.id == id } : nil
        case .part(_, let id): layouts.first { $0.version.id == id }
        case .marker(let upload): layouts.first { $0.upload == upload }
        }
    }

    // MARK: Records

    /// A version whose metadata is unreadable still has its pointer, so that clients can replace or delete it.
    private func pointer(to listed: ForeignLayout, at target: ObjectTarget) async throws(OperationError) -> Found {
        var layout = listed
        do { layout = try await detailed(listed) } catch {
            guard error.failure?.reason == .corrupt else { throw error }
        }
        let id = layout.version.id
        let head = VersionPointer(id, layout.head(beside: target).head, modified: id.timestamp).head(at: target)
        return record(head, at: target, of: layout, bytes: ByteBuffer())
    }

    private func object(_ layout: ForeignLayout, at target: ObjectTarget, wantsBody: Bool) async throws(OperationError)
        -> Found
    {
        let (plain, manifest) = layout.head(beside: target)
        guard !layout.version.isDeleteMarker else { return record(plain, at: target, of: layout, bytes: ByteBuffer()) }
        let (head, cipher) = try await encrypted(plain, of: layout)
        if let manifest { return record(head, at: target, of: layout, bytes: ByteBuffer(bytes: manifest)) }
        let md5 = layout.version.details?.checksBytes == true ? head.etag : nil
        let body = ForeignBody(self, layout, extent: 0..<head.size, cipher: cipher, expectedMD5: md5)
        return try await record(head, at: target, of: layout, body: body, wantsBody: wantsBody)
    }

    private func part(_ number: Int, of layout: ForeignLayout, at target: ObjectTarget, wantsBody: Bool)
        async throws(OperationError) -> Found?
    {
        let parts = layout.parts
        guard layout.ownETag == nil, parts.indices.contains(number - 1), layout.partName(number) == target.object else {
            return nil
        }
        let extent = parts[number - 1]
        let plain = ObjectHead(
            target, etag: ForeignLayout.unknownETag, size: Int64(extent.count),
            metadata: ObjectMetadata(contentType: Self.partType))
        let (head, cipher) = try await encrypted(plain, of: layout)
        let body = ForeignBody(self, layout, extent: extent, cipher: cipher, expectedMD5: nil)
        return try await record(head, at: target, of: layout, body: body, wantsBody: wantsBody)
    }

    private func record(
        _ head: ObjectHead, at target: ObjectTarget, of layout: ForeignLayout, body: ForeignBody, wantsBody: Bool
    ) async throws(OperationError) -> Found {
        let bytes = wantsBody && head.size <= loop.limits.inlineBody ? try await body.readAll() : nil
        return record(body.completing(head), at: target, of: layout, bytes: bytes, body: body)
    }

    private func record(
        _ head: ObjectHead, at target: ObjectTarget, of layout: ForeignLayout, bytes: ByteBuffer?,
        body: ForeignBody? = nil
    ) -> Found {
        let time = layout.version.id.timestamp
        let reply = ObjectReply(
            timestamp: time, dataTimestamp: time, head: head.encoded(), bodyLength: head.size, body: bytes)
        return Found(record: ObjectRecord(reply, head, at: target), body: bytes == nil ? body : nil)
    }

    private func encrypted(_ head: ObjectHead, of layout: ForeignLayout) async throws(OperationError) -> (
        ObjectHead, BodyCipher?
    ) {
        guard let method = layout.version.details?.encryption ?? loop.requiredEncryption(in: head.account) else {
            return (head, nil)
        }
        if loop.objectKeys == nil { loop.objectKeys = loop.foreignSources?.keys }
        do throws(EncryptionProblem) {
            let key = try await loop.keys.key(for: method, in: head.account, by: nil)
            let (lock, cipher) = try BodyLock.make(method, loop.objectKeys)
            return (head.with(S3Item.encryption, try lock(key).get().stored), cipher)
        } catch {
            let detail = OperationError(key: error).asFailure.detail
            throw Self.error(about: layout.key, ForeignProblem(detail, isTemporary: error == .unavailable))
        }
    }

    // MARK: Calling the source

    func history(of key: [UInt8]) async throws(OperationError) -> ForeignCache.Entry? {
        if let known = loop.foreignCache.entry(for: key, of: id, at: loop.eventLoop.now) { return known }
        let found = try await call(about: key) { source in
            try source.key(key).map { ForeignCache.Entry(key: $0, keepsVersions: source.keepsVersions) }
        }
        if let found { remember(found) }
        return found
    }

    func remember(_ entry: ForeignCache.Entry) { loop.foreignCache.add(entry, of: id, at: loop.eventLoop.now) }

    /// The same with the version's details.
    func detailed(_ layout: ForeignLayout) async throws(OperationError) -> ForeignLayout {
        guard layout.version.details == nil else { return layout }
        var version = layout.version
        version.details = try await call(about: layout.key) { [version] in try $0.details(of: version) }
        loop.foreignCache.update(version, in: layout.key, of: id)
        return ForeignLayout(key: layout.key, version: version, keepsVersions: layout.keepsVersions)
    }

    /// Runs blocking work on the source's threads.
    ///
    /// - Parameter key: what an error names; `nil` for the whole bucket.
    func call<Value: Sendable>(about key: [UInt8]?, _ work: @escaping @Sendable (any ForeignSource) throws -> Value)
        async throws(OperationError) -> Value
    {
        guard let sources = loop.foreignSources else {
            throw Self.error(about: key, ForeignProblem("only a node can read it", isTemporary: true))
        }
        guard loop.foreignCache.calls < ForeignCache.maxCalls else {
            throw Self.error(about: key, ForeignProblem("too many requests are waiting for it", isTemporary: true))
        }
        loop.foreignCache.calls += 1
        defer { loop.foreignCache.calls -= 1 }
        let promise = loop.eventLoop.makePromise(of: Value.self)
        sources.workers.submit { [id] activity in
            guard activity == .active else {
                return promise.fail(ForeignProblem("the node is stopping", isTemporary: true))
            }
            promise.completeWith(Result { try work(sources.source(id)) })
        }
        do { return try await loop.value(of: promise.futureResult) } catch { throw Self.error(about: key, error) }
    }

    /// Only the log gets the reason, which may have paths and addresses.
    static func error(about key: [UInt8]?, _ error: any Error) -> OperationError {
        let name = key.map { String(decoding: $0, as: UTF8.self).debugDescription }
        let reason = (error as? ForeignProblem)?.reason ?? .unreachable
        let failure = StorageFailure(reason, (name.map { "\($0): " } ?? "") + "\(error)")
        let subject = name.map { "The object \($0)" } ?? "The listing"
        return OperationError(.unavailable, "\(subject) cannot be read from the store that this bucket is moving from.")
            .caused(by: .storage(failure))
    }
}

extension ForeignBody {
    /// The head with the MD5 of the bytes, once that is known. That of a part is not known before.
    func completing(_ head: ObjectHead) -> ObjectHead {
        guard let md5 else { return head }
        var head = head
        head.etag = md5
        return head
    }
}
