import Addressing
import HostNetwork
import PlatformKit
import SQL
import ServiceAPI

/// Makes the copies of its networks that a host keeps.
enum HostDirectory {
    /// Of one network. The host's own come first.
    private static let maxPorts = 10_000

    static func copies(for host: String, known: [String: String], _ context: Context) throws -> CopyChanges<NetworkCopy>
    {
        let rows = try context.read {
            try $0.rows.rows(
                """
                SELECT network.id AS id, max(network.revision_number) AS own, count(*) AS ports,
                    CAST(sum(port.revision_number) AS INTEGER) AS changes, max(port.updated_at) AS latest
                FROM network JOIN port ON port.network_id = network.id
                WHERE network.id IN (SELECT network_id FROM port WHERE binding_host_id = ?) GROUP BY network.id
                """, [.text(host)])
        }
        // It changes whenever the network or one of its ports does.
        let generations = rows.compactMap { row in
            let numbers = ["own", "ports", "changes"].map { "\(row.integer($0) ?? 0) " }
            return row.text("id").map { ($0, numbers.joined() + (row.text("latest") ?? "")) }
        }
        return try CopyChanges(Dictionary(generations) { $1 }, known: known, limit: 4) { id in
            try context.read { try read(NetworkID(id), host, $0) }
        }
    }

    private static func read(_ id: NetworkID, _ host: String, _ tx: Transaction) throws -> NetworkCopy? {
        guard let stored = try tx.find(Networks.self, id) else { return nil }
        let condition =
            "network_id = ?1 AND (binding_host_id = ?2 OR dns_name <> '') "
            + "ORDER BY CASE WHEN binding_host_id = ?2 THEN 0 ELSE 1 END LIMIT \(maxPorts)"
        var network = NetworkCopy(try PortNames.policy(of: stored, tx))
        for port in try tx.all(Ports.self, where: (condition, [id.sql, .text(host)])) {
            let addresses = port.fixedIPs.map(\.ipAddress)
            let identity = PortIdentity(port: port.id.text, device: port.deviceID, project: port.projectID)
            for address in addresses where port.boundHost == host {
                network.add(identity, at: address, mac: port.macAddress.description)
            }
            guard let label = PortNames.hostName(of: port) else { continue }
            let full = PortNames.fullName(of: port, on: stored)
            for name in [label, String(full.dropLast())] {
                network.records[name, default: []] += addresses.map(\.description)
            }
            for address in addresses where address.version == 4 {
                let reverse = address.description.split(separator: ".").reversed().joined(separator: ".")
                network.records[reverse + ".in-addr.arpa"] = [full]
            }
        }
        return network
    }
}
