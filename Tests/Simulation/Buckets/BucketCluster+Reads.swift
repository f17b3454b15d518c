import Proxy
import Ring
import Storage
import StorageWire

extension BucketCluster {
    /// Runs an operation on a bucket below the APIs.
    func perform<Value>(
        on bucket: String, _ operation: @escaping (ProxyLoop, TableTarget) async throws -> Value
    ) throws -> Value {
        guard let process = serving.first, let proxy = process.proxy else {
            throw Simulation.Failure(description: "no node serves")
        }
        var result: Result<Value, any Error>?
        world.at(world.now, in: process.life, on: process.loop) {
            let table = TableTarget(
                cluster: proxy.cluster, account: Array(BucketOwner.account.utf8), container: Array(bucket.utf8))
            proxy.spawn {
                do { result = .success(try await operation(proxy, table)) } catch { result = .failure(error) }
            }
        }
        while true {
            if let result { return try result.get() }
            try wait(for: "an operation on \(bucket)") { result != nil }
        }
    }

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
