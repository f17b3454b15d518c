import JSON
import PlatformKit
import SQL

/// The option of roles, projects and domains that nobody changes or deletes them by accident (Keystone's `immutable`): it has to be taken back first.
enum ImmutableOption {
    private static let name = "immutable"

    static func member(_ row: SQLRow) -> JSONMember {
        JSONMember("options", row.bool(name) ? .object([JSONMember(name, true)]) : [:])
    }

    /// What a client wants it to be; `nil`: as it is.
    static func wanted(_ object: JSONValue) throws(Fault) -> Bool? {
        guard let options = object["options"], options != .null else { return nil }
        guard let members = options.members, members.allSatisfy({ $0.name == name }) else {
            throw .invalid("Invalid input for field 'options': \(options.text.prefix(200))")
        }
        guard let value = options[name] else { return nil }
        guard value == .null || value.bool != nil else {
            throw .invalid("Invalid input for field '\(name)': \(value.text.prefix(200))")
        }
        return value.bool ?? false
    }

    /// Throws where a thing stays as it is.
    ///
    /// - Parameter change: what a client sends; `nil`: it is to be deleted.
    static func expectNone(_ row: SQLRow, _ change: JSONValue?) throws(Fault) {
        guard row.bool(name) else { return }
        if let change, change.members?.count == 1, try wanted(change) == false { return }
        throw Fault(
            403, "\(row.text("name") ?? "") is immutable: take the option back first, and change nothing else then.")
    }
}
