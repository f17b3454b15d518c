import Access
import HTTPServer
import NIOCore

extension GatewayRequest {
    /// The first stage. An anonymous request goes on, since an ACL may allow it.
    func authenticateCaller() {
        _ = identity
        proceed(after: .authenticate)
    }

    /// The identity that the request's token proves.
    func identityOfToken() -> Identity? {
        let now = gateway.now()
        func verify(_ header: KnownHeader) -> Identity?? {
            head.withFirst(header) { bytes in bytes.map { gateway.users.verify($0, now: now) } }
        }
        let own = (verify(.authToken) ?? verify(.storageToken)) ?? nil
        let identity = own ?? Gateway.tokenPair(of: head).flatMap { gateway.users.verify($0.text, now: now) }
        return identity.flatMap { isAllowed($0) ? $0 : nil }
    }

    /// Whether the access rules of a restricted credential allow the request. They never allow one that reaches
    /// beyond its path.
    func isAllowed(_ identity: Identity) -> Bool {
        guard let rules = identity.allowedRequests else { return true }
        let parameters = (try? QueryParameters(head)) ?? QueryParameters()
        let isAboutMore =
            head.method == .copy || head.contains(.copyFrom) || parameters.contains("bulk-delete")
            || parameters.contains("extract-archive") || parameters.contains("multipart-manifest")
        let path = PercentEncoding.decoded(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
        return !isAboutMore
            && rules.contains { $0.allows("object-store", method: head.methodBytes, path: path) }
    }
}
