import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The use of a volume by a server or a host.
struct VolumeAttachment: Owned {
    enum Status: String, StoredValue {
        case reserved, attaching, attached
    }

    enum Mode: String, StoredValue {
        case rw, ro
    }

    static let (table, kind) = ("attachment", "Volume attachment")

    let id: String
    let projectID: String
    let volumeID: String
    var instanceID: String?
    var hostName: String?
    var device: String?
    var mode: Mode
    var status: Status
    /// Whether `ringfort volume export` has made it.
    var isExport = false
    /// Whether an export has been started for it, which must be fenced when it is removed.
    var isServed = false
    /// Whether the compute service has made it, and is the one to delete it.
    var isManaged = false
    var attachedAt: Int64?
    let createdAt: Int64

    /// For how long an export can learn that its attachment has been removed.
    static let detachmentLifetime = Duration.seconds(7 * 86_400).microseconds

    /// Deletes it, and has its export end.
    func remove(_ change: Change) throws {
        try delete(in: change.rows)
        try change.rows.run("INSERT OR IGNORE INTO detachment VALUES (?, ?)", [.text(id), .integer(change.now)])
    }

    var summary: JSONValue {
        ["id": .string(id), "status": status.stored, "instance": JSONValue(instanceID), "volume_id": .string(volumeID)]
    }

    /// As in Cinder, only administrators and services learn the host, which is a hypervisor.
    func viewInVolume(for call: Call) -> JSONValue {
        let host = call.isAdmin || call.caller?.isService == true ? hostName : nil
        return [
            "id": .string(volumeID), "attachment_id": .string(id), "volume_id": .string(volumeID),
            "server_id": JSONValue(instanceID), "host_name": JSONValue(host), "device": JSONValue(device),
            "attached_at": Timestamp.view(attachedAt),
        ]
    }

    func detail(in rows: SQLConnection) throws -> JSONValue {
        let volume = status == .reserved ? nil : try Volume.find(volumeID, in: rows)
        let connection = try volume?.connectionInfo(mode: mode, in: rows).with([
            JSONMember("attachment_id", .string(id))
        ])
        return summary.with([
            JSONMember("attach_mode", mode.stored), JSONMember("connection_info", connection ?? [:]),
            JSONMember("attached_at", Timestamp.view(attachedAt)), JSONMember("detached_at", .null),
        ])
    }
}

extension Volume {
    /// Holds no secret: a host reaches the disk with `ringfort volume export --attachment`, which
    /// needs a node's data directory.
    func connectionInfo(mode: VolumeAttachment.Mode, in rows: SQLConnection) throws -> JSONValue {
        let qos = try VolumeType.of(self, in: rows).qosID.flatMap { try QosSpec.find($0, in: rows) }
        let data: JSONValue = [
            "volume_id": .string(id), "access_mode": mode.stored, "encrypted": false, "discard": true,
            "qos_specs": qos.flatMap { $0.consumer == .backEnd ? nil : $0.specs }.stored,
        ]
        return ["driver_volume_type": "ringfort", "data": data]
    }

    /// Adds an attachment. A second one is allowed only for the same server, which is then migrating.
    mutating func attach(
        instance: String?, host: String?, device: String?, mode: VolumeAttachment.Mode?,
        as status: VolumeAttachment.Status,
        isExport: Bool = false, managedAs managedID: String? = nil, _ change: Change
    ) throws -> VolumeAttachment {
        do {
            try require(.available, .reserved, .attaching, .inUse, to: "attach it")
        } catch let fault as Fault where self.status == .extending && jobID != nil {
            // A server that is changing hosts waits for it.
            throw fault.with(ServerFault.busy)
        }
        _ = try existingDisk()
        let others = try attachments(in: change.rows)
        guard others.count < 2, others.allSatisfy({ instance != nil && $0.instanceID == instance }),
            managedID != nil || !others.contains(where: \.isManaged)
        else {
            throw Fault.invalid("Invalid volume: Volume \(id) is already attached or reserved.")
        }
        guard mode != .rw || isReadonly != true else {
            throw Fault.invalid("Invalid attaching mode 'rw' for volume \(id), which is read-only.")
        }
        let attachment = VolumeAttachment(
            id: managedID ?? change.newID(), projectID: projectID, volumeID: id,
            instanceID: try instance.map { try Validation.uuid($0, "instance_uuid") },
            hostName: try Validation.text(host, "host_name"), device: try Validation.text(device, "mountpoint"),
            mode: mode ?? (isReadonly == true ? .ro : .rw), status: status, isExport: isExport, isServed: isExport,
            isManaged: managedID != nil, attachedAt: status == .attached ? change.now : nil, createdAt: change.now)
        try attachment.insert(in: change.rows)
        try attachmentsChanged(event: status == .attached ? "attach.end" : nil, change)
        return attachment
    }

    /// Saves the status that the attachments imply, unless a job is working on the volume.
    mutating func attachmentsChanged(event: String?, _ change: Change) throws {
        if jobID == nil, disk != nil, status != .awaitingTransfer { try settle(in: change.rows) }
        try change.save(self, event: event)
    }
}
