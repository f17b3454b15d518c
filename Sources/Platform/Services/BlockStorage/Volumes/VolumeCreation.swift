import DiskImages
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// Turns a request into a new volume and the operation that creates its disk.
struct VolumeCreation {
    let context: Context
    let call: Call
    let change: Change
    /// Whether the source volume is taken back in time, which makes its clone a restore.
    var isRewind = false

    /// What the new volume inherits.
    struct Source {
        var contents = VolumeSource.blank
        var minSize = 1
        var defaultSize: Int?
        var typeID: VolumeTypeID?
        var backend: Backend?
        var isEncrypted = false
    }

    /// `image` has been looked up with the caller's token, and is `nil` if it was not found.
    /// There is no operation if no backend suits the volume.
    func prepare(_ request: NewVolume, image: ImageClient.Image?) throws -> (
        volume: Volume, operation: CreateVolume?
    ) {
        var volume = Volume(
            id: try call.newID(request.id, change), projectID: try project(for: request), userID: call.userID,
            name: request.name,
            description: request.description,
            size: 0, status: .creating, typeID: .blank, metadata: request.metadata ?? [:],
            createdAt: change.now)
        let header = OperationHeader(for: volume, call, change)
        var source = try image.map { try use($0, &volume) } ?? useSource(request, &volume)
        if volume.showsBackup, call.isByService {
            return try prepare(attached: volume, request, source, header)
        }
        let isLocal = volume.projectID == VolumeClient.serverDiskProject
        if isLocal, request.sourceVolumeID == nil, let typeID = try encryptedType(ofLocal: volume) {
            source.typeID = typeID
            source.isEncrypted = true
        }
        let origin =
            try volume.sourceVolid ?? volume.snapshotID.flatMap { try Snapshot.find($0, in: change)?.volumeID }
        volume.zone =
            try request.availabilityZone ?? origin.flatMap { try Volume.find($0, in: change)?.zone }
            ?? volume.zone
        guard let size = request.size ?? source.defaultSize else {
            throw Fault.invalid("Invalid input received: 'size' is a required property.")
        }
        volume.size = try FieldOption.volumeSize.check(size, named: "size")
        guard size >= source.minSize else {
            throw Fault.invalid(
                "Invalid input received: Volume size '\(size)'GB cannot be smaller than its source, \(source.minSize)GB."
            )
        }
        let type =
            try request.volumeType.map { try VolumeType.find($0, for: call, in: change.rows) }
            ?? source.typeID.flatMap { try VolumeType.find($0, in: change.rows) }
            ?? type(namedBy: image, for: volume) ?? VolumeType.default(for: volume, in: change.rows)
        volume.typeID = type.id
        if !isLocal || !source.isEncrypted { try type.requireSize(size) }
        try Usage.require(volumes: 1, gigabytes: size, volumeSize: size, of: type, in: volume.projectID, change)
        var operation: CreateVolume?
        switch try context.backends.schedule(type, preferring: source.backend, in: change.rows) {
        case .success(let backend):
            try backend.requireOneNode(with: source.backend)
            let target = try change.newDisk(for: volume, in: backend, isSourceEncrypted: source.isEncrypted)
            operation = CreateVolume(header: header, source: source.contents, target: target, size: size)
            operation?.format = try format(of: volume)
            volume.jobID = header.id
        case .failure(let fault):
            volume.status = .error
            try Message.add(fault.message, about: CreateVolume.self, header, change)
        }
        try volume.insert(in: change.rows)
        try change.notify("create.start", of: volume)
        if case .backup(let id, _)? = operation?.source, var backup = try Backup.find(id, in: change) {
            backup.begin(header, as: .restoring)
            try change.save(backup, event: "restore.start")
        }
        return (volume, operation)
    }

    /// What an administrator restores belongs to the project that owns its source. A service chooses the project itself.
    private func project(for request: NewVolume) throws -> String {
        guard call.isAdmin, !call.isByService else { return try call.projectID }
        let owners = [
            try request.snapshotID.flatMap { try Snapshot.find($0, in: change)?.projectID },
            try request.backupID.flatMap { try Backup.find($0, in: change)?.projectID },
            try request.sourceVolumeID.flatMap { try isRewind ? Volume.find($0, in: change)?.projectID : nil },
        ]
        guard let owner = owners.compactMap(\.self).first, owner != VolumeClient.serverDiskProject else {
            return try call.projectID
        }
        return try (call.acting(in: owner, context.world) ?? call).projectID
    }

    /// A flavor's disk is encrypted if its project's default is, or if its server has such a disk already.
    private func encryptedType(ofLocal volume: Volume) throws -> VolumeTypeID? {
        let type = try VolumeType.default(for: volume, in: change.rows)
        if type.encryption != nil { return type.id }
        // The compute service names these disks after their server.
        guard let server = volume.name?.split(separator: " ").first else { return nil }
        let others = try Volume.all(ofServer: ServerID(String(server)), in: change.rows)
        return others.first { $0.projectID == volume.projectID && $0.disk?.isEncrypted == true }?.typeID
    }

    /// As in Cinder, an image that names an unknown type gets the default. A flavor's disk is no volume to its user.
    private func type(namedBy image: ImageClient.Image?, for volume: Volume) throws -> VolumeType? {
        guard let name = image?.fields["cinder_img_volume_type"].nonEmpty,
            volume.projectID != VolumeClient.serverDiskProject
        else { return nil }
        do { return try VolumeType.find(name, for: call, in: change.rows) } catch let fault as Fault
            where fault.status == 404
        {
            return nil
        }
    }

    /// The file system that the compute service wants on a blank disk.
    private func format(of volume: Volume) throws -> String? {
        guard call.isByService, let format = volume.metadata[VolumeClient.formatKey] else { return nil }
        guard let image = FileSystemImage(format: format) else { throw Fault.invalid("The format is not supported.") }
        if let problem = image.problem { throw Fault.invalid("The disk cannot be formatted: \(problem).") }
        return format
    }

    private func useSource(_ request: NewVolume, _ volume: inout Volume) throws -> Source {
        if let id = request.imageID { return try useDeletedImage(id, &volume) }
        if let disk = request.restorePoint { return try use(disk, &volume) }
        if let id = request.snapshotID {
            return try use(call.find(Snapshot.self, id, in: change), &volume)
        }
        if let id = request.sourceVolumeID {
            let other = try call.find(Volume.self, id, in: change)
            try other.require(.available, .inUse, to: "clone it")
            volume.sourceVolid = id
            volume.bootable = other.bootable
            volume.imageMetadata = other.imageMetadata
            let disk = try other.diskToCopy(in: change.rows)
            return Source(
                contents: .volume(disk, through: change.newDisk(like: disk)), minSize: other.size,
                defaultSize: other.size, typeID: other.typeID, backend: disk.backend, isEncrypted: disk.isEncrypted)
        }
        guard let id = request.backupID else { return Source() }
        let backup = try call.find(Backup.self, id, in: change)
        try backup.require(.available, to: "restore it")
        return Source(
            contents: .backup(backup.id, backup.archive), minSize: backup.size, defaultSize: backup.size,
            typeID: backup.encryptedTypeID, isEncrypted: backup.encryptedTypeID != nil)
    }

    private func use(_ snapshot: Snapshot, _ volume: inout Volume) throws -> Source {
        try snapshot.require(.available, .backingUp, to: "create a volume from it")
        volume.snapshotID = snapshot.id
        volume.bootable = snapshot.bootable
        volume.imageMetadata = snapshot.imageMetadata
        return Source(
            contents: .snapshot(snapshot.disk), minSize: snapshot.size, defaultSize: snapshot.size,
            typeID: snapshot.typeID, backend: snapshot.disk.backend, isEncrypted: snapshot.disk.isEncrypted)
    }

    private func use(_ disk: RestorePointDisk, _ volume: inout Volume) throws -> Source {
        let point = try call.find(RestorePoint.self, disk.pointID, in: change)
        try point.requireReadable()
        let part = try point.part(of: disk.volumeID)
        volume.bootable = part.bootable
        volume.imageMetadata = part.imageMetadata
        var typeID = part.typeID
        if let label = part.label, volume.name.nonEmpty == nil {
            try adopt(label, &volume)
            if try VolumeType.find(typeID, in: change.rows) == nil {
                typeID = (try? VolumeType.find(label.typeName, for: call, in: change.rows).id) ?? typeID
            }
        }
        return Source(
            contents: try point.archive.map { .backup(part.id, $0) } ?? .snapshot(part.existingSnapshot()),
            minSize: part.size, defaultSize: part.size, typeID: typeID, backend: part.snapshot?.backend,
            isEncrypted: part.isEncrypted == true)
    }

    /// Beside its original, a copy stays nameless: clients find volumes by their names and properties.
    private func adopt(_ label: RestorePoint.Label, _ volume: inout Volume) throws {
        let values = [.text(volume.projectID), SQLValue(label.name)]
        guard try Volume.count(where: "project_id = ? AND name = ?", values, in: change.rows) == 0 else { return }
        volume.name = label.name
        volume.description = label.description
        volume.metadata.merge(label.metadata) { own, _ in own }
    }

    /// The compute service rescues a server with its image even after that has been deleted.
    private func useDeletedImage(_ id: ImageID, _ volume: inout Volume) throws -> Source {
        guard call.isByService, volume.projectID == VolumeClient.serverDiskProject else {
            throw Fault.invalid("Invalid image identifier or unable to access requested image.")
        }
        try change.locks.require(Lock.image(id))
        guard let base = try ImageBase.all(where: "image_id = ? ORDER BY id", [id.sql], in: change.rows).first else {
            throw Fault.invalid(
                "Image \(id.text.prefix(100)) has been deleted, and no copy is left. Name another image.")
        }
        volume.imageMetadata = ["image_id": id.text]
        volume.bootable = true
        return Source(
            contents: .snapshot(base.disk), minSize: Int((base.size + 1.gibibytes - 1) >> 30),
            backend: base.disk.backend)
    }

    /// For an image without data. Cinder uses its snapshot from 3.46 on. Without one, the volume is blank.
    private func useSnapshot(of image: ImageClient.Image, _ volume: inout Volume) throws -> Source {
        guard let id = image.bootSnapshotID else {
            volume.imageMetadata = ["image_id": image.id.text]
            volume.bootable = true
            return Source(minSize: max(1, image.minDisk))
        }
        // The image's owner chose this id, so the caller's rights must not count: the caller may be an administrator.
        guard let snapshot = try Snapshot.find(id, in: change), snapshot.projectID == volume.projectID else {
            throw Fault(
                404,
                "Image \(image.id) stands for volume snapshot \(id.text.prefix(100)), which has been deleted or belongs to "
                    + "another project.")
        }
        return try use(snapshot, &volume)
    }

    /// The disk of an OVA that the volume's metadata chooses. `nil` for any other image.
    private func ovaDisk(of image: ImageClient.Image, _ volume: Volume) throws -> (
        number: Int, disk: ImageClient.OVADisk
    )? {
        guard image.containerFormat == "ova" else { return nil }
        let disks = image.ovaDisks
        guard !disks.isEmpty else {
            let problem = image.fields["os_glance_ova_problem"] ?? "The OVA's disks are not known. Upload it again."
            throw Fault.invalid("Invalid input received: \(problem)")
        }
        guard let number = Int(volume.metadata[ImageClient.ovaDiskKey] ?? "1"), (1...disks.count).contains(number),
            disks[number - 1].file != nil
        else {
            throw Fault.invalid(
                "Invalid input received: \(ImageClient.ovaDiskKey) must be the number of one of the OVA's "
                    + "\(disks.count) disks, and not of an empty one.")
        }
        return (number, disks[number - 1])
    }

    func use(_ image: ImageClient.Image, _ volume: inout Volume) throws -> Source {
        guard image.status == .active else {
            throw Fault.invalid("Invalid input received: Image \(image.id) is not active.")
        }
        guard !image.isEmpty else { return try useSnapshot(of: image, &volume) }
        let ova = try ovaDisk(of: image, volume)
        guard let format = ova?.disk.file?.format ?? image.diskFormat, QemuImage.formats[format] != nil,
            ["bare", "ami", "aki", "ari", "ovf", "ova"].contains(image.containerFormat ?? "")
        else { throw Fault.invalid("Invalid input received: A volume cannot be made of an image of this format.") }
        var metadata = image.fields.filter {
            !ImageClient.managedFields.contains($0.key) && !$0.key.hasPrefix("os_glance")
        }
        for key in ["checksum", "container_format", "disk_format", "min_disk", "min_ram", "size"] {
            metadata[key] = image.fields[key]
        }
        metadata["image_id"] = image.id.text
        metadata["image_name"] = image.fields["name"]
        volume.imageMetadata = metadata
        volume.bootable = ImageClient.bootProblem(in: image.fields) == nil
        var source = ImageSource(id: image.id, format: format, checksum: image.checksum, ovaFile: ova?.disk.file)
        if let ova, ova.number > 1 {
            source.ovaDisk = ova.number
            return Source(contents: .image(source), minSize: ova.disk.gibibytes)
        }
        source.hasBase = try ImageBase.count(where: "image_id = ?", [image.id.sql], in: change.rows) > 0
        let bytes = image.virtualSize ?? image.size ?? 0
        return Source(
            contents: .image(source), minSize: max(image.minDisk, bytes >> 30 + (bytes & (1 << 30 - 1)).signum()))
    }
}
