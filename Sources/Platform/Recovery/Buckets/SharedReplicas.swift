import CloudBackups
import JSON
import Proxy
import S3Protocol

/// The buckets at remotes into which several buckets of a lost cloud were replicated, perhaps of different projects.
struct SharedReplicas {
    private let remotes: [String: Remote]
    private var sources: [String: Int] = [:]
    /// The names of the buckets at remotes that this cloud lacks, such as other projects' in a drill.
    private var unplaced: Set<String> = []

    init(_ copy: PartCopy, remotes: [String: Remote]) throws {
        self.remotes = remotes
        try copy.forEach { record in
            let destinations = (try? CatalogEntry(record: record))?.remoteDestinations ?? []
            for address in Set(destinations.map { self.address(of: $0) }) { sources[address, default: 0] += 1 }
            for other in destinations where remotes[other.remote] == nil { unplaced.insert("\(other.bucket)") }
        }
    }

    func contains(_ destination: RemoteDestination) -> Bool {
        sources[address(of: destination), default: 0] > 1
            || remotes[destination.remote] != nil && unplaced.contains("\(destination.bucket)")
    }

    /// Each tenant may have a remote of its own for the same site.
    private func address(of destination: RemoteDestination) -> String {
        "\(remotes[destination.remote]?.url ?? destination.remote)/\(destination.bucket)"
    }
}
