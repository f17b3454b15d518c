import Testing

@testable import S3Protocol

/// Whatever a client signs, or says to have signed, gives an answer and never a trap. A failure prints its seed.
@Suite struct HostileSignatureTests {
    private static let secret = Array("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY".utf8)
    private static let now: UInt64 = 1_700_000_000
    private static let requests = botocoreRequests.split(separator: "\n\n").map { text in
        (
            lines: text.split(separator: "\n").map { Array($0.utf8) },
            isVersion2: text.contains("AWS AKID") || text.contains("AWSAccessKeyId")
        )
    }
    private static let words = [
        "/", "?", "&", "=", "%", "%2", "%2F", "+", ";", ",", " ", ":", "\u{E9}", "&X-Amz-Algorithm=AWS4-HMAC-SHA256",
        "&X-Amz-Expires=60", "&AWSAccessKeyId=a", "&Signature=AA%3D%3D", "&Expires=9999999999999999999999",
        "AWS4-HMAC-SHA256 ", "Credential=", "SignedHeaders=", "99999999T999999Z", "UNSIGNED-PAYLOAD",
    ].map { Array($0.utf8) }

    @Test(arguments: [1, 2, 3, 4] as [UInt64])
    func nothingTraps(seed: UInt64) throws {
        var generator = SeededGenerator(state: seed)
        let keys = SigningKeys(places: 2)
        var signed = 0
        for _ in 0..<1000 {
            var lines = try #require(Self.requests.randomElement(using: &generator)).lines
            for _ in 0..<Int.random(in: 0...3, using: &generator) {
                let line = Int.random(in: 0..<lines.count, using: &generator)
                // A method, and a name with its colon, are there always.
                let start = line == 0 ? 5 : try #require(lines[line].firstIndex(of: UInt8(ascii: ":"))) + 1
                let place = Int.random(in: start...max(start, lines[line].count), using: &generator)
                let end = min(place + Int.random(in: 0...9, using: &generator), lines[line].count)
                lines[line].replaceSubrange(
                    min(place, end)..<end, with: try #require(Self.words.randomElement(using: &generator)))
            }
            let request = RequestText(lines.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n"))
            if request.isSigned(with: Self.secret, now: Self.now, keys) { signed += 1 }
        }
        #expect((1..<900).contains(signed), "seed \(seed)")
    }

    /// A line that was taken apart accepts what is signed, and nothing that the whole look at a request would refuse.
    @Test(arguments: [7, 8, 9, 10] as [UInt64])
    func knownLinesAcceptNothingElse(seed: UInt64) throws {
        var generator = SeededGenerator(state: seed)
        let keys = SigningKeys(places: 2)
        let lines = try Self.requests.filter { !$0.isVersion2 }.compactMap { request -> SignedLine? in
            let request = Self.text(request.lines)
            guard let signature = try request.signature(now: Self.now),
                let authorization = request.request.first("authorization")
            else { return nil }
            return SignedLine(Array(authorization), signature, secret: Self.secret, keys: keys)
        }
        #expect(lines.count > 5)
        var accepted = 0
        for _ in 0..<2000 {
            var changed = try #require(Self.requests.randomElement(using: &generator)).lines
            for _ in 0..<Int.random(in: 0...2, using: &generator) {
                let index = Int.random(in: 0..<changed.count, using: &generator)
                switch Int.random(in: 0..<4, using: &generator) {
                case 0 where index > 0: changed.append(changed[index])
                case 1 where index > 0: changed.remove(at: index)
                case 2 where index > 0: changed.append(Array("x-amz-acl: private".utf8))
                default:
                    let start = index == 0 ? 5 : (changed[index].firstIndex(of: UInt8(ascii: ":")) ?? 0) + 1
                    let place = Int.random(in: start...max(start, changed[index].count), using: &generator)
                    let word = try #require(Self.words.randomElement(using: &generator))
                    changed[index].insert(contentsOf: word, at: min(place, changed[index].count))
                }
            }
            let request = Self.text(changed)
            let now = Bool.random(using: &generator) ? Self.now : Self.now + 901
            guard let payload = lines.lazy.compactMap({ request.payload(by: $0, now: now) }).first else { continue }
            accepted += 1
            guard request.isSigned(with: Self.secret, now: now, keys), let whole = try request.signature(now: now)
            else {
                Issue.record("seed \(seed): \(changed.map { String(decoding: $0, as: UTF8.self) })")
                continue
            }
            #expect(payload == whole.payload)
        }
        #expect(accepted > 20, "seed \(seed)")
    }

    @Test(arguments: [
        ("/b/k?x-id=GetObject", true), ("/b/k?uploadId=a%2Fb&partNumber=1", true), ("/b/a%20b?tagging", true),
        ("/b/k?X-Amz-Signature=0", false), ("/b/k?Signature=0", false), ("/b/k?x-AMZ-security-token=0", false),
        ("/b/k?x%2Damz-security-token=0", false),
    ])
    func knownLinesTakeQueriesWithoutCredentials(target: String, isAccepted: Bool) throws {
        func signed(_ target: String) -> RequestText {
            let signer = RequestSigner(accessKey: Array("AKID".utf8), secretKey: Self.secret, region: "us-east-1")
            let headers = signer.sign(
                method: "GET", target: Array(target.utf8), headers: [(Array("host".utf8), Array("store".utf8))],
                now: Int64(Self.now))
            return Self.text([Array("GET \(target)".utf8)] + headers.map { $0.name + [UInt8(ascii: ":")] + $0.value })
        }
        let first = signed("/b/k")
        let signature = try #require(try first.signature(now: Self.now))
        let authorization = Array(try #require(first.request.first("authorization")))
        let line = try #require(SignedLine(authorization, signature, secret: Self.secret, keys: SigningKeys(places: 2)))
        #expect((signed(target).payload(by: line, now: Self.now) != nil) == isAccepted)
    }

    private static func text(_ lines: [[UInt8]]) -> RequestText {
        RequestText(lines.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n"))
    }

    /// Whatever is changed about what was signed is noticed.
    @Test(arguments: [5, 6] as [UInt64])
    func changesAreNoticed(seed: UInt64) throws {
        var generator = SeededGenerator(state: seed)
        let keys = SigningKeys(places: 2)
        for _ in 0..<1000 {
            var (lines, isVersion2) = try #require(Self.requests.randomElement(using: &generator))
            // The target, or a header that is signed in both versions.
            let signed = lines.indices.filter { index in
                index == 0 || lines[index].starts(with: "x-amz-meta-") || lines[index].starts(with: "x-amz-acl")
            }
            let index = try #require(signed.randomElement(using: &generator))
            let start = index == 0 ? 5 : try #require(lines[index].firstIndex(of: UInt8(ascii: ":"))) + 2
            guard lines[index].count > start else { continue }
            let place = Int.random(in: start..<lines[index].count, using: &generator)
            let old = lines[index][place]
            guard (old | 32) &- 97 < 26 else { continue }
            // Version 2 does not sign most of the query.
            if isVersion2, index == 0, place > lines[0].firstIndex(of: UInt8(ascii: "?")) ?? .max { continue }
            lines[index][place] = old == UInt8(ascii: "q") ? UInt8(ascii: "z") : UInt8(ascii: "q")
            let changed = lines.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
            if RequestText(changed).isSigned(with: Self.secret, now: Self.now, keys) {
                Issue.record("seed \(seed): \(changed)")
            }
        }
    }
}
