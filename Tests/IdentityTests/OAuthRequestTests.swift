import Testing

@testable import Identity

struct OAuthRequestTests {
    /// The example of RFC 5849 3.4.1, whose signature is that of its secrets (RFC 5849 3.1 and errata 2550).
    private static let header = """
        OAuth realm="Example", oauth_consumer_key="9djdj82h48djs9d2", oauth_token="kkk9d7dh3k39sjv7", \
        oauth_signature_method="HMAC-SHA1", oauth_timestamp="137131201", oauth_nonce="7d8f3e4a", \
        oauth_signature="r6%2FTJjbCOr97%2F%2BUU0NsvSne7s5g%3D"
        """
    private static let query = [("b5", "=%3D"), ("a3", "a"), ("c@", ""), ("a2", "r b"), ("c2", ""), ("a3", "2 q")]

    private func request(
        _ header: String = header, method: String = "POST",
        url: String = "http://EXAMPLE.com:80/request?b5=%3D%253D&a3=a"
    ) -> OAuthRequest? {
        OAuthRequest(method: method, url: url, query: Self.query.map { ($0.0, $0.1) }, authorization: header)
    }

    @Test func theExampleOfTheStandardIsRight() throws {
        let signed = try #require(request())
        #expect(signed["oauth_token"] == "kkk9d7dh3k39sjv7")
        #expect(signed.time == 137_131_201)
        #expect(signed.isSigned(consumer: "j49sk3j29djd", token: "dh893hdasih9"))
        #expect(!signed.isSigned(consumer: "j49sk3j29djd", token: "dh893hdasih8"))
        #expect(!signed.isSigned(consumer: "", token: ""))
    }

    @Test func whateverIsSignedCounts() throws {
        for other in [
            request(method: "PUT"), request(url: "https://example.com/request"),
            request(url: "http://example.com/request/"),
            request(Self.header.replacing("7d8f3e4a", with: "7d8f3e4b")),
        ] {
            #expect(!(try #require(other)).isSigned(consumer: "j49sk3j29djd", token: "dh893hdasih9"))
        }
        for header in [
            "", "Bearer x", "OAuth", Self.header.replacing("HMAC-SHA1", with: "PLAINTEXT"),
            Self.header + ", oauth_token=\"x\"",
        ] {
            #expect(request(header) == nil, "\(header)")
        }
    }
}
