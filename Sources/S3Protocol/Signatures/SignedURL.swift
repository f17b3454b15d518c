import Access
private import Glibc

/// The query of a presigned URL, with the places of the two values that differ between the URLs of one signer.
package struct PresignedQuery {
    fileprivate let path: UnsafeRawBufferPointer
    fileprivate let bytes: UnsafeRawBufferPointer
    fileprivate let date: Range<Int>
    fileprivate let signature: Range<Int>

    /// - Parameter target: path and query. It must outlive this value.
    package init?(target: UnsafeRawBufferPointer) {
        guard let start = target.baseAddress, let mark = memchr(start, Int32(UInt8(ascii: "?")), target.count) else {
            return nil
        }
        path = UnsafeRawBufferPointer(start: start, count: UnsafeRawPointer(mark) - start)
        bytes = UnsafeRawBufferPointer(rebasing: target[(path.count + 1)...])
        guard let date = Self.value(after: "X-Amz-Date=", length: DailySigner.timeLength, in: bytes),
            let signature = Self.value(after: "X-Amz-Signature=", length: SignedLine.signatureLength, in: bytes),
            date.upperBound <= signature.lowerBound
        else { return nil }
        (self.date, self.signature) = (date, signature)
    }

    /// What precedes the date. It holds the credential, and so makes a good key for a cache.
    package var lead: UnsafeRawBufferPointer { self[0..<date.lowerBound] }

    fileprivate var mayBeOnlySignature: Bool {
        bytes.indices.allSatisfy { index in
            guard index == 0 || bytes[index - 1] == UInt8(ascii: "&") else { return true }
            return bytes[index] == UInt8(ascii: "X") || self[index..<bytes.count].starts(with: "x-id=")
        }
    }

    fileprivate subscript(range: Range<Int>) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: bytes[range])
    }

    /// The place of the value of the first parameter that begins with `name`.
    fileprivate static func value(after name: StaticString, length: Int, in query: UnsafeRawBufferPointer) -> Range<
        Int
    >? {
        guard let base = query.baseAddress else { return nil }
        var start = 0
        while start + name.utf8CodeUnitCount + length <= query.count {
            if memcmp(base + start, name.utf8Start, name.utf8CodeUnitCount) == 0 {
                return start + name.utf8CodeUnitCount..<start + name.utf8CodeUnitCount + length
            }
            guard let next = memchr(base + start, Int32(UInt8(ascii: "&")), query.count - start) else { break }
            start = UnsafeRawPointer(next) - base + 1
        }
        return nil
    }
}

/// What the presigned URLs of one access key, day and lifetime have in common: all of the query but time and signature.
///
/// It is parsed once, and further URLs cost only their digests. It covers only queries that hold nothing but a
/// signature of the `Host` header, and accepts nothing that `S3Signature` would refuse. For one thread.
package final class SignedURL {
    private static let parameters = Set(
        [
            "X-Amz-Algorithm", "X-Amz-Content-Sha256", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires",
            "X-Amz-Signature", "X-Amz-SignedHeaders", "x-id",
        ].map { Array($0.utf8) })
    private static let ending = Array("\n\nhost\nUNSIGNED-PAYLOAD".utf8)

    private let query: [UInt8]
    private let date: Range<Int>
    private let signature: Range<Int>
    private let lifetime: Int64
    /// The part of the canonical request between the path and the value of `Host`, and where the date is in it.
    private let middle: [UInt8]
    private let middleDate: Range<Int>
    private var signer: DailySigner
    private var request: [UInt8] = []

    /// - Parameters:
    ///   - verified: the signature of a request with this query.
    ///   - secret: that it was verified with.
    package init?(_ query: PresignedQuery, _ verified: S3Signature, secret: [UInt8], keys: SigningKeys) {
        // Requests that cannot be covered come here each time, so the checks without allocations are first.
        guard verified.isPresigned, verified.receivedStringToSign == nil, let canonical = verified.canonicalRequest,
            canonical.suffix(Self.ending.count).elementsEqual(Self.ending), query.mayBeOnlySignature
        else { return nil }
        let text = Array(query.bytes)
        let fields = QueryFields(text[...])
        let names = Set(fields.fields.map { Array($0.name) })
        func place(_ name: StaticString) -> Range<Int>? {
            fields.fields.first { $0.name.elementsEqual(name) }?.value?.indices
        }
        guard names.count == fields.fields.count,
            names.isSubset(of: Self.parameters), fields.fields.allSatisfy({ $0.value?.isEmpty == false }),
            place("X-Amz-Date") == query.date, place("X-Amz-Signature") == query.signature,
            fields.first("X-Amz-SignedHeaders")?.elementsEqual("host") == true,
            let lifetime = fields.first("X-Amz-Expires").flatMap({ Int64(String(decoding: $0, as: UTF8.self)) }),
            let line = canonical[...].parts(separatedBy: 10).dropFirst(2).first,
            let lineDate = line.withUnsafeBytes({
                PresignedQuery.value(after: "X-Amz-Date=", length: DailySigner.timeLength, in: $0)
            }),
            let signer = DailySigner(verified, secret: secret, keys: keys)
        else { return nil }
        (self.query, date, signature) = (text, query.date, query.signature)
        middle = [10] + Array(line) + Array("\nhost:".utf8)
        middleDate = lineDate.lowerBound + 1..<lineDate.upperBound + 1
        self.lifetime = lifetime
        self.signer = signer
    }

    /// Whether a query differs from this one in its date and signature at most.
    package func matches(_ other: PresignedQuery) -> Bool {
        guard other.bytes.count == query.count, other.date == date, other.signature == signature else { return false }
        return query.withUnsafeBytes { own in
            guard let own = own.baseAddress, let given = other.bytes.baseAddress else { return false }
            func isSame(_ start: Int, _ end: Int) -> Bool { memcmp(own + start, given + start, end - start) == 0 }
            return isSame(0, date.lowerBound) && isSame(date.upperBound, signature.lowerBound)
                && isSame(signature.upperBound, query.count)
        }
    }

    /// When a request with a valid signature was signed; `nil` where `S3Signature` has to decide.
    ///
    /// - Parameters:
    ///   - now: seconds since 1970, like the result.
    ///   - fields: calls its argument with the name and value of each header. The bytes stay until this returns.
    package func signingTime(
        method: UnsafeRawBufferPointer, _ given: PresignedQuery, now: UInt64,
        fields: ((_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void) -> Void
    ) -> Int64? {
        let now = Int64(clamping: now)
        guard matches(given), let time = signer.seconds(given[date]), time - now <= SigningTime.allowedSkew,
            now < time + lifetime, let host = Self.host(among: fields)
        else { return nil }
        request.removeAll(keepingCapacity: true)
        request.append(contentsOf: method)
        request.append(10)
        if SignedLine.isPlain(path: given.path) {
            request.append(contentsOf: given.path)
        } else {
            PercentEncoding.append(normalized: Array(given.path)[...], isPath: true, to: &request)
        }
        let dateOffset = request.count + middleDate.lowerBound
        request.append(contentsOf: middle)
        request.withUnsafeMutableBytes {
            UnsafeMutableRawBufferPointer(rebasing: $0[dateOffset...]).copyMemory(from: given[date])
        }
        request.append(contentsOf: host)
        request.append(contentsOf: Self.ending)
        return signer.isRight(given[signature], of: request, at: given[date]) ? time : nil
    }

    /// The only `Host` header, if no other header bears on the signature.
    private static func host(
        among fields: ((UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void) -> Void
    ) -> UnsafeRawBufferPointer? {
        var host: UnsafeRawBufferPointer?
        var isUsual = true
        fields { name, value in
            if SignedLine.isSame(name[...], "host") {
                isUsual = isUsual && host == nil && SignedLine.isPlain(value: value)
                host = value
            } else if SignedLine.isSame(name.prefix(6), "x-amz-") || SignedLine.isSame(name[...], "authorization") {
                isUsual = false
            }
        }
        return isUsual ? host : nil
    }
}
