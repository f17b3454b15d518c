import JSON
import ServiceAPI
import PlatformKit
import SQL

/// The actions that boot a server from another image, or make an image of it.
struct ImageActions: Sendable {
    let context: Context

    var all: [Action] {
        [
            Action("rebuild", .writer("servers:rebuild"), rebuild), Action("rescue", .writer("os-rescue"), rescue),
            Action("createImage", .writer("servers:create_image"), createImage),
            Action("createBackup", .writer("os-create-backup"), createBackup),
        ]
    }

    private func rebuild(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let imageRef: String
            let preserveEphemeral: Bool?
        }
        let members: Call.Members = ["key_name": 54...latest, "user_data": 57...latest]
        let body: Both<Request, Both<ServerFields, GuestFields>> = try call.request(
            "rebuild", members.merging(ServerFields.members) { $1 }.merging(GuestFields.members) { $1 })
        let (plan, known) = (DiskPlan(context: context, call: call), try context.server(call))
        let image = try plan.find(image: body.first.imageRef)
        let boot = try plan.bootImage(image.fields, known.flavor)
        let spare = known.imageID == nil && call.minor >= 93 ? try spareRoot(of: known, with: image, call) : nil
        // Zeros would take the place of the root disk.
        if known.imageID != nil { try DiskPlan.requireData(in: image) }
        let isUnsized = known.imageID != nil && known.flavor.disk == 0 && !call.isAdmin
        let added = isUnsized ? DiskPlan.size(of: image) - DiskPlan.maxUnsizedDisk(of: known) : 0
        let free = try added > 0 ? context.volumes(as: .nova, call.id).freeGibibytes(of: known.projectID) : nil
        var view = JSONValue.null
        try context.start(call) { server, header, change in
            try server.require([.active, .stopped, .error], to: "rebuild", call)
            try Usage.require(diskBeyondFlavors: added, free: free, in: server.projectID, change.rows)
            try body.second.first.apply(to: &server, given: call.body["rebuild"], call)
            let password = try body.second.second.apply(to: &server, given: call.body["rebuild"], call, change.rows)
            view = ["adminPass": password.stored]
            var operation = RebuildServer(header: header)
            guard server.imageID != nil || spare != nil else {
                let original = server.image.properties["image_id"] ?? server.disks.first?.sourceID
                guard original == image.id else {
                    throw Fault.invalid(
                        "Unable to rebuild with a different image for a volume-backed server. That needs microversion 2.93."
                    )
                }
                return operation
            }
            let old = server.disks.filter {
                $0.isLocal && $0.isInGuest && ($0.role != .ephemeral || body.first.preserveEphemeral != true)
            }
            let blank = old.filter { [.ephemeral, .swap].contains($0.role) }.map {
                ServerDisk(
                    role: $0.role, source: .blank, size: $0.size, format: $0.format, device: $0.device, bus: $0.bus,
                    tag: $0.tag)
            }
            var boot = boot
            if spare != nil { boot.properties["image_id"] = image.id }
            boot.use(diskBus: server.image.diskBus, cdromBus: server.image.cdromBus)
            let firmware = GuestProperties(image: boot.properties, flavor: server.flavor).firmwareDisks
            let new = try (spare == nil ? plan.bootDisks(image, for: server) : []) + blank + firmware
            operation.spare = spare.flatMap { server.stage([$0], change).first }
            operation.staged = server.stage(new, change)
            operation.replaced = old.map(\.volumeID)
            operation.previousImageID = server.imageID
            operation.previousImage = server.image
            (server.imageID, server.image, server.postedPassword, server.rescueImage) = (
                spare == nil ? image.id : nil, boot, nil, nil
            )
            // A server can always be rebuilt with the properties that it runs with.
            if boot.properties != operation.previousImage?.properties { try server.accept(boot) }
            return operation
        } then: { rows in
            view = try ServerViews.reply(call, for: .rebuild, in: rows, at: context.world.now) + view
        }
        return Reply(202, ["server": view], headers: [("Location", call.location("servers", call["id"]))])
    }

    /// A volume like the server's root volume, with another image.
    private func spareRoot(of server: Server, with image: ImageClient.Image, _ call: Call) throws -> ServerDisk {
        try DiskPlan.requireData(in: image)
        guard let root = server.rootDisk, !root.isReadOnly, image.diskFormat != "iso" else {
            throw Fault.invalid("Rebuilding needs a writable root volume, and an image that is not a CD.")
        }
        let volume = try context.volumes(as: .nova, call.id).show(VolumeView.self, root.volumeID)
        guard DiskPlan.size(of: image) <= volume.size else {
            throw Fault.invalid("The image needs \(DiskPlan.size(of: image)) GiB. Extend the root volume first.")
        }
        return ServerDisk(
            role: .copy, source: .image, sourceID: image.id, size: volume.size, volumeType: volume.volumeTypeID)
    }

    private func rescue(_ call: Call) throws -> Reply {
        struct Request: Decodable { let adminPass, rescueImageRef: String? }
        let request: Request = try call.request("rescue")
        let known = try context.server(call)
        try known.require([.active, .stopped, .error], to: "rescue", call)
        let rescue = try rescueDisk(named: request.rescueImageRef.nonEmpty, for: known, call)
        let password = try Validation.password(request.adminPass)
        try context.start(call) { server, header, change in
            try server.require([.active, .stopped, .error], to: "rescue", call)
            var disk = rescue.disk
            disk.device = try DiskPlan.freeDevice(among: server.disks)
            let earlier = server.disks.filter { $0.role == .rescue }.map(\.volumeID)
            let staged = server.stage([disk], change)
            (server.rescueImage, server.adminPass) = (rescue.image, server.hasConfigDrive ? password : nil)
            if rescue.image.properties != server.image.properties {
                try PropertyRules.check(rescueImage: rescue.image.properties)
                try server.accept(rescue.image)
            }
            return RescueServer(header: header, staged: staged, replaced: earlier)
        }
        return Reply(200, ["adminPass": password.stored])
    }

    /// The disk with the named image, or else with the server's own.
    private func rescueDisk(named reference: String?, for server: Server, _ call: Call) throws -> (
        disk: ServerDisk, image: BootImage
    ) {
        let rootImage = server.rootDisk.flatMap { $0.source == .image ? $0.sourceID : nil }
        guard let own = server.imageID ?? server.image.properties["image_id"] ?? rootImage ?? reference else {
            throw Fault.invalid("The server's root volume was not made of an image. Name a rescue image.")
        }
        var disk = ServerDisk(role: .rescue, source: .image, sourceID: own)
        if reference == nil, server.imageID != nil, try context.images(as: call.user, call.id).find(own) == nil {
            // Block storage keeps a deleted image for as long as a server has a disk that was made of it.
            disk.size = server.disks.filter { $0.isLocal && [.root, .cdrom].contains($0.role) }.map(\.size).max() ?? 1
            return (disk, server.image)
        }
        let plan = DiskPlan(context: context, call: call)
        let image = try plan.find(image: reference ?? own)
        try DiskPlan.requireData(in: image)
        (disk.sourceID, disk.size) = (image.id, DiskPlan.size(of: image))
        let maxSize = DiskPlan.maxUnsizedDisk(of: server)
        guard disk.size <= maxSize else { throw Fault.invalid("A rescue image can need at most \(maxSize) GiB.") }
        return (disk, try plan.bootImage(image.fields, server.flavor))
    }

    private func createImage(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name: String
            let metadata: [String: String]?
        }
        let request: Request = try call.request("createImage")
        return try snapshot(
            call, name: request.name, request.metadata,
            ["image_type": request.metadata?["image_type"] ?? "snapshot"])
    }

    private func createBackup(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name, backupType: String
            let rotation: Int
            let metadata: [String: String]?
        }
        let request: Request = try call.request("createBackup")
        // Images have whole seconds, which do not order backups.
        let properties = [
            "image_type": "backup", "backup_type": try Validation.name(request.backupType, "backup_type"),
            "backup_time": Timestamp.view(context.world.now).string ?? "",
        ]
        return try snapshot(
            call, name: request.name, request.metadata, properties,
            rotation: Validation.number(request.rotation, "rotation"))
    }

    /// Creates the image with the caller's rights, and an operation that fills it. Only a backup has a `rotation`.
    private func snapshot(
        _ call: Call, name: String, _ metadata: [String: String]?, _ own: [String: String],
        rotation: Int? = nil
    ) throws -> Reply {
        let (known, states) = (try context.server(call), [Server.State.active, .stopped, .paused, .suspended])
        let action = rotation == nil ? SnapshotServer.names.action : BackUpServer.names.action
        try known.require(states, to: action, call)
        guard rotation == nil || known.imageID != nil else {
            throw Fault.invalid("Backup is not supported for volume-backed instances.")
        }
        try context.read { try Usage.require("metadata_items", total: metadata?.count ?? 0, in: known.projectID, $0) }
        var snapshots: [String: String] = [:]
        var properties = known.image.properties.filter { !Self.uninherited.contains($0.key) }
        properties.merge(try Validation.metadata(metadata).merging(own) { $1 }) { $1 }
        (properties["instance_uuid"], properties["base_image_ref"]) = (known.id, known.imageID ?? "")
        if known.imageID == nil {
            let volumes = known.disks.filter { !$0.isLocal && $0.isInGuest }
            for disk in volumes { snapshots[disk.volumeID] = context.world.newID() }
            properties["block_device_mapping"] = JSONValue.array(volumes.map { mapping($0, snapshots) }).text
            (properties["bdm_v2"], properties["root_device_name"]) = ("True", DiskPlan.rootDevice)
        }
        let images = try context.images(as: call.user, call.id)
        // The image belongs to whoever asks for it. As in Nova, the server's owner can use an administrator's.
        let isShared = try call.projectID != known.projectID
        let image = try images.create(
            name: Validation.name(name), diskFormat: known.imageID == nil ? "raw" : ImageCopy.format,
            containerFormat: "bare", visibility: isShared ? "shared" : "private", isProtected: false,
            properties: properties.filter { !ImageClient.managedFields.contains($0.key) },
            minDisk: known.rootDisk?.size ?? 0, minRAM: Int(known.image.properties["min_ram"] ?? "") ?? 0)
        do {
            if isShared { try images.share(image.id, with: known.projectID) }
            try context.start(call) { server, header, change in
                try server.require(states, to: action, call)
                var clones: [ServerDisk] = []
                if let root = server.rootDisk, root.isLocal {
                    clones = [ServerDisk(role: .copy, source: .clone, sourceID: root.volumeID, size: root.size)]
                }
                let copy = ImageCopy(imageID: image.id, staged: server.stage(clones, change), snapshots: snapshots)
                guard let rotation else { return SnapshotServer(header: header, copy: copy) }
                return BackUpServer(header: header, copy: copy, rotation: rotation)
            }
        } catch let fault as Fault {
            try? images.delete(image.id)
            throw fault
        }
        guard call.minor < 45 else { return Reply(202, ["image_id": image.id.stored]) }
        return Reply(202, headers: [("Location", "\(call.origin)/image/v2/images/\(image.id)")])
    }

    private static let uninherited = ImageClient.originProperties.union(["backup_type", "backup_time"])

    private func mapping(_ disk: ServerDisk, _ snapshots: [String: String]) -> JSONValue {
        [
            "source_type": "snapshot", "destination_type": "volume", "snapshot_id": snapshots[disk.volumeID].stored,
            "boot_index": disk.bootIndex.stored, "delete_on_termination": disk.deletesWithServer.stored,
            "device_name": disk.device.stored, "device_type": .string(disk.role == .cdrom ? "cdrom" : "disk"),
            "tag": disk.tag.stored,
        ]
    }
}
