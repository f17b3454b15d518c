import Access
import NIOCore
import S3Protocol
import StorageWire

/// Writes one list of a bucket's objects: a packed file, and then the manifest that tells of it. Keeps itself until it is done. Bound to its event loop.
final class InventoryWrite {
    private let loop: ProxyLoop
    private let bucket: TableTarget
    private let table: InventoryTable
    /// Of the bucket that gets the list.
    private let destination: ContainerFacts
    /// Seconds since 1970.
    private let began: Int64
    private let packer = GzipWriter()
    /// Is told what went wrong.
    private var completion: ((String?) -> Void)?
    private var upload: ObjectUpload?
    private var isPaused = false
    /// What goes on when the replicas follow again.
    private var next: (() -> Void)?

    /// Objects of a page.
    private static let page = 1000

    private init(
        _ loop: ProxyLoop, _ bucket: TableTarget, _ table: InventoryTable, _ destination: ContainerFacts,
        _ began: Int64,
        _ completion: @escaping (String?) -> Void
    ) {
        self.loop = loop
        self.bucket = bucket
        self.table = table
        self.destination = destination
        self.began = began
        self.completion = completion
    }

    static func run(
        _ loop: ProxyLoop, _ bucket: TableTarget, _ table: InventoryTable, into destination: ContainerFacts,
        began: Int64, then: @escaping (String?) -> Void
    ) {
        InventoryWrite(loop, bucket, table, destination, began, then).start()
    }

    private func end(_ problem: String?) {
        let completion = completion
        self.completion = nil
        if problem != nil { upload?.cancel() }
        upload = nil
        next = nil
        completion?(problem)
    }

    private func start() {
        let number = String(loop.timestamps.next().rawValue, radix: 16)
        let name = table.place + Array("data/\(number).csv.gz".utf8)
        guard let target = destination.ownTarget(name, in: loop.cluster) else {
            return end("the storage policy of the destination is not known")
        }
        let metadata = ObjectMetadata(contentType: Array("application/gzip".utf8))
        let upload = ObjectUpload.make(loop, target, metadata, expectedLength: -1) { [self] outcome, _ in
            guard case .stored(_, let md5, let size) = outcome else { return end("\(outcome)") }
            describe(InventoryTable.File(name: name, size: size, md5: md5))
        }
        upload.onPause = { [self] isPaused in
            self.isPaused = isPaused
            guard !isPaused, let next else { return }
            self.next = nil
            next()
        }
        self.upload = upload
        list(after: nil)
    }

    // MARK: Lines

    private func list(after marker: VersionListing.Marker?) {
        let (limit, prefix) = (Self.page, table.configuration.prefix)
        var names = ListTable(table: bucket.address(0), limit: limit, prefix: prefix).withoutVersions
        guard table.configuration.hasVersions else {
            if case .name(let name)? = marker { names.marker = name }
            return read(names) { [self] entries in
                let items = entries.compactMap { entry -> VersionListing.Item? in
                    if case .row(let row) = entry { .version(row, id: nil, isLatest: true) } else { nil }
                }
                let last = entries.last.flatMap { entry -> VersionListing.Marker? in
                    if case .row(let row) = entry { .name(row.name) } else { nil }
                }
                add(items, next: entries.count < limit ? nil : last)
            }
        }
        let questions = VersionListing.questions(names, limit: limit, after: marker)
        read(questions.names) { [self] names in
            read(questions.versions) { [self] versions in
                let listing = VersionListing(
                    names: VersionListing.Page(names: names, isPartial: names.count > limit),
                    versions: VersionListing.Page(versions: versions, isPartial: versions.count > limit),
                    limit: limit, isReversed: false, marker: marker)
                // An object may have gone between the two: then a page that is not full is not the last one.
                let isLast = names.count <= limit && versions.count <= limit && listing.items.count < limit
                guard isLast || !listing.items.isEmpty else { return end("the bucket changes all the time") }
                add(listing.items, next: isLast ? nil : listing.items.last?.marker)
            }
        }
    }

    private func read(_ query: ListTable, then: @escaping ([ListingEntry]) -> Void) {
        TableListing.run(loop, bucket, query) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): end("\(failure.reason) \(failure.detail)")
            case .page(_, _, let bytes):
                var entries: [ListingEntry] = []
                guard ListingEntry.forEach(in: bytes, { entries.append($0) }) else {
                    return end("a listing can't be read")
                }
                then(entries)
            }
        }
    }

    /// - Parameter marker: where the next page begins; `nil`: this is the last one.
    private func add(_ items: [VersionListing.Item], next marker: VersionListing.Marker?) {
        guard completion != nil else { return }
        let isLast = marker == nil
        let (table, packer, cluster) = (table, packer, loop.cluster)
        loop.workers.run(on: loop.eventLoop) {
            packer.pack(items.flatMap { table.line($0, in: cluster) }, isLast: isLast)
        }.assumeIsolated().whenComplete { [self] result in
            guard case .success(let packed) = result, let upload else { return end("the list can't be packed") }
            upload.write(packed)
            guard !isLast else { return upload.finish() }
            let goOn = { [self] in list(after: marker) }
            // The stack must not grow with the number of pages.
            if isPaused { next = goOn } else { loop.afterOthers(goOn) }
        }
    }

    // MARK: The manifest

    private func describe(_ file: InventoryTable.File) {
        let manifest = table.manifest(file, began: began)
        let folder = table.place + InventoryTable.folder(began)
        let sum = ByteText.hex(BodyDigest.md5(manifest))
        store(manifest, folder + Array("manifest.json".utf8), "application/json") { [self] in
            // Whoever waits for a list waits for this one.
            store(sum, folder + Array("manifest.checksum".utf8), "text/plain") { [self] in end(nil) }
        }
    }

    private func store(_ body: [UInt8], _ name: [UInt8], _ type: StaticString, then: @escaping () -> Void) {
        guard let target = destination.ownTarget(name, in: loop.cluster) else {
            return end("the storage policy of the destination is not known")
        }
        ObjectUpload.store(loop, target, body, type: type) { [self] problem in
            if let problem { end(problem) } else { then() }
        }
    }
}

extension VersionListing.Item {
    /// Behind it.
    fileprivate var marker: VersionListing.Marker? {
        guard case .version(let row, let id, _) = self else { return nil }
        let name = VersionName.decode(row.name)?.object ?? row.name
        return id.map { .version(name, $0) } ?? .unversioned(name)
    }
}
