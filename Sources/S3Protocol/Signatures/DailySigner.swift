internal import Access

/// Verifies version 4 signatures of one secret, day and region without allocating memory. For one thread.
struct DailySigner {
    /// Of `20130524T000000Z`.
    static let timeLength = 16
    /// Where the time is in `inner`: after the key's block and the name of the algorithm.
    private static let time = 81..<97

    /// As `20130524`, and in seconds since 1970.
    private let day: [UInt8]
    private let midnight: Int64
    private let digest = RunningDigest(.sha256)
    /// The inputs of the HMAC's two digests. Time and hash change in the first; the second ends with its digest.
    private var inner: [UInt8]
    private var outer: [UInt8]

    /// - Parameter verified: an S3 signature that was made with `secret`.
    init?(_ verified: S3Signature, secret: [UInt8], keys: SigningKeys) {
        guard let scope = verified.scope, scope.service == .s3, scope.time.text.count == Self.timeLength else {
            return nil
        }
        day = Array(scope.time.day)
        midnight = scope.time.seconds - scope.time.seconds % 86_400
        let key = keys.key(secret: secret, day: scope.time.day, region: scope.region, service: scope.service)
        inner = key.inner + verified.stringToSign
        outer = key.outer + [UInt8](repeating: 0, count: DigestAlgorithm.sha256.length)
    }

    /// Whether `provided` is the signature of a canonical request that was signed at `date`.
    mutating func isRight(_ provided: UnsafeRawBufferPointer, of request: [UInt8], at date: UnsafeRawBufferPointer)
        -> Bool
    {
        let digest = digest
        return withUnsafeTemporaryAllocation(
            byteCount: DigestAlgorithm.sha256.length + SignedLine.signatureLength, alignment: 8
        ) {
            let code = UnsafeMutableRawBufferPointer(rebasing: $0[..<DigestAlgorithm.sha256.length])
            let digits = UnsafeMutableRawBufferPointer(rebasing: $0[DigestAlgorithm.sha256.length...])
            request.withUnsafeBytes { digest.digest(of: $0, into: code) }
            inner.withUnsafeMutableBytes { text in
                UnsafeMutableRawBufferPointer(rebasing: text[Self.time]).copyMemory(from: date)
                let hash = text[(text.count - SignedLine.signatureLength)...]
                ByteText.write(hex: UnsafeRawBufferPointer(code), to: UnsafeMutableRawBufferPointer(rebasing: hash))
                digest.digest(of: UnsafeRawBufferPointer(text), into: code)
            }
            outer.withUnsafeMutableBytes { text in
                UnsafeMutableRawBufferPointer(rebasing: text[(text.count - code.count)...])
                    .copyMemory(from: UnsafeRawBufferPointer(code))
                digest.digest(of: UnsafeRawBufferPointer(text), into: code)
            }
            ByteText.write(hex: UnsafeRawBufferPointer(code), to: digits)
            return equalInConstantTime(UnsafeRawBufferPointer(digits), provided)
        }
    }

    /// Converts `20130524T000000Z` to seconds since 1970; `nil` for another day or format.
    func seconds(_ text: UnsafeRawBufferPointer) -> Int64? {
        guard text.count == Self.time.count, text[8] == UInt8(ascii: "T"), text[15] == UInt8(ascii: "Z"),
            text.prefix(8).elementsEqual(day)
        else { return nil }
        func number(_ place: Int) -> Int64? {
            let (ten, one) = (text[place] &- 48, text[place + 1] &- 48)
            return ten < 10 && one < 10 ? Int64(ten) * 10 + Int64(one) : nil
        }
        guard let hour = number(9), let minute = number(11), let second = number(13), hour < 24, minute < 60,
            second < 60
        else { return nil }
        return midnight + hour * 3600 + minute * 60 + second
    }
}
