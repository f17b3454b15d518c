import NIOCore
import Ring
import StorageWire
import TestRun
import Testing

@testable import Proxy

/// Pages of versions against a list of all of them.
@Suite struct VersionListingTests {
    /// A container with random objects: some with versions, some without, some deleted.
    private struct Model {
        var rows: [TableRow] = []
        /// In the order of the listing.
        var items: [String] = []

        init(using random: inout some RandomNumberGenerator) {
            for name in ["a", "a b", "a-b", "ab", "b", "z/1"].filter({ _ in Bool.random(using: &random) }) {
                add(Array(name.utf8), &random)
            }
            rows.sort { $0.name.lexicographicallyPrecedes($1.name) }
        }

        private mutating func add(_ name: [UInt8], _ random: inout some RandomNumberGenerator) {
            let count = Int.random(in: 0...4, using: &random)
            let ids = (0..<count).map { VersionID(Timestamp(ticks: UInt64(100 + $0))) }.reversed() as [VersionID]
            let marks = ids.map { _ in Int.random(in: 0..<3, using: &random) == 0 }
            for (id, isMark) in zip(ids, marks) {
                let type = isMark ? StoredType.deleteMarker : Array("a/b".utf8)
                rows.append(Self.row(VersionName.encode(name, id), type))
            }
            // Pending versions, which no page shows, among and around the others.
            let pending = StoredType(visible: Array("a/b".utf8)[...]).asNewVersion(isPending: true)
            for ticks: UInt64 in 99...104 where Int.random(in: 0..<4, using: &random) == 0 {
                rows.append(Self.row(VersionName.encode(name, VersionID(Timestamp(ticks: ticks, tieBreak: 1))), pending.bytes))
            }
            var latest = marks.first == true ? ids.first : nil
            let kind = Int.random(in: 0..<3, using: &random)
            if kind == 0 {
                rows.append(Self.row(name, Array("a/b".utf8)))
                items.append(Self.text(name, "null", true))
                latest = nil
            } else if kind == 1, let id = zip(ids, marks).filter({ !$0.1 }).map(\.0).randomElement(using: &random) {
                let version = ObjectKind.Pointer(id: id.text, etag: [], size: 1)
                rows.append(Self.row(name, StoredType(visible: Array("a/b".utf8)[...], pointer: version).bytes))
                latest = id
            }
            for id in ids { items.append(Self.text(name, String(decoding: id.text, as: UTF8.self), id == latest)) }
        }

        private static func row(_ name: [UInt8], _ type: [UInt8]) -> TableRow {
            TableRow(
                name: name, timestamp: Timestamp(ticks: 1), deleted: false, policy: 0, bytes: 1, count: 1,
                value: ObjectRowValue(etag: [], contentType: type).encoded())
        }

        static func text(_ name: [UInt8], _ id: String, _ isLatest: Bool) -> String {
            "\(String(decoding: name, as: UTF8.self)) \(id)\(isLatest ? " latest" : "")"
        }

        /// What a container server lists.
        func list(_ list: ListTable) -> [ListingEntry] {
            func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
                list.reverse ? right.lexicographicallyPrecedes(left) : left.lexicographicallyPrecedes(right)
            }
            let found = (list.reverse ? rows.reversed() : rows).filter { row in
                row.name.starts(with: list.prefix) && (list.marker.isEmpty || precedes(list.marker, row.name))
                    && (list.endMarker.isEmpty || precedes(row.name, list.endMarker))
            }
            return found.prefix(list.limit).map { .row($0) }
        }
    }

    private func page(
        _ model: Model, _ limit: Int, _ isReversed: Bool, after marker: VersionListing.Marker?
    ) async -> [VersionListing.Item] {
        let table = TableAddress(device: 0, kind: .container, hash: .init(high: 0, low: 0))
        let list = ListTable(table: table, limit: limit, reverse: isReversed).withoutVersions
        let (names, versions) = VersionListing.queries(list, limit: limit, after: marker)
        let listed = model.list(names)
        let page = VersionListing.Page(names: listed, isPartial: listed.count > limit)
        let found = await VersionListing.readVersions(versions, beside: page) { model.list($0) }
        return VersionListing(names: page, versions: found, limit: limit, isReversed: isReversed, marker: marker).items
    }

    @Test(arguments: [false, true])
    func pagesMakeUpTheWhole(isReversed: Bool) async {
        let seed = TestRun.seed
        var random = SeededGenerator(seed: seed)
        for _ in 0..<2_000 {
            let model = Model(using: &random)
            let limit = Int.random(in: 1...5, using: &random)
            var listed: [String] = []
            var marker: VersionListing.Marker?
            while true {
                let items = await page(model, limit, isReversed, after: marker)
                guard !items.isEmpty, listed.count <= model.items.count else { break }
                for case .version(let row, let id, let isLatest) in items {
                    let last = VersionName.decode(row.name)?.object ?? row.name
                    let text = id.map { String(decoding: $0.text, as: UTF8.self) } ?? "null"
                    listed.append(Model.text(last, text, isLatest))
                    marker = id.map { .version(last, $0) } ?? (isReversed ? .name(last) : .unversioned(last))
                }
            }
            #expect(listed == (isReversed ? model.items.reversed() : model.items), "seed \(seed), pages of \(limit)")
            if listed != (isReversed ? model.items.reversed() : model.items) { return }
        }
    }
}
