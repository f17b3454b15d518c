import Daemon
import NIOCore
import StorageWire

/// Deletes the parts of multipart objects that have been replaced or deleted, and parts that no object has come of.
///
/// Every such upload has left a marker (`CompletedUpload`). The sweep compares the markers with the listing, which says
/// which upload each object has come from. Before it deletes anything, it asks the objects themselves
/// (`UploadReferences`).
struct UnusedPartsSweep {
    let walk: ContainerWalk
    let control: WorkerControl
    let bucket: TableTarget
    /// The bucket's storage policy.
    let policy: UInt8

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
    private static let width = 8

    private var loop: ProxyLoop { walk.loop }

    /// Returns whether it has seen all markers, and nothing is left to do.
    func run() async -> Bool {
        var query = ListTable(
            table: bucket.address(0), limit: Self.pageSize, marker: UploadName.completed, prefix: UploadName.completed)
        var isClean = true
        while let page = await walk.list(bucket, query.within(bucket.shareRange)) {
            let now = loop.timestamps.trustedSeconds
            let markers = page.rows.compactMap(Marker.init)
            guard let first = markers.first, let last = markers.last else { return isClean }
            guard let unlisted = await findUnlisted(markers, from: first.key, through: last.key) else { return false }
            let garbage = await confirmUnused(unlisted.filter { $0.endOfGrace ?? now <= now }, now: now)
            for marker in garbage {
                guard await deleteUpload(of: marker) else { return false }
            }
            isClean = isClean && garbage.count == unlisted.count
            query.marker = last.name
        }
        return false
    }

    private func target(_ name: [UInt8]) -> ObjectTarget? {
        ObjectTarget(
            cluster: loop.cluster, policy: policy, account: bucket.account, container: bucket.container,
            containerHash: bucket.hash, object: name)
    }

    // MARK: Finding unused parts

    /// The markers whose parts no listed object has, and no open upload is about to use. `nil` if a listing fails.
    ///
    /// The order of the listings keeps a concurrent change from slipping between them: an upload is an object before it
    /// closes, and an object is a version before its key points elsewhere. Versions are listed in every bucket, because
    /// it may have begun to keep them since the sweep began.
    private func findUnlisted(_ markers: [Marker], from first: [UInt8], through last: [UInt8]) async -> [Marker]? {
        var open: Set<[UInt8]> = []
        if markers.contains(where: { $0.endOfGrace != nil }) {
            let uploads = query(after: UploadName.upload(first, []), before: UploadName.upload(last, [255]))
            guard let ids = await uploadIDs(in: uploads, { UploadName.decode($0.name)?.id }) else { return nil }
            open = ids
        }
        let keys = query(after: first.predecessor, before: last + [0]).withoutVersions
        let versions = query(after: VersionName.prefix(of: first), before: VersionName.prefix(of: last) + [255])
        guard let ofKeys = await uploadIDs(in: keys, \.upload), let ofVersions = await uploadIDs(in: versions, \.upload)
        else { return nil }
        return markers.filter { marker in
            let isUsed = ofKeys.contains(marker.id) || ofVersions.contains(marker.id)
            return !isUsed && (marker.endOfGrace == nil || !open.contains(marker.id))
        }
    }

    private func query(after marker: [UInt8], before end: [UInt8]) -> ListTable {
        ListTable(table: bucket.address(0), limit: ListTable.maximumLimit, marker: marker, endMarker: end)
    }

    private func uploadIDs(in range: ListTable, _ id: (TableRow) -> [UInt8]?) async -> Set<[UInt8]>? {
        var query = range
        var ids: Set<[UInt8]> = []
        while let rows = await walk.list(bucket, query)?.rows {
            ids.formUnion(rows.compactMap(id))
            guard rows.count == query.limit, let last = rows.last else { return ids }
            query.marker = last.name
        }
        return nil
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
        while let rows = await walk.list(bucket, parts)?.rows, await delete(rows.map(\.name)) {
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
