package import HTTPServer
package import NIOCore

/// What a handler returns. Its headers begin with those of `ProxyRequest.headers`.
package struct ProxyResponse {
    var status: HTTPStatus
    package var headers: ResponseHeaders
    var body: ByteBuffer?

    package init(_ status: HTTPStatus, _ headers: ResponseHeaders, body: ByteBuffer? = nil) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}

extension ResponseHeaders {
    package mutating func append(_ item: MetadataItem) {
        item.name.withUnsafeBytes { name in
            item.value.withUnsafeBytes { value in _ = append(name: name, value: value) }
        }
    }

    package mutating func append(_ name: StaticString, bytes: [UInt8]) {
        bytes.withUnsafeBytes { append(name, bytes: $0) }
    }
}
