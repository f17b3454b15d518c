import Encoding
import Testing
import Zlib

struct ZlibTests {
    @Test(arguments: [ZlibFormat.raw, .zlib, .gzip])
    func piecesComeBackWhole(format: ZlibFormat) {
        // Nothing, little, and more than zlib writes in one call.
        let pieces = [0, 10, 0, 300_000, 1].map { count in (0..<count).map { _ in UInt8.random(in: .min ... .max) } }
        let (deflater, whole) = (Deflater(format), Array(pieces.joined()))
        let compressed = pieces.flatMap { deflater.compress($0) } + deflater.compress([], flush: .finish)
        #expect(Inflater.decompress(compressed[...], format, size: whole.count) == whole)
        #expect(Inflater.decompress(compressed[...], format, size: whole.count - 1) == nil)
        #expect(Inflater.decompress(compressed[...], format, size: whole.count + 1) == nil)
        #expect(Inflater.decompress(compressed.dropLast(), format, size: whole.count) == nil)
    }

    @Test func outputOfGzipIsRead() throws {
        let file = try #require(ByteText.bytes(base64: "H4sIAAAAAAACA8tIzcnJV8hAkFwAO3yK3xIAAAA=".utf8))
        let text = Array("hello hello hello\n".utf8)
        #expect(Inflater.decompress(file[...], .gzip, size: text.count) == text)
        #expect(ZlibFormat.crc32(text) == 0xDF8A_7C3B)
    }
}
