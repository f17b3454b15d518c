import Proxy
import StorageWire

extension OutboundMessage {
    /// As libcurl would send it.
    var bytes: [UInt8] {
        func isNamed(_ field: ObjectHead.Header, _ name: String) -> Bool {
            String(decoding: field.name, as: UTF8.self).lowercased() == name
        }
        var sent = fields.filter { !isNamed($0, "content-length") }.map { (name: $0.name, value: $0.value) }
        if !fields.contains(where: { isNamed($0, "host") }) {
            sent.append((Array("Host".utf8), Array("store.invalid".utf8)))
        }
        return BucketCall.bytes(method, target, sent, body)
    }
}

extension OutboundReply {
    init(_ response: HTTPResponse) {
        let fields = response.headers.sorted { $0.key < $1.key }
        self.init(
            status: response.status,
            fields: fields.map { .init(name: Array($0.key.utf8), value: Array($0.value.utf8)) },
            body: response.body)
    }
}
