import ClusterMap
package import Daemon
import Glibc
import JSON
package import LocalNode
package import Ring
package import Storage
import StorageWire

/// What `/recon/...` tells of this node, in the form that OpenStack Swift's monitoring reads. What has no meaning here is not there.
package struct NodeReports: Sendable {
    package typealias Servers = (handler: NodeHandler, workers: WorkerRegistry)

    private let version: String
    private let directory: ClusterDirectory
    /// `nil` for a proxy without devices.
    private let storage: Servers?

    private static let maximumFile = 64 << 10

    package init(version: String, directory: ClusterDirectory, storage: Servers?) {
        self.version = version
        self.directory = directory
        self.storage = storage
    }

    /// Blocks for a moment. `nil` for an unknown name.
    package func json(_ name: String) -> JSONValue? {
        switch name {
        case "version": JSONValue(fields: ["version": version])
        case "time": .number(Double(WallClock.system.ticks) / Double(WallClock.ticksPerSecond))
        case "load": load
        case "mem": memory
        case "ringmd5": rings
        default: storage.flatMap { report(name, $0) }
        }
    }

    private func report(_ name: String, _ storage: Servers) -> JSONValue? {
        let devices = storage.handler.status().devices
        func sum(_ name: String, _ value: (DeviceStatus) -> Int64) -> JSONValue {
            JSONValue(fields: [name: devices.reduce(0) { $0 + value($1) }])
        }
        switch name {
        case "devices":
            return JSONValue(fields: [directory.file("devices"): devices.map(\.name)])
        case "diskusage":
            return .array(
                devices.map { device in
                    JSONValue(fields: [
                        "device": device.name, "mounted": true, "size": device.totalBytes,
                        "used": device.totalBytes - device.freeBytes, "avail": device.freeBytes,
                    ])
                })
        case "unmounted":
            // One whose disk has failed takes no writes: that is what this is watched for.
            return .array(
                devices.filter { !$0.isWorking }.map {
                    JSONValue(fields: ["device": $0.name, "mounted": false])
                })
        case "async": return sum("async_pending") { $0.pendingUpdates }
        case "quarantined": return sum("objects") { $0.quarantined }
        case "replication/object": return lastPass("object_replication_last", "object-replicator", storage)
        case "replication/container", "replication/account":
            return lastPass("replication_last", "table-replicator", storage)
        default: return nil
        }
    }

    /// When a worker has last been through everything.
    private func lastPass(_ name: String, _ worker: String, _ storage: Servers) -> JSONValue? {
        let status = storage.workers.statuses.first { $0.name == worker }
        return status.map { JSONValue(fields: [name: $0.lastPass]) }
    }

    private func lines(of file: String) -> [Substring] {
        let bytes = try? AtomicFile.read(file, limit: Self.maximumFile)
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n")
    }

    /// proc(5): three averages, runnable and all tasks, the newest process.
    private var load: JSONValue? {
        guard let fields = lines(of: "/proc/loadavg").first?.split(separator: " "), fields.count == 5 else {
            return nil
        }
        func number(_ index: Int) -> Double? { Double(fields[index]) }
        return JSONValue(fields: [
            "1m": number(0), "5m": number(1), "15m": number(2), "tasks": String(fields[3]), "processes": Int(fields[4]),
        ])
    }

    private var memory: JSONValue {
        .object(
            lines(of: "/proc/meminfo").compactMap { line in
                let parts = line.split(separator: ":", maxSplits: 1)
                guard parts.count == 2 else { return nil }
                return JSONMember(String(parts[0]), .string(String(parts[1].drop { $0 == " " })))
            })
    }

    /// Of the ring files, which are the same on all nodes when these have heard of the last change.
    private var rings: JSONValue {
        // Without a secret it is plain MD5.
        let hasher = PathHasher(prefix: [], suffix: [])
        var members: [JSONMember] = []
        var policy = 0
        for name in ["account", "container"] { append(name, hasher, to: &members) }
        while append(RingNames.objects(policy: policy), hasher, to: &members) { policy += 1 }
        return .object(members)
    }

    @discardableResult
    private func append(_ name: String, _ hasher: PathHasher, to members: inout [JSONMember]) -> Bool {
        let path = directory.file("\(name).ring.gz")
        guard let bytes = try? AtomicFile.read(path, limit: RingFile.Limit.fileBytes) else { return false }
        members.append(JSONMember(path, .string(hasher.hash(path: bytes).hex)))
        return true
    }
}
