import ClusterMap
import Daemon
import LocalNode
import PlatformKit

/// The node beside which a recovery runs.
struct RunningNode: Sendable {
    let directory: ClusterDirectory

    /// Asks it as any command does.
    func ask<Result>(_ body: (ClusterClient) throws -> Result) throws -> Result {
        let node = try NodeFile.read(from: directory)
        let cluster = ClusterClient(client: try NodeClient(of: directory), node: node)
        defer { cluster.client.close() }
        return try body(cluster)
    }

    /// From its file, so that the node itself can read it too.
    func map() throws -> ClusterMap {
        guard let map = try directory.storedMap() else { throw CommandError("\(directory.path) has no cluster map") }
        return map
    }
}

extension Recovery {
    /// The plan's reason for leaving out what would contact the outside.
    static let notInADrill = "a drill does not switch it on"

    /// With this cloud's ids in place of the lost one's.
    func renamingIDs(in text: String) -> String { renamed.reduce(text) { $0.replacing($1.key, with: $1.value) } }
}
