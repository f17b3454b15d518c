import JSON
import PlatformKit
import SQL

struct FlavorHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (read, manage) = (Rule.anybody("os_compute_api:flavors"), Rule.admin("os-flavor-manage"))
        let (access, specs) = (Rule.admin("os-flavor-access"), Rule.admin("os-flavor-extra-specs:update"))
        let actions = [
            Action("addTenantAccess", access) { try changeAccess($0, adds: true) },
            Action("removeTenantAccess", access) { try changeAccess($0, adds: false) },
        ]
        return [
            Route("GET", "/flavors", read) { try list($0, inDetail: false) },
            Route("GET", "/flavors/detail", read) { try list($0, inDetail: true) },
            Route("POST", "/flavors", manage, create),
            Route("GET", "/flavors/{id}", read) { Reply(200, ["flavor": try find($0).view($0)]) },
            Route("PUT", "/flavors/{id}", manage, in: 55...latest, update),
            Route("DELETE", "/flavors/{id}", manage) { call in
                try context.write { try Flavor.find(call["id"], for: call, in: $0.rows).delete(in: $0.rows) }
                return .accepted
            },
            Route("GET", "/flavors/{id}/os-flavor-access", access) { call in
                guard try !find(call).isPublic else { throw Fault(404, "Public flavors have no access list.") }
                return try context.read { try accessList(call, $0) }
            },
            Route("POST", "/flavors/{id}/action", access, actions: actions),
            Route("GET", "/flavors/{id}/os-extra_specs", read) {
                Reply(200, ["extra_specs": try find($0).specs.stored])
            },
            Route("POST", "/flavors/{id}/os-extra_specs", specs) { call in
                Reply(200, ["extra_specs": try setSpecs(call.object("extra_specs"), call)])
            },
            Route("GET", "/flavors/{id}/os-extra_specs/{key}", read) { call in
                guard let value = try find(call).specs[call["key"]] else { throw Self.missingSpec(call) }
                return Reply(200, [call["key"]: value.stored])
            },
            Route("PUT", "/flavors/{id}/os-extra_specs/{key}", specs) { call in
                guard call.body.members?.map(\.name) == [call["key"]] else {
                    throw Fault.invalid("The body must have only the key that is in the path.")
                }
                return Reply(200, try setSpecs(call.body, call))
            },
            Route("DELETE", "/flavors/{id}/os-extra_specs/{key}", specs) { call in
                try change(call) {
                    if $0.specs.removeValue(forKey: call["key"]) == nil { throw Self.missingSpec(call) }
                }
                return Reply(200)
            },
        ]
    }

    private static func missingSpec(_ call: Call) -> Fault { .notFound("Extra spec", call["key"]) }

    private func find(_ call: Call) throws -> Flavor {
        try context.read { try Flavor.findUsable(call["id"], for: call, in: $0) }
    }

    @discardableResult
    private func change(_ call: Call, _ body: (inout Flavor) throws -> Void) throws -> Flavor {
        try context.write { change in
            var flavor = try Flavor.find(call["id"], for: call, in: change.rows)
            try body(&flavor)
            try flavor.update(in: change.rows)
            return flavor
        }
    }

    private func list(_ call: Call, inDetail: Bool) throws -> Reply {
        try call.allowQuery(["limit", "marker", "sort_key", "sort_dir", "minRam", "minDisk", "is_public"])
        var filter = Flavor.visible(to: call)
        for (name, column) in [("minRam", "ram"), ("minDisk", "disk")] {
            if let least = try call.number(name) { filter.add("\(column) >= ?", [.integer(Int64(least))]) }
        }
        if call.isAdmin, call.query("is_public")?.lowercased() != "none" {
            let own = "id IN (SELECT flavor_id FROM flavor_access WHERE project_id = ?)"
            if try call.flag("is_public") ?? true {
                filter.add("is_public = 1 OR \(own)", [.text(call.caller?.project?.id ?? "")])
            } else {
                filter.add("is_public = 0")
            }
        }
        let columns = ["flavorid": "id", "memory_mb": "ram", "root_gb": "disk", "ephemeral_gb": "ephemeral"]
        let query = call.query.map {
            (name: $0.name, value: $0.name == "sort_key" ? columns[$0.value] ?? $0.value : $0.value)
        }
        let listing = Page.Listing(
            Flavor.table, columns: ["name", "vcpus", "ram", "disk", "ephemeral", "swap", "is_public", "created_at"],
            texts: ["description"], isNewestFirst: false, limits: (1000, 1000))
        let page = try Page(call.with(query: query), listing)
        let rows = try context.read { try page.rows(where: filter, markers: Flavor.visible(to: call), in: $0) }
        let views = try rows.map { try Flavor($0).view(call, inDetail: inDetail) }
        return call.list("flavors", views, next: page.marker(after: rows))
    }

    private func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name: String
            let id, rxtxFactor, swap: JSONValue?
            let description: String?
            let vcpus, ram, disk: Int
            let ephemeral: Int?
            let isPublic: Bool?
        }
        let request: Request = try call.request("flavor", ["description": 55...latest])
        let given = request.id.map { $0.string ?? $0.text }.nonEmpty
        let id = try Validation.name(given.flatMap { $0 == "auto" ? nil : $0 } ?? context.world.newID(), "id")
        guard Validation.isWord(id, or: "_.- ") else { throw Fault.invalid("id", "It has a forbidden character.") }
        guard let factor = Double(request.rxtxFactor.map { $0.string ?? $0.text } ?? "1"), factor > 0, factor < 3.4e38
        else { throw Fault.invalid("rxtx_factor", "It must be a positive number.") }
        let swap = request.swap.map { $0.string ?? $0.text }.nonEmpty ?? "0"
        return try context.write { change in
            let flavor = try Flavor(
                id: id, number: change.nextNumber(of: Flavor.table), name: Validation.name(request.name),
                description: Validation.length(request.description, "description", max: 65535),
                vcpus: Validation.number(request.vcpus, "vcpus", min: 1),
                ram: Validation.number(request.ram, "ram", min: 1), disk: Validation.number(request.disk, "disk"),
                ephemeral: Validation.number(request.ephemeral ?? 0, "ephemeral"),
                swap: Validation.number(Int(swap) ?? -1, "swap"), rxtxFactor: "\(factor)",
                isPublic: request.isPublic ?? true, createdAt: change.now)
            guard try Flavor.count(where: "id = ? OR name = ?", [.text(id), .text(flavor.name)], in: change.rows) == 0
            else { throw Fault.conflict("Flavor with ID \(id) or name \(flavor.name) already exists.") }
            try flavor.insert(in: change.rows)
            return Reply(200, ["flavor": flavor.view(call)])
        }
    }

    private func update(_ call: Call) throws -> Reply {
        struct Request: Decodable { let description: String? }
        let request: Request = try call.request("flavor")
        guard call.body["flavor"]?["description"] != Optional.none else {
            throw Fault.invalid("flavor", "'description' is a required property.")
        }
        let description = try Validation.length(request.description, "description", max: 65535)
        return Reply(200, ["flavor": try change(call) { $0.description = description }.view(call)])
    }

    private func setSpecs(_ object: JSONValue, _ call: Call) throws -> JSONValue {
        var specs: [String: String] = [:]
        for member in object.members ?? [] {
            guard let text = member.value.string ?? member.value.double.map({ _ in member.value.text }) else {
                throw Fault.invalid(member.name, "It must be a string or a number.")
            }
            specs[member.name] = text
        }
        if call.minor >= 86 { try PropertyRules.check(newSpecs: specs) }
        try change(call) { $0.specs = try Validation.metadata($0.specs.merging(specs) { $1 }) }
        return specs.stored
    }

    private func changeAccess(_ call: Call, adds: Bool) throws -> Reply {
        struct Request: Decodable { let tenant: String }
        let request: Request = try call.request(adds ? "addTenantAccess" : "removeTenantAccess")
        let values: [SQLValue] = [.text(call["id"]), .text(try Validation.name(request.tenant, "tenant"))]
        return try context.write { change in
            let flavor = try Flavor.find(call["id"], for: call, in: change.rows)
            if adds {
                guard !flavor.isPublic || call.minor < 7 else { throw Fault.conflict("The flavor is public.") }
                guard try change.rows.run("INSERT OR IGNORE INTO flavor_access VALUES (?, ?)", values) > 0 else {
                    throw Fault.conflict("The project already has access to the flavor.")
                }
            } else if try change.rows.run("DELETE FROM flavor_access WHERE flavor_id = ? AND project_id = ?", values)
                == 0
            {
                throw Fault.notFound("Flavor access for project", request.tenant)
            }
            return try accessList(call, change.rows)
        }
    }

    private func accessList(_ call: Call, _ rows: SQLConnection) throws -> Reply {
        let found = try rows.rows(
            "SELECT * FROM flavor_access WHERE flavor_id = ? ORDER BY project_id", [.text(call["id"])])
        return call.list(
            "flavor_access", found.map { ["flavor_id": call["id"].stored, "tenant_id": $0.text("project_id").stored] })
    }
}
