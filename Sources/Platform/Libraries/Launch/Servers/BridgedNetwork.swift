import PlatformKit
import ServiceAPI

/// Finds or makes the network of `ringfort launch --bridged`, which is the hosts' LAN itself.
struct BridgedNetwork {
    let session: CloudSession
    let log: ProgressLog

    /// Of the physical network, and of the network that is created on it.
    private static let name = "lan"

    /// Changes nothing.
    ///
    /// - Returns: `nil` if one has to be created, and the user can do that.
    func find() throws -> NetworkView? {
        let found = try all()
        guard found.count <= 1 else {
            let names = found.map(\.name).sorted().joined(separator: ", ")
            throw LaunchError("several networks are on a LAN (\(names)); choose one with --network")
        }
        if found.isEmpty { try requirePhysicalNetwork() }
        return found.first
    }

    /// It belongs to the administrator's project, and is not shared.
    func create() throws -> NetworkView {
        log.step("Creating the network \(Self.name)")
        var fields = NetworkView()
        fields.name = Self.name
        fields.segment.type = .flat
        fields.segment.physicalNetwork = Self.name
        fields.hasExternalDHCP = true
        fields.portSecurityEnabled = false
        do {
            return try session.create(fields)
        } catch let refusal as CloudSession.Refusal where refusal.type == "FlatNetworkInUse" {
            // Another launch may have been faster.
            if let network = try find() { return network }
            throw LaunchError(
                "the physical network \(Self.name) has a flat network that does not use the LAN's DHCP; "
                    + "pass that one as --network, or delete it")
        }
    }

    private func all() throws -> [NetworkView] {
        // Other clouds may ignore the filter.
        try session.all(NetworkView.self) { $0.hasExternalDHCP = true }.filter(\.hasExternalDHCP)
    }

    private func requirePhysicalNetwork() throws {
        guard session.isAdministrator else {
            throw LaunchError("the project has no network on the LAN, and only an administrator can add or share one")
        }
        let agents = try session.get([NetworkAgentView].self, .network, "/v2.0/agents")
        guard agents.contains(where: { $0.configurations.physicalNetworks.contains(Self.name) }) else {
            throw LaunchError(
                "no hypervisor is connected to the LAN. On each, name a Linux bridge or a spare interface: "
                    + "ringfort init --physical-network \(Self.name):INTERFACE")
        }
    }
}
