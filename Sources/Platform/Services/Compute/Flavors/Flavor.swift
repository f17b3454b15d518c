import PlatformKit
import SQL
import ServiceAPI

/// A size of server. A server keeps its own copy, so changing or deleting a flavor does not affect it.
struct Flavor: Record {
    static let table = "flavor"

    let id: FlavorID
    let number: Int
    let name: String
    var description: String?
    /// `ram` and `swap` are in MiB, `disk` and `ephemeral` in GiB.
    let vcpus, ram, disk, ephemeral, swap: Int
    let rxtxFactor: String
    let isPublic: Bool
    var specs: [String: String] = [:]
    let createdAt: Int64

    /// The flavors that a caller may use.
    static func visible(to call: Call) -> Page.Filter { call.isAdmin ? Page.Filter() : offered(to: call) }

    /// The public flavors, and those that the caller's project has access to.
    static func offered(to call: Call) -> Page.Filter {
        Page.Filter(
            "is_public = 1 OR id IN (SELECT flavor_id FROM flavor_access WHERE project_id = ?)",
            [SQLValue(call.caller?.project?.id)])
    }

    static func find(_ id: FlavorID, for call: Call, in rows: SQLConnection) throws -> Flavor {
        var filter = visible(to: call)
        filter.add("id = ?", [id.sql])
        guard let flavor = try all(where: filter.sql, filter.values, in: rows).first else {
            throw Fault.notFound("Flavor", id)
        }
        return flavor
    }

    /// The flavor that a request's `flavorRef` names: an id, or a URL that ends with one.
    static func referenced(by reference: String, _ call: Call, in rows: SQLConnection) throws -> Flavor {
        let id = FlavorID(reference.split(separator: "/").last.map(String.init) ?? reference)
        do { return try findUsable(id, for: call, in: rows) } catch let fault as Fault where fault.status == 404 {
            throw Fault.invalid("flavorRef", fault.message)
        }
    }
}
