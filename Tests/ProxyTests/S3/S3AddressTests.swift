import S3Protocol
import Testing

@testable import Proxy
@testable import S3API

@Suite struct S3AddressTests {
    private func parse(_ path: String) throws(S3Error) -> S3Address {
        try S3Address(path: Array(path.utf8), constraints: Constraints())
    }

    @Test(arguments: [
        ("/", nil, nil), ("/photos", "photos", nil), ("/photos/", "photos", nil), ("/photos/a", "photos", "a"),
        ("/photos//a//b/", "photos", "/a//b/"), ("/photos/a%2Fb%20c+d", "photos", "a/b c+d"),
        ("/photos/./../%C3%BC", "photos", "./../ü"),
    ])
    func namesAreDecodedOnceAndNotNormalised(path: String, bucket: String?, key: String?) throws {
        let address = try parse(path)
        #expect(address.bucket == bucket.map { Array($0.utf8) })
        #expect(address.key == key.map { Array($0.utf8) })
    }

    @Test(arguments: ["", "photos", "//a", "/a%00b", "/a/b%00", "/a/%FF"])
    func whatIsNoTextIsRefused(path: String) {
        #expect(throws: S3Error(.invalidURI)) { try parse(path) }
    }

    @Test func keysHaveALength() throws {
        let longest = String(repeating: "k", count: 1024)
        #expect(try parse("/b/" + longest).key?.count == 1024)
        #expect(throws: S3Error(.keyTooLongError)) { try parse("/b/k" + longest) }
    }

    @Test(arguments: ["abc", "my-bucket.example", "1.2.3.4a", "0bucket0", String(repeating: "a", count: 63)])
    func names(name: String) {
        #expect(S3BucketName.isValid(Array(name.utf8)))
    }

    @Test(arguments: [
        "ab", "", "Abc", "a_b_c", "-abc", "abc-", ".abc", "abc.", "a..b", "a-.b", "a.-b", "192.168.5.4", "v1", "a b c",
        String(repeating: "a", count: 64), "bücket",
    ])
    func noNames(name: String) {
        #expect(!S3BucketName.isValid(Array(name.utf8)))
    }
}
