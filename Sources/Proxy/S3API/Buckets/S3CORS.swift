import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's CORS configuration, and preflight requests. `S3Call` adds the CORS headers of all other responses.
enum S3CORS {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let stored = try await permit.readHead().item(S3Item.cors) else {
            throw S3Error(.noSuchCORSConfiguration)
        }
        return request.response(xml: ByteBuffer(bytes: stored))
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let document = try await S3Document(of: request, limit: 64 << 10).xml() else {
            throw S3Error(.missingRequestBodyError)
        }
        _ = try CORSRules(document)
        try await permit.setItem(S3Item.cors, Array(document.written().readableBytesView))
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.cors)
    }

    static func preflight(_ request: ProxyRequest, _ permit: PendingPermit) async throws -> ProxyResponse {
        try preflight(request, in: permit.bucket)
    }

    /// In MinIO's place, a web page can also list and create buckets, and learn that one is missing.
    static func preflightWithoutBucket(_ request: ProxyRequest, after error: S3Error) -> ProxyResponse? {
        guard request.head.method == .options, error.code == .noSuchBucket || error.code == .methodNotAllowed,
            !request.s3.isWebsite, request.standardDialect.isMinIO
        else { return nil }
        return try? preflight(request, in: nil)
    }

    /// The bucket's own rules, or else those of the setting.
    static func rules(of bucket: ContainerFacts?, _ request: ProxyRequest) -> CORSRules? {
        let isMinIO = (bucket?.dialect ?? request.standardDialect).isMinIO
        return bucket?.corsRules ?? (isMinIO ? request.settings?.minioCORSRules : request.settings?.corsRules)
    }

    private static func preflight(_ request: ProxyRequest, in bucket: ContainerFacts?) throws -> ProxyResponse {
        let head = request.head
        guard let origin = head.value(of: "origin"), let method = head.value(of: "access-control-request-method") else {
            throw S3Error(.badRequest, "Insufficient information. Origin request header needed.")
        }
        let names = (head.value(of: "access-control-request-headers") ?? []).split(separator: UInt8(ascii: ","))
        let allowed = rules(of: bucket, request)?.answer(
            origin: origin, method: method, headers: names.map { Array($0.trimmed) }, isPreflight: true)
        guard let allowed else { throw S3Error(.accessForbidden, "CORSResponse: This CORS request is not allowed.") }
        var headers = request.headers()
        for (name, value) in allowed { headers.append(MetadataItem(name: Array(name.utf8), value: value)) }
        return ProxyResponse(bucket?.dialect == .amazon ? .ok : .noContent, headers)
    }
}
