import JSON
import PlatformKit
import SQL

/// `os-hosts`, which ends with microversion 2.42. As with Nova's libvirt driver, hosts can be read but not controlled.
struct LegacyHostHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (rule, minors) = (Rule.admin("os-hosts"), 1...42)
        let refuse: Route.Handler = { call in
            _ = try context.read { try find(call, $0) }
            throw Fault.invalid("Hosts cannot be controlled through this API. Use os-services.")
        }
        return [
            Route("GET", "/os-hosts", rule, in: minors, list), Route("GET", "/os-hosts/{id}", rule, in: minors, show),
            Route("PUT", "/os-hosts/{id}", rule, in: minors, refuse),
            Route("GET", "/os-hosts/{id}/{power}", rule, in: minors, refuse),
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> Host {
        guard let host = try Host.find(named: call["id"], in: rows) else {
            throw Fault.notFound("Compute host", call["id"])
        }
        return host
    }

    private func list(_ call: Call) throws -> Reply {
        let (hosts, zones) = try context.read { (try Host.all(where: "is_disabled = 0", in: $0), try Zones(in: $0)) }
        let chosen = hosts.filter { call.query("zone").nonEmpty ?? zones[$0.name] == zones[$0.name] }
        return call.list(
            "hosts", chosen.map { ["host_name": $0.name.stored, "service": "compute", "zone": zones[$0.name].stored] })
    }

    private func show(_ call: Call) throws -> Reply {
        let select = """
            SELECT project_id, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE host = ? AND deleted_at IS NULL GROUP BY project_id
            """
        let (host, rows) = try context.read { (try find(call, $0), try $0.rows(select, [.text(call["id"])])) }
        let projects = rows.map { ($0.text("project_id") ?? "", $0.number("cores"), $0.number("ram")) }
        let (cores, ram) = (projects.reduce(0) { $0 + $1.1 }, projects.reduce(0) { $0 + $1.2 })
        let totals: [(String, Int, Int)] = [
            ("(total)", host.vcpus, host.ram), ("(used_now)", cores, ram + Host.reservedMemory(of: host.ram)),
            ("(used_max)", cores, ram),
        ]
        let views = (totals + projects).map { project, cores, ram -> JSONValue in
            [
                "resource": [
                    "host": host.name.stored, "project": project.stored, "cpu": cores.stored, "memory_mb": ram.stored,
                    "disk_gb": 0,
                ]
            ]
        }
        return call.list("host", views)
    }
}
