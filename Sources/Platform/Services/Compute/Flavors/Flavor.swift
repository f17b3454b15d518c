import JSON
import PlatformKit
import SQL

/// A size of server. A server keeps its own copy, so changing or deleting a flavor does not affect it.
struct Flavor: Record {
    static let table = "flavor"

    let id: String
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
    static func visible(to call: Call) -> Page.Filter {
        var filter = Page.Filter()
        guard !call.isAdmin else { return filter }
        filter.add(
            "is_public = 1 OR id IN (SELECT flavor_id FROM flavor_access WHERE project_id = ?)",
            [.text(call.caller?.project?.id ?? "")])
        return filter
    }

    static func find(_ id: String, for call: Call, in rows: SQLConnection) throws -> Flavor {
        var filter = visible(to: call)
        filter.add("id = ?", [.text(id)])
        guard let flavor = try all(where: filter.sql, filter.values, in: rows).first else {
            throw Fault.notFound("Flavor", id)
        }
        return flavor
    }

    /// The flavor that a request's `flavorRef` names: an id, or a URL that ends with one.
    static func referenced(by reference: JSONValue, _ call: Call, in rows: SQLConnection) throws -> Flavor {
        let text = reference.string ?? reference.integer.map { "\($0)" } ?? ""
        let id = String(text.split(separator: "/").last ?? "")
        do { return try findUsable(id, for: call, in: rows) } catch let fault as Fault where fault.status == 404 {
            throw Fault.invalid("flavorRef", fault.message)
        }
    }

    func view(_ call: Call, inDetail: Bool = true) -> JSONValue {
        let summary: JSONValue = [
            "id": id.stored, "name": name.stored, "description": description.stored,
            "links": call.links("flavors", RequestTarget.encoded(id)),
        ]
        let details: JSONValue = [
            "vcpus": vcpus.stored, "ram": ram.stored, "disk": disk.stored,
            "swap": swap == 0 && call.minor < 75 ? .string("") : swap.stored,
            "OS-FLV-EXT-DATA:ephemeral": ephemeral.stored, "OS-FLV-DISABLED:disabled": false,
            "os-flavor-access:is_public": isPublic.stored, "rxtx_factor": .number(Double(rxtxFactor) ?? 1),
            "extra_specs": specs.stored,
        ]
        return call.versioned(
            inDetail ? summary + details : summary, ["description": 55...latest, "extra_specs": 61...latest])
    }
}
