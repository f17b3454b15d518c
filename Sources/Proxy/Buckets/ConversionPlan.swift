import Daemon
import NIOCore
import Ring
import StorageWire

/// Whether a bucket's large bodies may move to a storage policy.
struct ConversionPlan {
    let loop: ProxyLoop
    let head: TableHead
    let policy: UInt8

    /// The worker has at most this share of a bucket under way, or else one body.
    static let shareUnderWay: Int64 = 22
    /// What may be stored twice in any case: the largest body, or what moves during a replication pass if the old
    /// bodies are links or fragments, which only that frees.
    private static let (largestBody, bytesPerPass): (Int64, Int64) = (5 << 30, 64 << 30)

    private var cluster: Cluster { loop.cluster }

    /// Fails with the reason, unless the conversion can start.
    ///
    /// - Parameters:
    ///   - bytes: of all the bucket's records.
    ///   - fileSystems: the identities of those of the devices. A device without one counts as a file system.
    func check(bytes: Int64, fileSystems: [UInt16: String]) async throws(OperationError) {
        guard cluster.formats >= .release1Point1 else { throw refusal("it needs `ringfort upgrade finish`") }
        if let eventual = [head.policy, policy].first(where: cluster.isEventual) {
            throw refusal("the storage policy \(cluster.policyName(eventual)) has eventual consistency")
        }
        if let shortage {
            let lostDisks = cluster.fragments[policy]?.scheme.parity ?? replicas(of: policy) - 1
            // Raising their ring also copies the bodies that are still in it, so that comes last if it risks no data.
            let canWait = replicas(of: head.policy) > lostDisks && cluster.fragments[head.policy] == nil
            guard canWait else { throw refusal(shortage) }
        }
        try await requireRoom(for: bytes, on: fileSystems)
    }

    /// What to do if the records would not stay readable with as many lost disks as the bodies.
    var shortage: String? {
        let (present, needed) = (replicas(of: head.policy), replicas(of: policy))
        guard present < needed else { return nil }
        let name = cluster.policyName(head.policy)
        let text =
            "its records have \(present) replica(s) in \(name), and need \(needed) to match \(cluster.policyName(policy))"
        guard cluster.fragments[head.policy] == nil else {
            return text + ". An erasure code cannot be raised, so copy the objects to a new bucket"
        }
        return text + ". Run `ringfort policy set \(name) --replicas \(needed)` and `ringfort rebalance wait`"
    }

    /// Of records. With erasure coding, a majority of these outlasts as many lost disks as the fragments do.
    private func replicas(of policy: UInt8) -> Int { cluster.objects[policy].map { Int($0.replicaCount) } ?? 0 }

    private func refusal(_ reason: String) -> OperationError {
        OperationError(.conflict, "The bucket cannot be converted: \(reason).")
    }

    // MARK: Space

    /// Small objects do not move, but count here.
    private func requireRoom(for bytes: Int64, on fileSystems: [UInt16: String]) async throws(OperationError) {
        // An unfinished conversion has left the rest where the records are, as far as anybody knows.
        let moved = ConversionProgress(of: head).map { min($0.bytes, bytes) } ?? bytes
        var growth: [UInt16: Double] = [:]
        for (policy, bytes) in [(policy, bytes), (head.bodyPolicy, -moved), (head.policy, moved - bytes)] {
            for (device, share) in shares(of: policy) { growth[device, default: 0] += share * Double(bytes) }
        }
        let isFreedAtOnce =
            head.storedItem(ConversionItems.policy) == nil && cluster.fragments[head.policy] == nil
            && head.snapshots.seesNothing
        // Reversing a conversion moves only what that has moved.
        let moving = policy == head.policy ? moved : bytes
        let twice = max(bytes / Self.shareUnderWay, isFreedAtOnce ? Self.largestBody : Self.bytesPerPass)
        let newShares = Dictionary(shares(of: policy), uniquingKeysWith: +)
        func peak(beside device: UInt16) -> Int64 {
            let devices = fileSystems[device].map { id in fileSystems.filter { $0.value == id }.map(\.key) } ?? [device]
            let share = devices.reduce(0.0) { $0 + (newShares[$1] ?? 0) }
            let atEnd = devices.reduce(0.0) { $0 + (growth[$1] ?? 0) }
            // A new copy comes before the old one goes, so a conversion that saves space needs some too.
            return Int64(min(max(atEnd, 0) + share * Double(twice), share * Double(moving)))
        }
        var seen: Set<UInt16> = []
        for (device, _) in shares(of: policy) where !seen.contains(device) {
            let reply = await loop.replicas.ask(.status, device: device, timeout: loop.limits.readTimeout)
            guard case .status(let node) = reply else {
                if growth[device] ?? 0 < 1 { continue }
                throw refusal("device \(device) does not respond, so its free space is not known")
            }
            seen.formUnion(node.devices.map(\.device))
            for status in node.devices where growth[status.device] != nil {
                let needed = peak(beside: status.device)
                guard needed > status.room else { continue }
                throw refusal(
                    "it would not fit. The disk of \(status.name) needs \(needed >> 20) MiB more, "
                        + "and has \(status.room >> 20) MiB")
            }
        }
    }

    /// The bytes that each device stores for one byte of a large body.
    private func shares(of policy: UInt8) -> [(device: UInt16, share: Double)] {
        guard let ring = cluster.fragments[policy]?.ring ?? cluster.objects[policy] else { return [] }
        let devices = ring.devices.compactMap(\.self).filter { $0.weight > 0 }
        let copies = ring.replicaCount / Double(cluster.fragments[policy]?.scheme.data ?? 1)
        let weight = devices.reduce(0) { $0 + $1.weight }
        return devices.map { (UInt16(truncatingIfNeeded: $0.id), copies * $0.weight / weight) }
    }
}

extension DeviceStatus {
    /// Without the default reserve, which only deletions may use.
    fileprivate var room: Int64 {
        state == "full" ? 0 : max(0, freeBytes - min(max(totalBytes / 50, 1 << 30), totalBytes / 10))
    }
}
