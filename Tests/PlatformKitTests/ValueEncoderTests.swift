import JSON
import Testing

@testable import PlatformKit

struct ValueEncoderTests {
    private enum Kind: String, StoredValue { case inUse = "in-use" }

    private struct Part: StoredValue, Equatable {
        var volumeID = "v"
        var kind: Kind?
    }

    private struct Row: StoredValue, Equatable {
        var accessV4: String?
        var minRAM: Int?
        var endedAt: Int64?
        var isPublic: Bool?
        var ratio: Double?
        var parts = [Part(kind: .inUse)]
        var byName = ["someKey": [Part()], "a": []]
        var document: JSONValue = ["asItIs": [1, .null]]
    }

    private struct Exact: StoredValue, Equatable {
        enum CodingKeys: String, ExactKey { case imageRef }
        var imageRef = "i"
    }

    /// Released rows have this text, and some queries search it.
    @Test func theStoredFormHasEveryPropertyInOrder() throws {
        let expected = """
            {"access_v4": null, "min_ram": null, "ended_at": null, "is_public": null, "ratio": null, \
            "parts": [{"volume_id": "v", "kind": "in-use"}], \
            "by_name": {"a": [], "someKey": [{"volume_id": "v", "kind": null}]}, "document": {"asItIs": [1, null]}}
            """
        #expect(Row().stored.text == expected)
        let full = Row(accessV4: "a", minRAM: 1, endedAt: 1 << 60, isPublic: false, ratio: 0.5)
        for row in [Row(), full] { #expect(try ValueDecoder.decode(Row.self, from: row.stored, named: "row") == row) }
    }

    @Test func aRequestLeavesNilOutAndCanKeepItsSpelling() {
        #expect(ValueEncoder.encode([Part()], omittingNil: true).text == #"[{"volume_id": "v"}]"#)
        #expect(Exact().stored.text == #"{"imageRef": "i"}"#)
    }

    @Test func anUnexpectedResponseIsNotTheClientsMistake() {
        let fault = #expect(throws: Fault.self) { try Reply(200, ["part": ["kind": "new"]]).read(Part.self, "part") }
        #expect(fault?.status == 500 && fault?.detail?.contains("volume_id") == true)
    }
}
