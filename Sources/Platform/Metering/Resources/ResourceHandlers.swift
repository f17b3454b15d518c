import JSON
import PlatformKit
import SQL

/// Resources, their history and searches.
struct ResourceHandlers: Sendable {
    private static let changeable = ["user_id", "project_id", "started_at", "ended_at", "metrics"]

    let database: Database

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

    private func withMetrics(_ view: JSONValue, in rows: SQLConnection) throws -> JSONValue {
        let metrics = try rows.rows(
            "SELECT id, name FROM metric WHERE resource_id = ? ORDER BY name", [.text(view.field("id").plainText)])
        return view.merging([
            "metrics": .object(metrics.map { JSONMember($0.text("name") ?? "", JSONValue($0.text("id"))) })
        ])
    }

    private func tag(_ resource: Resource) -> String { "\"\(resource.id)-\(resource.revisedAt)\"" }

    private func reply(_ resource: Resource, in rows: SQLConnection) throws -> Reply {
        Reply(200, try withMetrics(resource.view, in: rows), headers: [("ETag", tag(resource))])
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

    private func page(_ views: [JSONValue], _ call: Call, hasHistory: Bool, in rows: SQLConnection) throws -> Reply {
        let keyed = views.map { view in
            let suffix = hasHistory ? "@" + view.field("revision").text : ""
            return view.merging(["marker": .string(view.field("id").plainText + suffix)])
        }
        var reply = try Listing(key: "marker", order: ["revision_start:asc", "started_at:asc"]).page(keyed, call)
        let isBrief = call["type"] == "generic" && !isWanted("details", call)
        let wanted = call.values("attrs").isEmpty && isBrief ? Resource.commonFields : call.values("attrs")
        reply.body = .array(
            try (reply.body?.array ?? []).map { view in
                let members = try withMetrics(view.without(["marker", "revision"]), in: rows).members ?? []
                return .object(members.filter { wanted.isEmpty || wanted.contains($0.name) })
            })
        return reply
    }

    private func search(_ call: Call) throws -> Reply {
        try database.read { rows in
            let (type, hasHistory) = (try ResourceType.require(call["type"], in: rows), isWanted("history", call))
            let filter = try Filter(call.search, fields: type.fields)
            let views = try Resource.all(of: type, call.rights, in: rows).flatMap { resource in
                try (hasHistory ? resource.history(in: rows) : [resource.view]).filter(filter.matches)
            }
            return try page(views, call, hasHistory: hasHistory, in: rows)
        }
    }

    private func history(_ call: Call) throws -> Reply {
        try database.read { try page(Resource.require(call, in: $0).history(in: $0), call, hasHistory: true, in: $0) }
    }

    private func apply(_ call: Call, to resource: inout Resource, _ type: ResourceType) throws {
        let body = call.body
        if body.has("user_id") { resource.userID = try body.optionalString("user_id") }
        if body.has("project_id") {
            resource.projectID = try body.optionalString("project_id")
            // Otherwise its measures would count in another project's alarms.
            guard call.rights.writesAll || [nil, call.rights.project].contains(resource.projectID) else {
                throw Fault.forbidden("metric:change_resource:project_id")
            }
        }
        if let start = body.given("started_at") { resource.startedAt = try Time.parse(start) }
        if body.has("ended_at") { resource.endedAt = try body.given("ended_at").map(Time.parse) }
        guard resource.endedAt ?? Time.end >= resource.startedAt else {
            throw Fault.input("ended_at is before started_at")
        }
        resource.attributes = try type.validated(resource.attributes.merging(body))
    }

    private func create(_ call: Call) throws -> Reply {
        try database.write { rows in
            let (type, rights) = (try ResourceType.require(call["type"], in: rows), call.rights)
            try call.body.allow(["id"] + Self.changeable + type.names)
            let name = try call.body.requiredString("id")
            var resource = Resource(
                id: try Resource.id(for: name, rights), type: type.id, originalID: name, creatorUser: rights.user,
                creatorProject: rights.project, startedAt: Time.now)
            try apply(call, to: &resource, type)
            guard try Resource.find(resource.id, in: rows) == nil else {
                throw Fault.conflict("Resource \(resource.id) already exists")
            }
            let count = try Resource.count(where: "creator_project = ?", [.text(rights.project)], in: rows)
            guard rights.writesAll || count < Limits.resourcesPerProject else {
                throw Fault(403, "A project can create at most \(Limits.resourcesPerProject) resources")
            }
            try resource.insert(in: rows)
            if let metrics = call.body.given("metrics") { try resource.attach(metrics, by: rights, in: rows) }
            var reply = call.created(
                try withMetrics(resource.view, in: rows), at: "v1", "resource", type.id, resource.id)
            reply.headers.append(("ETag", tag(resource)))
            return reply
        }
    }

    /// `metrics` replaces the resource's metrics. Those that it leaves out lose their resource, not their measures.
    private func update(_ call: Call) throws -> Reply {
        try database.write { rows in
            let old = try writable(call, in: rows)
            var (resource, type) = (old, try ResourceType.require(old.type, in: rows))
            try call.body.allow(Self.changeable + type.names)
            try apply(call, to: &resource, type)
            try resource.save(replacing: old, in: rows)
            if let metrics = call.body.given("metrics") {
                try rows.run("UPDATE metric SET resource_id = NULL WHERE resource_id = ?", [.text(resource.id)])
                try resource.attach(metrics, by: call.rights, in: rows)
            }
            return try reply(resource, in: rows)
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write { try writable(call, in: $0).remove(in: $0) }
        return .done
    }

    private func deleteAll(_ call: Call) throws -> Reply {
        guard call.search != .null, call.search != .object([]) else { throw Fault.input("a filter is required") }
        return try database.write { rows in
            let found = try Resource.search(call.search, type: call["type"], call.rights, in: rows)
            let own = found.filter { call.rights.writesAll || $0.creatorProject == call.rights.project }
            for resource in own { try resource.remove(in: rows) }
            return Reply(200, ["deleted": .integer(own.count)])
        }
    }
}

extension Call {
    /// The query of a search, from `?filter=` or the body.
    var search: JSONValue { query("filter").map { JSONValue.string($0) } ?? body }
}
