package import JSON

/// Something that an import or a migration has not made equal, or would change.
package struct ImportFinding: Sendable, CustomStringConvertible {
    /// The raw values appear in the output.
    package enum Kind: String, Sendable {
        case missing, outdated, failed
        /// A copy of something that the source no longer has.
        case leftover
        /// It differs, and stays because somebody else has written it here.
        case conflict
    }

    package let kind: Kind
    let name: String
    var reason: String?

    package var description: String { "\(kind.rawValue): \(name)" + (reason.map { ": \($0)" } ?? "") }

    package var json: JSONValue {
        JSONValue(omittingNil: ["kind": kind.rawValue, "name": name, "reason": reason])
    }
}

extension ImportFinding {
    static let byOthers = "somebody else has changed it here"

    init(_ kind: Kind, _ entry: ObjectEntry, _ reason: String? = nil) {
        let version = entry.isNullVersion ? "" : " \(entry.versionID ?? "")"
        self.init(kind: kind, name: "\(entry.location)\(version)", reason: reason)
    }
}

/// Counts the versions and delete markers of an import. A dry run counts what it would do.
package struct ImportTotals: Sendable {
    package var imported = 0
    package var present = 0
    /// Those of `present` whose tags or lock had changed.
    package var updated = 0
    package var deleted = 0
    /// Copies that the source no longer has, and that were not deleted.
    package var leftover = 0
    /// Written here by others, or from another source.
    package var foreign = 0
    package var failed = 0
    package var bytes: Int64 = 0
    /// Versions here whose writer could not be determined.
    var unattributed = 0
    /// The keys that the source has listed.
    var keysThere = 0

    package var json: JSONValue {
        JSONValue(fields: [
            "imported": imported, "present": present, "failed": failed, "bytes": bytes, "updated": updated,
            "deleted": deleted, "leftover": leftover, "foreign": foreign,
        ])
    }

    mutating func add(_ other: ImportTotals) {
        imported += other.imported
        present += other.present
        updated += other.updated
        deleted += other.deleted
        leftover += other.leftover
        foreign += other.foreign
        unattributed += other.unattributed
        failed += other.failed
        bytes += other.bytes
        keysThere += other.keysThere
    }
}
