import Access
import HTTPServer
import Proxy
import StorageWire

/// PUT of an object.
enum SwiftObjectWrite {
    static func put(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let length = try BodyLength(request.head, constraints: request.constraints)
        let metadata = try ObjectMetadata(
            put: request.head, object: permit.key, now: request.timestamps.datingTicks, constraints: request.constraints
        )
        let condition = try condition(of: request, permit)
        try await condition?.probe()

        let writer = try await ObjectWriter(
            permit, metadata, length: length.bytes, condition: condition, filter: ExpectedETag(request.head),
            timestamp: request.swift.signedTime)
        let stored = try await writer.receiveBody()

        request.versionID = stored.version?.text
        return ProxyResponse(.created, headers(etag: ByteText.hex(stored.etag), stored.timestamp, request))
    }

    /// `If-None-Match: *` or `If-Match`. A write from a container sync has its time in place of a condition.
    static func condition(of request: ProxyRequest, _ permit: ObjectPermit) throws(OperationError) -> WriteCondition? {
        guard request.swift.signedTime == nil, case let given = Preconditions(request.head), given.hasTags
        else { return nil }
        _ = try given.requiresAbsence()
        return .ofHeaders(permit)
    }

    /// The headers of a response that reports a new object.
    ///
    /// - Parameter etag: as the header shows it.
    static func headers(etag: [UInt8], _ timestamp: Timestamp, _ request: ProxyRequest) -> ResponseHeaders {
        var headers = request.htmlHeaders()
        headers.append("Etag", bytes: etag)
        headers.append("Last-Modified", bytes: request.date(of: timestamp).header)
        headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
        return headers
    }
}

/// Refuses a body whose MD5 is not the one in the request's `ETag`.
final class ExpectedETag: BodyFilter {
    private let etag: [UInt8]

    init?(_ head: RequestHead) {
        guard let given = head.value(of: "etag"), !given.isEmpty else { return nil }
        etag = Preconditions.unquoted(given).map(ASCII.lower)
    }

    func check(md5: [UInt8]) throws {
        guard ByteText.hex(md5) == etag else { throw OperationError(.checksumMismatch) }
    }
}
