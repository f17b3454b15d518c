internal import Access

/// Signs requests to another S3 store with Signature Version 4.
///
/// libcurl can sign too, but 7.88 is not reliable with the headers that users' metadata can have, and 8.14 refuses to
/// keep a path as it is and gets some queries wrong.
package struct RequestSigner: Sendable {
    package typealias Header = (name: [UInt8], value: [UInt8])

    private static let unsignedPayload = Array("UNSIGNED-PAYLOAD".utf8)

    private let accessKey: [UInt8]
    private let secretKey: [UInt8]
    private let region: [UInt8]
    private let service: SigningService

    package init(accessKey: [UInt8], secretKey: [UInt8], region: String, service: SigningService = .s3) {
        self.accessKey = accessKey
        self.secretKey = secretKey
        self.region = Array(region.utf8)
        self.service = service
    }

    /// Returns the headers with `x-amz-date`, `x-amz-content-sha256` and `Authorization` added. All are signed.
    ///
    /// - Parameters:
    ///   - target: the percent-encoded path and query.
    ///   - headers: including `Host`, with no white space around their values.
    ///   - now: seconds since 1970.
    ///   - payloadHash: the body's SHA-256 in hexadecimal. Without it the payload is unsigned.
    package func sign(
        method: String, target: [UInt8], headers: [Header], now: Int64, payloadHash: [UInt8]? = nil
    ) -> [Header] {
        let payload = payloadHash ?? Self.unsignedPayload
        let time = SigningTime(seconds: now)
        let headers =
            headers + [(Array("x-amz-date".utf8), time.text), (Array("x-amz-content-sha256".utf8), payload)]
        let (names, signature) = self.signature(method, target, headers, payload: payload, at: time)
        let credential = Array("AWS4-HMAC-SHA256 Credential=".utf8) + join([accessKey, scope(at: time)], "/")
        let signed = Array("SignedHeaders=".utf8) + names
        let authorization = join([credential, signed, Array("Signature=".utf8) + signature], ", ")
        return headers + [(Array("Authorization".utf8), authorization)]
    }

    /// The query of a presigned URL, with which anyone can request the percent-encoded `path` for `lifetime` seconds.
    package func presignedQuery(
        method: String = "GET", host: String, path: String, parameters: [S3Parameter] = [], sessionToken: String?,
        lifetime: Int, now: Int64
    ) -> String {
        let time = SigningTime(seconds: now)
        var fields: [S3Parameter] = [
            ("X-Amz-Algorithm", Array("AWS4-HMAC-SHA256".utf8)),
            ("X-Amz-Credential", join([accessKey, scope(at: time)], "/")), ("X-Amz-Date", time.text),
            ("X-Amz-Expires", Array("\(lifetime)".utf8)),
        ]
        if let sessionToken { fields.append(("X-Amz-Security-Token", Array(sessionToken.utf8))) }
        let query = S3Escaping.query(fields + [("X-Amz-SignedHeaders", Array("host".utf8))] + parameters)
        let (_, signature) = self.signature(
            method, Array("\(path)?\(query)".utf8), [(Array("host".utf8), Array(host.utf8))],
            payload: Self.unsignedPayload, at: time)
        return query + "&X-Amz-Signature=" + String(decoding: signature, as: UTF8.self)
    }

    private func scope(at time: SigningTime) -> [UInt8] {
        join([Array(time.day), region, Array("\(service.rawValue)/aws4_request".utf8)], "/")
    }

    private func signature(
        _ method: String, _ target: [UInt8], _ headers: [Header], payload: [UInt8], at time: SigningTime
    ) -> (headerNames: [UInt8], hexadecimal: [UInt8]) {
        var request = Array(method.utf8).withUnsafeBytes { method in
            target.withUnsafeBytes { SignableRequest(method: method, target: $0) }
        }
        for header in headers {
            header.name.withUnsafeBytes { name in header.value.withUnsafeBytes { request.append(name: name, value: $0) }
            }
        }
        let names = Set(request.fields.map { request.bytes[$0.name] }).sorted { $0.lexicographicallyPrecedes($1) }
        let canonical = CanonicalRequest(
            request, QueryFields(request.bytes[request.query]), signedHeaders: names, payload: payload[...])
        let digest = ByteText.hex(DigestAlgorithm.sha256.digest(of: canonical.text))
        let text = join([Array("AWS4-HMAC-SHA256".utf8), time.text, scope(at: time), digest], "\n")
        let signature = SigningKey(secret: secretKey, day: time.day, region: region, service: service).code(text)
        return (join(names.map { Array($0) }, ";"), ByteText.hex(signature))
    }

    private func join(_ parts: [[UInt8]], _ separator: String) -> [UInt8] {
        Array(parts.joined(separator: separator.utf8))
    }
}
