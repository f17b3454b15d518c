import JSON
import Testing

@testable import PlatformKit

struct ValueDecoderTests {
    private struct Request: StoredValue, Equatable {
        let volumeID: String
        var size: Int?
        var isPublic: Bool?
        var metadata: [String: String]?
    }

    @Test func anOptionalIsNilOnlyForNull() throws {
        let request = try ValueDecoder.decode(Request?.self, from: ["volume_id": "v"], named: "restore")
        #expect(request == Request(volumeID: "v"))
        #expect(try ValueDecoder.decode(Bool?.self, from: false, named: "flag") == false)
        #expect(try ValueDecoder.decode(Request?.self, from: .null, named: "restore") == nil)
    }

    @Test func numbersAndBooleansMayBeStringsAndWhatIsStoredReadsBack() throws {
        let json: JSONValue = ["volume_id": "v", "size": "12", "is_public": "True", "metadata": ["someKey": "{"]]
        let request = try ValueDecoder.decode(Request.self, from: json, named: "volume")
        #expect(request == Request(volumeID: "v", size: 12, isPublic: true, metadata: ["someKey": "{"]))
        #expect(try ValueDecoder.decode(Request.self, from: request.stored, named: "volume") == request)
    }

    @Test(arguments: [("colour", "red"), ("size", "1.5"), ("is_public", "perhaps"), ("metadata", "none")])
    func aRefusalNamesTheField(name: String, value: String) {
        let fault = #expect(throws: Fault.self) {
            try ValueDecoder.decode(Request.self, from: ["volume_id": "v", name: .string(value)], named: "volume")
        }
        #expect(fault?.status == 400 && fault?.message.contains(name) == true)
    }
}
