import Ring
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct InfoDocumentTests {
    private func json(_ document: InfoDocument) throws -> JSONValue { try JSONValue(parsing: document.json()) }

    @Test func whatClientsLookFor() throws {
        let document = try json(
            InfoDocument(
                version: "1.0\"x",
                policies: [
                    .init(name: "gold", aliases: ["best", "gold"], isDefault: true), .init(name: "tin"),
                ], constraints: Constraints()))
        let swift = try #require(document["swift"])
        #expect(swift["version"] == .string("1.0\"x"))
        #expect(
            try swift["policies"]
                == JSONValue(
                    parsing: #"[{"name":"gold","aliases":"gold, best","default":true},{"name":"tin","aliases":"tin"}]"#
                        .utf8))
        for (name, value) in [
            ("max_file_size", 5_368_709_122), ("max_meta_count", 90), ("container_listing_limit", 10_000),
        ] {
            #expect(swift[name]?.integer == value, "\(name)")
        }
        #expect(document["slo"]?["max_manifest_segments"]?.integer == 10_000)
        #expect(document["bulk_delete"]?["max_deletes_per_request"]?.integer == 10_000)
        #expect(document["bulk_upload"]?["max_failed_extractions"]?.integer == 1000)
        #expect(document["tempurl"]?["allowed_digests"]?.array?.count == 3)
        #expect(document["formpost"]?["allowed_digests"]?.array?.count == 3)
        #expect(document["symlink"]?["symloop_max"]?.integer == 2)
        #expect(document["tempauth"] != nil)
        #expect(document["s3api"]?["max_bucket_listing"]?.integer == 1000)
    }

    /// Clients and test suites skip what is not listed.
    @Test func whatIsNotThereIsNotNamed() throws {
        var document = InfoDocument(version: "1", policies: [], constraints: Constraints())
        document.hasUsers = false
        let sections = try json(document)
        for name in ["tempauth"] {
            #expect(sections[name] == nil, "\(name)")
        }
    }
}
