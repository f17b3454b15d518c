import JSON
import ServiceAPI
import PlatformKit

/// One disk that a request or an image asks for, in either of Nova's syntaxes.
struct BlockDeviceMapping: Decodable {
    enum Source: String, Decodable { case volume, image, snapshot, blank }
    enum Destination: String, Decodable { case volume, local }

    private static let diskBuses = ["virtio", "scsi", "sata", "ide"]
    private static let cdromBuses = ["scsi", "sata", "ide"]

    let sourceType: Source?
    let destinationType: Destination?
    let uuid, volumeID, snapshotID, imageID, deviceName, deviceType, diskBus, guestFormat, volumeType, tag: String?
    let bootIndex, volumeSize: Int?
    let deleteOnTermination, noDevice: Bool?

    /// Such as `vdb`.
    var device: Substring? { deviceName?.trimmingPrefix("/dev/") }
    var isRoot: Bool { bootIndex == 0 || sourceType == nil && device == "vda" }
    var isCDROM: Bool { deviceType == "cdrom" }
    /// Clients add such a mapping for the request's `imageRef`.
    var isLocalImage: Bool { sourceType == .image && destinationType != .volume }
    var source: Source? { sourceType ?? (snapshotID != nil ? .snapshot : volumeID != nil ? .volume : nil) }
    var sourceID: String? { uuid ?? snapshotID ?? volumeID ?? imageID }

    static func invalid(_ reason: String) -> Fault { .invalid("Block Device Mapping is Invalid: \(reason)") }

    /// The mappings of a request.
    static func list(_ list: JSONValue?, _ call: Call) throws -> [Self] {
        try decode(
            list ?? [], named: "block_device_mapping_v2", ["tag": 32...latest, "volume_type": 67...latest], call)
    }

    /// The mappings that an image has in its properties, as the snapshot of a volume-backed server does.
    static func list(of image: ImageClient.Image, _ call: Call) throws -> [Self] {
        guard let text = image.fields["block_device_mapping"].nonEmpty else { return [] }
        let name = "block_device_mapping of image \(image.id)"
        guard let list = try? JSONValue(parsing: Array(text.utf8)) else { throw Fault.invalid(name, "It is not JSON.") }
        return try decode(list, named: name, [:], call)
    }

    /// Records the buses of the disks and CDs that name none: the root disk's, and the first CD's.
    static func applyBuses(of mappings: [Self], to image: inout BootImage) throws {
        let disks = mappings.filter { !$0.isCDROM && $0.diskBus != nil }
        let cdroms = mappings.filter { $0.isCDROM && $0.diskBus != nil }
        for (group, buses) in [(disks, diskBuses), (cdroms, cdromBuses)] {
            for bus in group.compactMap(\.diskBus) where !buses.contains(bus) {
                throw invalid("The disk_bus \(bus.prefix(100)) is not one of: \(buses.joined(separator: ", ")).")
            }
        }
        let shared = disks.first(where: \.isRoot)?.diskBus ?? image.properties["hw_disk_bus"] ?? "virtio"
        image.use(diskBus: disks.contains { $0.diskBus == shared } ? shared : nil, cdromBus: cdroms.first?.diskBus)
    }

    private static func decode(_ list: JSONValue, named name: String, _ members: Call.Members, _ call: Call) throws
        -> [Self]
    {
        guard let items = list.array, items.count <= DiskPlan.maxDisks else {
            throw Fault.invalid(name, "It must be a list of at most \(DiskPlan.maxDisks).")
        }
        return try items.map { item in
            let given = item.members.map { all in JSONValue.object(all.filter { $0.value != "" && $0.value != .null }) }
            return try call.request(given ?? item, named: name, members)
        }
    }
}
