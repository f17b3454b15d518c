import JSON
import PlatformClients
import PlatformKit

/// Turns an image, a flavor and block device mappings into a server's disks. Looks everything up as the caller.
struct DiskPlan {
    static let rootDevice = "/dev/vda"
    private static let cdromDevice = "/dev/sdz"
    private static let devices = "bcdefghijklmnopqrstuvwxy".map { "/dev/vd\($0)" }

    private struct Mapping: Decodable {
        enum Source: String, Decodable { case volume, image, snapshot, blank }
        enum Destination: String, Decodable { case volume, local }

        let sourceType: Source?
        let destinationType: Destination?
        let uuid, volumeID, snapshotID, imageID, deviceName, deviceType, diskBus, guestFormat, volumeType, tag: String?
        let bootIndex, volumeSize: Int?
        let deleteOnTermination, noDevice: Bool?
    }

    let context: Context
    let call: Call

    /// The first device that no disk has.
    static func freeDevice(among disks: some Sequence<ServerDisk>) throws -> String {
        guard let device = devices.first(where: { name in !disks.contains { $0.device == name } }) else {
            throw Fault(403, "A server can have at most \(devices.count + 1) disks.")
        }
        return device
    }

    func plan(_ server: inout Server, image reference: String?, mappings: JSONValue?, legacy: JSONValue?) throws {
        guard mappings ?? [] == [] || legacy ?? [] == [] else {
            throw Fault.invalid("Using different block_device_mapping syntaxes is not allowed in the same request.")
        }
        var mappings = try decode(mappings ?? [] == [] ? legacy : mappings)
        let local = mappings.filter { $0.sourceType == .image && $0.destinationType != .volume }
        guard local.allSatisfy({ $0.bootIndex == 0 && ($0.uuid ?? $0.imageID) == reference }), local.count <= 1 else {
            throw Fault.invalid("Mapping image to local is not supported.")
        }
        mappings.removeAll { $0.sourceType == .image && $0.destinationType != .volume }
        let image = try reference.map(find(image:))
        if !mappings.contains(where: isRoot), let stored = image?.fields["block_device_mapping"] {
            // The snapshot of a server that boots from a volume.
            mappings = try decode(try? JSONValue(parsing: Array(stored.utf8))) + mappings
        }
        guard mappings.count(where: isRoot) + (mappings.contains(where: isRoot) ? local.count : 0) <= 1 else {
            throw Fault.invalid("Block Device Mapping is Invalid: More than one device has the boot index 0.")
        }
        if let root = mappings.first(where: isRoot) {
            var (disk, properties) = try self.disk(for: root, server)
            guard !disk.isLocal else {
                throw Fault.invalid("Block Device Mapping is Invalid: A blank disk cannot boot.")
            }
            (disk.role, disk.device, disk.bootIndex) = (disk.role == .cdrom ? .cdrom : .root, Self.rootDevice, 0)
            server.image = try bootImage(properties, server.flavor)
            server.disks = StoredList([disk])
        } else {
            guard let image else { throw Fault.invalid("Missing imageRef attribute") }
            (server.imageID, server.image) = (image.id, try bootImage(image.fields, server.flavor))
            server.disks = StoredList(try Self.bootDisks(image, server.flavor))
        }
        var others = try mappings.filter { !isRoot($0) }.map { try disk(for: $0, server).0 }
        guard others.filter({ $0.role == .ephemeral }).map(\.size).reduce(0, +) <= server.flavor.ephemeral else {
            throw Fault.invalid("Ephemeral disks requested are larger than the flavor allows.")
        }
        guard others.count(where: { $0.role == .swap }) <= min(1, server.flavor.swap) else {
            throw Fault.invalid("A server has one swap disk at most, and only if its flavor has swap.")
        }
        others = Self.scratchDisks(server.flavor).filter { disk in !others.contains { $0.role == disk.role } } + others
        for var disk in others {
            guard !server.disks.contains(where: { $0.volumeID == disk.volumeID }) else {
                throw Fault.invalid("Block Device Mapping is Invalid: A volume is named twice.")
            }
            disk.device = try Self.freeDevice(among: server.disks)
            server.disks.append(disk)
        }
    }

    /// An image that a server can boot from.
    func find(image id: String) throws -> ImageClient.Image {
        guard UUIDText.isOne(id), let image = try context.images(as: call.user, call.id).find(id) else {
            throw Fault.invalid("Image \(id.prefix(100)) could not be found.")
        }
        guard image.status == "active" else { throw Fault.invalid("Image \(id) is not active.") }
        return image
    }

    /// Checks an image's fields, or a volume's copy of them, against a flavor.
    func bootImage(_ fields: [String: String], _ flavor: Flavor) throws -> BootImage {
        guard Int(fields["min_ram"] ?? "") ?? 0 <= flavor.ram else {
            throw Fault.invalid("Flavor's memory is too small for requested image.")
        }
        let files = try ["kernel_id", "ramdisk_id"].map { key in
            try fields[key].nonEmpty.flatMap { $0 == "nokernel" ? nil : try find(image: $0).id }
        }
        let properties = fields.filter { key, _ in
            key == "min_ram" || !ImageClient.managedFields.contains(key) && !key.hasPrefix("os_glance")
        }
        return BootImage(kernelID: files[0], ramdiskID: files[0] == nil ? nil : files[1], properties: properties)
    }

    /// In GiB.
    static func size(of image: ImageClient.Image) -> Int {
        let bytes = image.virtualSize ?? image.size ?? 0
        return max(1, image.minDisk, bytes >> 30 + (bytes & (1 << 30 - 1)).signum())
    }

    /// A root disk with the image. An ISO image is a CD beside an empty root disk instead.
    static func bootDisks(_ image: ImageClient.Image, _ flavor: Flavor) throws -> [ServerDisk] {
        var root = ServerDisk(role: .root, source: .image, sourceID: image.id, size: size(of: image))
        guard flavor.disk == 0 || flavor.disk >= root.size else {
            throw Fault.invalid("Flavor's disk is too small for requested image.")
        }
        var cdrom = root
        (root.size, root.device, root.bootIndex) = (max(root.size, flavor.disk), rootDevice, 0)
        guard image.diskFormat == "iso" else { return [root] }
        (root.source, root.sourceID, root.bootIndex) = (.blank, nil, 1)
        (cdrom.volumeID, cdrom.attachmentID) = (UUIDText.make(), UUIDText.make())
        (cdrom.role, cdrom.device, cdrom.bootIndex) = (.cdrom, cdromDevice, 0)
        return [root, cdrom]
    }

    /// The flavor's ephemeral and swap disks, without devices.
    static func scratchDisks(_ flavor: Flavor) -> [ServerDisk] {
        [
            ServerDisk(role: .ephemeral, source: .blank, size: flavor.ephemeral),
            ServerDisk(role: .swap, source: .blank, size: (flavor.swap + 1023) / 1024),
        ].filter { $0.size > 0 }
    }

    /// A volume of the project that can be attached.
    func find(volume id: String, for server: Server, missing status: UInt16) throws -> JSONValue {
        guard let volume = try context.volumes(as: call.user, call.id).find(.volume, id),
            volume.field("os-vol-tenant-attr:tenant_id") == server.projectID
        else { throw Fault(status, "Volume \(id.prefix(100)) could not be found.") }
        guard volume.field("status") == "available" else {
            throw Fault.invalid(
                "Invalid volume: Volume \(id) status must be available, but is \(volume.field("status")).")
        }
        return volume
    }

    private func isRoot(_ mapping: Mapping) -> Bool {
        mapping.bootIndex == 0 || mapping.sourceType == nil && ["vda", Self.rootDevice].contains(mapping.deviceName)
    }

    private func decode(_ list: JSONValue?) throws -> [Mapping] {
        guard let items = (list ?? []).array, items.count <= Self.devices.count + 1 else {
            throw Fault.invalid("block_device_mapping_v2", "It must be a list of at most \(Self.devices.count + 1).")
        }
        let members: Call.Members = ["tag": 32...latest, "volume_type": 67...latest]
        let mappings: [Mapping] = try items.map { item in
            let given = item.members.map { JSONValue.object($0.filter { $0.value != "" && $0.value != .null }) }
            return try call.request(given ?? item, named: "block_device_mapping_v2", members)
        }
        return mappings.filter { $0.noDevice != true }
    }

    /// The disk, and the fields of the image that it holds.
    private func disk(for mapping: Mapping, _ server: Server) throws -> (ServerDisk, [String: String]) {
        func invalid(_ reason: String) -> Fault { .invalid("Block Device Mapping is Invalid: \(reason)") }
        let implied: Mapping.Source? = mapping.snapshotID != nil ? .snapshot : mapping.volumeID != nil ? .volume : nil
        guard let source = mapping.sourceType ?? implied else { throw invalid("It has no source_type.") }
        let isCDROM = mapping.deviceType == "cdrom"
        guard isCDROM || mapping.deviceType ?? "disk" == "disk" && mapping.diskBus ?? "virtio" == "virtio" else {
            throw invalid("A device is a cdrom or a disk. The image property hw_disk_bus chooses the bus.")
        }
        let id = mapping.uuid ?? mapping.snapshotID ?? mapping.volumeID ?? mapping.imageID ?? ""
        let volumes = try context.volumes(as: call.user, call.id)
        var disk = ServerDisk(
            role: isCDROM ? .cdrom : .data, source: .blank, sourceID: source == .blank ? nil : id.lowercased(),
            volumeType: mapping.volumeType, isLocal: false, deletesWithServer: mapping.deleteOnTermination ?? false,
            bootIndex: mapping.bootIndex.flatMap { (1..<100).contains($0) ? $0 : nil },
            tag: try Validation.tag(mapping.tag))
        var (holder, least): (JSONValue?, Int) = (.none, 1)
        var fields: [String: String] = [:]
        switch source {
        case .volume:
            holder = try find(volume: id, for: server, missing: 400)
            guard !isRoot(mapping) || holder?.field("bootable") == "true" else {
                throw invalid("\(id) is not bootable.")
            }
            (disk.source, disk.volumeID, disk.sourceID) = (.existing, id, nil)
            disk.isReadOnly = holder?["metadata"]?.field("readonly") == "True"
        case .snapshot:
            guard let snapshot = try volumes.find(.snapshot, id), snapshot.field("status") == "available" else {
                throw invalid("There is no available snapshot \(id.prefix(100)).")
            }
            (disk.source, least) = (.snapshot, snapshot["size"]?.integer ?? 1)
            holder = try volumes.find(.volume, snapshot.field("volume_id"))
        case .image:
            let image = try find(image: id)
            (disk.source, least, fields) = (.image, Self.size(of: image), image.fields)
        case .blank where mapping.destinationType != .volume:
            let isSwap = mapping.guestFormat == "swap"
            let size = mapping.volumeSize ?? (isSwap ? server.flavor.swap : server.flavor.ephemeral)
            try Validation.number(
                size, "volume_size", min: 1, max: max(1, isSwap ? server.flavor.swap : Validation.maxInteger))
            return (
                ServerDisk(
                    role: isSwap ? .swap : .ephemeral, source: .blank, size: isSwap ? (size + 1023) / 1024 : size,
                    tag: disk.tag), [:]
            )
        case .blank: break
        }
        guard mapping.volumeSize != nil || [.volume, .snapshot].contains(source) else {
            throw invalid("It has no volume_size.")
        }
        if source != .volume {
            disk.size = try Validation.number(mapping.volumeSize ?? least, "volume_size", min: least)
        }
        if let type = mapping.volumeType, try source == .volume || !volumes.hasType(type) {
            throw invalid("The volume type \(type.prefix(100)) cannot be used.")
        }
        for member in holder?["volume_image_metadata"]?.members ?? [] { fields[member.name] = member.value.string }
        return (disk, fields)
    }
}
