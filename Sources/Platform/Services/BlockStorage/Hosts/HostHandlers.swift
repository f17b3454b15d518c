import JSON
import PlatformKit
import SQL

/// What administrators see of services and backends.
struct HostHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (index, update) = (
            Rule.admin("volume_extension:services:index"), Rule.admin("volume_extension:services:update")
        )
        return [
            Route("GET", "/os-services", index, listServices),
            Route("PUT", "/os-services/enable", update) { try set($0, isDisabled: false, needsReason: false) },
            Route("PUT", "/os-services/disable", update) { try set($0, isDisabled: true, needsReason: false) },
            Route("PUT", "/os-services/disable-log-reason", update) {
                try set($0, isDisabled: true, needsReason: true)
            },
            Route("PUT", "/os-services/freeze", update) { _ in throw Fault.invalid("Freezing a host is not supported.")
            },
            Route("PUT", "/os-services/thaw", update) { _ in throw Fault.invalid("Freezing a host is not supported.") },
            Route("GET", "/os-hosts", .admin("volume_extension:hosts"), listHosts),
            Route("GET", "/os-hosts/{host}", .admin("volume_extension:hosts"), showHost),
            Route("GET", "/scheduler-stats/get_pools", .admin("scheduler_extension:scheduler_stats:get_pools"), pools),
            Route("GET", "/capabilities/{host}", .admin("volume_extension:capabilities"), capabilities),
            Route("GET", "/os-availability-zone", .reader("volume_extension:availability_zones")) { call in
                let zones: [JSONValue] = try context.zones(call).map {
                    ["zoneName": .string($0), "zoneState": ["available": true]]
                }
                return Reply(200, ["availabilityZoneInfo": .array(zones)])
            },
        ]
    }

    private func services() throws -> (services: [HostService], now: Int64) {
        try context.read {
            (try HostService.all(where: "1 = 1 ORDER BY program, host", in: $0), context.change(in: $0).now)
        }
    }

    private func listServices(_ call: Call) throws -> Reply {
        let (services, now) = try services()
        let chosen = services.filter { service in
            (call.query("binary") ?? service.program) == service.program
                && call.query("host").map { service.host == $0 || service.host.hasPrefix("\($0)@") } ?? true
        }
        let views = chosen.map { service -> JSONValue in
            [
                "binary": .string(service.program), "host": .string(service.host), "zone": .string(HostService.zone),
                "status": service.isDisabled ? "disabled" : "enabled", "state": service.isUp(at: now) ? "up" : "down",
                "disabled_reason": JSONValue(service.disabledReason), "updated_at": Timestamp.view(service.updatedAt),
                "cluster": .null,
            ]
        }
        return Reply(200, ["services": .array(views)])
    }

    private func set(_ call: Call, isDisabled: Bool, needsReason: Bool) throws -> Reply {
        struct Request: Decodable {
            let host, binary: String
            let disabledReason: String?
        }
        let request = try ValueDecoder.decode(Request.self, from: call.body, named: "body", source: .lenientRequest)
        let reason = needsReason ? try Validation.requiredText(request.disabledReason, "disabled_reason") : nil
        let changed = try context.writeExclusively { change in
            try change.rows.run(
                "UPDATE host_service SET is_disabled = ?, disabled_reason = ? WHERE host = ? AND program = ?",
                [SQLValue(isDisabled), SQLValue(reason), .text(request.host), .text(request.binary)])
        }
        guard changed > 0 else { throw Fault.notFound("Service", "\(request.binary) on \(request.host)") }
        let view: JSONValue = [
            "host": .string(request.host), "binary": .string(request.binary), "service": .string(request.binary),
            "disabled": .bool(isDisabled), "status": isDisabled ? "disabled" : "enabled",
        ]
        return Reply(
            200, isDisabled && !needsReason ? view : view.with([JSONMember("disabled_reason", JSONValue(reason))]))
    }

    private func listHosts(_ call: Call) throws -> Reply {
        let (services, now) = try services()
        let views = services.map { service -> JSONValue in
            [
                "host_name": .string(service.host), "service": .string(service.program),
                "zone": .string(HostService.zone),
                "service-status": service.isUp(at: now) ? "available" : "unavailable",
                "service-state": service.isDisabled ? "disabled" : "enabled",
                "last-update": Timestamp.view(service.updatedAt),
            ]
        }
        return Reply(200, ["hosts": .array(views)])
    }

    private func showHost(_ call: Call) throws -> Reply {
        let backends = try backends().filter { $0.name.hasPrefix("\(call["host"])#") }.map(\.backend)
        guard !backends.isEmpty else { throw Fault.notFound("Host", call["host"]) }
        let totals = try context.read { rows in
            try ["volume", "snapshot"].map { table in
                try backends.reduce((count: Int64(0), size: Int64(0))) { sum, backend in
                    let row = try rows.row(
                        "SELECT count(*) AS n, sum(size) AS total FROM \(table) WHERE replace(disk, ?, '') <> disk",
                        [.text(backend.stored.text)])
                    return (sum.count + (row?.integer("n") ?? 0), sum.size + (row?.integer("total") ?? 0))
                }
            }
        }
        let resource: JSONValue = [
            "host": .string(call["host"]), "project": "(total)", "volume_count": .string("\(totals[0].count)"),
            "total_volume_gb": .string("\(totals[0].size)"), "snapshot_count": .string("\(totals[1].count)"),
            "total_snapshot_gb": .string("\(totals[1].size)"),
        ]
        return Reply(200, ["host": [["resource": resource]]])
    }

    private func backends() throws -> [(name: String, backend: Backend)] {
        try context.read { rows in
            let all =
                try context.configuration.policies().map { Backend(driver: .store, policy: $0.number) }
                + HostService.all(where: "host LIKE '%@file'", in: rows).map { Backend(driver: .file, node: $0.nodeID) }
            return try all.map { (try context.backends.name(of: $0, in: rows), $0) }
        }
    }

    private func facts(of backend: Backend) -> JSONValue {
        [
            "volume_backend_name": backend.driver.stored,
            "vendor_name": JSONValue(Backends.capabilities["vendor_name"]),
            "storage_protocol": JSONValue(Backends.capabilities["storage_protocol"]), "driver_version": "1",
        ]
    }

    private func pools(_ call: Call) throws -> Reply {
        let inDetail = try call.flag("detail")
        let capacity = ["total_capacity_gb", "free_capacity_gb"].map { JSONMember($0, "unknown") }
        let views = try chosenPools(call).map { name, backend -> JSONValue in
            inDetail
                ? ["name": .string(name), "capabilities": facts(of: backend).with(capacity)] : ["name": .string(name)]
        }
        return Reply(200, ["pools": .array(views)])
    }

    /// From 3.28 on a query selects by name and capabilities, and from 3.35 on by volume type.
    private func chosenPools(_ call: Call) throws -> [(name: String, backend: Backend)] {
        var pools = try backends()
        for (key, value) in call.query where key != "detail" && call.speaks(28) {
            if key == "volume_type" {
                guard call.speaks(35) else { continue }
                let wanted = try context.writeExclusively { change in
                    let type = try VolumeType.find(value, for: call, in: change.rows)
                    return try context.backends.schedule(type, preferring: nil, in: change.rows)
                }
                guard case .success(let suitable) = wanted else { return [] }
                pools.removeAll { $0.backend.driver != suitable.driver || $0.backend.policy != suitable.policy }
            } else {
                pools.removeAll { value != (key == "name" ? $0.name : facts(of: $0.backend)[key]?.string) }
            }
        }
        return pools
    }

    private func capabilities(_ call: Call) throws -> Reply {
        let host = call["host"]
        guard let backend = try backends().first(where: { $0.name == host || $0.name.hasPrefix("\(host)#") })?.backend
        else {
            throw Fault.notFound("Host", host)
        }
        let policy: JSONValue = [
            "type": "string", "title": "Storage policy", "description": "The policy that keeps the volume.",
        ]
        let view: JSONValue = [
            "namespace": .string("OS::Storage::Capabilities::\(host)"), "pool_name": .null, "description": .null,
            "visibility": .null, "display_name": .null, "replication_targets": [],
            "properties": backend.driver == .store ? [Backends.policySpec: policy] : [:],
        ]
        return Reply(200, view.with(facts(of: backend).members ?? []))
    }
}
