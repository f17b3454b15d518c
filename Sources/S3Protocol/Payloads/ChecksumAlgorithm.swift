internal import Access

/// The checksums that an object may have besides its ETag (`x-amz-checksum-*`).
package enum ChecksumAlgorithm: String, CaseIterable, Sendable {
    case crc32 = "CRC32"
    case crc32c = "CRC32C"
    /// What an object gets whose client asks for none.
    case crc64nvme = "CRC64NVME"
    case sha1 = "SHA1"
    case sha256 = "SHA256"
    case sha512 = "SHA512"
    case md5 = "MD5"

    /// Source of the names: the fields `ChecksumAlgorithm` and `x-amz-sdk-checksum-algorithm`. Case does not matter.
    package init?(name: ArraySlice<UInt8>) {
        guard let named = Self.all.first(where: { $0.isNamed(name) }) else { return nil }
        self = named
    }

    private func isNamed(_ name: ArraySlice<UInt8>) -> Bool {
        let own = header.utf8Start + Self.headerPrefix
        guard name.count == header.utf8CodeUnitCount - Self.headerPrefix else { return false }
        return name.enumerated().allSatisfy { own[$0] == ($1 &- 65 < 26 ? $1 | 32 : $1) }
    }

    /// `allCases` makes a new array each time.
    private static let all = allCases
    /// Bytes of `x-amz-checksum-`.
    private static let headerPrefix = 15

    /// Of a header or trailer such as `x-amz-checksum-crc32`.
    /// - Parameter header: in lower case.
    package init?(header: some Collection<UInt8>) {
        guard let named = Self.all.first(where: { header.elementsEqual($0.header) }) else { return nil }
        self = named
    }

    /// The header or trailer that has it, in lower case.
    package var header: StaticString {
        switch self {
        case .crc32: "x-amz-checksum-crc32"
        case .crc32c: "x-amz-checksum-crc32c"
        case .crc64nvme: "x-amz-checksum-crc64nvme"
        case .sha1: "x-amz-checksum-sha1"
        case .sha256: "x-amz-checksum-sha256"
        case .sha512: "x-amz-checksum-sha512"
        case .md5: "x-amz-checksum-md5"
        }
    }

    /// Bytes of a value.
    package var length: Int {
        switch self {
        case .crc32, .crc32c: 4
        case .crc64nvme: 8
        case .sha1: 20
        case .sha256: 32
        case .sha512: 64
        case .md5: 16
        }
    }
}

/// A checksum of an object, or of a part of one.
package struct Checksum: Equatable, Sendable {
    package let algorithm: ChecksumAlgorithm
    /// Numbers have their highest byte first.
    package let value: [UInt8]

    package init(_ algorithm: ChecksumAlgorithm, _ value: [UInt8]) {
        precondition(value.count == algorithm.length, "\(algorithm) has \(algorithm.length) bytes")
        self.algorithm = algorithm
        self.value = value
    }

    /// Nil for what is not base64 of as many bytes as there should be.
    package init?(_ algorithm: ChecksumAlgorithm, base64 text: some Collection<UInt8>) {
        guard let value = Self.bytes(base64: text), value.count == algorithm.length else { return nil }
        self.algorithm = algorithm
        self.value = value
    }

    /// The checksum of an empty body.
    package static func ofEmptyBody(_ algorithm: ChecksumAlgorithm) -> Checksum {
        Checksum(algorithm, RunningChecksum(algorithm).finish())
    }

    /// As it stands in headers and documents.
    package var base64: [UInt8] { ByteText.base64(value) }

    /// The bytes of base64 with exactly the padding that belongs to it.
    static func bytes(base64 text: some Collection<UInt8>) -> [UInt8]? {
        ByteText.bytes(base64: Array(text)).flatMap { ($0.count + 2) / 3 * 4 == text.count ? $0 : nil }
    }
}
