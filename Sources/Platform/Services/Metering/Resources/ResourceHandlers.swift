import PlatformKit
import SQL

/// Resources, their history and searches.
struct ResourceHandlers: Sendable {
    let database: Database
    let world: World

    var routes: [Route] {
        let read = Rule.reader("metric:get_resource")
        let write = Rule.member("metric:change_resource")
        return [
            Route(.get, "/v1/resource/{type}", read, run: search),
            Route(.post, "/v1/search/resource/{type}", read, run: search),
            Route(.post, "/v1/resource/{type}", write, 201, run: create),
            Route(.delete, "/v1/resource/{type}", write, run: deleteAll),
            Route(.get, "/v1/resource/{type}/{id}", read, [200, 304], run: show),
            Route(.patch, "/v1/resource/{type}/{id}", write, .errors(412), run: update),
            Route(.delete, "/v1/resource/{type}/{id}", write, .errors(412), run: delete),
            Route(.get, "/v1/resource/{type}/{id}/history", read, run: history),
        ]
    }

    /// Whether a header lists the tag; `nil` if it is absent.
    private func lists(_ tag: String, in header: StaticString, _ call: Call) -> Bool? {
        call.header(header).map { $0 == "*" || $0.contains(tag) }
    }

    private func writable(_ call: Call, in rows: SQLConnection) throws -> Resource {
        let resource = try Resource.require(call, in: rows)
        try resource.requireWritable(by: call.rights)
        let tag = ResourceView(resource).tag
        guard lists(tag, in: "if-match", call) != false, lists(tag, in: "if-none-match", call) != true else {
            throw Fault(412, "The resource does not meet the request's condition")
        }
        return resource
    }

    private func show(_ call: Call) throws -> FullResponse<ResourceView> {
        let view = try database.read { try ResourceView(withMetrics: Resource.require(call, in: $0), in: $0) }
        guard lists(view.tag, in: "if-none-match", call) != true else { return FullResponse(nil, status: 304) }
        return FullResponse(view, headers: [("ETag", view.tag)])
    }

    // MARK: Lists

    /// Gnocchi also takes `details` and `history` as parameters of the media type.
    private func accepts(_ option: String, _ call: Call) -> Bool {
        call.header("accept")?.lowercased().contains("\(option)=true") == true
    }

    /// A page ends early once its resources have as many metrics as a request may read rows.
    private func excerpts(
        of found: LinkedPage<ResourceView>, _ query: ResourceListQuery, _ call: Call, in rows: SQLConnection
    ) throws -> LinkedPage<ResourceExcerpt> {
        let isBrief = call["type"] == "generic" && !query.details && !accepts("details", call)
        let wanted = Set(query.attrs.isEmpty && isBrief ? Resource.commonFields : query.attrs)
        var page = found
        if wanted.isEmpty || wanted.contains("metrics") {
            var count = 0
            page.entries = []
            for var entry in found.entries where count < Budget.Work.rows.limit {
                let metrics = try Resource.metrics(of: entry.item.id, in: rows)
                count += metrics.entries.count
                entry.item.metrics = metrics
                page.entries.append(entry)
            }
            page.hasMore = found.hasMore || page.entries.count < found.entries.count
        }
        return page.map { ResourceExcerpt(view: $0, wanted: wanted) }
    }

    private func search(_ call: Call, _ input: Deferred<ResourceSearchQuery>, _ body: UserExpression) throws
        -> LinkedPage<ResourceExcerpt>
    {
        try database.read { rows in
            let type = try ResourceType.require(call["type"], in: rows)
            let query = try input.decode()
            let search = try ResourceSearch(query.search.expression(or: body), type: type, call.rights, now: world.time)
            let found =
                try query.history || accepts("history", call)
                ? search.history(of: nil, query.list.page, in: rows) : search.page(query.list.page, in: rows)
            return try excerpts(of: found, query.list, call, in: rows)
        }
    }

    private func history(_ call: Call, _ input: Deferred<ResourceListQuery>) throws -> LinkedPage<ResourceExcerpt> {
        try database.read { rows in
            let resource = try Resource.require(call, in: rows)
            let type = try ResourceType.require(resource.type, in: rows)
            let query = try input.decode()
            let search = try ResourceSearch(.blank, type: type, call.rights, now: world.time)
            return try excerpts(of: search.history(of: resource.id, query.page, in: rows), query, call, in: rows)
        }
    }

    // MARK: Changes

    private func apply(
        _ change: ResourceChange, to resource: inout Resource, _ type: ResourceType, _ rights: Rights,
        in rows: SQLConnection
    ) throws {
        // Otherwise its measures would count in another project's alarms.
        guard rights.writesAll || [nil, rights.project].contains(change.projectID) else {
            throw Fault.forbidden("metric:change_resource:project_id")
        }
        // Otherwise its measures would count among the disks or ports of another project's server.
        if !rights.writesAll, let id = change.attributes.instanceID, let server = try Resource.find(id, in: rows),
            server.isCollected, server.type == "instance", !server.isVisible(to: rights)
        {
            throw Fault.forbidden("metric:change_resource:instance_id")
        }
        let now = world.time
        change.$userID.apply(to: &resource.userID)
        change.$projectID.apply(to: &resource.projectID)
        if let start = change.startedAt { resource.startedAt = try start.resolved(now: now) }
        if change.$endedAt.isGiven { resource.endedAt = try change.endedAt?.resolved(now: now) }
        guard resource.endedAt ?? Limits.endOfTime >= resource.startedAt else {
            throw Fault.input("ended_at is before started_at")
        }
        for (name, value) in change.attributes.entries { resource.attributes[name] = value }
        resource.attributes = try type.validated(resource.attributes, now: now)
    }

    private func create(_ call: Call, _ input: Deferred<CreateResourceRequest>) throws -> FullResponse<ResourceView> {
        let rights = call.rights
        let view = try database.write(for: call) { rows, locks in
            let type = try ResourceType.require(call["type"], in: rows)
            let request = try input.decode()
            try request.change.checkNames(for: type)
            try locks.require(Lock.resource(Resource.id(for: request.id, rights)))
            let now = world.time
            var resource = Resource(
                id: try Resource.newID(for: request.id, rights, world, in: rows), type: type.id, originalID: request.id,
                creatorUser: rights.user, creatorProject: rights.project, startedAt: now, revisedAt: now)
            try apply(request.change, to: &resource, type, rights, in: rows)
            let count = try Resource.count(where: "creator_project = ?", [.text(rights.project)], in: rows)
            guard rights.writesAll || count < Limits.resourcesPerProject else {
                throw Fault(403, "A project can create at most \(Limits.resourcesPerProject) resources")
            }
            try resource.insert(in: rows)
            if let metrics = request.change.metrics { try resource.attach(metrics, by: rights, world, locks, in: rows) }
            return try ResourceView(withMetrics: resource, in: rows)
        }
        let location = call.location("v1", "resource", view.type, view.id.text)
        return FullResponse(view, headers: [location, ("ETag", view.tag)])
    }

    /// `metrics` replaces the resource's metrics. Those that it leaves out lose their resource, not their measures.
    private func update(_ call: Call, _ input: Deferred<ResourceChange>) throws -> FullResponse<ResourceView> {
        let view = try database.write(for: call) { rows, locks in
            let old = try writable(call, in: rows)
            try locks.require(old, in: rows)
            let type = try ResourceType.require(old.type, in: rows)
            let change = try input.decode()
            try change.checkNames(for: type)
            var resource = old
            try apply(change, to: &resource, type, call.rights, in: rows)
            try resource.save(replacing: old, now: world.time, in: rows)
            if let metrics = change.metrics {
                try resource.detachMetrics(in: rows)
                try resource.attach(metrics, by: call.rights, world, locks, in: rows)
            }
            return try ResourceView(withMetrics: resource, in: rows)
        }
        return FullResponse(view, headers: [("ETag", view.tag)])
    }

    private func delete(_ call: Call) throws -> NoContent {
        try database.write(for: call) { rows, locks in
            let resource = try writable(call, in: rows)
            try locks.require(resource, in: rows)
            try resource.remove(now: world.time, in: rows)
        }
        return .done
    }

    private func deleteAll(_ call: Call, _ query: FilterQuery, _ body: UserExpression) throws -> DeletedView {
        let search = query.expression(or: body)
        guard !search.isEmpty else { throw Fault.input("a filter is required") }
        return try database.write(for: call) { rows, locks in
            let type = try ResourceType.require(call["type"], in: rows)
            let found = try ResourceSearch(search, type: type, call.rights, now: world.time).all(Budget(), in: rows)
            let own = found.filter { call.rights.writesAll || $0.creatorProject == call.rights.project }
            for resource in own { try locks.require(resource, in: rows) }
            for resource in own { try resource.remove(now: world.time, in: rows) }
            return DeletedView(deleted: own.count)
        }
    }
}
