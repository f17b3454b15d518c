@testable import S3Protocol

/// A request as tests write it down: `GET /path`, then a line for each header.
struct RequestText {
    var request: SignableRequest
    /// What a line `bucket: name` says.
    var bucketOfHost: [UInt8]?

    init(_ text: some StringProtocol) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: true)
        let first = lines[0].split(separator: " ", maxSplits: 1)
        request = Self.bytes(first[0]) { method in
            Self.bytes(first[1]) { SignableRequest(method: method, target: $0) }
        }
        for line in lines.dropFirst() {
            let colon = line.firstIndex(of: ":")!
            let value = line[colon...].dropFirst().trimmingBlanks
            if line[..<colon] == "bucket" {
                bucketOfHost = Array(value.utf8)
            } else {
                append(String(line[..<colon]), String(value))
            }
        }
    }

    mutating func append(_ name: String, _ value: String) {
        Self.bytes(name) { name in Self.bytes(value) { request.append(name: name, value: $0) } }
    }

    func signature(now: UInt64) throws(S3Error) -> S3Signature? {
        try S3Signature(request, bucketOfHost: bucketOfHost, now: now)
    }

    /// What a known line makes of the request; `nil` also when the request has another one.
    func payload(by line: SignedLine, now: UInt64) -> PayloadPromise? {
        guard let authorization = request.first("authorization"), authorization.starts(with: line.text) else {
            return nil
        }
        let provided = authorization.dropFirst(line.text.count)
        return request.bytes.withUnsafeBytes { bytes in
            func part(_ range: Range<Int>) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: bytes[range]) }
            return line.payload(
                method: part(request.method), path: part(request.path.lowerBound..<request.query.upperBound),
                provided: part(provided.startIndex..<provided.endIndex), now: now,
                fields: { body in for field in request.fields { body(part(field.name), part(field.value)) } })
        }
    }

    func isSigned(with secret: [UInt8], now: UInt64, _ keys: SigningKeys) -> Bool {
        do throws(S3Error) {
            guard let signature = try signature(now: now) else { return false }
            try signature.verify(secret: secret, keys: keys)
            return true
        } catch {
            return false
        }
    }

    private static func bytes<Result>(_ text: some StringProtocol, _ body: (UnsafeRawBufferPointer) -> Result) -> Result
    {
        Array(text.utf8).withUnsafeBytes(body)
    }
}

extension StringProtocol {
    fileprivate var trimmingBlanks: SubSequence {
        let end = lastIndex { $0 != " " }.map { index(after: $0) } ?? startIndex
        return self[..<end].drop { $0 == " " }
    }
}
