import JSON
import PlatformKit

extension JSONValue {
    /// A member that is present and not null.
    func given(_ name: String) -> JSONValue? {
        guard let value = self[name], value != .null else { return .none }
        return .some(value)
    }

    func has(_ name: String) -> Bool { members?.contains { $0.name == name } ?? false }
    func field(_ name: String) -> JSONValue { self[name] ?? JSONValue.null }
    func merging(_ other: JSONValue) -> JSONValue { with(other.members ?? []) }
    func without(_ names: [String]) -> JSONValue { .object((members ?? []).filter { !names.contains($0.name) }) }
    var plainText: String { string ?? text }

    init(strings: [String]) { self = .array(strings.map { .string($0) }) }

    /// Throws unless this is an object with no other members than these.
    func allow(_ names: [String]) throws {
        if let extra = try entries().first(where: { !names.contains($0.name) }) {
            throw Fault.input("\(extra.name.prefix(100)) is not a known field")
        }
    }

    func entries() throws -> [JSONMember] {
        guard let members else { throw Fault.input("expected an object") }
        guard Set(members.map(\.name)).count == members.count else { throw Fault.input("a field is repeated") }
        return members
    }

    func list(_ name: String, max limit: Int) throws -> [JSONValue] {
        guard let value = given(name) else { return [] }
        guard let items = value.array, items.count <= limit else {
            throw Fault.input("\(name) must be a list of at most \(limit) items")
        }
        return items
    }

    func optionalString(_ name: String, max limit: Int = 255) throws -> String? {
        guard let value = given(name) else { return nil }
        guard let text = value.string, text.utf8.count <= limit else {
            throw Fault.input("\(name) must be a string of at most \(limit) bytes")
        }
        return text
    }

    func requiredString(_ name: String, max limit: Int = 255) throws -> String {
        guard let text = try optionalString(name, max: limit), !text.isEmpty else {
            throw Fault.input("\(name) is required")
        }
        return text
    }

    /// One of `choices`; the first if the member is absent.
    func choice(_ name: String, _ choices: [String]) throws -> String {
        let text = try optionalString(name) ?? choices[0]
        guard choices.contains(text) else {
            throw Fault.input("\(name) must be one of: \(choices.joined(separator: ", "))")
        }
        return text
    }

    func optionalInteger(_ name: String, in range: ClosedRange<Int>) throws -> Int? {
        guard let value = given(name) else { return nil }
        guard let number = value.integer ?? Int(value.plainText), range.contains(number) else {
            throw Fault.input("\(name) must be an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func flag(_ name: String, or fallback: Bool) throws -> Bool {
        guard let value = given(name) else { return fallback }
        guard let flag = ValueDecoder.boolean(value.plainText) else { throw Fault.input("\(name) must be a boolean") }
        return flag
    }

    /// A finite number, which clients may send as a string.
    var number: Double? { (double ?? string.flatMap { Double($0) }).flatMap { $0.isFinite ? $0 : nil } }

    /// Parses a document that is embedded in a string.
    init(embedded text: String) throws {
        do { self = try JSONValue(parsing: Array(text.utf8)) } catch { throw Fault.input("not valid JSON: \(error)") }
    }
}

extension Fault {
    static func input(_ reason: String) -> Fault { .invalid("Invalid input: \(reason)") }

    /// Gnocchi's client picks its exception by this wording.
    static func absent(_ kind: String, _ id: String, status: UInt16 = 404) -> Fault {
        Fault(status, "\(kind) \(id.prefix(255)) does not exist")
    }
}

/// Whose data a request or an alarm may see and change.
struct Rights: Sendable {
    var user = ""
    var project = ""
    var readsAll = false
    var writesAll = false

    /// The owner of what the service collects. No project has an empty id.
    static let collector = Rights(user: "metering", readsAll: true, writesAll: true)
}

extension Call {
    var rights: Rights {
        Rights(
            user: caller?.user.id ?? "", project: caller?.project?.id ?? "-", readsAll: caller?.mayRead ?? false,
            writesAll: caller?.isAdmin ?? false)
    }

    func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }
    func time(_ name: String, now: Int) throws -> Int? { try query(name).map { try Time.parse(.string($0), now: now) } }
    func seconds(_ name: String) throws -> Int? { try query(name).map { try Time.seconds(.string($0)) } }
    func period(_ name: String) throws -> Period? { try query(name).map { try Period(.string($0)) } }

    func created(_ body: JSONValue, at path: String...) -> Reply {
        Reply(201, body, headers: [("Location", base + path.map { "/" + RequestTarget.encoded($0) }.joined())])
    }
}

extension Rule {
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in
            caller.mayRead || caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }
}
