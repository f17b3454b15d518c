import Access
import DiskImages
import JSON
import NIOCore
import PlatformKit
import SQL
import Synchronization

/// Where images are kept that are read often.
package struct ImageCacheConfiguration: Sendable {
    let directory: String
    let most: @Sendable () -> Int64
    let report: @Sendable (_ image: String, _ reason: String) -> Void

    /// - Parameters:
    ///   - directory: for them alone.
    ///   - most: how many bytes may be there now; 0: there is no cache.
    ///   - report: is told of images that can't be brought there.
    package init(
        directory: String, most: @escaping @Sendable () -> Int64,
        report: @escaping @Sendable (_ image: String, _ reason: String) -> Void
    ) {
        self.directory = directory
        self.most = most
        self.report = report
    }
}

/// Brings images into the cache, and lets administrators look after it.
struct ImageCaching: Sendable {
    let cache: ImageCache
    let data: ImageData
    let work: LongWork
    let report: @Sendable (_ image: String, _ reason: String) -> Void
    private let isFilling = Filling()

    init(_ cache: ImageCache, _ data: ImageData, _ work: @escaping LongWork, _ configuration: ImageCacheConfiguration) {
        self.cache = cache
        self.data = data
        self.work = work
        report = configuration.report
    }

    private final class Filling: Sendable {
        private let isUnderWay = Mutex(false)

        /// False when somebody does it already.
        func begin() -> Bool {
            isUnderWay.withLock { isUnderWay in
                defer { isUnderWay = true }
                return !isUnderWay
            }
        }

        func end() { isUnderWay.withLock { $0 = false } }
    }

    // MARK: Filling it

    /// Keeps the cache as large as it may be, without what is no image any more, and has the next one come. To be called again and again.
    func goOn() throws {
        guard cache.isOn || !cache.content.images.isEmpty else { return }
        try removeDeletedImages()
        cache.prune()
        guard cache.isOn, cache.next != nil, isFilling.begin() else { return }
        // No project has to wait for it.
        work("image cache") { goesOn in
            defer { isFilling.end() }
            while let id = cache.next, goesOn() {
                do { try fill(id, while: goesOn) } catch {
                    // The next process tries it again.
                    guard goesOn() else { return }
                    report(id, "\(error)")
                }
                cache.forget(id)
            }
        }
    }

    /// Images may be deleted through another node.
    private func removeDeletedImages() throws {
        let cached = cache.content.images.keys
        let deleted = try data.images.database.read { rows in
            try cached.filter { try rows.row("SELECT 1 FROM image WHERE id = ? AND is_deleted = 1", [.text($0)]) != nil }
        }
        for id in deleted { cache.remove(id) }
    }

    private func find(_ id: String) throws -> Image? {
        try data.images.database.read { rows in
            let row = try rows.row(
                "SELECT * FROM image WHERE id = ? AND status = 'active' AND is_deleted = 0", [.text(id)])
            return try row.map { try Image($0, rows, data.images.backends) }
        }
    }

    private func fill(_ id: String, while goesOn: () -> Bool) throws {
        guard let image = try find(id), let size = image.row.integer("size") else { return }
        guard let draft = try cache.draft(id, size: size) else {
            return report(id, "it has \(size) bytes, which are more than the cache may have")
        }
        let hash = ImageHasher(.sha512)
        let sources = try data.images.backends.sorted(image.locations, preferred: nil).map(data.source)
        try withoutActuallyEscaping(goesOn) { goesOn in
            try ImageData.give(0..<size, from: sources) { bytes in
                guard goesOn() else { throw Fault.ending }
                bytes.withUnsafeReadableBytes { hash.update($0) }
                try draft.write(bytes)
            }
        }
        guard image.has(sha512: hash.finish()) else {
            throw Fault(500, "The bytes in the store are not those of the image.")
        }
        try cache.keep(draft, as: id, size: size)
        // It may have been deleted meanwhile.
        if try find(id) == nil { cache.remove(id) }
    }

    // MARK: What administrators do

    var routes: [Route] {
        let one = "/v2/cache/{id}"
        return [
            route("GET", "/v2/cache", "cache_list") { _ in Reply(200, document) },
            route("PUT", one, "cache_image") { call in
                let image = try data.images.database.read { try data.images.find(call, .see, $0) }
                guard image.status == "active" else {
                    throw Fault.invalid("Only images with status active can be targeted for queueing")
                }
                try cache.want(image.id)
                try goOn()
                return Reply(202)
            },
            route("DELETE", one, "cache_delete") { call in
                let isWanted = cache.forget(call["id"])
                guard cache.remove(call["id"]) || isWanted else { throw Fault(404, "Image \(call["id"]) not found.") }
                return .done
            },
            route("DELETE", "/v2/cache", "cache_delete", clear),
            route("POST", "/v2/cache/clean", "cache_clean") { _ in
                cache.clean()
                return Reply(200)
            },
            route("POST", "/v2/cache/prune", "cache_prune") { _ in
                let (files, bytes) = cache.prune()
                return Reply(200, ["total_files_pruned": .integer(files), "total_bytes_pruned": .integer(Int(bytes))])
            },
        ]
    }

    private func route(_ method: String, _ path: String, _ action: String, _ handler: @escaping Route.Handler) -> Route
    {
        Route(method, path, Rule(action)) { call in
            guard cache.isOn else { throw Fault(404, "Caching via API is not supported at this site.") }
            return try handler(call)
        }
    }

    private var document: JSONValue {
        let (images, wanted) = cache.content
        let cached = images.sorted { $0.key < $1.key }.map { id, entry -> JSONValue in
            [
                "image_id": .string(id), "size": .integer(Int(entry.size)), "hits": .integer(entry.hits),
                "last_accessed": .integer(Int(entry.used)), "last_modified": .integer(Int(entry.made)),
            ]
        }
        return ["cached_images": .array(cached), "queued_images": .array(wanted.map { .string($0) })]
    }

    private func clear(_ call: Call) throws -> Reply {
        let target = call.header("x-image-cache-clear-target")?.lowercased() ?? ""
        guard ["", "cache", "queue"].contains(target) else {
            throw Fault.invalid("x-image-cache-clear-target is cache, queue, or not there.")
        }
        let (images, wanted) = cache.content
        if target != "queue" { for id in images.keys { cache.remove(id) } }
        if target != "cache" { for id in wanted { cache.forget(id) } }
        return .done
    }
}
