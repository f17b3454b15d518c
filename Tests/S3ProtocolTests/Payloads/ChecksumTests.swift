import NIOCore
import Testing

@testable import S3Protocol

@Suite struct ChecksumTests {
    private static func checksum(_ algorithm: ChecksumAlgorithm, _ pieces: some Sequence<ArraySlice<UInt8>>) -> Checksum
    {
        var checksum = RunningChecksum(algorithm)
        for piece in pieces { piece.withUnsafeBytes { checksum.update($0) } }
        return Checksum(algorithm, checksum.finish())
    }

    /// The check values of the CRC catalogue (reveng.sourceforge.io) and of FIPS 180.
    @Test(arguments: [
        (ChecksumAlgorithm.crc32, "cbf43926"),
        (.crc32c, "e3069283"),
        (.crc64nvme, "ae8b14860a799888"),
        (.sha1, "f7c3bc1d808e04732adf679965ccc34ca7ae3441"),
        (.sha256, "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225"),
        (.md5, "25f9e794323b453885f5181f1b624d0b"),
    ])
    func checkValues(algorithm: ChecksumAlgorithm, digits: String) {
        let message = Array("123456789".utf8)
        for cut in 0...message.count {
            let checksum = Self.checksum(algorithm, [message[..<cut], message[cut...]])
            #expect(checksum.value.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() == digits)
        }
    }

    @Test func names() {
        // Only letters have two cases: these differ from digits by the same bit.
        #expect(ChecksumAlgorithm(name: Array("CRC\u{13}\u{12}".utf8)[...]) == nil)
        for algorithm in ChecksumAlgorithm.allCases {
            #expect(ChecksumAlgorithm(header: Array("\(algorithm.header)".utf8)) == algorithm)
            #expect(ChecksumAlgorithm(name: Array(algorithm.rawValue.lowercased().utf8)[...]) == algorithm)
            let checksum = Self.checksum(algorithm, [[1, 2, 3]])
            #expect(Checksum(algorithm, base64: checksum.base64) == checksum)
            #expect(Checksum(algorithm, base64: checksum.base64.dropLast()) == nil)
            #expect(Checksum(algorithm, base64: checksum.base64 + [UInt8(ascii: "=")]) == nil)
        }
        #expect(ChecksumAlgorithm(header: "x-amz-checksum-md4".utf8) == nil)
    }

    /// As zlib's `crc32` and Python's `hashlib` have it.
    @Test func checksumsOfChecksums() {
        let parts = ["aaaaaaaaaa", "bc", ""].map { Array($0.utf8)[...] }
        let expected = [
            ChecksumAlgorithm.sha256: "uyWSZKrBfC64pZk5PRhd/AlQ109TWWVlw7iZaOTjy2Q=-3", .crc32: "LPmx2w==-3",
        ]
        for (algorithm, text) in expected {
            #expect(Checksum.composite(parts.map { Self.checksum(algorithm, [$0]) }) == Array(text.utf8))
        }
        #expect(Checksum.composite([]) == nil)
        #expect(Checksum.composite([Self.checksum(.crc32, []), Self.checksum(.sha1, [])]) == nil)
    }

    @Test(arguments: [ChecksumAlgorithm.crc32, .crc32c, .crc64nvme], [1, 2, 3] as [UInt64])
    func checksumsOfPartsBecomeThatOfTheWhole(algorithm: ChecksumAlgorithm, seed: UInt64) {
        var generator = SeededGenerator(state: seed)
        for _ in 0..<20 {
            let message = (0..<Int.random(in: 0...3000, using: &generator)).map { _ in
                UInt8.random(in: 0...255, using: &generator)
            }
            let cuts = (0..<Int.random(in: 0...5, using: &generator)).map { _ in
                Int.random(in: 0...message.count, using: &generator)
            }.sorted()
            let parts = zip([0] + cuts, cuts + [message.count]).map { message[$0..<$1] }
            let checksums = parts.map { (Self.checksum(algorithm, [$0]), UInt64($0.count)) }
            #expect(Checksum.fullObject(checksums) == Self.checksum(algorithm, [message[...]]), "seed \(seed)")
        }
    }

    @Test func onlyNumbersCanBeCombined() {
        #expect(Checksum.fullObject([(Self.checksum(.sha256, []), 0)]) == nil)
        #expect(Checksum.fullObject([]) == nil)
        // A part of several TiB, which nobody computes.
        let huge = Checksum.fullObject([
            (Checksum(.crc32, [0, 0, 0, 1]), 1), (Checksum(.crc32, [0, 0, 0, 0]), 1 << 43),
        ])
        #expect(huge?.value.count == 4)
    }
}
