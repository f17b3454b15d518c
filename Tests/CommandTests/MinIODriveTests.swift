import CMinIOStorage
import Foundation
import Testing

@testable import MinIOStorage

/// Writes MessagePack, always in its widest forms.
private indirect enum Packed {
    case number(Int)
    case bytes([UInt8])
    case list([Packed])
    case map([String: Packed])

    var encoded: [UInt8] {
        func head(_ tag: UInt8, _ value: Int, width: Int = 4) -> [UInt8] {
            [tag] + (0..<width).reversed().map { UInt8(truncatingIfNeeded: value >> ($0 * 8)) }
        }
        switch self {
        case .number(let value): return head(0xD3, value, width: 8)
        case .bytes(let bytes): return head(0xC6, bytes.count) + bytes
        case .list(let items): return head(0xDD, items.count) + items.flatMap(\.encoded)
        case .map(let members):
            return head(0xDF, members.count) + members.flatMap { Packed.text($0.key).encoded + $0.value.encoded }
        }
    }

    static func text(_ text: String) -> Packed { .bytes(Array(text.utf8)) }
    static func uuid(_ byte: UInt8) -> Packed { .bytes([UInt8](repeating: byte, count: 16)) }

    /// An empty object on drive `shard` of `drives`, of which half hold parity.
    static func object(time: Int = 1, shard: Int = 1, of drives: Int = 1, _ changes: [String: Packed] = [:]) -> Packed {
        let fields: [String: Packed] = [
            "ID": uuid(0), "DDir": uuid(7), "EcAlgo": .number(1), "CSumAlgo": .number(1), "MTime": .number(time),
            "EcM": .number((drives + 1) / 2), "EcBSize": .number(1 << 20), "EcIndex": .number(shard),
            "EcDist": .list((1...drives).map(Packed.number)), "PartNums": .list([.number(1)]),
            "PartSizes": .list([.number(0)]), "Size": .number(0),
        ]
        return .map(["Type": .number(1), "V2Obj": .map(fields.merging(changes) { $1 })])
    }

    static func marker(_ system: [String: Packed] = [:]) -> Packed {
        .map(["Type": .number(2), "DelObj": .map(["ID": uuid(9), "MTime": .number(9), "MetaSys": .map(system)])])
    }
}

private func metadataFile(_ versions: [Packed], minor: UInt8 = 3) -> [UInt8] {
    let rows: [Packed] = versions.flatMap { [Packed.bytes([]), .bytes($0.encoded)] }
    let counts: [Packed] = [.number(3), .number(3), .number(versions.count)]
    let list = minor == 3 ? (counts + rows).flatMap(\.encoded) : Packed.map(["Versions": .list(versions)]).encoded
    guard minor > 0 else { return Array("XL2 1   ".utf8) + list }
    let checksum = Packed.number(Int(minio_checksum(list, list.count, 0) & 0xFFFF_FFFF))
    let start: [UInt8] = Array("XL2 ".utf8) + [1, 0, minor, 0]
    return start + Packed.bytes(list).encoded + (minor > 1 ? checksum.encoded : [])
}

/// The volumes of real MinIOs are read in `test_migration_drives.py`.
@Suite struct MinIOMetadataTests {
    @Test(arguments: [0, 1, 2, 3] as [UInt8]) func readsEachFormat(minor: UInt8) throws {
        let records = try MetadataFile.parse(metadataFile([.marker(), .object()], minor: minor))
        #expect(records.map(\.version.id) == ["09090909-0909-0909-0909-090909090909", "null"])
        #expect(records.map(\.version.isDeleteMarker) == [true, false])
    }

    @Test func noticesEachChangedOrMissingByte() {
        let file = metadataFile([.marker()])
        for index in file.indices {
            var changed = file
            changed[index] ^= 0x10
            #expect(throws: VolumeError.self) { try MetadataFile.parse(changed) }
            #expect(throws: VolumeError.self) { try MetadataFile.parse(Array(file[..<index])) }
        }
    }

    @Test func refusesImpossibleFields() {
        let many = Packed.list([Packed](repeating: .number(0), count: 10_001))
        let changes: [[String: Packed]] = [
            ["EcM": .number(0)], ["EcM": .number(2)], ["EcBSize": .number(0)], ["EcBSize": .number(1 << 40)],
            ["EcDist": .list([])], ["EcDist": .list([.number(1), .number(1)])], ["Size": .number(1)],
            ["PartSizes": .list([.number(.max)]), "Size": .number(.max)], ["PartNums": .list([])],
            ["PartNums": many, "PartSizes": many], ["MTime": .number(-1)], ["DDir": .text("../other")],
            ["MetaUsr": .map(["a": .bytes([UInt8](repeating: 0, count: 1 << 20))])],
        ]
        for change in changes {
            #expect(throws: VolumeError.self) { try MetadataFile.parse(metadataFile([.object(change)])) }
        }
    }

    @Test func limitsMessagePack() {
        let endless: [UInt8] = [0xDD, 255, 255, 255, 255]
        let deep = [UInt8](repeating: 0x91, count: 33) + [0]
        for input in [endless, deep, endless + [UInt8](repeating: 0, count: 1 << 20)] {
            var range = input.indices
            #expect(throws: VolumeError.self) { try MessagePack(input, &range) }
        }
    }

    @Test func leavesOutWhatClientsDoNotSee() throws {
        let purged = Packed.object(["MetaSys": .map(["x-minio-internal-purgestatus": .text("arn=PENDING;")])])
        #expect(
            try MetadataFile.parse(metadataFile([.marker(["x-minio-internal-free-version": .text("")]), purged]))
                .isEmpty)
    }

    @Test func namesATieredVersion() throws {
        let tiered = Packed.object(["MetaSys": .map(["x-minio-internal-transition-status": .text("complete")])])
        #expect(try MetadataFile.parse(metadataFile([tiered])).first?.version.problem?.contains("remote tier") == true)
    }

    /// One letter for each of six drives: an `o`ld or a `n`ew write, the new one `t`agged, a `m`arker, `-` for no
    /// file, `?` for a missing drive and `x` for a damaged file.
    @Test(arguments: [
        ("nnnnnn", "new"), ("nnn???", "new"), ("nnnnoo", "new"), ("oooonn", "old"), ("ooo?nn", "old"),
        ("ttttnn", "tagged"), ("ttnn??", "named"), ("nn----", ""), ("n?----", ""), ("nn?---", "named"),
        ("nnxxxx", "named"), ("xxxxxx", "failed"), ("x-----", ""), ("mmm---", "marker"), ("mm----", ""),
        ("mm??--", "failed"),
    ])
    func drivesAgree(drives: String, expected: String) throws {
        var quorum = VersionQuorum(size: 6)
        for (position, state) in drives.enumerated() {
            let tags: [String: Packed] = state == "t" ? ["MetaUsr": .map(["X-Amz-Tagging": .text("a=b")])] : [:]
            let object = Packed.object(time: state == "o" ? 1 : 2, shard: position + 1, of: 6, tags)
            switch state {
            case "-": break
            case "?": quorum.addUnknown()
            case "x": quorum.add(damage: "damaged")
            default:
                let records = try MetadataFile.parse(metadataFile([state == "m" ? .marker() : object]))
                quorum.add(records, position: position, path: FilePath(""))
            }
        }
        func word(_ version: ObjectVersion) -> String {
            if version.problem != nil { return "named" }
            if version.isDeleteMarker { return "marker" }
            if version.metadata["x-amz-tagging"] != nil { return "tagged" }
            return version.modified == 1 ? "old" : "new"
        }
        let outcome = (try? quorum.versions())?.map(word).joined() ?? "failed"
        #expect(outcome == expected)
    }
}

@Suite final class MinIODriveTests {
    private let root = NSTemporaryDirectory() + "/ringfort-drive-" + UUID().uuidString
    private let keys = ["a", "a!", "a-b", "a-b/c", "a/", "a/b", "a/b/", "a/b/c", "a/xl.json/d", "a0", "b/c/d", "é"]

    init() throws {
        let format = #"{"format":"xl-single","id":"one","xl":{"version":"3","this":"d","sets":[["d"]]}}"#
        try write(".minio.sys/format.json", Array(format.utf8))
        try write(".minio.sys/tmp/first", [])
        for key in keys {
            let name = key.hasSuffix("/") ? "\(key.dropLast())__XLDIR__" : key
            try write("files/\(name)/xl.meta", metadataFile([.object()]))
        }
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func write(_ path: String, _ bytes: [UInt8]) throws {
        let url = URL(fileURLWithPath: root + "/" + path)
        try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes).write(to: url)
    }

    private func list(from start: String = "", windowSize: Int = 100) throws -> [StoredKey] {
        var walk = try KeyWalk("files", of: MinIOVolume([root]), from: Array(start.utf8), windowSize: windowSize)
        var found: [StoredKey] = []
        while let key = walk.next() { found.append(key) }
        return found
    }

    @Test(arguments: [1, 2, 100]) func listsInTheOrderOfKeysFromAnyStart(windowSize: Int) throws {
        for start in [""] + keys + keys.map({ $0 + "." }) {
            let expected = keys.filter { !$0.utf8.lexicographicallyPrecedes(start.utf8) }
            #expect(try list(from: start, windowSize: windowSize).map(\.key.text) == expected)
        }
    }

    @Test(arguments: [1, 100]) func skipsToAnyKey(windowSize: Int) throws {
        for taken in keys.indices {
            for start in keys + keys.map({ $0 + "/\u{10FFFF}" }) {
                var walk = try KeyWalk("files", of: MinIOVolume([root]), windowSize: windowSize)
                for _ in 0..<taken { _ = walk.next() }
                walk.skip(to: Array(start.utf8))
                var found: [String] = []
                while let key = walk.next() { found.append(key.key.text) }
                #expect(found == keys.dropFirst(taken).filter { !$0.utf8.lexicographicallyPrecedes(start.utf8) })
            }
        }
    }

    @Test func noticesThatItsFilesHaveGone() throws {
        let volume = try MinIOVolume([root])
        try volume.requirePresent("files")
        #expect(throws: VolumeError.self) { try volume.requirePresent("other") }
        try FileManager.default.removeItem(atPath: root + "/.minio.sys")
        #expect(throws: VolumeError.self) { try volume.requirePresent("files") }
    }

    @Test func findsOnlyKeys() throws {
        let volume = try MinIOVolume([root])
        for key in keys { #expect(volume.find(Array(key.utf8), in: "files")?.versions.count == 1) }
        for key in ["", "/", "b", "b/../a", "./a", "a//b", "a__XLDIR__", "a\0", String(repeating: "x", count: 300)] {
            #expect(volume.find(Array(key.utf8), in: "files") == nil)
        }
    }

    @Test func namesWhatItCannotRead() throws {
        try write("files/a/xl.meta", [])
        try write("files/old/xl.json", [])
        try FileManager.default.createSymbolicLink(atPath: root + "/files/loop", withDestinationPath: ".")
        let found = try list()
        #expect(found.filter { $0.failure != nil }.map(\.key.text) == ["a", "loop", "old"])
        #expect(found.count == keys.count + 2)
    }

    @Test func refusesTheFileSystemMode() throws {
        try write(".minio.sys/format.json", Array(#"{"format":"fs","fs":{"version":"2"}}"#.utf8))
        let error = #expect(throws: VolumeError.self) { try MinIOVolume([self.root]) }
        #expect(error?.description.contains("file system mode") == true)
    }

    @Test func removesOnlyMinIOsFiles() throws {
        let others = ["files/a/part.1", "files/store/ringfort.lock", "files/store/xl.meta", "store/ringfort.lock"]
        for path in others + ["files/a/07070707-0707-0707-0707-070707070707/part.1"] { try write(path, []) }
        let volume = try MinIOVolume([root])
        #expect(try volume.buckets() == ["files"])
        #expect(throws: VolumeError.self) { try VolumeRemoval(volume).removeSystemFiles() }
        let revision = try volume.revision()
        #expect(try VolumeRemoval(volume).remove(bucket: "files") == [root + "/files"])
        #expect(try volume.buckets().isEmpty)
        #expect(try volume.revision() == revision)
        try VolumeRemoval(volume).removeSystemFiles()
        let left = try FileManager.default.subpathsOfDirectory(atPath: root)
        #expect(Set(left) == Set(others + ["files", "files/a", "files/store", "store"]))
    }

    @Test func aBucketReturnsWhenMinIOHasRunSinceItsRemoval() throws {
        let volume = try MinIOVolume([root])
        _ = try VolumeRemoval(volume).remove(bucket: "files")
        try write("files/new/xl.meta", metadataFile([.object()]))
        try write(".minio.sys/tmp/.trash/second", [])
        #expect(try volume.buckets() == ["files"])
    }
}
