import Testing

@testable import Proxy

@Suite struct CompressedItemTests {
    @Test func onlyLongDocumentsAreCompressed() throws {
        let short = [UInt8](repeating: 65, count: CompressedItem.maxStoredLength)
        #expect(CompressedItem.stored(short) == short)
        let stored = try #require(CompressedItem.stored(short + [66]))
        #expect(stored.starts(with: [0, 1, 0, 0, 0xEA, 0x61]))
        #expect(CompressedItem.value(ofStored: stored) == short + [66])
        #expect(CompressedItem.value(ofStored: Array(stored.dropLast())) == nil)
        #expect(CompressedItem.stored([UInt8](repeating: 65, count: CompressedItem.maxLength + 1)) == nil)
    }

    @Test func versionOneIsRead() {
        let stream: [UInt8] = [0x78, 0x9C, 0x4B, 0x4C, 0x4A, 0x06, 0x00, 0x02, 0x4D, 0x01, 0x27]
        #expect(CompressedItem.value(ofStored: [0, 1, 0, 0, 0, 3] + stream) == Array("abc".utf8))
        #expect(CompressedItem.value(ofStored: [0, 2, 0, 0, 0, 3] + stream) == nil)
        #expect(CompressedItem.value(ofStored: [0, 1, 0xFF, 0, 0, 3] + stream) == nil)
    }
}
