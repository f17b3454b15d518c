package import HTTPServer
import NIOCore
package import Proxy

/// Recognizes and starts the requests of IAM and STS.
package enum IAMEntry {
    /// Whether a request is signed for one of them. Their clients send all requests to the root.
    package static func isMeant(by head: RequestHead) -> Bool {
        guard head.method == .post, head.withPathAndQuery({ $0.equals("/") }) else { return false }
        return head.withFirst(.authorization) { value in
            let text = value.map { String(decoding: $0, as: UTF8.self) } ?? ""
            return text.contains("/iam/aws4_request") || text.contains("/sts/aws4_request")
        }
    }

    /// Whether it is a request for STS without a signature: a form, or the same fields in the query.
    package static func isUnsigned(_ head: RequestHead) -> Bool {
        guard head.method == .post, !head.contains(.authorization) else { return false }
        if head.withPathAndQuery({ $0.equals("/") }) {
            return head.first(.contentType)?.hasPrefixIgnoringCase("application/x-www-form-urlencoded") ?? false
        }
        guard head.pathAndQuery.starts(with: "/?".utf8), let query = try? QueryParameters(head) else { return false }
        return query.value(of: "Action")?.elementsEqual(STSRoute.webIdentityAction.utf8) ?? false
    }

    package static func accept(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, _ gateway: Gateway)
        -> ProxyRequest
    {
        // The signature covers the body, so the requester is known only later.
        let request = ProxyRequest(
            head, exchange, from: .anonymous, call: IAMCall(), transactionID: gateway.transactionID(extra: nil),
            gateway: gateway, loop: loop)
        request.start()
        return request
    }
}
