import Testing

@testable import HTTPClient

struct HTTPURLTests {
    @Test func partsAreKeptAsGiven() throws {
        let url = try #require(HTTPURL("HTTPS://Store.Example:8443/a/../b%2Fc//d?x=1#part"))
        #expect(url.absoluteString == "https://store.example:8443/a/../b%2Fc//d?x=1")
        #expect("\(url)" == "https://store.example:8443/a/../b%2Fc//d")
        #expect(HTTPURL("http://[::1]:80")?.absoluteString == "http://[::1]/")
    }

    @Test(arguments: [
        "", "store.example/a", "ftp://store.example/", "file:///a", "http:/store.example", "http:///a",
        "http://user@store.example/", "http://store.example/a b", "http://store.example/é", "http://store.example:0/",
        "http://store.example:65536/", "http://[fe80::1%25eth0]/", "http://store.example/\r\nX: y",
        "https://\(String(repeating: "a", count: 254))/", "http://h/\(String(repeating: "a", count: 20_000))",
    ])
    func invalidURLsAreRefused(text: String) { #expect(HTTPURL(text) == nil) }

    static let redirects: [(String, String?)] = [
        ("disk", "http://a/b/c/disk"), ("../disk", "http://a/b/disk"), ("/d/disk#x", "http://a/d/disk"),
        ("//other:81/x", "http://other:81/x"), ("?page=2", "http://a/b/c/d?page=2"),
        ("/an image é", "http://a/an%20image%20%C3%A9"), ("https://b/x?y=%20", "https://b/x?y=%20"),
        ("file:///a", nil), ("http://user:secret@b/", nil),
    ]

    @Test(arguments: redirects)
    func redirectsAreResolved(location: String, target: String?) {
        #expect(HTTPURL("http://a/b/c/d?q")?.resolving(Array(location.utf8))?.absoluteString == target)
    }

    @Test func signedQueriesAreSortedAndHaveValues() {
        #expect(HTTPURL("http://a/?uploads&a-b=2&a=1")?.withCanonicalQuery.query == "a=1&a-b=2&uploads=")
    }

    @Test func redirectsDropCredentialsAndKeepTLS() throws {
        var request = try HTTPClientRequest(url: "https://a/", headers: [("X-Auth-Token", "t"), ("accept", "*/*")])
        request.maxRedirects = 2
        func redirect(to location: String, count: Int = 0) throws -> HTTPClientRequest? {
            let response = HTTPClientResponse(status: 302, headers: [HTTPField("location", location)])
            return try request.redirected(by: response, count: count)
        }
        #expect(try redirect(to: "/next")?.headers == [HTTPField("accept", "*/*")])
        #expect(throws: HTTPClientError.self) { try redirect(to: "http://a/") }
        #expect(throws: HTTPClientError.self) { try redirect(to: "/next", count: 2) }
    }

    @Test(arguments: [
        ("https://example.org/", true), ("http://example.org/", false), ("https://corp.example/", false),
        ("https://a.corp.example./", false), ("https://notcorp.example/", true), ("https://10.2.3.4/", false),
        ("https://11.2.3.4/", true), ("https://[fd00::1]/", false), ("https://localhost/", false),
        ("https://127.0.0.2/", false), ("https://one.example:8443/", false), ("https://one.example/", true),
    ])
    func exceptionsBypassTheProxy(url: String, isProxied: Bool) throws {
        let settings = ProxySettings(
            http: nil, https: "http://proxy", exceptions: ".Corp.example, 10.0.0.0/8,[fd00::1] one.example:8443")
        let parsed = try #require(HTTPURL(url))
        #expect((settings.proxy(for: parsed) != nil) == isProxied)
    }
}
