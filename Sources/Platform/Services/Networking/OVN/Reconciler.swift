import Daemon
import Glibc
import HostNetwork
import JSON
import Logging
import OVSDB
import PlatformKit
import SQL
import ServiceAPI

/// Makes OVN's northbound database say what SQL says, and writes statuses back. One lives as long as its connections.
///
/// It starts by comparing everything. After that it handles only the owners that a request has marked in the table
/// `pending`, and those whose rows have changed in OVN, so its work does not grow with the size of the cloud.
/// Projects take turns of a bounded size, and an owner that cannot be written holds back only what refers to it.
final class Reconciler {
    /// An owner's rows as they should be, or why SQL does not yield them.
    private struct Translation: Sendable {
        let owner: Owner
        let rows: Result<[DesiredRow], any Error>

        var cost: Int { ((try? rows.get()) ?? []).reduce(Reconciler.ownerCost) { $0 + $1.byteCount } }
    }

    private struct Status: Sendable {
        let owner: Owner
        let sql: String
        let values: [SQLValue]
        /// `nil`: the whole service.
        var lock: String?
    }

    private let context: Context
    private let lease: Lease
    private let logger: Logger
    private let northbound, southbound: OVSDBClient
    private var index = NorthboundIndex()
    private var hosts = SouthboundIndex()
    private var backlog = Backlog()
    private var probe = ChangeProbe()
    /// Owners that go into the backlog before the next turn.
    private var dirty: Set<Owner> = []
    /// Owners that refer to a row which OVN lacks. They are retried after the next write, and with `postponed`.
    private var blocked: Set<Owner> = []
    /// Owners that have failed and wait for a retry.
    private var postponed: Set<Owner> = []
    /// Owners whose last attempt has failed. Each gets a transaction of its own.
    private var failing: Set<Owner> = []
    /// What the current turn has to store.
    private var statuses: [Status] = []

    /// Work is counted in bytes of rows. A turn ends with the owner that reaches this much, which also bounds a transaction.
    private static let maxTurnCost = 512 << 10
    private static let ownerCost = 2 << 10
    private static let transactionCost = 16 << 10
    /// Changes on other nodes are noticed within this time.
    private static let pollMilliseconds: Int32 = 200
    private static let retryNanoseconds: UInt64 = 1_000_000_000
    private static let pingNanoseconds: UInt64 = 15_000_000_000

    init(_ databases: OVNDatabases, context: Context, lease: Lease, logger: Logger) throws {
        self.context = context
        self.lease = lease
        self.logger = logger
        northbound = try OVSDBClient(
            databases.northbound, certificates: databases.certificates, database: "OVN_Northbound",
            monitoring: NorthboundIndex.monitoredColumns)
        southbound = try OVSDBClient(
            databases.southbound, certificates: databases.certificates, database: "OVN_Southbound",
            monitoring: SouthboundIndex.monitoredColumns)
        backlog.add(.defaults, of: Backlog.noProject)
        for unit in Unit.allCases where unit != .defaults {
            for row in try context.read(nil, { try $0.rows.rows("SELECT id, project_id FROM \(unit.rawValue)") }) {
                guard let id = row.text("id") else { continue }
                backlog.add(Owner(unit, id), of: row.text("project_id") ?? Backlog.noProject)
            }
        }
    }

    /// Returns when `goesOn` is false or the lease is lost. Throws when a database fails.
    func run(reportingTo progress: ReconcilerProgress, goesOn: () -> Bool) throws {
        progress.noteConnected()
        var revision = UInt64?.none
        var lastRetry = UInt64(0)
        var lastPing = context.world.monotonic.nanoseconds
        while lease.isHeld, goesOn() {
            let now = context.world.monotonic.nanoseconds
            if now - lastPing > Self.pingNanoseconds {
                try northbound.ping()
                try southbound.ping()
                lastPing = now
            }
            try probe.run(northbound: northbound, southbound: southbound, context)
            progress.note(lateHosts: probe.lateHosts)
            context.clearSignal()
            // `ringfort host plug` writes from another process, which SQLite's revision does not show.
            let isDue = now - lastRetry > Self.retryNanoseconds
            if isDue {
                dirty.formUnion(postponed.union(blocked))
                postponed = []
                blocked = []
                lastRetry = now
            }
            if isDue || revision != context.database.revision {
                revision = context.database.revision
                dirty.formUnion(try takePending())
            }
            try receive()
            try scheduleDirty()
            if let owners = backlog.beginTurn() {
                let count = try takeTurn(owners)
                backlog.endTurn(handled: count)
            } else {
                progress.noteCaughtUp(except: failing)
                wait()
            }
        }
    }

    private func wait() {
        var events = [northbound.descriptor, southbound.descriptor, context.changeSignal].map {
            pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
        }
        poll(&events, nfds_t(events.count), Self.pollMilliseconds)
    }

    /// Empties the table `pending`. Nothing is lost if this reconciler ends, because the next one compares everything.
    private func takePending() throws -> [Owner] {
        guard try context.read(nil, { try $0.rows.row("SELECT 1 FROM pending LIMIT 1") != nil }) else { return [] }
        return try context.database.write(locking: []) { [lease] rows in
            rows.keepRevision()
            try lease.check(in: rows)
            let marks = try rows.rows("SELECT owner FROM pending").compactMap { $0.text("owner") }
            // In the order of `storePending`. A write that is renewing a mark commits before the mark goes.
            for mark in marks.sorted() { try rows.run("DELETE FROM pending WHERE owner = ?", [.text(mark)]) }
            return marks.compactMap { Owner($0) }
        }
    }

    private func scheduleDirty() throws {
        let owners = dirty.filter { !backlog.contains($0) }
        dirty = []
        guard !owners.isEmpty else { return }
        let found: [(owner: Owner, project: String?)] = try context.read { tx in
            try owners.map { owner in
                guard owner.unit != .defaults else { return (owner, nil) }
                return (
                    owner, try tx.texts("SELECT project_id FROM \(owner.unit.rawValue) WHERE id = ?", owner.id).first
                )
            }
        }
        for (owner, project) in found { backlog.add(owner, of: project ?? Backlog.noProject) }
    }

    private func receive() throws {
        try northbound.receive()
        try southbound.receive()
        let changes = northbound.takeChanges()
        dirty.formUnion(index.update(changes, in: northbound.replica))
        let reports = southbound.takeChanges()
        let ports = hosts.updateClaims(reports, in: southbound.replica)
        dirty.formUnion(ports.filter { UUIDText.isOne($0) }.map { Owner(.port, $0) })
        let addresses = hosts.updateHealth(reports, in: southbound.replica)
        guard !addresses.isEmpty else { return }
        let ids = try context.read { tx in
            try addresses.flatMap { try tx.texts("SELECT loadbalancer_id FROM member WHERE address = ?", $0) }
        }
        dirty.formUnion(ids.map { Owner(.loadBalancer, $0) })
    }

    /// Writes the first of these owners, a transaction for each unit, and stores their statuses. Returns how many.
    private func takeTurn(_ owners: ArraySlice<Owner>) throws -> Int {
        var rest = owners
        var budget = Self.maxTurnCost
        while budget > 0, let first = rest.first {
            let together = rest.prefix(Self.maxTurnCost / Self.ownerCost).prefix {
                $0.unit == first.unit && !failing.contains($0)
            }
            let batch = try translate(together.isEmpty ? [first] : together, within: budget)
            rest = rest.dropFirst(batch.count)
            budget -= batch.reduce(Self.transactionCost) { $0 + $1.cost }
            let written = try write(batch)
            guard [.port, .floatingIP, .loadBalancer].contains(first.unit) else { continue }
            statuses += try context.read { tx in
                // An owner that has broken since its translation is pending, and fails in its next turn.
                try written.flatMap { owner -> [Status] in
                    let result = try Self.isolate { try changedStatuses(of: owner, tx) }
                    return (try? result.get()) ?? []
                }
            }
        }
        try storeStatuses()
        return owners.count - rest.count
    }

    /// Translates the first of these owners: at least one, and no more once the budget is spent.
    private func translate(_ owners: ArraySlice<Owner>, within budget: Int) throws -> [Translation] {
        try context.read { tx in
            var batch: [Translation] = []
            var left = budget
            for owner in owners where left > 0 {
                let translation = Translation(
                    owner: owner, rows: try Self.isolate { try Self.rows(of: owner, health: hosts.health, tx) })
                batch.append(translation)
                left -= translation.cost
            }
            return batch
        }
    }

    /// Throws a failure of the database, which concerns all owners, and returns any other.
    private static func isolate<Value>(_ body: () throws -> Value) throws -> Result<Value, any Error> {
        do { return .success(try body()) } catch let error where !(error is SQLFailure) { return .failure(error) }
    }

    /// Writes owners in one transaction, and returns those that are now as they should be.
    private func write(_ batch: [Translation]) throws -> [Owner] {
        var ready: [Translation] = []
        var operations: [JSONValue] = []
        for translation in batch {
            switch translation.rows {
            case .failure(let error): fail(translation.owner, error)
            case .success(let rows):
                guard let own = index.operations(for: translation.owner, desired: rows, in: northbound.replica) else {
                    blocked.insert(translation.owner)
                    continue
                }
                ready.append(translation)
                operations += own
            }
        }
        if !operations.isEmpty {
            do {
                try northbound.transact(operations)
            } catch {
                guard error.isRefusal else { throw error }
                try receive()
                guard ready.count == 1 else { return try ready.flatMap { try write([$0]) } }
                fail(ready[0].owner, error)
                return []
            }
            try receive()
            dirty.formUnion(blocked)
            blocked = []
        }
        failing.subtract(ready.map(\.owner))
        return ready.map(\.owner)
    }

    private func fail(_ owner: Owner, _ error: any Error) {
        postponed.insert(owner)
        if failing.insert(owner).inserted {
            logger.error(
                "A change could not be written to OVN; it will be retried",
                metadata: ["resource": "\(owner)", "reason": "\(error)"])
        } else if owner.unit == .loadBalancer {
            // Only the second failure shows, because the first can be a race with another client of OVN.
            statuses += LoadBalancer.failureStatements.map { Status(owner: owner, sql: $0, values: [.text(owner.id)]) }
        }
    }

    private func storeStatuses() throws {
        guard !statuses.isEmpty else { return }
        defer { statuses = [] }
        try context.database.write(expecting: statuses.compactMap(\.lock)) { [lease, statuses] rows, locks in
            if statuses.contains(where: { $0.lock == nil }) { try locks.requireWholeService() }
            try lease.check(in: rows)
            // `pending` is emptied only between turns: an owner in it has changed again, and gets its status later.
            for status in statuses
            where try rows.row("SELECT 1 FROM pending WHERE owner = ?", [.text("\(status.owner)")]) == nil {
                try rows.run(status.sql, status.values)
            }
        }
        for status in statuses where status.owner.unit == .port {
            context.world.signals.raise(Signal(.port, status.owner.id))
        }
    }

    /// None if the resource is gone.
    static func rows(of owner: Owner, health: [BalancerTranslation.Probe: String] = [:], _ tx: Transaction) throws
        -> [DesiredRow]
    {
        func rows<Rules: Resource>(_ type: Rules.Type, _ translate: (Rules.Item) throws -> [DesiredRow]) throws
            -> [DesiredRow]
        {
            try tx.find(type, ResourceID(owner.id)).map(translate) ?? []
        }
        switch owner.unit {
        case .defaults: return owner == .defaults ? SecurityTranslation.defaults : []
        case .network: return try rows(Networks.self, SwitchTranslation.rows(ofNetwork:))
        case .subnet: return try rows(Subnets.self) { try SwitchTranslation.rows(ofSubnet: $0, tx) }
        case .addressGroup: return try rows(AddressGroups.self, SecurityTranslation.rows(ofAddressGroup:))
        case .securityGroup: return try rows(SecurityGroups.self) { [DesiredRow(SecurityTranslation.portGroup($0.id))] }
        case .rule: return try rows(SecurityGroupRules.self) { try SecurityTranslation.rows(ofRule: $0, tx) }
        case .router: return try rows(Routers.self) { try RouterTranslation.rows(ofRouter: $0, tx) }
        case .port: return try rows(Ports.self) { try SwitchTranslation.rows(ofPort: $0, tx) }
        case .floatingIP: return try rows(FloatingIPs.self) { try RouterTranslation.rows(ofFloatingIP: $0, tx) }
        case .loadBalancer:
            return try rows(LoadBalancer.self) { try BalancerTranslation($0, health: health, tx).rows() }
        }
    }

    /// The statuses that differ from the stored ones.
    private func changedStatuses(of owner: Owner, _ tx: Transaction) throws -> [Status] {
        func set<Rules: Resource, Value: RawRepresentable<String>>(
            _ type: Rules.Type, _ item: Rules.Item, _ column: String, from old: Value, to new: Value
        ) -> [Status] {
            guard new != old else { return [] }
            let sql = "UPDATE \(type.table) SET \(column) = ? WHERE id = ?"
            return [
                Status(
                    owner: owner, sql: sql, values: [.text(new.rawValue), item.id.sql], lock: type.lockName(of: item))
            ]
        }
        func settle<Part: OctaviaResource>(_ part: Part, _ status: OperatingStatus, _ outcome: ProvisioningStatus?)
            -> [Status]
        {
            let operating = set(Part.self, part, "operating_status", from: part.basics.operatingStatus, to: status)
            let old = part.basics.provisioningStatus
            // A failure concerns the load balancer and the parts that have never worked.
            guard let outcome, part is LoadBalancer || old != .active else { return operating }
            return operating + set(Part.self, part, "provisioning_status", from: old, to: outcome)
        }
        if owner.unit == .port, let port = try tx.find(Ports.self, PortID(owner.id)) {
            return set(Ports.self, port, "status", from: port.status, to: isUp(port) ? .active : .down)
        }
        if owner.unit == .floatingIP, let floating = try tx.find(FloatingIPs.self, FloatingIPID(owner.id)) {
            return set(
                FloatingIPs.self, floating, "status", from: floating.status,
                to: floating.routerID == nil ? .down : .active)
        }
        guard owner.unit == .loadBalancer, let balancer = try tx.find(LoadBalancer.self, ResourceID(owner.id)) else {
            return []
        }
        let translation = try BalancerTranslation(balancer, health: hosts.health, tx)
        let outcome = translation.provisioningStatus
        var statuses: [Status] = []
        for (part, status) in translation.statuses() { statuses += settle(part, status, outcome) }
        return statuses
    }

    private func isUp(_ port: PortView) -> Bool {
        let row = index.row(RowKey(.switchPort, port.id.text), in: northbound.replica)
        guard row?["up"]?.isTrue == true, row?["enabled"]?.isTrue == true else { return false }
        // `up` stays true when a port leaves a dead host. Routers' ports and subports ask for no host of their own.
        let host = port.boundHost
        guard !host.isEmpty, !port.isRouterPort, port.deviceOwner != DeviceOwner.subport else {
            return true
        }
        return hosts.isClaimed(port.id.text, by: host, in: southbound.replica)
    }
}
