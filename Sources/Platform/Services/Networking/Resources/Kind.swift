import JSON
import PlatformKit
import SQL

/// One attribute of a resource: its name in the API, its type, and who may set it when.
struct Attribute: Sendable {
    struct Options: OptionSet {
        let rawValue: Int
        static let required = Options(rawValue: 1)
        /// Cannot be updated.
        static let fixed = Options(rawValue: 2)
        static let readOnly = Options(rawValue: 4)
        /// Only administrators may change it from its default.
        static let admin = Options(rawValue: 8)
        /// Only administrators see it.
        static let adminView = Options(rawValue: 16)
        /// Stored, but no part of the API.
        static let hidden = Options(rawValue: 32)
        /// Accepted in requests and not stored.
        static let transient = Options(rawValue: 64)
        /// A list whose elements are also rows of the `link` table, to search by.
        static let linked = Options(rawValue: 128)
        /// A list for which null means that it is not given, and not the empty list.
        static let ignoresNull = Options(rawValue: 256)
    }

    let name: String
    let type: ValueType
    let initial: JSONValue
    let options: Options
    let column: String

    init(_ name: String, _ type: ValueType, _ options: Options = [], default initial: JSONValue = .null) {
        self.name = name
        self.type = type
        self.options = options
        column = String(name.map { $0 == ":" ? "_" : $0 })
        if case .list = type, initial == .null { self.initial = .array([]) } else { self.initial = initial }
    }

    static let name = Attribute("name", .name, default: "")
    static let adminStateUp = Attribute("admin_state_up", .bool, default: true)
    static let shared = Attribute("shared", .bool, .admin, default: false)
    static let qosPolicy = Attribute("qos_policy_id", .nullable(.id))
    static func status(_ initial: JSONValue) -> Attribute { Attribute("status", .name, .readOnly, default: initial) }
}

/// A kind of resource as data. Validation, storage, filters and views all follow from it.
final class Kind: Sendable {
    /// The key of one resource in requests and responses, and of a list of them.
    let member, collection: String
    let table: String
    /// As in the names of errors: `Network` for `NetworkNotFound`.
    let title: String
    let attributes: [Attribute]
    let stored: [Attribute]
    private let byName: [String: Attribute]

    /// Adds the attributes that every resource has. Neutron's tags have routes of their own; Octavia's are set directly.
    init(
        _ member: String, _ collection: String, title: String, table: String? = nil, hasWritableTags: Bool = false,
        _ own: [Attribute]
    ) {
        self.member = member
        self.collection = collection
        self.title = title
        self.table = table ?? member
        attributes =
            [
                Attribute("id", .id, .readOnly), Attribute("project_id", .hostName, .fixed),
                Attribute("description", .name, default: ""),
            ] + own + [
                Attribute(
                    "tags", .list(.name, maxCount: hasWritableTags ? 100 : 50),
                    hasWritableTags ? .linked : [.readOnly, .linked]),
                Attribute("created_at", .name, .readOnly), Attribute("updated_at", .name, .readOnly),
                Attribute("revision_number", .integer(0...Int.max), .readOnly, default: 1),
            ]
        stored = attributes.filter { !$0.options.contains(.transient) }
        byName = Dictionary(attributes.map { ($0.name, $0) }) { $1 }
    }

    /// An attribute of the API.
    subscript(name: String) -> Attribute? {
        byName[name == "tenant_id" ? "project_id" : name].flatMap { $0.options.contains(.hidden) ? nil : $0 }
    }

    func notFound(_ id: String) -> Fault {
        .named(404, "\(title)NotFound", "\(title) \(id.prefix(80)) could not be found.")
    }

    func inUse(_ id: String, by user: String) -> Fault {
        .named(409, "\(title)InUse", "\(title) \(id) is in use by \(user).")
    }
}

/// A condition of a statement, with the values for its question marks.
typealias Condition = (sql: String, values: [SQLValue])

/// The rules of one kind of resource. Each runs in the transaction of the request, and throws to refuse it.
protocol Resource: Sendable {
    static var kind: Kind { get }
    /// Its name in the project's quotas.
    static var quota: String? { get }
    /// Whether RBAC policies can share it.
    static var isShareable: Bool { get }

    /// Runs before a stored resource is read for a change. Taking its lock here saves an attempt.
    static func lock(_ id: String, _ tx: Transaction) throws
    /// Checks and completes a new resource. What refers to it may be stored already.
    static func prepare(_ entity: inout Entity, _ tx: Transaction) throws
    /// Runs after it has been stored.
    static func created(_ entity: Entity, _ tx: Transaction) throws
    static func update(_ entity: inout Entity, from old: Entity, _ tx: Transaction) throws
    /// Whether the caller, who sees it, may delete it.
    static func mayDelete(_ entity: Entity, _ tx: Transaction) throws -> Bool
    /// Refuses to delete it, or deletes what depends on it.
    static func delete(_ entity: Entity, _ tx: Transaction) throws
    /// Adds computed attributes to what a response shows.
    static func complete(_ view: inout [String: JSONValue], of entity: Entity, _ tx: Transaction) throws
    /// Which rows a project sees beside its own.
    static func visibility(to project: String) -> Condition?
    /// A list filter that is no column.
    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition?
    /// Marks what must be written to OVN again when it changes. Called with its old and its new state.
    static func invalidate(_ entity: Entity, _ tx: Transaction) throws
}

extension Resource {
    static var quota: String? { nil }
    static var isShareable: Bool { false }
    static func lock(_ id: String, _ tx: Transaction) throws {}
    static func prepare(_ entity: inout Entity, _ tx: Transaction) throws {}
    static func created(_ entity: Entity, _ tx: Transaction) throws {}
    static func update(_ entity: inout Entity, from old: Entity, _ tx: Transaction) throws {}
    static func mayDelete(_ entity: Entity, _ tx: Transaction) throws -> Bool { tx.owns(entity) }
    static func delete(_ entity: Entity, _ tx: Transaction) throws {}
    static func complete(_ view: inout [String: JSONValue], of entity: Entity, _ tx: Transaction) throws {}
    static func visibility(to project: String) -> Condition? {
        isShareable ? RBACPolicies.grants("\(kind.table).id", to: project) : nil
    }
    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? { nil }
    static func invalidate(_ entity: Entity, _ tx: Transaction) throws {}
}
