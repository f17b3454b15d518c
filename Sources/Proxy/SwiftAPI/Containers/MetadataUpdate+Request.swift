import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// What PUT and POST of accounts and containers have in common.
extension MetadataUpdate {
    /// The changes as replicas take them: an empty value removes an item.
    var stored: [ObjectHead.Header] { changes.map { ObjectHead.Header(name: $0.name, value: $0.value ?? []) } }

    static func response(to request: ProxyRequest, isNew: Bool) -> ProxyResponse {
        let headers = request.htmlHeaders()
        guard request.head.method == .put else { return ProxyResponse(.noContent, headers) }
        let body = ByteBuffer(bytes: isNew ? [] : SwiftErrorBody.html(202))
        return ProxyResponse(isNew ? .created : .accepted, headers, body: body)
    }
}

extension MetadataUpdate.Rights {
    init(of request: ProxyRequest, isOwner: Bool) {
        self.init(isOwner: isOwner, isResellerAdmin: request.identity?.isResellerAdmin ?? false)
    }
}
