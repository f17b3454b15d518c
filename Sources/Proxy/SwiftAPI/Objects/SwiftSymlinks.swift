import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// PUT with `X-Symlink-Target`.
enum SwiftSymlinks {
    /// The ETag of every symlink: that of an empty body.
    static let emptyETag = Array("d41d8cd98f00b204e9800998ecf8427e".utf8)

    static func put(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let (head, constraints) = (request.head, request.constraints)
        _ = try await request.readBody(
            limit: 0, tooLong: OperationError(.invalid, "Symlink requests require a zero byte body"))
        let link = try LinkRequest(head, own: permit.name, constraints: constraints)
        var metadata = try ObjectMetadata(
            put: head, object: permit.key, now: request.timestamps.datingTicks, constraints: constraints)
        if head.value(of: "content-type")?.isEmpty ?? true { metadata.contentType = [] }
        let condition = try SwiftObjectWrite.condition(of: request, permit)
        let timestamp = try await store(link, permit, metadata, condition: condition)
        return ProxyResponse(.created, SwiftObjectWrite.headers(etag: emptyETag, timestamp, request))
    }

    /// Stores a symlink. A static one needs its target to exist.
    ///
    /// - Parameter metadata: without a content type, it gets that of a static link's target, or `application/symlink`.
    static func store(
        _ link: LinkRequest, _ permit: ObjectPermit, _ metadata: ObjectMetadata, condition: WriteCondition? = nil
    ) async throws -> Timestamp {
        let request = permit.request
        var size: Int64?
        var largeETag: [UInt8]?
        var defaultType = Array("application/symlink".utf8)
        if link.etag != nil, request.swift.signedTime != nil {
            // The target existed where the link was made, and may be synced later.
            size = request.head.value(of: "x-symlink-target-bytes")?.decimal.map { Int64(clamping: $0) }
        } else if link.etag != nil {
            let target = try await findTarget(of: link, permit)
            let type = StoredType(target.contentType)
            size = type.manifest?.size ?? target.size
            largeETag = type.manifest?.etag
            defaultType = Array(type.visible)
        }
        let stored = link.stored(size: size, largeETag: largeETag)
        var metadata = metadata
        let visible = metadata.contentType.isEmpty ? defaultType : metadata.contentType
        metadata.contentType = StoredType(visible: visible[...], link: stored).bytes
        func set(_ name: [UInt8], _ value: [UInt8]?) {
            if let value { metadata.items.set(MetadataItem(name: name, value: value)) }
        }
        set(ObjectMetadata.linkTarget, stored.path)
        set(ObjectMetadata.linkAccount, stored.account)
        set(ObjectMetadata.linkETag, stored.etag)
        set(ObjectMetadata.linkBytes, stored.size.map { Array(String($0).utf8) })
        return try await ReferenceWrite.run(permit, metadata, condition: condition)
    }

    private static func findTarget(of link: LinkRequest, _ permit: ObjectPermit) async throws -> ObjectHead {
        let request = permit.request
        var walk = LinkWalk(expected: link.etag, stopsAtNames: true)
        switch try await request.gate.findLinkedObject(link.target, &walk) {
        case .success(let found): return found.head
        case .failure(let error):
            request.contentLocation = walk.location ?? link.stored().location(from: permit.target.account)
            throw error.kind == .notFound ? OperationError(.conflict, "X-Symlink-Target does not exist") : error
        }
    }
}

/// The target of a new symlink.
struct LinkRequest {
    let target: ObjectName
    /// Whether the account was named. Otherwise it is always the one that the link is in.
    let namesAccount: Bool
    /// Set for a static link, which is bound to one content.
    let etag: [UInt8]?

    /// From `X-Symlink-Target`, `-Target-Account` and `-Target-Etag`.
    init(_ headers: some HeaderFields, own: ObjectName, constraints: Constraints) throws(OperationError) {
        target = try ObjectName.linkTarget(headers, account: own.account, constraints: constraints)
        namesAccount = headers.value(of: "x-symlink-target-account") != nil
        let given = headers.value(of: "x-symlink-target-etag").map { Preconditions.unquoted($0) } ?? []
        guard !given.contains(where: { ";\"\\".utf8.contains($0) }) else {
            throw OperationError(.invalid, "Bad X-Symlink-Target-Etag format")
        }
        etag = given.isEmpty ? nil : given
        guard target != own else { throw OperationError(.invalid, "Symlink cannot target itself") }
    }

    /// The copy of a link points into its new account, unless the link or `targetAccount` names one.
    init(copying link: ObjectKind.Link, into account: [UInt8], targetAccount: [UInt8]?) {
        let named = targetAccount.map { PercentEncoding.encoded($0) } ?? link.account
        target = ObjectKind.Link(path: link.path, account: named).target(from: account)
        namesAccount = named != nil
        etag = link.etag
    }

    /// - Parameters:
    ///   - size: of a static link's target.
    ///   - largeETag: of that target, if it is a large object.
    fileprivate func stored(size: Int64? = nil, largeETag: [UInt8]? = nil) -> ObjectKind.Link {
        ObjectKind.Link(
            path: PercentEncoding.encoded(target.container + [UInt8(ascii: "/")] + target.object),
            account: namesAccount ? PercentEncoding.encoded(target.account) : nil, etag: etag, size: size,
            largeETag: largeETag)
    }
}
