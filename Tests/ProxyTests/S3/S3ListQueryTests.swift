import S3Protocol
import Testing

@testable import Proxy
@testable import S3API

@Suite struct S3ListQueryTests {
    private func query(_ text: String) throws -> S3ListQuery {
        try S3ListQuery(try QueryParameters(parsing: Array(text.utf8)))
    }

    @Test func limits() throws {
        #expect(try query("").limit == 1000)
        #expect(try query("max-keys=").limit == 1000)
        #expect(try query("max-keys=0").limit == 0)
        #expect(try query("max-keys=5000").limit == 1000)
        for text in ["max-keys=-1", "max-keys=x", "max-keys=99999999999999999999"] {
            let error = #expect(throws: S3Error.self) { try query(text) }
            #expect(error?.code == .invalidArgument)
        }
        #expect(throws: S3Error.self) { try query("encoding-type=base64") }
    }

    /// A page goes on behind all names that were one common prefix on the page before.
    @Test(arguments: [
        ("", "a/b", "a/b"), ("delimiter=/", "a", "a"), ("delimiter=/", "a/", "a/\u{0}"),
        ("delimiter=/", "a/b/c", "a/\u{0}"), ("delimiter=/&prefix=a/", "a/b", "a/b"),
        ("delimiter=/&prefix=a/", "a/b/c", "a/b/\u{0}"), ("delimiter=ab", "xaby", "xab\u{0}"),
        ("delimiter=ab", "b", "b"),
        ("delimiter=/&prefix=b", "a/c", "a/c"),
    ])
    func markers(text: String, marker: String, start: String) throws {
        // A zero stands for a byte that is above all text.
        let expected = Array(start.utf8).map { $0 == 0 ? 255 : $0 }
        #expect(try query(text).start(after: Array(marker.utf8)) == expected)
    }

    @Test func namesAreEncodedForThoseWhoAsk() throws {
        let name = Array("a/ü b+\n".utf8)
        #expect(try query("").encoding(name) == name)
        #expect(try query("encoding-type=url").encoding(name) == Array("a/%C3%BC%20b%2B%0A".utf8))
    }
}
