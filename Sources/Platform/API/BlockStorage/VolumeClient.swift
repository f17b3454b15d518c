package import JSON
package import PlatformKit

/// The block storage API, as other services use it. Calls block.
///
/// The caller chooses the ids of what it creates, and records them first, so every call is safe to repeat.
package struct VolumeClient: Sendable {
    /// The project that owns the local disks of all servers. Nobody can sign in to it, and it has no quota.
    package static let serverDiskProject = "server-disks"
    /// In the metadata of a blank volume of the compute service: the file system to make on it.
    package static let formatKey = "ringfort:format"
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
    package func show<View: VolumeResource>(_ type: View.Type, _ id: String) throws -> View {
        try send("GET", [View.name + "s", id]).read(type, View.name)
    }

    /// `nil` if there is none, or the caller may not see it.
    package func find<View: VolumeResource>(_ type: View.Type, _ id: String) throws -> View? {
        guard UUIDText.isOne(id) else { return nil }
        return try unlessMissing { try show(type, id) }
    }

    /// The first page of the caller's project's resources.
    package func list<View: VolumeResource>(_ type: View.Type, named name: String? = nil) throws -> [View] {
        let query = name.map { [(name: "name", value: $0)] } ?? []
        return try send("GET", [View.name + "s", "detail"], query: query).read([View].self, View.name + "s")
    }

    /// All volumes of the caller's project.
    package func allVolumes() throws -> [VolumeView] {
        try allPages(marker: \.id) {
            try send("GET", ["volumes", "detail"], query: $0).read([VolumeView].self, "volumes")
        }
    }

    /// Starts to back a volume up, incrementally if it has an earlier backup at the target. Returns the backup's id.
    package func backUp(volume: String, named name: String, to target: String?) throws -> String {
        struct Created: Decodable { let id: String }
        func body(isIncremental: Bool) -> JSONValue {
            let fields: JSONValue = [
                "volume_id": .string(volume), "name": .string(name), "container": JSONValue(target), "force": true,
                "incremental": .bool(isIncremental),
            ]
            return ["backup": fields]
        }
        let reply: Reply
        do {
            reply = try send("POST", ["backups"], body: body(isIncremental: true))
        } catch let fault as Fault where fault.code == Self.noParentBackup {
            reply = try send("POST", ["backups"], body: body(isIncremental: false))
        }
        return try reply.read(Created.self, "backup").id
    }

    /// `local` first.
    package func backupTargets() throws -> [BackupTargetView] {
        try send("GET", ["os-backup-targets"]).read([BackupTargetView].self, "backup_targets")
    }

    /// Returns the resource with the request's id, after creating it if there is none.
    @discardableResult
    package func ensure<Request: NewVolumeResource>(_ request: Request) throws -> Request.View {
        try find(Request.View.self, request.id)
            ?? create(Request.View.self, passing: ValueEncoder.encode(request, omittingNil: true))
    }

    /// Passes on a user's own request.
    package func create<View: VolumeResource>(_ type: View.Type, passing fields: JSONValue) throws -> View {
        try send("POST", [View.name + "s"], body: [View.name: fields]).read(type, View.name)
    }

    /// Starts to delete a resource, unless it is gone. Deleting an attachment fences whoever has served it.
    ///
    /// - Returns: false if it was gone.
    @discardableResult
    package func delete<View: VolumeResource>(_ type: View.Type, _ id: String, isForced: Bool = false) throws -> Bool {
        let query = isForced ? [(name: "force", value: "true")] : []
        return try unlessMissing { try send("DELETE", [View.name + "s", id], query: query) } != nil
    }

    /// Starts to delete a volume in any status together with its snapshots, unless it is gone.
    package func purge(volume id: String) throws {
        _ = try unlessMissing { try send("DELETE", ["volumes", id], query: [("force", "true"), ("cascade", "true")]) }
    }

    /// Starts to back a snapshot up. The service chooses the id, so a repeated call makes a second backup.
    package func backUp(
        snapshot: String, of volume: String, named name: String, to target: String?, isIncremental: Bool
    )
        throws
    {
        let fields: JSONValue = [
            "volume_id": .string(volume), "snapshot_id": .string(snapshot), "name": .string(name),
            "container": JSONValue(target), "incremental": .bool(isIncremental),
        ]
        try send("POST", ["backups"], body: ["backup": fields])
    }

    /// Starts to grow a volume to a size in GiB.
    package func extend(_ volume: String, to size: Int) throws {
        try send("POST", ["volumes", volume, "action"], body: ["os-extend": ["new_size": .integer(size)]])
    }

    package func reset(_ volume: String, to status: VolumeStatus) throws {
        try send("POST", ["volumes", volume, "action"], body: ["os-reset_status": ["status": status.stored]])
    }

    /// Lets a project have any amount of volumes, snapshots and backups.
    package func liftQuotas(of project: String) throws {
        let limits = unlimited("volumes", "snapshots", "gigabytes", "backups", "backup_gigabytes")
        try send("PUT", ["os-quota-sets", project], body: ["quota_set": limits])
    }

    /// The caller's volume types, to be passed on to a user.
    package func types() throws -> [JSONValue] { try send("GET", ["types"]).read([JSONValue].self, "volume_types") }

    /// Says where an attachment is used. A volume is `attaching` until `complete`.
    package func connect(attachment: String, host: String?, device: String) throws {
        let connector: JSONValue = ["host": JSONValue(host), "mountpoint": .string(device)]
        try send("PUT", ["attachments", attachment], body: ["attachment": ["connector": connector]])
    }

    package func complete(attachment: String) throws {
        try send("POST", ["attachments", attachment, "action"], body: ["os-complete": .null])
    }

    /// Starts to copy a volume into an image that waits for its bytes. Only for services.
    package func upload(_ volume: String, to image: String, format: String) throws {
        let request: JSONValue = ["image_id": .string(image), "image_name": "", "disk_format": .string(format)]
        try send("POST", ["volumes", volume, "action"], body: ["os-volume_upload_image": request])
    }

    /// The volume must not be open.
    package func apply(_ exchange: DiskExchange, to volume: String) throws {
        try send("PUT", ["volumes", volume, "exchange"], body: ["exchange": exchange.stored])
    }

    /// Whether a volume type with this name or id exists for the caller.
    package func hasType(_ name: String) throws -> Bool {
        struct VolumeType: Decodable { let id, name: String }
        return try send("GET", ["types"]).read([VolumeType].self, "volume_types").contains {
            $0.id == name || $0.name == name
        }
    }

    /// Why the last operation on a volume has failed.
    package func problem(of volume: String) throws -> String? {
        struct Message: Decodable { let userMessage: String }
        let reply = try send("GET", ["messages"], query: [("resource_uuid", volume)])
        return try reply.read([Message].self, "messages").first?.userMessage
    }

    @discardableResult
    func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(
            method, ["v3"] + path, query: query, body: body, as: caller, requestID: requestID, isByService: isByService)
    }
}
