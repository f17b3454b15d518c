import Testing

@testable import Proxy

@Suite struct StoredTypeTests {
    private static let whole = StoredType.Whole(size: 12, etag: Array("ab".utf8))

    @Test(
        arguments: [
            ("text/plain", "text/plain", nil),
            ("text/plain; charset=utf-8", "text/plain; charset=utf-8", nil),
            ("", "", nil),
            (";", ";", nil),
            ("a/b;swift_bytes=12;swift_etag=ab", "a/b", whole),
            ("a/b; charset=x;swift_bytes=12;swift_etag=ab", "a/b; charset=x", whole),
            ("a/b;swift_bytes=", "a/b;swift_bytes=", nil),
            ("a/b;=swift_x;;swift_checksum=CRC32C", "a/b;=swift_x;", nil),
            ("a/b;swift_bytes=12;swift_etag=ab;swift_checksum=SHA1-parts", "a/b", whole),
        ] as [(String, String, StoredType.Whole?)])
    func parses(_ text: String, _ visible: String, _ whole: StoredType.Whole?) {
        let type = StoredType(Array(text.utf8))
        #expect(String(decoding: type.visible, as: UTF8.self) == visible)
        #expect(type.whole == whole)
        #expect(String(decoding: type.bytes, as: UTF8.self) == text)
    }

    @Test func anotherTypeOfTheSameObject() {
        let type = StoredType(Array("a/b;swift_bytes=12;swift_etag=ab".utf8)).with(visible: Array("c/d;e=f".utf8))
        #expect(String(decoding: type.bytes, as: UTF8.self) == "c/d;e=f;swift_bytes=12;swift_etag=ab")
    }
}
