internal import CISAL

/// The checksum of records, index values and blob blocks (CRC-32C, RFC 3720 12.1).
enum CRC32C {
    /// The checksum of `bytes`, or of what `seed` is the checksum of followed by `bytes`.
    static func checksum(_ bytes: UnsafeRawBufferPointer, seed: UInt32 = 0) -> UInt32 {
        var crc = ~seed
        var done = 0
        while done < bytes.count {
            // The library counts in 32 bits.
            let count = min(bytes.count - done, 1 << 30)
            let start = UnsafeMutableRawPointer(mutating: bytes.baseAddress! + done)
            crc = crc32_iscsi(start.assumingMemoryBound(to: UInt8.self), Int32(count), crc)
            done += count
        }
        return ~crc
    }

    /// The one bit that has changed in `bytes`, counted from the lowest of the first byte, or in their checksum, as if that came behind them. `nil`
    /// where more is damaged, or nothing.
    ///
    /// A changed bit changes the checksum by what depends on its distance from the end alone. Takes about a nanosecond for each bit.
    static func changedBit(in bytes: UnsafeRawBufferPointer, checksum: UInt32) -> Int? {
        let difference = self.checksum(bytes) ^ checksum
        guard difference != 0 else { return nil }
        if difference.nonzeroBitCount == 1 { return bytes.count * 8 + difference.trailingZeroBitCount }
        var effect: UInt32 = 1
        for bit in (0..<bytes.count * 8).reversed() {
            effect = effect >> 1 ^ (effect & 1 == 0 ? 0 : reversedPolynomial)
            if effect == difference { return bit }
        }
        return nil
    }

    private static let reversedPolynomial: UInt32 = 0x82F6_3B78
}
