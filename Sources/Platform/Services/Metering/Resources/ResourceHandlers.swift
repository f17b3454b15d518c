import JSON
import PlatformKit
import SQL

/// Resources, their history and searches.
struct ResourceHandlers: Sendable {
    private static let changeable = ["user_id", "project_id", "started_at", "ended_at", "metrics"]

    let database: Database
    let world: World

    var routes: [Route] {
        let (read, write) = (Rule.reader("metric:get_resource"), Rule.member("metric:change_resource"))
        return [
            Route("GET", "/v1/resource/{type}", read, search),
            Route("POST", "/v1/search/resource/{type}", read, search),
            Route("POST", "/v1/resource/{type}", write, create),
            Route("DELETE", "/v1/resource/{type}", write, deleteAll),
            Route("GET", "/v1/resource/{type}/{id}", read, show),
            Route("PATCH", "/v1/resource/{type}/{id}", write, update),
            Route("DELETE", "/v1/resource/{type}/{id}", write, delete),
            Route("GET", "/v1/resource/{type}/{id}/history", read, history),
        ]
    }

    private func tag(_ resource: Resource) -> String { "\"\(resource.id)-\(resource.revisedAt)\"" }

    private func reply(_ resource: Resource, in rows: SQLConnection) throws -> Reply {
        Reply(200, try resource.viewWithMetrics(in: rows), headers: [("ETag", tag(resource))])
    }

    private func lists(_ header: String, _ resource: Resource) -> Bool {
        header == "*" || header.contains(tag(resource))
    }

    private func writable(_ call: Call, in rows: SQLConnection) throws -> Resource {
        let resource = try Resource.require(call, in: rows)
        try resource.requireWritable(by: call.rights)
        guard lists(call.header("if-match") ?? "*", resource), !lists(call.header("if-none-match") ?? "", resource)
        else {
            throw Fault(412, "The resource does not meet the request's condition")
        }
        return resource
    }

    private func show(_ call: Call) throws -> Reply {
        try database.read { rows in
            let resource = try Resource.require(call, in: rows)
            return try lists(call.header("if-none-match") ?? "", resource) ? Reply(304) : reply(resource, in: rows)
        }
    }

    private func isWanted(_ option: String, _ call: Call) -> Bool {
        call.isWanted(option) || call.header("accept")?.lowercased().contains("\(option)=true") == true
    }

    private func listing(_ call: Call, of type: ResourceType, key: String, in rows: SQLConnection) throws -> Listing {
        var fields = type.fields
        if type.id == "generic", call.query("sort") != nil {
            fields += try (ResourceType.builtIn + ResourceType.all(in: rows)).flatMap(\.names)
        }
        return try Listing(call, key: key, fields: fields, order: ResourceSearch.order)
    }

    /// A page ends early once its resources have as many metrics as a request may read rows.
    private func reply(_ found: Listing.Page, _ listing: Listing, _ call: Call, in rows: SQLConnection) throws -> Reply
    {
        let isBrief = call["type"] == "generic" && !isWanted("details", call)
        let wanted = Set(call.values("attrs").isEmpty && isBrief ? Resource.commonFields : call.values("attrs"))
        var page = found
        if wanted.isEmpty || wanted.contains("metrics") {
            var count = 0
            page.documents = []
            for view in found.documents where count < Budget.Work.rows.limit {
                let metrics = try Resource.metrics(of: view.field("id").plainText, in: rows)
                count += metrics.count
                page.documents.append(view.merging(["metrics": .object(metrics)]))
            }
            page.hasMore = found.hasMore || page.documents.count < found.documents.count
        }
        return listing.reply(page, to: call) { view in
            let members = view.without([Resource.revisionKey, "revision"]).members ?? []
            return .object(members.filter { wanted.isEmpty || wanted.contains($0.name) })
        }
    }

    private func search(_ call: Call) throws -> Reply {
        try database.read { rows in
            let (type, hasHistory) = (try ResourceType.require(call["type"], in: rows), isWanted("history", call))
            let search = try ResourceSearch(call.search, type: type, call.rights, now: world.time)
            let listing = try listing(call, of: type, key: hasHistory ? Resource.revisionKey : "id", in: rows)
            let page = try hasHistory ? search.history(of: nil, listing, in: rows) : search.page(listing, in: rows)
            return try reply(page, listing, call, in: rows)
        }
    }

    private func history(_ call: Call) throws -> Reply {
        try database.read { rows in
            let resource = try Resource.require(call, in: rows)
            let type = try ResourceType.require(resource.type, in: rows)
            let listing = try listing(call, of: type, key: Resource.revisionKey, in: rows)
            let page = try ResourceSearch(.null, type: type, call.rights, now: world.time).history(
                of: resource.id, listing, in: rows)
            return try reply(page, listing, call, in: rows)
        }
    }

    private func apply(_ call: Call, to resource: inout Resource, _ type: ResourceType, in rows: SQLConnection) throws {
        let body = call.body
        let now = world.time
        if body.has("user_id") { resource.userID = try body.optionalString("user_id") }
        if body.has("project_id") {
            resource.projectID = try body.optionalString("project_id")
            // Otherwise its measures would count in another project's alarms.
            guard call.rights.writesAll || [nil, call.rights.project].contains(resource.projectID) else {
                throw Fault.forbidden("metric:change_resource:project_id")
            }
        }
        // Otherwise its measures would count among the disks or ports of another project's server.
        if !call.rights.writesAll, let id = body["instance_id"]?.string, let server = try Resource.find(id, in: rows),
            server.isCollected, server.type == "instance", !server.isVisible(to: call.rights)
        {
            throw Fault.forbidden("metric:change_resource:instance_id")
        }
        if let start = body.given("started_at") { resource.startedAt = try Time.parse(start, now: now) }
        if body.has("ended_at") { resource.endedAt = try body.given("ended_at").map { try Time.parse($0, now: now) } }
        guard resource.endedAt ?? Time.end >= resource.startedAt else {
            throw Fault.input("ended_at is before started_at")
        }
        resource.attributes = try type.validated(resource.attributes.merging(body), now: now)
    }

    private func create(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows, locks in
            let (type, rights) = (try ResourceType.require(call["type"], in: rows), call.rights)
            try call.body.allow(["id"] + Self.changeable + type.names)
            let name = try call.body.requiredString("id")
            try locks.require(Lock.resource(Resource.id(for: name, rights)))
            let now = world.time
            var resource = Resource(
                id: try Resource.newID(for: name, rights, world, in: rows), type: type.id, originalID: name,
                creatorUser: rights.user, creatorProject: rights.project, startedAt: now, revisedAt: now)
            try apply(call, to: &resource, type, in: rows)
            let count = try Resource.count(where: "creator_project = ?", [.text(rights.project)], in: rows)
            guard rights.writesAll || count < Limits.resourcesPerProject else {
                throw Fault(403, "A project can create at most \(Limits.resourcesPerProject) resources")
            }
            try resource.insert(in: rows)
            if let metrics = call.body.given("metrics") {
                try resource.attach(metrics, by: rights, world, locks, in: rows)
            }
            var reply = call.created(
                try resource.viewWithMetrics(in: rows), at: "v1", "resource", type.id, resource.id)
            reply.headers.append(("ETag", tag(resource)))
            return reply
        }
    }

    /// `metrics` replaces the resource's metrics. Those that it leaves out lose their resource, not their measures.
    private func update(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows, locks in
            let old = try writable(call, in: rows)
            try locks.require(old, in: rows)
            var (resource, type) = (old, try ResourceType.require(old.type, in: rows))
            try call.body.allow(Self.changeable + type.names)
            try apply(call, to: &resource, type, in: rows)
            try resource.save(replacing: old, now: world.time, in: rows)
            if let metrics = call.body.given("metrics") {
                try resource.detachMetrics(in: rows)
                try resource.attach(metrics, by: call.rights, world, locks, in: rows)
            }
            return try reply(resource, in: rows)
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows, locks in
            let resource = try writable(call, in: rows)
            try locks.require(resource, in: rows)
            try resource.remove(now: world.time, in: rows)
        }
        return .done
    }

    private func deleteAll(_ call: Call) throws -> Reply {
        guard call.search != .null, call.search != .object([]) else { throw Fault.input("a filter is required") }
        return try database.write(for: call) { rows, locks in
            let type = try ResourceType.require(call["type"], in: rows)
            let found = try ResourceSearch(call.search, type: type, call.rights, now: world.time).all(
                Budget(), in: rows)
            let own = found.filter { call.rights.writesAll || $0.creatorProject == call.rights.project }
            for resource in own { try locks.require(resource, in: rows) }
            for resource in own { try resource.remove(now: world.time, in: rows) }
            return Reply(200, ["deleted": .integer(own.count)])
        }
    }
}

extension Call {
    /// The query of a search, from `?filter=` or the body.
    var search: JSONValue { query("filter").map { JSONValue.string($0) } ?? body }
}
