import Addressing
import HostNetwork
import PlatformKit
import SQL
import ServiceAPI

/// Physical networks whose addresses come from a DHCP server outside the cloud. Hosts report what their guests get.
enum ExternalDHCP {
    /// Port security admits only addresses that this service has assigned.
    static func check(_ network: NetworkView) throws {
        guard network.hasExternalDHCP else { return }
        guard network.segment.physicalNetwork != nil, !network.portSecurityEnabled,
            !network.isExternal
        else {
            throw Fault.invalidInput(
                "external_dhcp needs a flat or VLAN network without port security and without router:external")
        }
    }

    /// See `HostPlan.watchedPorts`.
    static func ports(on host: String, _ tx: Transaction) throws -> [String: MACAddress] {
        try column("mac_address", ofPortsOn: host, tx).compactMapValues { MACAddress($0) }
    }

    /// Stores the addresses that have changed. A port keeps its last one while its host knows none.
    static func record(_ report: HostReport, _ context: Context) throws {
        guard let observed = report.observedAddresses else { return }
        let stored = try context.read { try column("observed_address", ofPortsOn: report.host, $0) }
        for entry in observed where IPAddress(entry.address) != nil {
            guard let known = stored[entry.port], known != entry.address else { continue }
            try context.write { tx -> Void in
                guard let port = try tx.find(Ports.self, PortID(entry.port)) else { return }
                try tx.set(Ports.self, port) { $0.observedAddress = entry.address }
            }
        }
    }

    /// By the ids of the ports; empty for null.
    private static func column(_ name: String, ofPortsOn host: String, _ tx: Transaction) throws -> [String: String] {
        let rows = try tx.rows.rows(
            """
            SELECT port.id AS id, \(name) FROM port JOIN network ON network.id = network_id
            WHERE binding_host_id = ? AND external_dhcp = 1
            """, [.text(host)])
        return Dictionary(rows.compactMap { row in row.text("id").map { ($0, row.text(name) ?? "") } }) { $1 }
    }
}
