import Access
import NIOCore
import Proxy
import StorageWire

/// Stores a hard link of an archive as a copy of the file that it names.
enum HardLink {
    /// Fails with `notFound` if the archive has not stored the source.
    ///
    /// - Parameter earliest: when the request began. An older object is not the archive's file.
    static func copy(
        _ sourceName: ObjectName, storedSince earliest: Timestamp, to name: ObjectName, _ headers: [MetadataItem],
        for request: ProxyRequest
    ) async throws -> StoredObject {
        let source = try await open(sourceName, storedSince: earliest, for: request)
        // The names of one file share its extended attributes, which tar writes only with the first.
        let inherited = source.head.metadata.items.filter {
            $0.name.hasPrefixIgnoringCase(MetadataTarget.object.prefix)
        }
        let own = headers.filter { item in !inherited.contains { $0.name == item.name } }
        let writer = try await FileUpload.open(name, inherited + own, length: source.head.size, for: request)
        if source.reply.body == nil { try await pump(source, into: writer) }
        return try await writer.finish(with: source.reply.body)
    }

    private static func open(_ name: ObjectName, storedSince earliest: Timestamp, for request: ProxyRequest)
        async throws -> OpenObject
    {
        var options = ReadOptions.forCopy
        options.wantsLink = true
        guard let object = try await request.gate.permit(.getObject, on: name).open(options),
            object.reply.timestamp >= earliest, try await object.follow(), object.reply.timestamp >= earliest
        else { throw OperationError(.notFound) }
        // Another client has replaced the file with something that an archive never stores.
        guard object.head.link == nil, !object.head.isStaticManifest else { throw OperationError(.conflict) }
        do { try await object.unlock() } catch let problem as EncryptionProblem {
            throw OperationError(problem == .unavailable ? .unavailable : .conflict)
        }
        return object
    }

    /// Returns when the writer has all bytes, or has failed.
    private static func pump(_ source: OpenObject, into writer: ObjectWriter) async throws {
        var stream: (any BodyStream)?
        defer { stream.take()?.cancel() }
        let isReadable: Bool = try await source.request.waitWhileConnected { end in
            writer.onEnd = { end(true) }
            writer.upload?.onPause = { isPaused in if isPaused { stream?.pause() } else { stream?.resume() } }
            stream = source.stream(0..<source.head.size, onChunk: { writer.upload?.write($0) }, onEnd: end)
            stream?.resume()
        }
        guard isReadable else { throw OperationError(.unavailable) }
    }
}
