import JSON
import ServiceAPI
import PlatformKit
import SQL

struct AggregateHandlers: Sendable {
    let context: Context

    private struct Request: Decodable { let name, availabilityZone: String? }

    var routes: [Route] {
        let rule = Rule.admin("os-aggregates")
        let actions = [
            Action("add_host", rule) { try changeHosts($0, adds: true) },
            Action("remove_host", rule) { try changeHosts($0, adds: false) }, Action("set_metadata", rule, setMetadata),
        ]
        return [
            Route("GET", "/os-aggregates", rule) { call in
                let all = try context.read { try Aggregate.all(where: "1 = 1 ORDER BY number", in: $0) }
                return call.list("aggregates", all.map { $0.view(call) })
            },
            Route("POST", "/os-aggregates", rule, create),
            Route("GET", "/os-aggregates/{id}", rule) { call in
                Reply(200, ["aggregate": try context.read { try find(call, $0) }.view(call)])
            },
            Route("PUT", "/os-aggregates/{id}", rule, update),
            Route("DELETE", "/os-aggregates/{id}", rule) { call in
                try context.write { change in
                    let aggregate = try find(call, change.rows)
                    guard aggregate.hosts.isEmpty else { throw Fault.invalid("The aggregate still has hosts.") }
                    try aggregate.delete(in: change.rows)
                }
                return Reply(200)
            },
            Route("POST", "/os-aggregates/{id}/action", rule, actions: actions),
            Route("POST", "/os-aggregates/{id}/images", rule, in: 81...latest, cacheImages),
            Route("GET", "/os-availability-zone", .anybody("os_compute_api:os-availability-zone:list")) {
                try zones($0, inDetail: false)
            },
            Route("GET", "/os-availability-zone/detail", .admin("os-availability-zone:detail")) {
                try zones($0, inDetail: true)
            },
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> Aggregate {
        guard let found = try Aggregate.all(where: "number = ?", [.integer(Int64(call["id"]) ?? -1)], in: rows).first
        else { throw Fault.notFound("Aggregate", call["id"]) }
        return found
    }

    private func create(_ call: Call) throws -> Reply {
        let request: Request = try call.request("aggregate")
        return try context.write { change in
            var aggregate = Aggregate(
                id: change.newID(), number: try change.nextNumber(of: Aggregate.table), name: request.name ?? "",
                createdAt: change.now)
            aggregate.metadata[Aggregate.zoneKey] = request.availabilityZone
            try check(aggregate, status: 400, change.rows)
            try aggregate.insert(in: change.rows)
            return Reply(200, ["aggregate": aggregate.view(call, isNew: true)])
        }
    }

    private func update(_ call: Call) throws -> Reply {
        let request: Request = try call.request("aggregate")
        let hasZone = call.body["aggregate"]?.members?.contains { $0.name == Aggregate.zoneKey } ?? false
        guard hasZone || request.name != nil else { throw Fault.invalid("aggregate", "There is nothing to change.") }
        return try change(call) { aggregate, _ in
            aggregate.name = request.name ?? aggregate.name
            if hasZone { aggregate.metadata[Aggregate.zoneKey] = request.availabilityZone }
        }
    }

    /// Hosts read disks from the store and never download an image, so an active one is as ready as it can be on them.
    private func cacheImages(_ call: Call) throws -> Reply {
        struct Item: Decodable { let id: String }
        _ = try context.read { try find(call, $0) }
        let items = call.body["cache"]?.array ?? []
        try Validation.number(items.count, "number of images in cache", min: 1, max: Validation.maxItems)
        let ids = try items.map { try Validation.uuid((call.request($0, named: "cache", [:]) as Item).id, "id") }
        guard Set(ids).count == ids.count else { throw Fault.invalid("cache", "An image is named twice.") }
        for id in ids { _ = try DiskPlan(context: context, call: call).find(image: id) }
        return .accepted
    }

    private func setMetadata(_ call: Call) throws -> Reply {
        struct Request: Decodable { let metadata: JSONValue }
        let request: Request = try call.request("set_metadata")
        guard let items = request.metadata.members, items.allSatisfy({ $0.value == .null || $0.value.string != nil })
        else { throw Fault.invalid("metadata", "Its values must be strings or null.") }
        return try change(call) { aggregate, _ in
            for item in items { aggregate.metadata[item.name] = item.value.string }
        }
    }

    private func changeHosts(_ call: Call, adds: Bool) throws -> Reply {
        struct Request: Decodable { let host: String }
        let request: Request = try call.request(adds ? "add_host" : "remove_host")
        var (provider, id) = ("", "")
        let reply = try change(call, status: 409) { aggregate, rows in
            guard let host = try Host.find(named: request.host, in: rows),
                adds || aggregate.hosts.contains(host.name)
            else { throw Fault.notFound("Compute host", request.host) }
            guard !adds || !aggregate.hosts.contains(host.name) else {
                throw Fault.conflict("The aggregate already has host \(host.name).")
            }
            aggregate.hosts = aggregate.hosts.filter { $0 != host.name } + (adds ? [host.name] : [])
            (provider, id) = (host.id, aggregate.id)
        }
        try context.placement(call.id).changeAggregates(of: provider) {
            $0 = adds ? $0.union([id]) : $0.subtracting([id])
        }
        return reply
    }

    /// `status` is the response to a change that conflicts with zones.
    private func change(
        _ call: Call, status: UInt16 = 400, _ body: (inout Aggregate, SQLConnection) throws -> Void
    ) throws -> Reply {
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
            if let row = pinned.first(where: { zones[$0.text("host") ?? ""] != $0.text("requested_zone") }) {
                throw Fault(status, "Host \(row.text("host") ?? "") has servers that must stay in their zone.")
            }
            return Reply(200, ["aggregate": aggregate.view(call)])
        }
    }

    private func check(_ aggregate: Aggregate, status: UInt16, _ rows: SQLConnection) throws {
        try Validation.name(aggregate.name)
        try Validation.metadata(aggregate.metadata)
        if let zone = aggregate.zone, try Validation.name(zone, Aggregate.zoneKey).contains(":") {
            throw Fault.invalid(Aggregate.zoneKey, "It must not contain ':'.")
        }
        for other in try Aggregate.all(where: "id <> ?", [.text(aggregate.id)], in: rows) {
            guard other.name != aggregate.name else { throw Fault.conflict("Aggregate \(other.name) already exists.") }
            guard let zone = other.zone, aggregate.zone ?? zone != zone else { continue }
            guard Set(other.hosts).isDisjoint(with: aggregate.hosts) else {
                throw Fault(status, "One or more hosts are already in availability zone \(zone).")
            }
        }
    }

    private func zones(_ call: Call, inDetail: Bool) throws -> Reply {
        let (hosts, zones) = try context.read { (try Host.all(in: $0), try Zones(in: $0)) }
        let views = Dictionary(grouping: hosts) { zones[$0.name] }.sorted { $0.key < $1.key }.map {
            zone, hosts -> JSONValue in
            let services = hosts.map { host -> JSONMember in
                let state: JSONValue = [
                    "available": host.isUp(at: context.world.now).stored, "active": .bool(!host.isDisabled),
                    "updated_at": Timestamp.view(host.updatedAt),
                ]
                return JSONMember(host.name, [HostHandlers.binary: state])
            }
            let isAvailable = hosts.contains { !$0.isDisabled }
            return [
                "zoneName": zone.stored, "zoneState": ["available": isAvailable.stored],
                "hosts": inDetail ? .object(services) : .null,
            ]
        }
        return call.list("availabilityZoneInfo", views)
    }
}
