import JSON
import PlatformKit
import SQL
import Synchronization

/// The stores that images can be in: the storage policies of the object store. Where there is one nobody hears of it.
struct ImageBackends: Sendable {
    private let bulk: any BulkStores
    private let adoption = Adoption()

    init(_ bulk: any BulkStores) { self.bulk = bulk }

    /// All there are, as they are called now.
    var places: [BulkPlace] { bulk.places }

    /// Whether there is one to choose.
    var areSeveral: Bool { places.count > 1 }

    /// The number of the store for those who choose none.
    var usual: Int { places.first { $0.isDefault }?.number ?? 0 }

    /// The number of a store that a client has named, if images may come there.
    ///
    /// - Parameter status: of the refusal.
    func open(_ name: String, orElse status: UInt16) throws(Fault) -> Int {
        guard let place = places.first(where: { $0.answers(to: name) }) else {
            throw Fault(status, "There is no store \(name.prefix(100)): see /v2/info/stores.")
        }
        guard !place.isClosed else { throw Fault(status, "The store \(place.name) takes no new images.") }
        return place.number
    }

    /// The copies of an image that can be read, in the order in which they should be tried.
    ///
    /// - Parameter preferred: names of stores, with commas.
    func sorted(_ locations: [ImageLocation], preferred: String?) throws(Fault) -> [ImageData.Upload] {
        var first: [Int] = []
        for name in preferred?.split(separator: ",") ?? [] {
            guard let place = places.first(where: { $0.answers(to: String(name)) }) else {
                throw Fault(400, "There is no store \(name.prefix(100)): see /v2/info/stores.")
            }
            first.append(place.number)
        }
        first.append(usual)
        func rank(_ upload: ImageData.Upload) -> Int { first.firstIndex(of: upload.store) ?? first.count }
        let uploads = locations.filter { $0.state == .there }.compactMap(\.upload)
        return uploads.sorted { (rank($0), $0.store) < (rank($1), $1.store) }
    }

    /// - Parameter store: its number; -1 for the one that images were in before there was a choice.
    func objects(_ store: Int) throws -> any BulkStore {
        try bulk.objects(store < 0 ? bulk.first() ?? usual : store)
    }

    /// Finds out which store has what was there before there was a choice. Throws where it can't be reached.
    func adopt(in database: Database) throws {
        guard !adoption.isDone.withLock({ $0 }) else { return }
        let isDue = try database.read {
            try $0.row("SELECT 1 FROM location WHERE store < 0 UNION SELECT 1 FROM leftover WHERE store < 0") != nil
        }
        if isDue {
            let store = SQLValue.integer(Int64(try bulk.first() ?? usual))
            try database.write { rows in
                try rows.run("UPDATE location SET store = ? WHERE store < 0", [store])
                return try rows.run("UPDATE leftover SET store = ? WHERE store < 0", [store])
            }
        }
        adoption.isDone.withLock { $0 = true }
    }

    private final class Adoption: Sendable { let isDone = Mutex(false) }

    // MARK: What clients are told

    var routes: [Route] {
        [
            Route("GET", "/v2/info/stores", .anybody("stores_info")) { _ in try list() },
            Route("GET", "/v2/info/stores/detail", Rule("stores_info_detail")) { _ in
                try list([JSONMember("type", "swift"), JSONMember("weight", 0), JSONMember("properties", [:])])
            },
        ]
    }

    private func list(_ more: [JSONMember] = []) throws(Fault) -> Reply {
        guard areSeveral else { throw Fault(404, "Multi backend is not supported at this site.") }
        let stores = places.map { place -> JSONValue in
            var members = [JSONMember("id", .string(place.name))]
            if place.isDefault { members.append(JSONMember("default", "true")) }
            if place.isClosed { members.append(JSONMember("read-only", "true")) }
            return .object(members + more)
        }
        return Reply(200, ["stores": .array(stores)])
    }

    /// What the document of an image says of its stores.
    func members(of locations: [ImageLocation]) -> [JSONMember] {
        let places = places
        guard places.count > 1 else { return [] }
        func names(_ state: ImageLocation.State) -> String {
            locations.filter { $0.state == state }.compactMap { location in
                places.first { $0.number == location.store }?.name
            }.sorted().joined(separator: ",")
        }
        let stores = names(.there)
        return (stores.isEmpty ? [] : [JSONMember("stores", .string(stores))]) + [
            JSONMember("os_glance_importing_to_stores", .string(names(.awaited))),
            JSONMember("os_glance_failed_import", .string(names(.failed))),
        ]
    }
}
