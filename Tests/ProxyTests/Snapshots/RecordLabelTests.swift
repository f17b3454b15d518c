import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite struct RecordLabelTests {
    private static let kept = RecordLabel.Kept(
        size: 81, timestamp: Timestamp(rawValue: 20), dataTimestamp: Timestamp(rawValue: 10), deleteAt: 7)

    private static func head(_ name: [UInt8], type: [UInt8]) -> ObjectHead {
        ObjectHead(account: [97], container: [99], object: name, size: 5, etag: [1], contentType: type)
    }

    @Test(arguments: [
        "", "video/mp4", "a/b;x=1", "a/b;swift_modified=5", "application/x-deleted;swift_versions_deleted=1",
    ])
    func aLabelLeavesTheTypeAsItWas(type: String) {
        let plain = Self.head("o".bytes, type: type.bytes)
        #expect(plain.label == RecordLabel(epoch: 0))
        #expect(plain.with(label: RecordLabel(epoch: 0)) == plain)
        let labeled = plain.with(label: RecordLabel(epoch: 9)).with(label: RecordLabel(epoch: 12))
        #expect(labeled.contentType == (type + ";swift_epoch=12").bytes)
        #expect(RecordLabel(inHead: labeled.encoded()).epoch == 12)
        #expect(labeled.unlabeled == plain)
        #expect(labeled.storedType == plain.storedType)
        #expect(labeled.isDeleteMarker == plain.isDeleteMarker)
    }

    @Test(arguments: [0, 3] as [UInt64])
    func aKeptRowShowsItsOriginal(epoch: UInt64) {
        let head = Self.head(KeptName.encode("o".bytes, until: 4), type: RecordLabel.whiteout)
            .with(label: RecordLabel(epoch: epoch, kept: Self.kept))
        let row = TableRow(object: head, policy: 0, timestamp: Timestamp(rawValue: 99))
        #expect(row.label.epoch == epoch)
        #expect(row.label.isWhiteout)
        var original = Self.head("o".bytes, type: RecordLabel.whiteout)
        (original.size, original.deleteAt) = (81, 7)
        #expect(head.unlabeled == original)
        #expect(row.unlabeled == TableRow(object: original, policy: 0, timestamp: Self.kept.timestamp))
    }

    @Test func aTruncatedHeadHasNoLabel() {
        let head = Self.head("o".bytes, type: "a/b;swift_epoch=1".bytes).encoded()
        for length in 0..<head.readableBytes - 2 {
            #expect(RecordLabel(inHead: ByteBuffer(bytes: head.readableBytesView.prefix(length))).epoch == 0)
        }
    }

    @Test func keptNamesSortLikeTheirOriginals() {
        let id = [UInt8](repeating: 97, count: 32)
        let names = [
            UploadName.part(1, of: id), UploadName.part(1, of: id, in: 2),
            VersionName.encode("o".bytes, VersionID(Timestamp(rawValue: 1))), "o".bytes, "o\u{1}".bytes, "oo".bytes,
        ]
        let kept = names.flatMap { name in [9, 16, UInt64.max].map { (name, $0, KeptName.encode(name, until: $0)) } }
        #expect(kept.map(\.2).sorted { $0.lexicographicallyPrecedes($1) } == kept.map(\.2))
        for (name, until, encoded) in kept {
            #expect(KeptName.split(encoded)?.name == name)
            #expect(KeptName.split(encoded)?.until == until)
            #expect(KeptName.isFrozen(name) && !KeptName.isFrozen(encoded))
            #expect(VersionName.decode(encoded) == nil)
            #expect(UploadName.policy(of: encoded) == UploadName.policy(of: name))
        }
    }

    @Test func onlyThePartsOfTheParentMoveToAFork() throws {
        func manifest(_ containers: [String]) throws -> [UInt8] {
            let entries = containers.map {
                StaticManifest.Entry(
                    part: "x\"name\": \"/c/".bytes, in: $0.bytes, etag: "e".bytes, size: 1, checksum: nil)
            }
            return try #require(StaticManifest.encode(entries)).text
        }
        let moved = StaticManifest.moving(try manifest(["c", "cc", "c"]), from: "c".bytes, to: "förk".bytes)
        #expect(try moved == manifest(["förk", "cc", "förk"]))
    }
}
