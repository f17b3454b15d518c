import Testing

@testable import Access

@Suite struct RequestRuleTests {
    /// Source of the patterns: Identity API v3, "Access rules".
    @Test(arguments: [
        ("/v2/images", "/v2/images", true), ("/v2/images", "/v2/images/", false), ("/v2/images", "/v2/image", false),
        ("/v1/*/photos", "/v1/AUTH_a/photos", true), ("/v1/*/photos", "/v1//photos", false),
        ("/v1/*/photos", "/v1/a/b/photos", false), ("/v1/{account}/photos/**", "/v1/a/photos/b/c", true),
        ("/v1/{account}/photos/**", "/v1/a/photos/", true), ("/v1/{account}/photos/**", "/v1/a/photos", false),
        ("/**", "/", true), ("**", "", true), ("", "", true), ("", "/", false), ("/a**z", "/abcz", true),
        ("/*.jpg", "/cat.jpg", true), ("/*.jpg", "/.jpg", false), ("/{open", "/x", true),
    ])
    func patterns(_ pattern: String, _ path: String, _ expected: Bool) {
        let rule = RequestRule(service: "s", method: "GET", path: pattern)
        #expect(rule.allows("s", method: "GET".utf8, path: Array(path.utf8)) == expected)
        #expect(!rule.allows("t", method: "GET".utf8, path: Array(path.utf8)))
        #expect(!rule.allows("s", method: "PUT".utf8, path: Array(path.utf8)))
    }

    /// The automaton has 64 states in a word.
    @Test(arguments: [61, 62, 63, 64, 65, 127, 128]) func wildcardsWorkAtEveryPosition(_ length: Int) {
        let start = String(repeating: "a", count: length)
        let rule = RequestRule(service: "s", method: "GET", path: start + "****/*.jpg")
        let allowed = ["/x.jpg", "b/c/x.jpg", "/.jpg", "/x.jpg/", "x.jpg"].map {
            rule.allows("s", method: "GET".utf8, path: Array((start + $0).utf8))
        }
        #expect(allowed == [true, true, false, false, false])
    }

    @Test func nothingTakesLong() {
        let rule = RequestRule(service: "s", method: "GET", path: String(repeating: "**a", count: 80))
        #expect(!rule.allows("s", method: "GET".utf8, path: [UInt8](repeating: UInt8(ascii: "a"), count: 2000) + [0]))
    }
}
