import PlatformKit
import ServiceAPI

/// The deprecated routes through which old clients reach images. They end with microversion 2.35, or 2.38 for metadata.
struct ImageProxies: Sendable {
    private typealias Metadata = [String: String]

    let context: Context

    var routes: [Route] {
        let all: RouteOption = [.until(38), .errors(413), .takes("metadata"), .returns("metadata")]
        let one: RouteOption = [.until(38), .errors(413), .takes("meta"), .returns("meta")]
        return [
            Route(.get, "/images", .proxy, .until(35)) { try list($0, $1, ProxyImageSummary.init(_:_:)) },
            Route(.get, "/images/detail", .proxy, .until(35)) { try list($0, $1, ProxyImageView.init(_:_:)) },
            Route(.get, "/images/{id}", .proxy, .until(35), run: show),
            Route(.delete, "/images/{id}", .proxy, .until(35), run: delete),
            Route(.get, "/images/{id}/metadata", .proxy, all, run: metadata),
            Route(.post, "/images/{id}/metadata", .proxy, all) { try patch($0, setting: $1) },
            Route(.put, "/images/{id}/metadata", .proxy, all, run: replaceMetadata),
            Route(.get, "/images/{id}/metadata/{key}", .proxy, one, run: item),
            Route(.put, "/images/{id}/metadata/{key}", .proxy, one, run: setItem),
            Route(.delete, "/images/{id}/metadata/{key}", .proxy, .until(38), run: deleteItem),
        ]
    }

    private func client(_ call: Call) throws -> ImageClient {
        try ImageClient(context.service("image"), as: call.user, requestID: call.id, isByService: false)
    }

    private func list<View>(_ call: Call, _ query: ProxyImageQuery, _ view: (ImageClient.Image, Call) -> View) throws
        -> Paged<View>
    {
        let limit = min(query.limit, ServerLimits.maxItems)
        let found = try client(call).list(query.filters, limit: limit)
        let chosen = found.filter { $0.minRAM >= query.minRAM && $0.minDisk >= query.minDisk }
        return Paged(chosen.map { view($0, call) }, next: found.count == limit ? found.last?.id.text : nil, call)
    }

    private func show(_ call: Call) throws -> ProxyImageView {
        ProxyImageView(try client(call).show(call.pathID()), call)
    }

    private func delete(_ call: Call) throws -> NoContent {
        try client(call).remove(call.pathID())
        return .done
    }

    private func metadata(_ call: Call) throws -> Metadata { try client(call).show(call.pathID()).properties }

    private func replaceMetadata(_ call: Call, _ items: Metadata) throws -> Metadata {
        try patch(call, setting: items, removing: metadata(call).keys.filter { items[$0] == nil })
    }

    private func item(_ call: Call) throws -> Metadata {
        guard let value = try metadata(call)[call["key"]] else { throw Fault.notFound("Metadata item", call["key"]) }
        return [call["key"]: value]
    }

    private func setItem(_ call: Call, _ item: Metadata) throws -> Metadata {
        guard Array(item.keys) == [call["key"]] else { throw Fault.invalid("Request body and URI mismatch") }
        _ = try patch(call, setting: item)
        return item
    }

    private func deleteItem(_ call: Call) throws -> NoContent {
        _ = try patch(call, removing: Array(item(call).keys))
        return .done
    }

    /// Changes the properties of the image in the path, and returns them all.
    private func patch(_ call: Call, setting items: Metadata = [:], removing names: [String] = []) throws -> Metadata {
        try FieldOption.serverMetadata.check(items, named: "metadata")
        guard ImageClient.managedFields.isDisjoint(with: items.keys) else {
            throw Fault.invalid("metadata", "It names a field of the image.")
        }
        try context.images(as: call.user, call.id).change(call.pathID(), setting: items, removing: names)
        return try metadata(call)
    }
}

/// `GET /images`.
struct ProxyImageQuery: Query {
    var name, type, marker, status: [String]?
    /// Ids, or URLs that end with one.
    var server: [String]?
    @Field("changes-since") var changesSince: [String]?
    @Field(["minRam", .atLeast(0)]) var minRAM = 0
    @Field(["minDisk", .atLeast(0)]) var minDisk = 0
    @Field(.atLeast(0)) var limit = ServerLimits.maxItems

    /// Those that the image service applies, under its names.
    var filters: [(name: String, value: String)] {
        let servers = server?.map { $0.split(separator: "/").suffix(1).joined() }
        let lists: [(String, [String]?)] = [
            ("name", name), ("image_type", type), ("marker", marker), ("status", status?.map { $0.lowercased() }),
            ("instance_uuid", servers), ("updated_at", changesSince?.map { "gte:\($0)" }),
        ]
        return lists.flatMap { name, values in (values ?? []).map { (name: name, value: $0) } }
    }
}

/// An image in the brief list.
struct ProxyImageSummary: Document {
    static let envelope: Envelope = "image"

    @Field var id: ImageID
    var name: String?
    var links: [LinkView] = []
}

extension ProxyImageSummary {
    init(_ image: ImageClient.Image, _ call: Call) {
        self.init()
        id = image.id
        name = image.name
        links = call.links("images", image.id.text)
    }
}

/// An image in Nova's format.
struct ProxyImageView: Document {
    /// The server that it was made of.
    struct Origin: Document {
        var id = ServerID.blank
        var links: [LinkView] = []
    }

    static let envelope: Envelope = "image"

    @Field(.inline) var summary: ProxyImageSummary
    var status = ""
    var progress = 0
    var metadata: [String: String] = [:]
    @Field("minRam") var minRAM = 0
    @Field("minDisk") var minDisk = 0
    /// As the image service writes them.
    var created = ""
    var updated = ""
    @Field("OS-EXT-IMG-SIZE:size") var size: Int?
    @Field(.omitsNil) var server: Origin?
}

extension ProxyImageView {
    private static let statuses: [ImageClient.Image.Status: String] = [
        .active: "ACTIVE", .queued: "SAVING", .saving: "SAVING", .killed: "ERROR",
    ]

    init(_ image: ImageClient.Image, _ call: Call) {
        self.init()
        summary = ProxyImageSummary(image, call)
        status = Self.statuses[image.status] ?? "UNKNOWN"
        progress = image.status == .active ? 100 : 0
        metadata = image.properties
        minRAM = image.minRAM
        minDisk = image.minDisk
        created = image.createdAt
        updated = image.updatedAt
        size = image.size
        guard let id = image.fields["instance_uuid"], UUIDText.isOne(id) else { return }
        server = Origin(id: ServerID(id), links: call.links("servers", id))
    }
}
