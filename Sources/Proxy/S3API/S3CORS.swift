import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension GatewayRequest {
    /// Lets a browser show the answer to a page of another site, where the bucket's rules allow that.
    func addS3CORS(to headers: inout ResponseHeaders) {
        guard head.contains(.origin), head.method != .options, let origin = head.value(of: "origin"),
            let rules = (facts ?? s3.refusedBucket)?.corsRules
        else { return }
        let method = head.value(of: "access-control-request-method") ?? Array(head.methodBytes)
        for (name, value) in rules.answer(origin: origin, method: method, isPreflight: false) ?? [] {
            headers.append(MetadataItem(name: Array(name.utf8), value: value))
        }
    }

    /// Refuses a request whose bucket has not been looked up yet. A web page can read the error, and so renew an
    /// expired URL, only if the response has the bucket's CORS headers.
    func failWithCORS(_ error: S3Error) {
        guard head.contains(.origin), let bucket = s3.address.bucket else { return fail(error) }
        exchange.pauseBody()
        findBucket(bucket) { [self] result in
            s3.refusedBucket = try? result.get()
            fail(error)
        }
    }
}

/// GetBucketCors.
final class S3CORSGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let stored = bucket.item(S3Item.cors) else { return fail(S3Error(.noSuchCORSConfiguration)) }
            respond(ByteBuffer(bytes: stored))
        }
    }
}

/// PutBucketCors.
final class S3CORSPut: S3DocumentRequest {
    private static let longest = 64 << 10

    override var longestBody: Int { Self.longest }

    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let document else { throw S3Error(.missingRequestBodyError) }
        _ = try CORSRules(document)
        change(S3Item.cors, Array(document.written().readableBytesView)) { [self] in respond(.ok, headers()) }
    }
}

/// DeleteBucketCors.
final class S3CORSDelete: GatewayRequest {
    override func run() { change(S3Item.cors, []) { [self] in respond(.noContent, headers()) } }
}

/// What a browser asks before a page of another site may do something.
final class S3Preflight: GatewayRequest {
    override func run() {
        guard let origin = head.value(of: "origin"), let method = head.value(of: "access-control-request-method") else {
            return fail(S3Error(.badRequest, "Insufficient information. Origin request header needed."))
        }
        let wanted = (head.value(of: "access-control-request-headers") ?? []).split(separator: UInt8(ascii: ",")).map {
            Array($0.trimmed)
        }
        let answer = facts?.corsRules?.answer(origin: origin, method: method, headers: wanted, isPreflight: true)
        guard let answer else {
            return fail(S3Error(.accessForbidden, "CORSResponse: This CORS request is not allowed."))
        }
        var headers = headers()
        for (name, value) in answer { headers.append(MetadataItem(name: Array(name.utf8), value: value)) }
        respond(.ok, headers)
    }
}
