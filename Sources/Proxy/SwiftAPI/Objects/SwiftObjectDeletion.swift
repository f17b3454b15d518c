import HTTPServer
import Proxy
import StorageWire

/// DELETE of an object.
enum SwiftObjectDeletion {
    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let expiry = try expectedExpiry(in: request.head)
        let outcome = await request.wait {
            ObjectRemoval.run(permit.loop, permit.target, ifDeleteAt: expiry, completion: $0)
        }
        return try response(to: request, for: outcome)
    }

    /// The value of `X-If-Delete-At`.
    static func expectedExpiry(in head: RequestHead) throws(OperationError) -> Int64? {
        guard let text = head.value(of: "x-if-delete-at") else { return nil }
        guard let time = text.signedDecimal else { throw OperationError(.invalid, "Bad X-If-Delete-At header value") }
        return time
    }

    /// Throws unless something was deleted.
    static func response(to request: ProxyRequest, for outcome: ObjectRemoval.Outcome) throws -> ProxyResponse {
        switch outcome {
        case .removed(let timestamp, let version):
            request.versionID = version?.text ?? request.versionID
            var headers = request.htmlHeaders()
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            return ProxyResponse(.noContent, headers)
        case .missing(let version):
            request.versionID = version?.text ?? request.versionID
            throw OperationError(.notFound)
        case .conditionFailed: throw OperationError(.preconditionFailed)
        case .refused(let error): throw error
        case .unavailable(let failure): throw failure
        }
    }
}
