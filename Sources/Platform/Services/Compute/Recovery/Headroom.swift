import PlatformKit
import SQL
import ServiceAPI

/// Whether the other hosts have the memory and the vCPUs for the servers of any one host.
struct Headroom {
    struct Amount: Equatable {
        var ram, vcpus: Int
    }

    /// Only so many of the fullest hosts are tried.
    private static let hostsTried = 5

    /// By host: what each of its servers needs, and what it has left if it takes new ones.
    let servers: [String: [Amount]]
    let free: [String: Amount]

    /// The hosts whose servers would not all fit. Like the scheduler, it puts each on the host with the most memory left.
    var irreplaceableHosts: [String] {
        let totals = servers.map { (name: $0.key, ram: $0.value.reduce(0) { $0 + $1.ram }) }
        let fullest = totals.sorted { ($1.ram, $0.name) < ($0.ram, $1.name) }.prefix(Self.hostsTried)
        return fullest.map(\.name).filter { !fits(without: $0) }.sorted()
    }

    private func fits(without host: String) -> Bool {
        var room = free.filter { $0.key != host }.map(\.value)
        for server in (servers[host] ?? []).sorted(by: { $0.ram > $1.ram }) {
            let fitting = room.indices.filter { room[$0].ram >= server.ram && room[$0].vcpus >= server.vcpus }
            guard let best = fitting.max(by: { room[$0].ram < room[$1].ram }) else { return false }
            room[best] = Amount(ram: room[best].ram - server.ram, vcpus: room[best].vcpus - server.vcpus)
        }
        return true
    }

    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("compute-headroom", every: .seconds(30)) { outcome in
            let cluster = context.configuration.cluster
            guard cluster.voters.count > 1 else { return }
            guard cluster.canDeclareHostsLost else {
                let cause = cluster.restartsServers ? "that takes three nodes" : "cloud.restart-servers is off"
                outcome.facts[.hostLoss] = "its servers are not restarted elsewhere; \(cause)"
                return
            }
            let hosts = try read(context).irreplaceableHosts
            guard !hosts.isEmpty else {
                outcome.facts[.hostLoss] = "the other hosts have room for its servers"
                return
            }
            outcome.facts[.hostLoss] = "the other hosts have no room for all servers of \(Finding.list(hosts))"
            outcome.findings = [
                .note(
                    "no-headroom", "If \(Finding.list(hosts)) is lost, some servers cannot restart on the other hosts.",
                    fix: "Add a host, or shelve or shrink servers.")
            ]
        }
    }

    private static func read(_ context: Context) throws -> Headroom {
        let (hosts, rows) = try context.read { rows in
            (
                try Host.all(in: rows),
                try rows.rows("SELECT host, ram, cores FROM server WHERE deleted_at IS NULL AND host IS NOT NULL")
            )
        }
        let candidates = try context.placement("").candidates(.init(resources: ["MEMORY_MB": 1, "VCPU": 1]))
        let usable = hosts.filter { $0.isUp(at: context.world.now) && !$0.isDisabled }
        let names = Dictionary(usable.map { ($0.id, $0.name) }) { first, _ in first }
        var free: [String: Amount] = [:]
        for candidate in candidates {
            func left(_ name: String) -> Int { (candidate.capacity[name] ?? 0) - (candidate.used[name] ?? 0) }
            if let name = names[candidate.provider] { free[name] = Amount(ram: left("MEMORY_MB"), vcpus: left("VCPU")) }
        }
        let servers = Dictionary(grouping: rows) { $0.text("host") ?? "" }.mapValues { rows in
            rows.map { Amount(ram: Int($0.integer("ram") ?? 0), vcpus: Int($0.integer("cores") ?? 0)) }
        }
        return Headroom(servers: servers, free: free)
    }
}
