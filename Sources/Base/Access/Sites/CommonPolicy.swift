import JSON

/// The policy that allows only what two documents both allow: their common `Allow` statements, and every `Deny`.
///
/// A statement that has been edited counts as another one.
package enum CommonPolicy: Equatable {
    case document([UInt8])
    /// No statement is left.
    case empty
    case incomparable

    /// Allows nothing to a user, a group or a role.
    package static let denyingAll = Array(
        #"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]}"#.utf8)

    /// It is `own` itself if `other` takes nothing away. `nil` stands for no policy.
    package init(_ own: [UInt8]?, _ other: [UInt8]?) {
        func read(_ stored: [UInt8]?) -> (version: JSONValue?, statements: [JSONValue])? {
            guard let stored else { return (nil, []) }
            guard let json = try? JSONValue(parsing: stored), let statements = json["Statement"] else { return nil }
            return (json["Version"], statements.array ?? [statements])
        }
        func isDenial(_ statement: JSONValue) -> Bool { statement["Effect"]?.string != "Allow" }
        func has(_ statement: JSONValue, in list: [JSONValue]) -> Bool {
            let fields = ["Effect", "Condition"] + ["Principal", "Action", "Resource"].flatMap { [$0, "Not" + $0] }
            return list.contains { other in fields.allSatisfy { other[$0] == statement[$0] } }
        }
        // The version decides whether variables are replaced.
        let hasVariables = ((own ?? []) + (other ?? [])).contains(UInt8(ascii: "$"))
        guard let old = read(own), let new = read(other),
            own == nil || other == nil || old.version == new.version || !hasVariables
        else {
            self = .incomparable
            return
        }
        let kept = old.statements.filter { isDenial($0) || has($0, in: new.statements) }
        let added = new.statements.filter { isDenial($0) && !has($0, in: kept) }
        if kept.count == old.statements.count, added.isEmpty {
            self = own.map(Self.document) ?? .empty
        } else if (kept + added).isEmpty {
            self = .empty
        } else {
            let version = (own == nil ? new.version : old.version).map { [JSONMember("Version", $0)] } ?? []
            self = .document(JSONValue.object(version + [JSONMember("Statement", .array(kept + added))]).encoded)
        }
    }
}
