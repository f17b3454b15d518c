import JSON
import PlatformKit
import ServiceAPI

/// A volume or a CD of a server.
struct Drive: StoredValue, CustomStringConvertible {
    enum Kind: String, StoredValue {
        case volume
        /// A CD that `attach --cd` has not made.
        case cdrom
        /// A read-only copy of an ISO image, which `attach --cd` has made.
        case iso
    }

    /// The metadata that marks such a copy, with the id of the server that it is for.
    static let copyKey = "ringfort_cd_of"

    let kind: Kind
    let id: VolumeID
    let name: String
    let device, imageID: String?
    let sizeGib: Int?

    /// The guest has another name for a CD's device.
    var description: String {
        kind == .volume ? name + (sizeGib.map { " (\($0) GiB)" } ?? "") + (device.map { " at \($0)" } ?? "") : name
    }

    func isCalled(_ wanted: String) -> Bool {
        [id.text, name, imageID, device].contains(wanted) || device == "/dev/\(wanted)"
    }
}

extension VolumeView {
    /// Whether it holds nothing but an image that was attached to this server as a CD.
    func isCD(of server: ServerView) -> Bool { metadata[Drive.copyKey] == server.id.text && isReadOnly }

    var imageID: String? { volumeImageMetadata?["image_id"] }
}

extension CloudSession {
    /// The disks that come with the flavor are not among them.
    func drives(of server: ServerView) throws -> [Drive] {
        let path = "/servers/\(server.id)"
        // Other clouds lack this route.
        let cdroms = try ifFound { try get([ServerCDView].self, .compute, path + "/cdroms") } ?? []
        let attachments = try get([ServerVolumeView].self, .compute, path + "/os-volume_attachments")
        var drives: [Drive] = []
        for attachment in attachments {
            let id = attachment.volumeID
            // A server that is being built names volumes that do not exist yet.
            let volume = try ifFound { try get(VolumeView.self, .volume, "/volumes/\(id)") }
            let isCD = volume?.isCD(of: server) == true
            guard isCD || !cdroms.contains(where: { $0.id == id }) else { continue }
            drives.append(
                Drive(
                    kind: isCD ? .iso : .volume, id: id,
                    name: volume?.name.flatMap { $0.isEmpty ? nil : $0 } ?? id.text,
                    device: attachment.device, imageID: isCD ? volume?.imageID : nil, sizeGib: isCD ? nil : volume?.size
                ))
        }
        for cdrom in cdroms where !drives.contains(where: { $0.id == cdrom.id }) {
            let image = cdrom.imageID?.text
            let name = try image.flatMap(imageIfVisible)?.title ?? cdrom.id.text
            drives.append(
                Drive(
                    kind: .cdrom, id: cdrom.id, name: name, device: cdrom.device, imageID: image, sizeGib: nil))
        }
        return drives
    }
}
