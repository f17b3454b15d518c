import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// A line of an access log.
///
/// Source: Amazon S3 User Guide, "Amazon S3 server access log format".
extension GatewayRequest {
    /// Notes the request where the owner of its bucket wants that. To be called before the answer is over: then the connection may be gone.
    ///
    /// - Parameter bytes: of the answer's body.
    func noteAccess(status: UInt16, bytes: Int64) {
        guard let facts, let logging = facts.logging else { return }
        let now = Int64(clamping: gateway.now())
        let key = AccessLog.Key(
            account: facts.head.account, bucket: facts.head.container, logging: logging,
            day: logging.format == .eventTime ? now / 86_400 : nil)
        gateway.accessLog.add(accessRecord(facts, status, bytes, now), to: key, now: loop.eventLoop.now)
    }

    private func accessRecord(_ facts: ContainerFacts, _ status: UInt16, _ bytes: Int64, _ now: Int64) -> [UInt8] {
        let details = call.accessDetails
        // Whoever reads the log must not get at what a signed URL opens.
        let target = details.hidesQuery ? head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") } : head.pathAndQuery
        let elapsed = (loop.eventLoop.now - began).nanoseconds / 1_000_000
        var object: [UInt8]?
        if case .object(_, _, let name) = endpoint { object = PercentEncoding.encoded(name) }
        let fields: [[UInt8]?] = [
            facts.head.account, facts.head.container, Self.accessTime(now),
            exchange.remoteAddress?.ipAddress.map { Array($0.utf8) }, call.principal ?? identity?.user,
            transactionID, Array(accessOperation(details.subresource).utf8), object,
            Self.quoted(head.methodBytes + [32] + target + Array(" HTTP/1.\(head.minorVersion)".utf8)),
            Array("\(status)".utf8), details.errorCode.map { Array($0.utf8) },
            bytes > 0 ? Array("\(bytes)".utf8) : nil,
            objectSize.map { Array("\($0)".utf8) }, Array("\(elapsed)".utf8), nil,
            head.value(of: "referer").map { Self.quoted($0) }, head.value(of: "user-agent").map { Self.quoted($0) },
            versionID, nil, details.signatureVersion.map { Array($0.utf8) }, nil,
            details.authenticationType.map { Array($0.utf8) }, head.host, nil, nil, nil,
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
    private func accessOperation(_ part: String?) -> String {
        let method = String(decoding: head.methodBytes, as: UTF8.self)
        let isObject = if case .object = endpoint { true } else { false }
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
