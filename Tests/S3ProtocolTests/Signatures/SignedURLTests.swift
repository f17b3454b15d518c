import Access
import Testing

@testable import S3Protocol

@Suite struct SignedURLTests {
    private static let secret = Array("secret".utf8)
    /// 2023-11-14T22:13:20Z
    private static let now: UInt64 = 1_700_000_000
    private let keys = SigningKeys(places: 2)

    /// A validly signed request.
    private func text(
        _ line: String = "GET /b/k", time: String = "221320", extra: String = "", host: String = "example.org"
    ) throws -> String {
        let target =
            "\(line)?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AK%2F20231114%2Fus-east-1%2Fs3%2Faws4_request"
            + "&X-Amz-Date=20231114T\(time)Z&X-Amz-Expires=600&X-Amz-SignedHeaders=host\(extra)&X-Amz-Signature="
        let signedAt = try #require(SigningTime(Array("20231114T\(time)Z".utf8)[...])).seconds
        let unsigned = try #require(try RequestText("\(target)0\nHost: \(host)").signature(now: UInt64(signedAt)))
        let key = SigningKey(secret: Self.secret, day: "20231114".utf8, region: Array("us-east-1".utf8))
        return target + String(decoding: ByteText.hex(key.code(unsigned.stringToSign)), as: UTF8.self)
            + "\nHost: \(host)"
    }

    private func learn(_ text: String) throws -> SignedURL? {
        let request = RequestText(text)
        let signature = try #require(try request.signature(now: Self.now))
        return withQuery(request.request) { query, _ in SignedURL(query, signature, secret: Self.secret, keys: keys) }
    }

    private func signingTime(_ text: String, by url: SignedURL, now: UInt64 = now) -> Int64? {
        let request = RequestText(text).request
        return withQuery(request) { query, part in
            url.signingTime(method: part(request.method), query, now: now) { body in
                for field in request.fields { body(part(field.name), part(field.value)) }
            }
        }
    }

    private func withQuery<Value>(
        _ request: SignableRequest, _ body: (PresignedQuery, (Range<Int>) -> UnsafeRawBufferPointer) -> Value?
    ) -> Value? {
        request.bytes.withUnsafeBytes { bytes in
            func part(_ range: Range<Int>) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: bytes[range]) }
            guard let query = PresignedQuery(target: part(request.path.lowerBound..<request.query.upperBound)) else {
                return nil
            }
            return body(query, part)
        }
    }

    @Test func otherURLsOfTheSignerAreAcceptedWhileTheyAreValid() throws {
        let url = try #require(try learn(text()))
        #expect(signingTime(try text("PUT /c/a%20b", time: "221000", host: "other:80"), by: url) == 1_699_999_800)
        for (offset, isValid) in [(-901, false), (-900, true), (599, true), (600, false)] {
            let time = signingTime(try text(), by: url, now: UInt64(Int(Self.now) + offset))
            #expect((time != nil) == isValid, "\(offset)")
        }
    }

    @Test(arguments: ["&versionId=1", "&x-amz-acl=private", "&X-Amz-Acl=private", "&X-Amz-Expires=600", "&x-id="])
    func queriesThatSayMoreAreNotCovered(extra: String) throws {
        #expect(try learn(text(extra: extra)) == nil)
        #expect(signingTime(try text(extra: extra), by: try #require(try learn(text()))) == nil)
    }

    @Test(arguments: ["x-amz-acl: private", "X-Amz-Security-Token: t", "Authorization: a", "Host: example.org"])
    func headersThatMatterAreLeftToTheFullCheck(header: String) throws {
        let url = try #require(try learn(text(extra: "&x-id=GetObject")))
        #expect(signingTime(try text(extra: "&x-id=GetObject") + "\nAccept: */*", by: url) != nil)
        #expect(signingTime(try text(extra: "&x-id=GetObject") + "\n" + header, by: url) == nil)
    }

    @Test func everyChangedByteIsNoticed() throws {
        let valid = Array(try text().utf8)
        let url = try #require(try learn(text()))
        for index in valid.indices where ![10, 32, UInt8(ascii: ":")].contains(valid[index]) {
            for byte in "1&".utf8 where byte != valid[index] {
                var changed = valid
                changed[index] = byte
                #expect(signingTime(String(decoding: changed, as: UTF8.self), by: url) == nil, "byte \(index)")
            }
        }
    }
}
