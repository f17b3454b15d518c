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
        process.group.next().scheduleRepeatedTask(initialDelay: .zero, delay: max(interval, .seconds(1))) {
            [self, workers = process.workers] _ in
            guard !isScanning.exchange(true, ordering: .acquiring) else { return }
            workers.submit(inBackground: true) { [self] activity in
                defer { isScanning.store(false, ordering: .releasing) }
                guard case .active = activity else { return }
                let found = Self.scan(storage.logs, ring: rings.now.account)
                usage.withLock { $0 = found }
            }
        }
    }

    /// Reads the accounts that have a replica on these devices, from the replica that changed last.
    private static func scan(_ logs: [UInt16: DeviceLog], ring: Ring) -> [String: TableStats.Totals] {
        var found: [String: TableStats] = [:]
        for (device, log) in logs {
            // A device that cannot be read is reported by `ringfort_device_up`; the other replicas still count.
            try? log.tables(.account, from: HashRange.all.first, through: HashRange.all.last) { hash, info, stats in
                guard ring.primaries(of: hash).contains(Int(device)), let info,
                    let head = try? TableHead(decoding: info), !head.isDeletedAccount
                else { return true }
                let name = String(decoding: head.account, as: UTF8.self)
                if found[name].map({ $0.lastChange < stats.lastChange }) ?? (found.count < maxAccounts) {
                    found[name] = stats
                }
                return true
            }
        }
        return found.mapValues(\.total)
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
        try registry.gauges("ringfort_device_up", "0 if the device is missing, failed or damaged", by: "device") {
            states().mapValues { [nil, "read-only", "index damaged"].contains($0) ? 0 : 1 }
        }
        try registry.gauges("ringfort_device_full", "1 if the device refuses writes for lack of space", by: "device") {
            states().mapValues { $0 == "full" ? 1 : 0 }
        }
    }
}
