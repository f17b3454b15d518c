import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Decides what carries each network of a lost cloud: the same physical network, one of the new cloud's, or a tunnel.
struct RecoveredNetworks {
    private let work: NetworkRecovery
    private var merge: TableMerge { work.merge }
    private var recovery: Recovery { work.recovery }

    init(_ work: NetworkRecovery) { self.work = work }

    func place() throws {
        let present = try merge.rows.rows("SELECT * FROM present.network ORDER BY id").map { try NetworkView(row: $0) }
        let agents = try work.tx.all(Agent.self)
        for network in present { recovery.mtus[network.id.text] = network.mtu }
        for network in try work.tx.all(Networks.self, Recovery.isNew(in: "network")) {
            let isReached = network.segment.physicalNetwork == nil || agents.contains { $0.reaches(network) }
            if recovery.request.isDrill {
                try fitMTU(of: isolate(network))
            } else if let same = counterpart(of: network, among: present, isReached: isReached) {
                try replace(network, with: same)
            } else if isReached {
                try fitMTU(of: network)
            } else {
                let physical = network.segment.physicalNetwork ?? ""
                note(
                    network, "has no host, and its servers cannot start, until one has --physical-network \(physical):…"
                )
            }
        }
        // People look external networks up by name, and the new cloud's stays the one that leads out.
        try recovery.avoidNames(
            in: "network", as: "network", where: "new.router_external = 1 AND old.router_external = 1", in: merge)
        try renumberTunnels()
    }

    private func note(_ network: NetworkView, _ detail: String) {
        recovery.note(.substituted, "network", id: network.id.text, name: network.name, detail)
    }

    private func counterpart(of network: NetworkView, among present: [NetworkView], isReached: Bool) -> NetworkView? {
        guard let physical = network.segment.physicalNetwork else { return nil }
        let same = present.first {
            $0.segment.physicalNetwork == physical && $0.segment.type == network.segment.type
                && $0.segment.id == network.segment.id
        }
        guard same == nil, network.isExternal, !isReached else { return same }
        let external = present.filter { $0.isExternal && $0.segment.physicalNetwork != nil }
        return external.first(where: \.isDefault) ?? (external.count == 1 ? external[0] : nil)
    }

    /// Its subnets become those with the same range, or else the first of the same IP version.
    private func replace(_ network: NetworkView, with present: NetworkView) throws {
        recovery.renamed[network.id.text] = present.id.text
        note(network, "is this cloud's network \(present.name) (\(present.id))")
        let offered = try merge.rows.rows(
            "SELECT * FROM present.subnet WHERE network_id = ? ORDER BY created_at, id", [present.id.sql]
        ).map { try SubnetView(row: $0) }
        for subnet in try work.tx.all(Subnets.self, "network_id = ?", network.id) {
            let sameVersion = offered.filter { $0.cidr.version == subnet.cidr.version }
            // Otherwise it is added to the network.
            guard let other = sameVersion.first(where: { $0.cidr == subnet.cidr }) ?? sameVersion.first else {
                continue
            }
            recovery.renamed[subnet.id.text] = other.id.text
            // `RecoveredAddresses` compares the pools of the two, so the row stays until the present one displaces it.
            try merge.rows.run("DELETE FROM link WHERE source_id = ?", [subnet.id.sql])
        }
        try merge.define("gone", as: [network.id.text])
        try work.deleteGone(from: "main")
    }

    /// Makes it a network of tunnels, with the same addresses.
    private func isolate(_ network: NetworkView) throws -> NetworkView {
        if network.isExternal {
            try work.tx.set(Networks.self, network) {
                $0.common.tags = $0.common.tags.filter { $0 != NetworkRecovery.drillTag } + [NetworkRecovery.drillTag]
            }
        }
        if network.segment.physicalNetwork != nil {
            try merge.rows.run(
                """
                UPDATE network SET provider_network_type = 'geneve', provider_physical_network = NULL,
                    provider_segmentation_id = NULL, external_dhcp = 0, is_default = 0 WHERE id = ?
                """, [network.id.sql])
            note(network, "has the same addresses, but no connection to a physical network")
        }
        return try work.tx.get(Networks.self, network.id)
    }

    private func fitMTU(of network: NetworkView) throws {
        let mtu = min(network.mtu, try NetworkMTU.supported(by: network, work.tx))
        recovery.mtus[network.id.text] = mtu
        guard mtu != network.mtu else { return }
        try merge.rows.run("UPDATE network SET mtu = ? WHERE id = ?", [.integer(Int64(mtu)), network.id.sql])
        note(network, "has the MTU \(mtu) instead of \(network.mtu), which the hosts cannot carry")
    }

    /// The numbers only tell a cloud's tunnels apart.
    private func renumberTunnels() throws {
        for column in ["provider_segmentation_id", "gre_tag"] {
            func numbers(in copy: String) -> String {
                "SELECT \(column) AS n FROM \(copy).network WHERE provider_network_type = ?1 AND n IS NOT NULL"
            }
            let taken = "\(numbers(in: "main")) UNION \(numbers(in: "present"))"
            let isMissing = column == "gre_tag" ? "0" : "\(column) IS NULL"
            for type in ["geneve", "gre"].map(SQLValue.text) {
                let clashes = """
                    SELECT id FROM main.network WHERE provider_network_type = ?1 AND \(Recovery.isNew(in: "network"))
                        AND (\(isMissing) OR \(column) IN (\(numbers(in: "present"))))
                    """
                for id in try merge.texts(clashes, [type]) {
                    try merge.rows.run(
                        """
                        UPDATE main.network SET \(column) =
                            (SELECT min(n + 1) FROM (SELECT 0 AS n UNION \(taken)) WHERE n + 1 NOT IN (\(taken)))
                        WHERE id = ?2
                        """, [type, .text(id)])
                }
            }
        }
    }
}
