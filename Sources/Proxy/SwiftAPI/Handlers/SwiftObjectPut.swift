import Access
import HTTPServer
import NIOCore
import StorageWire

/// PUT of an object.
final class SwiftObjectPut: ObjectPut {
    private var givenETag: [UInt8]?

    override func run() {
        guard let target = target() else { return }
        do throws(OperationError) {
            let length = try BodyLength(head, constraints: gateway.constraints)
            let metadata = try ObjectMetadata(
                put: head, object: target.object, now: loop.timestamps.datingTicks, constraints: gateway.constraints)
            if let etag = head.value(of: "etag"), !etag.isEmpty {
                givenETag = Preconditions.unquoted(etag).map(ASCII.lower)
            }
            if signedTime == nil, try Preconditions(head).requiresAbsence() {
                probe(target, length, metadata) { [self] in $0.flatMap { live($0) } == nil }
            } else {
                begin(target, length, metadata, condition: nil)
            }
        } catch {
            fail(error)
        }
    }

    override func accepts(_ etag: [UInt8]) -> Bool { givenETag.map { $0 == ByteText.hex(etag) } ?? true }

    override func contradicted() { fail(contradiction) }

    override func stored(_ timestamp: Timestamp, _ etag: [UInt8], _ size: Int64) {
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=UTF-8")
        headers.append("Etag", bytes: ByteText.hex(etag))
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        respond(.created, headers)
    }
}
