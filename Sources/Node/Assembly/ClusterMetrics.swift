import ClusterMap
import Daemon
import DeviceLog
import Membership
import NIOCore
import NIOPosix
import Ring
import Storage
import StorageWire
import Synchronization

/// The metrics that alerts need about a node's peers and devices, and the usage of accounts.
final class ClusterMetrics: Sendable {
    private let usage = Mutex<[String: TableStats.Totals]>([:])
    private let isScanning = Atomic(false)

    /// Accounts that one node reports.
    private static let maxAccounts = 10_000

    /// Registers the series. Account usage is read from the devices at every `interval`, never during a scrape.
    init(map: MapService, storage: StorageAssembly, rings: CurrentRings, interval: TimeAmount, process: ServerProcess)
        throws
    {
        try Self.registerPeers(map, on: process.registry)
        try Self.registerDevices(map, storage.handler, on: process.registry)
        let series: [(String, String, any KeyPath<TableStats.Totals, Int64> & Sendable)] = [
            ("ringfort_account_bytes", "Bytes in an account, without replicas", \.bytes),
            ("ringfort_account_objects", "Objects in an account", \.count),
            ("ringfort_account_containers", "Containers (buckets) in an account", \.rows),
        ]
        for (name, help, value) in series {
            try process.registry.gauges(name, help, by: "account") { [self] in
                usage.withLock { $0.mapValues { Double($0[keyPath: value]) } }
            }
        }
        let eventLoop = process.group.next()
        eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: max(interval, .seconds(1))) { [self] _ in
            guard !isScanning.exchange(true, ordering: .acquiring) else { return }
            let ring = rings.now.account
            // A device that cannot be read is reported by `ringfort_device_up`; the other replicas still count.
            let scans = storage.logs.map { device, log in
                log.workers.run(on: eventLoop) { try Self.scan(device, log, ring: ring) }.recover { _ in [:] }
            }
            EventLoopFuture.whenAllSucceed(scans, on: eventLoop).whenSuccess { [self] scans in
                var found: [String: TableStats] = [:]
                for (name, stats) in scans.joined()
                where found[name].map({ $0.lastChange < stats.lastChange }) ?? (found.count < Self.maxAccounts) {
                    found[name] = stats
                }
                usage.withLock { [found] in $0 = found.mapValues(\.total) }
                isScanning.store(false, ordering: .releasing)
            }
        }
    }

    /// The accounts with containers that had a replica on this node at the last scan, without `AUTH_`.
    var accounts: [String] {
        usage.withLock { $0 }.filter { $0.value.rows > 0 }.map { String($0.key.trimmingPrefix("AUTH_")) }
    }

    /// Reads the accounts that have a replica on a device. Blocks.
    private static func scan(_ device: UInt16, _ log: DeviceLog, ring: Ring) throws -> [String: TableStats] {
        var found: [String: TableStats] = [:]
        try log.tables(.account, from: HashRange.all.first, through: HashRange.all.last) { hash, info, stats in
            guard ring.primaries(of: hash).contains(Int(device)), let info, let head = try? TableHead(decoding: info),
                !head.isDeletedAccount
            else { return true }
            found[String(decoding: head.account, as: UTF8.self)] = stats
            return found.count < maxAccounts
        }
        return found
    }

    private static func registerPeers(_ map: MapService, on registry: MetricsRegistry) throws {
        try registry.gauge("ringfort_peers", "Other nodes in the cluster") { Double(map.peers.count) }
        try registry.gauge("ringfort_peers_up", "Other nodes that responded to the last probe") {
            Double(map.probes.values.count { $0.isUp })
        }
        try registry.gauges("ringfort_peer_up", "1 if the node responded to the last probe", by: "node") {
            map.probes.mapValues { $0.isUp ? 1 : 0 }
        }
        try registry.gauges("ringfort_peer_clock_offset_seconds", "How far the node's clock is ahead", by: "node") {
            map.probes.compactMapValues(\.clockOffset)
        }
    }

    private static func registerDevices(_ map: MapService, _ handler: NodeHandler, on registry: MetricsRegistry) throws
    {
        // By name, for every device in the map; `nil` for one that could not be opened.
        let states: @Sendable () -> [String: String?] = {
            let served = handler.status().devices
            let pairs = (map.map?.devices(of: map.nodeID) ?? []).map { device in
                (device.name, served.first { Int($0.device) == device.id }?.state)
            }
            return Dictionary(pairs) { first, _ in first }
        }
        try registry.gauges("ringfort_device_up", "0 if the device is missing, sick, failed or damaged", by: "device") {
            states().mapValues { [nil, "read-only", "index damaged", "hung", "slow", "failing"].contains($0) ? 0 : 1 }
        }
        for (state, symptom) in [("hung", "does not respond"), ("slow", "is very slow"), ("failing", "returns errors")]
        {
            try registry.gauges("ringfort_device_\(state)", "1 if the disk \(symptom)", by: "device") {
                states().mapValues { $0 == state ? 1 : 0 }
            }
        }
        try registry.gauges("ringfort_device_full", "1 if the device refuses writes for lack of space", by: "device") {
            states().mapValues { $0 == "full" ? 1 : 0 }
        }
    }
}
