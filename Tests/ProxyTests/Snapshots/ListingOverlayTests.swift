import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// A bucket's stored rows, beside plain dictionaries of what it and its snapshots show.
private final class ModelBucket {
    typealias Rows = [[UInt8]: TableRow]

    var stored = Rows()
    var shown = Rows()
    var snapshots: [Rows] = []
    let base: (bucket: ModelBucket, snapshot: Int)?
    let isForeign: Bool
    private var writes: UInt64 = 0

    init(base: ModelBucket? = nil, isForeign: Bool = false) {
        base?.takeSnapshot()
        self.base = base.map { ($0, $0.snapshots.count - 1) }
        self.isForeign = isForeign
        shown = inherited
        if base != nil { takeSnapshot() }
    }

    var inherited: Rows { base.map { $0.bucket.snapshots[$0.snapshot] } ?? [:] }
    private var epoch: UInt64 { UInt64(snapshots.count) }

    func takeSnapshot() { snapshots.append(shown) }

    func write(_ name: [UInt8], deletes: Bool = false) {
        if let old = stored[name] ?? inherited[name], old.label.epoch < epoch {
            let kept = RecordLabel.Kept(size: old.bytes, timestamp: old.timestamp, dataTimestamp: .never, deleteAt: 0)
            let type = old.label.isWhiteout ? RecordLabel.whiteout : [97]
            store(KeptName.encode(name, until: epoch), RecordLabel(epoch: old.label.epoch, kept: kept).added(to: type))
        }
        store(name, RecordLabel(epoch: epoch).added(to: deletes ? RecordLabel.whiteout : [97]))
        shown[name] = deletes ? nil : stored[name]?.unlabeled
        if deletes, inherited[name] == nil { stored[name] = nil }
    }

    func fill(_ name: [UInt8]) { stored[name] = stored[name] ?? inherited[name] }

    private func store(_ name: [UInt8], _ type: [UInt8]) {
        writes += 1
        stored[name] = TableRow(
            name: name, timestamp: Timestamp(rawValue: epoch * 1_000_000 + writes), deleted: false, policy: 0,
            bytes: Int64(writes), count: TableRow.count(ofObject: name),
            value: ObjectRowValue(etag: [], contentType: type).encoded())
    }

    /// - Parameter beforeFetch: what happens between two reads of a listing.
    func layers(at snapshot: Int?, depth: Int = 0, beforeFetch: @escaping () -> Void) -> [ListingLayer] {
        let own: [ListingLayer.Kind] =
            isForeign
            ? [.foreign] : snapshot.map { [.unchanged(snapshot: UInt64($0)), .kept(snapshot: UInt64($0))] } ?? [.own]
        let layers = own.map { kind in
            ListingLayer(kind: kind, depth: depth) { [self] query in
                beforeFetch()
                var query = query
                if isForeign, query.limit.isMultiple(of: 2) { query.delimiter = [] }
                let page = Self.list(stored, query)
                var entries = ByteBuffer()
                for (row, length) in page {
                    guard let length else {
                        ListingEntry.row(row).encode(into: &entries)
                        continue
                    }
                    row.name.withUnsafeBytes { name in
                        row.value.withUnsafeReadableBytes {
                            ListingEntry.encodeSubdirectory(length: length, evidence: name, value: $0, into: &entries)
                        }
                    }
                }
                return ListingLayer.Page(entries: entries, isPartial: page.count >= query.limit)
            }
        }
        return layers
            + (base.map { $0.bucket.layers(at: $0.snapshot, depth: depth + 1, beforeFetch: beforeFetch) } ?? [])
    }

    /// A table's page. A subdirectory is its first row, and the length of its name.
    static func list(_ rows: Rows, _ query: ListTable) -> [(row: TableRow, length: Int?)] {
        let (low, high) = query.reverse ? (query.endMarker, query.marker) : (query.marker, query.endMarker)
        let selected = rows.values.filter {
            $0.name.starts(with: query.prefix) && low.lexicographicallyPrecedes($0.name)
                && (high.isEmpty || $0.name.lexicographicallyPrecedes(high))
                && !(query.omitsSubdirectories && $0.name == query.prefix)
        }.sorted { $0.name.lexicographicallyPrecedes($1.name) }
        var page: [(row: TableRow, length: Int?)] = []
        var passed = low
        for row in query.reverse ? selected.reversed() : selected {
            let end = query.delimiter.isEmpty ? nil : row.name.end(of: query.delimiter, from: query.prefix.count)
            if end == nil || query.omitsSubdirectories && end == row.name.count {
                page.append((row, nil))
            } else if let end, !query.omitsSubdirectories, ![low, passed].contains(Array(row.name[..<end])) {
                page.append((row, end))
                passed = Array(row.name[..<end])
            }
        }
        return Array(page.prefix(query.limit))
    }
}

@Suite struct ListingOverlayTests {
    private static let table = TableAddress(device: 0, kind: .container, hash: HashRange.all.first)

    private static func name(_ random: inout SeededGenerator) -> [UInt8] {
        let key = (0..<Int.random(in: 1...4, using: &random)).map { _ in
            Array("aa0//".utf8).randomElement(using: &random)!
        }
        switch Int.random(in: 0..<10, using: &random) {
        case 0, 1: return VersionName.encode(key, VersionID(Timestamp(rawValue: .random(in: 1...2, using: &random))))
        case 2: return UploadName.part(1, of: [key[0]], in: Bool.random(using: &random) ? 2 : nil)
        default: return key
        }
    }

    private static func query(_ random: inout SeededGenerator) -> ListTable {
        func bound() -> [UInt8] {
            guard Int.random(in: 0..<3, using: &random) == 0 else { return [] }
            let name = name(&random)
            return [name, name, name + [0], name + [255], name.predecessor].randomElement(using: &random)!
        }
        var query = ListTable(table: table, limit: 0, marker: bound(), endMarker: bound())
        query.limit = [1, 2, 5, 1_000].randomElement(using: &random)!
        query.prefix = Array(
            ["", "", "", "a", "a/", "a\0", "\0", "\0a\0", "\0\0p"].randomElement(using: &random)!.utf8)
        query.delimiter = Array(["", "/", "/", "0", "a/"].randomElement(using: &random)!.utf8)
        query.reverse = Bool.random(using: &random)
        query.omitsSubdirectories = query.delimiter == [47] && Int.random(in: 0..<4, using: &random) == 0
        return query
    }

    private static func list(_ layers: [ListingLayer], _ query: ListTable) async throws -> [ListingEntry] {
        let overlay = ListingOverlay(layers: { layers }, resolve: { _, _ in nil })
        let page = try await overlay.page(query)
        var entries: [ListingEntry] = []
        #expect(ListingEntry.forEach(in: page.entries) { entries.append($0) })
        #expect(entries.count == page.count)
        return entries.map { if case .row(let row) = $0 { .row(row.unlabeled) } else { $0 } }
    }

    private static func expected(_ rows: ModelBucket.Rows, _ query: ListTable) -> [ListingEntry] {
        ModelBucket.list(rows, query).map { row, length in
            length.map { .subdirectory(Array(row.name[..<$0])) } ?? .row(row)
        }
    }

    /// Between any two reads, clients write to the buckets whose snapshots are listed, and forks are filled.
    @Test(arguments: 1...24 as ClosedRange<UInt64>)
    func pagesAreThoseOfTheModel(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        var buckets: [ModelBucket] = []
        for depth in 0...Int(seed % 4) {
            let bucket = ModelBucket(base: buckets.last, isForeign: depth == 0 && seed % 8 > 4)
            buckets.append(bucket)
            for _ in 0..<60 {
                bucket.write(Self.name(&random), deletes: Int.random(in: 0..<5, using: &random) < 2)
                if !bucket.isForeign, Int.random(in: 0..<12, using: &random) == 0 { bucket.takeSnapshot() }
            }
        }
        let top = buckets[buckets.count - 1]
        for number in 0..<60 {
            let query = Self.query(&random)
            let snapshot = (top.snapshots.indices.map(Optional.some) + [nil, nil]).randomElement(using: &random)!
            let layers = top.layers(at: snapshot) {
                let bucket = buckets.randomElement(using: &random)!
                let name = Self.name(&random)
                guard !bucket.isForeign, Int.random(in: 0..<4, using: &random) == 0 else { return bucket.fill(name) }
                if bucket !== top || snapshot != nil { bucket.write(name, deletes: Bool.random(using: &random)) }
            }
            let expected = Self.expected(snapshot.map { top.snapshots[$0] } ?? top.shown, query)
            let listed = try await Self.list(layers, query)
            #expect(listed == expected, "seed \(seed), \(number): \(String(describing: snapshot)), \(query)")
        }
    }

    /// Each folder has lost, replaced or gained a row since the snapshot, and the fork has written to some.
    @Test(arguments: ["", "/"]) func aPageReadsEachLayerOnce(delimiter: String) async throws {
        let parent = ModelBucket()
        for folder in 100..<160 { for file in 1...3 { parent.write(Array("\(folder)/\(file)".utf8)) } }
        let fork = ModelBucket(base: parent)
        for folder in 100..<160 {
            parent.write(Array("\(folder)/\([1, 1, 4][folder % 3])".utf8), deletes: folder % 3 == 0)
        }
        for folder in 100..<110 { fork.write(Array("\(folder)/2".utf8)) }
        let query = ListTable(table: Self.table, limit: 1_000, delimiter: Array(delimiter.utf8)).withoutVersions
        var fetches = 0
        let listed = try await Self.list(fork.layers(at: nil) { fetches += 1 }, query)
        #expect(listed == Self.expected(fork.shown, query))
        #expect(fetches == 3)
    }
}
