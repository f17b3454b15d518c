import DiskImages
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// `POST /volumes/{id}/action`, apart from attaching and detaching.
struct VolumeActions: Sendable {
    let context: Context

    var all: [Action] {
        [
            Action("os-extend", .member("volume:extend"), extend),
            Action("os-retype", .member("volume:retype"), retype),
            Action("revert", .member("volume:revert_to_snapshot"), since: 40, revert),
            Action("os-volume_upload_image", .member("volume_extension:volume_actions:upload_image"), upload),
            Action("os-set_bootable", .member("volume:update"), setBootable),
            Action("os-update_readonly_flag", .member("volume:update_readonly_flag"), setReadonly),
            Action("os-set_image_metadata", .member("volume_extension:volume_image_metadata:set"), setImageMetadata),
            Action(
                "os-unset_image_metadata", .member("volume_extension:volume_image_metadata:remove"), unsetImageMetadata),
            Action("os-show_image_metadata", .reader("volume_extension:volume_image_metadata:show")) { call in
                try context.read { Reply(200, ["metadata": try call.find(Volume.self, in: $0).imageMetadata.stored]) }
            },
            Action("os-reset_status", .admin("volume_extension:volume_admin_actions:reset_status"), resetStatus),
            Action("os-force_delete", .admin("volume_extension:volume_admin_actions:force_delete")) {
                try VolumeHandlers(context: context).delete($0, isForced: true, cascades: false)
            },
        ]
    }

    private func extend(_ call: Call) throws -> Reply {
        struct Request: Decodable { let newSize: Int }
        let size = try Validation.size(call.decode("os-extend", as: Request.self).newSize)
        return try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            try requireExtendable(volume, call, in: change.rows)
            try volume.requireNoPendingCopy(to: "extend it", in: change.rows)
            guard size > volume.size else {
                throw Fault.invalid(
                    "Invalid input received: New size for extend must be greater than current size. "
                        + "(current: \(volume.size), extended: \(size)).")
            }
            let type = try VolumeType.of(volume, in: change.rows)
            try type.requireSize(size)
            try Usage.require(
                gigabytes: size - volume.size, volumeSize: size, of: type, in: volume.projectID, change)
            let operation = ExtendVolume(
                header: OperationHeader(for: volume, call, change), disk: try volume.existingDisk(), size: size)
            volume.reservedSize = size
            volume.begin(operation.header, as: .extending)
            try change.save(volume, event: "resize.start")
            return (operation, .accepted)
        }
    }

    private func requireExtendable(_ volume: Volume, _ call: Call, in rows: SQLConnection) throws {
        guard volume.status == .inUse else {
            try volume.require(.available, to: "extend it")
            return try volume.requireDetached(to: "extend it", in: rows)
        }
        guard call.speaks(42) else {
            throw Fault.invalid(
                "Invalid volume: Volume \(volume.id) status must be available to extend it, but is in-use. "
                    + "Extending an attached volume needs microversion 3.42 or later.")
        }
        guard try volume.existingDisk().backend.driver == .store else {
            throw Fault.invalid("Invalid volume: The file driver cannot extend an attached volume. Detach it first.")
        }
        // Both ends of a live migration must have disks of the same size.
        guard try volume.attachments(in: rows).count <= 1 else {
            throw Fault.invalid("Invalid volume: Cannot extend volume \(volume.id) while its server is moving.")
        }
    }

    private func retype(_ call: Call) throws -> Reply {
        enum Policy: String, Decodable {
            case never
            case onDemand = "on-demand"
        }
        struct Request: Decodable {
            let newType: String
            let migrationPolicy: Policy?
        }
        let request: Request = try call.decode("os-retype")
        return try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            try volume.require(.available, .inUse, to: "retype it")
            let (type, disk) = (
                try VolumeType.find(request.newType, for: call, in: change.rows), try volume.existingDisk()
            )
            guard type.id != volume.typeID else {
                throw Fault.invalid("Invalid input received: New volume type must be different from the current one.")
            }
            try type.requireSize(volume.size)
            let snapshots = try volume.snapshots(in: change.rows)
            try Usage.require(
                volumes: 1, snapshots: snapshots.count, gigabytes: snapshots.map(\.size).reduce(volume.size, +),
                of: type, onlyType: true, in: volume.projectID, change)
            let backend = try context.backends.schedule(type, preferring: disk.backend, in: change.rows).get()
            guard backend != disk.backend else {
                for var snapshot in snapshots {
                    snapshot.typeID = type.id
                    try change.save(snapshot)
                }
                volume.typeID = type.id
                try change.save(volume, event: "retype")
                return (nil, .accepted)
            }
            guard request.migrationPolicy == .onDemand else {
                throw Fault.invalid(
                    "Invalid volume: The new type needs a migration. Set the migration policy to on-demand.")
            }
            try volume.requireDetached(to: "migrate it", in: change.rows)
            try volume.requireNoPendingCopy(to: "migrate it", in: change.rows)
            guard snapshots.isEmpty else {
                throw Fault.invalid("Invalid volume: A volume with snapshots cannot be migrated.")
            }
            try backend.requireOneNode(with: disk.backend)
            let operation = RetypeVolume(
                header: OperationHeader(for: volume, call, change), disk: disk,
                snapshot: change.newDisk(in: disk.backend), target: change.newDisk(in: backend), size: volume.size)
            (volume.reservedTypeID, volume.migrationStatus) = (type.id, "migrating")
            volume.begin(operation.header, as: .retyping)
            try change.save(volume)
            return (operation, .accepted)
        }
    }

    private func revert(_ call: Call) throws -> Reply {
        struct Request: Decodable { let snapshotID: String }
        let request: Request = try call.decode("revert")
        return try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            guard var snapshot = try volume.snapshots(in: change.rows).first(where: { $0.id == request.snapshotID })
            else {
                throw Fault.invalid(
                    "Snapshot \(request.snapshotID.prefix(100)) is not a snapshot of volume \(volume.id).")
            }
            guard volume.status == .available, snapshot.status == .available else {
                throw Fault.conflict("Cannot revert volume \(volume.id): it and its snapshot must be available.")
            }
            try volume.requireDetached(to: "revert it", in: change.rows)
            try volume.requireNoPendingCopy(to: "revert it", in: change.rows)
            let operation = RevertVolume(
                header: OperationHeader(for: volume, call, change), disk: try volume.existingDisk(),
                snapshotID: snapshot.id, snapshot: snapshot.disk, target: change.newDisk(in: snapshot.disk.backend),
                size: volume.size)
            volume.begin(operation.header, as: .reverting)
            snapshot.begin(operation.header, as: .restoring)
            try change.save(volume, event: "revert.start")
            try change.save(snapshot)
            return (operation, .accepted)
        }
    }

    private func upload(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let imageName: String
            let diskFormat, containerFormat, visibility: String?
            /// An image that the compute service has created for the volume's bytes.
            let imageID: String?
            let force, protected: Bool?
        }
        let request: Request = try call.decode("os-volume_upload_image")
        let (format, container) = (request.diskFormat.nonEmpty ?? "raw", request.containerFormat.nonEmpty ?? "bare")
        guard ["raw", "qcow2", "vmdk", "vdi", "vhd", "vhdx"].contains(format), container == "bare" else {
            throw Fault.invalid(
                "The disk format must be raw, qcow2, vmdk, vdi, vhd or vhdx, and the container format bare.")
        }
        func uploadable(_ rows: SQLConnection) throws -> (Volume, Disk) {
            let volume = try call.find(Volume.self, in: rows)
            try volume.require(.available, request.force == true ? .inUse : .available, to: "upload it")
            return (volume, try volume.diskToCopy(in: rows))
        }
        let properties = try context.read(uploadable).0.imageMetadata.filter { key, _ in
            !ImageClient.managedFields.contains(key) && !ImageClient.originProperties.contains(key)
        }
        let images = try context.images(for: call)
        let visibility = request.visibility.nonEmpty ?? "private"
        let existing = try request.imageID.map { id in
            guard call.isByService, call.caller?.isService == true, let image = try images.find(id) else {
                throw Fault.invalid("Only a service can upload to an existing image.")
            }
            return image
        }
        let image =
            try existing
            ?? images.create(
                name: Validation.requiredText(request.imageName, "image_name"), diskFormat: format,
                containerFormat: container, visibility: visibility, isProtected: request.protected ?? false,
                properties: properties)
        do {
            return try context.start { change in
                try change.locks.require(Volume.lock(call["id"]))
                var (volume, disk) = try uploadable(change.rows)
                let isShared = existing != nil && disk.backend.driver == .store && format == "qcow2"
                let operation = UploadVolume(
                    header: OperationHeader(for: volume, call, change), disk: disk,
                    snapshot: change.newDisk(in: disk.backend), imageID: image.id, imageFormat: format,
                    sharedSize: isShared ? volume.size.gibibytes : nil)
                volume.begin(operation.header, as: .uploading)
                try change.save(volume)
                let view: JSONValue = [
                    "id": .string(volume.id), "updated_at": Timestamp.view(change.now), "status": volume.status.stored,
                    "display_description": JSONValue(volume.description), "size": .integer(volume.size),
                    "volume_type": try VolumeType.of(volume, in: change.rows).view(for: call),
                    "image_id": .string(image.id), "image_name": .string(request.imageName),
                    "container_format": .string(container), "disk_format": .string(format),
                    "visibility": .string(visibility), "protected": .bool(request.protected ?? false),
                ]
                return (operation, Reply(202, ["os-volume_upload_image": view]))
            }
        } catch let fault as Fault {
            if existing == nil { try? images.delete(image.id) }
            throw fault
        }
    }

    private func setBootable(_ call: Call) throws -> Reply {
        struct Request: Decodable { let bootable: Bool }
        let request: Request = try call.decode("os-set_bootable")
        try update(call) { $0.bootable = request.bootable }
        return Reply(200)
    }

    private func setReadonly(_ call: Call) throws -> Reply {
        struct Request: Decodable { let readonly: Bool }
        let request: Request = try call.decode("os-update_readonly_flag")
        try update(call) { volume in
            try volume.require(.available, to: "change its read-only flag")
            volume.isReadonly = request.readonly
        }
        return .accepted
    }

    private func setImageMetadata(_ call: Call) throws -> Reply {
        struct Request: Decodable { let metadata: [String: String] }
        let items = try Validation.metadata(call.decode("os-set_image_metadata", as: Request.self).metadata)
        let volume = try update(call) { volume in
            volume.imageMetadata.merge(items) { $1 }
            try Validation.metadata(volume.imageMetadata.mapValues { _ in "" })
        }
        return Reply(200, ["metadata": volume.imageMetadata.stored])
    }

    private func unsetImageMetadata(_ call: Call) throws -> Reply {
        struct Request: Decodable { let key: String }
        let key = try call.decode("os-unset_image_metadata", as: Request.self).key
        try update(call) { volume in
            guard volume.imageMetadata.removeValue(forKey: key) != nil else {
                throw Fault.notFound("Image metadata item", key)
            }
        }
        return Reply(200)
    }

    private func resetStatus(_ call: Call) throws -> Reply {
        enum AttachStatus: String, Decodable { case attached, detached }
        struct Request: Decodable {
            let status: Volume.Status?
            let attachStatus: AttachStatus?
            let migrationStatus: String?
        }
        let request: Request = try call.decode("os-reset_status")
        guard request.status != nil || request.attachStatus != nil || request.migrationStatus != nil else {
            throw Fault.invalid("Must specify 'status', 'attach_status' or 'migration_status' for update.")
        }
        if request.attachStatus == .detached { try Attaching(context: context).detach(call) { _ in true } }
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            guard try request.attachStatus != .attached || !volume.attachments(in: change.rows).isEmpty else {
                throw Fault.invalid("Invalid volume: Volume \(volume.id) has no attachment. Create one to attach it.")
            }
            if let status = request.status { try volume.settle(as: status, in: change.rows) }
            if let status = try Validation.text(request.migrationStatus, "migration_status") {
                volume.migrationStatus = status == "none" ? nil : status
            }
            try change.save(volume, event: "reset_status.end")
        }
        return .accepted
    }

    @discardableResult
    private func update(_ call: Call, _ body: (inout Volume) throws -> Void) throws -> Volume {
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            try body(&volume)
            try change.save(volume)
            return volume
        }
    }
}
