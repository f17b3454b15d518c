import PlatformKit
import SQL
import ServiceAPI

/// A server. Everything that it holds in other services is recorded here before it is created, so that deleting it
/// at any moment leaves nothing behind.
struct Server: Record {
    typealias State = ServerState
    typealias Task = ServerTask

    static let table = "server"

    var id = ServerID.blank
    var number = 0
    let projectID, userID: String
    var name: String
    var hostname = ""
    var description: String?
    var flavor: Flavor
    var flavorID: FlavorID
    /// What counts against the quota: the larger flavor during a resize, and nothing after a failed creation.
    var cores, ram: Int
    /// `nil` if the server boots from a volume.
    var imageID: ImageID?
    var image = BootImage()
    var rescueImage: BootImage?
    var keyName, keyType, publicKey, userData: String?
    var hasConfigDrive = false
    /// A password that a request has just set, or that an earlier release has stored. Saving encrypts or drops it.
    var adminPass: String?
    var encryptedAdminPass: String?
    /// What the guest has sent to the metadata service, encrypted with its key pair.
    var postedPassword: String?
    var metadata: [String: String] = [:]
    var tags: [String] = []
    var accessV4 = ""
    var accessV6 = ""
    var diskConfig = ServerDiskConfig.manual
    var reservationID = ""
    var launchIndex = 0
    var requestedZone: String?
    var groupID: ServerGroupID?
    var sameHost: [ServerID] = []
    var differentHost: [ServerID] = []
    var disks: [ServerDisk] = []
    var interfaces: [ServerInterface] = []
    /// For the ports that are made with the server.
    var securityGroupIDs: [SecurityGroupID] = []
    /// These two are copies of what the networking service says; see `NetworkCache`.
    var addresses = AddressList()
    var securityGroups: [GroupName] = []
    var host: String?
    /// During a migration, the destination until the server is switched over, and then the source.
    var otherHost: String?
    var migrationID: MigrationID?
    /// The host that it has left for that host's maintenance.
    var returnsTo: String?
    /// The row is from a backup, and no host has found its guest to match. Until then agents leave the guest alone.
    var isUnconfirmed: Bool?
    var vmState = State.building
    var taskState: Task?
    /// `impliedStatus`, for lists to filter by.
    var status = "BUILD"
    var powerState = ServerPower.unknown
    /// The operation that has set `taskState`, and the last of all unfinished ones.
    var jobID, lastJobID: String?
    /// `owner` or `admin`.
    var lockedBy, lockedReason, fault: String?
    var faultAt: Int64?
    var createdAt: Int64 = 0
    var updatedAt: Int64 = 0
    var launchedAt, deletedAt: Int64?

    static func instanceName(_ number: Int) -> String { "instance-" + String(1 << 32 + number, radix: 16).dropFirst() }

    var impliedStatus: String {
        switch (vmState, taskState) {
        case (_, .rebooting?): "REBOOT"
        case (_, .rebootingHard?): "HARD_REBOOT"
        case (_, .rebuilding?): "REBUILD"
        case (_, .resizePrep?): "RESIZE"
        case (_, .resizeReverting?): "REVERT_RESIZE"
        case (_, .migrating?): "MIGRATING"
        case (.building, _): "BUILD"
        case (.stopped, _): "SHUTOFF"
        case (.rescued, _): "RESCUE"
        case (.resized, _): "VERIFY_RESIZE"
        default: vmState.rawValue.uppercased()
        }
    }

    /// The disk that the server boots from, apart from a CD or a rescue disk.
    var rootDisk: ServerDisk? { disks.first { $0.role == .root && $0.isInGuest } }

    var portIDs: [PortID] { interfaces.compactMap(\.portID) }

    /// Throws 409 unless the server is idle in one of the states, and the caller may change it.
    func require(_ states: [State], to action: String, _ call: Call, during tasks: [Task] = []) throws {
        try requireUnlocked(call)
        func refusal(_ what: String) -> Fault { .conflict("Cannot '\(action)' instance \(id) while it is in \(what)") }
        guard states.contains(vmState) else { throw refusal("vm_state \(vmState.rawValue)") }
        if let taskState, !tasks.contains(taskState) {
            throw refusal("task_state \(taskState.rawValue)").with(ServerFault.busy)
        }
        guard launchedAt != nil else {
            throw Fault.conflict("Cannot '\(action)' instance \(id): it was never launched")
        }
        guard taskState != nil || jobID == nil else {
            throw refusal("an operation that has not finished").with(ServerFault.busy)
        }
    }

    func requireUnlocked(_ call: Call) throws {
        guard lockedBy == nil || call.isAdmin else { throw Fault.conflict("Instance \(id) is locked") }
    }

    mutating func use(_ flavor: Flavor) {
        (self.flavor, flavorID, cores, ram) = (flavor, flavor.id, flavor.vcpus, flavor.ram)
    }

    /// Records the state that an operation has brought the guest to.
    mutating func settle(as state: State) {
        let power: [State: ServerPower] = [
            .stopped: .shutDown, .shelved: .shutDown, .paused: .paused, .suspended: .suspended, .deleted: .unknown,
            .error: powerState,
        ]
        vmState = state
        powerState = power[state] ?? .running
        if state != .error { (fault, faultAt) = (nil, nil) }
    }

    mutating func fail(with problem: String, at time: Int64) {
        vmState = .error
        fault = problem
        faultAt = time
    }

    /// Throws if one of the project's servers has the volume.
    static func requireUnused(_ id: VolumeID, in project: String, _ rows: SQLConnection) throws {
        guard try exists(with: ["volume_id": id.text], among: "disks", in: project, rows) else { return }
        throw Fault.invalid("Invalid volume: Volume \(id) is in use.")
    }

    /// Throws if one of the project's servers has the port.
    static func requireUnused(_ id: PortID, in project: String, _ rows: SQLConnection) throws {
        guard try exists(with: ["port_id": id.text], among: "interfaces", in: project, rows) else { return }
        throw Fault.conflict("Port \(id) is still in use.")
    }

    private static func exists(
        with device: [String: String], among column: String, in project: String, _ rows: SQLConnection
    ) throws -> Bool {
        let condition = "project_id = ? AND deleted_at IS NULL AND json_contains(\(column), ?)"
        return try count(where: condition, [.text(project), SQLValue(json: [device].stored)], in: rows) > 0
    }
}

/// What booting needs to know about an image, which may be deleted while the server lives.
struct BootImage: StoredValue {
    var kernelID, ramdiskID: ImageID?
    var properties: [String: String] = [:]
    /// The buses that the server's block device mappings have chosen. They prevail over those of any later image.
    var diskBus, cdromBus: String?

    mutating func use(diskBus: String?, cdromBus: String?) {
        self.diskBus = diskBus
        self.cdromBus = cdromBus
        if let diskBus { properties["hw_disk_bus"] = diskBus }
        if let cdromBus { properties["hw_cdrom_bus"] = cdromBus }
    }
}

/// A volume that a server has, or is about to get or lose.
struct ServerDisk: StoredValue {
    enum Role: String, StoredValue {
        case root, data, ephemeral, swap, cdrom, rescue, copy
        /// Holds the UEFI variables and the TPM's state. The guest does not see it as a disk.
        case firmware
        /// Shows a disk of a snapshot or a backup, read-only.
        case backup
    }

    enum Source: String, StoredValue { case existing, image, snapshot, clone, blank, restorePoint, volumeBackup }

    enum State: String, StoredValue {
        /// Being created or attached. The guest does not have it yet.
        case staged
        case attached, detaching
        /// Replaced by a resize or a rebuild, and kept until that is confirmed or has succeeded.
        case kept
        /// To be detached, and deleted if it is deleted with the server.
        case discarded
    }

    /// For a volume that does not exist yet, empty until the disk is staged.
    var volumeID = VolumeID.blank
    var role: Role
    var source: Source
    /// Of the kind that `source` names.
    var sourceID: String?
    /// Which disk of an OVA image it is made of, from 1. `nil` for the first.
    var ovaDisk: Int?
    /// In GiB.
    var size = 0
    var volumeType: String?
    /// The file system that a blank disk is made with.
    var format: String?
    /// Whether the volume is hidden from the user, and stands for what Nova keeps on a host's disk.
    var isLocal = true
    var deletesWithServer = true
    var device = ""
    /// For a volume that was attached later: the bus that it got then. Others have the server's.
    var bus: String?
    var bootIndex: Int?
    var tag: String?
    var isReadOnly = false
    /// For a volume that was attached later: when, in microseconds since 1970. `nil` if 0.11 or earlier attached it.
    var addedAt: Int64?
    /// For the role of that name.
    var backup: AttachedBackup?
    var state = State.staged
    /// Whether reverting the pending resize discards it.
    var isTentative = false
    var attachmentID = AttachmentID.blank
    /// During a move: the attachment that is to be deleted.
    var staleAttachmentID: AttachmentID?

    var isInGuest: Bool { state == .attached || state == .detaching }
    var sourceImageID: ImageID? { source == .image ? sourceID.map { ImageID($0) } : nil }

    /// Makes the stale attachment the present one, and the reverse.
    mutating func exchangeAttachments() {
        guard let stale = staleAttachmentID else { return }
        staleAttachmentID = attachmentID
        attachmentID = stale
    }

    /// Gives up a disk that the server never got, or no longer needs. A user's own volume is only detached.
    mutating func discard() {
        state = .discarded
        deletesWithServer = source != .existing
    }
}

/// A port that a server has, or is about to get.
struct ServerInterface: StoredValue {
    /// `nil` until the port has been created.
    var portID: PortID?
    var networkID: NetworkID
    var requestedAddress, tag: String?
    /// Whether the user has made the port, which then outlives the server.
    var isPreexisting = false
    /// For a restored port: exactly these groups. Otherwise it gets the server's.
    var securityGroupIDs: [SecurityGroupID]?
    /// False for a restored port whose original had none.
    var hasPortSecurity: Bool?
    var macAddress = ""
    var mtu = 1500
    var isInGuest = true
}
