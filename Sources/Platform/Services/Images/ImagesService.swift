import Access
import Daemon
import JSON
package import Logging
package import PlatformKit
import SQL
package import VirtualDisk

/// The images API of OpenStack (Glance v2): disks to boot from, with their bytes in the store.
package struct ImagesService: Sendable {
    let images: ImageStore
    private let data: ImageData
    private let imports: ImageImport
    private let trash: ImageTrash
    private let caching: ImageCaching?
    private let mirror: @Sendable () -> String?
    private var backends: ImageBackends { images.backends }
    /// The events of its changes.
    package let outbox: AddedOutbox
    private let caller: @Sendable (_ token: String) throws -> Caller?

    /// - Parameters:
    ///   - path: of the database.
    ///   - node: the ID of this node, among those that share the database.
    ///   - world: for leases and imports.
    ///   - stores: have the bytes.
    ///   - disks: the virtual disks of a storage policy, of which images of servers are snapshots.
    ///   - pages: where images can be imported from.
    ///   - work: has imports done.
    ///   - services: the address of the image service in a region; `nil`: there is none.
    ///   - mirror: the URL of the image catalog's mirror; `nil`: there is none.
    ///   - keyManager: has the certificates of signed images; `nil`: it is not running.
    ///   - cache: for images that are read often.
    ///   - protections: of properties; `nil`: there are none.
    ///   - limit: how much of a resource such as `image_count_total` a project may have; `nil`: any.
    ///   - host: names this node in events.
    ///   - caller: who has a token.
    ///   - now: seconds since 1970.
    package init(
        path: String, node: String = "local", world: World = .system(),
        stores: any BulkStores, disks: (@Sendable (_ store: Int) -> DiskLibrary)? = nil,
        pages: any ImageDownloads, work: @escaping LongWork, logger: Logger,
        services: @escaping @Sendable (_ region: String, _ interface: String) throws -> String? = { _, _ in nil },
        mirror: @escaping @Sendable () -> String? = { nil }, keyManager: @escaping @Sendable () -> LocalService? = { nil },
        cache: ImageCacheConfiguration? = nil, protections: PropertyProtections? = nil,
        limit: @escaping @Sendable (_ resource: String, _ project: String) throws -> Int64?,
        host: String = "local",
        caller: @escaping @Sendable (_ token: String) throws -> Caller?,
        now: @escaping @Sendable () -> Int64
    ) throws {
        let database = try Database(path: path, migrations: Schema.migrations)
        outbox = AddedOutbox(of: "image", on: host, in: database, world)
        images = ImageStore(
            database: database, backends: ImageBackends(stores), protections: protections, outbox: outbox, now: now)
        var data = ImageData(images: images, limits: ImageLimits(limit: limit))
        let leases = try Leases(database: images.database, node: node, world: world)
        data.uploads = OpenUploads(leases)
        data.disks = disks
        data.keyManager = keyManager
        data.cache = try cache.map { try ImageCache(directory: $0.directory, most: $0.most, now: now) }
        if let cache, let files = data.cache {
            caching = ImageCaching(files, data, work, cache)
        } else {
            caching = nil
        }
        self.data = data
        trash = ImageTrash(data: data, world: world)
        imports = ImageImport(
            data: data, tasks: ImageTasks(images: images), downloads: pages,
            workflows: Operations(database: images.database, leases: leases, world: world, work: work, logger: logger),
            services: services)
        try data.discardAbandonedUploads(always: true)
        try StockDefinitions(definitions: Definitions(namespaces: Namespaces(images: images))).load()
        self.mirror = mirror
        self.caller = caller
    }

    /// Brings what is in a file to a new schema on a PostgreSQL server; see `Database`.
    package static func move(from path: String, to address: String) throws {
        try Database.move(from: path, to: address, migrations: Schema.migrations)
    }

    /// Goes on with imports that were interrupted, and removes the bytes of deleted images and of uploads that broke off.
    /// To be called again and again; blocks.
    ///
    /// - Parameter goesOn: asked before each object.
    package func sweep(while goesOn: () -> Bool) throws {
        try imports.tasks.sweep()
        try backends.adopt(in: database)
        try caching?.goOn()
        // Neither waits for what keeps the other from succeeding.
        let resumed = Result { try imports.resume() }
        try data.sweep(while: goesOn)
        try resumed.get()
    }

    package var service: Service {
        var service = Service(
            name: "image", routes: routes.map(ImageRules(images: images).apply), caller: caller,
            challenge: { "Keystone uri=\"\($0.dropLast("image".count))identity\"" },
            countsLastSlash: true
        ) { fault, title in
            ["code": .string("\(fault.status) \(title)"), "message": .string(fault.message), "title": .string(title)]
        }
        service.recordEvents = ImageEvents(images: images).record(_:_:_:_:)
        let image = ResourceOwner.row(images.database, table: "image", column: "owner")
        let namespace = ResourceOwner.row(images.database, table: "namespace", id: "name", column: "owner")
        service.owners = ["images": image, "stores": image, "namespaces": namespace, "owner": .project]
        service.owners["cache"] = image
        service.owners["tasks"] = .row(images.database, table: "task", column: "owner")
        service.shared = ["images"]
        service.errorsArePages = true
        service.path = Self.path
        return service
    }

    /// Any version of the API may be named: `/v2.9/images`. Who names another one is told which there are.
    private static func path(_ path: [String]) -> [String] {
        guard let version = path.first, version != "v2", version != "versions" else { return path }
        return (0...newestMinor).contains { version == "v2.\($0)" } ? ["v2"] + path.dropFirst() : []
    }

    /// Imports that are stuck, and the database that all services share.
    package var healthChecks: [HealthCheck] {
        [.database(database), .writes(of: "image", to: database), imports.workflows.healthCheck(of: "image")]
    }

    /// The deleted images that can be restored. Block storage serves the trash and removes what has expired.
    package var trashBin: TrashBin { trash.bin }

    private var database: Database { images.database }
    private static let newestMinor = 18
    /// Of one patch: all other writes wait for it.
    private static let mostSteps = 256

    private var routes: [Route] {
        let one = "/v2/images/{id}"
        let namespaces = Namespaces(images: images)
        let catalog = ImageCatalog(imports: imports, mirror: mirror) { try make($0, $1) }
        let download = Rule("download_image") { $0.isService || Rule.member("download_image").allows($0, $1) }
        let others: [[Route]] = [
            ImageVersions(backends: backends, cache: data.cache).routes, ImageSchemas(backends: backends).routes,
            backends.routes, ImageMembers(images: images).routes, namespaces.routes,
            Definitions(namespaces: namespaces).routes, imports.tasks.routes, imports.locationRoutes, catalog.routes,
            caching?.routes ?? [],
        ]
        let own: [Route] = [
            Route("GET", "/v2/images", .anybody("get_images")) { call in
                try database.read { try ImageList.run(call, images, $0) }
            },
            Route("POST", "/v2/images", .member("add_image"), create),
            Route("POST", "/v2/tasks", Rule("add_task"), addTask),
            Route("GET", "/v2/info/usage", .anybody("get_usage")) { call in
                Reply(200, try database.read { try data.limits.usage(call, $0) })
            },
            Route("GET", one, .anybody("get_image")) { call in
                Reply(200, try database.read { images.view(try images.find(call, .see, $0), call) })
            },
            Route("PATCH", one, .member("modify_image"), change),
            Route("DELETE", one, .member("delete_image"), delete),
            Route("PUT", "\(one)/file", .member("upload_image"), isStreaming: true, data.upload),
            Route("PUT", "\(one)/stage", .member("upload_image"), isStreaming: true, data.stage),
            Route("PUT", "\(one)/disk", .member("upload_image"), data.pinDisk),
            Route("POST", "\(one)/import", .member("import_image"), imports.run),
            Route("DELETE", "/v2/stores/{store}/{id}", .member("delete_image_location"), data.deleteCopy),
            Route("GET", "\(one)/file", download, data.download),
            Route("PUT", "\(one)/tags/{tag}", .member("modify_image"), addTag),
            Route("DELETE", "\(one)/tags/{tag}", .member("modify_image"), removeTag),
            Route("POST", "\(one)/actions/deactivate", .member("deactivate")) {
                try act($0, from: "active", to: "deactivated")
            },
            Route("POST", "\(one)/actions/reactivate", .member("reactivate")) {
                try act($0, from: "deactivated", to: "active")
            },
        ]
        return others.joined() + own
    }

    // MARK: Images

    private func create(_ call: Call) throws -> Reply {
        let image = try database.write(locking: []) { rows in
            let image = try make(call, rows)
            try ImageEvents(images: images).record(["image.create"], of: image.id, rows)
            return image
        }
        var reply = Reply(201, images.view(image, call), headers: [("Location", "\(call.base)/v2/images/\(image.id)")])
        reply.headers.append(("OpenStack-image-import-methods", imports.methods.joined(separator: ",")))
        if backends.areSeveral {
            let stores = backends.places.filter { !$0.isClosed }.map(\.name)
            reply.headers.append(("OpenStack-image-store-ids", stores.joined(separator: ",")))
        }
        return reply
    }

    /// A new image that waits for its bytes.
    private func make(_ call: Call, _ rows: SQLConnection) throws -> Image {
        guard let members = call.body.members else { throw Fault.invalid("An image is described by a JSON object.") }
        let made = call.body[nonEmpty: "id"]?.string?.lowercased() ?? UUIDText.make()
        guard UUIDText.isOne(made) else { throw Fault.invalid("The id of an image is a UUID.") }
        try data.limits.expectRoom(for: 1, .count, of: call.caller?.project?.id, rows)
        do throws(SQLFailure) {
            try rows.run(
                """
                INSERT INTO image (id, status, visibility, owner, min_disk, min_ram, protected, os_hidden, created_at, updated_at)
                VALUES (?, 'queued', 'shared', ?, 0, 0, 0, 0, ?, ?)
                """,
                [.text(made), SQLValue(call.caller?.project?.id), .integer(images.now()), .integer(images.now())])
        } catch {
            guard error.kind == .unique else { throw error }
            throw Fault.conflict("Image ID \(made) already exists!")
        }
        try images.set(members, of: made, call, isNew: true, rows)
        guard let image = try images.image(made, rows) else { throw ImageStore.missing(made) }
        return image
    }

    private func addTask(_ call: Call) throws -> Reply {
        let input = call.body["input"] ?? .null
        switch call.body["type"]?.string {
        case "import": try createByTask(input, call)
        case "api_image_import":
            guard let image = input["image_id"]?.string, let request = input["import_req"] else {
                throw Fault.invalid("The input of this task has image_id and import_req.")
            }
            _ = try imports.run(call.with(parameters: ["id": image], body: request))
        default: throw Fault.invalid("The task type must be import or api_image_import.")
        }
        let row = try database.read { try $0.row("SELECT * FROM task WHERE request_id = ?", [.text(call.id)]) }
        guard let row, let task = row.text("id") else { throw Fault.conflict("There is nothing to import.") }
        return Reply(201, ImageTasks.view(row), headers: [("Location", "\(call.base)/v2/tasks/\(task)")])
    }

    /// An image and its import in one: what there was before imports.
    private func createByTask(_ input: JSONValue, _ call: Call) throws {
        let address = try imports.address(input["import_from"]?.string)
        let properties = input["image_properties"]?.members ?? []
        let isNamed = properties.contains { $0.name == "disk_format" }
        let format = isNamed ? [] : [JSONMember("disk_format", input[nonEmpty: "import_from_format"] ?? "raw")]
        let hasContainer = properties.contains { $0.name == "container_format" }
        let container = hasContainer ? [] : [JSONMember("container_format", "bare")]
        let described = call.with(body: .object(properties + format + container))
        _ = try imports.fetch(.web(address: address, checksum: nil), input, as: "import") { rows in
            call.with(parameters: ["id": try make(described, rows).id])
        }
    }

    private func change(_ call: Call) throws -> Reply {
        let isPatch = call.header("content-type")?.hasPrefix("application/openstack-images-v2") ?? false
        guard isPatch || call.isByService else {
            throw Fault(415, "Changes come as application/openstack-images-v2.1-json-patch.")
        }
        guard let steps = call.body.array, steps.count <= Self.mostSteps else {
            throw Fault.invalid("Request body must be a JSON array of operation objects, \(Self.mostSteps) at most.")
        }
        return try database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            for step in steps {
                // Each sees what the one before has changed.
                let image = try images.find(call, .change, rows)
                let patch = try ImagePatch(step)
                switch patch.change {
                case .set(let member): try images.set([member], of: image.id, call, isNew: false, rows)
                case .remove(let name):
                    try images.expect(.delete, of: name, call)
                    let removed = try rows.run(
                        "DELETE FROM property WHERE image_id = ? AND name = ?", [.text(image.id), .text(name)])
                    guard removed == 1 else { throw Fault.conflict("Property \(name) does not exist.") }
                    try images.noteChange(of: image.id, rows)
                }
                if patch.wantsOld, case .set(let member) = patch.change, image.json[member.name] == nil {
                    throw Fault.conflict("Property \(member.name) does not exist.")
                }
            }
            return Reply(200, images.view(try images.find(call, .change, rows), call))
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write(locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            guard !image.row.bool("protected") else {
                throw Fault(403, "Image \(image.id) is protected and cannot be deleted.")
            }
            // A service says why it has failed to fill the image.
            let problem = call.isByService ? call.query("problem") : nil
            try rows.run(
                "UPDATE image SET import_error = ? WHERE id = ?",
                [problem.map { .text(String($0.prefix(1000))) } ?? .null, .text(image.id)])
            try trash.delete(image, call, rows)
        }
        data.cache?.remove(call["id"])
        return .done
    }

    private func act(_ call: Call, from: String, to: String) throws -> Reply {
        try database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            guard [from, to].contains(image.status) else {
                throw Fault(403, "Not allowed to change the status of an image from \(image.status) to \(to).")
            }
            let isAdmin = call.caller?.isAdmin ?? false
            guard isAdmin || !image.row.bool("is_held") else {
                throw Fault(403, "An administrator has deactivated the image, and only one can change that.")
            }
            try rows.run(
                "UPDATE image SET status = ?, is_held = ? WHERE id = ?",
                [.text(to), SQLValue(isAdmin && to == "deactivated"), .text(image.id)])
            try images.noteChange(of: image.id, rows)
            return .done
        }
    }

    // MARK: Tags

    private func addTag(_ call: Call) throws -> Reply {
        try database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            let tags = Set(image.tags).union([call["tag"]])
            try images.set(
                [JSONMember("tags", .array(tags.map { .string($0) }))], of: image.id, call, isNew: false, rows)
            return .done
        }
    }

    private func removeTag(_ call: Call) throws -> Reply {
        try database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            let removed = try rows.run(
                "DELETE FROM tag WHERE image_id = ? AND tag = ?", [.text(image.id), .text(call["tag"])])
            guard removed == 1 else { throw Fault(404, "Could not find tag \(call["tag"].prefix(255)).") }
            try images.noteChange(of: image.id, rows)
            return .done
        }
    }
}

/// One step of a JSON patch (RFC 6902) as the images API has them: of one member each.
struct ImagePatch {
    enum Change {
        case set(JSONMember)
        case remove(String)
    }

    let change: Change
    /// Whether the member has to be there before.
    let wantsOld: Bool

    init(_ step: JSONValue) throws(Fault) {
        var (verb, path) = (step["op"]?.string, step["path"]?.string)
        if verb == nil {
            // As version 2.0 had it: {"replace": "/name", "value": "x"}
            verb = ["add", "replace", "remove"].first { step[$0] != nil }
            path = verb.flatMap { step[$0]?.string }
        }
        guard let verb, let path, path.hasPrefix("/") else { throw .invalid("An operation has op, path and value.") }
        let name = path.dropFirst().split(separator: "~", omittingEmptySubsequences: false).enumerated().map {
            index, part in
            index == 0 ? String(part) : part.hasPrefix("1") ? "/" + part.dropFirst() : "~" + part.dropFirst()
        }.joined()
        guard !name.isEmpty, !path.dropFirst().contains("/") else {
            throw .invalid("Only whole attributes can be changed, and not \(path.prefix(200)).")
        }
        switch verb {
        case "add", "replace":
            guard let value = step["value"] else { throw .invalid("\(verb) wants a value.") }
            change = .set(JSONMember(name, value))
            wantsOld = verb == "replace"
        case "remove":
            guard !Image.fields.contains(where: { $0.name == name }), !Image.readOnly.contains(name), name != "tags",
                name != ImageRecovery.statusProperty
            else {
                throw Fault(403, "Property \(name) can't be removed.")
            }
            change = .remove(name)
            wantsOld = true
        default: throw .invalid("op is add, replace or remove.")
        }
    }
}
