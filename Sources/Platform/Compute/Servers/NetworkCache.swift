import JSON
import PlatformClients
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

    func refresh(id: String) throws {
        try refresh(context.read { try $0.rows("SELECT \(Self.columns) FROM server WHERE id = ?", [.text(id)]) })
    }

    /// Returns whether a server has changed.
    @discardableResult
    func refresh(_ servers: [SQLRow]) throws -> Bool {
        let client = context.networks("")
        guard client.isAvailable else { return false }
        let portIDs = try servers.map { try ($0.json("interfaces").array ?? []).compactMap { $0["port_id"]?.string } }
        func index(_ kind: NetworkClient.Kind, _ field: String, _ values: [String]) throws -> [String: [JSONValue]] {
            Dictionary(grouping: try client.list(kind, where: field, in: values)) { $0.field(field) }
        }
        let ports = try index(.port, "id", portIDs.flatMap { $0 }).compactMapValues(\.first)
        let networks = try index(.network, "id", ports.values.map { $0.field("network_id") })
        let groups = try index(.securityGroup, "id", ports.values.flatMap(Self.groupIDs))
        let floating = try index(.floatingip, "port_id", Array(ports.keys))
        var hasChanged = false
        for (row, ids) in zip(servers, portIDs) {
            // A server that is being built shows the groups that were requested.
            guard !ids.isEmpty || row.text("last_job_id") == nil || row.text("addresses") != "{}" else { continue }
            let own = ids.compactMap { ports[$0] }
            let addresses = Self.addresses(of: own, networks: networks, floating: floating)
            let names = Set(own.flatMap(Self.groupIDs).compactMap { groups[$0]?.first?.field("name") })
            let securityGroups = JSONValue.array(names.sorted().map { ["name": $0.stored] })
            let dropsPorts = own.count < ids.count && row.text("last_job_id") == nil
            guard
                dropsPorts || addresses.text != row.text("addresses")
                    || securityGroups.text != row.text("security_groups")
            else { continue }
            hasChanged = true
            try context.write { change in
                guard var server = try Server.find(row.text("id") ?? "", in: change.rows),
                    server.updatedAt == row.integer("updated_at")
                else { return }
                (server.addresses, server.securityGroups) = (addresses, securityGroups)
                if dropsPorts { server.interfaces.removeAll { ports.index(forKey: $0.portID ?? "") == nil } }
                try server.update(in: change.rows)
            }
        }
        return hasChanged
    }

    static func groupIDs(of port: JSONValue) -> [String] { port.items("security_groups").compactMap(\.string) }

    private static func addresses(
        of ports: [JSONValue], networks: [String: [JSONValue]], floating: [String: [JSONValue]]
    ) -> JSONValue {
        var (order, lists) = ([String](), [String: [JSONValue]]())
        for port in ports {
            let id = port.field("network_id")
            let name = (networks[id]?.first?["name"]?.string).nonEmpty ?? id
            let fixed = port.items("fixed_ips").map { ($0.field("ip_address"), "fixed") }
            let others = (floating[port.field("id")] ?? []).map { ($0.field("floating_ip_address"), "floating") }
            for (address, type) in fixed + others {
                if lists[name] == nil { order.append(name) }
                lists[name, default: []].append([
                    "addr": address.stored, "version": .integer(address.contains(":") ? 6 : 4),
                    "OS-EXT-IPS:type": type.stored, "OS-EXT-IPS-MAC:mac_addr": port.field("mac_address").stored,
                ])
            }
        }
        return .object(order.map { JSONMember($0, .array(lists[$0] ?? [])) })
    }
}
