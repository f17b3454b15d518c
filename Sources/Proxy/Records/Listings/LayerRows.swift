import StorageWire

/// What one `ListingLayer` has for a query, in the query's order and collapsed by its delimiter.
struct LayerRows {
    enum Role: Equatable {
        case shown
        /// It hides the rows of lower layers.
        case whiteout
        /// A deleted row, which hides nothing.
        case tombstone
        /// The replicas disagree, or a base's version is pending, so the record decides.
        case disputed
        /// `isProven`: the layer shows a row in it. Otherwise it may have only hidden ones.
        case subdirectory(isProven: Bool)
    }

    struct Entry {
        let name: ArraySlice<UInt8>
        var role: Role
        /// May be empty for a subdirectory.
        let encoded: ArraySlice<UInt8>

        /// Unless a higher layer has its name.
        var isListedAsEncoded: Bool { role == .shown || role == .subdirectory(isProven: true) && !encoded.isEmpty }
    }

    /// The last name or subdirectory of which all is known.
    struct Bound: Equatable {
        let name: [UInt8]
        let isSubdirectory: Bool
    }

    var entries: [Entry] = []
    /// `nil` if they go to the end of the query.
    var bound: Bound?
    private let query: ListTable
    private let isCollapsed: Bool

    /// - Parameter isCollapsed: whether the layer's source has applied the delimiter.
    init(_ query: ListTable, isCollapsed: Bool) {
        self.query = query
        self.isCollapsed = isCollapsed
    }

    mutating func add(_ name: ArraySlice<UInt8>, _ role: Role, encoded: ArraySlice<UInt8>) {
        if query.omitsSubdirectories, name.elementsEqual(query.prefix) { return }
        if !isCollapsed, let subdirectory = query.subdirectory(of: Array(name)) {
            guard query.omitsSubdirectories else {
                return add(subdirectory: subdirectory[...], isProven: role == .shown)
            }
            guard subdirectory.count == name.count else { return }
        }
        entries.append(Entry(name: name, role: role, encoded: encoded))
    }

    mutating func add(subdirectory name: ArraySlice<UInt8>, isProven: Bool, encoded: ArraySlice<UInt8> = []) {
        if isCollapsed && !encoded.isEmpty || entries.last?.name != name {
            entries.append(Entry(name: name, role: .subdirectory(isProven: isProven), encoded: encoded))
        } else if isProven {
            entries[entries.count - 1].role = .subdirectory(isProven: true)
        }
    }

    /// Notes that the source may have more after this name.
    mutating func end(at name: [UInt8]) {
        let subdirectory = query.omitsSubdirectories ? nil : query.subdirectory(of: name)
        if let subdirectory { add(subdirectory: subdirectory[...], isProven: false) }
        bound = Bound(name: subdirectory ?? name, isSubdirectory: subdirectory != nil)
    }
}

extension ListTable {
    /// What the delimiter collapses a name into, if anything.
    func subdirectory(of name: [UInt8]) -> [UInt8]? {
        guard !delimiter.isEmpty, name.starts(with: prefix) else { return nil }
        return name.end(of: delimiter, from: prefix.count).map { Array(name[..<$0]) }
    }
}
