/// How many replicas of one object or listing must agree.
package struct Quorum: Equatable, Sendable {
    package let replicas: Int

    @inlinable
    package init(replicas: Int) { self.replicas = replicas }

    /// Any two groups of this size share a replica.
    @inlinable
    package var majority: Int { replicas / 2 + 1 }

    /// Any group of this size shares a replica with every majority, so it has seen every acknowledged write.
    @inlinable
    package var witnesses: Int { replicas - majority + 1 }

    @inlinable
    package func isMajority(_ count: Int) -> Bool { count >= majority }
}
