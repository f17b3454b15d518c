/// Checksums of objects that were uploaded in parts (`x-amz-checksum-type`).
extension Checksum {
    /// `COMPOSITE`: the checksum of the checksums, and how many they are, such as `base64-3`.
    package static func composite(_ parts: [Checksum]) -> [UInt8]? {
        guard let algorithm = parts.first?.algorithm, parts.allSatisfy({ $0.algorithm == algorithm }) else {
            return nil
        }
        var checksum = RunningChecksum(algorithm)
        for part in parts { part.value.withUnsafeBytes { checksum.update($0) } }
        return Checksum(algorithm, checksum.finish()).base64 + Array("-\(parts.count)".utf8)
    }

    /// `FULL_OBJECT`: what the checksum of all parts together is. Only CRCs have it; nil for others.
    /// - Parameter parts: with their lengths in bytes.
    package static func fullObject(_ parts: [(checksum: Checksum, length: UInt64)]) -> Checksum? {
        guard let algorithm = parts.first?.checksum.algorithm, let polynomial = CRCPolynomial(algorithm),
            parts.allSatisfy({ $0.checksum.algorithm == algorithm })
        else { return nil }
        let value = parts.reduce(UInt64(0)) { value, part in
            let next = part.checksum.value.reduce(0) { $0 << 8 | UInt64($1) }
            return polynomial.multiply(value, polynomial.power(ofBytes: part.length)) ^ next
        }
        return Checksum(
            algorithm, (0..<algorithm.length).reversed().map { UInt8(truncatingIfNeeded: value >> UInt64($0 * 8)) })
    }
}

/// Numbers modulo the polynomial of a CRC, with the highest power in the lowest bit.
///
/// A message that has others behind it counts as its checksum times x to the number of their bits: that is how checksums of parts become one.
private struct CRCPolynomial {
    private let polynomial: UInt64
    /// 1, which is the highest bit.
    private let one: UInt64

    init?(_ algorithm: ChecksumAlgorithm) {
        switch algorithm {
        case .crc32: (polynomial, one) = (0xEDB8_8320, 1 << 31)
        case .crc32c: (polynomial, one) = (0x82F6_3B78, 1 << 31)
        case .crc64nvme: (polynomial, one) = (0x9A6C_9329_AC4B_C9B5, 1 << 63)
        case .sha1, .sha256, .sha512, .md5: return nil
        }
    }

    func multiply(_ left: UInt64, _ right: UInt64) -> UInt64 {
        var (product, factor, bit) = (UInt64(0), right, one)
        while bit != 0 {
            if left & bit != 0 { product ^= factor }
            factor = factor >> 1 ^ (factor & 1 == 0 ? 0 : polynomial)
            bit >>= 1
        }
        return product
    }

    /// x to the number of bits in so many bytes.
    func power(ofBytes count: UInt64) -> UInt64 {
        // x^8, squared for each further bit of the count.
        var (power, square, rest) = (one, one >> 8, count)
        while rest > 0 {
            if rest & 1 == 1 { power = multiply(power, square) }
            square = multiply(square, square)
            rest >>= 1
        }
        return power
    }
}
