import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Decides the networks, security groups and ports of a restored server.
struct RestoredNetwork {
    /// What remains to be done, and what the server does not get.
    struct Connection {
        var ports: PortRestoration?
        var missingGroups: [String] = []
        var notes: [String] = []
    }

    let source: ServerOrigin.Source
    let context: Context
    let call: Call
    /// Whether the server returns to the cloud and project that it was in, where ids still mean what they did.
    let isHome: Bool
    let isSameMachine: Bool

    private var past: ServerDescription { source.past }

    /// An administrator's rights would leave the server on another project's networks and groups.
    private var client: NetworkClient {
        get throws { context.networks(as: try .member(call.userID, of: call.projectID), call.id) }
    }

    /// The networks for a request that names none.
    func choice() throws -> Either<[CreateServerRequest.Network], CreateServerRequest.NetworkChoice>? {
        // A restore from the trash cannot name others, and must not put the server where it has never been.
        let takesWhatIsLeft = past.trashed != nil
        for network in past.networks where isHome && !takesWhatIsLeft {
            guard try client.find(NetworkView.self, network) == nil,
                try context.networks(as: call.user, call.id).find(NetworkView.self, network) != nil
            else { continue }
            throw Fault.conflict("The project cannot use the server's old network \(network). Name one in networks.")
        }
        let found = try past.networks.compactMap(counterpart)
        if !found.isEmpty, found.count == past.networks.count || isHome {
            return .first(found.map { CreateServerRequest.Network(uuid: $0) })
        }
        if takesWhatIsLeft { return .second(.unconnected) }
        guard call.minor >= 37 else { return nil }
        return .second(past.networks.isEmpty ? .unconnected : .auto)
    }

    /// Gives each of the server's new interfaces what the old port on its network had.
    func connect(_ server: inout Server, _ request: CreateServerRequest) throws -> Connection {
        let ports = try pastPorts()
        var unused = ports
        var former: [Int: ServerDescription.Port] = [:]
        for (index, interface) in server.interfaces.enumerated() where !interface.isPreexisting {
            let network = interface.networkID
            let position = try unused.firstIndex {
                try isHome && $0.networkID == network || counterpart(of: $0.networkID) == network
            }
            former[index] = position.map { unused.remove(at: $0) }
        }
        var connection = Connection()
        if !request.$networks.isGiven {
            connection.notes = unused.map {
                "It has no port on the network \($0.networkName.nonEmpty ?? $0.networkID.text)."
            }
        }
        var returning: [(index: Int, id: PortID, saved: SavedPort)] = []
        for (index, old) in former.sorted(by: { $0.key < $1.key }) where isSameMachine {
            guard let saved = old.saved else {
                connection.notes.append("The \(source.kind) has not recorded its addresses, so it has new ones.")
                continue
            }
            if server.interfaces[index].tag == nil { server.interfaces[index].tag = old.tag }
            let present = try context.networks(call.id).find(PortView.self, saved.id)
            if let present, canTake(present, as: server.interfaces[index], of: server) {
                server.interfaces[index].portID = present.id
                server.interfaces[index].isPreexisting = true
                continue
            }
            if present != nil { connection.notes.append("The port \(saved.id) is not free, so it has another.") }
            returning.append((index, present == nil ? saved.id : PortID(context.world.newID()), saved))
        }
        if !request.$securityGroups.isGiven, !ports.isEmpty {
            connection.missingGroups = try secure(&server, like: former, among: ports)
            connection.notes += connection.missingGroups.map {
                "The security group \($0) is missing, so what it admitted is closed."
            }
        }
        var restoration = PortRestoration()
        restoration.serverID = source.serverID
        restoration.isHome = isHome
        for (index, id, saved) in returning {
            restoration.ports.append(try port(id, like: saved, for: server.interfaces[index], of: server))
            server.interfaces[index].portID = id
            server.interfaces[index].isPreexisting = id == saved.id && former[index]?.isPreexisting == true
        }
        if !restoration.ports.isEmpty {
            // A trial, with the rights that the operation will have.
            let owner = Caller.member(call.userID, of: server.projectID, isAdmin: call.isAdmin)
            let losses = try context.networks(as: owner, call.id).restore(restoration)
            restoration.acceptedLosses = losses
            connection.ports = restoration
            connection.notes += losses
        }
        var seen: Set<String> = []
        connection.notes = connection.notes.filter { seen.insert($0).inserted }
        return connection
    }

    /// A port that the user has made outlives its server. It returns as it is now, unless the request wants other addresses.
    private func canTake(_ port: PortView, as interface: ServerInterface, of server: Server) -> Bool {
        port.projectID == server.projectID && port.networkID == interface.networkID && port.deviceID.isEmpty
            && port.deviceOwner.isEmpty && interface.requestedAddress == nil && interface.macAddress.isEmpty
    }

    private func port(_ id: PortID, like saved: SavedPort, for interface: ServerInterface, of server: Server) throws
        -> PortRestoration.Port
    {
        let usual = try NetworkPlan.port(for: interface, of: server, groups: server.securityGroupIDs)
        var port = PortRestoration.Port()
        port.id = id
        port.networkID = interface.networkID
        port.saved = saved
        if usual.$securityGroups.isGiven { port.securityGroups = usual.securityGroups }
        if usual.$portSecurityEnabled.isGiven { port.isSecured = usual.portSecurityEnabled }
        port.macAddress = usual.requestedMAC
        port.address = usual.requestedIPs?.first?.ipAddress
        return port
    }

    /// The same network, or else, except from the trash, the only one of that name that the project has or may share.
    private func counterpart(of network: NetworkID) throws -> NetworkID? {
        let (client, project) = (try self.client, try call.projectID)
        guard try client.find(NetworkView.self, network) == nil else { return network }
        let old = past.ports?.first { $0.networkID == network }
        guard past.trashed == nil, let name = old?.networkName.nonEmpty else {
            return nil
        }
        let named = try client.list(NetworkView.self) { $0.name = name }.filter { $0.projectID == project || $0.shared }
        return named.count == 1 ? named[0].id : nil
    }

    /// Gives each new port the groups of its former one. A port without one gets those that all old ports had. A group
    /// that the project lacks is left out, and no default takes its place.
    ///
    /// - Returns: the names of the groups that it lacks.
    private func secure(
        _ server: inout Server, like former: [Int: ServerDescription.Port], among ports: [ServerDescription.Port]
    ) throws -> [String] {
        let secured = ports.filter(\.isSecured)
        let shared = secured.first?.groups.filter { group in secured.allSatisfy { $0.groups.contains(group) } } ?? []
        var names: Set<String> = []
        var missing: Set<String> = []
        for index in server.interfaces.indices where !server.interfaces[index].isPreexisting {
            if former[index]?.isSecured == false { server.interfaces[index].hasPortSecurity = false }
            var groups: [SecurityGroupView] = []
            for group in former[index]?.groups ?? shared {
                if let found = try counterpart(of: group) { groups.append(found) } else { missing.insert(group.name) }
            }
            server.interfaces[index].securityGroupIDs = Set(groups.map(\.id)).sorted()
            names.formUnion(groups.map(\.name))
        }
        server.securityGroups = names.sorted().map { GroupName(name: $0) }
        return missing.sorted()
    }

    /// An older description has only the groups of all ports together. With several ports or no group, the old
    /// server has to tell.
    private func pastPorts() throws -> [ServerDescription.Port] {
        if let ports = past.ports { return ports }
        let groups = past.securityGroups.map { ServerDescription.Port.Group(id: nil, name: $0) }
        guard past.networks.count > 1 || groups.isEmpty else {
            return past.networks.map { .init(networkID: $0, isSecured: true, groups: groups) }
        }
        let old = try context.read { try Server.find(source.serverID, in: $0) }
        let present = try old.flatMap { try context.describePorts(of: $0, call.id) } ?? []
        return past.networks.map { network in
            let port = present.first { $0.networkID == network }
            return .init(
                networkID: network, isSecured: port?.isSecured ?? true,
                groups: port?.groups.filter { past.securityGroups.contains($0.name) } ?? [])
        }
    }

    /// The same group. At home a namesake is another group, which may admit more; elsewhere the name is all there is.
    private func counterpart(of group: ServerDescription.Port.Group) throws -> SecurityGroupView? {
        let (client, project) = (try self.client, try call.projectID)
        if let id = group.id {
            let same = try client.find(SecurityGroupView.self, id)
            guard same == nil, !isHome else { return same }
        }
        let named = try client.list(SecurityGroupView.self) {
            $0.projectID = project
            $0.name = group.name
        }
        return named.count == 1 ? named[0] : nil
    }
}
