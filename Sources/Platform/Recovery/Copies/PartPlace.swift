package import VolumeBackups

/// A backup target, as a part that is being copied there sees it.
package struct PartPlace: Sendable {
    /// The target's name in this cloud.
    package let target: String
    /// Has the key, and says how long objects are to be locked.
    package let endpoint: RemoteEndpoint
    /// The id of this cluster.
    package let cloud: String
    /// The lost clouds whose place this one has taken. What only they needed may be deleted.
    package let predecessors: [String]
    /// The same, also while the recovery is unfinished, oldest first. Their objects need not be sent again.
    package var ancestors: [String] = []
    /// Whether a command waits for the copy.
    package var isRequested = false

    package init(target: String, endpoint: RemoteEndpoint, cloud: String, predecessors: [String] = []) {
        self.target = target
        self.endpoint = endpoint
        self.cloud = cloud
        self.predecessors = predecessors
    }

    /// Calls `body` with a part of each copy at the target, of all clouds. Throws if a copy is damaged.
    package func forEachCopy(of part: String, _ body: (PartCopy) throws -> Void) throws {
        let archive = try OffsiteArchive(endpoint)
        var seen: Set<[String]> = []
        for entry in try archive.entries() {
            guard let file = try archive.manifest(of: entry).parts?.first(where: { $0.name == part }),
                file.failure == nil, seen.insert([entry.cloud] + file.chunks).inserted
            else { continue }
            try body(archive.copy(of: file, in: entry))
        }
    }
}
