import ServiceAPI
import PlatformKit
import SQL

/// Chooses hosts for a server: placement knows capacity and traits, and the tables here know the rest.
struct Scheduler {
    /// A host that passes all constraints.
    struct Choice: Sendable {
        let name: String
        let provider: ProviderID
    }

    /// Hosts that placement is asked for at first.
    static let shortList = 32

    let context: Context
    let placement: PlacementClient
    let server: Server
    let flavor: Flavor
    /// The only host to consider, and one to leave out.
    var requested, excluded: String?

    /// What a server of the flavor claims. Extra specs such as `resources:VCPU` override or add amounts.
    var resources: PlacementClient.Resources {
        var resources = ["VCPU": flavor.vcpus, "MEMORY_MB": flavor.ram]
        for (name, amount) in scoped("resources:", flavor.specs) { resources[name] = Int(amount) ?? resources[name] }
        return resources
    }

    static func noValidHost(_ reason: String) -> Fault { .conflict("No valid host was found: \(reason).") }

    /// The hosts that can take the server, best first. Throws the constraint that left none.
    func rank() throws -> [Choice] {
        let (allowed, preference) = try context.read { rows in
            var (allowed, preference) = try filter(in: rows)
            for host in try failedDestinations(in: rows) { preference[host] = .min }
            return (allowed, preference)
        }
        var request = PlacementClient.Request(resources: resources)
        for (trait, use) in scoped("trait:", server.image.properties) + scoped("trait:", flavor.specs) {
            if use == "required" { request.requiredTraits.insert(trait) }
            if use == "forbidden" { request.forbiddenTraits.insert(trait) }
        }
        if allowed.count == 1 { request.provider = allowed[0].provider }
        // Most servers can go anywhere, so the emptiest hosts are enough.
        var scored = try preference.isEmpty ? score(allowed, [:], request, among: Self.shortList) : []
        if scored.isEmpty { scored = try score(allowed, preference, request, among: nil) }
        guard !scored.isEmpty else {
            throw Self.noValidHost(
                try placement.explainEmpty(request)
                    ?? "no host that meets the other constraints has the capacity and traits")
        }
        return scored.sorted { ($0.1, $0.2) > ($1.1, $1.2) }.map(\.0)
    }

    /// The hosts that a server which is leaving its own has failed to migrate to in the last hour.
    func failedDestinations(in rows: SQLConnection) throws -> [String] {
        guard excluded != nil, requested == nil else { return [] }
        return try rows.rows(
            "SELECT destination FROM server_migration WHERE server_id = ? AND status = 'error' AND updated_at > ?",
            [server.id.sql, .integer(context.world.now - 3600 * Moment.second)]
        ).compactMap { $0.text("destination") }
    }

    /// The allowed ones among the hosts with the most free memory, with their preference and that amount.
    private func score(
        _ allowed: [Choice], _ preference: [String: Int], _ request: PlacementClient.Request, among limit: Int?
    ) throws -> [(Choice, Int, Int)] {
        var request = request
        request.limit = limit
        request.mostFree = "MEMORY_MB"
        var free: [ProviderID: Int] = [:]
        do {
            for host in try placement.candidates(request) {
                free[host.provider] = (host.capacity["MEMORY_MB"] ?? 0) - (host.used["MEMORY_MB"] ?? 0)
            }
        } catch let fault as Fault where fault.status == 400 {
            throw Self.noValidHost("the flavor or image asks for something unknown (\(fault.message))")
        }
        return allowed.compactMap { host in free[host.provider].map { (host, preference[host.name] ?? 0, $0) } }
    }

    /// Throws unless a host suits the traits that the server's image names.
    func requireImageTraits(on host: Host) throws {
        let wanted = scoped("trait:", server.image.properties)
        let traits = wanted.isEmpty ? [] : try placement.traits(of: host.id)
        for (trait, use) in wanted where use == (traits.contains(trait) ? "forbidden" : "required") {
            throw Self.noValidHost("the image's \(use) trait \(trait) rules out the server's host")
        }
    }

    /// Whether the server's group still allows a host. Checked in the transaction that assigns it.
    func groupAllows(_ host: String, in rows: SQLConnection) throws -> Bool {
        guard let group = try server.groupID.flatMap({ try ServerGroup.find($0, in: rows) }) else { return true }
        return group.allows(host, occupancy: try occupancy(of: group, in: rows))
    }

    /// Members that are all leaving a host do not hold each other there. The first to leave chooses for the others.
    private func occupancy(of group: ServerGroup, in rows: SQLConnection) throws -> [String: Int] {
        var occupancy = try group.occupancy(without: server.id, in: rows)
        guard let excluded else { return occupancy }
        let isReturning = requested != nil && requested == server.returnsTo
        if try isReturning || Host.find(named: excluded, in: rows)?.isVacated == true { occupancy[excluded] = nil }
        return occupancy
    }

    private func filter(in rows: SQLConnection) throws -> ([Choice], preference: [String: Int]) {
        var hosts = try rows.rows(
            "SELECT name, id FROM compute_host WHERE is_disabled = 0 AND is_forced_down = 0 "
                + "AND updated_at > ? AND updated_at <= ?",
            [.integer(context.world.now - Host.timeout), .integer(context.world.now + Host.maxLead)]
        ).compactMap { row -> Choice? in
            guard let name = row.text("name"), let id = row.text("id") else { return nil }
            return Choice(name: name, provider: ProviderID(id))
        }
        func keep(_ reason: String, _ isAllowed: (String) -> Bool) throws {
            hosts.removeAll { !isAllowed($0.name) }
            if hosts.isEmpty { throw Self.noValidHost(reason) }
        }
        try keep("no compute host is up and enabled") { _ in true }
        if let requested { try keep("the requested host is down or disabled") { $0 == requested } }
        if let excluded { try keep("there is no other host than the current one") { $0 != excluded } }
        let aggregates = try Aggregate.all(in: rows)
        if let zone = server.requestedZone {
            let zones = Zones(aggregates)
            try keep("no remaining host is in availability zone \(zone)") { zones[$0] == zone }
        }
        for (key, value) in scoped("aggregate_instance_extra_specs:", flavor.specs) {
            let matching = Set(aggregates.filter { Self.values($0.metadata[key]).contains(value) }.flatMap(\.hosts))
            try keep("no remaining host is in an aggregate with \(key)=\(value)", matching.contains)
        }
        var tenants: [String: Set<String>] = [:]
        for aggregate in aggregates {
            for (_, list) in scoped("filter_tenant_id", aggregate.metadata) {
                for host in aggregate.hosts { tenants[host, default: []].formUnion(Self.values(list)) }
            }
        }
        try keep("the remaining hosts are reserved for other projects") {
            tenants[$0]?.contains(server.projectID) ?? true
        }
        let (near, far) = (try self.hosts(of: server.sameHost, rows), try self.hosts(of: server.differentHost, rows))
        if !server.sameHost.isEmpty { try keep("no remaining host satisfies the same_host hint", near.contains) }
        try keep("no remaining host satisfies the different_host hint") { !far.contains($0) }
        guard let group = try server.groupID.flatMap({ try ServerGroup.find($0, in: rows) }) else {
            return (hosts, [:])
        }
        let occupancy = try occupancy(of: group, in: rows)
        try keep("no remaining host satisfies the server group's \(group.policy.rawValue) policy") {
            group.allows($0, occupancy: occupancy)
        }
        return (hosts, occupancy.mapValues { [.affinity, .softAffinity].contains(group.policy) ? $0 : -$0 })
    }

    /// The hosts of those of the servers that are in the same project.
    private func hosts(of servers: [ServerID], _ rows: SQLConnection) throws -> Set<String> {
        let select = "SELECT host FROM server WHERE id = ? AND project_id = ?"
        return Set(try servers.compactMap { try rows.row(select, [$0.sql, .text(server.projectID)])?.text("host") })
    }

    private func scoped(_ prefix: String, _ items: [String: String]) -> [(String, String)] {
        items.filter { $0.key.hasPrefix(prefix) }.map { (String($0.key.dropFirst(prefix.count)), $0.value) }.sorted(
            by: <)
    }

    /// The values in a list that is separated by commas.
    private static func values(_ list: String?) -> [String] {
        (list ?? "").split(separator: ",").map { String($0.drop(while: \.isWhitespace)) }
    }
}
