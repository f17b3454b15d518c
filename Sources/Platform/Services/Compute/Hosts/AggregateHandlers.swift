import PlatformKit
import SQL
import ServiceAPI

/// `os-aggregates`, and the availability zones that they make.
struct AggregateHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("os-aggregates")
        let actions = [
            RouteAction("add_host", rule) { try changeHosts($0, $1, adds: true) },
            RouteAction("remove_host", rule) { try changeHosts($0, $1, adds: false) },
            RouteAction("set_metadata", rule, run: setMetadata),
        ]
        return [
            Route(.get, "/os-aggregates", rule, run: list),
            Route(.post, "/os-aggregates", rule, run: create),
            Route(.get, "/os-aggregates/{id}", rule, run: show),
            Route(.put, "/os-aggregates/{id}", rule, run: update),
            Route(.delete, "/os-aggregates/{id}", rule, 200, run: delete),
            Route("/os-aggregates/{id}/action", rule, actions: actions),
            Route(.post, "/os-aggregates/{id}/images", rule, [202, .since(81)], run: cacheImages),
            Route(.get, "/os-availability-zone", .anybody("os_compute_api:os-availability-zone:list")) { _ in
                try zones(inDetail: false)
            },
            Route(.get, "/os-availability-zone/detail", .admin("os-availability-zone:detail")) { _ in
                try zones(inDetail: true)
            },
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> Aggregate {
        guard let found = try Aggregate.all(where: "number = ?", [.integer(Int64(call["id"]) ?? -1)], in: rows).first
        else { throw Fault.notFound("Aggregate", call["id"]) }
        return found
    }

    private func list(_ call: Call) throws -> [AggregateView] {
        try context.read { try Aggregate.all(where: "1 = 1 ORDER BY number", in: $0) }.map { AggregateView($0) }
    }

    private func show(_ call: Call) throws -> AggregateView { try context.read { AggregateView(try find(call, $0)) } }

    private func create(_ call: Call, _ request: AggregateRequest) throws -> AggregateView {
        try context.write { change in
            var aggregate = Aggregate(
                id: AggregateID(change.newID()), number: try change.nextNumber(of: Aggregate.table), name: request.name,
                createdAt: change.now)
            aggregate.metadata[Aggregate.zoneKey] = request.availabilityZone
            try check(aggregate, status: 400, change.rows)
            try aggregate.insert(in: change.rows)
            return AggregateView(aggregate, isNew: true)
        }
    }

    private func update(_ call: Call, _ request: Update<AggregateRequest>) throws -> AggregateView {
        try change(call) { aggregate, _ in
            request.fields.$name.apply(to: &aggregate.name)
            request.fields.$availabilityZone.apply(to: &aggregate.metadata[Aggregate.zoneKey])
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write { change in
            let aggregate = try find(call, change.rows)
            guard aggregate.hosts.isEmpty else { throw Fault.invalid("The aggregate still has hosts.") }
            try aggregate.delete(in: change.rows)
        }
        return .done
    }

    /// Hosts read disks from the store and never download an image, so an active one is as ready as it can be on them.
    private func cacheImages(_ call: Call, _ request: Deferred<CacheImagesRequest>) throws -> NoContent {
        _ = try context.read { try find(call, $0) }
        for image in try request.decode().cache { _ = try DiskPlan(context: context, call: call).find(image: image.id) }
        return .done
    }

    private func setMetadata(_ call: Call, _ request: AggregateMetadataRequest) throws -> AggregateView {
        try change(call) { aggregate, _ in
            for (key, value) in request.metadata { aggregate.metadata[key] = value }
        }
    }

    private func changeHosts(_ call: Call, _ request: AggregateHostRequest, adds: Bool) throws -> AggregateView {
        var provider: ProviderID?
        let view = try change(call, status: 409) { aggregate, rows in
            guard let host = try Host.find(named: request.host, in: rows),
                adds || aggregate.hosts.contains(host.name)
            else { throw Fault.notFound("Compute host", request.host) }
            guard !adds || !aggregate.hosts.contains(host.name) else {
                throw Fault.conflict("The aggregate already has host \(host.name).")
            }
            aggregate.hosts = aggregate.hosts.filter { $0 != host.name } + (adds ? [host.name] : [])
            provider = host.id
        }
        guard let provider else { return view }
        try context.placement(call.id).changeAggregates(of: provider) {
            $0 = adds ? $0.union([view.uuid]) : $0.subtracting([view.uuid])
        }
        return view
    }

    /// `status` is the response to a change that conflicts with zones.
    private func change(
        _ call: Call, status: UInt16 = 400, _ body: (inout Aggregate, SQLConnection) throws -> Void
    ) throws -> AggregateView {
        try context.write { change in
            var aggregate = try find(call, change.rows)
            try body(&aggregate, change.rows)
            try check(aggregate, status: status, change.rows)
            aggregate.updatedAt = change.now
            try aggregate.update(in: change.rows)
            let zones = try Zones(in: change.rows)
            let pinned = try change.rows.rows(
                """
                SELECT DISTINCT host, requested_zone FROM server
                WHERE deleted_at IS NULL AND host IS NOT NULL AND requested_zone IS NOT NULL
                """)
            for row in pinned {
                guard let host = row.text("host"), zones[host] != row.text("requested_zone") else { continue }
                throw Fault(status, "Host \(host) has servers that must stay in their zone.")
            }
            return AggregateView(aggregate)
        }
    }

    private func check(_ aggregate: Aggregate, status: UInt16, _ rows: SQLConnection) throws {
        try FieldOption.serverMetadata.check(aggregate.metadata, named: "metadata")
        try FieldOption.zoneName.check(aggregate.zone, named: Aggregate.zoneKey)
        for other in try Aggregate.all(where: "id <> ?", [aggregate.id.sql], in: rows) {
            guard other.name != aggregate.name else { throw Fault.conflict("Aggregate \(other.name) already exists.") }
            guard let zone = other.zone, aggregate.zone ?? zone != zone else { continue }
            guard Set(other.hosts).isDisjoint(with: aggregate.hosts) else {
                throw Fault(status, "One or more hosts are already in availability zone \(zone).")
            }
        }
    }

    private func zones(inDetail: Bool) throws -> [ComputeZoneView] {
        let (hosts, zones) = try context.read { (try Host.all(in: $0), try Zones(in: $0)) }
        return Dictionary(grouping: hosts) { zones[$0.name] }.sorted { $0.key < $1.key }
            .map { ComputeZoneView($0.key, of: $0.value, inDetail: inDetail, at: context.world.now) }
    }
}
