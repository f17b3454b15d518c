import Access
import NIOCore
import Tar
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct DecompressorTests {
    /// `printf 'hello hello hello\n'`, packed.
    private static let packed: [(ArchiveFormat, String)] = [
        (.gzip, "H4sIAAAAAAACA8tIzcnJV8hAkFwAO3yK3xIAAAA="),
        (.bzip2, "QlpoOTFBWSZTWeW18wkAAARRAAAQQAACRKAAIbUYDAKQacKjC7kinChIctr5hIA="),
    ]
    /// Four million zeros, packed; by gzip twice, which leaves a lot of them the first time.
    private static let zeros: [(ArchiveFormat, String)] = [
        (
            .gzip,
            "H4sIAAAAAAACA5Pv5mAAASbmtwcZeYGMQwu+++fys4swjIJRMApGwSgYBaNgFIyCUTAKRsEoGAWjAAQ+5NVr3T7PwGnLAADsMoTeRg8AAA=="
        ),
        (.bzip2, "QlpoOTFBWSZTWf5U2/MAHqNEAMAAEAAACCAAMMwJqmmipIbUKkh4u5IpwoSH8qbfmA=="),
    ]
    private static let text = Array("hello hello hello\n".utf8)

    private func bytes(_ base64: String) throws -> [UInt8] { try #require(ByteText.bytes(base64: Array(base64.utf8))) }

    /// Everything, fed in pieces of this size, and the longest piece that came.
    private func unpack(
        _ format: ArchiveFormat, _ packed: [UInt8], piece: Int
    ) throws -> (bytes: [UInt8], longest: Int, isComplete: Bool) {
        let decompressor = try #require(Decompressor(format))
        var output: [UInt8] = []
        var longest = 0
        for start in stride(from: 0, to: packed.count, by: piece) {
            decompressor.feed(ByteBuffer(bytes: packed[start..<min(start + piece, packed.count)]))
            while let bytes = try decompressor.next() {
                output += bytes.readableBytesView
                longest = max(longest, bytes.readableBytes)
            }
        }
        return (output, longest, decompressor.isComplete)
    }

    @Test(arguments: packed)
    func streams(_ format: ArchiveFormat, _ base64: String) throws {
        let packed = try bytes(base64)
        for piece in [1, 7, 1000] {
            let once = try unpack(format, packed, piece: piece)
            #expect(once.bytes == Self.text && once.isComplete)
            let twice = try unpack(format, packed + packed, piece: piece)
            #expect(twice.bytes == Self.text + Self.text && twice.isComplete)
            #expect(try !unpack(format, packed.dropLast(), piece: piece).isComplete)
        }
        #expect(throws: TarProblem.compression) { try unpack(format, Self.text, piece: 7) }
        var damaged = packed
        damaged[packed.count - 3] ^= 0x55
        #expect(throws: TarProblem.damaged) { try unpack(format, damaged, piece: 1000) }
    }

    /// As `tar` leaves it on tapes. What the archive itself holds has come by then.
    @Test(arguments: packed)
    func somethingBehindTheEnd(_ format: ArchiveFormat, _ base64: String) throws {
        let decompressor = try #require(Decompressor(format))
        decompressor.feed(ByteBuffer(bytes: try bytes(base64) + [UInt8](repeating: 0, count: 100)))
        #expect(try decompressor.next() == ByteBuffer(bytes: Self.text))
        for _ in 0..<2 { #expect(throws: TarProblem.compression) { try decompressor.next() } }
    }

    /// What was packed into next to nothing comes in pieces all the same.
    @Test(arguments: zeros)
    func bombs(_ format: ArchiveFormat, _ base64: String) throws {
        let packed = try format == .gzip ? unpack(format, bytes(base64), piece: 1000).bytes : bytes(base64)
        let all = try unpack(format, packed, piece: 1 << 20)
        #expect(all.bytes.count == 4_000_000 && all.isComplete)
        #expect(all.longest <= Decompressor.piece)
    }

    @Test func formats() {
        func format(_ text: String) -> ArchiveFormat? { ArchiveFormat(Array(text.utf8)) }
        #expect(format("tar") == .tar && format(".tar.gz") == .gzip && format("TAR.BZ2") == .bzip2)
        #expect(format("") == nil && format("..") == nil && format("tgz") == nil && format("zip") == nil)
    }
}
