import JSON
import PlatformKit
import ServiceAPI

extension ResourceType {
    private static let imageFields: [Property] = [
        .string("name").updatable, .integer("min_disk").implying(0).updatable,
        .integer("min_ram").implying(0).updatable,
        .boolean("protected").or(false).updatable, .list("tags").or([]).updatable, .string("architecture").updatable,
        .string("os_distro").updatable, .string("os_version").updatable,
        .string("kernel_id").naming(.images).updatable, .string("ramdisk_id").naming(.images).updatable,
        .string("visibility").oneOf("private", "shared", "community", "public").or("private").updatable,
    ]

    /// The image has the resource's id, by which it is found after a crash.
    static let webImage = ResourceType(
        "OS::Glance::WebImage", "An image that is downloaded from a URL.",
        imageFields + [
            .string("location").required, .string("disk_format").required, .string("container_format").required,
            .map("extra_properties").updatable,
        ]
    ).with { type in
        @Sendable func fields(_ image: Resource) throws -> JSONValue {
            let own = try Property.apiBody(image.properties, imageFields, image.session)
            return (image["extra_properties"]?.withStringValues ?? [:]).with(own.entries).with([
                JSONMember("name", .string(image.name))
            ])
        }
        @Sendable func shown(_ image: Resource) throws -> JSONValue {
            guard let shown = try image.session.show(image.id, in: .images) else {
                throw Fault.unhealthy("The image \(image.id) does not exist.")
            }
            return shown
        }
        (type.service, type.show) = (APICollection.images.service, { try $0.session.show($0.id, in: .images) })
        type.create = { image in
            var body = try fields(image)
            body[given: "id"] = .string(image.row.id)
            for name in ["disk_format", "container_format"] { body[given: name] = image[name] }
            try image.session.send("POST", .images, body: body)
            return image.row.id
        }
        type.find = { try $0.session.show($0.row.id, in: .images)?["id"]?.string }
        type.converge = { image in
            let (present, wanted) = (try shown(image), try fields(image))
            if image.isCreating {
                image.data[given: "fields"] = JSONValue(strings: wanted.entries.map(\.name))
                return try isImported(image, present.decoded(ImageClient.Image.self).status)
            }
            let gone = (image.data["fields"]?.strings ?? []).filter {
                wanted[$0] == .none && present[$0]?.string != nil
            }
            func step(_ operation: JSONValue, _ name: String) -> JSONValue {
                ["op": operation, "path": .string("/" + name.replacing("~", with: "~0").replacing("/", with: "~1"))]
            }
            let changes = wanted.entries.filter { present[$0.name] != $0.value }.map {
                step("add", $0.name).with([JSONMember("value", $0.value)])
            }
            try image.session.send(
                "PATCH", .images, [image.id], body: .array(gone.map { step("remove", $0) } + changes))
            image.data[given: "fields"] = JSONValue(strings: wanted.entries.map(\.name))
            return true
        }
        type.delete = { image in
            try image.session.sendUnlessGone("DELETE", .images, [image.id])
            return true
        }
        type.check = { try shown($0) != .null }
    }

    private static func isImported(_ image: Resource, _ status: ImageClient.Image.Status) throws -> Bool {
        guard status == .queued else { return status == .active }
        let tasks = try image.session.send("GET", .images, [image.id, "tasks"]).decoded([ImageTaskView].self, "tasks")
        if let failed = tasks.first(where: { $0.status == .failure }) {
            throw Fault.conflict(failed.message ?? "The import has failed.")
        }
        guard tasks.isEmpty else { return false }
        let method: JSONValue = ["name": "web-download", "uri": image["location"] ?? .null]
        try image.session.send("POST", .images, [image.id, "import"], body: ["method": method])
        return false
    }
}
