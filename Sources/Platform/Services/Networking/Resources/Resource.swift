import PlatformKit
import SQL
import ServiceAPI

/// The rules of one kind of resource. Each runs in the transaction of the request, and throws to refuse it.
protocol Resource: Sendable {
    /// Its row and its requests. Validation, storage and most list filters follow from the fields.
    associatedtype Item: NetworkResource
    /// What responses and events show.
    associatedtype View: Document = Item
    /// The list filters that do not just compare a column.
    associatedtype Filters: Query = NoFilters
    typealias ID = ResourceID<Item.IDKind>

    /// As in the names of errors: `Network` for `NetworkNotFound`.
    static var title: String { get }
    static var table: String { get }
    /// Whether projects have a quota with the name of its table.
    static var hasQuota: Bool { get }
    /// Its `shared` field, if RBAC policies can share it.
    static var sharing: WritableKeyPath<Item, Bool>? { get }
    /// The order of a list that names none is otherwise by id.
    static var listsOldestFirst: Bool { get }

    /// `nil` for what all projects depend on. That changes only while the whole service is locked.
    static func lockName(of item: Item) -> String?
    /// The network that a request for a new one names. Locking it at the start saves an attempt.
    static func network(of request: Item) -> NetworkID?
    /// Runs before a stored resource is read for a change. Taking its lock here saves an attempt.
    static func lock(_ id: ID, _ tx: Transaction) throws
    /// Fetches `Transaction.certificates` for create or update requests, before the write begins.
    static func certificates(for requests: [Item], _ call: Call, _ context: Context) throws -> [String: String]
    /// Checks and completes a new resource. What refers to it may be stored already.
    static func prepare(_ item: inout Item, _ tx: Transaction) throws
    /// Runs after it has been stored.
    static func created(_ item: Item, _ tx: Transaction) throws
    /// The fields that the request has named are given.
    static func update(_ item: inout Item, from old: Item, _ tx: Transaction) throws
    /// Whether the caller, who sees it, may delete it.
    static func mayDelete(_ item: Item, _ tx: Transaction) throws -> Bool
    /// Refuses to delete it, or deletes what depends on it.
    static func delete(_ item: Item, _ tx: Transaction) throws
    /// Fills in the computed fields.
    static func complete(_ item: inout Item, _ tx: Transaction) throws
    /// Gets the completed item.
    static func view(of item: Item, _ tx: Transaction) throws -> View
    /// Which rows a project sees beside its own.
    static func visibility(to project: String) -> Condition?
    /// Runs before the transaction of a list request. `project` is the one that it filters by.
    static func prepareList(of project: String?, _ call: Call, _ context: Context) throws
    static func conditions(_ filters: Filters, _ tx: Transaction) throws -> [Condition?]
    /// The lists besides `tags` whose elements are also rows of the `link` table, to search by.
    static func links(of item: Item) -> [String: [String]]
    /// The entries of its stored lists besides `tags`, for the `Workload`.
    static func listEntries(of item: Item) -> Int
    /// Marks what must be written to OVN again when it changes. Called with its old and its new state.
    static func invalidate(_ item: Item, _ tx: Transaction) throws
}

extension Resource {
    static var table: String { Item.name }
    static var hasQuota: Bool { false }
    static var sharing: WritableKeyPath<Item, Bool>? { nil }
    static var listsOldestFirst: Bool { false }
    static func lockName(of item: Item) -> String? { Lock.project(item.projectID) }
    static func network(of request: Item) -> NetworkID? { nil }
    static func lock(_ id: ID, _ tx: Transaction) throws {}
    static func certificates(for requests: [Item], _ call: Call, _ context: Context) throws -> [String: String] { [:] }
    static func prepare(_ item: inout Item, _ tx: Transaction) throws {}
    static func created(_ item: Item, _ tx: Transaction) throws {}
    static func update(_ item: inout Item, from old: Item, _ tx: Transaction) throws {}
    static func mayDelete(_ item: Item, _ tx: Transaction) throws -> Bool { tx.owns(item) }
    static func delete(_ item: Item, _ tx: Transaction) throws {}
    static func complete(_ item: inout Item, _ tx: Transaction) throws {}
    static func prepareList(of project: String?, _ call: Call, _ context: Context) throws {}
    static func links(of item: Item) -> [String: [String]] { [:] }
    static func listEntries(of item: Item) -> Int { 0 }
    static func invalidate(_ item: Item, _ tx: Transaction) throws {}

    static func visibility(to project: String) -> Condition? {
        sharing == nil ? nil : RBACPolicies.grants("\(table).id", to: project)
    }

    static func notFound(_ id: ID) -> Fault {
        .named(404, "\(title)NotFound", "\(title) \(id.text.prefix(80)) could not be found.")
    }

    static func inUse(_ id: ID, by user: String) -> Fault {
        .named(409, "\(title)InUse", "\(title) \(id) is in use by \(user).")
    }
}

extension Resource where View == Item {
    static func view(of item: Item, _ tx: Transaction) throws -> Item { item }
}

extension Resource where Filters == NoFilters {
    static func conditions(_ filters: NoFilters, _ tx: Transaction) throws -> [Condition?] { [] }
}

/// For a resource that is filtered by its columns alone.
struct NoFilters: Query {}

/// A condition of a statement, with the values for its question marks.
typealias Condition = (sql: String, values: [SQLValue])

/// `?, ?, ?`
func marks(_ count: Int) -> String { Array(repeating: "?", count: count).joined(separator: ", ") }

/// The condition of a filter, whose values take the place of the one `?` in `IN (?)`; `nil` if it has none.
func matching(_ sql: String, _ values: [some RecordID]) -> Condition? {
    values.isEmpty ? nil : (sql.replacing("?", with: marks(values.count)), values.map(\.sql))
}
