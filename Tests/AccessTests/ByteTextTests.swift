import Testing

@testable import Access

@Suite struct ByteTextTests {
    @Test(
        arguments: [
            ([], "", ""), ([0], "00", "AA"), ([0xFB, 0xFF], "fbff", "-_8"), ([1, 2, 3], "010203", "AQID"),
        ] as [([UInt8], String, String)])
    func roundTrips(_ bytes: [UInt8], _ hex: String, _ base64: String) {
        #expect(ByteText.hex(bytes) == Array(hex.utf8))
        #expect(ByteText.bytes(hex: hex.utf8) == bytes)
        #expect(ByteText.bytes(hex: hex.uppercased().utf8) == bytes)
        #expect(ByteText.base64URL(bytes) == Array(base64.utf8))
        #expect(ByteText.bytes(base64URL: base64.utf8) == bytes)
    }

    @Test(arguments: [([], ""), ([0], "AA=="), ([0xFB, 0xFF], "+/8="), ([1, 2, 3], "AQID")] as [([UInt8], String)])
    func paddedBase64(_ bytes: [UInt8], _ text: String) {
        #expect(ByteText.base64(bytes) == Array(text.utf8))
        #expect(ByteText.bytes(base64: Array(text.utf8)) == bytes)
        #expect(ByteText.bytes(base64: Array((text + "===").utf8)) == bytes)
        #expect(ByteText.bytes(base64: Array((text + "-").utf8)) == nil)
    }

    @Test(arguments: ["A", "AB", "AA=", "A+", "-_9"])
    func refusesBase64(_ text: String) {
        #expect(ByteText.bytes(base64URL: text.utf8) == nil)
    }

    @Test(arguments: ["0", "0g", "000"])
    func refusesHex(_ text: String) {
        #expect(ByteText.bytes(hex: text.utf8) == nil)
    }

    /// Four at a time, and what is left.
    @Test func everyByteHasItsDigits() {
        let digits = Array("0123456789abcdef".utf8)
        for count in [1, 2, 3, 5, 256] {
            let bytes = (0..<count).map { UInt8(truncatingIfNeeded: 255 - $0) }
            #expect(ByteText.hex(bytes) == bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] })
        }
    }
}
