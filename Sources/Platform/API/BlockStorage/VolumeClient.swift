import JSON
package import PlatformKit

/// The block storage API, as other services use it. Calls block.
///
/// The caller chooses the ids of what it creates, and records them first, so every call is safe to repeat.
package struct VolumeClient: Sendable {
    /// The project that owns the local disks of all servers. Nobody can sign in to it, and it has no quota.
    package static let serverDiskProject = "server-disks"
    /// In the metadata of a blank volume of the compute service: the file system to make on it.
    package static let formatKey = "ringfort:format"
    /// In the metadata of a volume of the compute service: it only shows its snapshot or backup, and copies nothing.
    package static let attachedBackupKey = "ringfort:attached_backup"
    /// In the metadata of a server's local disk: the server's project.
    package static let ownerKey = "ringfort:owner"
    /// An incremental backup was refused, because it would be the first.
    package static let noParentBackup = FaultCode("backup.noParent")

    private let service: LocalService
    private let caller: Caller
    private let requestID: String
    private let isByService: Bool

    /// Without `isByService`, a request may do no more than one from the caller's own client.
    package init(_ service: LocalService, as caller: Caller, requestID: String, isByService: Bool = true) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
        self.isByService = isByService
    }

    /// Throws a 404 `Fault` if there is none, or the caller may not see it.
    package func show<View: VolumeResource>(_ type: View.Type, _ id: ResourceID<View.Kind>) throws -> View {
        try send("GET", [View.name + "s", id.text]).view()
    }

    /// `nil` if there is none, or the caller may not see it.
    package func find<View: VolumeResource>(_ type: View.Type, _ id: ResourceID<View.Kind>) throws -> View? {
        guard UUIDText.isOne(id.text) else { return nil }
        return try unlessMissing { try show(type, id) }
    }

    /// The first page of the caller's project's resources.
    package func list<View: VolumeResource>(_ type: View.Type, named name: String? = nil) throws -> [View] {
        let query = VolumeQuery { $0.name = name.map { [$0] } ?? [] }.parameters
        return try send("GET", [View.name + "s", "detail"], query: query).view()
    }

    /// All volumes of a project, or of every project. For administrators.
    package func allVolumes(of project: String?) throws -> [VolumeView] {
        var query = VolumeQuery()
        query.list.allTenants = true
        if let project { query.projectID = [project] }
        return try allPages(marker: \.id.text) {
            try send("GET", ["volumes", "detail"], query: query.parameters + $0).view([VolumeView].self)
        }
    }

    /// One page, newest first.
    package func backups(_ query: VolumeBackupQuery) throws -> [BackupView] {
        try send("GET", ["backups", "detail"], query: query.parameters).view()
    }

    /// Starts to back a volume up, incrementally if it has an earlier backup at the target. Returns the backup's id.
    package func backUp(volume: VolumeID, named name: String, to target: String?) throws -> BackupID {
        var request = NewVolumeBackup(volumeID: volume, name: name, target: target)
        request.force = true
        request.incremental = true
        do { return try backUp(request) } catch let fault as Fault where fault.code == Self.noParentBackup {
            request.incremental = false
            return try backUp(request)
        }
    }

    private func backUp(_ request: NewVolumeBackup) throws -> BackupID {
        try send("POST", ["backups"], body: request.requestBody()).view(VolumeDataSummary<BackupView>.self).id
    }

    /// `local` first.
    package func backupTargets() throws -> [BackupTargetView] {
        try send("GET", ["os-backup-targets"]).view()
    }

    /// Returns the resource with the request's id, after creating it if there is none.
    @discardableResult
    package func ensure<Request: NewVolumeResource>(_ request: Request) throws -> Request.View {
        try request.chosenID.flatMap { try find(Request.View.self, $0) } ?? create(request)
    }

    /// Passes on a user's own request.
    package func create<Request: NewVolumeResource>(_ request: Request) throws -> Request.View {
        try send("POST", [Request.View.name + "s"], body: request.requestBody()).view()
    }

    /// Starts to delete a resource, unless it is gone. Deleting an attachment fences whoever has served it.
    ///
    /// - Returns: false if it was gone.
    @discardableResult
    package func delete<View: VolumeResource>(_ type: View.Type, _ id: ResourceID<View.Kind>, isForced: Bool = false)
        throws -> Bool
    {
        let query = DeleteVolumeQuery { $0.force = isForced }.parameters
        return try unlessMissing { try send("DELETE", [View.name + "s", id.text], query: query) } != nil
    }

    /// Starts to delete a volume in any status together with its snapshots, unless it is gone.
    package func purge(volume id: VolumeID) throws {
        var query = DeleteVolumeQuery()
        query.force = true
        query.cascade = true
        _ = try unlessMissing { try send("DELETE", ["volumes", id.text], query: query.parameters) }
    }

    /// Starts to back a snapshot up. The service chooses the id, so a repeated call makes a second backup.
    package func backUp(
        snapshot: SnapshotID, of volume: VolumeID, named name: String, to target: String?, isIncremental: Bool
    )
        throws
    {
        var request = NewVolumeBackup(volumeID: volume, name: name, target: target)
        request.snapshotID = snapshot
        request.incremental = isIncremental
        _ = try backUp(request)
    }

    /// Starts to grow a volume to a size in GiB.
    package func extend(_ volume: VolumeID, to size: Int) throws {
        try act(on: volume, ExtendVolumeRequest { $0.newSize = size })
    }

    package func reset(_ volume: VolumeID, to status: VolumeStatus) throws {
        try act(on: volume, ResetVolumeRequest { $0.status = status })
    }

    /// Lets a project have any amount of volumes, snapshots and backups.
    package func liftQuotas(of project: String) throws {
        var request = VolumeQuotaRequest()
        for name in ["volumes", "snapshots", "gigabytes", "backups", "backup_gigabytes"] {
            request.quotas[name] = Quotas.unlimited
        }
        try send("PUT", ["os-quota-sets", project], body: request.requestBody())
    }

    /// The caller's volume types, to be passed on to a user.
    package func types() throws -> [VolumeTypeView] { try send("GET", ["types"]).view() }

    /// Says where an attachment is used. A volume is `attaching` until `complete`.
    package func connect(attachment: AttachmentID, host: String?, device: String) throws {
        var request = ConnectAttachmentRequest()
        request.connector.host = host
        request.connector.mountpoint = device
        try send("PUT", ["attachments", attachment.text], body: request.requestBody())
    }

    package func complete(attachment: AttachmentID) throws {
        try send("POST", ["attachments", attachment.text, "action"], body: Ignored().requestBody(in: "os-complete"))
    }

    /// Starts to copy a volume into an image that waits for its bytes. Only for services.
    package func upload(_ volume: VolumeID, to image: ImageID, format: String) throws {
        var request = UploadVolumeRequest()
        request.imageID = image
        request.diskFormat = format
        try act(on: volume, request)
    }

    /// The volume must not be open.
    package func apply(_ exchange: DiskExchange, to volume: VolumeID) throws {
        try send("PUT", ["volumes", volume.text, "exchange"], body: exchange.requestBody())
    }

    /// Whether a volume type with this name or id exists for the caller.
    package func hasType(_ name: String) throws -> Bool {
        try types().contains { $0.id.text == name || $0.name == name }
    }

    /// Why the last operation on a volume, a snapshot or a backup has failed.
    package func problem<Kind>(of id: ResourceID<Kind>) throws -> String? {
        let query = VolumeMessageQuery { $0.resourceUUID = [id.text] }
        return try send("GET", ["messages"], query: query.parameters).view([VolumeMessageView].self).first?.userMessage
    }

    private func act(on volume: VolumeID, _ action: some Document) throws {
        try send("POST", ["volumes", volume.text, "action"], body: action.requestBody())
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(
            method, ["v3"] + path, query: query, body: body, as: caller, requestID: requestID, isByService: isByService)
    }
}
