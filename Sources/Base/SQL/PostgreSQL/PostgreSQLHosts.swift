import Synchronization

/// The hosts of a connection URI that lists several. The one that answered last is tried first, so that a silent host
/// costs one `connect_timeout` and not one for every connection of the pool.
final class PostgreSQLHosts: Sendable {
    private let endpoints: [(host: String, port: String)]
    private let first = Atomic(0)

    /// - Parameter options: the values that libpq found in the URI, by keyword.
    init(options: [String: String]) {
        func list(_ keyword: String) -> [String] {
            (options[keyword] ?? "").split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
        }
        let (hosts, ports) = (list("host"), list("port"))
        let canReorder = hosts.count > 1 && hosts.count == ports.count && options["hostaddr"] == nil
        endpoints = canReorder ? zip(hosts, ports).map { (host: $0, port: $1) } : []
    }

    /// Connection options that override the order in the URI; none while its first host answers.
    var overrides: [(String, String)] {
        let start = first.load(ordering: .relaxed)
        guard start > 0 else { return [] }
        let order = Array(endpoints[start...] + endpoints[..<start])
        return [("host", order.map(\.host).joined(separator: ",")), ("port", order.map(\.port).joined(separator: ","))]
    }

    func noteConnected(host: String, port: String) {
        let index = endpoints.firstIndex { $0.host == host && ($0.port == port || $0.port.isEmpty) }
        if let index { first.store(index, ordering: .relaxed) }
    }
}
