import JSON
import ServiceAPI
import PlatformKit

/// What a mapping means for the disks of a server.
extension BlockDeviceMapping {
    private static let diskBuses = ["virtio", "scsi", "sata", "ide"]
    private static let cdromBuses = ["scsi", "sata", "ide"]

    /// Such as `vdb`.
    var device: Substring? { deviceName?.trimmingPrefix("/dev/") }
    var isRoot: Bool { bootIndex == 0 || sourceType == nil && device == "vda" }
    var isCDROM: Bool { deviceType == "cdrom" }
    /// Clients add such a mapping for the request's `imageRef`.
    var isLocalImage: Bool { sourceType == .image && destinationType != .volume }
    var source: Source? { sourceType ?? (snapshotID != nil ? .snapshot : volumeID != nil ? .volume : nil) }
    var sourceID: String? { uuid ?? snapshotID?.text ?? volumeID?.text ?? imageID?.text }

    static func invalid(_ reason: String) -> Fault { .invalid("Block Device Mapping is Invalid: \(reason)") }

    /// The mappings that an image has in its properties, as the snapshot of a volume-backed server does.
    static func list(of image: ImageClient.Image, _ call: Call) throws -> [Self] {
        guard let text = image.fields["block_device_mapping"].nonEmpty else { return [] }
        let name = "block_device_mapping of image \(image.id)"
        guard let list = try? JSONValue(parsing: Array(text.utf8)) else { throw Fault.invalid(name, "It is not JSON.") }
        let checked = try FieldOption.blockDeviceMappings.check(list, named: name)
        // The image may have members that the client's microversion lacks.
        let coding = Coding(.request, dialect: call.dialect)
        return try coding.reportingFaults { try InvalidField.within(name) { try [Self](json: checked, coding) } }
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
}
