import JSON
import Testing

@testable import SiteRecovery

@Suite struct SettingRecordTests {
    @Test(arguments: [
        #"{"encrypts_links":false}"#, #"{"policy":{"name":"gold","erasure":null}}"#, #"{"setting":"a","value":"b"}"#,
        #"{"setting":"a","value":"b","access_key":"c","secret_key":"d"}"#,
    ])
    func aRecordKeepsItsBytes(_ text: String) throws {
        let record = try JSONValue(parsing: Array(text.utf8)).read(as: SettingRecord.self)
        #expect(String(decoding: record.stored.bytes(in: .compact), as: UTF8.self) == text)
    }

    @Test func aValueOfTheWrongTypeIsRefused() {
        let json: JSONValue = ["setting": "a", "value": true]
        let error = #expect(throws: InvalidValue.self) { try json.read(as: SettingRecord.self) }
        #expect(error?.description == "'value' is not of type 'string'")
    }
}
