import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// The loss of more disks than a listing has replicas, and its repair.
extension BucketCluster {
    /// Empties all disks of one of the containers' partitions, and perhaps a fourth. The objects are on other disks.
    func loseListings() throws {
        // A listing that keeps only one replica may lack its latest changes, so there are none.
        let wasSharding = mayShard
        world.run(until: world.now + 5 * Simulation.second)
        mayShard = false
        defer { mayShard = wasSharding }
        try settle()
        world.run(until: world.now + 4 * Simulation.second)
        try settle()
        try wait(for: "the replicas to agree") { nodes.allSatisfy { $0.leftToDo == nil } }
        let rings = nodes[0].rings
        func devices(of bucket: String) -> [UInt16] {
            let hash = rings.hasher.hash(account: Array(BucketOwner.account.utf8), container: Array(bucket.utf8))
            return rings.container.primaries(of: hash).deviceIDs
        }
        let own = devices(of: BucketCall.modelledBucket)
        let other = rings.container.primaries(of: world.pick(0..<rings.container.partitionCount)).deviceIDs
        let lost = Set((wasSharding && world.chance(0.7) ? other : own) + [world.pick(3..<9)])
        timeline.add("devices \(lost.sorted()) are lost; the bucket's own table is on \(own.sorted())")
        if lost.isSuperset(of: own) { settingsLost = world.now...world.now }
        for bucket in [BucketCall.mirrorBucket, BucketCall.settingsBucket]
        where lost.isSuperset(of: devices(of: bucket)) {
            lostTables[bucket] = world.now
        }
        let withBase = calls.filter { $0.isFork || $0.bucket == BucketCall.servedBucket }.map(\.bucket)
        if settingsLost != nil || withBase.contains(where: { lost.isSuperset(of: devices(of: $0)) }) {
            historiesLost = world.now
        }
        for node in nodes {
            node.end(losesPower: false)
            for device in node.devices where lost.contains(device) { node.replaceDisk(device) }
        }
        breakConnections()
        for node in nodes { start(node) }
        hasLostDisk = true
        faults += 1
        used.insert(.lostListings)
        try settle()
    }

    /// `ringfort bucket repair --all`.
    func repairListings() throws {
        guard let process = serving.first else { return }
        let proxy = try process.loop.run(
            until: process.loop.submit { process.proxy.map { NIOLoopBound($0, eventLoop: process.loop) } })
        guard let proxy else { return }
        for report in try ListingRepair(proxy).run(only: { _ in true }, progress: { _ in }).reports {
            timeline.add("repaired \(report.bucket.path): \(report.losses.map(\.rawValue)), \(report.rows) rows")
        }
        settingsLost = settingsLost.map { $0.lowerBound...world.now }
    }
}
