import JSON
import PlatformKit
import ServiceAPI
import SQL

/// What administrators see of services and backends.
struct HostHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let index = Rule.admin("volume_extension:services:index")
        let update = Rule.admin("volume_extension:services:update")
        return [
            Route(.get, "/os-services", index, run: listServices),
            Route(.put, "/os-services/enable", update) { try set($1, to: .enabled) },
            Route(.put, "/os-services/disable", update) { try set($1, to: .disabled) },
            Route(.put, "/os-services/disable-log-reason", update) { (_, request: DisableServiceRequest) in
                try set(request.service, to: .disabled, because: request.disabledReason)
            },
            Route(.put, "/os-services/freeze", update, run: refuseFreezing),
            Route(.put, "/os-services/thaw", update, run: refuseFreezing),
            Route(.get, "/os-hosts", .admin("volume_extension:hosts"), run: listHosts),
            Route(.get, "/os-hosts/{host}", .admin("volume_extension:hosts"), run: showHost),
            Route(
                .get, "/scheduler-stats/get_pools", .admin("scheduler_extension:scheduler_stats:get_pools"),
                run: pools),
            Route(.get, "/capabilities/{host}", .admin("volume_extension:capabilities"), run: capabilities),
            Route(.get, "/os-availability-zone", .reader("volume_extension:availability_zones")) { call in
                try context.zones(call).map { ZoneView(name: $0) }
            },
        ]
    }

    private func services() throws -> (services: [HostService], now: Int64) {
        try context.read {
            (try HostService.all(where: "1 = 1 ORDER BY program, host", in: $0), context.change(in: $0).now)
        }
    }

    private func listServices(_ call: Call, _ query: ServiceQuery) throws -> [ServiceView] {
        let (services, now) = try services()
        let chosen = services.filter { service in
            (query.binary ?? service.program) == service.program
                && query.host.map { service.host == $0 || service.host.hasPrefix("\($0)@") } ?? true
        }
        return chosen.map {
            ServiceView(
                binary: $0.program, host: $0.host, status: $0.isDisabled ? .disabled : .enabled,
                state: $0.isUp(at: now) ? "up" : "down", disabledReason: $0.disabledReason,
                updatedAt: Moment($0.updatedAt))
        }
    }

    private func refuseFreezing(_ call: Call) throws -> NoContent {
        throw Fault.invalid("Freezing a host is not supported.")
    }

    private func set(_ request: ServiceRequest, to status: ServiceStatus, because reason: String? = nil) throws
        -> ServiceChangeView
    {
        let isDisabled = status == .disabled
        let changed = try context.writeExclusively { change in
            try change.rows.run(
                "UPDATE host_service SET is_disabled = ?, disabled_reason = ? WHERE host = ? AND program = ?",
                [SQLValue(isDisabled), SQLValue(reason), .text(request.host), .text(request.binary)])
        }
        guard changed > 0 else { throw Fault.notFound("Service", "\(request.binary) on \(request.host)") }
        var view = ServiceChangeView(
            host: request.host, binary: request.binary, service: request.binary, disabled: isDisabled, status: status)
        if !isDisabled || reason != nil { view.disabledReason = reason }
        return view
    }

    private func listHosts(_ call: Call) throws -> [HostView] {
        let (services, now) = try services()
        return services.map {
            HostView(
                hostName: $0.host, service: $0.program, health: $0.isUp(at: now) ? "available" : "unavailable",
                status: $0.isDisabled ? .disabled : .enabled, updatedAt: Moment($0.updatedAt))
        }
    }

    private func showHost(_ call: Call) throws -> [HostUsageView] {
        let backends = try backends().filter { $0.name.hasPrefix("\(call["host"])#") }.map(\.backend)
        guard !backends.isEmpty else { throw Fault.notFound("Host", call["host"]) }
        let totals = try context.read { rows in
            try ["volume", "snapshot"].map { table in
                try backends.reduce((count: Int64(0), size: Int64(0))) { sum, backend in
                    let row = try rows.row(
                        "SELECT count(*) AS n, sum(size) AS total FROM \(table) WHERE json_contains(disk, ?)",
                        [.text(["backend": backend].stored.text)])
                    return (sum.count + (row?.integer("n") ?? 0), sum.size + (row?.integer("total") ?? 0))
                }
            }
        }
        let resource = HostUsageView.Totals(
            host: call["host"], volumeCount: "\(totals[0].count)", totalVolumeGB: "\(totals[0].size)",
            snapshotCount: "\(totals[1].count)", totalSnapshotGB: "\(totals[1].size)")
        return [HostUsageView(resource: resource)]
    }

    private func backends() throws -> [(name: String, backend: Backend)] {
        try context.read { rows in
            let all =
                try context.configuration.policies().map { Backend(driver: .store, policy: $0.number) }
                + HostService.all(where: "host LIKE '%@file'", in: rows).map { Backend(driver: .file, node: $0.nodeID) }
            return try all.map { (try context.backends.name(of: $0, in: rows), $0) }
        }
    }

    private func pools(_ call: Call, _ query: PoolQuery) throws -> [PoolView] {
        var pools = try backends()
        for reference in query.volumeType {
            let wanted = try context.writeExclusively { change in
                let type = try VolumeType.find(reference, for: call, in: change.rows)
                return try context.backends.schedule(type, preferring: nil, in: change.rows)
            }
            guard case .success(let suitable) = wanted else { return [] }
            pools.removeAll { $0.backend.driver != suitable.driver || $0.backend.policy != suitable.policy }
        }
        return pools.compactMap { name, backend in
            let facts = BackendFacts(volumeBackendName: backend.driver)
            guard query.selects(name, facts) else { return nil }
            return PoolView(name: name, capabilities: query.detail ? PoolView.Capabilities(facts: facts) : nil)
        }
    }

    private func capabilities(_ call: Call) throws -> CapabilitiesView {
        let host = call["host"]
        guard let backend = try backends().first(where: { $0.name == host || $0.name.hasPrefix("\(host)#") })?.backend
        else {
            throw Fault.notFound("Host", host)
        }
        let policy = CapabilitiesView.Property(
            title: "Storage policy", description: "The policy that keeps the volume.")
        return CapabilitiesView(
            namespace: "OS::Storage::Capabilities::\(host)", facts: BackendFacts(volumeBackendName: backend.driver),
            properties: backend.driver == .store ? [Backends.policySpec: policy] : [:])
    }
}
