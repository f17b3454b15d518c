import Daemon
import Ring

/// The rings of accounts and containers get as many replicas as the strongest storage policy has (decision 75).
extension ClusterMap {
    /// Every write of an object writes a row to each of them.
    static let maxListingReplicas = 9

    package var listingReplicas: Int { Int(min(builders.account.replicas, builders.container.replicas)) }

    /// The container ring's when the cluster was created. It never has fewer.
    var originalListingReplicas: Double { builders.container.replicas - Double(addedListingReplicas) }

    var listingClass: DeviceClass? { listingsAreOnSSDs ? .ssd : nil }

    /// The number that the listings are on their way to.
    package var plannedListingReplicas: Int {
        guard formats >= .release12, hasRegularListingRings else { return listingReplicas }
        let original = Int(originalListingReplicas)
        let wanted = min(policies.indices.map(replicas(ofPolicy:)).max() ?? 0, Self.maxListingReplicas)
        guard wanted > original else { return original }
        // Three nodes keep a majority of five replicas without one node, but not of four.
        let candidates = [wanted] + (original + 1...(wanted.isMultiple(of: 2) ? wanted + 1 : wanted)).reversed()
        return candidates.first { count in
            [builders.account, builders.container].allSatisfy { $0.isAsAvailable(with: count, asWith: original) }
        } ?? original
    }

    /// Whether an unsettled step has raised the listings' majority. Any rebalance undoes it.
    package var isRaisingListingQuorum: Bool {
        addedListingReplicas > 0 && listingReplicas.isMultiple(of: 2)
            && previous?.container.replicaCount == Double(listingReplicas - 1)
    }

    /// Says so if the listings will stay weaker than a policy, and what would change that.
    package func listingWeakness(ofPolicy index: Int) -> (message: String, fix: String)? {
        let (needed, planned) = (replicas(ofPolicy: index), plannedListingReplicas)
        guard planned < needed else { return nil }
        let message =
            "Its objects survive more lost disks than their listings, which get \(planned) of the \(needed) "
            + "replicas that they need."
        guard hasRegularListingRings, planned < Self.maxListingReplicas else {
            return (message, "They cannot get more. After losing several disks, run `ringfort bucket repair --all`.")
        }
        guard formats >= .release12 else { return (message, "Run `ringfort upgrade finish`.") }
        return (message, "Add \(listingsAreOnSSDs ? "SSDs" : "devices"), spread evenly over the nodes and zones.")
    }

    /// Rings that were built by hand can differ from each other, or have a fraction of a replica.
    private var hasRegularListingRings: Bool {
        [builders.account, builders.container].allSatisfy { $0.replicas == Double(listingReplicas) }
    }

    /// With erasure coding, those of an object's metadata.
    private func replicas(ofPolicy index: Int) -> Int {
        policies[index].erasure?.replicas ?? Int(builders.objects[index].replicas)
    }

    /// Takes the next step towards `plannedListingReplicas`.
    ///
    /// - Parameter hasSettled: whether all nodes have just reported that their data follows the rings.
    /// - Returns: whether the listings' rings are to be rebalanced.
    mutating func stepListings(hasSettled: Bool, objectsMove: Bool, now: Int) throws(RingBuilderError) -> Bool {
        let before = listingReplicas
        if isRaisingListingQuorum { try take(.undo, now: now) }
        let (planned, usable) = (plannedListingReplicas, usableDevices(listingClass).count)
        if usable < listingReplicas, addedListingReplicas > 0, listingsHaveLostDevices {
            // The cluster may not settle again before it gets new devices, so this must be a number that can last.
            let lasting = max(planned, usable.isMultiple(of: 2) ? usable - 1 : usable)
            try take(.drop(listingReplicas - lasting), now: now)
        } else if planned < listingReplicas, hasSettled || previous == nil && usable < listingReplicas {
            try take(.drop(1), now: now)
        } else if planned > listingReplicas, hasSettled, !objectsMove || listingReplicas.isMultiple(of: 2) {
            // Moving objects would prolong the time with an even number.
            try take(.add, now: now)
        }
        // A rebalance refuses too few devices for the original number.
        guard Double(usable) >= originalListingReplicas else { return true }
        return listingReplicas >= before && usable >= listingReplicas || listingsHaveLostDevices
    }

    private var listingsHaveLostDevices: Bool {
        [builders.account, builders.container].contains { builder in
            let parts = builder.partsByDevice
            return builder.removedDevices.contains { parts[$0] > 0 }
        }
    }

    private mutating func take(_ step: ReplicaStep, now: Int) throws(RingBuilderError) {
        let before = listingReplicas
        try step.apply(to: &builders.account, now: now)
        try step.apply(to: &builders.container, now: now)
        addedListingReplicas += listingReplicas - before
    }

    /// Nodes report that they have settled only for a map with previous rings, and the next step waits for that.
    mutating func expectListingStep() {
        guard previous == nil, plannedListingReplicas != listingReplicas else { return }
        builders.forEach { $0.pretendMinPartHoursPassed() }
        previous = rings
    }
}
