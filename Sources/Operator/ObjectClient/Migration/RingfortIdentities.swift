import JSON
import LocalNode

/// Turns the users, groups, roles, policies and keys of another Ringfort's account into items.
///
/// The stores read and write them whole, so their content is opaque here.
final class RingfortIdentities {
    /// The users of the source that have more rights than the key with which they were read.
    let hidden: [String]
    private let wanted: [String: JSONValue]
    private let admin: MinIOAdmin
    private let record: MigrationRecord
    /// `nil` after a write.
    private var present: [String: JSONValue]?

    private static let route = "ringfort-users"
    /// Begins an item's name, which ends with the entry's name in brackets.
    private static let prefix = "the "

    /// `nil` unless the source is a Ringfort that gives this key its users.
    init?(from source: S3Client, to client: S3Client, record: MigrationRecord) throws {
        guard let document = try MinIOAdmin(source).readIfAvailable(Self.route, isSealed: true) else { return nil }
        hidden = document["hidden"].strings
        wanted = Self.entries(in: document)
        admin = MinIOAdmin(client)
        self.record = record
    }

    private static func entries(in document: JSONValue) -> [String: JSONValue] {
        let pairs = (document["entries"]?.array ?? []).compactMap { entry in entry["name"]?.string.map { ($0, entry) } }
        return Dictionary(pairs) { first, _ in first }
    }

    var isEmpty: Bool { wanted.isEmpty }

    /// The items of earlier runs that the source no longer has, or has renamed.
    private var formerItems: [(label: String, name: String)] {
        let labels = Set(wanted.keys.map(label))
        return record.names(after: Self.prefix).map { Self.prefix + $0 }.filter { !labels.contains($0) }.map { label in
            (label, String(label.drop { $0 != "[" }.dropFirst().dropLast()))
        }
    }

    var deletedCount: Int { formerItems.count }

    /// Users go before the groups and policies that restrict them, and come after them.
    var phases: [[MigrationItem]] {
        let former = formerItems.map { item($0.name, as: $0.label, nil) }
        let ranks = Dictionary(grouping: wanted.keys.sorted()) { wanted[$0]?["rank"]?.integer ?? 0 }
        let current = ranks.sorted { $0.key < $1.key }.map { $0.value.map { item($0, as: label($0), wanted[$0]) } }
        let renamed = Set(formerItems.filter { wanted[$0.name] != nil }.map(\.label))
        func isPart(_ item: MigrationItem) -> Bool { !item.name.contains("[user ") && !renamed.contains(item.name) }
        return [former.filter { !isPart($0) }] + current + [former.filter(isPart)]
    }

    private func label(_ name: String) -> String {
        let title = (wanted[name]?["title"]?.string ?? "").filter { $0 != "[" }
        return "\(Self.prefix)\(title) [\(name)]"
    }

    private func item(_ name: String, as label: String, _ entry: JSONValue?) -> MigrationItem {
        func state(_ entry: JSONValue) -> String { entry["state"]?.text ?? "" }
        var item = MigrationItem(name: label, wanted: entry.map(state)) { [self] in
            try find(name).map(state)
        } write: { [self] in
            present = nil
            let removal = JSONValue(fields: [
                "name": name, "is_disabled": false, "state": 0, "title": "", "needs": [String](), "rank": 0,
            ])
            try admin.send("PUT", Self.route, sealing: entry ?? removal)
        }
        item.needs = entry?["needs"].strings.map(self.label) ?? []
        // A new group or policy gives nobody anything.
        item.grants = name.hasPrefix("user ") || record.entries[label] != nil ? [.unlimited] : []
        item.presentGrants = { [self] in try find(name) == nil ? [] : [.unlimited] }
        return item
    }

    private func find(_ name: String) throws -> JSONValue? {
        if present == nil { present = Self.entries(in: try admin.document(Self.route, isSealed: true)) }
        return present?[name]
    }
}
