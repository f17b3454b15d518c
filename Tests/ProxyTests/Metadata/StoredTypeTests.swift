import S3Protocol
import StorageWire
import Testing

@testable import Proxy

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

@Suite struct StoredTypeTests {
    private static let large = ObjectKind.Manifest(size: 12, etag: Array("ab".utf8))

    @Test(
        arguments: [
            "", "a/b", "a/b;swift_version=", "a/b;swift_version=1.5_a", "a/b;swift_version_etag=7;swift_version=2;x=y",
            "a/b;swift_version=;swift_version=3", "a/b; swift_version=4", "a/b;Swift_Version=5", "a/b;swift_version=x",
            "a/b;swift_pending=1", "a/b;swift_pending=;x", "a/b;swift_pending=1;swift_checksum=CRC32C",
        ])
    func aRowsShortcutsAgreeWithTheWholeType(_ text: String) {
        let type = StoredType(bytes(text))
        let row = TableRow(
            name: VersionName.encode([97], VersionID(Timestamp(ticks: 1))), timestamp: Timestamp(ticks: 1),
            deleted: false, policy: 0, bytes: 0, count: 0,
            value: ObjectRowValue(etag: [1, 2], contentType: bytes(text)).encoded())
        #expect(row.pointerID == type.pointer.flatMap { VersionID(parsing: $0.id) })
        #expect(row.isPending == type.isPending)
    }

    @Test(
        arguments: [
            ("text/plain", "text/plain", nil),
            ("text/plain; charset=utf-8", "text/plain; charset=utf-8", nil),
            ("", "", nil),
            (";", ";", nil),
            ("a/b;swift_bytes=12;swift_etag=ab", "a/b", large),
            ("a/b; charset=x;swift_bytes=12;swift_etag=ab", "a/b; charset=x", large),
            ("a/b;swift_bytes=", "a/b;swift_bytes=", nil),
            ("a/b;=swift_x;;swift_checksum=CRC32C", "a/b;=swift_x;", nil),
            ("a/b;swift_bytes=12;swift_etag=ab;swift_checksum=SHA1-parts", "a/b", large),
        ] as [(String, String, ObjectKind.Manifest?)])
    func parses(_ text: String, _ visible: String, _ expected: ObjectKind.Manifest?) {
        let type = StoredType(Array(text.utf8))
        #expect(String(decoding: type.visible, as: UTF8.self) == visible)
        #expect(type.manifest == expected)
        #expect(String(decoding: type.bytes, as: UTF8.self) == text)
    }

    @Test func anotherTypeOfTheSameObject() {
        let type = StoredType(Array("a/b;swift_bytes=12;swift_etag=ab".utf8)).with(visible: Array("c/d;e=f".utf8))
        #expect(String(decoding: type.bytes, as: UTF8.self) == "c/d;e=f;swift_bytes=12;swift_etag=ab")
    }

    /// Every parameter, in the order in which release 1.0.0 stores them.
    private static let parameters = [
        ";swift_bytes=12;swift_etag=ab", ";swift_upload=u1",
        ";swift_link=c/o%20", ";swift_link_account=AUTH_a", ";swift_link_etag=cd", ";swift_link_bytes=3",
        ";swift_link_slo_etag=ef",
        ";swift_version=1402464677.04188;swift_version_etag=01;swift_version_bytes=81", ";swift_version_slo_etag=23",
        ";swift_uploader=AUTH_b%3B", ";swift_policy=2", ";swift_class=STANDARD_IA", ";swift_body=u2", ";swift_copies=k",
        ";swift_modified=5", ";swift_written=6", ";swift_order=7", ";swift_pending=1", ";swift_checksum=SHA256-parts",
    ]
    private static let everything = StoredType(bytes("a/b" + parameters.joined()))

    private func text(_ type: StoredType) -> String { String(decoding: type.bytes, as: UTF8.self) }

    @Test func everyParameterKeepsItsSpellingAndItsPlace() {
        let type = Self.everything
        #expect(text(type) == "a/b" + Self.parameters.joined())
        #expect(type.manifest == ObjectKind.Manifest(size: 12, etag: bytes("ab"), upload: bytes("u1")))
        let link = ObjectKind.Link(
            path: bytes("c/o%20"), account: bytes("AUTH_a"), etag: bytes("cd"), size: 3, largeETag: bytes("ef"))
        #expect(type.link == link)
        let pointer = ObjectKind.Pointer(
            id: bytes("1402464677.04188"), etag: bytes("01"), size: 81, largeETag: bytes("23"))
        #expect(type.pointer == pointer)
        #expect(type.uploader == bytes("AUTH_b;"))
        #expect(type.policy == 2)
        #expect(type.storageClass == .standardInfrequentAccess)
        #expect(type.body == bytes("u2"))
        #expect(type.segmentCopies == bytes("k"))
        #expect(type.modified == Timestamp(ticks: 5))
        #expect(type.written == Timestamp(ticks: 6))
        #expect(type.order == Timestamp(rawValue: 7))
        #expect(type.isPending)
        #expect(type.checksum == ChecksumKind(.sha256, isFullObject: false))
    }

    @Test(
        arguments: [
            ("a/b;swift_checksum=CRC32;swift_pending=1", .plain),
            ("a/b;swift_bytes=12;swift_etag=ab", .manifest(large)),
            ("a/b;swift_link=c/o", .link(ObjectKind.Link(path: bytes("c/o")))),
            (
                "a/b;swift_version=1.00000;swift_version_etag=ab;swift_version_bytes=3",
                .pointer(ObjectKind.Pointer(id: bytes("1.00000"), etag: bytes("ab"), size: 3))
            ),
            ("application/x-deleted;swift_versions_deleted=1", .deleteMarker),
            ("application/x-deleted", .plain),
            ("application/x-deleted;swift_versions_deleted=1;swift_modified=5", .plain),
        ] as [(String, ObjectKind)])
    func tellsTheKind(_ stored: String, _ kind: ObjectKind) {
        #expect(StoredType(bytes(stored)).kind == kind)
    }

    @Test func derivationsKeepOnlyWhatBelongsToTheirResult() throws {
        let type = Self.everything
        let id = try #require(VersionID(parsing: bytes("1402464678.00000")))
        #expect(
            text(type.asPointer(to: id, etag: [0xfe], size: 1, modified: nil))
                == "a/b;swift_version=1402464678.00000;swift_version_etag=fe;swift_version_bytes=12"
                + ";swift_version_slo_etag=ab;swift_policy=2;swift_class=STANDARD_IA;swift_checksum=SHA256-parts")
        #expect(
            text(type.asSegmentCopy(keepsLinkETag: false))
                == "a/b;swift_bytes=12;swift_etag=ab;swift_link=c/o%20;swift_link_account=AUTH_a;swift_link_bytes=3"
                + ";swift_link_slo_etag=ef;swift_modified=5")
        let posted = type.with(visible: bytes("c/d"))
        #expect(posted.modified == nil && posted.uploader == nil && !posted.isPending)
        #expect(posted.order == type.order && posted.written == type.written && posted.body == type.body)
    }

    @Test func onlyAPendingVersionGetsAnOrderWhenItIsPublished() {
        let pending = StoredType(bytes("a/b;swift_written=6;swift_order=7")).asNewVersion(isPending: true)
        #expect(text(pending) == "a/b;swift_pending=1")
        let published = pending.published(order: Timestamp(rawValue: 8))
        #expect(text(published) == "a/b;swift_order=8")
        #expect(published.published(order: nil) == published)
    }

    @Test(arguments: 0..<4 as Range<UInt64>) func anyCombinationIsWrittenBackAsItWasRead(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        // The details of a manifest, a link or a pointer are stored only with it.
        let needed = [1: 0, 3: 2, 4: 2, 5: 2, 6: 2, 8: 7]
        let visible = ["", "a/b", "a/b; charset=x", ";", "application/x-deleted;swift_versions_deleted=1"]
        for _ in 0..<500 {
            let drawn = Self.parameters.indices.filter { _ in Bool.random(using: &random) }
            let chosen = drawn.filter { needed[$0].map(drawn.contains) ?? true }.map { Self.parameters[$0] }
            let shown = visible[Int.random(in: visible.indices, using: &random)]
            let type = StoredType(bytes(shown + chosen.joined()))
            #expect(text(type) == shown + chosen.joined())
            #expect(type.visible.elementsEqual(shown.utf8))
            #expect(StoredType(bytes(shown + chosen.shuffled(using: &random).joined())) == type)
        }
    }
}
