import Ring
import Storage
import StorageWire

extension BucketCluster {
    /// The requests between nodes for the state and for the rows of the modelled bucket.
    ///
    /// Those to its first primary are left out: other nodes ask it whether it is there, once for all its buckets.
    var bucketReads: (states: Int, listings: Int) {
        let rings = nodes[0].rings
        let hash = rings.hasher.hash(
            account: Array(BucketOwner.account.utf8), container: Array(BucketCall.modelledBucket.utf8))
        let tables = rings.container.primaries(of: hash).deviceIDs.dropFirst().map {
            TableAddress(device: $0, kind: .container, hash: hash)
        }
        return (
            tables.reduce(0) { $0 + network.stateReads[$1, default: 0] },
            tables.reduce(0) { $0 + network.listings[$1, default: 0] }
        )
    }
}
