import JSON
import PlatformKit
import SQL

/// A database server: a guest and its data volume in the owner's hidden project, and a port on the owner's network.
struct Instance: Owned {
    /// What a job is doing. In capitals these are the API's statuses, except for `update`, which has none.
    enum Task: String, StoredValue {
        case build, reboot, resize, upgrade, backup, promote, eject, detach, update
        case delete = "shutdown"
    }

    struct NIC: StoredValue {
        let networkID: String
        var subnetID, ipAddress: String?
    }

    struct Access: StoredValue {
        var isPublic = false
        /// An empty list admits everyone who can reach the port.
        var allowedCIDRs: JSONValue = []

        /// Admits no client.
        static let closed = Access(allowedCIDRs: ["127.0.0.1/32"])
    }

    static let table = "instance"
    static let kind = "Instance"

    var id: String
    let projectID, userID: String
    var name, versionID, imageID: String
    var flavor: Flavor
    /// Of the data volume, in GiB.
    var size: Int
    let volumeType: String?
    let nic: NIC
    var access: Access
    var zone, locality: String?
    /// The name of the server group that an instance with a locality shares with its replicas.
    var serverGroup: String?
    var replicaOf, configurationID: String?
    /// The backup that is being restored.
    var backupID: String?
    var volumeID: String
    var serverID: String?
    var addresses: JSONValue = []
    var publicAddress: String?
    /// What a resize in progress counts against the quota.
    var reservedRAM = 0
    var reservedSize = 0
    var task: Task?
    var jobID: String?
    /// Whether the build is to be given up.
    var isCancelled = false
    /// Whether the guest has yet to confirm the role that `replicaOf` gives it.
    var needsRole = false
    /// The JSON of the settings that the guest was last given; `nil` while that is not known.
    var appliedSettings: String?
    /// Why the engine has refused those settings and kept its earlier ones.
    var settingsRefusal: String?
    var health = Health()
    /// How far each log has been published.
    var publishedLogs: JSONValue = [:]
    /// Why the last job has failed.
    var fault: String?
    var faultAt = 0
    var probedAt = 0
    var launchedAt: Int?
    let createdAt: Int
    var updatedAt = 0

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
    var address: String { addresses.strings.first { !$0.contains(":") } ?? addresses.strings.first ?? "" }

    var notReady: Fault { Fault(422, "Instance \(id) is not ready, status: \(status == "ACTIVE" ? "BUSY" : status).") }

    /// Throws 422 unless a job may start. A backup needs only its snapshot, so it gives way to what cures an instance.
    func requireIdle(healthy: Bool = false) throws {
        guard launchedAt != nil, task == nil || task == .backup && !healthy,
            !healthy || health.state == .healthy && !needsRole
        else { throw notReady }
    }

    /// Hands the instance to an operation, and saves it.
    mutating func begin(_ operation: OperationHeader, as task: Task, at now: Int, in rows: SQLConnection) throws {
        (jobID, self.task) = (operation.id, task)
        if task != .delete { fault = nil }
        try save(at: now, in: rows)
    }

    mutating func save(at now: Int, in rows: SQLConnection) throws {
        updatedAt = max(now, updatedAt + 1)
        try update(in: rows)
    }

    mutating func note(fault message: String, at now: Int) { (fault, faultAt) = (message, now) }

    func version(in rows: SQLConnection) throws -> DatastoreVersion { try .require(versionID, in: rows) }

    func replicas(in rows: SQLConnection) throws -> [Instance] {
        try Self.all(where: "replica_of = ? ORDER BY created_at, id", [.text(id)], in: rows)
    }

    /// The primary and all of its replicas, whichever of them this is.
    func replicaSet(in rows: SQLConnection) throws -> [Instance] {
        let primary = SQLValue.text(replicaOf ?? id)
        return try Self.all(where: "id = ? OR replica_of = ? ORDER BY created_at, id", [primary, primary], in: rows)
    }

    /// The settings that the guest should have.
    func settings(in rows: SQLConnection) throws -> JSONValue {
        try ConfigurationGroup.find(configurationID ?? "", in: rows)?.settings ?? [:]
    }

    /// The payload of its events.
    func notification(state: String = "active", in rows: SQLConnection) throws -> JSONValue {
        var payload: JSONValue = [
            "id": id.stored, "instance_id": id.stored, "tenant_id": projectID.stored, "user_id": userID.stored,
            "display_name": name.stored, "state": state.stored, "created_at": Time.view(createdAt),
        ]
        payload += [
            "instance_type": flavor.name.stored, "instance_type_id": flavor.id.stored, "volume_size": size.stored,
            "instance_size": flavor.ram.stored, "datastore": try version(in: rows).datastoreName.stored,
        ]
        return payload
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
}
