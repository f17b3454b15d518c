import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The use of a volume by a server or a host.
struct VolumeAttachment: Owned {
    typealias Status = AttachmentStatus
    typealias Mode = AttachmentMode

    static let table = "attachment"
    static let kind = "Volume attachment"

    let id: AttachmentID
    let projectID: String
    let volumeID: VolumeID
    var instanceID: ServerID?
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
        try change.rows.run("INSERT OR IGNORE INTO detachment VALUES (?, ?)", [id.sql, .integer(change.now)])
    }

    var summary: AttachmentSummary {
        AttachmentSummary {
            $0.id = id
            $0.status = status
            $0.volumeID = volumeID
            $0.instance = instanceID
        }
    }

    func detail(in rows: SQLConnection) throws -> AttachmentView {
        var view = AttachmentView()
        view.summary = summary
        view.attachMode = mode
        view.attachedAt = attachedAt.map { Moment($0) }
        if status != .reserved,
            var connection = try Volume.find(volumeID, in: rows)?.connectionInfo(mode: mode, in: rows)
        {
            connection.attachmentID = id
            view.connectionInfo = .first(connection)
        }
        return view
    }
}

extension Volume {
    /// Holds no secret: a host reaches the disk with `ringfort volume export --attachment`, which
    /// needs a node's data directory.
    func connectionInfo(mode: VolumeAttachment.Mode, in rows: SQLConnection) throws -> VolumeConnectionView {
        let qos = try VolumeType.of(self, in: rows).qosID.flatMap { try QosSpec.find($0, in: rows) }
        var view = VolumeConnectionView()
        view.data.volumeID = id
        view.data.accessMode = mode
        view.data.qosSpecs = qos?.consumer == .backEnd ? nil : qos?.specs
        return view
    }

    /// `nil` for an attached backup.
    func diskToServe() throws -> Disk? { try manifestID == nil ? existingDisk() : nil }

    /// Adds an attachment. A second one is allowed only for the same server, which is then migrating.
    mutating func attach(
        instance: ServerID?, host: String?, device: String?, mode: VolumeAttachment.Mode?,
        as status: VolumeAttachment.Status,
        isExport: Bool = false, managedAs managedID: AttachmentID? = nil, _ change: Change
    ) throws -> VolumeAttachment {
        do {
            try require(.available, .reserved, .attaching, .inUse, to: "attach it")
        } catch let fault as Fault where self.status == .extending && jobID != nil {
            // A server that is changing hosts waits for it.
            throw fault.with(ServerFault.busy)
        }
        _ = try diskToServe()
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
            instanceID: instance, hostName: host, device: device,
            mode: mode ?? (isReadonly == true ? .ro : .rw), status: status, isExport: isExport, isServed: isExport,
            isManaged: managedID != nil, attachedAt: status == .attached ? change.now : nil, createdAt: change.now)
        try attachment.insert(in: change.rows)
        try attachmentsChanged(event: status == .attached ? "attach.end" : nil, change)
        return attachment
    }

    /// Saves the status that the attachments imply, unless a job is working on the volume.
    mutating func attachmentsChanged(event: String?, _ change: Change) throws {
        if jobID == nil, disk != nil || manifestID != nil, status != .awaitingTransfer { try settle(in: change.rows) }
        try change.save(self, event: event)
    }
}
