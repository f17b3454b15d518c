import JSON
import Testing

/// Stored JSON as `Codable` values, and the styles in which JSON is written.
@Suite struct JSONCodingTests {
    private struct Register: Decodable {
        struct Disk: Decodable {
            enum Kind: String, Decodable { case ssd }

            let device: UInt16
            let kind: Kind?
        }

        let disks: [Disk]
        let isPaused: Bool
        let port: Int?

        init(from decoder: any Decoder) throws {
            let object = try JSONObject(from: decoder)
            disks = try object["disks"]
            isPaused = try object["paused", default: false]
            port = try object["port", where: { (port: Int?) in port != 0 }]
        }
    }

    private func read(_ text: String) throws -> Register { try JSONValue(parsing: text.utf8).read() }

    @Test func absentAndUnknownMembersAreAccepted() throws {
        let register = try read(#"{"disks": [{"device": 3, "kind": null}], "later": 1}"#)
        #expect(register.disks.map(\.device) == [3] && !register.isPaused && register.port == nil)
    }

    @Test(arguments: [
        ("[]", "the document is not of type 'object'"),
        ("{}", "'disks' is missing"),
        (#"{"disks": [{}]}"#, "'disks[0].device' is missing"),
        (#"{"disks": [{"device": "3"}]}"#, "'disks[0].device' is not of type 'integer'"),
        (#"{"disks": [{"device": 65536}]}"#, "'disks[0].device' is out of range"),
        (#"{"disks": [{"device": 3, "kind": "secret"}]}"#, "'disks[0].kind' has an invalid value"),
        (#"{"disks": [], "paused": "true"}"#, "'paused' is not of type 'boolean'"),
        (#"{"disks": [], "port": 0}"#, "'port' has an invalid value"),
    ])
    func anErrorNamesTheFieldButNotTheValue(_ text: String, _ message: String) {
        let error = #expect(throws: InvalidValue.self) { try read(text) }
        #expect(error?.description == message)
    }

    @Test func fieldsKeepTheirOrder() {
        let (none, size): (String?, UInt64?) = (nil, 7)
        let all = JSONValue(fields: ["z": none, "size": size, "weight": 1.0, "names": ["a"]])
        #expect(all.text == #"{"z": null, "size": 7, "weight": 1.0, "names": ["a"]}"#)
        let some = JSONValue(omittingNil: ["z": none, "size": size, "off": false.ifSet, "null": JSONValue.null])
        #expect(some.adding(["a": none]).text == #"{"size": 7, "null": null, "a": null}"#)
    }

    @Test(arguments: [
        (JSONStyle.spaced, #"{"a": ["\u000a\u007f\u00e9\ud83d\ude00\"\\", 1]}"#),
        (JSONStyle.compact, #"{"a":["\n\u007fé😀\"\\",1]}"#),
        (JSONStyle.compactASCII, #"{"a":["\n\u007f\u00e9\ud83d\ude00\"\\",1]}"#),
    ])
    func styles(_ style: JSONStyle, _ text: String) {
        let value: JSONValue = ["a": ["\n\u{7F}é😀\"\\", 1]]
        #expect(String(decoding: value.bytes(in: style), as: UTF8.self) == text)
    }
}
