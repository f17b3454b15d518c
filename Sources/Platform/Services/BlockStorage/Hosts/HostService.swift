import DiskImages
import PlatformKit
import SQL

/// A row of `openstack volume service list`. Every API node serves the store driver and backups, so those are one
/// service each. The file driver is a service of each node.
struct HostService: Record {
    static let table = "host_service"
    static let zone = "nova"
    static let storeHost = "ringfort@store"
    static let volumeProgram = "cinder-volume"
    static let backupProgram = "cinder-backup"
    /// A service without a heartbeat for a minute is down.
    private static let timeout: Int64 = 60_000_000

    let id: String
    var nodeID: String
    var host: String
    let program: String
    var isDisabled = false
    var disabledReason: String?
    var updatedAt: Int64

    func isUp(at now: Int64) -> Bool { (-World.maxLead..<Self.timeout).contains(now - updatedAt) }

    /// Records that this node is running.
    static func heartbeat(_ configuration: BlockStorageConfiguration, _ change: Change) throws {
        var services = [("store", storeHost, volumeProgram), ("backup", "ringfort", backupProgram)]
        if QemuImage.isInstalled {
            services.append(("file \(configuration.nodeID)", "\(configuration.hostName)@file", volumeProgram))
        }
        for (id, host, program) in services {
            let known = try find(id, in: change.rows)
            var service = known ?? HostService(id: id, nodeID: "", host: host, program: program, updatedAt: 0)
            service.nodeID = configuration.nodeID
            service.host = host
            service.updatedAt = change.now
            try known == nil ? service.insert(in: change.rows) : service.update(in: change.rows)
        }
    }

    /// The services of a driver that take new volumes. The store's heartbeat is the newest of all nodes.
    static func enabled(for driver: Backend.Driver, in rows: SQLConnection) throws -> [HostService] {
        let services = try all(where: "program = ? ORDER BY id", [.text(volumeProgram)], in: rows)
        let now = services.map(\.updatedAt).max() ?? 0
        return services.filter { $0.host.hasSuffix("@\(driver)") && !$0.isDisabled && $0.isUp(at: now) }
    }
}
