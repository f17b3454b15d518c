import HTTPClient
package import StorageWire

/// An event loop that carries its outbound HTTP requests itself, as that of a simulation does.
package protocol OutboundNetwork {
    /// - Parameter then: gets `nil` if the connection has failed.
    func send(_ request: OutboundMessage, then: @escaping (OutboundReply?) -> Void)
}

package struct OutboundMessage {
    package var method: String
    /// Percent-encoded, with the query.
    package var target: [UInt8]
    package var fields: [ObjectHead.Header]
    package var body: [UInt8]
}

package struct OutboundReply {
    var status: Int
    var fields: [ObjectHead.Header]
    var body: [UInt8]

    package init(status: Int, fields: [ObjectHead.Header], body: [UInt8]) {
        self.status = status
        self.fields = fields
        self.body = body
    }
}

extension OutboundNetwork {
    /// - Parameter body: `nil` if it has broken off.
    func send(_ request: HTTPClientRequest, _ body: [UInt8]?, completion: @escaping HTTPDispatcher.Completion) {
        let broken = HTTPClientError(.unreachable, "the connection has failed")
        guard let body else { return completion(.failure(broken)) }
        let fields = request.headers.map { ObjectHead.Header(name: $0.name, value: $0.value) }
        let target = request.url.path + (request.url.query.map { "?\($0)" } ?? "")
        send(OutboundMessage(method: request.method, target: Array(target.utf8), fields: fields, body: body)) { reply in
            guard let reply else { return completion(.failure(broken)) }
            let headers = reply.fields.map { HTTPField(name: $0.name, value: $0.value) }
            completion(.success(HTTPClientResponse(status: reply.status, headers: headers, body: reply.body)))
        }
    }
}
