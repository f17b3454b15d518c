import Daemon
import Glibc
import HostNetwork
import JSON
import Logging
import OVSDB
import PlatformKit
import SQL

/// Makes OVN's northbound database say what SQL says, and writes statuses back. One lives as long as its connections.
///
/// It starts by comparing everything. After that it handles only the owners that a request has marked in the table
/// `pending`, and those whose rows have changed in OVN, so its work does not grow with the size of the cloud.
final class Reconciler {
    private struct Status: Sendable {
        let owner: Owner
        let sql: String
        let values: [SQLValue]
    }

    private let context: Context
    private let lease: Lease
    private let logger: Logger
    private let northbound, southbound: OVSDBClient
    private var index = NorthboundIndex()
    private var dirty: Set<Owner> = [.defaults]
    /// Owners that could not be written and wait for a retry.
    private var postponed: Set<Owner> = []
    /// Owners whose failure is in the log.
    private var reported: Set<Owner> = []
    private var health: [BalancerTranslation.Probe: String] = [:]

    private static let batchSize = 200
    /// Changes on other nodes are noticed within this time.
    private static let pollMilliseconds: Int32 = 200
    private static let (retryNanoseconds, pingNanoseconds): (UInt64, UInt64) = (1_000_000_000, 15_000_000_000)
    private static let types: [Unit: any Resource.Type] = [
        .network: Networks.self, .subnet: Subnets.self, .addressGroup: AddressGroups.self,
        .securityGroup: SecurityGroups.self,
        .rule: SecurityGroupRules.self, .router: Routers.self, .port: Ports.self, .floatingIP: FloatingIPs.self,
        .loadBalancer: LoadBalancers.self,
    ]

    init(_ databases: OVNDatabases, context: Context, lease: Lease, logger: Logger) throws {
        (self.context, self.lease, self.logger) = (context, lease, logger)
        northbound = try OVSDBClient(
            databases.northbound, certificates: databases.certificates, database: "OVN_Northbound",
            monitoring: NorthboundIndex.monitoredColumns)
        southbound = try OVSDBClient(
            databases.southbound, certificates: databases.certificates, database: "OVN_Southbound",
            monitoring: ["Service_Monitor": ["logical_port", "ip", "port", "protocol", "status"]])
        for unit in Self.types.keys {
            dirty.formUnion(
                try context.read { try $0.texts("SELECT id FROM \(unit.rawValue)") }.map { Owner(unit, $0) })
        }
    }

    /// Returns when `goesOn` is false or the lease is lost. Throws when a database fails.
    func run(goesOn: () -> Bool) throws {
        var (revision, lastRetry, lastPing) = (UInt64?.none, UInt64(0), MonotonicClock.system.nanoseconds)
        while lease.isHeld, goesOn() {
            let now = MonotonicClock.system.nanoseconds
            if now - lastPing > Self.pingNanoseconds {
                try northbound.ping()
                try southbound.ping()
                lastPing = now
            }
            var pending: [Owner: Int64] = [:]
            context.clearSignal()
            // `ringfort host plug` writes from another process, which SQLite's revision does not show.
            let isDue = now - lastRetry > Self.retryNanoseconds
            if isDue {
                dirty.formUnion(postponed)
                (postponed, lastRetry) = ([], now)
            }
            if isDue || revision != context.database.revision {
                revision = context.database.revision
                pending = try readPending()
                dirty.formUnion(pending.keys)
            }
            try receive()
            if dirty.isEmpty { wait() } else { try pass(pending, goesOn: goesOn) }
        }
    }

    private func wait() {
        var events = [northbound.descriptor, southbound.descriptor, context.changeSignal].map {
            pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
        }
        poll(&events, nfds_t(events.count), Self.pollMilliseconds)
    }

    private func readPending() throws -> [Owner: Int64] {
        let rows = try context.read { try $0.rows.rows("SELECT owner, serial FROM pending") }
        return Dictionary(
            rows.compactMap { row in Owner(row.text("owner") ?? "").map { ($0, row.integer("serial") ?? 0) } }
        ) { $1 }
    }

    private func receive() throws {
        try northbound.receive()
        try southbound.receive()
        let changes = northbound.takeChanges()
        dirty.formUnion(index.update(changes, in: northbound.replica))
        guard !southbound.takeChanges().isEmpty else { return }
        let before = health
        health = [:]
        for row in (southbound.replica.tables["Service_Monitor"] ?? [:]).values {
            let probe = BalancerTranslation.Probe(
                port: row["logical_port"]?.string ?? "", address: row["ip"]?.string ?? "",
                protocolPort: row["port"]?.integer ?? 0,
                transport: row["protocol"]?.string ?? "tcp")
            health[probe] = row["status"]?.string
        }
        let addresses = Set(Set(before.keys).union(health.keys).filter { before[$0] != health[$0] }.map(\.address))
        let ids = try context.read { tx in
            try addresses.flatMap { try tx.texts("SELECT loadbalancer_id FROM member WHERE address = ?", $0) }
        }
        dirty.formUnion(ids.map { Owner(.loadBalancer, $0) })
    }

    private func pass(_ pending: [Owner: Int64], goesOn: () -> Bool) throws {
        var (done, statuses): ([Owner], [Status]) = ([], [])
        for unit in Unit.allCases {
            var owners = Array(dirty.filter { $0.unit == unit })[...]
            dirty.subtract(owners)
            while !owners.isEmpty {
                guard goesOn() else { return }
                let applied = try apply(Array(owners.prefix(Self.batchSize)))
                owners = owners.dropFirst(Self.batchSize)
                done += applied.filter { pending[$0] != nil }
                if [.port, .floatingIP, .loadBalancer].contains(unit) {
                    statuses += try context.read { tx in try applied.flatMap { try self.statuses(of: $0, tx) } }
                }
            }
        }
        guard !done.isEmpty || !statuses.isEmpty else { return }
        try context.database.write { [lease] rows in
            try lease.check(in: rows)
            for owner in done {
                try rows.run(
                    "DELETE FROM pending WHERE owner = ? AND serial = ?",
                    [.text("\(owner)"), .integer(pending[owner] ?? 0)])
            }
            // An owner that has changed again gets its status in the next pass.
            for status in statuses
            where try rows.row("SELECT 1 FROM pending WHERE owner = ?", [.text("\(status.owner)")]) == nil {
                try rows.run(status.sql, status.values)
            }
        }
    }

    /// Writes owners in one transaction, and returns those that are now as they should be.
    private func apply(_ owners: [Owner]) throws -> [Owner] {
        let desired = try context.read { tx in try owners.map { try Self.rows(of: $0, tx) } }
        var (ready, operations): ([Owner], [JSONValue]) = ([], [])
        for (owner, rows) in zip(owners, desired) {
            guard let own = index.operations(for: owner, desired: rows, in: northbound.replica) else {
                postponed.insert(owner)
                continue
            }
            ready.append(owner)
            operations += own
        }
        do {
            if !operations.isEmpty { try northbound.transact(operations) }
        } catch {
            guard error.isRefusal else { throw error }
            try receive()
            guard ready.count == 1 else { return try ready.flatMap { try apply([$0]) } }
            postponed.formUnion(ready)
            if reported.insert(ready[0]).inserted {
                logger.error(
                    "OVN refused a change; it will be retried",
                    metadata: ["resource": "\(ready[0])", "reason": "\(error)"])
            }
            return []
        }
        try receive()
        reported.subtract(ready)
        return ready
    }

    /// None if the resource is gone.
    static func rows(of owner: Owner, _ tx: Transaction) throws -> [DesiredRow] {
        guard let type = types[owner.unit] else { return owner == .defaults ? SecurityTranslation.defaults : [] }
        guard let entity = try tx.find(type, owner.id) else { return [] }
        switch owner.unit {
        case .defaults: return []
        case .network: return SwitchTranslation.rows(ofNetwork: entity)
        case .subnet: return try SwitchTranslation.rows(ofSubnet: entity, tx)
        case .addressGroup: return SecurityTranslation.rows(ofAddressGroup: entity)
        case .securityGroup: return [DesiredRow(SecurityTranslation.portGroup(entity.id))]
        case .rule: return try SecurityTranslation.rows(ofRule: entity, tx)
        case .router: return try RouterTranslation.rows(ofRouter: entity, tx)
        case .port: return try SwitchTranslation.rows(ofPort: entity, tx)
        case .floatingIP: return try RouterTranslation.rows(ofFloatingIP: entity, tx)
        case .loadBalancer: return try BalancerTranslation(entity, tx).rows()
        }
    }

    /// The statuses that differ from the stored ones.
    private func statuses(of owner: Owner, _ tx: Transaction) throws -> [Status] {
        guard let type = Self.types[owner.unit], let entity = try tx.find(type, owner.id) else { return [] }
        func set(_ column: String, of entity: Entity, to value: String) -> [Status] {
            guard entity.text(column) != value else { return [] }
            return [
                Status(
                    owner: owner, sql: "UPDATE \(entity.kind.table) SET \(column) = ? WHERE id = ?",
                    values: [.text(value), .text(entity.id)])
            ]
        }
        if owner.unit == .loadBalancer {
            return try BalancerTranslation(entity, tx).statuses(health: health).flatMap {
                set("operating_status", of: $0, to: $1) + set("provisioning_status", of: $0, to: "ACTIVE")
            }
        }
        let row = index.row(RowKey(.switchPort, entity.id), in: northbound.replica)
        let isActive =
            owner.unit == .port
            ? row?["up"]?.isTrue == true && row?["enabled"]?.isTrue == true : entity["router_id"] != .null
        return set("status", of: entity, to: isActive ? "ACTIVE" : "DOWN")
    }
}
