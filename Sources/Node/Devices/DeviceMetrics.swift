import Daemon
import Diagnostics
import Storage
import StorageWire
import Synchronization

/// What is measured of each device, read when somebody asks.
package final class DeviceMetrics: Sendable {
    /// Names that have their gauges: a device that left and came back keeps them.
    private let registered = Mutex<Set<UInt16>>([])

    private static let gauges: [(String, String, any KeyPath<DeviceStatus, Int64> & Sendable)] = [
        ("ringfort_device_total_bytes", "Size of the device's file system", \.totalBytes),
        ("ringfort_device_free_bytes", "Free bytes of the device's file system", \.freeBytes),
        ("ringfort_device_objects", "Live objects", \.objects),
        ("ringfort_device_tombstones", "Tombstones", \.tombstones),
        ("ringfort_device_rows", "Live rows in listings", \.rows),
        ("ringfort_device_live_bytes", "Bytes of records in use", \.liveBytes),
        ("ringfort_device_garbage_bytes", "Bytes of records that compaction will reclaim", \.garbageBytes),
        ("ringfort_device_queue_depth", "Writes waiting for the commit stream", \.queueDepth),
        ("ringfort_device_pending_updates", "Container rows waiting for their replica", \.pendingUpdates),
        ("ringfort_device_quarantined", "Quarantined records and bodies", \.quarantined),
        ("ringfort_device_commits", "Group commits since the start", \.commits),
        ("ringfort_device_committed_records", "Records written by group commits", \.committedRecords),
        ("ringfort_device_behind_partitions", "Partitions in which the device is out of sync", \.behindPartitions),
        ("ringfort_device_misplaced_objects", "Objects that belong on other devices", \.misplacedObjects),
        ("ringfort_device_misplaced_bytes", "Bytes of misplaced objects; an estimate for large objects", \.misplacedBytes),
        ("ringfort_device_misplaced_tables", "Containers and accounts that belong elsewhere", \.misplacedTables),
        (
            "ringfort_device_settled_version",
            "Version of the rings for which nothing is left to replicate, -1 while something is", \.settledVersion
        ),
    ]

    private static let roomGauges: [(String, String, any KeyPath<DeviceRoom, Int64> & Sendable)] = [
        ("ringfort_device_usable_bytes", "Size of the device's file system without reserves", \.total),
        ("ringfort_device_usable_free_bytes", "Bytes that still fit before the device refuses new data", \.free),
    ]

    package init() {}

    /// Adds the gauges of devices that have none yet.
    func register(_ storage: StorageAssembly, on registry: MetricsRegistry) throws {
        let handler = storage.handler
        for device in handler.status().devices where registered.withLock({ $0.insert(device.device).inserted }) {
            for (name, help, value) in Self.gauges {
                try registry.gauge(name, help, labels: [("device", device.name), ("id", "\(device.device)")]) {
                    Double(handler.deviceStatus(device.device)[keyPath: value])
                }
            }
            for (name, help, value) in Self.roomGauges {
                try registry.gauge(name, help, labels: [("device", device.name), ("id", "\(device.device)")]) { [weak storage] in
                    let room = DeviceRoom(handler.deviceStatus(device.device), storage?.fileSystem(of: device.device))
                    return Double(room[keyPath: value])
                }
            }
            try registry.gauge(
                "ringfort_device_compression_saved_bytes", "Bytes that compression saves on live objects",
                labels: [("device", device.name), ("id", "\(device.device)")]
            ) { Double(handler.bytesSavedByCompression(on: device.device)) }
        }
    }
}
