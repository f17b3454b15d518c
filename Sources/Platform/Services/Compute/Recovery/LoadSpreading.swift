import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Migrates servers away from a host that stays much busier than another in its zone. It runs once a minute.
final class LoadSpreading: Sendable {
    /// In percent: the load from which a host gives servers up, and by how much it must exceed the other's.
    private static let (minLoad, minGap) = (60, 30)
    /// Runs for which that must have held. After a move, the load gets `settlingRuns` to show its effect.
    private static let (minRuns, settlingRuns) = (10, 3)
    /// A server that has migrated is left alone for so long, so that none goes back and forth.
    private static let restTime = 6 * 3600 * Moment.second

    private let context: Context
    private let moves: OwnMoves
    /// By host: for how many runs it has been too busy.
    private let runs = Mutex<[String: Int]>([:])

    init(context: Context) {
        self.context = context
        moves = OwnMoves(context: context)
    }

    func run() throws {
        guard context.configuration.cluster.balancesServers else { return runs.withLock { $0 = [:] } }
        let now = context.world.now
        let (hosts, zones) = try context.read { rows in
            (try Host.all(in: rows).filter { $0.isUp(at: now) && !$0.isDisabled }, try Zones(in: rows))
        }
        func targets(of host: Host) -> [Host] {
            hosts.filter { zones[$0.name] == zones[host.name] && host.load - $0.load >= Self.minGap }
                .sorted { $0.load < $1.load }
        }
        let busy = hosts.filter { $0.load >= Self.minLoad && !targets(of: $0).isEmpty }.sorted { $0.load > $1.load }
        let due = runs.withLock { runs in
            runs = Dictionary(busy.map { ($0.name, runs[$0.name, default: 0] + 1) }) { $1 }
            return busy.filter { runs[$0.name, default: 0] >= Self.minRuns }
        }
        guard !due.isEmpty, let lease = try context.leases.acquire("spreading") else { return }
        defer { lease.release() }
        let since = now - Int64(Self.settlingRuns) * 60 * Moment.second
        guard try context.read({ try Migration.count(where: "updated_at > ?", [.integer(since)], in: $0) }) == 0 else {
            return
        }
        for host in due {
            if try relieve(host, to: targets(of: host).prefix(3)) { return }
        }
    }

    /// Moves the largest server that makes up at most half of the difference, going by its memory.
    private func relieve(_ host: Host, to targets: ArraySlice<Host>) throws -> Bool {
        let servers = try context.read {
            try Server.all(
                where: "deleted_at IS NULL AND host = ? ORDER BY ram DESC, number", [.text(host.name)], in: $0)
        }.filter { $0.vmState == .active }
        let total = servers.reduce(0) { $0 + $1.ram }
        for target in targets {
            for server in servers where 2 * host.load * server.ram <= (host.load - target.load) * total {
                guard server.lastJobID == nil, server.lockedBy == nil, try isRested(server),
                    try fits(server, on: target),
                    try moves.request(LiveMigrateRequest(host: target.name), on: server)
                else { continue }
                context.logger.notice(
                    "Migrating a server to spread the load",
                    metadata: ["server": "\(server.id)", "from": "\(host.name)", "to": "\(target.name)"])
                return true
            }
        }
        return false
    }

    private func isRested(_ server: Server) throws -> Bool {
        let last = try context.read { try OwnMoves.migrations(of: server, in: $0).first }
        return last.map { context.world.now - $0.updatedAt > Self.restTime } ?? true
    }

    private func fits(_ server: Server, on host: Host) throws -> Bool {
        let scheduler = Scheduler(
            context: context, placement: try context.placement(""), server: server, flavor: server.flavor,
            requested: host.name, excluded: server.host)
        do { return try !scheduler.rank().isEmpty } catch let fault as Fault where fault.status == 409 { return false }
    }
}

extension Host {
    /// The percentage of its processors or of its memory that is in use, whichever is higher.
    fileprivate var load: Int { max(cpuPercent ?? 0, 100 * (usedRam ?? 0) / max(1, ram)) }
}
