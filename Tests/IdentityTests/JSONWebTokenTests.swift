import Access
import PlatformKit
import Ring
import Testing

@testable import Identity

struct JSONWebTokenTests {
    private let keys: [JSONWebKey]

    init() throws { keys = JSONWebKey.all(in: try JSONValue(parsing: RecordedTokens.keys.utf8)) }

    @Test func signaturesAreLookedAt() throws {
        #expect(keys.map(\.algorithm) == [.rs256, .es256])
        for text in [RecordedTokens.rsa, RecordedTokens.elliptic] {
            let token = try #require(JSONWebToken(text))
            #expect(token.isSigned(by: keys))
            #expect(!token.isSigned(by: keys.filter { $0.id != token.keyID }))
            // Each part counts.
            for place in [text.firstIndex(of: "."), text.lastIndex(of: ".")] {
                let place = text.index(try #require(place), offsetBy: 20)
                let other = text[place] == "A" ? "B" : "A"
                let changed = text[..<place] + other + text[text.index(after: place)...]
                #expect(JSONWebToken(String(changed))?.isSigned(by: keys) != true)
            }
        }
        let foreign = try JSONValue(
            parsing:
                #"{"keys": [{"kty": "RSA", "n": "AQAB", "e": "AQAB"}, {"kty": "EC", "crv": "P-256", "x": "AQ", "y": "AQ"}]}"#
                .utf8)
        // Short ones are none, and a point beside the curve verifies nothing.
        #expect(JSONWebKey.all(in: foreign).count == 1)
        #expect(!(try #require(JSONWebToken(RecordedTokens.elliptic))).isSigned(by: JSONWebKey.all(in: foreign)))
    }

    @Test func otherFormsAreNoTokens() {
        // {"alg":"none"} and {"alg":"HS256"}
        for text in ["", "a.b", "eyJhbGciOiJub25lIn0.e30.", "eyJhbGciOiJIUzI1NiJ9.e30.AA", "....", "é.é.é"] {
            #expect(JSONWebToken(text) == nil, "\(text)")
        }
    }

    @Test func claimsAreForOnePlaceAndOneTime() {
        let claims: JSONValue = ["aud": "cloud", "exp": 1000, "nbf": 500]
        #expect(throws: Never.self) { try JSONWebToken.check(claims, audience: "cloud", now: 900) }
        for (claims, now) in [
            (claims, 1061), (claims, 400), (claims.with([JSONMember("aud", "other")]), 900),
            (claims.with([JSONMember("aud", .null)]), 900), (["aud": "cloud"], 900),
        ] as [(JSONValue, Int64)] {
            #expect(throws: Fault.self) { try JSONWebToken.check(claims, audience: "cloud", now: now) }
        }
    }
}
