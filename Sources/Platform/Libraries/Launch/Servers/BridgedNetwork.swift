import JSON
import PlatformKit

/// Finds or makes the network of `ringfort launch --bridged`, which is the hosts' LAN itself.
struct BridgedNetwork {
    let session: CloudSession
    let log: ProgressLog

    /// Of the physical network, and of the network that is created on it.
    private static let name = "lan"

    /// Changes nothing.
    ///
    /// - Returns: `nil` if one has to be created, and the user can do that.
    func find() throws -> LaunchNetwork.Network? {
        let found = try all()
        guard found.count <= 1 else {
            let names = found.map(\.name).sorted().joined(separator: ", ")
            throw LaunchError("several networks are on a LAN (\(names)); choose one with --network")
        }
        if found.isEmpty { try requirePhysicalNetwork() }
        return found.first
    }

    /// It belongs to the administrator's project, and is not shared.
    func create() throws -> LaunchNetwork.Network {
        log.step("Creating the network \(Self.name)")
        let fields: JSONValue = [
            "name": .string(Self.name), "provider:network_type": "flat", "external_dhcp": true,
            "provider:physical_network": .string(Self.name), "port_security_enabled": false,
        ]
        do {
            return try session.send(.network, "POST", "/v2.0/networks", ["network": fields]).decoded("network")
        } catch let refusal as CloudSession.Refusal where refusal.type == "FlatNetworkInUse" {
            // Another launch may have been faster.
            if let network = try find() { return network }
            throw LaunchError(
                "the physical network \(Self.name) has a flat network that does not use the LAN's DHCP; "
                    + "pass that one as --network, or delete it")
        }
    }

    private func all() throws -> [LaunchNetwork.Network] {
        let listed: [LaunchNetwork.Network] = try session.list(
            .network, "/v2.0/networks", "networks", where: ["external_dhcp": "true"])
        // Other clouds may ignore the filter.
        return listed.filter { $0.externalDhcp == true }
    }

    private func requirePhysicalNetwork() throws {
        guard session.isAdministrator else {
            throw LaunchError("the project has no network on the LAN, and only an administrator can add or share one")
        }
        let agents: [JSONValue] = try session.list(.network, "/v2.0/agents", "agents")
        let physical: [JSONValue] = agents.flatMap { $0["configurations"]?["physical_networks"]?.array ?? [] }
        guard physical.contains(.string(Self.name)) else {
            throw LaunchError(
                "no hypervisor is connected to the LAN. On each, name a Linux bridge or a spare interface: "
                    + "ringfort init --physical-network \(Self.name):INTERFACE")
        }
    }
}
