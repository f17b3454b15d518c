import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A server. Everything that it holds in other services is recorded here before it is created, so that deleting it
/// at any moment leaves nothing behind.
struct Server: Record {
    typealias State = ServerState
    typealias Task = ServerTask

    static let table = "server"

    var id = ""
    var number = 0
    let projectID, userID: String
    var name: String
    var hostname = ""
    var description: String?
    var flavor: Flavor
    var flavorID: String
    /// What counts against the quota: the larger flavor during a resize, and nothing after a failed creation.
    var cores, ram: Int
    /// `nil` if the server boots from a volume.
    var imageID: String?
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
    var diskConfig = "MANUAL"
    var reservationID = ""
    var launchIndex = 0
    var requestedZone, groupID: String?
    var sameHost: [String] = []
    var differentHost: [String] = []
    var disks: [ServerDisk] = []
    var interfaces: [ServerInterface] = []
    /// For the ports that are made with the server.
    var securityGroupIDs: [String] = []
    /// These two are copies of what the networking service says; see `NetworkCache`.
    var addresses = AddressList()
    var securityGroups: [GroupName] = []
    var host: String?
    /// During a migration, the destination until the server is switched over, and then the source.
    var otherHost, migrationID: String?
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

    var portIDs: [String] { interfaces.compactMap(\.portID) }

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

    /// Throws if a server that is not deleted has the port or volume with this id.
    static func requireUnused(_ id: String, column: String, in project: String, _ rows: SQLConnection) throws {
        let condition = "project_id = ? AND deleted_at IS NULL AND \(column) LIKE ?"
        guard try count(where: condition, [.text(project), .text("%_id\": \"\(id)\"%")], in: rows) > 0 else { return }
        throw column == "disks"
            ? Fault.invalid("Invalid volume: Volume \(id) is in use.") : .conflict("Port \(id) is still in use.")
    }

    var notification: JSONValue {
        let identity: JSONValue = [
            "instance_id": id.stored, "tenant_id": projectID.stored, "user_id": userID.stored,
            "display_name": name.stored, "hostname": hostname.stored, "host": host.stored, "node": host.stored,
            "state": vmState.stored, "state_description": (taskState?.rawValue ?? "").stored,
            "metadata": metadata.stored, "image_ref_url": imageID.stored,
            "message": fault.map(HostDetail.removed).stored,
        ]
        let usage: JSONValue = [
            "instance_type": flavor.name.stored, "instance_flavor_id": flavorID.stored, "vcpus": flavor.vcpus.stored,
            "memory_mb": flavor.ram.stored, "root_gb": flavor.disk.stored, "ephemeral_gb": flavor.ephemeral.stored,
            "disk_gb": .integer(flavor.disk + flavor.ephemeral), "created_at": Timestamp.view(createdAt),
            "launched_at": Timestamp.view(launchedAt), "deleted_at": Timestamp.view(deletedAt),
        ]
        let local = disks.filter { $0.isLocal && [.root, .ephemeral, .swap].contains($0.role) }
        let size = local.filter { $0.state == .attached }.reduce(0) { $0 + $1.size }
        return identity + usage + ["local_disk_gb": .integer(size)]
    }
}

/// What booting needs to know about an image, which may be deleted while the server lives.
struct BootImage: StoredValue {
    var kernelID, ramdiskID: String?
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
    }

    enum Source: String, StoredValue { case existing, image, snapshot, clone, blank, restorePoint }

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
    var volumeID = ""
    var role: Role
    var source: Source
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
    var state = State.staged
    /// Whether reverting the pending resize discards it.
    var isTentative = false
    var attachmentID = ""
    /// During a move: the attachment that is to be deleted.
    var staleAttachmentID: String?

    var isInGuest: Bool { state == .attached || state == .detaching }

    /// Gives up a disk that the server never got, or no longer needs. A user's own volume is only detached.
    mutating func discard() {
        state = .discarded
        deletesWithServer = source != .existing
    }
}

/// A port that a server has, or is about to get.
struct ServerInterface: StoredValue {
    /// `nil` until the port has been created.
    var portID: String?
    var networkID: String
    var requestedAddress, tag: String?
    /// Whether the user has made the port, which then outlives the server.
    var isPreexisting = false
    /// For a restored port: exactly these groups. Otherwise it gets the server's.
    var securityGroupIDs: [String]?
    /// False for a restored port whose original had none.
    var hasPortSecurity: Bool?
    var macAddress = ""
    var mtu = 1500
    var isInGuest = true
}
