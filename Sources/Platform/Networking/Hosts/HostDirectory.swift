import Addressing
import HostNetwork
import JSON
import PlatformKit
import SQL
import Synchronization

/// The ports and names on one host's networks in memory, for the times when the database is down.
final class HostDirectory: Sendable {
    private struct Network {
        /// Changes whenever the network or one of its ports does.
        let revision: [Int64?]
        /// By address. Only those that are bound to the host.
        var ports: [IPAddress: (mac: String, identity: PortIdentity)] = [:]
        var records: [String: [String]] = [:]
    }

    /// Of one network. The host's own come first.
    private static let maxPorts = 10_000

    private let networks = Mutex<[String: Network]>([:])

    func identify(_ source: MetadataSource) -> PortIdentity? {
        let port = networks.withLock { $0[source.network]?.ports[source.address] }
        return port?.mac == source.mac.description ? port?.identity : nil
    }

    /// As `PortNames.lookUp` has it, for the names that exist.
    func records(of name: String, on network: String) -> [String]? { networks.withLock { $0[network]?.records[name] } }

    /// Reads only the networks that have changed.
    func refresh(for host: String, _ context: Context) throws {
        let rows = try context.read {
            try $0.rows.rows(
                """
                SELECT network.id AS id, max(network.revision_number) AS own, count(*) AS ports,
                    CAST(sum(port.revision_number) AS INTEGER) AS changes, max(port.updated_at) AS latest
                FROM network JOIN port ON port.network_id = network.id
                WHERE network.id IN (SELECT network_id FROM port WHERE binding_host_id = ?) GROUP BY network.id
                """, [.text(host)])
        }
        var current: [String: Network] = [:]
        for row in rows {
            guard let id = row.text("id") else { continue }
            let latest = row.text("latest").map { Int64($0.hashValue) }
            let revision = [row.integer("own"), row.integer("ports"), row.integer("changes"), latest]
            let known = networks.withLock { $0[id] }
            current[id] =
                try known?.revision == revision ? known : context.read { try Self.read(id, revision, host, $0) }
        }
        networks.withLock { $0 = current }
    }

    private static func read(_ id: String, _ revision: [Int64?], _ host: String, _ tx: Transaction) throws -> Network? {
        guard let entity = try tx.find(Networks.self, id) else { return nil }
        let condition =
            "network_id = ?1 AND (binding_host_id = ?2 OR dns_name <> '') "
            + "ORDER BY CASE WHEN binding_host_id = ?2 THEN 0 ELSE 1 END LIMIT \(maxPorts)"
        var network = Network(revision: revision)
        for port in try tx.all(Ports.self, where: (condition, [.text(id), .text(host)])) {
            let addresses = port.fixedIPs.map(\.address)
            let identity = PortIdentity(port: port.id, device: port.text("device_id"), project: port.project)
            for address in addresses where port.text("binding:host_id") == host {
                network.ports[address] = (port.text("mac_address"), identity)
            }
            guard let label = PortNames.hostName(of: port) else { continue }
            let full = PortNames.fullName(of: port, on: entity)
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
