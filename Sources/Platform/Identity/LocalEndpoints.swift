import SQL
import Synchronization

/// The URLs of the services that run on this node.
///
/// The endpoint table holds the URLs of one node. Every other node lists its own in their place, so that a client
/// that could sign in is never sent to a node that is down. A URL that an administrator has set is listed as it is.
final class LocalEndpoints: Sendable {
    private let urls = Mutex<[String: String]>([:])

    func set(_ url: String, forService id: String) { urls.withLock { $0[id] = url } }

    /// The URL to list for a row of the endpoint table.
    func url(of endpoint: SQLRow) -> String? {
        let stored = endpoint.text("url")
        guard endpoint.text("region_id") == Catalog.ownRegion, stored == endpoint.text("usual_url") else {
            return stored
        }
        return urls.withLock { $0[endpoint.text("service_id") ?? ""] } ?? stored
    }
}
