import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// COPY of an object, and PUT with `X-Copy-From`.
///
/// With `multipart-manifest=get` the manifest of a large object is copied, and its segments must exist in the
/// destination account. With `symlink=get` the copy of a symlink is a symlink too.
enum SwiftObjectCopy {
    /// The source comes first: whoever may not read it, or finds nothing there, learns nothing of the destination.
    static func run(_ request: ProxyRequest) async throws -> ProxyResponse {
        let (origin, destination) = try names(request)
        let source = try await find(origin, request)
        request.swift.copySource = source.name
        if let link = source.head.meantLink { return try await copyLink(link, of: source, to: destination) }

        let permit = try await request.gate.permit(.putObject, on: destination)
        guard source.options.wantsManifest else { return try await copyBytes(of: source, permit) }
        guard source.head.upload == nil else {
            throw OperationError(
                .conflict, "This object's segments are deleted with it: copy it without multipart-manifest=get")
        }
        return try await source.head.isStaticManifest ? copyManifest(of: source, permit) : copyBytes(of: source, permit)
    }

    private static func names(_ request: ProxyRequest) throws -> (source: ObjectName, destination: ObjectName) {
        guard case .object(let account, let container, let object) = request.endpoint else {
            throw OperationError(.notFound)
        }
        let (head, constraints) = (request.head, request.constraints)
        let path = ObjectName(account: account, container: container, object: object)
        if head.method == .copy {
            return (path, try ObjectName.destination(head, account: account, constraints: constraints))
        }
        guard let source = try ObjectName.source(head, account: account, constraints: constraints) else {
            throw OperationError(.invalid)
        }
        return (source, path)
    }

    private static func find(_ name: ObjectName, _ request: ProxyRequest) async throws -> FoundObject {
        let permit = try await request.gate.permit(.getObject, on: name, version: try? request.swift.version)
        // An invalid version is reported only to those who may read the object.
        _ = try request.swift.version
        return try await permit.findSourceOfCopy(request.swift.readOptions(.forCopy))
    }

    private static func copyBytes(of source: FoundObject, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let request = permit.request
        let object = try await source.open()
        let conditions = Preconditions(request.head).ofCopySource
        guard conditions.evaluate(etag: object.view.etag, modified: object.date) == .proceed
        else { throw OperationError(.preconditionFailed) }
        let range = try range(of: object.view, request.head)
        let metadata = try await metadata(of: source, permit, keepsManifest: source.options.wantsManifest)
        let copy = ObjectCopy.Request(metadata, range: range, condition: .absence(permit, ifAskedBy: request.head))
        let stored = try await ObjectCopy(copy, from: object, to: permit).run().stored
        request.versionID = stored.version?.text
        return response(source, metadata, etag: ByteText.hex(stored.etag), stored.timestamp)
    }

    private static func copyManifest(of source: FoundObject, _ permit: ObjectPermit) async throws -> ProxyResponse {
        try await permit.reserve(source.head.size)
        guard let manifest = ManifestRequest(stored: Array(try await source.readManifest().readableBytesView)) else {
            throw OperationError(.unavailable)
        }
        let metadata = try await metadata(of: source, permit)
        do {
            let condition = WriteCondition.absence(permit, ifAskedBy: permit.request.head)
            let write = ManifestWrite(permit: permit, metadata: metadata, condition: condition, isCopy: true)
            let (etag, timestamp) = try await write.run(manifest)
            return response(source, metadata, etag: etag, timestamp)
        } catch let invalid as InvalidSegments {
            throw OperationError(.invalid, text: Array(invalid.report.render(.text).readableBytesView))
        }
    }

    private static func copyLink(_ link: ObjectKind.Link, of source: FoundObject, to destination: ObjectName)
        async throws -> ProxyResponse
    {
        let permit = try await source.request.gate.permit(.putObject, on: destination, length: 0)
        let metadata = try await metadata(of: source, permit)
        let account = source.request.head.value(of: "x-symlink-target-account").map { PercentEncoding.decoded($0) }
        let copy = LinkRequest(copying: link, into: destination.account, targetAccount: account)
        let condition = WriteCondition.absence(permit, ifAskedBy: source.request.head)
        let timestamp = try await SwiftSymlinks.store(copy, permit, metadata, condition: condition)
        return response(source, metadata, etag: SwiftSymlinks.emptyETag, timestamp)
    }

    private static func metadata(of source: FoundObject, _ permit: ObjectPermit, keepsManifest: Bool = false)
        async throws -> ObjectMetadata
    {
        let request = source.request
        var metadata = try source.head.metadata.copied(
            request.head, keepsManifest: keepsManifest, now: request.timestamps.datingTicks,
            constraints: request.constraints)
        // As in the S3 API, the copy inherits no expiry where the requester may not delete.
        let isGiven = ["x-delete-at", "x-delete-after"].contains { request.head.value(of: $0)?.isEmpty == false }
        if metadata.deleteAt != nil, !isGiven, try await !permit.allows(.deleteObject) { metadata.deleteAt = nil }
        return metadata
    }

    /// What `part-number` or `Range` selects of the source; `nil` for all of it.
    private static func range(of view: ObjectView, _ head: RequestHead) throws -> Range<UInt64>? {
        if let part = view.part {
            guard let range = part.range else { throw OperationError(.invalidRange) }
            return range
        }
        guard let size = view.size else { return nil }
        switch RangeHeader.resolve(head.value(of: "range"), size: size) {
        case .whole: return nil
        case .single(let range): return range
        case .multiple, .unsatisfiable: throw OperationError(.invalidRange)
        }
    }

    /// - Parameter etag: as the header shows it.
    private static func response(
        _ source: FoundObject, _ metadata: ObjectMetadata, etag: [UInt8], _ timestamp: Timestamp
    ) -> ProxyResponse {
        var headers = SwiftObjectWrite.headers(etag: etag, timestamp, source.request)
        let name = source.name
        headers.append(
            "X-Copied-From", bytes: PercentEncoding.encoded(name.container + [UInt8(ascii: "/")] + name.object))
        headers.append("X-Copied-From-Account", bytes: PercentEncoding.encoded(name.account))
        headers.append("X-Copied-From-Last-Modified", bytes: source.date.header)
        for item in metadata.items where !S3Item.isOne(item.name) { headers.append(item) }
        if let deleteAt = metadata.deleteAt { headers.append("X-Delete-At", Int64(clamping: deleteAt)) }
        return ProxyResponse(.created, headers)
    }
}
