import NIOCore
import PlatformKit
import Ring
import SQL

/// Images whose bytes were staged before, are on another web server, or in one store and wanted in others.
struct ImageImport: Sendable {
    let data: ImageData
    let tasks: ImageTasks
    let pages: any WebPages
    let work: LongWork
    /// Where the image service of a region is; `nil`: there is none.
    let services: @Sendable (_ region: String, _ interface: String) throws -> String?
    let tell: @Sendable (Event) -> Void

    private static let longestAddress = 2000
    /// Bytes between two looks whether the image is still there.
    private static let checkInterval = 16 << 20

    var copies: ImageCopies { ImageCopies(data: data, tasks: tasks) }
    private var backends: ImageBackends { data.images.backends }
    private var database: Database { data.images.database }

    var methods: [String] { Self.methods(backends) }

    static func methods(_ backends: ImageBackends) -> [String] {
        ["glance-direct", "web-download", "glance-download"] + (backends.areSeveral ? ["copy-image"] : [])
    }

    /// `POST /v2/images/{id}/import`
    func run(_ call: Call) throws -> Reply {
        let method = call.body["method"]
        let targets = try targets(of: call)
        try backends.adopt(in: database)
        switch method?["name"]?.string {
        case "glance-direct": return try finishStaged(call, targets)
        case "copy-image": return try copy(call, targets)
        case "web-download":
            let address = try address(method?["uri"]?.string)
            _ = try fetch(
                { ImageOrigin(address: address) }, to: targets,
                Self.input("web-download", ["uri": .string(address)]), as: "api_image_import"
            ) { _ in call }
            return Reply(202)
        case "glance-download": return try download(call, method, targets)
        case let other:
            throw Fault.invalid(
                "Import method '\((other ?? "").prefix(100))' is none of \(methods.joined(separator: ", ")).")
        }
    }

    /// What a task tells of an import: not all that a client may have sent.
    static func input(_ method: String, _ more: JSONValue = [:]) -> JSONValue {
        ["import_req": ["method": more.with([JSONMember("name", .string(method))])]]
    }

    /// Where an image is to be.
    struct Targets: Sendable {
        /// At least one; the usual one first, if it is among them.
        var stores: [Int]
        /// Whether the client wants all that there are.
        var areAll = false
        /// Whether one store that can't have the bytes spoils it for the others.
        var mustAllSucceed = true
    }

    private func targets(of call: Call) throws(Fault) -> Targets {
        let named = call.body["stores"].flatMap { $0 == .null ? nil : $0 }
        // Some clients say it both ways.
        let header = call.header("x-image-meta-store").flatMap { named == [.string($0)] ? nil : $0 }
        let areAll = call.body["all_stores"]?.bool ?? false
        guard [areAll, named != nil, header != nil].count(where: { $0 }) <= 1 else {
            throw .invalid("The stores are given by one of all_stores, stores, and the header X-Image-Meta-Store.")
        }
        var stores = [backends.usual]
        if areAll {
            stores = backends.places.filter { !$0.isClosed }.map(\.number)
        } else if let named {
            guard let names = named.array, (1...backends.places.count).contains(names.count),
                names.allSatisfy({ $0.string != nil })
            else { throw .invalid("stores is a list of names, with each store once.") }
            stores = []
            for name in names.compactMap(\.string) { stores.append(try backends.open(name, orElse: 409)) }
        } else if let header {
            stores = [try backends.open(header, orElse: 409)]
        }
        let usual = backends.usual
        return Targets(
            stores: Set(stores).sorted { ($0 == usual ? -1 : $0) < ($1 == usual ? -1 : $1) }, areAll: areAll,
            mustAllSucceed: call.body["all_stores_must_succeed"]?.bool ?? true)
    }

    // MARK: What is in a store

    /// The second half of an import whose bytes were staged. The answer does not wait for other stores than the one that has them.
    private func finishStaged(_ call: Call, _ targets: Targets) throws -> Reply {
        let plan = try database.write { rows -> ImageCopies.Plan? in
            let image = try data.images.find(call, .change, rows)
            guard image.status == "uploading",
                let source = image.locations.first(where: { $0.state == .staged })?.upload
            else {
                throw Fault.conflict(
                    "An image is imported when its bytes were staged, and this one is \(image.status).")
            }
            let plan = try prepare(call, "glance-direct", image, from: source, targets, rows)
            if plan.keepsSource, plan.targets.isEmpty || !targets.mustAllSucceed {
                try ImageLocation.set(.there, source, of: image.id, rows)
                try data.activate(image.id, rows)
            } else {
                try rows.run("UPDATE image SET status = 'importing' WHERE id = ?", [.text(image.id)])
            }
            guard plan.targets.isEmpty else { return plan }
            try tasks.end(plan.task, nil, rows)
            return nil
        }
        let isActive = announce(call["id"])
        if let plan { submit(plan, call, isActive: isActive) }
        return Reply(202)
    }

    /// `copy-image`: further stores get an image that can be used already.
    private func copy(_ call: Call, _ targets: Targets) throws -> Reply {
        let plan = try database.write { rows -> ImageCopies.Plan? in
            let image = try data.images.find(call, .change, rows)
            guard image.status == "active", let source = try backends.sorted(image.locations, preferred: nil).first
            else { throw Fault.conflict("Only images with status active can be targeted for copying") }
            guard !image.isAwaited else {
                throw Fault.conflict("Another import of the image is still in progress. Try again when it has ended.")
            }
            let others = targets.stores.filter { !image.isIn($0) }
            guard targets.areAll || others.count == targets.stores.count else {
                throw Fault.invalid("Image is already present at one of these stores.")
            }
            return others.isEmpty ? nil : try prepare(call, "copy-image", image, from: source, targets, rows)
        }
        if let plan { submit(plan, call, isActive: true) }
        return Reply(202)
    }

    /// Notes which stores are to get the bytes that one of them has.
    private func prepare(
        _ call: Call, _ method: String, _ image: Image, from source: ImageData.Upload, _ targets: Targets,
        _ rows: SQLConnection
    ) throws -> ImageCopies.Plan {
        let others = targets.stores.filter { !image.isIn($0) }
        let isActive = image.status == "active"
        let keepsSource = isActive || others.count < targets.stores.count
        // What was staged counted for another limit.
        let copies = others.count + (keepsSource && !isActive ? 1 : 0)
        let found = ImageData.Found(
            size: image.row.integer("size") ?? 0, md5: image.row.text("checksum") ?? "",
            sha512: image.row.text("os_hash_value") ?? "", virtualSize: image.row.integer("virtual_size"))
        try data.limits.expectRoom(for: found.size * Int64(copies), .size, of: image.row.text("owner"), rows)
        try ImageLocation.forgetFailures(image.id, rows)
        for store in others { try ImageLocation.expect(store, of: image.id, rows) }
        return ImageCopies.Plan(
            image: image.id, source: source,
            format: ImageData.Format(
                disk: image.row.text("disk_format") ?? "", container: image.row.text("container_format") ?? ""),
            found: found, targets: others, keepsSource: keepsSource, mustAllSucceed: targets.mustAllSucceed,
            task: try tasks.begin("api_image_import", image.id, Self.input(method), call, rows))
    }

    /// - Parameter isActive: whether others have heard already that the image can be used.
    private func submit(_ plan: ImageCopies.Plan, _ call: Call, isActive: Bool) {
        work(call.caller?.project?.id ?? "") { goesOn in
            copies.run(plan, while: goesOn)
            _ = announce(plan.image, [isActive ? "image.update" : "image.activate"])
        }
    }

    /// Tells others of an image that can be used now.
    ///
    /// - Returns: whether it is one.
    private func announce(_ image: String, _ types: [String] = ["image.activate"]) -> Bool {
        let row = try? database.read { try $0.row("SELECT status FROM image WHERE id = ?", [.text(image)]) }
        guard row?.text("status") == "active" else { return false }
        for event in ImageEvents(images: data.images).events(types, image) { tell(event) }
        return true
    }

    // MARK: What is on the web

    /// What was given as an address, if it is one.
    func address(_ text: String?) throws(Fault) -> String {
        guard let text, text.utf8.count <= Self.longestAddress, pages.isAddress(text) else {
            throw .invalid(
                "The bytes come from an address such as https://host/disk.qcow2, of \(Self.longestAddress) bytes at most."
            )
        }
        return text
    }

    /// Has the bytes of an image fetched; the answer does not wait for them.
    ///
    /// - Parameters:
    ///   - find: says where they are, when it is the turn of this import.
    ///   - targets: the first one gets them from the web, and the others from it.
    ///   - prepare: gives the call that has the id of the image. What it does to the rows happens with the rest, or not at all.
    /// - Returns: the id of the task.
    func fetch(
        _ find: @escaping @Sendable () throws -> ImageOrigin, to targets: Targets? = nil, _ input: JSONValue,
        as type: String, _ prepare: (SQLConnection) throws -> Call
    ) throws -> String {
        let targets = targets ?? Targets(stores: [backends.usual])
        let upload = try ImageData.Upload.make(in: targets.stores[0])
        let others = Array(targets.stores.dropFirst())
        let waits = !others.isEmpty && targets.mustAllSucceed
        let way = ImageData.Way(
            during: "importing", after: waits ? "importing" : "active", state: waits ? .fetched : .there,
            copies: Int64(targets.stores.count))
        let (call, format, task) = try database.write { rows in
            let call = try prepare(rows)
            let format = try data.begin(call, upload, way, rows)
            for store in targets.stores { try ImageLocation.expect(store, of: call["id"], rows) }
            return (call, format, try tasks.begin(type, call["id"], input, call, rows))
        }
        let image = call["id"]
        work(call.caller?.project?.id ?? "") { goesOn in
            do {
                let origin = try find()
                let format = origin.format(instead: format)
                let found = try pages.read(origin.address, token: origin.token) { next in
                    try data.take(expecting(image, next), as: upload, format, expected: nil)
                }
                guard origin.sha512 == nil || origin.sha512 == found.sha512 else {
                    throw Fault(400, "The bytes at the address have the SHA-512 \(found.sha512), and not that one.")
                }
                try data.finish(image, upload, way, found) { rows in
                    if !origin.properties.isEmpty {
                        try data.images.set(origin.properties, of: image, call, isNew: true, rows)
                    }
                    if others.isEmpty { try tasks.end(task, nil, rows) }
                }
                let isActive = announce(image, ["image.upload", "image.activate"])
                guard !others.isEmpty else { return }
                let plan = ImageCopies.Plan(
                    image: image, source: upload, format: format, found: found, targets: others, keepsSource: true,
                    mustAllSucceed: targets.mustAllSucceed, task: task)
                copies.run(plan, while: goesOn)
                if !isActive { _ = announce(image, ["image.upload", "image.activate"]) }
            } catch {
                data.giveUp(image, upload, way) { isThere, rows in
                    // The task has ended with that.
                    guard !isThere || !others.isEmpty else { return }
                    let problem = (error as? Fault)?.message ?? "An unexpected error has ended the import."
                    try tasks.end(task, problem, rows)
                }
            }
        }
        return task
    }

    /// The same bytes, as long as there is an image that waits for them.
    private func expecting(_ image: String, _ next: @escaping () throws -> ByteBuffer?) -> () throws -> ByteBuffer? {
        var unchecked = 0
        return {
            let bytes = try next()
            unchecked += bytes?.readableBytes ?? 0
            if unchecked >= Self.checkInterval {
                unchecked = 0
                let row = try database.read {
                    try $0.row(
                        "SELECT 1 FROM image WHERE id = ? AND status = 'importing' AND is_deleted = 0", [.text(image)])
                }
                guard row != nil else { throw ImageData.gone }
            }
            return bytes
        }
    }
}
