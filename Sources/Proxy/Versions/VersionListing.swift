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
            var name: ArraySlice<UInt8>
            /// `nil`: a subdirectory.
            var row: TableRow?
            var id: VersionID?
        }

        fileprivate var entries: [Entry] = []
        /// Others follow behind the last one.
        var isPartial: Bool

        /// Of what is listed under the names that clients gave.
        package init(names: [ListingEntry], isPartial: Bool) {
            self.isPartial = isPartial
            entries = names.map { entry in
                switch entry {
                case .subdirectory(let name): return Entry(name: name[...])
                case .row(let row): return Entry(name: row.name[...], row: row, id: row.pointerID)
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
        // Few pages have a version that needs its key.
        var keys: [ArraySlice<UInt8>: Page.Entry]?
        func key(_ name: ArraySlice<UInt8>) -> Page.Entry? {
            if keys == nil { keys = Dictionary(names.entries.map { ($0.name, $0) }) { first, _ in first } }
            return keys?[name]
        }
        var query = query
        var page = Page(names: [], isPartial: false)
        while true {
            let entries = try await read(query)
            page.entries.reserveCapacity(entries.count)
            for entry in entries {
                switch entry {
                case .subdirectory(let name): page.entries.append(Page.Entry(name: name.dropFirst()))
                case .row(let row):
                    guard let (name, id) = VersionName.split(row.name) else { continue }
                    if row.isPending ? key(name)?.id != id : id.isNull && isCopy(row, id, of: key(name)) { continue }
                    page.entries.append(Page.Entry(name: name, row: row, id: id))
                }
            }
            page.isPartial = entries.count >= query.limit
            guard page.entries.count < query.limit, page.isPartial, let last = entries.last else { return page }
            switch last {
            case .row(let row): query.marker = row.name
            case .subdirectory(let name): query.marker = name
            }
        }
    }

    /// Whether a null version is the copy of the object that is still under its key.
    private static func isCopy(_ row: TableRow, _ id: VersionID, of entry: Page.Entry?) -> Bool {
        guard entry?.id == nil, let key = entry?.row, let type = key.storedType else { return false }
        // After a change of metadata, the key's row no longer tells its id. Its copy has the time of that change.
        let changed = type.modified ?? key.timestamp
        return id == VersionID(nullAt: type.written ?? changed) || row.storedType?.modified?.ticks == changed.ticks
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
        items.reserveCapacity(min(limit, names.entries.count + versions.entries.count))
        merge(names, versions)
        if items.count > limit { items.removeLast(items.count - limit) }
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
        var (nextName, nextVersion) = (0, 0)
        while items.count < limit {
            let (hasName, hasVersion) = (nextName < names.entries.count, nextVersion < versions.entries.count)
            // Behind the end of a partial page nothing is known.
            guard hasName || !names.isPartial, hasVersion || !versions.isPartial, hasName || hasVersion else { return }
            let order =
                !hasVersion ? -1 : !hasName ? 1 : compare(names.entries[nextName].name, versions.entries[nextVersion].name)
            let start = nextVersion
            if order >= 0 {
                repeat { nextVersion += 1 } while nextVersion < versions.entries.count
                    && compare(versions.entries[nextVersion].name, versions.entries[start].name) == 0
            }
            // Whether the last one here is the last of all.
            let isWhole = nextVersion < versions.entries.count || !versions.isPartial
            add(order <= 0 ? names.entries[nextName] : nil, versions.entries[start..<nextVersion], isWhole: isWhole)
            if order <= 0 { nextName += 1 }
        }
    }

    private func compare(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Int {
        left.order(to: right, reversed: isReversed)
    }

    private mutating func add(_ present: Page.Entry?, _ own: ArraySlice<Page.Entry>, isWhole: Bool) {
        guard let first = present ?? own.first else { return }
        guard first.row != nil else { return items.append(.subdirectory(Array(first.name))) }
        let isInterrupted = marker?.interrupted?.elementsEqual(first.name) ?? false
        var latest = present?.id
        // A deletion is the latest if nothing is newer.
        if present == nil, isReversed ? isWhole : !isInterrupted, let newest = isReversed ? own.last : own.first,
            newest.row?.isDeleteMarker == true
        {
            latest = newest.id
        }
        let unversioned = present?.id == nil ? present?.row : nil
        if let unversioned, !isReversed, !isInterrupted { items.append(.version(unversioned, id: nil, isLatest: true)) }
        for entry in own {
            if let row = entry.row { items.append(.version(row, id: entry.id, isLatest: entry.id == latest)) }
        }
        if let unversioned, isReversed { items.append(.version(unversioned, id: nil, isLatest: true)) }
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
