import Synchronization

/// The hosts of a connection URI that lists several. The one that answered last is tried first, so that a silent host
/// costs one `connect_timeout` and not one for every connection of the process.
final class PostgreSQLHosts: Sendable {
    private typealias Endpoint = (host: String, port: String)

    private static let byURI = Mutex<[String: PostgreSQLHosts]>([:])

    /// In the order in which they are tried.
    private let endpoints: Mutex<[Endpoint]>

    /// - Parameter options: the values that libpq found in the URI, by keyword.
    init(options: [String: String]) {
        func list(_ keyword: String) -> [String] {
            (options[keyword] ?? "").split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
        }
        let (hosts, ports) = (list("host"), list("port"))
        let canReorder = hosts.count == ports.count && !hosts.contains("") && options["hostaddr"] == nil
        endpoints = Mutex(canReorder ? zip(hosts, ports).map { (host: $0, port: $1) } : [])
    }

    /// The one that all users of a URI share. A process knows only a few URIs.
    static func shared(for uri: String, options: [String: String]) -> PostgreSQLHosts {
        byURI.withLock { known in
            let hosts = known[uri] ?? PostgreSQLHosts(options: options)
            known[uri] = hosts
            return hosts
        }
    }

    /// Connection options that override the hosts in the URI.
    var overrides: [(String, String)] {
        let order = endpoints.withLock { $0 }
        guard !order.isEmpty else { return [] }
        return [("host", order.map(\.host).joined(separator: ",")), ("port", order.map(\.port).joined(separator: ","))]
    }

    func noteConnected(host: String, port: String) {
        endpoints.withLock { order in
            guard let index = order.firstIndex(where: { $0.host == host && ($0.port == port || $0.port.isEmpty) })
            else { return }
            order = Array(order[index...] + order[..<index])
        }
    }

    func adopt(_ other: PostgreSQLHosts) {
        let order = other.endpoints.withLock { $0 }
        endpoints.withLock { $0 = order }
    }
}

extension Database {
    /// From now on, new connections of this process to `address` go to the hosts that `other` lists.
    package static func redirect(_ address: String, toHostsOf other: String) throws {
        guard let old = try PostgreSQLAddress(address), let new = try PostgreSQLAddress(other) else { return }
        old.hosts.adopt(PostgreSQLHosts(options: try PostgreSQLAddress.check(new.uri)))
    }

    /// Drops a service's schema on a PostgreSQL server with all that is in it.
    package static func dropTables(at address: String) throws {
        guard let address = try PostgreSQLAddress(address) else { return }
        try PostgreSQLServer.open(address).runScript("DROP SCHEMA IF EXISTS \"\(address.schema)\" CASCADE")
    }
}
