import Access
import Ring
import NIOCore
import S3Protocol
import StorageWire
import Zlib

/// Writes the packed file that lists a range of a bucket's keys. Keeps itself until it is done. Bound to its event loop.
final class InventoryWrite {
    private let inventory: InventoryList
    private let keys: KeyRange
    private let packer = Deflater(.gzip)
    private var completion: ((Result<InventoryTable.File, InventoryProblem>) -> Void)?
    private var upload: ObjectUpload?
    private var isPaused = false
    /// What goes on when the replicas follow again.
    private var next: (() -> Void)?

    /// Objects of a page.
    private static let page = 1000

    private var loop: ProxyLoop { inventory.loop }
    private var bucket: TableTarget { inventory.bucket }
    private var table: InventoryTable { inventory.table }

    private init(_ list: InventoryList, _ keys: KeyRange) {
        inventory = list
        self.keys = keys
    }

    static func run(
        _ list: InventoryList, keys: KeyRange, then: @escaping (Result<InventoryTable.File, InventoryProblem>) -> Void
    ) {
        let write = InventoryWrite(list, keys)
        write.completion = then
        write.start()
    }

    private func end(_ problem: String) {
        let completion = completion.take()
        upload.take()?.cancel()
        next = nil
        completion?(.failure(InventoryProblem(problem)))
    }

    private func start() {
        let number = loop.timestamps.next().rawValue
        guard let target = inventory.destination.reportTarget(table.fileName(number), loop) else {
            return end("the storage policy of the destination is not known")
        }
        let metadata = ObjectMetadata(contentType: Array("application/gzip".utf8))
        let upload = ObjectUpload.make(loop, target, metadata, expectedLength: -1) { [self] outcome, _ in
            guard case .stored(_, let md5, let size) = outcome else { return end("\(outcome)") }
            self.upload = nil
            self.completion.take()?(.success(InventoryTable.File(number: number, size: size, md5: md5)))
        }
        upload.onPause = { [self] isPaused in
            self.isPaused = isPaused
            guard !isPaused, let next else { return }
            self.next = nil
            next()
        }
        self.upload = upload
        list(after: keys.after.isEmpty ? nil : .name(keys.after))
    }

    // MARK: Lines

    private func list(after marker: VersionListing.Marker?) {
        let (limit, prefix) = (Self.page, table.configuration.prefix)
        var names = ListTable(table: bucket.address(0), limit: limit, prefix: prefix).withoutVersions
        // Keys have no zero bytes, and this bound also works for the names of their versions.
        names.endMarker = keys.through.isEmpty ? [] : keys.through + [1]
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
        read(questions.names) { [self] entries in
            let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
            VersionListing.readVersions(questions.versions, beside: names, by: read) { [self] versions in
                let listing = VersionListing(
                    names: names, versions: versions, limit: limit, isReversed: false, marker: marker)
                // An object may have gone between the two: then a page that is not full is not the last one.
                let isLast = !names.isPartial && !versions.isPartial && listing.items.count < limit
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
        let now = Timestamp(ticks: loop.timestamps.wallTicks())
        loop.workers.run(on: loop.eventLoop) {
            let lines = items.flatMap { table.line($0, in: cluster, now: now) }
            return ByteBuffer(bytes: packer.compress(lines, flush: isLast ? .finish : .none))
        }.assumeIsolated().whenComplete { [self] result in
            guard case .success(let packed) = result, let upload else { return end("the list can't be packed") }
            upload.write(packed)
            guard !isLast else { return upload.finish() }
            let goOn = { [self] in list(after: marker) }
            // The stack must not grow with the number of pages.
            if isPaused { next = goOn } else { loop.afterOthers(goOn) }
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
