import Daemon
import Ring

/// Takes the rings of objects to their policies' `targetReplicas`, one `ReplicaStep` at a time (decision 94).
package struct ReplicaGrowth {
    private let map: ClusterMap

    /// The numbers of replicas that a policy can have.
    package static let range = 1...16

    package init(_ map: ClusterMap) { self.map = map }

    /// Whether an unsettled step has raised the majority of any ring. Any rebalance undoes it.
    package var isRaisingQuorum: Bool {
        map.listingReplicas.isRaisingQuorum || map.policies.indices.contains { isRaisingQuorum(ofPolicy: $0) }
    }

    /// Whether a ring gets another replica once the cluster has settled.
    var awaitsStep: Bool { map.policies.indices.contains { awaitsStep(ofPolicy: $0) } }

    /// The replicas that hold all of a policy's objects, and how many it is to have; `nil` if it has them all.
    package func progress(ofPolicy index: Int) -> (complete: Int, target: Int)? {
        let complete = min(count(index), previousCount(index) ?? .max)
        guard let target = target(index), complete < target else { return nil }
        return (complete, target)
    }

    /// Whether a policy needs further devices to reach its target.
    package func lacksDevices(forPolicy index: Int) -> Bool {
        target(index).map { $0 > count(index) && !hasRoom(for: $0, inPolicy: index) } ?? false
    }

    /// How many more devices are needed before the replicas of forgotten nodes can be rebuilt.
    package var devicesLacking: Int {
        let (present, rings) = (Set(map.devices.map(\.id)), map.builders)
        let replicated = zip(rings.objects, map.policies).filter { $1.erasure == nil }.map(\.0)
        return ([rings.account, rings.container] + replicated)
            .filter { $0.partsByDevice.enumerated().contains { $1 > 0 && !present.contains($0) } }
            .reduce(0) { max($0, Int($1.replicas.rounded(.up)) - map.usableDevices().count) }
    }

    /// Refuses a target that the policy's ring cannot go to.
    func check(target: Int, ofPolicy index: Int) throws(MapRefusal) {
        let (policy, replicas) = (map.policies[index], map.builders.objects[index].replicas)
        guard policy.erasure == nil else {
            throw MapRefusal("\(policy.name) uses erasure coding, and has no number of replicas")
        }
        guard replicas == replicas.rounded() else {
            throw MapRefusal("\(policy.name) has \(replicas) replicas, and only a whole number can be raised")
        }
        guard target >= count(index), Self.range.contains(target) else {
            throw MapRefusal(
                "\(policy.name) has \(count(index)) replicas, which can be raised to at most "
                    + "\(Self.range.upperBound), but not lowered")
        }
    }

    /// Takes a policy's next step, or undoes its last one.
    ///
    /// - Parameter hasSettled: whether all nodes have just reported that their data follows the rings.
    /// - Returns: whether the ring is to be rebalanced.
    func step(
        _ builder: inout RingBuilder, ofPolicy index: Int, hasSettled: Bool, now: Int
    ) throws(RingBuilderError) -> Bool {
        let undoes = isRaisingQuorum(ofPolicy: index)
        if undoes { try ReplicaStep.undo.apply(to: &builder, now: now) }
        let present = Set(map.devices.map(\.id))
        guard builder.devices.compactMap({ $0?.id }).allSatisfy(present.contains) else { return true }
        guard !undoes else { return false }
        guard awaitsStep(ofPolicy: index) else { return true }
        // Nothing moves meanwhile: the new replica is about to fill the new devices.
        guard hasSettled, map.listingReplicas.count >= map.listingReplicas.planned else { return false }
        try ReplicaStep.add.apply(to: &builder, now: now)
        return true
    }

    private func isRaisingQuorum(ofPolicy index: Int) -> Bool {
        target(index) != nil && count(index).isMultiple(of: 2) && previousCount(index) == count(index) - 1
    }

    private func awaitsStep(ofPolicy index: Int) -> Bool {
        target(index).map { $0 > count(index) && hasRoom(for: count(index) + 1, inPolicy: index) } ?? false
    }

    private func hasRoom(for replicas: Int, inPolicy index: Int) -> Bool {
        let policy = map.policies[index]
        guard let deviceClass = policy.deviceClass else { return map.usableDevices().count >= replicas }
        return map.shortage(of: deviceClass, for: policy, Double(replicas)) == nil
    }

    private func target(_ index: Int) -> Int? {
        map.policies[index].erasure == nil ? map.policies[index].targetReplicas : nil
    }

    private func count(_ index: Int) -> Int { Int(map.builders.objects[index].replicas) }

    private func previousCount(_ index: Int) -> Int? {
        map.previous?.objects.dropFirst(index).first.map { Int($0.replicaCount) }
    }
}
