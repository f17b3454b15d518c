import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's website configuration. `S3WebsiteRead` serves the website.
enum S3Website {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let stored = try await permit.readHead().item(S3Item.website) else {
            throw S3Error(.noSuchWebsiteConfiguration)
        }
        return request.response(xml: ByteBuffer(bytes: stored))
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request, limit: 256 << 10).xml()
        _ = try WebsiteConfiguration(document)
        try await permit.setItem(S3Item.website, document.map { Array($0.written().readableBytesView) } ?? [])
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.website)
    }
}
