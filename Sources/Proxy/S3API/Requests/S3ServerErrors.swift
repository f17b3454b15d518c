package import HTTPServer
import NIOCore
package import Proxy
import S3Protocol

extension S3Error {
    /// The S3 error for a request that the HTTP server itself refuses. SDKs retry the first two.
    init(refusal status: HTTPStatus, reason: String) {
        self =
            switch status.rawValue {
            case 408: S3Error(.requestTimeout)
            case 503: S3Error(.slowDown, reason)
            default: S3Error(.badRequest, reason)
            }
    }
}

extension S3Entry {
    /// The response to a request that the HTTP server refuses after its head; `nil` unless it is an S3 request.
    package static func errorResponse(_ refusal: HTTPRequestError, head: RequestHead, _ gateway: Gateway)
        -> ErrorResponse?
    {
        guard Self.isMeant(by: head) || Self.isFormUpload(head) || isUnsignedRequest(head) else { return nil }
        let error = S3Error(refusal: refusal.status, reason: refusal.reason.description)
        let requestID = gateway.transactionID(extra: nil)
        var headers = ResponseHeaders()
        headers.append("X-Trans-Id", bytes: requestID)
        headers.append("x-amz-request-id", bytes: requestID)
        headers.append("Content-Type", "application/xml")
        if error.status == 503 { headers.append("Retry-After", 1) }
        let path = Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
        var response = ErrorResponse(headers: headers, body: error.document(resource: path, requestID: requestID))
        response.status = HTTPStatus(rawValue: UInt16(error.status))
        return response
    }

    private static func isUnsignedRequest(_ head: RequestHead) -> Bool {
        let first = head.pathAndQuery.dropFirst().prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        return !head.contains(.authToken) && !head.contains(.storageToken) && Self.mayName(head.pathAndQuery)
            && !S3Address.isPage(Array(first))
    }
}
