import DiskImages
import JSON
import PlatformKit

/// What is fetched for an image.
struct ImageOrigin: Sendable {
    let download: ImageDownload
    /// What the data must match, if that is known.
    var checksum: ImageChecksum?
    /// What the image gets with them: formats and other properties.
    var properties: [JSONMember] = []

    /// What the bytes are to be, where it is not what the image has said before.
    func format(instead format: ImageData.Format) -> ImageData.Format {
        func text(_ name: String) -> String? { properties.first { $0.name == name }?.value.string }
        return ImageData.Format(
            disk: text("disk_format") ?? format.disk, container: text("container_format") ?? format.container,
            most: format.most)
    }
}

/// `glance-download`: images of the image service in another region, which takes the same tokens.
extension ImageImport {
    /// What images bring with them, as Glance has it (`glance_download_properties`).
    private static let kept = ["hw_", "trait:", "os_distro", "os_secure_boot", "os_type"]
    private static let longestDocument = 1 << 20

    func download(_ call: Call, _ method: JSONValue?, _ targets: Targets) throws -> Reply {
        guard let region = method?["glance_region"]?.string, region.utf8.count <= 255 else {
            throw Fault.invalid("'glance_region' needs to be set for glance-download import method")
        }
        guard let other = method?["glance_image_id"]?.string, UUIDText.isOne(other.lowercased()) else {
            throw Fault.invalid("'glance_image_id' needs to be set: the remote image id does not look like a UUID")
        }
        let interface = String((method?[nonEmpty: "glance_service_interface"]?.string ?? "public").prefix(50))
        let input = Self.input(
            "glance-download", ["glance_region": .string(region), "glance_image_id": .string(other)])
        _ = try fetch(
            .region(region, interface: interface, image: other.lowercased()), to: targets, input, as: "api_image_import"
        ) { _ in call }
        return Reply(202)
    }

    /// Asks the other service about an image.
    func origin(
        of image: String, _ region: String, _ interface: String, _ token: String
    ) throws -> ImageOrigin {
        guard let service = try services(region, interface) else {
            throw Fault(400, "The catalog has no \(interface) endpoint of images in the region \(region).")
        }
        let address = "\(service.hasSuffix("/") ? String(service.dropLast()) : service)/v2/images/\(image)"
        let request = ImageDownload(address: address, token: token)
        guard let bytes = try downloads.document(request, maxBytes: Self.longestDocument) else {
            throw Fault(400, "The document of the image is too long.")
        }
        guard let document = try? JSONValue(parsing: bytes) else {
            throw Fault(400, "The remote service's description of the image is not valid JSON.")
        }
        guard document["status"] == "active" else {
            throw Fault(400, "The image in the region \(region) is not active.")
        }
        let properties = (document.members ?? []).filter { member in
            ["disk_format", "container_format"].contains(member.name)
                || Self.kept.contains { member.name.hasPrefix($0) }
        }
        let hash = document["os_hash_algo"] == "sha512" ? document["os_hash_value"]?.string : nil
        let checksum = hash.flatMap { ImageChecksum(hex: $0) }
        guard hash == nil || checksum?.algorithm == .sha512 else {
            throw Fault(400, "The image in the region \(region) has an os_hash_value that is no SHA-512.")
        }
        return ImageOrigin(
            download: ImageDownload(address: "\(address)/file", token: token), checksum: checksum,
            properties: properties)
    }
}
