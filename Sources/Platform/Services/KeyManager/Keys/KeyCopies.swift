import JSON
import PlatformKit
import SQL

/// A copy of each key's row in the object store, written before a version can be used.
///
/// Without it, a lost database would take with it all data whose key is newer than its last backup.
package struct KeyCopies: Sendable {
    private let list: @Sendable () throws -> [String]
    private let read: @Sendable (_ name: String) throws -> [UInt8]?
    private let write: @Sendable (_ name: String, [UInt8]?) throws -> Void

    /// Writing `nil` deletes a copy.
    package init(
        list: @escaping @Sendable () throws -> [String],
        read: @escaping @Sendable (_ name: String) throws -> [UInt8]?,
        write: @escaping @Sendable (_ name: String, [UInt8]?) throws -> Void
    ) {
        self.list = list
        self.read = read
        self.write = write
    }

    func save<Row: Record>(_ row: Row) throws {
        try reaching { try write("\(Row.table)/\(row.id)", row.stored.encoded) }
    }

    func delete(_ id: Secret.ID) throws { try reaching { try write("\(Secret.table)/\(id)", nil) } }

    func find<Row: Record>(_ id: ResourceID<Row>) throws -> Row? {
        try reaching { try read("\(Row.table)/\(id)") }.map {
            try ValueDecoder.decode(Row.self, from: JSONValue(parsing: $0), named: "key", source: .lenientRequest)
        }
    }

    /// The ids, by their table.
    func ids() throws -> [String: Set<String>] {
        try reaching(list).map { $0.split(separator: "/").map(String.init) }.reduce(into: [:]) { ids, parts in
            if parts.count == 2 { ids[parts[0], default: []].insert(parts[1]) }
        }
    }

    /// Gives a key the versions that only its copy has. This must precede each `save` of an existing row.
    func catchUp(_ key: inout Secret, _ root: RootKey, in rows: SQLConnection) throws {
        guard var copy = try find(key.id), copy.keyVersions > key.keyVersions else { return }
        try copy.reencrypt(for: key.projectID, root, in: rows)
        key.keyUsage = copy.keyUsage
        key.sealedKey = copy.sealedKey
        key.keyVersions = copy.keyVersions
    }

    private func reaching<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch {
            throw Fault(503, "The object store, which has a copy of each key, is unavailable.", detail: "\(error)")
        }
    }
}
