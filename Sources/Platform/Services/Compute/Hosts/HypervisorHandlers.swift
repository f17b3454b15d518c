import JSON
import PlatformKit
import SQL
import ServiceAPI

/// `os-hypervisors`.
struct HypervisorHandlers: Sendable {
    /// A longer list has no uptimes, because each is a call to its host.
    private static let maxUptimes = 50

    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("os-hypervisors")
        return [
            Route(.get, "/os-hypervisors", rule, run: list),
            Route(.get, "/os-hypervisors/detail", rule, run: listDetails),
            Route(.get, "/os-hypervisors/statistics", rule, .until(87), run: statistics),
            Route(.get, "/os-hypervisors/{id}", rule, run: show),
            Route(.get, "/os-hypervisors/{id}/uptime", rule, .until(87), run: showUptime),
            Route(.get, "/os-hypervisors/{id}/search", rule, .until(52)) { try search($0, withServers: false) },
            Route(.get, "/os-hypervisors/{id}/servers", rule, .until(52)) { try search($0, withServers: true) },
        ]
    }

    private func list(_ call: Call, _ query: HypervisorListQuery) throws -> Paged<HypervisorView> {
        let (hosts, next) = try page(call, query)
        return Paged(try hosts.map { try summary(of: $0, withServers: query.shown.withServers) }, next: next, call)
    }

    private func listDetails(_ call: Call, _ query: HypervisorListQuery) throws -> Paged<HypervisorDetailView> {
        let (hosts, next) = try page(call, query)
        let views = try hosts.map { try details(of: $0, call, query.shown, withUptime: hosts.count <= Self.maxUptimes) }
        return Paged(views, next: next, call)
    }

    private func show(_ call: Call, _ query: HypervisorQuery) throws -> HypervisorDetailView {
        try details(of: context.read { try Host.find(inPathOf: call, $0) }, call, query, withUptime: true)
    }

    private func showUptime(_ call: Call) throws -> HypervisorUptimeView {
        let host = try context.read { try Host.find(inPathOf: call, $0) }
        var view = HypervisorUptimeView()
        view.uptime = try uptime(of: host)
        view.summary = try summary(of: host, withServers: false)
        return view
    }

    private func search(_ call: Call, withServers: Bool) throws -> [HypervisorView] {
        try matching(call["id"]).map { try summary(of: $0, withServers: withServers) }
    }

    private func statistics(_ call: Call) throws -> HypervisorStatisticsView {
        try context.read { rows in
            var view = HypervisorStatisticsView()
            for host in try Host.all(in: rows) where !host.isDisabled {
                try view.amounts.add(host, rows)
                view.count += 1
            }
            return view
        }
    }

    private func page(_ call: Call, _ query: HypervisorListQuery) throws -> (hosts: [Host], next: String?) {
        var hosts = try query.hypervisorHostnamePattern.map(matching) ?? context.read(Host.allByNumber)
        if let marker = query.marker {
            guard let index = hosts.firstIndex(where: { $0.id.text == marker || "\($0.number)" == marker }) else {
                throw Fault.invalid("Marker \(marker.prefix(100)) could not be found.")
            }
            hosts.removeFirst(index + 1)
        }
        let page = Array(hosts.prefix(query.limit ?? hosts.count))
        guard page.count < hosts.count, let last = page.last else { return (page, nil) }
        return (page, call.minor >= 53 ? last.id.text : "\(last.number)")
    }

    private func matching(_ pattern: String) throws -> [Host] {
        let hosts = try context.read(Host.allByNumber).filter { $0.name.contains(pattern) }
        guard !hosts.isEmpty else { throw Fault.notFound("Hypervisor matching", pattern) }
        return hosts
    }

    private func summary(of host: Host, withServers: Bool) throws -> HypervisorView {
        var view = HypervisorView()
        view.state = HostStateView(host, at: context.world.now)
        view.hypervisorHostname = host.name
        guard withServers else { return view }
        let select = "SELECT id, number FROM server WHERE host = ? AND deleted_at IS NULL"
        view.servers = try context.read { try $0.rows(select, [.text(host.name)]) }.map { row in
            var guest = HypervisorView.Guest()
            guest.uuid = try row.value("id")
            guest.name = Server.instanceName(row.number("number"))
            return guest
        }
        return view
    }

    private func details(of host: Host, _ call: Call, _ query: HypervisorQuery, withUptime: Bool) throws
        -> HypervisorDetailView
    {
        var view = HypervisorDetailView(host, try summary(of: host, withServers: query.withServers))
        // Only what the microversion shows is looked up.
        if call.minor < 88 {
            try context.read { try view.amounts.add(host, $0) }
        } else if withUptime, host.isUp(at: context.world.now) {
            view.uptime = try? uptime(of: host)
        }
        return view
    }

    /// Asks the host, and so must not run in a transaction.
    private func uptime(of host: Host) throws -> String? {
        try context.ask(host.name, .uptime).string
    }
}

/// `GET /os-hypervisors/{id}`.
struct HypervisorQuery: Query {
    @Field([.since(53), .computeFlag]) var withServers = false
}

/// `GET /os-hypervisors`.
struct HypervisorListQuery: Query {
    private static let maxLimit = 1000

    @Field(.inline) var shown: HypervisorQuery
    @Field(.since(53)) var hypervisorHostnamePattern: String?
    @Field(.since(33)) var marker: String?
    @Field([.since(33), .atLeast(0)]) var limit: Int?

    mutating func validate(_ coding: Coding) throws {
        guard hypervisorHostnamePattern == nil || marker == nil && limit == nil else {
            throw Fault.invalid("A search cannot be paged.")
        }
        if coding.minor >= 33 { limit = min(limit ?? Self.maxLimit, Self.maxLimit) }
    }
}
