import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Gives recovered ports their addresses on the networks that the new cloud has already: the same ones where it can.
struct RecoveredAddresses {
    private let work: NetworkRecovery
    private var merge: TableMerge { work.merge }
    private var tx: Transaction { work.tx }

    init(_ work: NetworkRecovery) { self.work = work }

    /// Before the present rows are added, whose addresses prevail.
    func releaseContested() throws {
        let contested = "\(Recovery.isNew(in: "port")) AND network_id IN (SELECT id FROM present.network)"
        try merge.define("contested", as: merge.texts("SELECT id FROM port WHERE \(contested)"))
        try merge.rows.run(
            "DELETE FROM allocation WHERE port_id IN contested OR port_id IN (SELECT id FROM present.port)")
        try merge.rows.run("DELETE FROM link WHERE source_id IN (SELECT id FROM present.port)")
        let alike = "SELECT id FROM main.subnet JOIN present.subnet USING (id, cidr, allocation_pools)"
        try merge.define("alike", as: merge.texts(alike))
    }

    /// Afterwards.
    func assign() throws {
        let ports = try tx.all(Ports.self, "id IN contested")
        let alike = Set(try merge.texts("SELECT id FROM alike"))
        var moving: [(port: PortView, kept: [FixedIP])] = []
        // No port gets a new address before all have taken those that they can keep.
        for port in ports {
            let kept = try port.fixedIPs.filter { try isFree($0, isPoolUnchanged: alike.contains($0.subnetID.text)) }
            _ = try Allocations(tx).assign(kept.map(\.request), to: port, previous: kept)
            if kept.count < port.fixedIPs.count { moving.append((port, kept)) }
        }
        for (port, kept) in moving {
            let requests = port.fixedIPs.map { kept.contains($0) ? $0.request : IPRequest(subnetID: $0.subnetID) }
            do { try move(port, to: Allocations(tx).assign(requests, to: port, previous: kept)) } catch let fault
                as Fault
                where fault.status == 409
            {
                throw Fault.conflict("\(fault.message) Give its subnet a larger allocation pool, and try again.")
            }
        }
    }

    /// An administrator may have chosen an address outside the pools. Beyond other pools, it may be somebody else's.
    private func isFree(_ fixed: FixedIP, isPoolUnchanged: Bool) throws -> Bool {
        let (subnet, address) = (try tx.get(Subnets.self, fixed.subnetID), fixed.ipAddress)
        let isOffered = subnet.cidr.contains(address) && subnet.pools.contains { $0.contains(address.value) }
        return try (isOffered || isPoolUnchanged) && Allocations(tx).holder(of: address, in: subnet.id) == nil
    }

    private func move(_ port: PortView, to addresses: [FixedIP]) throws {
        try tx.set(Ports.self, port) { $0.fixedIPs = addresses }
        for (fixed, new) in zip(port.fixedIPs, addresses.map(\.ipAddress)) where fixed.ipAddress != new {
            let old = fixed.ipAddress
            try moveMembers(at: fixed, of: port, to: new)
            for (table, column, owner) in [
                ("floatingip", "floating_ip_address", "floating_port_id"),
                ("floatingip", "fixed_ip_address", "port_id"),
                ("port_forwarding", "internal_ip_address", "internal_port_id"),
                ("loadbalancer", "vip_address", "vip_port_id"),
            ] {
                try merge.rows.run(
                    "UPDATE \(table) SET \(column) = ? WHERE \(column) = ? AND \(owner) = ?",
                    [.text("\(new)"), .text("\(old)"), port.id.sql])
            }
            let kinds = [DeviceOwner.floatingIP: "floating IP", DeviceOwner.gateway: "router's gateway"]
            let kind = kinds[port.deviceOwner]
            work.recovery.note(
                .substituted, kind ?? "port", id: kind == nil ? port.id.text : port.deviceID, name: "\(old)",
                "has the address \(new)")
        }
        if port.deviceOwner == DeviceOwner.gateway { try dropUnreachableRoutes(of: RouterID(port.deviceID)) }
    }

    /// A member names an address, which may be another machine's in this cloud.
    private func moveMembers(at fixed: FixedIP, of port: PortView, to new: IPAddress) throws {
        for column in ["address", "monitor_address"] {
            try merge.rows.run(
                """
                UPDATE main.member SET \(column) = ?, spellings = NULL
                WHERE \(column) = ? AND (subnet_id = ? OR subnet_id IS NULL AND project_id = ?)
                    AND \(Recovery.isNew(in: "member"))
                """, [.text("\(new)"), .text("\(fixed.ipAddress)"), fixed.subnetID.sql, .text(port.projectID)])
        }
    }

    private func dropUnreachableRoutes(of id: RouterID) throws {
        let router = try tx.get(Routers.self, id)
        let ranges = try Routers.subnets(of: Routers.ports(of: id, tx), tx).map(\.cidr)
        let lost = router.routes.filter { route in !ranges.contains { $0.contains(route.nexthop) } }
        guard !lost.isEmpty else { return }
        try tx.set(Routers.self, router) { $0.routes.removeAll(where: lost.contains) }
        let hops = lost.map { "\($0.destination) via \($0.nexthop)" }.joined(separator: ", ")
        work.recovery.note(.substituted, "router", id: id.text, name: router.name, "has lost the routes to \(hops)")
    }
}
