import ClusterMap
import Diagnostics
import ErasureCoding
import LocalNode
import Monitoring
import Proxy
import Ring
import StorageWire

/// Finds converted buckets whose storage policy has since been raised above that of their records.
enum ConvertedBuckets {
    static func findings(map: ClusterMap, client: ClusterClient, nodes: [NodeView]) throws -> [Finding] {
        let replicas = zip(map.policies, map.rings.objects).map { $0.erasure?.replicas ?? Int($1.replicaCount) }
        guard Set(replicas).count > 1 else { return [] }
        let (heads, isComplete) = try BucketSearch(map: map, client: client).find(on: nodes) { head in
            let (records, bodies) = (Int(head.policy), Int(head.bodyPolicy))
            // The worker reports a conversion that has not ended.
            return max(records, bodies) < replicas.count && replicas[records] < replicas[bodies]
                && ConversionProgress(of: head) == nil
        }
        let groups = Dictionary(grouping: heads, by: \.policy).sorted { $0.key < $1.key }
        let findings = groups.map { index, heads -> Finding in
            let policy = map.policies[Int(index)]
            let needed = heads.reduce(0) { max($0, replicas[Int($1.bodyPolicy)]) }
            let fix =
                policy.erasure == nil
                ? "Run `ringfort policy set \(policy.name) --replicas \(needed)` and `ringfort rebalance wait`."
                : "An erasure code cannot be raised, so copy the objects to a new bucket."
            return .problem(
                "records-below-policy",
                "Converted buckets survive fewer lost disks than their storage policy does, because their records "
                    + "have \(replicas[Int(index)]) replica(s) in \(policy.name): "
                    + "\(Finding.list(heads.map(BucketSearch.path).sorted())).",
                fix: fix
            ).about([policy.name])
        }
        guard !isComplete else { return findings }
        let skipped = HealthCheck.Skipped(because: "not all buckets could be read in time")
        return findings + [HealthCheck.finding(for: skipped, of: "converted-buckets")]
    }
}
