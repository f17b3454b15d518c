import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// A line of an access log.
///
/// Source: Amazon S3 User Guide, "Amazon S3 server access log format".
enum AccessRecord {
    static func line(
        of request: ProxyRequest, in bucket: ContainerFacts, status: UInt16, bytes: Int64, now: Int64
    ) -> [UInt8] {
        let (head, signature) = (request.head, request.requester.signature)
        let details = request.call.accessDetails(of: request)
        // Readers of the log must not get access through a presigned URL.
        let target = details.hidesQuery ? request.path : Array(head.pathAndQuery)
        let elapsed = (request.loop.eventLoop.now - request.began).nanoseconds / 1_000_000
        let requestLine: [UInt8] = Array(head.methodBytes) + [32] + target + Array(" HTTP/1.\(head.minorVersion)".utf8)
        func field(_ value: (some CustomStringConvertible)?) -> [UInt8]? { value.map { Array($0.description.utf8) } }
        let fields: [[UInt8]?] = [
            bucket.head.account, bucket.head.container, accessTime(now),
            field(request.exchange.remoteAddress?.ipAddress), request.requester.name, request.transactionID,
            field(operation(of: request, details.subresource)),
            request.endpoint.object.map { PercentEncoding.encoded($0) },
            quoted(requestLine), field(status),
            field(details.errorCode), field(bytes > 0 ? bytes : nil), field(request.objectSize), field(elapsed), nil,
            head.value(of: "referer").map { quoted($0) }, head.value(of: "user-agent").map { quoted($0) },
            request.versionID, nil, field(signature.map { $0.isVersion4 ? "SigV4" : "SigV2" }), nil,
            field(signature.map { $0.isPresigned ? "QueryString" : "AuthHeader" }), head.host, nil, nil, nil,
        ]
        return Array(fields.map { $0.flatMap { $0.isEmpty ? nil : $0 } ?? [UInt8(ascii: "-")] }.joined(separator: [32]))
            + [UInt8(ascii: "\n")]
    }

    /// `[06/Feb/2019:00:00:38 +0000]`
    private static func accessTime(_ seconds: Int64) -> [UInt8] {
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let date = CivilDate(epochSeconds: seconds)
        func two(_ number: Int) -> String { (number < 10 ? "0" : "") + "\(number)" }
        let day = "\(two(date.day))/\(months[date.month - 1])/\(date.year)"
        return Array("[\(day):\(two(date.hour)):\(two(date.minute)):\(two(date.second)) +0000]".utf8)
    }

    /// What clients say must not end the field or the line.
    private static func quoted(_ text: some Sequence<UInt8>) -> [UInt8] {
        let quote = UInt8(ascii: "\"")
        return [quote]
            + text.flatMap { $0 < 32 || $0 == quote || $0 == 127 ? PercentEncoding.encoded([$0]) : [$0] } + [quote]
    }

    /// `REST.GET.OBJECT`
    private static func operation(of request: ProxyRequest, _ part: String?) -> String {
        let head = request.head
        let method = String(decoding: head.methodBytes, as: UTF8.self)
        let isObject = request.endpoint.object != nil
        if isObject, head.method == .put, part == nil, head.first("x-amz-copy-source") != nil {
            return "REST.COPY.OBJECT"
        }
        let subject =
            switch part {
            case nil: isObject ? "OBJECT" : "BUCKET"
            case "uploadId": head.method == .put ? "PART" : "UPLOAD"
            case "delete": "MULTI_OBJECT_DELETE"
            case "versions": "BUCKETVERSIONS"
            case let part?: part.uppercased()
            }
        return "REST.\(method).\(subject)"
    }
}
