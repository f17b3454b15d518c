private import Synchronization

/// What requests are for that are signed alike.
package enum SigningService: String, Sendable {
    case s3
    /// Users, their keys and policies.
    case iam
    /// Keys that are good for a while.
    case sts
}

/// HMAC-SHA256 (RFC 2104) whose key is one for a day, region and service (signature version 4).
struct SigningKey: Sendable {
    private static let blockLength = 64
    /// The key's block, as the inner and the outer digest begin with it.
    let inner: [UInt8]
    let outer: [UInt8]

    init(_ key: [UInt8]) {
        var block = key.count > Self.blockLength ? DigestAlgorithm.sha256.digest(of: key) : key
        block.append(contentsOf: repeatElement(0, count: Self.blockLength - block.count))
        inner = block.map { $0 ^ 0x36 }
        outer = block.map { $0 ^ 0x5C }
    }

    /// The key that a secret gives for one day, region and service.
    init(secret: [UInt8], day: some Sequence<UInt8>, region: [UInt8], service: SigningService = .s3) {
        let daily = SigningKey(Array("AWS4".utf8) + secret).code(Array(day))
        let regional = SigningKey(daily).code(region)
        let served = SigningKey(regional).code(Array(service.rawValue.utf8))
        self.init(SigningKey(served).code(Array("aws4_request".utf8)))
    }

    /// 32 bytes.
    func code(_ message: [UInt8]) -> [UInt8] {
        let length = Self.blockLength + max(message.count, DigestAlgorithm.sha256.length)
        return withUnsafeTemporaryAllocation(byteCount: length, alignment: 8) { text in
            func digest(_ block: [UInt8], _ rest: [UInt8]) -> [UInt8] {
                text.copyBytes(from: block)
                UnsafeMutableRawBufferPointer(rebasing: text[Self.blockLength...]).copyBytes(from: rest)
                return DigestAlgorithm.sha256.digest(
                    of: UnsafeRawBufferPointer(rebasing: text[..<(Self.blockLength + rest.count)]))
            }
            return digest(outer, digest(inner, message))
        }
    }
}

/// The signing keys that were asked for lately. With one at hand a request takes two short digests instead of ten.
///
/// Several event loops may share it. It keeps one key for each of its places, and a new one takes the place of the old.
package final class SigningKeys: Sendable {
    private struct Entry {
        var secret: [UInt8]
        var day: [UInt8]
        var region: [UInt8]
        var service: SigningService
        var key: SigningKey
    }

    private let entries: Mutex<[Entry?]>

    /// - Parameter places: how many keys it keeps at most.
    package init(places: Int = 1024) {
        precondition(places > 0, "A cache needs a place")
        entries = Mutex([Entry?](repeating: nil, count: places))
    }

    func key(
        secret: [UInt8], day: ArraySlice<UInt8>, region: [UInt8], service: SigningService = .s3
    ) -> SigningKey {
        var hasher = Hasher()
        for text in [secret[...], day, region[...]] {
            text.withUnsafeBytes { hasher.combine(bytes: $0) }
        }
        let hash = hasher.finalize()
        let known = entries.withLock { entries -> SigningKey? in
            guard let entry = entries[Int(hash.magnitude % UInt(entries.count))], entry.secret == secret,
                entry.day.elementsEqual(day), entry.region == region, entry.service == service
            else { return nil }
            return entry.key
        }
        if let known { return known }
        let key = SigningKey(secret: secret, day: day, region: region, service: service)
        let entry = Entry(secret: secret, day: Array(day), region: region, service: service, key: key)
        entries.withLock { $0[Int(hash.magnitude % UInt($0.count))] = entry }
        return key
    }
}
