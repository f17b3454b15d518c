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
        return try await source.copyStoredBytes(to: writer)
    }

    private static func open(_ name: ObjectName, storedSince earliest: Timestamp, for request: ProxyRequest)
        async throws -> OpenObject
    {
        var options = ReadOptions.forCopy
        options.wantsLink = true
        options.keepsPointer = true
        options.accepts = { _, timestamp in timestamp >= earliest }
        guard let found = try await request.gate.permit(.getObject, on: name).find(options), found.timestamp >= earliest
        else { throw OperationError(.notFound) }
        // Another client has replaced the file with something that an archive never stores.
        guard found.head.link == nil, !found.head.isStaticManifest else { throw OperationError(.conflict) }
        do { return try await found.open() } catch let error as OperationError where error.problem != nil {
            throw OperationError(error.problem == .unavailable ? .unavailable : .conflict)
        }
    }
}
