import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// GET and HEAD of an object.
enum SwiftObjectRead {
    static func get(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard let object = try await permit.open(options(of: request)) else { throw missing(request) }
        return try await respond(with: object)
    }

    static func options(of request: ProxyRequest) -> ReadOptions {
        var options = request.swift.readOptions(ReadOptions(of: request))
        options.isSubjectOfResponse = true
        return options
    }

    /// The error if there is no object.
    static func missing(_ request: ProxyRequest) -> OperationError { Preconditions(request.head).missingError }

    /// Responds as far as the request's conditions and range allow.
    static func respond(with object: OpenObject) async throws -> ProxyResponse {
        let selection = object.select()
        let contentType =
            if case .content(let content) = selection { content.contentType } else { ArraySlice<UInt8>?.none }
        var headers = headers(
            of: object.head, object.view, modified: object.modified, contentType: contentType, object.request)
        switch selection {
        case .notModified: return ProxyResponse(.notModified, headers)
        case .preconditionFailed:
            return ProxyResponse(.preconditionFailed, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(412)))
        case .content, .noSuchPart, .unsatisfiableRange: break
        }
        if let count = object.view.part?.count, count > 0 { headers.append("X-Parts-Count", count) }
        if case .content(let content) = selection { return try await object.send(content, headers) }
        headers.append("Content-Range", bytes: RangeHeader.unsatisfiedContentRange(size: object.view.size ?? 0))
        guard case .noSuchPart = selection else {
            return ProxyResponse(.rangeNotSatisfiable, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(416)))
        }
        let text = object.request.head.method == .head ? "" : "The requested part number is not satisfiable"
        return ProxyResponse(.rangeNotSatisfiable, headers, body: ByteBuffer(string: text))
    }

    /// The headers that describe an object, whatever was asked of it.
    ///
    /// - Parameter contentType: of the response, if that is not the object's.
    static func headers(
        of object: ObjectHead, _ view: ObjectView, modified: Timestamp, contentType: ArraySlice<UInt8>? = nil,
        _ request: ProxyRequest
    ) -> ResponseHeaders {
        var headers = request.headers(capacity: 640)
        (contentType ?? view.contentType).withUnsafeBytes { headers.append("Content-Type", bytes: $0) }
        if view.isLarge {
            headers.append("Etag", bytes: Preconditions.quoted(view.etag))
            if object.isStaticManifest { headers.append("X-Manifest-Etag", bytes: ByteText.hex(object.etag)) }
        } else if !view.etag.isEmpty {
            headers.append("Etag", bytes: view.etag)
        }
        headers.append("Last-Modified", bytes: request.date(of: modified).header)
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(modified.ticks))
        headers.append("Accept-Ranges", "bytes")
        if object.deleteAt > 0 { headers.append("X-Delete-At", object.deleteAt) }
        guard let url = request.swift.temporaryURL else {
            for item in object.headers where !S3Item.isOne(item.name) {
                var target = item.name == ObjectMetadata.linkTarget ? object.meantLink?.path : nil
                if item.name == ObjectMetadata.manifest { target = object.shownDynamicManifest }
                headers.append(MetadataItem(name: item.name, value: target ?? item.value))
            }
            return headers
        }
        var disposition: [UInt8]?
        for item in object.headers
        where !TemporaryURL.hides(item.name) && !item.name.equals("Expires") && !S3Item.isOne(item.name) {
            if item.name.equals("Content-Disposition") {
                disposition = item.value
            } else {
                headers.append(MetadataItem(name: item.name, value: item.value))
            }
        }
        headers.append("Content-Disposition", bytes: url.disposition(of: object.clientName, stored: disposition))
        headers.append("Expires", bytes: HTTPDate.text(Int(clamping: url.expires)))
        return headers
    }
}
