import Ring
package import StorageWire

/// Which partitions would lose their last current copy through a change of the map (decision 99). Does no I/O.
///
/// Every command that changes the map calls `check`.
package struct LastCopies: Equatable, Sendable {
    /// What one ring would lose.
    package struct Loss: Equatable, Sendable {
        /// `accounts`, `bucket listings` or `policy NAME`.
        package let subject: String
        package let partitions: Int
        /// Partitions that would have no copy left, or too few fragments.
        package var gone = 0
        /// Partitions whose remaining copies may lack the latest writes.
        package var outdated = 0
    }

    package private(set) var losses: [Loss] = []

    /// Whether listings are moving, or one is left with fewer than two replicas that are in sync.
    private var leavesListingUnchecked = false

    /// Whether listings may differ from the objects afterwards. A failed write's object may be only on a disk that is
    /// given up, and only a replica that is in sync corrects its row (`RowCheck`).
    package var needsListingRepair: Bool { !losses.isEmpty || leavesListingUnchecked }

    /// Whether some data would have no copy left.
    package var isFinal: Bool { losses.contains { $0.gone > 0 } }

    /// One sentence for each loss.
    package var lines: [String] {
        losses.flatMap { loss in
            [(loss.gone, "lose their last copy"), (loss.outdated, "may lose their latest writes")]
                .filter { $0.0 > 0 }.map { "\($0) of \(loss.partitions) partitions of \(loss.subject) \($1)" }
        }
    }

    private init(leaving: Set<Int>, in map: ClusterMap, devices: [Settling.Device], statuses: [String: NodeStatus]) {
        guard !leaving.isEmpty else { return }
        leavesListingUnchecked = map.previous != nil
        let gains = Self.gainedPartitions(in: map)
        // Devices that have all their partitions, and devices that still have those of the previous rings.
        var (inSync, growing) = (Set<Int>(), Set<Int>())
        for member in devices where !leaving.contains(member.device.id) {
            guard let status = member.status, !["hung", "failing"].contains(status.state) else { continue }
            // A node with older rings may report on a replaced disk, and does not know yet what its devices lack.
            let version = statuses[member.node.id]?.ringsVersion ?? 0
            guard version >= member.device.replacedIn ?? 0 else { continue }
            let gain = gains[member.device.id] ?? 0
            if status.behindPartitions == 0, gain == 0 || version == map.version {
                inSync.insert(member.device.id)
            } else if status.behindPartitions <= gain {
                growing.insert(member.device.id)
            }
        }
        let responding = Set(devices.filter { $0.status?.isSick == false }.map(\.device.id))
        // Those of a replica that was added and undone are in neither the present nor the previous rings.
        let mayHaveOthers = devices.contains {
            leaving.contains($0.device.id) && $0.status.map { $0.misplacedObjects > 0 || map.previous != nil } == true
        }
        let policies = [nil, nil] + map.policies
        for (index, ring) in map.rings.all.enumerated() where policies[index]?.isRemoved != true {
            let erasure = policies[index]?.erasure
            let records = PolicyPlacement(ring: ring, erasure: erasure).replicas
            let previous = map.previous?.all.dropFirst(index).first?.grown(to: ring.partPower)
            let subject = policies[index].map { "policy \($0.name)" } ?? (index == 0 ? "accounts" : "bucket listings")
            var loss = Loss(subject: subject, partitions: ring.partitionCount)
            for partition in 0..<ring.partitionCount {
                let devices = Array(ring.primaries(of: partition))
                let former = previous.map { Array($0.primaries(of: partition)) } ?? []
                if index == 1, devices.count(where: inSync.contains) < 2 { leavesListingUnchecked = true }
                let isOrphan = mayHaveOthers && responding.isDisjoint(with: devices + former)
                guard isOrphan || !leaving.isDisjoint(with: devices + former) else { continue }
                let replicas = records.primaries(of: partition)
                func holds(_ device: Int) -> Bool {
                    inSync.contains(device) || growing.contains(device) && former.contains(device)
                }
                let copies = replicas.count(where: holds)
                let isGrowing = former.count == 1 && replicas.count > 1
                if copies == 0 || devices.count(where: holds) < erasure?.data ?? 1 {
                    loss.gone += 1
                } else if copies < Quorum(replicas: replicas.count).witnesses || isGrowing && !holds(former[0]) {
                    // A second replica can be in sync before every proxy writes to it.
                    loss.outdated += 1
                }
            }
            if loss.gone + loss.outdated > 0 { losses.append(loss) }
        }
    }

    /// By device, the partitions that it did not have in the previous rings.
    private static func gainedPartitions(in map: ClusterMap) -> [Int: Int64] {
        var gains: [Int: Int64] = [:]
        for (ring, previous) in zip(map.rings.all, map.previous?.all ?? []) {
            let previous = previous.grown(to: ring.partPower)
            for partition in 0..<ring.partitionCount {
                let former = previous.primaries(of: partition)
                for device in ring.primaries(of: partition) where !former.contains(device) {
                    gains[device, default: 0] += 1
                }
            }
        }
        return gains
    }

    /// Refuses a change that may give up a last copy, unless it is forced.
    ///
    /// - Parameter statuses: of the nodes that have responded, by id.
    /// - Returns: what the change gives up.
    package static func check(
        _ change: MapChange, in map: ClusterMap, statuses: [String: NodeStatus], force: Bool
    ) throws(MapRefusal) -> LastCopies {
        let settling = Settling(map, statuses: statuses)
        let leaving = settling.devices.filter { change.givesUp($0.device, on: $0.node) }
        let holding = Set(leaving.filter { $0.remainder != nil }.map(\.device.id))
        let copies = LastCopies(leaving: holding, in: map, devices: settling.devices, statuses: statuses)
        guard !force else { return copies }
        switch change {
        case .removeDevice, .removeNode:
            if let remainder = leaving.lazy.compactMap(\.remainder).first {
                throw MapRefusal("\(remainder) use --force if it is lost")
            }
        case .replaceDevice: for device in leaving { try copies.checkReplacement(of: device, statuses, in: map) }
        case .rebalance(settled: true) where !settling.isSettled && map.rings.hasFewReplicas:
            throw MapRefusal(
                "with fewer than three replicas, objects would appear to be missing until they have moved: wait "
                    + "(`ringfort rebalance status --watch`), or use --force")
        default: if copies.isFinal { throw copies.refusal("Use --force to give that data up.") }
        }
        return copies
    }

    private func checkReplacement(
        of device: Settling.Device, _ statuses: [String: NodeStatus], in map: ClusterMap
    ) throws(MapRefusal) {
        let name = device.name
        let wait = "wait (`ringfort rebalance status --watch`), or use --force if it is lost"
        if let obstacle = Settling.obstacle(toLosing: device.device, statuses, in: map) {
            throw MapRefusal("\(name) may have the last copy of something, since \(obstacle): \(wait)")
        }
        guard !isFinal else {
            let move =
                "To move its data instead, run `ringfort device add NEW-PATH`, `ringfort device drain \(name)`, "
                + "`ringfort rebalance status --watch` and `ringfort device remove \(name)`."
            throw refusal(
                (device.status == nil ? "Bring its disk back if you can." : move)
                    + " Use --force only to give that data up.")
        }
        guard let status = device.status, status.isWorking, status.misplacedObjects > 0 else { return }
        throw MapRefusal("\(name) has \(status.misplacedObjects) objects that may not be elsewhere yet: \(wait)")
    }

    private func refusal(_ advice: String) -> MapRefusal {
        MapRefusal(
            "this would lose data, as far as the devices that respond can tell:\n" + lines.map { "  \($0)\n" }.joined()
                + advice)
    }
}

extension MapChange {
    /// Whether `LastCopies.check` can refuse it.
    package var mayLoseCopies: Bool {
        switch self {
        case .removeDevice, .replaceDevice, .removeNode, .forgetNodes, .rebalance(settled: true): true
        // The devices keep what they have until its new holders have it. A policy is removed only when it is empty.
        case .addNode, .moveNode, .drainNode, .addDevice, .drainDevice, .moveDevices, .setWeight, .rebalance, .settle,
            .settleWithout, .encryptLinks, .addPolicy, .changePolicy, .changeSettings, .setCloudDatabase,
            .setControlPlane, .moveControlRole, .setMaintenance, .describeNode, .setClass, .removePolicy,
            .finishUpgrade:
            false
        }
    }

    /// Whether the cluster no longer uses what is on the device's disk afterwards.
    package func givesUp(_ device: MapDevice, on node: MapNode) -> Bool {
        switch self {
        case .removeDevice(let id, _), .replaceDevice(let id, _): id == device.id
        case .removeNode(let name, _): [node.name, node.id].contains(name)
        case .forgetNodes(let names): names.contains(node.name) || names.contains(node.id)
        default: false
        }
    }
}

extension PerRing<Ring> {
    /// Whether a moving partition can be without a quorum that has its data. A removed policy's ring has one partition.
    fileprivate var hasFewReplicas: Bool { all.contains { $0.replicaCount < 3 && $0.partitionCount > 1 } }
}

extension Settling.Device {
    fileprivate var name: String { "\(node.name)/\(device.name)" }

    /// The start of a sentence that says what may be only on this device; `nil` if it is known to be empty.
    fileprivate var remainder: String? {
        guard let status else { return "node \(node.name) does not report the contents of device \(device.name):" }
        let advice = "drain it and wait (`ringfort rebalance status --watch`), or"
        guard partitions == 0 else { return "device \(name) still has \(partitions) replicas of partitions: \(advice)" }
        // Tables stay as copies when all their primaries have them; objects are given up.
        guard status.objects + status.misplacedTables + status.pendingUpdates > 0 else {
            return isSettled ? nil : "device \(name) has yet to confirm that it has handed everything over: \(advice)"
        }
        return "device \(name) still has \(status.objects) objects, \(status.misplacedTables) tables and "
            + "\(status.pendingUpdates) updates that may not be elsewhere yet: \(advice)"
    }
}
