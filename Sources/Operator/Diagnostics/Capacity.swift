package import ClusterMap
import Glibc
package import JSON
package import LocalNode
import Ring
import StorageWire

/// How much data a cluster can hold under its default storage policy, after replication.
///
/// The ring gives each disk a fixed share of all data, so the cluster is full when the first disk is.
package struct Capacity {
    package private(set) var rawTotal: Int64 = 0
    package private(set) var rawFree: Int64 = 0
    package private(set) var usableTotal: Int64 = 0
    package private(set) var usableFree: Int64 = 0
    let policy: String
    /// Bytes on disk for each byte of a large object.
    let replicas: Double
    let erasure: ErasureScheme?
    /// False when a device did not report a size; the figures then leave it out.
    let isComplete: Bool

    /// One file system, which several devices may share.
    private struct Disk {
        let first: (device: MapDevice, report: DeviceStatus)
        /// Bytes stored here for each byte that clients store.
        var share: Double
    }

    /// The maximum difference between two readings of one file system's free space.
    private static let tolerance: Int64 = 16 << 20

    /// - Parameter localNode: the id of the node whose data directory `directory` is.
    package init(map: ClusterMap, nodes: [NodeView], localNode: String?, directory: ClusterDirectory) {
        let index = map.policies.firstIndex(where: \.isDefault) ?? 0
        let ring = map.builders.objects[index].ring()
        erasure = map.policies[index].erasure
        let share = 1 / Double(erasure?.data ?? 1)
        (policy, replicas) = (map.policies[index].name, ring.replicaCount * share)
        let shares = ring.partitionCounts().map { share * Double($0) / Double(ring.partitionCount) }
        var (disks, reported): ([Disk], Int) = ([], 0)
        for view in nodes {
            let local = view.node.id == localNode ? directory : nil
            let firstOfNode = disks.count
            for device in map.devices(of: view.node.id) {
                guard let report = view.status?.devices.first(where: { Int($0.device) == device.id }),
                    report.totalBytes > 0
                else { continue }
                reported += 1
                let share = shares.indices.contains(device.id) ? shares[device.id] : 0
                if let same = disks[firstOfNode...].firstIndex(where: { Self.isSame($0.first, (device, report), local) }
                ) {
                    disks[same].share += share
                } else {
                    disks.append(Disk(first: (device, report), share: share))
                }
            }
        }
        isComplete = reported == map.devices.count
        func usable(_ bytes: (DeviceStatus) -> Int64) -> Int64 {
            let limits = disks.filter { $0.share > 0 }.map { Double(bytes($0.first.report)) / $0.share }
            return Int64(exactly: (limits.min() ?? 0).rounded(.down)) ?? .max
        }
        rawTotal = disks.reduce(0) { $0 &+ $1.first.report.totalBytes }
        rawFree = disks.reduce(0) { $0 &+ $1.first.report.freeBytes }
        usableTotal = usable(\.totalBytes)
        usableFree = usable(\.freeBytes)
    }

    /// Whether two devices of one node are on the same file system. That is looked up on this machine, and inferred for
    /// other nodes, which report only sizes.
    private static func isSame(
        _ one: (device: MapDevice, report: DeviceStatus), _ other: (device: MapDevice, report: DeviceStatus),
        _ local: ClusterDirectory?
    ) -> Bool {
        var (first, second) = (stat(), stat())
        if let local, stat(local.resolved(one.device.path), &first) == 0,
            stat(local.resolved(other.device.path), &second) == 0
        {
            return first.st_dev == second.st_dev
        }
        let report = one.report
        guard report.totalBytes == other.report.totalBytes,
            (report.freeBytes &- other.report.freeBytes).magnitude <= tolerance
        else { return false }
        // Empty disks of one model also report equal sizes. They hold little besides the device's own data.
        let foreignBytes = report.totalBytes &- report.freeBytes &- report.liveBytes &- report.garbageBytes
        return one.device.path.wholeMatch(of: /devices\/d[0-9]+/) != nil || foreignBytes > report.totalBytes / 10
    }

    package var text: String {
        let size = Terminal.size
        let copies = Int(exactly: replicas).map { "\($0)" } ?? "\(replicas)"
        let protection = erasure.map { "erasure coding \($0)" } ?? "\(copies) replicas"
        return
            "Usable capacity: \(size(usableFree)) free of \(size(usableTotal)) (policy \(policy), \(protection)); "
            + "raw: \(size(rawFree)) free of \(size(rawTotal))" + (isComplete ? "" : "; some devices did not report")
    }

    package var json: JSONValue {
        JSONValue(fields: [
            "policy": policy, "replicas": replicas, "usable_total_bytes": usableTotal, "usable_free_bytes": usableFree,
            "raw_total_bytes": rawTotal, "raw_free_bytes": rawFree, "complete": isComplete,
        ])
    }
}
