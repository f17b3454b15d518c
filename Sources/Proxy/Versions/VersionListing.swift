package import StorageWire

/// A page of all versions of a container's objects, put together from two pages of its rows: names with what they lead to, and versions. A value without I/O.
///
/// Names come in the order of the listing, and of each the newest version first; what is there without being a version is newer than all of them. In a reversed
/// listing everything is the other way round.
package struct VersionListing {
    package enum Item: Equatable {
        /// `id`: `nil` for what is no version.
        case version(TableRow, id: VersionID?, isLatest: Bool)
        case subdirectory([UInt8])
    }

    /// Rows in order, with the names that clients know.
    package struct Page {
        fileprivate struct Entry {
            var name: [UInt8]
            /// `nil`: a subdirectory.
            var row: TableRow?
            var id: VersionID?
        }

        fileprivate var entries: [Entry] = []
        /// Others follow behind the last one.
        private(set) var isPartial: Bool

        /// Of what is listed under the names that clients gave.
        package init(names: [ListingEntry], isPartial: Bool) {
            self.isPartial = isPartial
            entries = names.map { entry in
                switch entry {
                case .subdirectory(let name): return Entry(name: name)
                case .row(let row):
                    let id = row.storedType?.pointer.flatMap { VersionID(parsing: $0.id) }
                    return Entry(name: row.name, row: row, id: id)
                }
            }
        }

        /// Of versions.
        init(versions: [ListingEntry], isPartial: Bool) {
            self.isPartial = isPartial
            entries = versions.compactMap { entry in
                switch entry {
                case .subdirectory(let name): return Entry(name: Array(name.dropFirst()))
                case .row(let row):
                    return VersionName.decode(row.name).map { Entry(name: $0.object, row: row, id: $0.id) }
                }
            }
        }
    }

    /// Reads the page of versions that belongs to a page of names, which has to be read first.
    ///
    /// It leaves out a `PendingVersion` that its key does not point to, and the copy of an object that is still under
    /// its key. Further rows are read in their place, because a short page ends a listing.
    package static func readVersions<Failure>(
        _ query: ListTable, beside names: Page, by read: (ListTable) async throws(Failure) -> [ListingEntry]
    ) async throws(Failure) -> Page {
        let keys = Dictionary(names.entries.map { ($0.name, $0) }) { first, _ in first }
        var query = query
        var found: [ListingEntry] = []
        while true {
            let entries = try await read(query)
            found += entries.filter { isShown($0, keys) }
            guard found.count < query.limit, entries.count >= query.limit, let last = entries.last else {
                return Page(versions: found, isPartial: entries.count >= query.limit)
            }
            switch last {
            case .row(let row): query.marker = row.name
            case .subdirectory(let name): query.marker = name
            }
        }
    }

    private static func isShown(_ entry: ListingEntry, _ keys: [[UInt8]: Page.Entry]) -> Bool {
        guard case .row(let row) = entry, let (name, id) = VersionName.decode(row.name) else { return true }
        guard !row.isPending else { return keys[name]?.id == id }
        guard id.isNull, keys[name]?.id == nil, let key = keys[name]?.row, let type = key.storedType else { return true }
        // After a change of metadata, the key's row no longer tells its id. Its copy has the time of that change.
        let changed = type.modified ?? key.timestamp
        return id != VersionID(nullAt: type.written ?? changed) && row.storedType?.modified?.ticks != changed.ticks
    }

    /// Where the page before ended.
    package enum Marker: Equatable {
        /// Behind everything of the name.
        case name([UInt8])
        /// Behind what is no version, which would be the newest.
        case unversioned([UInt8])
        case version([UInt8], VersionID)

        /// What is stored under this name was on the page before.
        fileprivate var passed: [UInt8]? {
            switch self {
            case .name(let name), .unversioned(let name): name
            case .version: nil
            }
        }

        /// Nothing newer of this name is on the page, though it may be there.
        package var interrupted: [UInt8]? {
            switch self {
            case .name: nil
            case .unversioned(let name), .version(let name, _): name
            }
        }
    }

    private let limit: Int
    private let isReversed: Bool
    private let marker: Marker?
    package private(set) var items: [Item] = []

    /// - Parameters:
    ///   - names, versions: at least one entry more than `limit` each, if there are as many.
    package init(names: Page, versions: Page, limit: Int, isReversed: Bool, marker: Marker?) {
        self.limit = limit
        self.isReversed = isReversed
        self.marker = marker
        merge(names, versions)
        items = Array(items.prefix(limit))
    }

    /// The two pages that are needed for this one.
    ///
    /// - Parameter list: a listing of names, without versions.
    package static func queries(
        _ list: ListTable, limit: Int, after marker: Marker?
    ) -> (names: ListTable, versions: ListTable) {
        var names = list
        names.limit = limit + 1
        var versions = names
        versions.prefix = [0] + list.prefix
        // The bound that keeps versions out of the other page is none for them.
        let end = list.endMarker == VersionName.end ? [] : list.endMarker
        versions.endMarker = end.isEmpty ? [] : VersionName.prefix(of: end) + (list.reverse ? [255] : [])
        // What belongs to uploads in parts comes before all versions.
        if list.reverse { if versions.endMarker.isEmpty { versions.endMarker = UploadName.end } }
        versions.marker = list.reverse ? [] : UploadName.end
        if let name = marker?.passed {
            names.marker = name
            names = names.withoutVersions
        }
        switch marker {
        case nil: break
        case .name(let name) where !list.reverse && list.collapses(name): versions.marker = [0] + name
        case .name(let name): versions.marker = VersionName.prefix(of: name) + (list.reverse ? [] : [255])
        case .unversioned(let name): versions.marker = VersionName.prefix(of: name)
        case .version(let name, let id):
            versions.marker = VersionName.encode(name, id)
            // What the name leads to has to be known too.
            names.marker = list.reverse ? name + [0] : name.predecessor
            names = names.withoutVersions
        }
        return (names, versions)
    }

    private mutating func merge(_ names: Page, _ versions: Page) {
        let (isNamesPartial, isVersionsPartial) = (names.isPartial, versions.isPartial)
        var names = names.entries[...]
        var versions = versions.entries[...]
        while items.count < limit {
            // Behind the end of a partial page nothing is known.
            if names.isEmpty && isNamesPartial || versions.isEmpty && isVersionsPartial { return }
            let next = [names.first?.name, versions.first?.name].compactMap { $0 }.min(by: precedes)
            guard let name = next else { return }
            let present = names.first.flatMap { $0.name == name ? $0 : nil }
            if present != nil { names.removeFirst() }
            let end = versions.firstIndex { $0.name != name } ?? versions.endIndex
            let own = versions[..<end]
            versions = versions[end...]
            // Whether the last one here is the last of all.
            add(name, present, own, isWhole: !versions.isEmpty || !isVersionsPartial)
        }
    }

    private func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        isReversed ? right.lexicographicallyPrecedes(left) : left.lexicographicallyPrecedes(right)
    }

    private mutating func add(_ name: [UInt8], _ present: Page.Entry?, _ own: ArraySlice<Page.Entry>, isWhole: Bool) {
        guard present.map({ $0.row != nil }) ?? true, own.first.map({ $0.row != nil }) ?? true else {
            return items.append(.subdirectory(name))
        }
        let isInterrupted = marker?.interrupted == name
        var versions = own.compactMap { entry in entry.row.map { (row: $0, id: entry.id) } }
        if isReversed { versions.reverse() }
        // A deletion is the latest if nothing is newer.
        let knowsNewest = isReversed ? isWhole : !isInterrupted
        let isDeleted = present == nil && knowsNewest && (versions.first?.row.isDeleteMarker ?? false)
        let latest = isDeleted ? versions.first?.id : present?.id
        var added: [Item] = versions.map { .version($0.row, id: $0.id, isLatest: $0.id == latest) }
        if let row = present?.row, present?.id == nil, isReversed || !isInterrupted {
            added.insert(.version(row, id: nil, isLatest: true), at: 0)
        }
        items += isReversed ? added.reversed() : added
    }
}

extension ListTable {
    /// Whether a name is that of a subdirectory: everything in it was on the page before.
    fileprivate func collapses(_ name: [UInt8]) -> Bool {
        guard !delimiter.isEmpty, name.starts(with: prefix), name.count >= prefix.count + delimiter.count else {
            return false
        }
        let last = name.count - delimiter.count
        return (prefix.count...last).first { name[$0...].starts(with: delimiter) } == last
    }
}
