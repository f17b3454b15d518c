package import Ring

/// What one change of the map does to the number of replicas of a ring. See Documentation/design/consistency.md.
///
/// Every majority of n replicas meets every majority of n + 1, but not of n + 2. So the cluster settles between steps.
package enum ReplicaStep: Equatable, Sendable {
    /// The rebalance that follows gives each partition one more device, and moves nothing else.
    case add
    /// Takes back an `add` that has not settled. Every write since is also on a majority of the earlier replicas.
    case undo
    /// More than one only if devices are lost. The remaining replicas are then out of sync until they have compared.
    case drop(Int)

    package func apply(to builder: inout RingBuilder, now: Int) throws(RingBuilderError) {
        switch self {
        case .add: try builder.setReplicas(builder.replicas + 1)
        case .undo: try builder.dropReplica(last: true, now: now)
        case .drop(let count): for _ in 0..<count { try builder.dropReplica(last: false, now: now) }
        }
    }
}
