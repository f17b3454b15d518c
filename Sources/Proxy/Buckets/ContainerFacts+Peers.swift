import S3Protocol

extension ContainerFacts {
    /// The ids of the peers that the rules name.
    package var peerIDs: [String] { (replication?.remoteDestinations ?? []).compactMap { peers[$0] } }

    /// Whether this bucket replicates a key, with its deletes, to the bucket with that id, at a remote that may delete
    /// versions here. A paused rule counts.
    package func sharesDeletes(of key: [UInt8], with peer: String, among remotes: [String: Remote]) -> Bool {
        guard let replication else { return false }
        return replication.remoteDestinations.contains {
            peers[$0] == peer && remotes[$0.remote]?.sharesDeletes == true
                && replication.firstRule(for: key, to: $0)?.copiesMarks == true
        }
    }
}
