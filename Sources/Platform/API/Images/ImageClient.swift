import JSON
package import NIOCore
package import PlatformKit

/// The image API, as other services use it. Calls block.
package struct ImageClient: Sendable {
    /// What other services need to know about an image.
    package struct Image: Decodable, Sendable {
        package enum Status: String, Decodable, Sendable {
            case queued, saving, uploading, importing, active, deactivated, killed, deleted
            case pendingDelete = "pending_delete"
        }

        private struct Managed: Decodable {
            /// Exact, because users choose the names of the properties beside them.
            enum CodingKeys: String, ExactKey {
                case id, status, name, checksum, size
                case createdAt = "created_at"
                case updatedAt = "updated_at"
                case diskFormat = "disk_format"
                case containerFormat = "container_format"
                case osHashValue = "os_hash_value"
                case virtualSize = "virtual_size"
                case minDisk = "min_disk"
                case minRAM = "min_ram"
            }

            let id: ImageID
            let createdAt, updatedAt: String
            let status: Status
            let name, diskFormat, containerFormat, osHashValue, checksum: String?
            let size, virtualSize, minDisk, minRAM: Int?
        }

        package let id: ImageID
        package let name: String?
        package let status: Status
        package let createdAt, updatedAt: String
        package let diskFormat: String?
        package let containerFormat: String?
        /// Of the stored bytes.
        package let size: Int?
        package let virtualSize: Int?
        /// In GiB.
        package let minDisk: Int
        /// In MiB.
        package let minRAM: Int
        package let checksum: String?
        /// All fields and properties that are a string or a number.
        package let fields: [String: String]

        /// What users have set.
        package var properties: [String: String] { fields.filter { !ImageClient.managedFields.contains($0.key) } }

        /// Whether the image has no bytes. A disk made of it would hold only zeros.
        package var isEmpty: Bool { size == 0 }

        /// For the image of a volume-backed server, which has no bytes: the volume snapshot with its root disk.
        package var bootSnapshotID: SnapshotID? {
            guard isEmpty, let text = fields["block_device_mapping"],
                let mappings = try? JSONValue(parsing: Array(text.utf8)).array
            else { return nil }
            let root = mappings.first { $0["source_type"]?.string == "snapshot" && $0["boot_index"]?.integer == 0 }
            return root?["snapshot_id"]?.string.map { SnapshotID($0) }
        }

        /// The disks of an OVA, of which the first has a file. Empty for any other image.
        package var ovaDisks: [OVADisk] {
            guard let text = fields["os_glance_ova_disks"],
                let disks = try? JSONValue(parsing: Array(text.utf8)).array
            else { return [] }
            return disks.compactMap { try? ValueDecoder.decode(OVADisk.self, from: $0, named: "disk") }
        }

        package init(from decoder: any Decoder) throws {
            let managed = try Managed(from: decoder)
            id = managed.id
            name = managed.name
            status = managed.status
            createdAt = managed.createdAt
            updatedAt = managed.updatedAt
            diskFormat = managed.diskFormat
            containerFormat = managed.containerFormat
            size = managed.size
            virtualSize = managed.virtualSize
            minDisk = managed.minDisk ?? 0
            minRAM = managed.minRAM ?? 0
            checksum = managed.osHashValue ?? managed.checksum
            let json = try JSONValue(from: decoder)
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

    /// Why a raw image cannot boot. It can still be a ramdisk, the contents of a volume, or the disk of its own kernel.
    package static func bootProblem(in fields: [String: String]) -> String? {
        ["", "nokernel"].contains(fields["kernel_id"] ?? "") ? fields["os_glance_boot_problem"] : nil
    }

    /// Fields that the image service manages, as opposed to properties that users set.
    package static let managedFields: Set<String> = [
        "id", "name", "status", "visibility", "owner", "size", "virtual_size", "checksum", "os_hash_algo",
        "os_hash_value", "created_at", "updated_at", "self", "file", "schema", "stores", "direct_url", "locations",
        "tags", "protected", "os_hidden", "disk_format", "container_format", "min_disk", "min_ram",
    ]

    /// Properties that say where a disk came from. A new image of that disk does not inherit them.
    package static let originProperties: Set<String> = [
        "image_id", "image_name", "block_device_mapping", "bdm_v2", "root_device_name", "ringfort_source",
        "img_signature", "img_signature_hash_method", "img_signature_key_type", "img_signature_certificate_uuid",
    ]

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

    /// Throws a 404 `Fault` if there is no such image, or the caller may not see it.
    package func show(_ id: ImageID) throws -> Image { try send("GET", [id.text]).read() }

    /// `nil` if there is no such image, or the caller may not see it.
    package func find(_ id: ImageID) throws -> Image? { try unlessMissing { try show(id) } }

    /// The images with these values of fields or properties, newest first.
    package func list(_ filters: [(name: String, value: String)], limit: Int = 1000) throws -> [Image] {
        try send("GET", [], query: filters + [("limit", "\(limit)")]).read([Image].self, "images")
    }

    /// Sets some of an image's properties, and removes others.
    package func change(_ id: ImageID, setting properties: [String: String], removing names: [String]) throws {
        func path(_ name: String) -> JSONValue {
            .string("/" + name.replacing("~", with: "~0").replacing("/", with: "~1"))
        }
        let additions: [JSONValue] = properties.map { ["op": "add", "path": path($0.key), "value": .string($0.value)] }
        let removals: [JSONValue] = names.map { ["op": "remove", "path": path($0)] }
        _ = try send("PATCH", [id.text], body: .array(additions + removals))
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
        return try send("POST", [], body: body).read()
    }

    /// Lets a project use an image whose visibility is `shared`.
    package func share(_ id: ImageID, with project: String) throws {
        _ = try send("POST", [id.text, "members"], body: ["member": .string(project)])
    }

    /// Hands the bytes of an image, or of one file in an OVA, to `receive`, in order.
    package func download(
        _ id: ImageID, only file: OVADisk.File? = nil, _ receive: @escaping (ByteBuffer) throws -> Void
    ) throws {
        try download(id, range: file.map { $0.offset..<$0.offset + $0.length }, receive)
    }

    /// The same for a range, or with `nil` all.
    package func download(_ id: ImageID, range: Range<Int>?, _ receive: @escaping (ByteBuffer) throws -> Void) throws {
        let query = range.map { [(name: "range", value: "bytes=\($0.lowerBound)-\($0.upperBound - 1)")] } ?? []
        let reply = try service.send(
            "GET", ["v2", "images", id.text, "file"], query: query, as: caller, requestID: requestID)
        guard let stream = reply.stream else {
            throw Fault.conflict("Image \(id) has no data.")
        }
        try stream.produce(receive)
    }

    /// Stores the bytes that `next` returns until it returns `nil`.
    package func upload(_ id: ImageID, _ next: @escaping () throws -> ByteBuffer?) throws {
        _ = try service.send("PUT", ["v2", "images", id.text, "file"], upload: next, as: caller, requestID: requestID)
    }

    /// Gives an image the present contents of a virtual disk, without copying them.
    package func pin(_ id: ImageID, toDisk disk: String, policy: Int) throws {
        _ = try send("PUT", [id.text, "disk"], body: ["disk": ["id": .string(disk), "policy": .integer(policy)]])
    }

    /// Deletes an image, unless it is gone or protected.
    /// Whoever waits for the image finds `problem` in the 404 that they get from then on.
    package func delete(_ id: ImageID, because problem: String? = nil) throws {
        let query = problem.map { [(name: "problem", value: HostDetail.removed(from: $0))] } ?? []
        do { _ = try send("DELETE", [id.text], query: query) } catch let fault as Fault
            where [403, 404].contains(fault.status)
        {}
    }

    /// Deletes an image, or throws why not.
    package func remove(_ id: ImageID) throws { _ = try send("DELETE", [id.text]) }

    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(
            method, ["v2", "images"] + path, query: query, body: body, as: caller, requestID: requestID,
            isByService: isByService)
    }
}
