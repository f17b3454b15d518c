import Testing

@testable import Proxy

@Suite struct NameCheckTests {
    private func text(_ path: String, _ values: [String: String]) throws -> String? {
        try NameCheck(SettingValues(values))?.refusal(of: Array(path.utf8)).map {
            String(decoding: $0.text ?? [], as: UTF8.self)
        }
    }

    @Test func names() throws {
        let start = "Object/Container/Account name "
        #expect(
            try text("/v1/a/c/o\"", ["name-check.forbidden": "\"<é"]) == start + "contains forbidden chars from \"<é")
        #expect(try text("/v1/a/c/é", ["name-check.forbidden": "\"<é"]) != nil)
        #expect(try text("/v1/a/c/è", ["name-check.forbidden": "\"<é"]) == nil)
        #expect(try text("/v1/a/12345", ["name-check.longest": "10"]) == start + "longer than the allowed maximum 10")
        #expect(try text("/v1/a/1234", ["name-check.longest": "10"]) == nil)
        let dots = ["name-check.pattern": #"/\.\.?(/|$)"#]
        #expect(try text("/v1/a/c/x/../y", dots)?.contains("forbidden substring") == true)
        #expect(try text("/v1/a/c/..", dots) != nil)
        #expect(try text("/v1/a/c/..x/.y", dots) == nil)
    }

    @Test func aNameThatTakesTooLongToCheckIsRefused() throws {
        let path = "/v1/a/c/" + String(repeating: "a", count: 1000) + "!"
        #expect(try text(path, ["name-check.pattern": "(a|aa)+$"])?.contains("takes too long") == true)
    }

    @Test func patternsThatMayTakeForEverAreRefused() throws {
        let repetitions = ["(a{1,255}){1,255}", "((a{0,99}){0,99}){9}", "[{](a{99}b){99}", "a{1001}"]
        for pattern in ["(", #"(a)\1"#, String(repeating: "a", count: 257)] + repetitions {
            #expect(throws: SettingError.self) { try text("/", ["name-check.pattern": pattern]) }
        }
        #expect(try text("/v1/a/abc{", ["name-check.pattern": "^/v1/[^/]+/([a-z]{3}|[]{}]{255}){1,2}[{]$"]) != nil)
        #expect(try text(#"/\1"#, ["name-check.pattern": #"\\1"#]) != nil)
        #expect(try NameCheck(SettingValues([:])) == nil)
    }
}
