import JSON
package import NIOCore
package import PlatformKit

/// The image API, as other services use it. Calls block.
package struct ImageClient: Sendable {
    /// What other services need to know about an image.
    package struct Image: Sendable {
        package let id: String
        package let status: String
        package let diskFormat: String?
        package let containerFormat: String?
        /// Of the stored bytes.
        package let size: Int?
        package let virtualSize: Int?
        /// In GiB.
        package let minDisk: Int
        package let checksum: String?
        /// All fields and properties that are a string or a number.
        package let fields: [String: String]

        /// Whether the image has no bytes. A disk made of it would hold only zeros.
        package var isEmpty: Bool { size == 0 }

        /// For the image of a volume-backed server, which has no bytes: the volume snapshot with its root disk.
        package var bootSnapshotID: String? {
            guard isEmpty, let text = fields["block_device_mapping"],
                let mappings = try? JSONValue(parsing: Array(text.utf8)).array
            else { return nil }
            let root = mappings.first { $0["source_type"]?.string == "snapshot" && $0["boot_index"]?.integer == 0 }
            return root?["snapshot_id"]?.string
        }

        /// The disks of an OVA, of which the first has a file. Empty for any other image.
        package var ovaDisks: [OVADisk] {
            guard let text = fields["os_glance_ova_disks"],
                let disks = try? JSONValue(parsing: Array(text.utf8)).array
            else { return [] }
            return disks.compactMap { try? ValueDecoder.decode(OVADisk.self, from: $0, named: "disk") }
        }

        fileprivate init(_ json: JSONValue) {
            (id, status) = (json["id"]?.string ?? "", json["status"]?.string ?? "")
            (diskFormat, containerFormat) = (json["disk_format"]?.string, json["container_format"]?.string)
            (size, virtualSize) = (json["size"]?.integer, json["virtual_size"]?.integer)
            minDisk = json["min_disk"]?.integer ?? 0
            checksum = json["os_hash_value"]?.string ?? json["checksum"]?.string
            let pairs = (json.members ?? []).compactMap { member in
                (member.value.string ?? member.value.integer.map { "\($0)" }).map { (member.name, $0) }
            }
            fields = Dictionary(pairs) { $1 }
        }
    }

    /// A disk in an OVA image.
    package struct OVADisk: Sendable, Decodable {
        /// Where in the archive a disk image is.
        package struct File: StoredValue {
            package let format: String
            package let offset, length: Int
        }

        /// In bytes, as a guest sees it.
        package let size: Int
        /// `nil` for an empty disk.
        package let file: File?

        package var gibibytes: Int { max(1, size >> 30 + (size & (1 << 30 - 1)).signum()) }
    }

    /// The key in a new volume's metadata that says which disk of an OVA it is made of, from 1.
    package static let ovaDiskKey = "ova_disk"

    /// Fields that the image service manages, as opposed to properties that users set.
    package static let managedFields: Set<String> = [
        "id", "name", "status", "visibility", "owner", "size", "virtual_size", "checksum", "os_hash_algo",
        "os_hash_value", "created_at", "updated_at", "self", "file", "schema", "stores", "direct_url", "locations",
        "tags", "protected", "os_hidden", "disk_format", "container_format", "min_disk", "min_ram",
    ]

    /// Properties that say where a disk came from. A new image of that disk does not inherit them.
    package static let originProperties: Set<String> = [
        "image_id", "image_name", "block_device_mapping", "bdm_v2", "root_device_name", "ringfort_source",
    ]

    private let service: LocalService
    private let caller: Caller
    private let requestID: String

    package init(_ service: LocalService, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    /// `nil` if there is no such image, or the caller may not see it.
    package func find(_ id: String) throws -> Image? {
        do { return Image(try send("GET", [id]).body ?? .null) } catch let fault as Fault where fault.status == 404 {
            return nil
        }
    }

    /// The images with these values of fields or properties, newest first, and at most 1,000.
    package func list(_ filters: [(name: String, value: String)]) throws -> [Image] {
        let query = filters + [("limit", "1000")]
        let body = try service.send("GET", ["v2", "images"], query: query, as: caller, requestID: requestID).body
        return (body?["images"]?.array ?? []).map(Image.init)
    }

    /// Creates an image that waits for its bytes.
    package func create(
        name: String, diskFormat: String, containerFormat: String, visibility: String, isProtected: Bool,
        properties: [String: String], minDisk: Int = 0, minRAM: Int = 0
    ) throws -> Image {
        let fields: JSONValue = [
            "name": .string(name), "disk_format": .string(diskFormat), "container_format": .string(containerFormat),
            "visibility": .string(visibility), "protected": .bool(isProtected), "min_disk": .integer(minDisk),
            "min_ram": .integer(minRAM),
        ]
        let body = fields.with(properties.sorted { $0.key < $1.key }.map { JSONMember($0.key, .string($0.value)) })
        return Image(try send("POST", [], body: body).body ?? .null)
    }

    /// Lets a project use an image whose visibility is `shared`.
    package func share(_ id: String, with project: String) throws {
        _ = try send("POST", [id, "members"], body: ["member": .string(project)])
    }

    /// Hands the bytes of an image, or of one file in an OVA, to `receive`, in order.
    package func download(
        _ id: String, only file: OVADisk.File? = nil, _ receive: @escaping (ByteBuffer) throws -> Void
    ) throws {
        let query = file.map { [(name: "range", value: "bytes=\($0.offset)-\($0.offset + $0.length - 1)")] } ?? []
        let reply = try service.send(
            "GET", ["v2", "images", id, "file"], query: query, as: caller, requestID: requestID)
        guard let stream = reply.stream else {
            throw Fault.conflict("Image \(id) has no data.")
        }
        try stream.produce(receive)
    }

    /// Stores the bytes that `next` returns until it returns `nil`.
    package func upload(_ id: String, _ next: @escaping () throws -> ByteBuffer?) throws {
        _ = try service.send("PUT", ["v2", "images", id, "file"], upload: next, as: caller, requestID: requestID)
    }

    /// Deletes an image, unless it is gone or protected.
    package func delete(_ id: String) throws {
        do { _ = try send("DELETE", [id]) } catch let fault as Fault where [403, 404].contains(fault.status) {}
    }

    private func send(_ method: String, _ path: [String], body: JSONValue = .null) throws -> Reply {
        try service.send(method, ["v2", "images"] + path, body: body, as: caller, requestID: requestID)
    }
}
