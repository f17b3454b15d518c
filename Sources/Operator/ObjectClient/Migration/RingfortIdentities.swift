import JSON
import LocalNode

/// Turns the users, groups, roles, policies and keys of another Ringfort's account into items.
///
/// The stores read and write them whole, so their content is opaque here.
final class RingfortIdentities {
    /// What stays behind.
    let unchecked: [String]
    private let wanted: [String: JSONValue]
    private let admin: MinIOAdmin
    private let record: MigrationRecord
    /// `nil` after a write.
    private var present: [String: JSONValue]?

    private static let route = "ringfort-users"
    /// Begins an item's name, which ends with the entry's name in brackets.
    private static let prefix = "the "

    static let unavailable =
        "users and keys, which move only from a MinIO, or with the root user's keys between Ringforts' accounts of one name"

    /// `nil` unless the source is a Ringfort that gives this key its users. Their ids depend on the account's name.
    init?(from source: ImportSource, to client: S3Client, record: MigrationRecord, _ maxDeletions: Int?) throws {
        guard source.isRingfort, let other = source.client,
            let document = try MinIOAdmin(other).readIfAvailable(Self.route, isSealed: true),
            try other.account() == client.account()
        else { return nil }
        let hidden = document["hidden"].strings
        unchecked = hidden.isEmpty ? [] : ["the users with more rights than your key (\(hidden.abridged))"]
        wanted = Self.entries(in: document)
        admin = MinIOAdmin(client)
        self.record = record
        guard !wanted.isEmpty || formerItems.count <= maxDeletions ?? 1 else {
            throw CommandError("the source has no users. If that is right, pass --max-delete \(formerItems.count)")
        }
    }

    private static func entries(in document: JSONValue) -> [String: JSONValue] {
        let pairs = (document["entries"]?.array ?? []).compactMap { entry in entry["name"]?.string.map { ($0, entry) } }
        return Dictionary(pairs) { first, _ in first }
    }

    /// The items of earlier runs that the source no longer has, or has renamed.
    private var formerItems: [(label: String, name: String)] {
        let labels = Set(wanted.keys.map(label))
        return record.names(after: Self.prefix).map { Self.prefix + $0 }.filter { !labels.contains($0) }.map { label in
            (label, String(label.drop { $0 != "[" }.dropFirst().dropLast()))
        }
    }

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
