import Access
import HTTPServer
import NIOCore
import StorageWire

/// GET and HEAD of an object.
class SwiftObjectGet: ObjectGet {
    override func headers(of object: ObjectHead, _ view: ObjectView, timestamp: Timestamp) -> ResponseHeaders {
        swiftHeaders(of: object, view, timestamp: timestamp)
    }

    override func decline(_ status: HTTPStatus, _ headers: ResponseHeaders, size: UInt64?) {
        respond(status, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(Int(status.rawValue))))
        finish()
    }

    override func declinePart(_ headers: ResponseHeaders) {
        let text = head.method == .head ? "" : "The requested part number is not satisfiable"
        respond(.rangeNotSatisfiable, headers, body: ByteBuffer(string: text))
        finish()
    }

    override func add(partCount: Int, to headers: inout ResponseHeaders) { headers.append("X-Parts-Count", partCount) }
}

extension ObjectRequest {
    /// Headers that describe an object, whatever was asked of it.
    func swiftHeaders(of object: ObjectHead, _ view: ObjectView, timestamp: Timestamp) -> ResponseHeaders {
        var headers = headers(capacity: 640)
        view.contentType.withUnsafeBytes { headers.append("Content-Type", bytes: $0) }
        if view.isLarge {
            headers.append("Etag", bytes: Preconditions.quoted(view.etag))
            if object.isStaticManifest { headers.append("X-Manifest-Etag", bytes: ByteText.hex(object.etag)) }
        } else if !view.etag.isEmpty {
            headers.append("Etag", bytes: view.etag)
        }
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        headers.append("Accept-Ranges", "bytes")
        if object.deleteAt > 0 { headers.append("X-Delete-At", object.deleteAt) }
        guard let temporaryURL else {
            for item in object.headers where !S3Item.isOne(item.name) {
                headers.append(MetadataItem(name: item.name, value: item.value))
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
        headers.append(
            "Content-Disposition", bytes: temporaryURL.disposition(of: object.clientName, stored: disposition))
        headers.append("Expires", bytes: HTTPDate.text(Int(clamping: temporaryURL.expires)))
        return headers
    }
}
