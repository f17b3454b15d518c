import Daemon
package import Ring

extension ClusterMap {
    /// The map after a change.
    ///
    /// - Parameters:
    ///   - id: of the change; if the map has it already, nothing changes.
    ///   - now: seconds since 1970.
    /// - Throws: `MapRefusal` with what is wrong and what to do.
    package func applying(_ change: MapChange, id: String, now: Int) throws(MapRefusal) -> ChangedMap {
        if recentChanges.contains(id) { return .unmoved(self) }
        var next = self
        // Nodes of 1.0 take a map without a level for an older one.
        next.finishedFormats = formats
        let mustRebalance = try next.make(change, now: now)
        next.version += 1
        next.usedTokens.removeAll { $0.expiry < now - Limit.usedTokenGrace }
        next.recentChanges = Array((recentChanges + [id]).suffix(Limit.recentChanges))
        if !mustRebalance { next.listingReplicas.expectStep() }
        guard mustRebalance else { return .unmoved(next) }
        let now = next.previous == nil ? now : next.builders.restingTime ?? now
        try next.applyClasses(now: now)
        let resting = next.builders.map { next.previous != nil ? $0.restingPartitions(now: now) : 0 }
        try next.checkErasureCoding(before: self)
        let moved: PerRing<Int>
        // Devices recognize an undone step by the rings before it.
        let undoesStep = ReplicaGrowth(next).isRaisingQuorum
        do { moved = try next.rebalance(now: now, hasSettled: change == .settle(version: version)) } catch { throw MapRefusal(rebalancing: error) }
        // While partitions rest, each has moved once at most since the previous rings, which still tell where its data was.
        let mayForget = !undoesStep && resting.all.allSatisfy { $0 == 0 }
        let hasNewShape = zip(builders.all, next.builders.all).contains { ($0.partPower, $0.replicas) != ($1.partPower, $1.replicas) }
        if mayForget, hasNewShape || moved.all.contains(where: { $0 > 0 }) {
            var old = rings
            // A policy that came with this change has no data anywhere else.
            old.objects += next.builders.objects.dropFirst(old.objects.count).map { $0.ring() }
            next.previous = old
        }
        next.listingReplicas.expectStep()
        return ChangedMap(map: next, moved: moved, resting: resting)
    }

    /// - Returns: whether partitions should move.
    private mutating func make(_ change: MapChange, now: Int) throws(MapRefusal) -> Bool {
        switch change {
        case .addNode(let node, let devices, let token): return try add(node, devices, token, now: now)
        case .moveNode(let id, let host, let storagePort, let apiPort):
            try move(id, host, storagePort, apiPort)
            return false
        case .drainNode(let name):
            let index = try indexOfNode(named: name)
            nodes[index].state = .draining
            for device in devices(of: nodes[index].id) { try drain(device.id) }
        case .removeNode(let name, let force):
            try removeNode(name, force: force)
        case .forgetNodes(let names):
            // Devices can be added only after this change, so the rings name the lost ones until there are enough.
            let rings = builders
            for name in names { try removeNode(name, force: true) }
            builders = rings
            version += Self.versionsGivenUp
        case .addDevice(let name, let device):
            let node = nodes[try indexOfNode(named: name)]
            guard node.role.hasDevices else { throw MapRefusal("\(name) is a proxy: proxies have no devices") }
            try add(device, to: node)
        case .drainDevice(let id): try drain(id)
        case .removeDevice(let id, let force): try remove(id, force: force)
        case .replaceDevice(let id, let path):
            let index = try indexOfDevice(id)
            try devices.replaceDisk(at: index, with: path, in: version + 1)
            return false
        case .moveDevices(let moves):
            try devices.move(moves)
            return false
        case .setWeight(let id, let weight):
            let index = try indexOfDevice(id)
            devices[index].state = .active
            devices[index].weight = weight
            try setWeight(weight, of: id)
        case .rebalance(let settled): if settled { previous = nil }
        case .settle(let version):
            guard version == self.version else { throw .ringsChanged }
            previous = nil
        case .settleWithout(let devices, let version):
            self = try PartialSettling(self, without: devices).settled(at: version)
        case .encryptLinks(let isOn):
            encryptsLinks = isOn
            return false
        case .addPolicy(let policy, let replicas):
            try add(policy, replicas: replicas, now: now)
            return false
        case .changePolicy(let name, let policy): return try changePolicy(name, to: policy)
        case .removePolicy(let name):
            try removePolicy(name, now: now)
            return false
        case .setClass(let id, let deviceClass):
            devices[try indexOfDevice(id)].disk.deviceClass = deviceClass
        case .describeNode(let id, let wireVersion, let classes):
            nodes[try indexOfNode(named: id)].wireVersion = wireVersion
            for index in devices.indices where devices[index].node == id && devices[index].deviceClass == nil {
                devices[index].disk.deviceClass = classes[devices[index].id]
            }
            return hasMixedClasses
        case .finishUpgrade(let level, let checked):
            try finishUpgrade(to: level, checked: checked)
            return false
        case .setCloudDatabase(let node, let database, let force):
            try setCloudDatabase(database, of: node, force: force)
            return false
        case .setControlPlane(let node, let joins):
            try setControlPlane(joins, of: node)
            return false
        case .moveControlRole(let from, let to):
            try moveControlRole(from: from, to: to)
            return false
        case .setMaintenance(let name, let isOn):
            try setMaintenance(isOn, of: name)
            return false
        case .changeSettings(let changed):
            settings.merge(changed) { $1 }
            settings = settings.filter { !$0.value.isEmpty }
            guard settings.stored.encoded.count <= Limit.settings else {
                throw MapRefusal("the settings of a cluster have at most \(Limit.settings) bytes")
            }
            return false
        }
        return true
    }

    // MARK: Nodes

    private mutating func add(
        _ node: MapNode, _ new: [NewDevice], _ token: UsedToken, now: Int
    ) throws(MapRefusal) -> Bool {
        guard token.expiry >= now else { throw MapRefusal("the token has expired: make another") }
        if let used = usedTokens.first(where: { $0.id == token.id }), used.node != node.id {
            throw MapRefusal("the token has been used by another node: make another")
        }
        guard self.node(node.id) == nil else { throw MapRefusal("node \(node.name) is in the cluster already") }
        if let same = nodes.first(where: { $0.name == node.name }) {
            throw MapRefusal("there is a node \(same.name) already: join with another --name")
        }
        if let same = nodes.first(where: { $0.host == node.host && $0.storagePort == node.storagePort }) {
            throw MapRefusal("node \(same.name) is at \(node.host):\(node.storagePort) already")
        }
        guard nodes.count < Limit.nodes else { throw MapRefusal("a cluster has at most \(Limit.nodes) nodes") }
        guard usedTokens.count < Limit.usedTokens else {
            throw MapRefusal("\(Limit.usedTokens) tokens were used lately: wait until a day after some have expired")
        }
        try checkFormats(of: node)
        if nodes.count == 1 { try gather(nodes[0]) }
        var node = node
        node.joinsWith = nil
        // A node that does not say where it is, is somewhere else than the others.
        if node.zone == 0 { node.zone = (nodes.filter { $0.region == node.region }.map(\.zone).max() ?? 0) + 1 }
        let numbers = Set(nodes.map(\.number))
        node.number = (0...).first { !numbers.contains($0) } ?? 0
        nodes.append(node)
        usedTokens.append(token)
        for device in new { try add(device, to: node) }
        return !new.isEmpty
    }

    /// The devices of a lone node are zones of their own; with others about, the node is one zone.
    private mutating func gather(_ node: MapNode) throws(MapRefusal) {
        for device in devices(of: node.id) { try place(device.id, node) }
    }

    private mutating func move(
        _ id: String, _ host: String, _ storagePort: Int, _ apiPort: Int
    ) throws(MapRefusal) {
        guard let index = nodes.firstIndex(where: { $0.id == id }) else {
            throw MapRefusal("this node is not in the cluster any more")
        }
        if let same = nodes.first(where: { $0.id != id && $0.host == host && $0.storagePort == storagePort }) {
            throw MapRefusal("node \(same.name) is at \(host):\(storagePort) already")
        }
        nodes[index].host = host
        nodes[index].storagePort = storagePort
        nodes[index].apiPort = apiPort
        let node = nodes[index]
        let moved = devices(of: id)
        try changeBuilders { builder throws(RingBuilderError) in
            for device in moved {
                guard let known = builder.devices[device.id] else { continue }
                try builder.place(
                    device.id, region: known.region, zone: known.zone, ip: node.host, port: node.storagePort)
            }
        }
    }

    private mutating func removeNode(_ name: String, force: Bool) throws(MapRefusal) {
        let node = nodes[try indexOfNode(named: name)]
        guard nodes.count > 1 else { throw MapRefusal("\(name) is the only node of the cluster") }
        for device in devices(of: node.id) { try remove(device.id, force: force) }
        nodes.removeAll { $0.id == node.id }
    }

    private func indexOfNode(named name: String) throws(MapRefusal) -> Int {
        guard let index = nodes.firstIndex(where: { $0.name == name || $0.id == name }) else {
            throw MapRefusal("there is no node \(name); there are \(nodes.map(\.name).joined(separator: ", "))")
        }
        return index
    }

    // MARK: Devices

    /// What each device of a new machine weighs when nobody says: all together they get as much as the other machines have on average.
    package func usualWeight(ofNewDevices count: Int) -> Double {
        let byNode = Dictionary(grouping: usableDevices(), by: \.node)
        let others = nodes.compactMap { byNode[$0.id]?.reduce(0) { $0 + $1.weight } }
        guard !others.isEmpty, count > 0 else { return Self.firstWeight }
        return others.reduce(0, +) / Double(others.count * count)
    }

    /// The same of a further device: as much as those have that are there, or as those of other machines, whichever is less. A machine that has joined with its only disk has
    /// all of its weight on that.
    package func usualWeight(on node: String) -> Double {
        func average(_ devices: [MapDevice]) -> Double? {
            let weights = devices.filter { $0.state == .active && $0.weight > 0 }.map(\.weight)
            return weights.isEmpty ? nil : weights.reduce(0, +) / Double(weights.count)
        }
        let (own, others) = (devices(of: node), devices.filter { $0.node != node })
        return [average(own), average(others)].compactMap { $0 }.min() ?? Self.firstWeight
    }

    private static let firstWeight = 100.0

    private mutating func add(_ device: NewDevice, to node: MapNode) throws(MapRefusal) {
        try devices(of: node.id).checkUnused(device, on: node)
        guard nextDevice < Limit.devices else { throw MapRefusal("all \(Limit.devices) device ids have been used") }
        let id = nextDevice
        nextDevice += 1
        devices.append(
            MapDevice(id: id, node: node.id, name: device.name, path: device.path, weight: device.weight))
        devices[devices.count - 1].disk = device.disk
        try changeBuilders { builder throws(RingBuilderError) in
            try builder.add(
                RingDevice(
                    region: node.region, zone: node.zone, ip: node.host, port: node.storagePort, device: device.name,
                    weight: device.weight), id: id)
        }
    }

    private mutating func drain(_ id: Int) throws(MapRefusal) {
        devices[try indexOfDevice(id)].state = .draining
        try setWeight(0, of: id)
    }

    private mutating func remove(_ id: Int, force: Bool) throws(MapRefusal) {
        let index = try indexOfDevice(id)
        let held = builders.all.reduce(0) { $0 + ($1.partsByDevice.indices.contains(id) ? $1.partsByDevice[id] : 0) }
        guard force || held == 0 else {
            throw MapRefusal(
                "device \(id) (\(devices[index].name)) still has \(held) replicas of partitions: drain it first, or use "
                    + "--force if it is lost")
        }
        devices.remove(at: index)
        // Rings that may be left with too few devices let go of it when they are rebalanced.
        let wide = policies.indices.filter(isWide).map { ($0, builders.objects[$0]) }
        try changeBuilders { builder throws(RingBuilderError) in try builder.remove(id) }
        for (index, builder) in wide { builders.objects[index] = builder }
    }

    /// Whether a policy needs more devices than the listings do. That must not keep a lost device in the cluster.
    private func isWide(_ policy: Int) -> Bool {
        policies[policy].erasure != nil || builders.objects[policy].replicas > listingReplicas.original
    }

    private mutating func setWeight(_ weight: Double, of id: Int) throws(MapRefusal) {
        try changeBuilders { builder throws(RingBuilderError) in try builder.setWeight(weight, of: id) }
    }

    private mutating func place(_ id: Int, _ node: MapNode) throws(MapRefusal) {
        try changeBuilders { builder throws(RingBuilderError) in
            try builder.place(id, region: node.region, zone: node.zone, ip: node.host, port: node.storagePort)
        }
    }

    private func indexOfDevice(_ id: Int) throws(MapRefusal) -> Int {
        guard let index = devices.firstIndex(where: { $0.id == id }) else {
            throw MapRefusal("there is no device \(id): `ringfort device list` shows them")
        }
        return index
    }

    // MARK: Rings

    private mutating func changeBuilders(
        _ body: (inout RingBuilder) throws(RingBuilderError) -> Void
    ) throws(MapRefusal) {
        var changed = builders
        do throws(RingBuilderError) { try changed.forEach(body) } catch { throw MapRefusal("\(error)") }
        builders = changed
    }

    /// Lets one replica of a partition move (those of removed devices all at once).
    ///
    /// Data of earlier changes may still be where the previous rings say: partitions that those have moved rest (`restingTime`), or a
    /// majority of their replicas could be empty. When nothing is under way, every partition may move.
    private mutating func rebalance(now: Int, hasSettled: Bool = false) throws(RingBuilderError) -> PerRing<Int> {
        let isSettled = previous == nil
        let map = self
        let present = Set(devices.map(\.id))
        func rebalance(
            _ builder: inout RingBuilder, _ deviceClass: DeviceClass?, seed: UInt64, keepsApart: Bool = false
        ) throws(RingBuilderError) -> Int {
            if isSettled { builder.pretendMinPartHoursPassed() }
            let usable = map.usableDevices(deviceClass)
            guard try builder.removeDevices(except: present, ifEnough: Double(usable.count) >= builder.replicas) else { return 0 }
            let machines = Set(usable.map(\.node)).count
            // With a machine for each replica any of them may fail, whatever they weigh.
            if Double(machines) >= builder.replicas || keepsApart && machines > 1 { try builder.keepReplicasApart() }
            return try builder.rebalance(now: now, seed: seed).movedParts
        }
        var objects: [Int] = []
        for index in builders.objects.indices {
            var builder = builders.objects[index]
            if !policies[index].isRemoved { grow(&builder) }
            if let scheme = policies[index].erasure {
                if isSettled { builder.pretendMinPartHoursPassed() }
                objects.append(try self.rebalance(&builder, for: scheme, now: now, seed: UInt64(3 + index)))
            } else if try ReplicaGrowth(map).step(&builder, ofPolicy: index, hasSettled: hasSettled, now: now) {
                objects.append(try rebalance(&builder, effectiveClass(ofPolicy: index), seed: UInt64(3 + index)))
            } else {
                objects.append(0)
            }
            builders.objects[index] = builder
        }
        guard try listingReplicas.step(hasSettled: hasSettled, objectsMove: objects.contains { $0 > 0 }, now: now)
        else { return PerRing(account: 0, container: 0, objects: objects) }
        map.grow(&builders.account)
        map.grow(&builders.container)
        let keepsApart = addedListingReplicas > 0
        let account = try rebalance(&builders.account, map.listingReplicas.deviceClass, seed: 1, keepsApart: keepsApart)
        let container = try rebalance(&builders.container, map.listingReplicas.deviceClass, seed: 2, keepsApart: keepsApart)
        return PerRing(account: account, container: container, objects: objects)
    }
}

extension ClusterMap {
    /// The first map of a cluster: one node that has all devices of the rings.
    ///
    /// - Parameter policies: names of its storage policies, the default first; without any it has `MapPolicy.first`.
    /// - Throws: `MapRefusal` when the rings do not agree on their devices.
    package static func first(
        clusterID: String, node: MapNode, builders: PerRing<RingBuilder>, policies: [String] = [],
        disks: [String: DiskFacts] = [:],
        encryptsLinks: Bool = false, now: Int = 0
    ) throws(MapRefusal) -> ClusterMap {
        var devices: [Int: MapDevice] = [:]
        for builder in builders.all {
            for device in builder.devices.compactMap({ $0 }) {
                let known = devices[device.id]
                guard known == nil || known?.name == device.device else {
                    throw MapRefusal("device \(device.id) is \(device.device) in one ring and not in another")
                }
                devices[device.id] = MapDevice(
                    id: device.id, node: node.id, name: device.device, path: "devices/\(device.device)",
                    weight: max(known?.weight ?? 0, device.weight))
                devices[device.id]?.disk = disks[device.device] ?? DiskFacts()
            }
        }
        for builder in builders.all where Set(builder.devices.compactMap { $0?.id }) != Set(devices.keys) {
            throw MapRefusal("the rings do not have the same devices")
        }
        var map = ClusterMap(
            version: 1, clusterID: clusterID, nodes: [node], devices: devices.values.sorted { $0.id < $1.id },
            nextDevice: (devices.keys.max() ?? -1) + 1, builders: builders, encryptsLinks: encryptsLinks)
        try map.move(node.id, node.host, node.storagePort, node.apiPort)
        if let first = policies.first { map.policies = [MapPolicy(name: first, isDefault: true)] }
        for name in policies.dropFirst() { try map.add(MapPolicy(name: name), replicas: nil, now: now) }
        try map.applyClasses(now: now)
        guard map.listingsAreOnSSDs else { return map }
        // There is no data yet, so all replicas can move at once.
        for _ in 0..<Int(map.builders.container.replicas.rounded(.up)) {
            do { _ = try map.rebalance(now: now) } catch { throw MapRefusal("\(error)") }
        }
        return map
    }
}

extension MapRefusal {
    fileprivate init(rebalancing error: RingBuilderError) {
        let advice = if case .tooFewDevices = error { ": add a disk with `ringfort device add` first" } else { "" }
        self.init("\(error)\(advice)")
    }
}

extension [MapDevice] {
    /// Refuses a new device whose path or name one of these has.
    fileprivate func checkUnused(_ new: NewDevice, on node: MapNode) throws(MapRefusal) {
        guard !contains(where: { $0.path == new.path }) else {
            throw MapRefusal("node \(node.name) has a device at \(new.path) already")
        }
        guard !contains(where: { $0.name == new.name }) else {
            throw MapRefusal(
                "node \(node.name) has a device named \(new.name) already. The last component of the path is the name, "
                    + "so use another folder on that disk, such as \(new.path)/d\(count + 1)")
        }
    }
}

extension PerRing<RingBuilder> {
    /// Partitions that have moved rest until the cluster has settled, however long that takes: a new holder knows only
    /// one former holder. So the builders' clock stops meanwhile, at this time.
    fileprivate var restingTime: Int? {
        all.map { $0.secondsUntilMovable(now: 0) - $0.minPartHours * 3600 }.filter { $0 > 0 }.min()
    }
}

extension RingBuilder {
    /// Removes the devices that have left the cluster. Returns `false` if they have to stay, for lack of others.
    mutating func removeDevices(except present: Set<Int>, ifEnough hasEnough: Bool) throws(RingBuilderError) -> Bool {
        let lost = devices.compactMap { $0?.id }.filter { !present.contains($0) && !removedDevices.contains($0) }
        guard lost.isEmpty || hasEnough else { return false }
        for id in lost { try remove(id) }
        return true
    }

    /// Raises the overload until failure domains go before weights.
    mutating func keepReplicasApart(widest: FailureDomain = .region) throws(RingBuilderError) {
        let needed = try requiredOverload(widest: widest)
        if needed > overload { try setOverload(needed) }
    }
}
