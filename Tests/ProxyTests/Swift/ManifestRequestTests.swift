import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct ManifestRequestTests {
    private func parse(_ text: String, maximum: Int = 10) throws(SwiftError) -> ManifestRequest {
        try ManifestRequest(
            parsing: Array(text.utf8), own: ObjectName(account: [97], container: [99], object: [111]),
            maximumSegments: maximum)
    }

    @Test func parts() throws {
        let request = try parse(
            #" [{"path": "/c/x//y", "etag": "\"ab\"", "size_bytes": "7", "range": "2-"}, {"data": "QUI"}, {"path": "d/z"}] "#
        )
        var first = ManifestRequest.ObjectPart(
            path: Array("/c/x//y".utf8), container: [99], object: Array("x//y".utf8))
        first.etag = Array("ab".utf8)
        first.size = 7
        first.range = Array("2-".utf8)
        let last = ManifestRequest.ObjectPart(path: Array("d/z".utf8), container: [100], object: [122])
        #expect(request.parts == [.object(first), .bytes([65, 66]), .object(last)])
        #expect(first.resolved(size: 7) == 2..<7)
        #expect(first.resolved(size: 2) == nil)
        #expect(last.resolved(size: 3) == 0..<3)
    }

    @Test(arguments: [
        ("", "Manifest must be valid JSON.\n"),
        ("[1, 2", "Manifest must be valid JSON.\n"),
        ("{\"path\": \"/c/x\"}", "Manifest must be a list.\n"),
        ("[]", "Inline data segments require at least one object-backed segment.\n"),
        ("[{\"data\": \"QUI=\"}]", "Inline data segments require at least one object-backed segment.\n"),
        ("[7]", "Index 0: not a JSON object\n"),
        ("[{}]", "Index 0: expected keys to include one of data or path\n"),
        (
            "[{\"path\": \"/c/x\"}, {\"path\": \"/c/y\", \"teag\": 1, \"b\": 2}]",
            "Index 1: extraneous keys \"b\", \"teag\"\n"
        ),
        ("[{\"path\": \"/c/x\", \"path\": \"/c/y\"}]", "Index 0: repeated key \"path\"\n"),
        ("\u{FEFF}[7]", "Index 0: not a JSON object\n"),
        ("[{\"path\": 5}]", "Index 0: \"path\" must be a string\n"),
        ("[{\"path\": \"/c/x\", \"etag\": 5}]", "Index 0: \"etag\" must be a string or null (if provided)\n"),
        (
            "[{\"path\": \"/c/\"}]",
            "Index 0: path does not refer to an object. Path must be of the form /container/object.\n"
        ),
        ("[{\"path\": \"/c/x\", \"size_bytes\": \"a\"}]", "Index 0: invalid size_bytes\n"),
        ("[{\"path\": \"c/o\"}]", "Index 0: manifest must not include itself as a segment\n"),
        ("[{\"path\": \"/c/x\", \"range\": \"a\"}]", "Index 0: invalid range\n"),
        ("[{\"path\": \"/c/x\", \"range\": \"0-1,3-4\"}]", "Index 0: multiple ranges (only one allowed)\n"),
        ("[{\"path\": \"/c/x\", \"range\": \"5-\", \"size_bytes\": 5}]", "Index 0: unsatisfiable range\n"),
        ("[{\"data\": \"*\"}, {\"path\": \"/c/x\"}]", "Index 0: data must be valid base64\n"),
        ("[{\"data\": \"\"}, {\"path\": \"/c/x\"}]", "Index 0: too small; each segment must be at least 1 byte.\n"),
        (
            "[{\"path\": \"/c/x\", \"size_bytes\": 0}, {\"path\": \"/c/y\", \"size_bytes\": 0}]",
            "Index 0: too small; each segment must be at least 1 byte.\n"
        ),
    ])
    func refuses(_ text: String, _ sentence: String) {
        #expect(throws: SwiftError(400, sentence)) { try parse(text) }
    }

    @Test func counts() {
        let text = "[" + Array(repeating: "{\"path\": \"/c/x\"}", count: 11).joined(separator: ",") + "]"
        #expect(throws: SwiftError(413, "Number of object-backed segments must be <= 10")) { try parse(text) }
        let data = "[{\"path\": \"/c/x\"}" + String(repeating: ",{\"data\": \"QUI=\"}", count: 20) + "]"
        #expect(throws: SwiftError(413, "Number of segments must be <= 20")) { try parse(data) }
        // Neither the answer nor the memory grows with what is wrong.
        let wrong = "[" + Array(repeating: "1", count: 100_000).joined(separator: ",") + "]"
        #expect { try parse(wrong) } throws: { ($0 as? SwiftError)?.text?.count ?? .max < 50_000 }
    }
}
