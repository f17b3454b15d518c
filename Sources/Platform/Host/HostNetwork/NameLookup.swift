package import Addressing
import PlatformKit

/// What a host's name server does with a guest's query.
package enum NameLookup: Sendable {
    /// Responds with the addresses of a port's name or, for a reverse name, the name of the address.
    case records([String])
    /// The name is in the cloud's own domain, and no port has it.
    case noSuchName
    /// Passes the query to the host's resolvers.
    case forward
    /// Passes it to the name servers of the guest's subnet: to those on its network, or else to those outside.
    case forwardToOwn(onNetwork: [String], outside: [String])
    /// The network is isolated, or is not known.
    case refuse
}

extension NameLookup: Codable {
    private enum Kind: String, Codable { case records, noSuchName, forward, forwardToOwn, refuse }

    private struct Fields: Codable {
        let kind: Kind
        var values: [String] = []
        var outside: [String] = []
    }

    package init(from decoder: any Decoder) throws {
        let fields = try Fields(from: decoder)
        self =
            switch fields.kind {
            case .records: .records(fields.values)
            case .noSuchName: .noSuchName
            case .forward: .forward
            case .forwardToOwn: .forwardToOwn(onNetwork: fields.values, outside: fields.outside)
            case .refuse: .refuse
            }
    }

    package func encode(to encoder: any Encoder) throws {
        let fields =
            switch self {
            case .records(let values): Fields(kind: .records, values: values)
            case .noSuchName: Fields(kind: .noSuchName)
            case .forward: Fields(kind: .forward)
            case .forwardToOwn(let near, let far): Fields(kind: .forwardToOwn, values: near, outside: far)
            case .refuse: Fields(kind: .refuse)
            }
        try fields.encode(to: encoder)
    }
}

/// What happens on one network to a query for a name that no port has.
package struct NamePolicy: StoredValue {
    package struct Subnet: StoredValue {
        let range: IPPrefix
        let servers: [IPAddress]

        package init(_ range: IPPrefix, servers: [IPAddress]) { (self.range, self.servers) = (range, servers) }
    }

    package static let defaultDomain = "openstacklocal."

    private let subnets: [Subnet]
    /// Queries can carry data, so the host's resolvers are only for networks that have a way out anyway.
    private let reachesOutside: Bool

    package init(subnets: [Subnet], reachesOutside: Bool) {
        (self.subnets, self.reachesOutside) = (subnets, reachesOutside)
    }

    package func lookUp(_ name: String, from guest: IPAddress) -> NameLookup {
        guard let subnet = subnets.first(where: { $0.range.contains(guest) }) else { return .refuse }
        let servers = subnet.servers.filter { $0.version == 4 }
        guard servers.isEmpty else {
            // Refusing would make systemd-resolved stay with the next server, which does not know the ports' names.
            let near = servers.filter { server in subnets.contains { $0.range.contains(server) } }
            // A guest that is a name server must not get its own query back.
            guard !near.contains(guest) else { return .refuse }
            let far = reachesOutside ? servers.filter { !near.contains($0) } : []
            return .forwardToOwn(onNetwork: near.map(\.description), outside: far.map(\.description))
        }
        if name.hasSuffix("." + Self.defaultDomain.dropLast()) { return .noSuchName }
        return reachesOutside ? .forward : .refuse
    }
}
