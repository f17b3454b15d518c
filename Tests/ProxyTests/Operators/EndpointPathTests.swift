import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct EndpointPathTests {
    private func parse(_ path: String) throws(SwiftError) -> [String] {
        let path = try EndpointPath(parsing: Array("/endpoints/\(path)".utf8))
        return ["\(path.version)"]
            + [path.account, path.container, path.object].compactMap { $0 }.map { String(decoding: $0, as: UTF8.self) }
    }

    @Test func names() throws {
        #expect(try parse("v1/AUTH_a") == ["1", "AUTH_a"])
        #expect(try parse("AUTH_a/c%20d") == ["1", "AUTH_a", "c d"])
        #expect(try parse("v2/AUTH_a/c/o//p/") == ["2", "AUTH_a", "c", "o//p/"])
        #expect(try parse("v1.0/AUTH_a/c/") == ["1", "AUTH_a", "c"])
    }

    @Test(arguments: ["", "v1", "v1/", "v3/AUTH_a", "AUTH_a//o", "v1/a%00", "AUTH_a/%ff"])
    func mistakes(_ path: String) { #expect(throws: SwiftError.self) { try parse(path) } }
}
