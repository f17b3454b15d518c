import DiskImages
import JSON
import PlatformKit
import SQL

/// Images whose bytes were staged before, are on another web server, or in one store and wanted in others.
struct ImageImport: Sendable {
    let data: ImageData
    let tasks: ImageTasks
    let downloads: any ImageDownloads
    let workflows: Operations
    /// Where the image service of a region is; `nil`: there is none.
    let services: @Sendable (_ region: String, _ interface: String) throws -> String?

    private static let longestAddress = 2000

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
                .web(address: address, checksum: try Self.checksum(method?[nonEmpty: "checksum"])), to: targets,
                Self.input("web-download", ["uri": .string(address)]), as: "api_image_import"
            ) { _ in call }
            return Reply(202)
        case "glance-download": return try download(call, method, targets)
        case let other:
            throw Fault.invalid(
                "Import method '\((other ?? "").prefix(100))' is none of \(methods.joined(separator: ", ")).")
        }
    }

    /// Goes on with those that were interrupted.
    func resume() throws {
        try workflows.resume { ImportWorkflow(imports: self, plan: try ImportPlan($0), call: nil).workflow }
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
        let named = call.body[nonEmpty: "stores"].flatMap {
            $0.array?.isEmpty == true ? Optional<JSONValue>.none : .some($0)
        }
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
        try workflows.begin(locking: [Image.importsLock, Image.lock(call["id"])]) { rows in
            let image = try data.images.find(call, .change, rows)
            guard image.status == "uploading",
                let source = image.locations.first(where: { $0.state == .staged })?.upload
            else {
                throw Fault.conflict(
                    "An image is imported when its bytes were staged, and this one is \(image.status).")
            }
            let plan = try prepare(call, "glance-direct", image, from: source, targets, rows)
            let isActive = plan.keepsSource && (plan.targets.isEmpty || !targets.mustAllSucceed)
            if isActive {
                try ImageLocation.set(.there, source, of: image.id, rows)
                try data.activate(image.id, rows)
            } else {
                try rows.run("UPDATE image SET status = 'importing' WHERE id = ?", [.text(image.id)])
            }
            try tasks.announce(Self.beginning, of: plan.task, rows)
            try announce(["image.prepare", "image.upload"] + (isActive ? ["image.activate"] : []), image.id, rows)
            guard plan.targets.isEmpty else { return ImportWorkflow(imports: self, plan: plan, call: call).workflow }
            try tasks.end(plan.task, nil, rows)
            try tasks.announce(["task.success"], of: plan.task, rows)
            return nil
        }
        return Reply(202)
    }

    /// `copy-image`: further stores get an image that can be used already.
    private func copy(_ call: Call, _ targets: Targets) throws -> Reply {
        try workflows.begin(locking: [Image.importsLock, Image.lock(call["id"])]) { rows in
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
            guard !others.isEmpty else { return nil }
            let plan = try prepare(call, "copy-image", image, from: source, targets, rows)
            try tasks.announce(Self.beginning, of: plan.task, rows)
            return ImportWorkflow(imports: self, plan: plan, call: call).workflow
        }
        return Reply(202)
    }

    /// Notes which stores are to get the bytes that one of them has.
    private func prepare(
        _ call: Call, _ method: String, _ image: Image, from source: ImageData.Upload, _ targets: Targets,
        _ rows: SQLConnection
    ) throws -> ImportPlan {
        let others = targets.stores.filter { !image.isIn($0) }
        let isActive = image.status == "active"
        let keepsSource = isActive || others.count < targets.stores.count
        // What was staged counted for another limit.
        let copies = others.count + (keepsSource && !isActive ? 1 : 0)
        let size = image.row.integer("size") ?? 0
        try data.limits.expectRoom(for: size * Int64(copies), .size, of: image.row.text("owner"), rows)
        try ImageLocation.forgetFailures(image.id, rows)
        try ImportReport.clear(of: image.id, rows)
        for store in others { try ImageLocation.expect(store, of: image.id, rows) }
        return ImportPlan(
            task: try tasks.begin("api_image_import", image.id, Self.input(method), call, rows),
            project: call.caller?.project?.id ?? "", image: image.id, origin: .store, source: source.store,
            targets: others, keepsSource: keepsSource, mustAllSucceed: targets.mustAllSucceed)
    }

    /// Records what has happened to an image.
    func announce(_ types: [String], _ image: String, _ rows: SQLConnection) throws {
        try ImageEvents(images: data.images).record(types, of: image, rows)
    }

    private static let beginning = ["task.create", "task.run", "task.processing"]

    // MARK: What is on the web

    /// What was given as an address, if it is one.
    func address(_ text: String?) throws(Fault) -> String {
        guard let text, text.utf8.count <= Self.longestAddress, downloads.isAddress(text) else {
            throw .invalid(
                "The bytes come from an address such as https://host/disk.qcow2, of \(Self.longestAddress) bytes at most."
            )
        }
        return text
    }

    private static func checksum(_ value: JSONValue?) throws(Fault) -> ImageChecksum? {
        guard let value else { return nil }
        guard let checksum = value.string.flatMap({ ImageChecksum($0) }) else {
            throw .invalid("The checksum must be \(ImageChecksum.syntax).")
        }
        return checksum
    }

    /// Has the bytes of an image fetched; the answer does not wait for them.
    ///
    /// - Parameters:
    ///   - targets: the first one gets them from the web, and the others from it.
    ///   - prepare: gives the call that has the id of the image. What it does to the rows happens with the rest, or not at all.
    /// - Returns: the id of the task.
    func fetch(
        _ origin: ImportPlan.Origin, to targets: Targets? = nil, _ input: JSONValue,
        as type: String, _ prepare: (SQLConnection) throws -> Call
    ) throws -> String {
        let targets = targets ?? Targets(stores: [backends.usual])
        var task = ""
        try workflows.begin(locking: [Image.importsLock]) { rows in
            let call = try prepare(rows)
            try rows.lock(Image.lock(call["id"]))
            try data.begin(call, .fetching(copies: targets.stores.count, mustAllSucceed: targets.mustAllSucceed), rows)
            for store in targets.stores { try ImageLocation.expect(store, of: call["id"], rows) }
            task = try tasks.begin(type, call["id"], input, call, rows)
            let plan = ImportPlan(
                task: task, project: call.caller?.project?.id ?? "", image: call["id"], origin: origin,
                source: targets.stores[0], targets: Array(targets.stores.dropFirst()), keepsSource: true,
                mustAllSucceed: targets.mustAllSucceed)
            try tasks.announce(Self.beginning, of: task, rows)
            // These tasks create their image themselves.
            let creation = ["import", "catalog_pull"].contains(type) ? ["image.create"] : []
            try announce(creation + ["image.prepare"], call["id"], rows)
            return ImportWorkflow(imports: self, plan: plan, call: call).workflow
        }
        return task
    }
}
