package import Ring

/// One way to keep objects, with a ring of its own. A container has one from its first day to its last, by index: a removed policy keeps its place.
package struct MapPolicy: Decodable, Equatable, Sendable {
    /// As clients name it, in any case.
    package var name: String
    /// Further names.
    package var aliases: [String]
    /// For containers whose makers name none.
    package var isDefault: Bool
    /// No new container gets it.
    package var isDeprecated: Bool
    /// Whether reads and writes go on where no majority of the replicas can be reached, and may then miss each other. Stays as it was made.
    package let isEventual: Bool
    /// Set if large objects are erasure-coded. The policy's ring then has one replica for each fragment.
    package let erasure: ErasureScheme?
    /// Set if devices compress new bodies. What is stored stays readable when it changes.
    package var compression: Compression?

    /// Set if its ring uses only the devices of this class.
    package var deviceClass: DeviceClass?
    /// Nothing can use it, and its ring has one partition.
    package var isRemoved = false
    /// Set once its replicas have been raised. Its ring follows as devices allow; see `ReplicaGrowth`.
    package var targetReplicas: Int?

    package enum Compression: String, Codable, Sendable {
        case lz4
    }

    package init(
        name: String, aliases: [String] = [], isDefault: Bool = false, isDeprecated: Bool = false,
        isEventual: Bool = false, erasure: ErasureScheme? = nil, compression: Compression? = nil,
        deviceClass: DeviceClass? = nil
    ) {
        self.deviceClass = deviceClass
        self.name = name
        self.aliases = aliases
        self.isDefault = isDefault
        self.isDeprecated = isDeprecated
        self.isEventual = isEventual
        self.erasure = erasure
        self.compression = compression
    }

    /// What each cluster begins with, by the name that OpenStack Swift gives it.
    package static let first = MapPolicy(name: "Policy-0", isDefault: true)

    private static let eventual = "eventual"
    private static let strong = "strong"

    package var names: [String] { [name] + aliases }

    package var json: JSONValue {
        JSONValue(omittingNil: [
            "name": name, "aliases": aliases, "default": isDefault, "deprecated": isDeprecated,
            "consistency": isEventual ? Self.eventual : Self.strong, "erasure": erasure?.description,
            "compression": compression, "class": deviceClass, "removed": isRemoved.ifSet,
            "target_replicas": targetReplicas,
        ])
    }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        let erasure = try object.has("erasure") ? object.parse("erasure") { ErasureScheme($0) } as ErasureScheme : nil
        let allowed = erasure == nil ? [Self.eventual, Self.strong] : [Self.strong]
        let consistency: String = try object["consistency", where: allowed.contains]
        try self.init(
            name: object["name", where: MapNode.isName],
            aliases: object["aliases", where: { $0.allSatisfy(MapNode.isName) }],
            isDefault: object["default", default: false], isDeprecated: object["deprecated", default: false],
            isEventual: consistency == Self.eventual, erasure: erasure, compression: object["compression"],
            deviceClass: object["class"])
        guard aliases.count < ClusterMap.Limit.policies else { throw object.invalid("aliases") }
        isRemoved = try object["removed", default: false]
        targetReplicas = try object["target_replicas", where: { ReplicaGrowth.range.contains($0 ?? 1) }]
    }
}

extension ClusterMap {
    /// Adds a policy with a ring of its own over the devices of its class, or all. Nothing moves: it has no data yet.
    ///
    /// - Parameter replicas: `nil` for as many as the first policy has.
    package mutating func add(_ policy: MapPolicy, replicas: Int?, now: Int) throws(MapRefusal) {
        guard policies.count < Limit.policies else {
            throw MapRefusal("a cluster has at most \(Limit.policies) storage policies")
        }
        let first = builders.objects[0]
        guard policy.erasure == nil || replicas == nil && !policy.isEventual else {
            throw MapRefusal("a policy with erasure coding has strong consistency and no number of replicas")
        }
        let replicas = (policy.erasure?.fragments ?? replicas).map { Double($0) } ?? first.replicas
        try checkClass(of: policy, replicas: replicas)
        if let scheme = policy.erasure { try check(scheme) }
        do {
            var builder = try RingBuilder(
                partPower: min(first.partPower, Self.firstPartPower), replicas: replicas, minPartHours: first.minPartHours)
            try addDevices(to: &builder)
            if policy.deviceClass != nil || policies[0].deviceClass != nil {
                builder = try limiting(builder, to: policy.deviceClass)
            }
            grow(&builder)
            let seed = UInt64(3 + policies.count)
            if let scheme = policy.erasure {
                _ = try rebalance(&builder, for: scheme, now: now, seed: seed)
            } else {
                _ = try builder.rebalance(now: now, seed: seed)
            }
            // There is no data that could be under way.
            builder.pretendMinPartHoursPassed()
            previous?.objects.append(builder.ring())
            builders.objects.append(builder)
        } catch { throw MapRefusal("\(error)") }
        policies.append(policy)
        try admit(policy, at: policies.count - 1)
    }

    /// What a new cluster's rings have.
    package static let firstPartPower = 14

    private func addDevices(to builder: inout RingBuilder) throws(RingBuilderError) {
        for device in devices {
            if let known = builders.objects[0].devices[device.id] { try builder.add(known, id: device.id) }
        }
    }

    private func checkClass(of policy: MapPolicy, replicas: Double) throws(MapRefusal) {
        guard !policy.isRemoved else { throw MapRefusal("\(policy.name) cannot be removed this way") }
        guard let deviceClass = policy.deviceClass else { return }
        if let shortage = shortage(of: deviceClass, for: policy, replicas) { throw MapRefusal("\(policy.name) needs \(shortage)") }
    }

    package func checkRemoval(ofPolicy index: Int) throws(MapRefusal) {
        guard index > 0 else { throw MapRefusal("the first storage policy cannot be removed: deprecate it instead") }
        guard !policies[index].isDefault else {
            throw MapRefusal("\(policies[index].name) is the default: make another one that first")
        }
    }

    mutating func removePolicy(_ name: String, now: Int) throws(MapRefusal) {
        guard let index = policies.firstIndex(where: { $0.answers(to: name) }) else {
            throw MapRefusal("there is no storage policy \(name)")
        }
        try checkRemoval(ofPolicy: index)
        do throws(RingBuilderError) {
            var builder = try RingBuilder(partPower: 0, replicas: 1, minPartHours: 0)
            builder.advanceVersion(past: builders.objects[index].version)
            try addDevices(to: &builder)
            try builder.rebalance(now: now)
            builder.pretendMinPartHoursPassed()
            builders.objects[index] = builder
            previous?.objects[index] = builder.ring()
        } catch { throw MapRefusal("\(error)") }
        // Its class stays, so that the policy for guests' disks is not added again.
        policies[index] = MapPolicy(name: "removed", isDeprecated: true, deviceClass: policies[index].deviceClass)
        policies[index].isRemoved = true
    }

    /// Gives a policy other names, makes it the default, or closes it for new containers.
    ///
    /// - Returns: whether its class has changed.
    mutating func changePolicy(_ name: String, to policy: MapPolicy) throws(MapRefusal) -> Bool {
        guard let index = policies.firstIndex(where: { $0.answers(to: name) }) else {
            let known = policies.filter { !$0.isRemoved }.map(\.name).joined(separator: ", ")
            throw MapRefusal("there is no storage policy \(name); there are \(known)")
        }
        guard policy.isDefault || !policies[index].isDefault else {
            throw MapRefusal("\(policies[index].name) is the default: make another one that instead")
        }
        try policies[index].requireSameKind(as: policy)
        if let target = policy.targetReplicas, target != policies[index].targetReplicas {
            try ReplicaGrowth(self).check(target: target, ofPolicy: index)
        }
        let movesData = policy.deviceClass != policies[index].deviceClass
        if movesData || policy.isRemoved {
            try checkClass(of: policy, replicas: builders.objects[index].replicas)
            do { builders.objects[index] = try limiting(builders.objects[index], to: policy.deviceClass) } catch {
                throw MapRefusal("\(error)")
            }
        }
        policies[index] = policy
        try admit(policy, at: index)
        return movesData
    }

    /// There is one default, open for new containers, and each name means one policy.
    private mutating func admit(_ policy: MapPolicy, at index: Int) throws(MapRefusal) {
        guard !policy.isDefault || !policy.isDeprecated else {
            throw MapRefusal("\(policy.name) can't be both the default and closed for new containers")
        }
        for (other, known) in policies.enumerated() where other != index {
            guard let taken = policy.names.first(where: { known.answers(to: $0) }) else { continue }
            throw MapRefusal("the storage policy \(known.name) is called \(taken) already")
        }
        // It would look like the first one.
        for name in policy.names where index > 0 && name.lowercased() == MapPolicy.first.name.lowercased() {
            throw MapRefusal("\(name) is the name of the first storage policy")
        }
        guard policy.isDefault else { return }
        for other in policies.indices { policies[other].isDefault = other == index }
    }
}

extension MapPolicy {
    fileprivate func requireSameKind(as other: MapPolicy) throws(MapRefusal) {
        guard other.isEventual == isEventual else {
            throw MapRefusal("\(name) keeps its consistency: its data would not be what readers expect")
        }
        guard other.erasure == erasure else { throw MapRefusal("the erasure coding of \(name) cannot be changed") }
    }

    /// Whether it is called this, in any case.
    package func answers(to name: String) -> Bool { !isRemoved && names.contains { $0.lowercased() == name.lowercased() } }
}
