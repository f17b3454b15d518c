package import ClusterMap
import Dates
package import JSON
package import LocalNode
package import Monitoring
import Proxy
import RemoteCalls
import Ring
import StorageWire

/// How much data a cluster can hold under one storage policy, after replication, and when it will be full.
///
/// The ring gives each disk a fixed share of all data, so the cluster is full when the first disk is.
package struct Capacity {
    /// One file system, which several devices may share.
    private struct Disk {
        let id: String?
        /// Of its devices, as NODE/NAME.
        var names: [String] = []
        /// The first node that uses it, and that node's data directory.
        let node, data: String
        let size: Int64
        let room: DeviceRoom
        let growth: SpaceHistory.Growth?
        /// Bytes stored here for each byte that clients store.
        var share = 0.0
        /// A device says so only after its next write, which may be long after another program has filled the disk.
        var isReportedFull = false

        /// `nil` unless it is filling.
        var secondsLeft: Double? {
            guard let growth, growth.bytes > 0 else { return nil }
            return Double(room.free) / Double(growth.bytes) * Double(growth.seconds)
        }
    }

    /// A later date would say nothing.
    private static let horizonYears = 5

    /// By device id.
    package private(set) var rooms: [Int: DeviceRoom] = [:]
    private var disks: [Disk] = []
    private let policy: String
    /// Bytes on disk for each byte of a large object.
    private let replicas: Double
    private let erasure: ErasureScheme?
    private let deviceCount: Int
    private let warningPercent: Double
    /// Seconds since 1970.
    private let now: Int64

    /// Asks the nodes that have responded.
    ///
    /// - Parameter policy: its index; by default that of new buckets.
    package init(map: ClusterMap, nodes: [NodeView], calls: CallClient, policy: Int? = nil) throws {
        let reachable = nodes.filter { $0.status != nil }.map(\.node)
        let reports = try calls.ask(all: reachable, SpaceReport.call, Nothing()).compactMap { try? $0.get() }
        self.init(map: map, nodes: nodes, reports: reports, policy: policy)
    }

    /// Asks the node that runs in this directory, and its cluster.
    package init(askingNodeIn directory: ClusterDirectory, policy: Int? = nil) throws {
        let node = try NodeFile.read(from: directory)
        let cluster = ClusterClient(client: try NodeClient(of: directory), node: node)
        defer { cluster.client.close() }
        let map = try cluster.map()
        let statuses = try cluster.statuses(map)
        try self.init(
            map: map, nodes: map.nodes.map { NodeView(node: $0, status: statuses[$0.id]) },
            calls: CallClient(cluster.client, in: directory), policy: policy)
    }

    package init(map: ClusterMap, nodes: [NodeView], reports: [SpaceReport], policy index: Int? = nil) {
        let index = index ?? map.policies.firstIndex(where: \.isDefault) ?? 0
        let ring = map.builders.objects[index].ring()
        erasure = map.policies[index].erasure
        let share = 1 / Double(erasure?.data ?? 1)
        (policy, replicas, deviceCount) = (map.policies[index].name, ring.replicaCount * share, map.devices.count)
        warningPercent = Double(map.settings[Setting.spaceWarning.rawValue] ?? Setting.spaceWarning.standard) ?? 0
        now = reports.map(\.time).sorted().dropFirst(reports.count / 2).first ?? 0
        let shares = ring.partitionCounts().map { share * Double($0) / Double(ring.partitionCount) }
        let details = Dictionary(reports.flatMap(\.devices).map { ($0.id, $0) }) { first, _ in first }
        for view in nodes {
            for device in map.devices(of: view.node.id) {
                guard let status = view.status?.devices.first(where: { Int($0.device) == device.id }),
                    status.totalBytes > 0
                else { continue }
                let detail = details[device.id]
                let room = DeviceRoom(status, detail?.fileSystem)
                // Without an identity, only the devices inside a data directory are taken to share their disk.
                let id =
                    detail?.fileSystem?.id
                    ?? (device.path.hasPrefix("/") ? nil : "\(view.node.id)/\(status.totalBytes)")
                let place = disks.firstIndex { id != nil && $0.id == id } ?? disks.count
                if place == disks.count {
                    disks.append(
                        Disk(
                            id: id, node: view.node.name, data: view.data, size: status.totalBytes, room: room,
                            growth: detail?.growth))
                }
                disks[place].names.append("\(view.node.name)/\(device.name)")
                disks[place].share += shares.indices.contains(device.id) ? shares[device.id] : 0
                if status.state == "full" { disks[place].isReportedFull = true }
                rooms[device.id] = room
            }
        }
    }

    package var usableTotal: Int64 { usable(\.total) }
    package var usableFree: Int64 { usable(\.free) }
    /// The sizes of the file systems.
    package var rawTotal: Int64 { sum(\.size) }
    /// Without the reserves.
    package var rawFree: Int64 { sum(\.room.free) }
    /// Of the fullest disk.
    package var freeShare: Double { 1 - (disks.map(\.room.usedShare).max() ?? 0) }
    /// False when a device did not report a size; the figures then leave it out.
    package var isComplete: Bool { rooms.count == deviceCount }

    private func sum(_ bytes: (Disk) -> Int64) -> Int64 { disks.reduce(0) { $0 &+ bytes($1) } }

    private func usable(_ bytes: (DeviceRoom) -> Int64) -> Int64 {
        let limits = disks.filter { $0.share > 0 }.map { Double(bytes($0.room)) / $0.share }
        return Int64(exactly: (limits.min() ?? 0).rounded(.down)) ?? .max
    }

    // MARK: The forecast

    /// The day on which the first disk will be full, and the seconds of growth that this is based on.
    private var fullOn: (date: String, basis: Int64)? {
        let filling = disks.compactMap { disk in disk.secondsLeft.map { (left: $0, basis: disk.growth?.seconds ?? 0) } }
        guard let first = filling.min(by: { $0.left < $1.left }), first.left < Double(Self.horizonYears * 365 * 86_400)
        else { return nil }
        return (String(Moment.text(now &+ Int64(max(0, first.left))).prefix(10)), first.basis)
    }

    /// A sentence on when the store will be full.
    package var forecast: String {
        if disks.contains(where: { $0.room.free == 0 }) { return "A disk is full." }
        if let fullOn {
            return
                "At the rate of the last \(Terminal.duration(fullOn.basis)), the store will be full on \(fullOn.date)."
        }
        guard let basis = disks.compactMap(\.growth?.seconds).max() else {
            return "The rate of growth will be known after an hour without a rebalance."
        }
        return disks.contains { $0.secondsLeft != nil }
            ? "At the rate of the last \(Terminal.duration(basis)), the space lasts for over \(Self.horizonYears) years."
            : "The store has not grown in the last \(Terminal.duration(basis))."
    }

    /// One finding for all disks above `space.warning-percent`. A device that is full has a finding of its own.
    package var findings: [Finding] {
        let short = disks.filter { !$0.isReportedFull && $0.room.usedShare * 100 >= warningPercent }
            .sorted { $0.room.usedShare > $1.room.usedShare }
        guard let fullest = short.first else { return [] }
        let names = short.flatMap(\.names)
        let subject = names.count == 1 ? "Device \(names[0]) is" : "Devices \(Finding.list(names)) are"
        let message =
            "\(subject) nearly full (\(short.count > 1 ? "up to " : "")\(Int(fullest.room.usedShare * 100)) % used). "
            + "\(Terminal.size(usableFree)) more fit into policy \(policy). \(forecast)"
        let fix =
            "Delete data, or add a disk on \(fullest.node): `ringfort device add PATH --data \(Quoting.shell(fullest.data))`. "
            + "The setting \(Setting.spaceWarning.rawValue) moves this warning."
        return [Finding.problem("device-nearly-full", message, fix: fix).about(names)]
    }

    // MARK: Output

    package var text: String {
        let size = Terminal.size
        let copies = Int(exactly: replicas).map { "\($0)" } ?? "\(replicas)"
        let protection = erasure.map { "erasure coding \($0)" } ?? "\(copies) replicas"
        return
            "Usable capacity: \(size(usableFree)) free of \(size(usableTotal)) (policy \(policy), \(protection)); "
            + "raw: \(size(rawFree)) free of \(size(rawTotal)), with \(size(rawTotal &- sum(\.room.total))) reserved"
            + (isComplete ? "" : "; some devices did not report") + "\nForecast: \(forecast)"
    }

    package var json: JSONValue {
        JSONValue(fields: [
            "policy": policy, "replicas": replicas, "usable_total_bytes": usableTotal, "usable_free_bytes": usableFree,
            "usable_used_bytes": usableTotal - usableFree, "raw_total_bytes": rawTotal, "raw_free_bytes": rawFree,
            "raw_used_bytes": sum(\.room.used), "raw_usable_bytes": sum(\.room.total), "complete": isComplete,
            "full_on": fullOn?.date, "forecast": forecast,
        ])
    }
}
