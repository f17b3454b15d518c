import Access
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct StaticManifestTests {
    private static func hex(_ text: String) -> [UInt8] { ByteText.hex(BodyDigest.md5(Array(text.utf8))) }

    private static func object(_ name: String, size: Int64, range: Range<Int64>? = nil, isManifest: Bool = false)
        -> Segment
    {
        Segment(
            .object(
                SegmentObject(
                    container: [99], object: Array(name.utf8), etag: hex(name), size: size, range: range,
                    isManifest: isManifest)))
    }

    private static let segments = [
        object("1", size: 5), Segment(.bytes([0, 1, 255])), object("2/ü\"", size: 9, range: 2..<4),
        object("3", size: 7, isManifest: true),
    ]

    @Test func isReadAsItWasWritten() throws {
        let (text, whole) = try #require(StaticManifest.encode(Self.segments.map { StaticManifest.Entry($0) }))
        let source = StaticSegments(text)
        for segment in Self.segments { #expect(source.next() == .segment(segment)) }
        #expect(source.next() == .end)
        #expect(whole.size == 5 + 3 + 2 + 7)
        // Same as in OpenStack Swift: a part of an object counts with its range.
        let tags = Self.hex("1") + ByteText.hex(BodyDigest.md5([0, 1, 255])) + Self.hex("2/ü\"") + Array(":2-3;".utf8)
        #expect(whole.etag == ByteText.hex(BodyDigest.md5(tags + Self.hex("3"))))
    }

    @Test func nothingIsLargerThanAnythingMayBe() {
        let half = StaticManifest.Entry(Self.object("1", size: ObjectKind.Manifest.maxSize / 2))
        #expect(StaticManifest.encode([half, half])?.whole.size == ObjectKind.Manifest.maxSize / 2 * 2)
        #expect(StaticManifest.encode([half, half, half]) == nil)
        #expect(StaticManifest.encode([StaticManifest.Entry](repeating: half, count: 1000)) == nil)
    }

    @Test func clientsGetWhatTheySent() throws {
        let (text, _) = try #require(StaticManifest.encode(Self.segments.map { StaticManifest.Entry($0) }))
        let client = try #require(StaticManifest.clientForm(of: text))
        let own = ObjectName(account: [97], container: [99], object: [111])
        let again = try ManifestRequest(parsing: client, own: own, maximumSegments: 3)
        #expect(again == ManifestRequest(stored: text))
        #expect(again.parts.count == 4)
    }

    @Test(arguments: [
        "", "{}", "[1]", "[{}]", #"[{"name": "/c/o"}]"#, #"[{"name": "c", "bytes": 1, "hash": ""}]"#,
        #"[{"name": "/c/o", "bytes": -1, "hash": ""}]"#, #"[{"name": "/c/o", "bytes": 3, "hash": "", "range": "1-3"}]"#,
        #"[{"data": "?"}]"#, #"[{"name": "/c/o", "bytes": 1, "hash": ""}"#,
    ])
    func damageIsNoticed(_ text: String) {
        let source = StaticSegments(Array(text.utf8))
        var step = source.next()
        while case .segment = step { step = source.next() }
        guard case .failed = step else {
            Issue.record("\(text) gave \(step)")
            return
        }
        #expect(StaticManifest.clientForm(of: Array(text.utf8)) == nil)
    }
}
