import Testing

@testable import S3Protocol

@Suite struct TagSetTests {
    @Test func aQueryComesBackAsItWas() throws {
        let tags = try TagSet(query: Array("a=1&b%20c=%C3%BC+%26&d=".utf8))
        #expect(tags.tags.map { String(decoding: $0.key, as: UTF8.self) } == ["a", "b c", "d"])
        #expect(tags.tags.map { String(decoding: $0.value, as: UTF8.self) } == ["1", "ü &", ""])
        #expect(try TagSet(query: tags.query) == tags)
    }

    @Test(arguments: [
        "a=1&a=2", "=1", "a=%zz", "a=%FF", String(repeating: "k", count: 129) + "=1",
        "a=" + String(repeating: "v", count: 257), (0...10).map { "k\($0)=" }.joined(separator: "&"),
    ])
    func whatIsNotAllowedIsRefused(query: String) {
        let error = #expect(throws: S3Error.self) { try TagSet(query: Array(query.utf8)) }
        #expect(error?.code == .invalidTag)
    }

    @Test func documents() throws {
        let text = "<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>"
        #expect(try TagSet(try XMLElement.parse(Array(text.utf8)), most: 50).query == Array("a=1".utf8))
        let missing = S3Error(.malformedXML, "The request has no body; expected <Tagging>")
        #expect(throws: missing) { try TagSet(nil, most: 50) }
    }
}
