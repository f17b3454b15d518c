import PlatformKit
import SQL
import ServiceAPI

/// `/flavors`, with their extra specs and access lists.
struct FlavorHandlers: Sendable {
    private static let listing = Page.Listing(
        Flavor.table, columns: ["name", "vcpus", "ram", "disk", "ephemeral", "swap", "is_public", "created_at"],
        texts: ["description"], isNewestFirst: false, limits: (1000, 1000))

    let context: Context

    var routes: [Route] {
        let read = Rule.anybody("os_compute_api:flavors")
        let manage = Rule.admin("os-flavor-manage")
        let access = Rule.admin("os-flavor-access")
        let specs = Rule.admin("os-flavor-extra-specs:update")
        let actions = [
            RouteAction("addTenantAccess", access, run: addAccess),
            RouteAction("removeTenantAccess", access, run: removeAccess),
        ]
        return [
            Route(.get, "/flavors", read) { try list($0, $1, FlavorSummaryView.init(_:_:)) },
            Route(.get, "/flavors/detail", read) { try list($0, $1, FlavorView.init(_:_:)) },
            Route(.post, "/flavors", manage, run: create),
            Route(.get, "/flavors/{id}", read, run: show),
            Route(.put, "/flavors/{id}", manage, .since(55), run: update),
            Route(.delete, "/flavors/{id}", manage, 202, run: delete),
            Route(.get, "/flavors/{id}/os-flavor-access", access, run: showAccess),
            Route("/flavors/{id}/action", access, actions: actions),
            Route(.get, "/flavors/{id}/os-extra_specs", read, run: showSpecs),
            Route(.post, "/flavors/{id}/os-extra_specs", specs, run: setSpecs),
            Route(.get, "/flavors/{id}/os-extra_specs/{key}", read, .returns(.bare), run: showSpec),
            Route(.put, "/flavors/{id}/os-extra_specs/{key}", specs, [.takes(.bare), .returns(.bare)], run: setSpec),
            Route(.delete, "/flavors/{id}/os-extra_specs/{key}", specs, 200, run: deleteSpec),
        ]
    }

    private func find(_ call: Call) throws -> Flavor {
        try context.read { try Flavor.findUsable(call.pathID(), for: call, in: $0) }
    }

    @discardableResult
    private func change(_ call: Call, _ body: (inout Flavor) throws -> Void) throws -> Flavor {
        try context.write { change in
            var flavor = try Flavor.find(call.pathID(), for: call, in: change.rows)
            try body(&flavor)
            try flavor.update(in: change.rows)
            return flavor
        }
    }

    private func list<View>(_ call: Call, _ query: FlavorQuery, _ view: (Flavor, Call) -> View) throws -> Paged<View> {
        var filter = Flavor.visible(to: call)
        if call.isAdmin, let isPublic = query.isPublic {
            filter = isPublic ? Flavor.offered(to: call) : Page.Filter("is_public = 0", [])
        }
        filter.add("ram >= ? AND disk >= ?", [.integer(Int64(query.minRAM)), .integer(Int64(query.minDisk))])
        let page = try Page(call, Self.listing, query.page, query.order)
        let rows = try context.read { try page.rows(where: filter, markers: Flavor.visible(to: call), in: $0) }
        return Paged(try rows.map { view(try Flavor($0), call) }, next: page.marker(after: rows), call)
    }

    private func show(_ call: Call) throws -> FlavorView { FlavorView(try find(call), call) }

    private func create(_ call: Call, _ request: CreateFlavorRequest) throws -> FlavorView {
        let id = request.id ?? FlavorID(context.world.newID())
        return try context.write { change in
            guard try Flavor.count(where: "id = ? OR name = ?", [id.sql, .text(request.name)], in: change.rows) == 0
            else { throw Fault.conflict("Flavor with ID \(id) or name \(request.name) already exists.") }
            let flavor = Flavor(
                id: id, number: try change.nextNumber(of: Flavor.table), name: request.name,
                description: request.description, vcpus: request.vcpus, ram: request.ram, disk: request.disk,
                ephemeral: request.ephemeral, swap: request.swap, rxtxFactor: "\(request.rxtxFactor)",
                isPublic: request.isPublic, createdAt: change.now)
            try flavor.insert(in: change.rows)
            return FlavorView(flavor, call)
        }
    }

    private func update(_ call: Call, _ request: UpdateFlavorRequest) throws -> FlavorView {
        FlavorView(try change(call) { $0.description = request.description }, call)
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write { try Flavor.find(call.pathID(), for: call, in: $0.rows).delete(in: $0.rows) }
        return .done
    }

    // MARK: Extra specs

    private static func missingSpec(_ call: Call) -> Fault { .notFound("Extra spec", call["key"]) }

    private func showSpecs(_ call: Call) throws -> ExtraSpecs { ExtraSpecs(try find(call).specs) }

    private func showSpec(_ call: Call) throws -> ExtraSpecs {
        guard let value = try find(call).specs[call["key"]] else { throw Self.missingSpec(call) }
        return ExtraSpecs([call["key"]: value])
    }

    private func setSpecs(_ call: Call, _ specs: ExtraSpecs) throws -> ExtraSpecs {
        if call.minor >= 86 { try PropertyRules.check(newSpecs: specs.items) }
        try change(call) { flavor in
            flavor.specs.merge(specs.items) { $1 }
            try FieldOption.serverMetadata.check(flavor.specs, named: "extra_specs")
        }
        return specs
    }

    private func setSpec(_ call: Call, _ spec: ExtraSpecs) throws -> ExtraSpecs {
        guard Array(spec.items.keys) == [call["key"]] else {
            throw Fault.invalid("The body must have only the key that is in the path.")
        }
        return try setSpecs(call, spec)
    }

    private func deleteSpec(_ call: Call) throws -> NoContent {
        try change(call) { if $0.specs.removeValue(forKey: call["key"]) == nil { throw Self.missingSpec(call) } }
        return .done
    }

    // MARK: Access

    private func showAccess(_ call: Call) throws -> [FlavorAccessView] {
        let flavor = try find(call)
        guard !flavor.isPublic else { throw Fault(404, "Public flavors have no access list.") }
        return try context.read { try accessList(of: flavor, $0) }
    }

    private func addAccess(_ call: Call, _ request: FlavorAccessRequest) throws -> [FlavorAccessView] {
        try context.write { change in
            let flavor = try Flavor.find(call.pathID(), for: call, in: change.rows)
            guard !flavor.isPublic || call.minor < 7 else { throw Fault.conflict("The flavor is public.") }
            let added = try change.rows.run(
                "INSERT OR IGNORE INTO flavor_access VALUES (?, ?)", [flavor.id.sql, .text(request.tenant)])
            guard added > 0 else { throw Fault.conflict("The project already has access to the flavor.") }
            return try accessList(of: flavor, change.rows)
        }
    }

    private func removeAccess(_ call: Call, _ request: FlavorAccessRequest) throws -> [FlavorAccessView] {
        try context.write { change in
            let flavor = try Flavor.find(call.pathID(), for: call, in: change.rows)
            let removed = try change.rows.run(
                "DELETE FROM flavor_access WHERE flavor_id = ? AND project_id = ?",
                [flavor.id.sql, .text(request.tenant)])
            guard removed > 0 else { throw Fault.notFound("Flavor access for project", request.tenant) }
            return try accessList(of: flavor, change.rows)
        }
    }

    private func accessList(of flavor: Flavor, _ rows: SQLConnection) throws -> [FlavorAccessView] {
        let select =
            "SELECT flavor_id, project_id AS tenant_id FROM flavor_access WHERE flavor_id = ? ORDER BY project_id"
        return try rows.rows(select, [flavor.id.sql]).map(FlavorAccessView.init(row:))
    }
}
