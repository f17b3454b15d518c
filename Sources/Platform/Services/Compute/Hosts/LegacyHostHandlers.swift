import PlatformKit
import SQL

/// `os-hosts`, which ends with microversion 2.42. As with Nova's libvirt driver, hosts can be read but not controlled.
struct LegacyHostHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("os-hosts")
        return [
            Route(.get, "/os-hosts", rule, .until(42), run: list),
            Route(.get, "/os-hosts/{id}", rule, .until(42), run: show),
            Route(.put, "/os-hosts/{id}", rule, .until(42), run: refuse),
            Route(.get, "/os-hosts/{id}/{power}", rule, .until(42), run: refuse),
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> Host {
        guard let host = try Host.find(named: call["id"], in: rows) else {
            throw Fault.notFound("Compute host", call["id"])
        }
        return host
    }

    private func refuse(_ call: Call) throws -> NoContent {
        _ = try context.read { try find(call, $0) }
        throw Fault.invalid("Hosts cannot be controlled through this API. Use os-services.")
    }

    private func list(_ call: Call, _ query: LegacyHostQuery) throws -> [LegacyHostView] {
        let (hosts, zones) = try context.read { (try Host.all(where: "is_disabled = 0", in: $0), try Zones(in: $0)) }
        let views = hosts.map { LegacyHostView(hostName: $0.name, zone: zones[$0.name]) }
        return views.filter { query.zone == nil || $0.zone == query.zone }
    }

    private func show(_ call: Call) throws -> [HostUsageView] {
        let select = """
            SELECT project_id, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE host = ? AND deleted_at IS NULL GROUP BY project_id
            """
        let (host, rows) = try context.read { (try find(call, $0), try $0.rows(select, [.text(call["id"])])) }
        func usage(_ project: String, _ cores: Int, _ ram: Int) -> HostUsageView {
            HostUsageView(resource: HostUsageView.Amounts(host: host.name, project: project, cpu: cores, memoryMB: ram))
        }
        let cores = rows.reduce(0) { $0 + $1.number("cores") }
        let ram = rows.reduce(0) { $0 + $1.number("ram") }
        let totals = [
            usage("(total)", host.vcpus, host.ram), usage("(used_now)", cores, ram + Host.reservedMemory(of: host.ram)),
            usage("(used_max)", cores, ram),
        ]
        return try totals + rows.map { usage(try $0.value("project_id"), $0.number("cores"), $0.number("ram")) }
    }
}

/// `GET /os-hosts`.
struct LegacyHostQuery: Query {
    @Field(.emptyIsNil) var zone: String?
}

/// A host in that list.
struct LegacyHostView: Document {
    static let envelope: Envelope = "host"

    var hostName = ""
    var service = "compute"
    var zone = ""
}

/// An entry of `GET /os-hosts/{id}`.
struct HostUsageView: Document {
    /// What one project uses, or a total.
    struct Amounts: Document {
        var host = ""
        var project = ""
        var cpu = 0
        var memoryMB = 0
        var diskGB = 0
    }

    static let envelope = Envelope(nil, list: "host")

    var resource = Amounts()
}
