import ClusterMap
import Daemon
import Ring

/// The operator's commands. They are chosen without care, and `--force` is used only where the manual says so.
extension OperatorSimulation {
    /// Sends one command, and returns whether the map has changed.
    func operate() -> Bool {
        guard !map.devices.isEmpty else { return false }
        // Few runs would draw both the addition and the removal.
        if map.policies.contains(where: { $0.name == "second" && !$0.isRemoved }), world.chance(0.3) {
            return send(.removePolicy(name: "second"))
        }
        let (device, node) = (world.pick(map.devices), world.pick(map.nodes))
        // Only a disk that a node has already can get copies before the node has the new map.
        if hasLateMaps, world.chance(0.5) {
            return send(.setWeight(id: device.id, weight: world.pick([10, 100, 400])))
        }
        let empty = map.devices.filter { $0.state == .draining }
        switch world.pick(0..<20) {
        case ..<3: return map.devices.count < 7 && addDevice(to: node.name)
        case 3: return nodes.count < 4 && addNode(devices: world.pick(1...2))
        case 4, 5: return send(.drainDevice(id: device.id))
        case 6: return send(.drainNode(name: node.name))
        case 7: return send(.setWeight(id: device.id, weight: world.pick([30, 100, 200])))
        case 8, 9: return send(.removeDevice(id: (empty.first ?? device).id, force: false))
        case 10: return send(.removeNode(name: node.name, force: false))
        case 11, 12: return send(.replaceDevice(id: device.id, path: newPath()))
        case 13:
            // A working disk, as long as the command lists no loss.
            return send(.removeDevice(id: device.id, force: true), force: true) { $0.lines.isEmpty }
        case 14, 15:
            var policy = map.policies[0]
            policy.targetReplicas = world.pick([2, 3, 3])
            return send(.changePolicy(name: policy.name, policy))
        case 16: return send(.rebalance(settled: false))
        case 17, 18: return removeWhatIsDead()
        default: return send(otherChange(device, node))
        }
    }

    /// Changes that move little or no data.
    private func otherChange(_ device: MapDevice, _ node: MapNode) -> MapChange {
        let changes: [MapChange] = [
            .moveNode(id: node.id, host: node.host, storagePort: node.storagePort + 1, apiPort: node.apiPort),
            .moveDevices([DeviceMove(id: device.id, from: device.path, to: device.path)]),
            .encryptLinks(!map.encryptsLinks), .changeSettings(["simulation": "\(map.version)"]),
            .setClass(id: device.id, world.pick(DeviceClass.allCases)),
            .describeNode(id: node.id, wireVersion: node.wireVersion, classes: [device.id: .ssd]),
            .addPolicy(MapPolicy(name: "second"), replicas: nil), .removePolicy(name: "second"),
            .finishUpgrade(.current, checked: map.nodes.map(\.id)), .setMaintenance(name: node.name, false),
            .setCloudDatabase(node: node.id, nil, force: false), .setControlPlane(node: node.id, joins: false),
        ]
        return world.pick(changes)
    }

    private func newPath() -> String {
        counter += 1
        return "/disks/\(counter)"
    }

    private func newDevice() -> NewDevice {
        let path = newPath()
        return NewDevice(name: "e\(counter)", path: path, weight: 100)
    }

    @discardableResult
    func addDevice(to node: String) -> Bool { send(.addDevice(node: node, newDevice())) }

    @discardableResult
    func addNode(devices: Int) -> Bool {
        let node = Self.mapNode(nextNodeNumber)
        let token = UsedToken(id: node.id, expiry: .max / 2, node: node.id)
        return send(.addNode(node, devices: (0..<devices).map { _ in newDevice() }, token: token))
    }

    /// One step of the manual's recipes for lost nodes and disks.
    @discardableResult
    func removeWhatIsDead() -> Bool {
        let lost = nodes.filter { deadNodes.contains($0.number) }.map(\.name)
        guard let alive = nodes.first(where: { !deadNodes.contains($0.number) }) else { return false }
        let hasMajority = statuses.count * 2 > nodes.count
        if let name = lost.first {
            guard hasMajority else { return insist(on: .forgetNodes(names: lost)) }
            return send(.removeNode(name: name, force: true), force: true) || addDevice(to: alive.name)
        }
        if let dead = map.devices.first(where: { deadDisks.contains($0.path) }) {
            return world.chance(0.5) && send(.removeDevice(id: dead.id, force: true), force: true)
                || insist(on: .replaceDevice(id: dead.id, path: newPath()))
        }
        // `doctor` says that partitions have too few replicas.
        let present = Set(map.devices.map(\.id))
        let isShort = map.rings.all.contains {
            !$0.partitions(withFewerThan: Int($0.replicaCount), of: present).isEmpty
        }
        return isShort && addDevice(to: alive.name)
    }

    private func insist(on change: MapChange) -> Bool { send(change) || send(change, force: true) }
}
