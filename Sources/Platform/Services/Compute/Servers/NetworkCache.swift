import Addressing
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// Copies addresses and security groups from the networking service into the rows of servers, and forgets ports that
/// have been deleted. Showing a server or a short list refreshes them; long lists rely on the agents doing so.
struct NetworkCache {
    static let maxFreshPage = 100
    static let columns = "id, interfaces, addresses, security_groups, updated_at, last_job_id"

    let context: Context

    /// For reads, which show the last known values while the networking service fails.
    @discardableResult
    func tryRefresh(_ servers: [SQLRow]) -> Bool { (try? refresh(servers)) ?? false }

    func refresh(id: ServerID) throws {
        try refresh(context.read { try $0.rows("SELECT \(Self.columns) FROM server WHERE id = ?", [id.sql]) })
    }

    /// Returns whether a server has changed.
    @discardableResult
    func refresh(_ servers: [SQLRow]) throws -> Bool {
        let client = context.networks("")
        guard client.isAvailable else { return false }
        let portIDs = try servers.map { try $0.value("interfaces", as: [ServerInterface].self).compactMap(\.portID) }
        func index<View: NetworkResource>(_ type: View.Type, _ ids: [ResourceID<View.IDKind>]) throws -> [ResourceID<
            View.IDKind
        >: View] {
            Dictionary(try client.list(type, where: \.id, in: ids).map { ($0.id, $0) }) { $1 }
        }
        let ports = try index(PortView.self, portIDs.flatMap { $0 })
        let networks = try index(NetworkView.self, ports.values.map(\.networkID))
        let groups = try index(SecurityGroupView.self, ports.values.flatMap(\.securityGroups))
        let floating = Dictionary(
            grouping: try client.list(FloatingIPView.self, where: \.portID, in: ports.values.map { $0.id }),
            by: \.portID)
        var hasChanged = false
        for (row, ids) in zip(servers, portIDs) {
            // A server that is being built shows the groups that were requested.
            guard !ids.isEmpty || row.text("last_job_id") == nil || row.text("addresses") != "{}" else { continue }
            let own = ids.compactMap { ports[$0] }
            let addresses = Self.addresses(of: own, networks: networks, floating: floating)
            let names = Set(own.flatMap(\.securityGroups).compactMap { groups[$0]?.name })
            let securityGroups = names.sorted().map { GroupName(name: $0) }
            let dropsPorts = own.count < ids.count && row.text("last_job_id") == nil
            guard
                dropsPorts || addresses.stored.text != row.text("addresses")
                    || securityGroups.stored.text != row.text("security_groups")
            else { continue }
            hasChanged = true
            let id: ServerID = try row.value("id")
            try context.write(locking: [.server(id)]) { change in
                guard var server = try Server.find(id, in: change.rows),
                    server.updatedAt == row.integer("updated_at")
                else { return }
                (server.addresses, server.securityGroups) = (addresses, securityGroups)
                if dropsPorts { server.interfaces.removeAll { $0.portID.flatMap(ports.index(forKey:)) == nil } }
                try server.update(in: change.rows)
            }
        }
        return hasChanged
    }

    private static func addresses(
        of ports: [PortView], networks: [NetworkID: NetworkView], floating: [PortID?: [FloatingIPView]]
    ) -> AddressList {
        var list = AddressList()
        for port in ports {
            let name = (networks[port.networkID]?.name).nonEmpty ?? port.networkID.text
            for address in port.observedAddress.map({ [$0] }) ?? port.addresses {
                list.append(ServerAddress(address, kind: .fixed, macAddress: port.macAddress.description), on: name)
            }
            for other in floating[port.id] ?? [] {
                list.append(
                    ServerAddress(other.address.description, kind: .floating, macAddress: port.macAddress.description),
                    on: name)
            }
        }
        return list
    }
}
