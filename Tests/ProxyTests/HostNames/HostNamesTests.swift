import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct HostNamesTests {
    private func decide(
        _ host: String, depth: Int = 0, _ aliases: [String: String?] = [:]
    ) throws -> HostNames.Decision {
        let values = ["host-names.domains": "store.example, .cdn.example", "host-names.aliases": "\(depth)"]
        let names = try #require(try HostNames(SettingValues(values)))
        return names.decide(Array(host.utf8)) { name in
            guard let alias = aliases[String(decoding: name, as: UTF8.self)] else { return .unknown }
            return alias.map { .of(Array($0.utf8)) } ?? .none
        }
    }

    private func below(_ path: String) -> HostNames.Decision { .below(Array(path.utf8)) }

    @Test(arguments: [
        ("AUTH_test.store.example", "/v1/AUTH_test"), ("auth-test.store.example:8080", "/v1/AUTH_test"),
        ("Auth_test.STORE.example.", "/v1/AUTH_test"), ("photos.cdn.example", "/v1/AUTH_photos"),
        ("my-lab.cdn.example", "/v1/AUTH_my-lab"), ("Cats.auth_test.store.example", "/v1/AUTH_test/Cats"),
    ])
    func lead(_ host: String, _ path: String) throws { #expect(try decide(host) == below(path)) }

    @Test(arguments: [
        "store.example", "store.example:80", "other.example", "127.0.0.1:8080", "[::1]:8080", "xstore.example", "",
    ])
    func sayNothing(_ host: String) throws { #expect(try decide(host) == .plain) }

    @Test(arguments: [
        "a.b.c.store.example", ".store.example", "a..store.example", "a/b.store.example", "a?.store.example",
    ])
    func areRefused(_ host: String) throws {
        #expect(try decide(host) == .refused(SwiftError(400, "Bad domain in host header")))
    }

    @Test func namesAreNoLongerThanInDNS() throws {
        let long = String(repeating: "a.", count: 127) + "example"
        #expect(try decide(long, depth: 1) == .refused(SwiftError(400, "Bad domain in host header")))
    }

    @Test func aliasesAreFollowed() throws {
        let aliases = ["www.cats.example": "Cats.photos.store.example", "a.example": "b.example", "b.example": nil]
        #expect(try decide("WWW.cats.example:80", depth: 1, aliases) == below("/v1/AUTH_photos/Cats"))
        #expect(
            try decide("a.example", depth: 2, aliases)
                == .refused(SwiftError(400, "CNAME lookup failed to resolve to a valid domain")))
        #expect(
            try decide("a.example", depth: 1, aliases) == .refused(SwiftError(400, "CNAME lookup failed after 1 tries"))
        )
        #expect(try decide("New.example", depth: 1, aliases) == .ask(Array("new.example".utf8)))
        // Those of this machine and this network.
        for host in ["localhost:8080", "10.1.2.3", "[::1]", "store.example"] {
            #expect(try decide(host, depth: 1, aliases) == .plain)
        }
    }

    @Test func needADomain() throws {
        #expect(try HostNames(SettingValues([:])) == nil)
        #expect(throws: SettingError.self) { try HostNames(SettingValues(["host-names.domains": "a b"])) }
        #expect(throws: SettingError.self) {
            try HostNames(SettingValues(["host-names.domains": "a", "host-names.aliases": "11"]))
        }
        for server in ["x", "1.2.3.4:0", "1.2.3.4:x", "1.2.3.0/24", "::1"] {
            #expect(throws: SettingError.self) {
                try AliasLookup.Server(SettingValues(["host-names.server": server]))
            }
        }
        #expect(try AliasLookup.Server(SettingValues(["host-names.server": "1.2.3.4:5353"]))?.port == 5353)
    }
}
