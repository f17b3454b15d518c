import Access
import StorageWire

extension ForeignBase {
    /// The rows of keys and versions. Those of parts and markers are never listed.
    ///
    /// - Parameter policy: of the bucket, which its rows name.
    func rows(_ query: ListTable, policy: UInt8 = 0) async throws(OperationError) -> ForeignRows {
        var scan = ForeignScan(query, policy: policy, now: loop.timestamps.wallTicks())
        // Uploads and backlogs are the bucket's own, and must not depend on the source.
        guard !query.prefix.starts(with: [0, 0]), !scan.isPastEnd(UploadName.end) else { return scan.rows }
        // All versions of one key, as a deletion or a write asks for them.
        if let key = scan.onlyKey {
            if let found = try await history(of: key), found.keepsVersions { try scan.add(versionsOf: found.key) }
            return scan.rows
        }
        return try await call(about: nil) { [scan] source in
            var scan = scan
            if source.keepsVersions { try scan.walk(source, listsVersions: true) }
            if scan.rows.next == nil { try scan.walk(source, listsVersions: false) }
            return scan.rows
        }
    }
}

/// Puts a page of a listing together from the keys of a source.
private struct ForeignScan: Sendable {
    private(set) var rows = ForeignRows(entries: [], next: nil)
    private let query: ListTable
    private let policy: UInt8
    /// Stands for the versions of a key that cannot be read. It is of this hour, so no lifecycle rule expires it.
    private let unknown: ForeignVersion
    private var scanned = 0

    /// Keys that one page looks at, such as deleted ones.
    private static let maxScanned = 20_000

    init(_ query: ListTable, policy: UInt8, now: UInt64) {
        self.query = query
        self.policy = policy
        unknown = ForeignVersion(
            id: VersionID(Timestamp(ticks: now - now % (3600 * SwiftTimestamp.ticksPerSecond))), isDeleteMarker: false,
            size: 0, etag: ByteText.hex(ForeignLayout.unknownETag), handle: 0)
    }

    var onlyKey: [UInt8]? {
        let key = Self.key(in: query.prefix, listsVersions: true)
        return query.prefix.first == 0 && !key.isEmpty && key.count + 1 < query.prefix.count ? key : nil
    }

    mutating func add(versionsOf key: ForeignKey) throws(OperationError) {
        if let failure = key.failure { throw ForeignBase.error(about: key.name, ForeignProblem(failure)) }
        for row in listed(key, true, listsVersions: true) where rows.next == nil { _ = add(row) }
    }

    mutating func walk(_ source: any ForeignSource, listsVersions: Bool) throws {
        // Versions lie between these names, and keys above them.
        let (lead, low): ([UInt8], [UInt8]) = listsVersions ? ([0], UploadName.end) : ([], [1])
        if listsVersions {
            guard query.marker.lexicographicallyPrecedes(VersionName.end), query.prefix.first ?? 0 == 0 else { return }
        }
        guard listsVersions || query.prefix.first != 0, !isPastEnd(low) else { return }
        let prefix = Self.key(in: query.prefix, listsVersions: listsVersions)
        let marker = Self.key(in: query.marker, listsVersions: listsVersions)
        var cursor = try source.keys(from: prefix.lexicographicallyPrecedes(marker) ? marker : prefix, under: prefix)
        while rows.next == nil, let key = try cursor.next() {
            guard !isPastEnd(lead + key.name) else { return }
            if key.isFolder, let failure = key.failure {
                guard key.name.starts(with: prefix) || prefix.starts(with: key.name) else { return }
                // Its name may be all that is wanted.
                guard subdirectory(of: lead + key.name) != nil else { throw ForeignProblem(failure) }
            }
            guard key.name.starts(with: prefix) else { return }
            for row in listed(key, source.keepsVersions, listsVersions: listsVersions) {
                guard rows.next == nil else { return }
                guard let folder = add(row), !folder.dropFirst(lead.count).contains(0) else { continue }
                // No key has this byte.
                try cursor.skip(to: folder.dropFirst(lead.count) + [255])
                break
            }
            scanned += 1
            let last = lead + key.name + (listsVersions ? [1] : [])
            if scanned >= Self.maxScanned, rows.next == nil, query.marker.lexicographicallyPrecedes(last) {
                rows.next =
                    subdirectory(of: last).flatMap { rows.entries.last == .subdirectory($0) ? $0 : nil }
                    ?? (listsVersions ? lead + key.name + [0, 255] : last)
            }
        }
    }

    /// Returns the subdirectory that stands for the row, if there is one.
    private mutating func add(_ row: TableRow) -> [UInt8]? {
        guard row.name.starts(with: query.prefix), query.marker.lexicographicallyPrecedes(row.name),
            !isPastEnd(row.name)
        else { return nil }
        let folder = subdirectory(of: row.name)
        let entry = folder.map(ListingEntry.subdirectory) ?? .row(row)
        guard folder != query.marker, entry != rows.entries.last else { return folder }
        rows.entries.append(entry)
        // A subdirectory can be below a marker that lies in it.
        let name = folder ?? row.name
        if rows.entries.count >= query.limit, query.marker.lexicographicallyPrecedes(name) { rows.next = name }
        return folder
    }

    private func subdirectory(of name: [UInt8]) -> [UInt8]? {
        guard !query.delimiter.isEmpty, !query.omitsSubdirectories, name.starts(with: query.prefix) else { return nil }
        return name.dropFirst(query.prefix.count).firstRange(of: query.delimiter).map { Array(name[..<$0.upperBound]) }
    }

    func isPastEnd(_ name: [UInt8]) -> Bool {
        !query.endMarker.isEmpty && !name.lexicographicallyPrecedes(query.endMarker)
    }

    /// The part of a prefix or marker that is a key's.
    private static func key(in name: [UInt8], listsVersions: Bool) -> [UInt8] {
        Array(name.dropFirst(listsVersions ? 1 : 0).prefix { $0 != 0 })
    }

    /// A key that cannot be read is listed as empty, because a client would take its absence for a deletion.
    private func listed(_ key: ForeignKey, _ keepsVersions: Bool, listsVersions: Bool) -> [TableRow] {
        guard key.isStorable else { return [] }
        let versions = key.failure == nil ? key.versions : [unknown]
        let layouts = versions.lazy.map { ForeignLayout(key: key.name, version: $0, keepsVersions: keepsVersions) }
        if listsVersions { return layouts.map { $0.row(policy: policy) } }
        guard let current = layouts.first, !current.version.isDeleteMarker else { return [] }
        return [keepsVersions ? current.pointerRow(policy: policy) : current.row(policy: policy)]
    }
}

extension ForeignKey {
    /// Whether a client could give this name here.
    var isStorable: Bool { 1...1024 ~= name.count && name.isUTF8 && !name.contains(0) }
}
