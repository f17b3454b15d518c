import ClusterMap
import DeviceLog
import Ring
import Storage
import StorageWire

/// A node whose disks come and go with the cluster map, as `DeviceSet` has them do.
extension SimulatedNode {
    /// Its name and id in the map.
    var name: String { "n\(number)" }

    /// Drops the disks that a map no longer has, and adds empty ones for its new and replaced devices.
    func followDisks(of version: UInt64) {
        guard let devices = mapDevices?(version).filter({ $0.node == name }) else { return }
        disks = devices.map { device in
            var disk =
                disks.first { Int($0.id) == device.id && [device.path, ""].contains($0.path) }
                ?? Disk(id: UInt16(device.id), files: FaultyFileSystem(seed: world.random.next()))
            disk.path = device.path
            disk.wasAway = disk.wasAway || disk.isMissing
            return disk
        }
    }

    /// The way to each device of a map.
    func routes(of version: UInt64, local: any StorageNode) -> [UInt16: any StorageNode]? {
        mapDevices?(version).reduce(into: [:]) { routes, device in
            let way = Network.Way(from: number, to: Int(device.node.dropFirst()) ?? 0)
            routes[UInt16(device.id)] = device.node == name ? local : Peer(network, way)
        }
    }

    /// Closes the disks that have gone, and opens those that have come or have been mounted.
    func serveDisks(of version: UInt64, _ running: Running) throws {
        guard let routes = routes(of: version, local: LocalNode(handler: running.services.handler)) else { return }
        let before = disks
        followDisks(of: version)
        for old in before where !disks.contains(where: { $0.files === old.files }) {
            guard let log = running.logs.removeValue(forKey: old.id) else { continue }
            running.services.handler.use(running.logs, names: [:])
            log.close()
            Remains.keep(log)
        }
        for disk in disks where !disk.isMissing && running.logs[disk.id] == nil {
            let log = try open(disk, running.life)
            try rings.place([disk.id: log], after: rings)
            running.logs[disk.id] = log
            running.services.handler.use(running.logs, names: [:])
            maintain(log, of: disk.id, running)
        }
        running.table.set(routes)
    }

    /// Mounts a disk that was missing.
    func mount(_ files: FaultyFileSystem) {
        guard let index = disks.firstIndex(where: { $0.files === files }) else { return }
        disks[index].isMissing = false
        guard let running else { return }
        world.after(world.microseconds(1_000...500_000), in: running.life) { [self] in
            guard (try? serveDisks(of: rings.version, running)) != nil else { return onCrash(self) }
            running.services.catchUp()
        }
    }
}
