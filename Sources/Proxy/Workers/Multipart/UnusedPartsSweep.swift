import Daemon
import NIOCore
import StorageWire

/// Deletes the parts of multipart objects that have been replaced or deleted, and parts that no object has come of.
///
/// Every such upload has left a marker (`CompletedUpload`). The sweep compares the markers with the listing, which says
/// which upload each object has come from. Before it deletes anything, it asks the objects themselves
/// (`UploadReferences`). It takes only the bucket's own markers: those of its base follow with the fill.
struct UnusedPartsSweep {
    let walk: ContainerWalk
    let control: WorkerControl
    let bucket: TableTarget
    let facts: ContainerFacts
    /// How long `run` has spent on deleting, as opposed to searching.
    var deletingTime = TimeAmount.zero
    /// How many pages the search has asked for.
    var pageCount = 0

    private struct Marker {
        let name: [UInt8]
        let key: [UInt8]
        let id: [UInt8]
        let endOfGrace: Int64?

        init?(_ row: TableRow) {
            guard let upload = UploadName.decode(row.name) else { return nil }
            name = row.name
            key = upload.key
            id = upload.id
            endOfGrace = CompletedUpload.endOfGrace(for: row)
        }
    }

    private static let pageSize = 1_000
    /// Rows that are read at once where objects with markers are.
    private static let lookupSize = 200
    private static let width = 8

    private var loop: ProxyLoop { walk.loop }

    /// Returns whether it has seen all markers, and nothing is left to do.
    mutating func run() async -> Bool {
        var query = ListTable(
            table: bucket.address(0), limit: Self.pageSize, marker: UploadName.completed, prefix: UploadName.completed)
        var isClean = true
        while let page = await search(query.within(bucket.shareRange), isStored: true) {
            // The objects have to be asked with the base that the bucket has now.
            guard page.state.head?.base == facts.base else { return false }
            let now = loop.timestamps.trustedSeconds
            let markers = page.rows.filter { !$0.label.isWhiteout }.compactMap(Marker.init)
            guard let unlisted = await findUnlisted(markers) else { return false }
            let garbage = await confirmUnused(unlisted.filter { $0.endOfGrace ?? now <= now }, now: now)
            for marker in garbage {
                let began = loop.eventLoop.now
                defer { deletingTime += loop.eventLoop.now - began }
                guard await deleteUpload(of: marker) else { return false }
            }
            isClean = isClean && garbage.count == unlisted.count
            guard let next = page.next else { return isClean }
            query.marker = next
        }
        return false
    }

    private func target(_ name: [UInt8]) -> ObjectTarget? { facts.target(name, in: loop.cluster) }

    // MARK: Finding unused parts

    private mutating func search(_ query: ListTable, isStored: Bool) async -> TablePage? {
        pageCount += 1
        return await walk.list(bucket, query, isStored: isStored)
    }

    /// The markers whose parts no listed object has, and no open upload is about to use. `nil` if a listing fails.
    ///
    /// The order of the listings keeps a concurrent change from slipping between them: an upload is an object before it
    /// closes, and an object is a version before its key points elsewhere. Versions are listed in every bucket, because
    /// it may have begun to keep them since the sweep began.
    private mutating func findUnlisted(_ markers: [Marker]) async -> [Marker]? {
        let uploads = markers.filter { $0.endOfGrace != nil }.map {
            KeyRange(after: UploadName.upload($0.key, []), through: UploadName.upload($0.key, [255]))
        }
        let keys = markers.map { KeyRange(after: $0.key.predecessor, through: $0.key) }
        let versions = markers.map { VersionName.prefix(of: $0.key) }.map { KeyRange(after: $0, through: $0 + [255]) }
        guard let open = await uploadIDs(in: uploads, { UploadName.decode($0.name)?.id }),
            let ofKeys = await uploadIDs(in: keys, hidesVersions: true, \.upload),
            let ofVersions = await uploadIDs(in: versions, \.upload)
        else { return nil }
        return markers.filter { marker in
            let isUsed = ofKeys.contains(marker.id) || ofVersions.contains(marker.id)
            return !isUsed && (marker.endOfGrace == nil || !open.contains(marker.id))
        }
    }

    /// Lists ascending ranges. After each page it skips the rows before the next range.
    private mutating func uploadIDs(
        in ranges: [KeyRange], hidesVersions: Bool = false, _ id: (TableRow) -> [UInt8]?
    ) async -> Set<[UInt8]>? {
        var query = ListTable(table: bucket.address(0), limit: Self.lookupSize, endMarker: ranges.last?.end ?? [])
        var left = ranges[...]
        var ids: Set<[UInt8]> = []
        while let range = left.first {
            if query.marker.lexicographicallyPrecedes(range.after) { query.marker = range.after }
            guard let page = await search(hidesVersions ? query.withoutVersions : query, isStored: false)
            else { return nil }
            ids.formUnion(page.rows.compactMap(id))
            guard let next = page.next else { break }
            query.marker = next
            left = left.drop { !next.lexicographicallyPrecedes($0.through) }
        }
        return ids
    }

    /// The markers for which the objects confirm that they do not need the parts.
    private func confirmUnused(_ markers: [Marker], now: Int64) async -> [Marker] {
        var unused: [Marker] = []
        await loop.runSteps(markers.count, width: Self.width) { index in
            let marker = markers[index]
            guard let key = target(marker.key), !walk.isStopped else { return }
            do throws(OperationError) {
                if try await !UploadReferences(loop, key, marker.id).areNeeded(now: now) { unused.append(marker) }
            } catch {
                walk.note(error, bucket)
            }
        }
        return unused
    }

    // MARK: Deleting them

    /// Deletes the marker last, because the parts are found by it. Returns whether all is gone.
    private func deleteUpload(of marker: Marker) async -> Bool {
        let parts = ListTable(
            table: bucket.address(0), limit: ListTable.maximumLimit, prefix: UploadName.parts(of: marker.id))
        while let rows = await walk.list(bucket, parts, isStored: false)?.rows, await delete(rows.map(\.name)) {
            if rows.count < parts.limit { return await delete([marker.name]) }
        }
        return false
    }

    private func delete(_ names: [[UInt8]]) async -> Bool {
        var deleted = 0
        await loop.runSteps(names.count, width: Self.width, pacedBy: control) { index in
            guard let target = target(names[index]), !walk.isStopped else { return }
            do throws(OperationError) {
                try await loop.records.delete(target)
                deleted += 1
                _ = control.step(1)
            } catch {
                walk.note(error, bucket)
            }
        }
        return deleted == names.count
    }
}
