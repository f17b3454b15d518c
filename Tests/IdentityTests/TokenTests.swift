import Access
import Glibc
import Testing

@testable import Identity

@Suite struct TokenTests {
    /// The vector of the specification (`generate.json`).
    @Test func fernetSealsAsOthersDo() throws {
        let key = try #require(FernetKey(Array("cw_0x689RpI-jtRR7oE8h_eQsKImvJapLeSbXpwF4e4=".utf8)))
        let token = "gAAAAAAdwJ6wAAECAwQFBgcICQoLDA0ODy021cpGVWKZ_eEwCGM4BLLF_5CV9dOPmrhuVUPgJobwOz7JcbmrR64jVmpU4IwqDA"
        let sealed = try key.seal(Array("hello".utf8), at: 499_162_800, start: (0..<16).map { UInt8($0) })
        #expect(String(decoding: sealed, as: UTF8.self) == token)
        for text in [token, token + "=="] {
            let opened = try #require(key.open(text.utf8))
            #expect(opened.message == Array("hello".utf8))
            #expect(opened.seconds == 499_162_800)
        }
        let other = try #require(FernetKey(try FernetKey.make()))
        #expect(other.open(token.utf8) == nil)
        for place in token.indices.dropFirst(6) {
            let changed = token[..<place] + (token[place] == "A" ? "B" : "A") + token[token.index(after: place)...]
            // The last digit has bits that say nothing.
            #expect(key.open(changed.utf8) == nil || place == token.indices.last)
        }
        #expect(key.open("".utf8) == nil)
    }

    @Test func valuesComeBackFromTheirBytes() {
        let values: [MessagePack] = [
            .null, .bool(true), .bool(false), .integer(0), .integer(127), .integer(-32), .integer(-33), .integer(.min),
            .integer(.max), .double(1.5), .string(""), .string(String(repeating: "ä", count: 200)), .bytes([]),
            .bytes([UInt8](repeating: 7, count: 300)), .array([]),
            .array((0..<20).map { .integer($0) }), .array([.array([.bool(true), .bytes([1])])]),
        ]
        for value in values { #expect(MessagePack(value.encoded) == value) }
        // As Python's msgpack packs them.
        #expect(
            MessagePack([0x93, 0x01, 0xCD, 0x01, 0x00, 0xD1, 0xFF, 0x00])
                == .array([.integer(1), .integer(256), .integer(-256)]))
        for bytes: [UInt8] in [[], [0x91], [0xC4, 5, 1], [0xDC, 0xFF, 0xFF], [0x01, 0x01], [0xC1], [0xA1, 0xFF]] {
            #expect(MessagePack(bytes) == nil, "\(bytes)")
        }
        #expect(MessagePack([UInt8](repeating: 0x91, count: 100_000)) == nil)
    }

    @Test func tokensSayWhatTheyWereMadeWith() throws {
        var name = Array("/tmp/ringfort-keys-XXXXXX".utf8CString)
        mkdtemp(&name)
        let directory = String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer {
            for number in 0..<10 { unlink("\(directory)/\(number)") }
            rmdir(directory)
        }
        let keys = try FernetKeys(directory: KeyDirectory(directory))
        var texts: [String] = []
        let scopes: [Token.Scope] = [
            .nothing, .project("admin"), .project("0123456789abcdef0123456789abcdef"), .domain("default"), .system,
        ]
        for scope in scopes {
            let token = Token(
                user: "0123456789abcdef0123456789abcdef", methods: [.password, .token], scope: scope,
                issued: 1_700_000_000, expires: 1_700_003_600, auditIDs: [[UInt8](repeating: 1, count: 16)])
            let text = try token.sealed(by: keys)
            // What keystonemiddleware and proxies have room for.
            #expect(text.hasPrefix("gAAAAA") && text.utf8.count < 255)
            #expect(Token(text.utf8, keys, now: 1_700_000_001) == token)
            texts.append(text)
        }
        let group = "0123456789abcdef0123456789abcdef"
        let federation = Token.Federation(provider: "corporate", way: "openid", groups: [group, "staff"])
        var member = Token(
            user: group, methods: [.mapped], scope: .project(group), issued: 1, expires: 2, auditIDs: [[1]],
            federation: federation)
        member.federation?.groups = [String](repeating: group, count: FederatedUsers.mostGroups)
        let long = Array(try member.sealed(by: keys).utf8)
        #expect(long.withUnsafeBytes { UserDirectory.isOfIdentityService($0) })
        for (scope, federation, access, trust) in [
            (scopes[0], federation, nil, nil), (scopes[1], federation, nil, nil), (scopes[3], federation, nil, nil),
            (scopes[4], federation, nil, nil), (scopes[2], nil, "0123456789abcdef0123456789abcdef", nil),
            // What was lent is all that there is, wherever its owner has come from.
            (scopes[2], federation, "x", nil), (scopes[2], federation, nil, "x"),
        ] as [(Token.Scope, Token.Federation?, String?, String?)] {
            let token = Token(
                user: "jane", methods: [.mapped], scope: scope, issued: 1_700_000_000, expires: 1_700_003_600,
                auditIDs: [[1]], trust: trust, accessToken: access, federation: federation)
            #expect(Token(try token.sealed(by: keys).utf8, keys, now: 1_700_000_001) == token)
            #expect((token.federation == nil) == (access != nil || trust != nil || scope == .system))
        }
        // The next rotation opens them still, the third one no more.
        for rotation in 1...3 {
            try FernetKeys.rotate(directory: KeyDirectory(directory), endsTokens: true)
            let opened = Token(texts[0].utf8, keys, now: 1_700_000_001 + Int64(rotation))
            #expect((opened != nil) == (rotation < 2), "rotation \(rotation)")
        }
    }

    @Test func rotationsEndNoTokenBeforeItsTime() throws {
        var name = Array("/tmp/ringfort-keys-XXXXXX".utf8CString)
        mkdtemp(&name)
        let directory = String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer {
            for number in 0...3 { unlink("\(directory)/\(number)") }
            rmdir(directory)
        }
        _ = try FernetKeys(directory: KeyDirectory(directory))
        try FernetKeys.rotate(directory: KeyDirectory(directory))
        // The first key was in use a moment ago.
        #expect(throws: FernetKeys.Damaged.self) { try FernetKeys.rotate(directory: KeyDirectory(directory)) }
        #expect(access("\(directory)/1", F_OK) == 0 && access("\(directory)/3", F_OK) != 0)
        try FernetKeys.rotate(directory: KeyDirectory(directory), endsTokens: true)
        #expect(access("\(directory)/1", F_OK) != 0 && access("\(directory)/3", F_OK) == 0)
    }

    @Test func passwordsAreKeptAsPasslibDoes() throws {
        let stored = try Password.hash("pässword", cost: Password.releasedCost)
        #expect(stored.hasPrefix("$scrypt$ln=15,r=8,p=1$"))
        #expect(Password.isRight("pässword", for: stored))
        #expect(!Password.isRight("password", for: stored))
        // passlib.hash.scrypt.using(rounds=4, salt=b"0123456789abcdef").hash("secret")
        let known = "$scrypt$ln=4,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$\(Self.digest)"
        #expect(Password.isRight("secret", for: known))
        for broken in ["", "secret", "$scrypt$ln=40,r=8,p=1$AAAA$AAAA", "$scrypt$ln=x$AAAA$AAAA"] {
            #expect(!Password.isRight("secret", for: broken))
        }
    }

    private static let digest = "gEeb/KeWbm5g.kBQOFr1yJbkjBxxxDOkhSmrSXFFwOg"
}
