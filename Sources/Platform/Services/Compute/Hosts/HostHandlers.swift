import JSON
import ServiceAPI
import PlatformKit
import SQL

/// `os-services` and `os-hypervisors`.
struct HostHandlers: Sendable {
    static let binary = "nova-compute"
    /// A longer list has no uptimes, because each is a call to its host.
    private static let maxUptimes = 50

    let context: Context

    var routes: [Route] {
        let (services, rule) = (Rule.admin("os-services"), Rule.admin("os-hypervisors"))
        return [
            Route("GET", "/os-services", services, listServices),
            Route("PUT", "/os-services/{id}", services) { try $0.minor >= 53 ? update($0) : updateByName($0) },
            Route("DELETE", "/os-services/{id}", services, delete),
            Route("GET", "/os-hypervisors", rule) { try listHypervisors($0, inDetail: false) },
            Route("GET", "/os-hypervisors/detail", rule) { try listHypervisors($0, inDetail: true) },
            Route("GET", "/os-hypervisors/statistics", rule, in: 1...87, statistics),
            Route("GET", "/os-hypervisors/{id}", rule) { call in
                let withServers = try call.minor >= 53 && call.flag("with_servers") ?? false
                let (host, view) = try context.read { rows in
                    let host = try find(call, rows)
                    return (host, try self.view(host, call, inDetail: true, withServers: withServers, rows))
                }
                return Reply(200, ["hypervisor": withUptime(view, of: host, call)])
            },
            Route("GET", "/os-hypervisors/{id}/uptime", rule, in: 1...87) { call in
                let host = try context.read { try find(call, $0) }
                let uptime = try context.ask(host.name, AgentCommand(.uptime, server: ""))
                return Reply(200, ["hypervisor": summary(host, call) + ["uptime": uptime]])
            },
            Route("GET", "/os-hypervisors/{id}/search", rule, in: 1...52) { try search($0, withServers: false) },
            Route("GET", "/os-hypervisors/{id}/servers", rule, in: 1...52) { try search($0, withServers: true) },
        ]
    }

    private func id(_ host: Host, _ call: Call) -> JSONValue {
        call.minor >= 53 ? host.id.stored : host.number.stored
    }

    private func all(_ rows: SQLConnection) throws -> [Host] {
        try Host.all(where: "1 = 1 ORDER BY number", in: rows)
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> Host {
        let found =
            call.minor >= 53
            ? try Host.find(Validation.uuid(call["id"], "id"), in: rows)
            : try Host.all(where: "number = ?", [.integer(Int64(call["id"]) ?? -1)], in: rows).first
        guard let found else { throw Fault.notFound("Compute host", call["id"]) }
        return found
    }

    // MARK: Services

    private func service(_ host: Host, _ call: Call, _ zones: Zones) -> JSONValue {
        let view: JSONValue = [
            "id": id(host, call), "binary": Self.binary.stored, "host": host.name.stored,
            "zone": zones[host.name].stored, "status": .string(host.isDisabled ? "disabled" : "enabled"),
            "state": .string(host.isUp(at: context.world.now) ? "up" : "down"),
            "updated_at": Timestamp.view(host.updatedAt),
            "disabled_reason": host.disabledReason.stored, "forced_down": host.isForcedDown.stored,
        ]
        return call.versioned(view, ["forced_down": 11...latest])
    }

    private func listServices(_ call: Call) throws -> Reply {
        try call.allowQuery(["host", "binary"])
        let (hosts, zones) = try context.read { (try all($0), try Zones(in: $0)) }
        let chosen = hosts.filter {
            call.query("host") ?? $0.name == $0.name && call.query("binary") ?? Self.binary == Self.binary
        }
        return call.list("services", chosen.map { service($0, call, zones) })
    }

    private func update(_ call: Call) throws -> Reply {
        enum Status: String, Decodable { case enabled, disabled }
        struct Request: Decodable {
            let status: Status?
            let disabledReason: String?
            let forcedDown: Bool?
        }
        let request: Request = try call.request(call.body, named: "service", [:])
        guard request.status != nil || request.forcedDown != nil else {
            throw Fault.invalid("No updates were requested.")
        }
        guard request.disabledReason == nil || request.status == .disabled else {
            throw Fault.invalid("A disabled_reason needs the status disabled.")
        }
        let view = try change(
            call, disabled: request.status.map { $0 == .disabled }, reason: request.disabledReason,
            forcedDown: request.forcedDown
        ) { try find(call, $0) }
        return Reply(200, ["service": view])
    }

    private func updateByName(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let host, binary: String
            let disabledReason: String?
            let forcedDown: Bool?
        }
        let shown = [
            "enable": ["status"], "disable": ["status"], "disable-log-reason": ["status", "disabled_reason"],
            "force-down": ["forced_down"],
        ]
        let (action, forces) = (call["id"], call["id"] == "force-down")
        guard let members = shown[action], !forces || call.minor >= 11 else { throw Fault.notFound("Action", action) }
        let request: Request = try call.request(call.body, named: "service", ["forced_down": 11...latest])
        guard forces ? request.forcedDown != nil : members.count == 1 || request.disabledReason != nil else {
            throw Fault.invalid("'\(members.last ?? "")' is a required property.")
        }
        let view = try change(
            call, disabled: forces ? nil : action != "enable",
            reason: members.count == 2 ? request.disabledReason : nil,
            forcedDown: forces ? request.forcedDown : nil
        ) { rows in
            guard request.binary == Self.binary, let host = try Host.find(named: request.host, in: rows) else {
                throw Fault.notFound("Service on host", request.host)
            }
            return host
        }
        let names = members + ["host", "binary"]
        return Reply(200, ["service": .object((view.members ?? []).filter { names.contains($0.name) })])
    }

    private func change(
        _ call: Call, disabled: Bool?, reason: String?, forcedDown: Bool?, find: (SQLConnection) throws -> Host
    ) throws -> JSONValue {
        let (host, zones) = try context.write { change in
            var host = try find(change.rows)
            if let disabled {
                (host.isDisabled, host.disabledReason) = (disabled, try Validation.length(reason, "disabled_reason"))
            }
            host.isForcedDown = forcedDown ?? host.isForcedDown
            try host.update(in: change.rows)
            return (host, try Zones(in: change.rows))
        }
        let trait = ["COMPUTE_STATUS_DISABLED"]
        try context.placement(call.id).changeTraits(of: host.id) {
            $0 = host.isDisabled ? $0.union(trait) : $0.subtracting(trait)
        }
        return service(host, call, zones)
    }

    private func delete(_ call: Call) throws -> Reply {
        let host = try context.read { rows in
            let host = try find(call, rows)
            let condition = "deleted_at IS NULL AND (host = ?1 OR other_host = ?1)"
            guard try Server.count(where: condition, [.text(host.name)], in: rows) == 0 else {
                throw Fault.conflict("The host still has servers. Migrate or delete them first.")
            }
            return host
        }
        // Placement refuses this if a server has claimed the host meanwhile.
        try context.placement(call.id).deleteProvider(host.id)
        try context.write { change in
            for var aggregate in try Aggregate.all(in: change.rows) where aggregate.hosts.contains(host.name) {
                aggregate.hosts.removeAll { $0 == host.name }
                try aggregate.update(in: change.rows)
            }
            try host.delete(in: change.rows)
        }
        return .done
    }

    // MARK: Hypervisors

    private func summary(_ host: Host, _ call: Call) -> JSONValue {
        [
            "id": id(host, call), "hypervisor_hostname": host.name.stored,
            "state": .string(host.isUp(at: context.world.now) ? "up" : "down"),
            "status": .string(host.isDisabled ? "disabled" : "enabled"),
        ]
    }

    /// Hosts have no disks of their own: those of servers are in the store.
    private func amounts(_ host: Host, _ rows: SQLConnection) throws -> [String: Int] {
        let used = try rows.row(
            """
            SELECT count(*) AS n, count(task_state) AS busy, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE host = ? AND deleted_at IS NULL
            """, [.text(host.name)])
        let ram = (used?.number("ram") ?? 0) + Host.reservedMemory(of: host.ram)
        return [
            "vcpus": host.vcpus, "vcpus_used": used?.number("cores") ?? 0, "memory_mb": host.ram, "memory_mb_used": ram,
            "free_ram_mb": host.ram - ram, "running_vms": used?.number("n") ?? 0,
            "current_workload": used?.number("busy") ?? 0, "local_gb": 0, "local_gb_used": 0, "free_disk_gb": 0,
            "disk_available_least": 0,
        ]
    }

    private func object(_ amounts: [String: Int]) -> JSONValue {
        .object(amounts.sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value.stored) })
    }

    private func view(
        _ host: Host, _ call: Call, inDetail: Bool, withServers: Bool, _ rows: SQLConnection
    ) throws -> JSONValue {
        var view = summary(host, call)
        if inDetail {
            let cpu: JSONValue = ["arch": host.architecture.stored, "model": host.cpuModel.stored]
            let service: JSONValue = [
                "id": id(host, call), "host": host.name.stored, "disabled_reason": host.disabledReason.stored,
            ]
            let details: JSONValue = [
                "hypervisor_type": "QEMU", "hypervisor_version": host.hypervisorVersion.stored,
                "host_ip": host.ipAddress.stored, "cpu_info": call.minor >= 28 ? cpu : cpu.text.stored,
                "service": service,
            ]
            view = view + call.versioned(details, ["cpu_info": 1...87])
            if call.minor < 88 { view = view + object(try amounts(host, rows)) }
        }
        guard withServers else { return view }
        let servers = try rows.rows(
            "SELECT id, number FROM server WHERE host = ? AND deleted_at IS NULL", [.text(host.name)])
        let views: [JSONValue] = servers.map {
            ["uuid": $0.text("id").stored, "name": Server.instanceName($0.number("number")).stored]
        }
        return views.isEmpty && call.minor < 75 ? view : view + ["servers": .array(views)]
    }

    /// Asks the host, and so must not run in a transaction.
    private func withUptime(_ view: JSONValue, of host: Host, _ call: Call, asks: Bool = true) -> JSONValue {
        guard call.minor >= 88 else { return view }
        guard asks, host.isUp(at: context.world.now) else { return view + ["uptime": .null] }
        return view + ["uptime": (try? context.ask(host.name, AgentCommand(.uptime, server: ""))) ?? JSONValue.null]
    }

    private func listHypervisors(_ call: Call, inDetail: Bool) throws -> Reply {
        let withServers = try call.minor >= 53 && call.flag("with_servers") ?? false
        let pattern = call.minor >= 53 ? call.query("hypervisor_hostname_pattern") : nil
        let (marker, limit) = call.minor >= 33 ? (call.query("marker"), try call.number("limit")) : (nil, nil)
        guard pattern == nil || marker == nil && limit == nil else { throw Fault.invalid("A search cannot be paged.") }
        let (found, next): ([(host: Host, view: JSONValue)], String?) = try context.read { rows in
            var hosts = try pattern.map { try matching($0, rows) } ?? all(rows)
            if let marker {
                guard let index = hosts.firstIndex(where: { $0.id == marker || "\($0.number)" == marker }) else {
                    throw Fault.invalid("Marker \(marker.prefix(100)) could not be found.")
                }
                hosts.removeFirst(index + 1)
            }
            let page = hosts.prefix(call.minor >= 33 ? min(limit ?? 1000, 1000) : hosts.count)
            let next = page.count < hosts.count ? page.last.map { call.minor >= 53 ? $0.id : "\($0.number)" } : nil
            return (try page.map { ($0, try view($0, call, inDetail: inDetail, withServers: withServers, rows)) }, next)
        }
        let views = found.map {
            inDetail ? withUptime($0.view, of: $0.host, call, asks: found.count <= Self.maxUptimes) : $0.view
        }
        return call.list("hypervisors", views, next: next)
    }

    private func matching(_ pattern: String, _ rows: SQLConnection) throws -> [Host] {
        let hosts = try all(rows).filter { $0.name.contains(pattern) }
        guard !hosts.isEmpty else { throw Fault.notFound("Hypervisor matching", pattern) }
        return hosts
    }

    private func search(_ call: Call, withServers: Bool) throws -> Reply {
        try context.read { rows in
            let hosts = try matching(call["id"], rows)
            return call.list(
                "hypervisors", try hosts.map { try view($0, call, inDetail: false, withServers: withServers, rows) })
        }
    }

    private func statistics(_ call: Call) throws -> Reply {
        try context.read { rows in
            let hosts = try all(rows).filter { !$0.isDisabled }
            var totals = try amounts(Host(id: "", number: 0, name: ""), rows)
            for host in hosts { totals.merge(try amounts(host, rows), uniquingKeysWith: +) }
            return Reply(200, ["hypervisor_statistics": object(totals) + ["count": hosts.count.stored]])
        }
    }
}
