import DiskImages
import JSON
import NIOCore
import PlatformKit
import SQL

/// The steps of an import: one store gets the bytes, the others get copies, the image can be used.
///
/// Until it is over the image is `importing`, or a store awaits it: that keeps other imports away.
struct ImportWorkflow: Sendable {
    let imports: ImageImport
    let plan: ImportPlan
    /// That began it; `nil` where it goes on after an interruption.
    let call: Call?

    /// Bytes of a copy that are in memory at once.
    private static let block: Int64 = 4 << 20
    /// Bytes between two looks whether the image is still there.
    private static let checkInterval = 16 << 20

    private var data: ImageData { imports.data }
    private var database: Database { data.images.database }

    var workflow: OperationPlan {
        let copies = plan.targets.map { target in
            Step("copy to \(target)", act: { try copy(to: target, $0) }, undo: { try uncopy(target, $0) })
        }
        let first = plan.origin == .store ? [] : [Step("fetch", act: fetch)]
        var steps = first + copies + [Step("activate", act: activate)]
        // A 503 is the answer of the server that the image is fetched from, which its user should hear of.
        for index in steps.indices { steps[index].outageLimit = .zero }
        var workflow = OperationPlan(id: plan.task, queue: plan.project, input: plan.json, steps: steps, fail: fail)
        workflow.locks = [Image.lock(plan.image)]
        // A pull hides the earlier builds of its entry.
        if case .catalog = plan.origin { workflow.locks.insert(Image.importsLock, at: 0) }
        return workflow
    }

    // MARK: Forward

    private func fetch(_ attempt: Attempt) throws {
        let origin = try origin()
        let way = ImageData.Way.fetching(copies: plan.targets.count + 1, mustAllSucceed: plan.mustAllSucceed)
        let format = origin.format(instead: try database.read { try data.format(of: image($0), way, $0) })
        try withUpload(in: plan.source) { upload in
            let found = try download(origin, as: upload, format, attempt)
            try attempt.complete { rows in
                try data.finish(plan.image, upload, way, found, rows)
                if let call, !origin.properties.isEmpty {
                    try data.images.set(origin.properties, of: plan.image, call, isNew: true, rows)
                }
                let activation = way.after == "active" ? ["image.activate"] : []
                try imports.announce(["image.upload"] + activation, plan.image, rows)
            }
        }
    }

    /// Stores the data, and throws unless it matches its checksum.
    private func download(
        _ origin: ImageOrigin, as upload: ImageData.Upload, _ format: ImageData.Format, _ attempt: Attempt
    ) throws -> ImageData.Found {
        // Every image gets a SHA-512 anyway.
        let sha256 = origin.checksum?.algorithm == .sha256 ? ImageHasher(.sha256) : nil
        let verified = try data.verifying(plan.image, for: call)
        let found = try imports.downloads.download(origin.download) { length, next in
            let progress = ImportProgress(of: plan.image, total: length, in: database)
            func counted() throws -> ByteBuffer? {
                guard let chunk = try next() else { return nil }
                chunk.withUnsafeReadableBytes { sha256?.update($0) }
                progress.add(chunk.readableBytes)
                return chunk
            }
            return try data.take(verified(whileWanted(counted, attempt)), as: upload, format, expected: nil)
        }
        let actual = sha256?.finish() ?? found.sha512 ?? ""
        if let expected = origin.checksum, expected.hex != actual {
            throw Fault(
                400,
                "The import has failed: the checksum does not match. The download has the "
                    + "\(expected.algorithm.title) \(actual), and \(expected.hex) was expected.")
        }
        return found
    }

    private func origin() throws -> ImageOrigin {
        switch plan.origin {
        case .store: throw Fault(500, "There is nothing to fetch.")
        case .web(let address, let checksum):
            let download = ImageDownload(address: address, confirmsEnd: checksum == nil)
            return ImageOrigin(download: download, checksum: checksum)
        case .catalog(let address, let checksum):
            return ImageOrigin(download: ImageDownload(address: address, isFromCatalog: true), checksum: checksum)
        case .region(let region, let interface, let image):
            guard let call else {
                throw Fault(
                    503, "The import was interrupted, and tokens for other regions are not kept. Begin it again.")
            }
            return try imports.origin(of: image, region, interface, call.header("x-auth-token") ?? "")
        }
    }

    private func copy(to target: Int, _ attempt: Attempt) throws {
        let image = try database.read(image)
        guard let source = image.locations.first(where: { $0.store == plan.source })?.upload else {
            throw ImageData.gone
        }
        do {
            try withUpload(in: target) { upload in
                let bytes = whileWanted(blocks(of: source, size: image.row.integer("size") ?? 0), attempt)
                let found = try data.take(bytes, as: upload, ImageData.Format(of: image), expected: nil)
                guard image.has(sha512: found.sha512) else {
                    throw Fault(500, "The bytes in the store are not those of the image.")
                }
                try attempt.complete { try data.keep(upload, .there, of: self.image($0).id, $0) }
            }
        } catch  where !plan.mustAllSucceed && !error.isInterruption {
            // Without any copy the import has failed all the same.
            guard target != plan.targets.last || plan.targets.contains(where: image.isIn) else { throw error }
            try attempt.complete { try ImageLocation.fail(target, of: self.image($0).id, $0) }
        }
    }

    private func activate(_ attempt: Attempt) throws {
        try attempt.complete { rows in
            let image = try image(rows)
            let isImporting = image.status == "importing"
            try imports.tasks.end(plan.task, nil, rows)
            if isImporting { try makeActive(image, rows) }
            try imports.announce([isImporting ? "image.activate" : "image.update"], plan.image, rows)
            try imports.tasks.announce(["task.success"], of: plan.task, rows)
        }
    }

    private func makeActive(_ image: Image, _ rows: SQLConnection) throws {
        if !plan.keepsSource {
            try data.remove(image, from: plan.source, rows)
        } else if let source = image.locations.first(where: { $0.store == plan.source })?.upload {
            try ImageLocation.set(.there, source, of: image.id, rows)
        }
        try data.activate(image.id, rows)
        if case .catalog = plan.origin { try ImageCatalog.hideEarlierBuilds(of: image, now: data.images.now(), rows) }
    }

    // MARK: Back

    private func uncopy(_ target: Int, _ attempt: Attempt) throws {
        try attempt.complete { rows in
            // Where the source has lost the image meanwhile, the copies may be all that it has.
            guard let image = try find(rows), image.isIn(target), image.isIn(plan.source) else { return }
            try data.remove(image, from: target, rows)
            try ImageLocation.expect(target, of: image.id, rows)
        }
    }

    private func fail(_ problem: String, _ attempt: Attempt) throws {
        try attempt.complete { rows in
            try ImageLocation.failAwaited(plan.image, rows)
            try imports.tasks.end(plan.task, problem, rows)
            if let image = try find(rows), image.status == "importing" {
                try ImportReport.setError(problem, of: image.id, rows)
                if case .catalog = plan.origin { try data.delete(image, rows) } else { try data.takeBack(image, rows) }
            }
            try imports.announce(["image.update"], plan.image, rows)
            try imports.tasks.announce(["task.failure"], of: plan.task, rows)
        }
    }

    // MARK: Parts

    /// `nil`: it was deleted.
    private func find(_ rows: SQLConnection) throws -> Image? { try data.images.image(plan.image, rows) }

    private func image(_ rows: SQLConnection) throws -> Image {
        guard let image = try find(rows) else { throw ImageData.gone }
        return image
    }

    /// Each attempt has objects of its own, which go unless `body` gives them to the image.
    private func withUpload(in store: Int, _ body: (ImageData.Upload) throws -> Void) throws {
        let upload = try ImageData.Upload.make(in: store)
        defer { data.uploads?.end(upload.name) }
        do {
            try database.write(locking: []) { try data.expect(upload, $0) }
            try body(upload)
        } catch {
            data.discard(upload)
            throw error
        }
    }

    private func blocks(of source: ImageData.Upload, size: Int64) -> () throws -> ByteBuffer? {
        var place: Int64 = 0
        return {
            guard place < size else { return nil }
            let end = min(size, place + Self.block)
            var bytes = ByteBuffer()
            try data.give(place..<end, of: source) { bytes.writeImmutableBuffer($0) }
            place = end
            return bytes
        }
    }

    /// The same bytes, as long as there are a service and an image that wait for them.
    private func whileWanted(
        _ next: @escaping () throws -> ByteBuffer?, _ attempt: Attempt
    ) -> () throws -> ByteBuffer? {
        var unchecked = 0
        return {
            guard attempt.goesOn() else { throw Fault.ending }
            let bytes = try next()
            unchecked += bytes?.readableBytes ?? 0
            if unchecked >= Self.checkInterval {
                unchecked = 0
                _ = try database.read(image)
            }
            return bytes
        }
    }
}
