import JSON
import Testing

@testable import Access

/// JSON, PEM and ACLs as people save and type them.
@Suite struct SavedFileTests {
    private func jsonProblem(_ text: String) -> String? {
        do { _ = try JSONDocument.parse(Array(text.utf8)) } catch { return error.description }
        return nil
    }

    private func pem(_ text: String) -> String {
        do { return String(decoding: try PEMText.normalized(Array(text.utf8)), as: UTF8.self) } catch {
            return error.description
        }
    }

    @Test func byteOrderMarksAndUTF16AreRead() {
        let text = "{\"name\": \"ü😀\"}"
        let units = Array(("\u{FEFF}" + text).utf16)
        let littleEndian = units.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        let bigEndian = units.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        for file in [Array(text.utf8), Array(("\u{FEFF}" + text).utf8), littleEndian, bigEndian] {
            #expect(SavedText.utf8(file) == Array(text.utf8))
        }
        #expect((try? JSONDocument.parse(Array(littleEndian.dropLast()))) == nil)
    }

    @Test(arguments: [
        ("{\r\n \"a\": [1],\r\n}", "line 2, column 10: a comma is not allowed before '}'"),
        ("[1,\r]", "line 1, column 3: a comma is not allowed before ']'"),
        ("{\"a\": 1,\n \"a\": 2}", "line 2, column 2: the key \"a\" is repeated"),
        ("{'a': 1}", "line 1, column 2: expected a key in double quotes"),
        ("{\"ü\": True}", "line 1, column 7: expected a value"),
        ("{\"a\": 1\n\"b\": 2}", "line 2, column 1: expected ',' or '}'"),
        ("{\"a\": [1", "line 1, column 9: the text ends early; expected ',' or ']'"),
        (#"["\ud800\n"]"#, "line 1, column 9: invalid escape sequence"),
        ("{} {}", "line 1, column 4: more text follows the end of the document"),
    ])
    func jsonErrorsNameLineAndCause(_ text: String, _ problem: String) {
        #expect(jsonProblem(text) == problem)
    }

    @Test(arguments: ["012345678901", "1.10", "+1", ".5", "1.", "1e999", "-0", "12", "1.5"])
    func numbersKeepTheirTextOnlyInConditions(_ text: String) throws {
        let document = try JSONDocument.parse(Array(#"{"Condition": {"a": [\#(text)]}, "Action": \#(text)}"#.utf8))
        let value = try #require(document["Condition"]?["a"]?.array?.first)
        #expect(value.string ?? value.text == text)
        #expect(document["Action"]?.double == Double(text))
    }

    @Test func valuesNestEightDeep() {
        #expect(jsonProblem("[[[[[[[1]]]]]]]") == nil)
        #expect(jsonProblem("[[[[[[[[ 1]]]]]]]]") == "line 1, column 10: values are nested more than 8 deep")
    }

    @Test func compactingKeepsStrings() {
        let text = #"{ "a b" : [ "c \" d\\" , 1 ] }"# + "\r\n"
        #expect(JSONDocument.compacted(Array(text.utf8)) == Array(#"{"a b":["c \" d\\",1]}"#.utf8))
    }

    @Test func pemIsNormalized() {
        let block = "-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n"
        for newline in ["\n", "\r\n", "\r", "  \n\n  "] {
            let saved = "\u{FEFF}" + block.split(separator: "\n").joined(separator: newline) + newline
            #expect(pem("subject=CN = a\n" + saved + saved) == block + block)
        }
    }

    @Test(arguments: [
        ("-----BEGIN A-----\nQUJD\n-----END A----------BEGIN A-----\nQUJD\n-----END A-----", "line 3: END and BEGIN"),
        ("-----BEGIN A-----\nQUJD\n-----END A-----\n----BEGIN A-----\nQUJD", "line 4: expected a line such as"),
        ("-----BEGIN A-----\nQU%D\n-----END A-----", "line 2: expected base64"),
        ("\n-----BEGIN A-----\nQUJD\n", "line 2: the block has no END line"),
        ("-----BEGIN A-----\nProc-Type: 4,ENCRYPTED\n", "line 2: the key is encrypted"),
    ])
    func pemErrorsNameLineAndCause(_ text: String, _ start: String) {
        #expect(pem(text).hasPrefix(start))
    }

    @Test func anAccountACLDoesNotRepeatAKey() {
        let text = Array(#"{"admin":["a"],"admin":["b"]}"#.utf8)
        let error = #expect(throws: AccountACL.ParseError.self) { try AccountACL(parsing: text) }
        let message = String(decoding: error?.text ?? [], as: UTF8.self)
        #expect(message.contains("Key \"admin\" is repeated"))
    }

    @Test(arguments: [".r:*,.r:-Thief.Example", ".r:*,.r:-https://thief.example/", ".r:*,.r:-thief.example/*"])
    func aStoredReferrerDenialApplies(_ stored: String) {
        let acl = ContainerACL(stored: Array(stored.utf8), for: .read)
        #expect(!acl.allows(nil, referrer: Array("https://thief.example/page".utf8), listing: false))
        #expect(acl.allows(nil, referrer: Array("https://friend.example/page".utf8), listing: false))
    }

    @Test(arguments: [".r:*,.r:-https://thief.example/", ".r:www.*.example"])
    func aReferrerIsAHost(_ list: String) {
        #expect(throws: ContainerACL.ParseError.self) { try ContainerACL(parsing: Array(list.utf8), for: .read) }
    }
}
