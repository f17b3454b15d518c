import Addressing
import Hypervisor
import PlatformKit
import SQL
import ServiceAPI

/// A database server: a guest and its data volume in the owner's hidden project, and a port on the owner's network.
struct Instance: Owned {
    /// What a job is doing. In capitals these are the API's statuses, except for `update`, which has none.
    enum Task: String, StoredValue {
        case build, reboot, resize, upgrade, backup, promote, eject, detach, update
        case delete = "shutdown"
        case restore = "restoring"
    }

    struct NIC: StoredValue {
        let networkID: NetworkID
        var subnetID: SubnetID?
        var ipAddress: String?
        var extras: Extras?
    }

    /// What instances have since release 1.1, once the upgrade is finished. It is stored in the JSON of the column
    /// `nic`, because release 1.0 would refuse a table with another column.
    struct Extras: StoredValue {
        /// Of the instance's own image. Its datastore version may have a newer one by now.
        var capabilities: [String]
        var tlsPort: Int
        var connection: String?
        var endpoint: Endpoint?
        var archiveDays: Int?
    }

    static let table = "instance"
    static let kind = "Instance"

    var id: DatabaseInstanceID
    let projectID, userID: String
    var name: String
    var versionID: DatastoreVersionID
    var imageID: ImageID
    var flavor: Flavor
    /// Of the data volume, in GiB.
    var size: Int
    let volumeType: String?
    var nic: NIC
    var access: DatabaseAccess
    var zone: String?
    var locality: DatabaseLocality?
    /// The name of the server group that an instance with a locality shares with its replicas.
    var serverGroup: String?
    var replicaOf: DatabaseInstanceID?
    var configurationID: DatabaseConfigurationID?
    /// The backup that is being restored.
    var backupID: DatabaseBackupID?
    var volumeID: VolumeID
    var serverID: ServerID?
    var addresses: [String] = []
    var publicAddress: String?
    /// What a resize in progress counts against the quota.
    var reservedRAM = 0
    var reservedSize = 0
    var task: Task?
    var jobID: String?
    /// Whether the build or the restore is to be given up.
    var isCancelled = false
    /// Whether the guest has yet to confirm the role that `replicaOf` gives it.
    var needsRole = false
    /// The JSON of the settings that the guest was last given; `nil` while that is not known.
    var appliedSettings: String?
    /// Why the engine has refused those settings and kept its earlier ones.
    var settingsRefusal: String?
    var health = Health()
    /// How far each log has been published.
    var publishedLogs = OrderedMap<LogProgress>()
    /// Why the last job has failed.
    var fault: String?
    var faultAt = 0
    var probedAt = 0
    var launchedAt: Int?
    let createdAt: Int
    var updatedAt = 0

    /// Only a primary has one.
    var endpoint: Endpoint? {
        get { nic.extras?.endpoint }
        set { nic.extras?.endpoint = newValue }
    }

    /// 0 unless it archives its log while it is a primary.
    var archiveDays: Int { has(.archive) ? nic.extras?.archiveDays ?? DatabaseLimits.defaultArchiveDays : 0 }
    var title: String { "\(name) (\(id))" }
    /// Whether its guest or the network has yet to follow its role.
    var isUnsettled: Bool { needsRole || endpoint?.isRouted == false }

    /// For the capabilities that release 1.1 has added.
    func has(_ capability: Engine.Capability) -> Bool { nic.extras?.capabilities.contains(capability.rawValue) == true }

    /// Notes what its image can do.
    mutating func adopt(_ engine: Engine, _ world: World) {
        guard world.isUpgradeFinished() else { return }
        nic.extras = Extras(
            capabilities: engine.capabilities, tlsPort: engine.tlsPort, connection: engine.connection,
            endpoint: endpoint, archiveDays: nic.extras?.archiveDays)
    }

    /// Throws unless an image can do all that its clients may depend on.
    func requireCapabilities(of engine: Engine) throws {
        if let lost = [Engine.Capability.tls, .endpoint, .archive].first(where: { has($0) && !engine.has($0) }) {
            throw Fault.invalid("The image lacks the capability '\(lost.rawValue)', which instance \(id) has.")
        }
    }

    /// Its build has failed, so it holds nothing.
    var hasFailed: Bool { launchedAt == nil && task == nil }
    /// Whether no job has a reason to stop the engine.
    var isServing: Bool { launchedAt != nil && (task == nil || task == .backup || task == .update) }

    var status: String {
        if let task, task != .update { return task.rawValue.uppercased() }
        if hasFailed { return "ERROR" }
        return health.state == .healthy && health.needsRestart ? "RESTART_REQUIRED" : health.state.statuses.instance
    }

    var operatingStatus: String { isServing ? health.state.statuses.operating : status }

    /// Where replicas connect to.
    var address: String { addresses.first { !$0.contains(":") } ?? addresses.first ?? "" }

    var notReady: Fault { Fault(422, "Instance \(id) is not ready, status: \(status == "ACTIVE" ? "BUSY" : status).") }

    /// Throws 422 unless a job may start. A backup needs only its snapshot, so it gives way to what cures an instance.
    func requireIdle(healthy: Bool = false) throws {
        guard launchedAt != nil, task == nil || task == .backup && !healthy,
            !healthy || health.state == .healthy && !needsRole
        else { throw notReady }
    }

    /// Hands the instance to an operation, and saves it.
    mutating func begin(_ operation: OperationHeader, as task: Task, at now: Int, in rows: SQLConnection) throws {
        jobID = operation.id
        self.task = task
        if task != .delete { fault = nil }
        try save(at: now, in: rows)
    }

    mutating func save(at now: Int, in rows: SQLConnection) throws {
        updatedAt = max(now, updatedAt + 1)
        try update(in: rows)
    }

    mutating func note(fault message: String, at now: Int) {
        fault = message
        faultAt = now
    }

    func version(in rows: SQLConnection) throws -> DatastoreVersion { try .require(versionID, in: rows) }

    func replicas(in rows: SQLConnection) throws -> [Instance] {
        try Self.all(where: "replica_of = ? ORDER BY created_at, id", [id.sql], in: rows)
    }

    /// The primary and all of its replicas, whichever of them this is.
    func replicaSet(in rows: SQLConnection) throws -> [Instance] {
        let primary = (replicaOf ?? id).sql
        return try Self.all(where: "id = ? OR replica_of = ? ORDER BY created_at, id", [primary, primary], in: rows)
    }

    func isBeingBackedUp(in rows: SQLConnection) throws -> Bool {
        try Backup.count(
            where: "project_id = ? AND instance_id = ? AND status IN ('new', 'saving')", [.text(projectID), id.sql],
            in: rows) > 0
    }

    /// The settings that the guest should have.
    func settings(in rows: SQLConnection) throws -> EngineSettings {
        try configurationID.flatMap { try ConfigurationGroup.find($0, in: rows) }?.settings ?? EngineSettings()
    }
}

extension DatabaseAccess {
    /// Admits no client.
    static let closed = DatabaseAccess { $0.allowedCIDRs = ["127.0.0.1/32"] }

    /// Takes over what a request names, with its ranges in their canonical form.
    mutating func apply(_ request: DatabaseAccess) throws {
        merge(request)
        let ranges = try allowedCIDRs.map { text in
            guard let range = IPPrefix(text) ?? IPAddress(text).map({ IPPrefix($0, length: $0.bitCount) }) else {
                throw Fault.invalid("allowed_cidrs", "\"\(text.prefix(100))\" is not an address range.")
            }
            return range
        }
        allowedCIDRs = Set(ranges).sorted().map(\.description)
    }
}

/// What the guest has last said about itself.
struct Health: StoredValue {
    enum State: String, StoredValue {
        case healthy, full, starting, down, unreachable

        var statuses: (instance: String, operating: String) {
            switch self {
            case .healthy: ("ACTIVE", "HEALTHY")
            case .full: ("BLOCKED", "BLOCKED")
            case .starting: ("REBOOT", "RESTARTING")
            case .down: ("SHUTDOWN", "SHUTDOWN")
            case .unreachable: ("ERROR", "ERROR")
            }
        }
    }

    var state = State.starting
    var message: String?
    var usedBytes: Int?
    var needsRestart = false
    /// Whether a replica receives its primary's changes.
    var isConnected = false
    /// Whether the last probe has failed, but was the first to.
    var isSuspect = false
    var reportedAt = 0
    /// The labels of what the guest has been given, and of the archive that it writes.
    var provision, archive: String?
    /// What its host says about it.
    var condition: GuestCondition?
}
