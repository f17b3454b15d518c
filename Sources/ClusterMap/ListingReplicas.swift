import Daemon
import Ring

/// The rings of accounts and containers get as many replicas as the strongest storage policy has.
/// See Documentation/design/consistency.md.
package struct ListingReplicas {
    fileprivate var map: ClusterMap

    /// Every write of an object writes a row to each of them.
    package static let maximum = 9

    package var count: Int { Int(min(map.builders.account.replicas, map.builders.container.replicas)) }

    /// The container ring's when the cluster was created. It never has fewer.
    var original: Double { map.builders.container.replicas - Double(map.addedListingReplicas) }

    var deviceClass: DeviceClass? { map.listingsAreOnSSDs ? .ssd : nil }

    /// The number that the listings are on their way to.
    package var planned: Int {
        guard hasRegularRings else { return count }
        let original = Int(self.original)
        let targets = map.policies.compactMap(\.targetReplicas)
        let wanted = min((map.policies.indices.map(replicas(ofPolicy:)) + targets).max() ?? 0, Self.maximum)
        guard wanted > original else { return original }
        // Three nodes keep a majority of five replicas without one node, but not of four.
        let candidates = [wanted] + (original + 1...(wanted.isMultiple(of: 2) ? wanted + 1 : wanted)).reversed()
        return candidates.first { candidate in
            [map.builders.account, map.builders.container].allSatisfy {
                $0.isAsAvailable(with: candidate, asWith: original)
            }
        } ?? max(original, min(raisedFloor, map.usableDevices(deviceClass).count, 2))
    }

    /// Raising the first policy raises the whole store. Listings then get a second replica even where they cannot get a
    /// third, and leave SSDs that are too few.
    private var raisedFloor: Int { min(map.policies[0].targetReplicas ?? 0, Self.maximum) }

    /// Whether an unsettled step has raised the listings' majority. Any rebalance undoes it.
    package var isRaisingQuorum: Bool {
        map.addedListingReplicas > 0 && count.isMultiple(of: 2)
            && map.previous?.container.replicaCount == Double(count - 1)
    }

    /// Says so if the listings will stay weaker than a policy, and what would change that.
    package func weakness(ofPolicy index: Int) -> (message: String, fix: String)? {
        let (needed, planned) = (replicas(ofPolicy: index), self.planned)
        guard planned < needed else { return nil }
        let message =
            "Its objects survive more lost disks than their listings, which get \(planned) of the \(needed) "
            + "replicas that they need."
        guard hasRegularRings, planned < Self.maximum else {
            return (message, "They cannot get more. After losing several disks, run `ringfort bucket repair --all`.")
        }
        return (message, "Add \(map.listingsAreOnSSDs ? "SSDs" : "devices"), spread evenly over the nodes and zones.")
    }

    /// Rings that were built by hand can differ from each other, or have a fraction of a replica.
    private var hasRegularRings: Bool {
        [map.builders.account, map.builders.container].allSatisfy { $0.replicas == Double(count) }
    }

    /// With erasure coding, those of an object's metadata.
    private func replicas(ofPolicy index: Int) -> Int {
        map.policies[index].erasure?.replicas ?? Int(map.builders.objects[index].replicas)
    }

    /// Takes the next step towards `planned`.
    ///
    /// - Parameter hasSettled: whether all nodes have just reported that their data follows the rings.
    /// - Returns: whether the listings' rings are to be rebalanced.
    mutating func step(hasSettled: Bool, objectsMove: Bool, now: Int) throws(RingBuilderError) -> Bool {
        let (present, hasEnough) = (
            Set(map.devices.map(\.id)), Double(map.usableDevices(deviceClass).count) >= original
        )
        guard try map.builders.account.removeDevices(except: present, ifEnough: hasEnough),
            try map.builders.container.removeDevices(except: present, ifEnough: hasEnough)
        else { return false }
        let before = count
        if isRaisingQuorum { try take(.undo, now: now) }
        let (planned, usable) = (self.planned, map.usableDevices(deviceClass).count)
        if usable < count, map.addedListingReplicas > 0, hasLostDevices {
            // The cluster may not settle again before it gets new devices, so this must be a number that can last.
            let lasting = max(planned, usable.isMultiple(of: 2) ? usable - 1 : usable)
            try take(.drop(count - lasting), now: now)
        } else if planned < count, hasSettled || map.previous == nil && usable < count {
            try take(.drop(1), now: now)
        } else if planned > count, hasSettled, !objectsMove || count.isMultiple(of: 2) {
            // Moving objects would prolong the time with an even number.
            try take(.add, now: now)
        }
        // A rebalance refuses too few devices for the original number.
        guard Double(usable) >= original else { return true }
        // With fewer than three replicas, a listing is unavailable while one moves. The next step fills new devices.
        let awaitsStep = count == before && count < min(planned, 3)
        return count >= before && usable >= count && !awaitsStep || hasLostDevices
    }

    private var hasLostDevices: Bool {
        [map.builders.account, map.builders.container].contains { builder in
            let parts = builder.partsByDevice
            return builder.removedDevices.contains { parts[$0] > 0 }
        }
    }

    private mutating func take(_ step: ReplicaStep, now: Int) throws(RingBuilderError) {
        let before = count
        try step.apply(to: &map.builders.account, now: now)
        try step.apply(to: &map.builders.container, now: now)
        map.addedListingReplicas += count - before
    }

    /// Nodes report that they have settled only for a map with previous rings, and any ring's next step waits for that.
    mutating func expectStep() {
        guard map.previous == nil, planned != count || ReplicaGrowth(map).awaitsStep else { return }
        map.builders.forEach { $0.pretendMinPartHoursPassed() }
        map.previous = map.rings
    }

    /// Gives hard disks no weight while there are enough SSDs.
    mutating func applyClass() throws(RingBuilderError) {
        let wasLimited = map.listingsAreOnSSDs
        map.listingsAreOnSSDs = hasEnoughSSDs
        guard wasLimited || map.listingsAreOnSSDs else { return }
        map.builders.account = try map.limiting(map.builders.account, to: deviceClass)
        map.builders.container = try map.limiting(map.builders.container, to: deviceClass)
    }

    /// Whether there are hard disks, and SSDs that keep the replicas of a listing as far apart as all devices do.
    private var hasEnoughSSDs: Bool {
        let (all, fast) = (map.usableDevices(), map.usableDevices(.ssd))
        // Listings give up no replica to move to SSDs, and do not leave them to keep an added one.
        let dispensable = map.listingsAreOnSSDs ? map.addedListingReplicas : 0
        let present = Int(max(map.builders.account.replicas, map.builders.container.replicas).rounded(.up))
        let replicas = max(present - dispensable, raisedFloor)
        guard fast.count >= replicas, all.contains(where: { $0.deviceClass == .hdd }) else { return false }
        func domains(_ devices: [MapDevice]) -> [Int] {
            let ids = Set(devices.map(\.node))
            let holders = map.nodes.filter { ids.contains($0.id) }
            return [Set(holders.map(\.region)).count, Set(holders.map { [$0.region, $0.zone] }).count, holders.count]
                .map { min($0, replicas) }
        }
        return domains(fast) == domains(all)
    }

    /// What the stored map says about the listings.
    var json: JSONValue {
        let added = map.addedListingReplicas
        return JSONValue(omittingNil: [
            "listings_on_ssds": map.listingsAreOnSSDs.ifSet, "added_listing_replicas": added > 0 ? added : nil,
        ])
    }

    /// Reads the members of `json`.
    mutating func read(_ object: JSONObject) throws {
        let added = try object["added_listing_replicas", default: 0]
        guard added >= 0, added < count else { throw object.invalid("added_listing_replicas") }
        map.addedListingReplicas = added
        map.listingsAreOnSSDs = try object["listings_on_ssds", default: false]
    }
}

extension ClusterMap {
    package var listingReplicas: ListingReplicas {
        get { ListingReplicas(map: self) }
        set { self = newValue.map }
    }
}
