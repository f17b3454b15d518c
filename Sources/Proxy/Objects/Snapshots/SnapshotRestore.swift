import Access
import Daemon
import NIOCore
import StorageWire

/// Brings keys of a bucket back to what a snapshot has, one page at a time: their segments, their versions, and
/// then the keys.
///
/// Before its first change it takes a snapshot, and it replaces only what that has. So it can be undone, and repeated.
package struct SnapshotRestore {
    /// Where a page begins.
    package struct Position {
        /// The number of the snapshot that undoes the restore, once there is one.
        var undo: UInt64?
        /// `nil` once the bucket itself has its turn.
        var segments: SegmentContainer? = .underscore
        /// The last stored name that is done.
        var marker: [UInt8] = []

        package init() {}

        /// `nil` for bytes that are no `token`.
        package init?(token: [UInt8]) {
            let fields = token.split(separator: UInt8(ascii: ":"), maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { return nil }
            undo = fields[0].decimal
            segments = fields[1].decimal.flatMap { SegmentContainer(rawValue: UInt8(clamping: $0)) }
            marker = Array(fields[2])
            guard self.token == token else { return nil }
        }

        fileprivate init(undo: UInt64?, segments: SegmentContainer? = nil, marker: [UInt8]) {
            self.undo = undo
            self.segments = segments
            self.marker = marker
        }

        package var token: [UInt8] {
            Array("\(undo.map { String($0) } ?? ""):\(segments.map { String($0.rawValue) } ?? ""):".utf8) + marker
        }
    }

    /// What one page has done.
    package struct Page {
        package fileprivate(set) var undo: Snapshot?
        /// Keys that have their earlier object again, and keys that the snapshot lacks.
        package fileprivate(set) var restored = 0
        package fileprivate(set) var deleted = 0
        /// Versions and delete markers that have returned, or have their earlier metadata again.
        package fileprivate(set) var versions = 0
        /// Keys that were written after the restore began, and so were left.
        package fileprivate(set) var skipped = 0
        package fileprivate(set) var failures: [(key: [UInt8], version: VersionID?, reason: String)] = []
        package fileprivate(set) var next: Position?
    }

    let loop: ProxyLoop
    let table: TableTarget
    let source: Snapshot
    let selection: SnapshotDiff.Selection
    /// Whether keys that the snapshot lacks stay.
    let keepsNew: Bool
    /// The client's name for the snapshot that undoes the restore, by which a repeated request finds it again.
    let undoName: String?
    /// For a container of segments: takes the undoing snapshot of its bucket, and returns its own part of that.
    var takeOuterUndo: (() async throws(OperationError) -> UInt64?)?

    private static let width = 8
    /// A page ends after the batch in which its time is over.
    private static let batchSize = 64
    private static let pageTime = TimeAmount.seconds(5)

    /// An object that cannot be restored is among the page's failures, and does not stop the others.
    func page(from position: Position) async throws(OperationError) -> Page {
        let deadline = loop.eventLoop.now + Self.pageTime
        var bucket = try await readBucket()
        var page = Page(
            undo: position.undo.flatMap(bucket.snapshots.snapshot(number:)).flatMap { $0.isVisible ? $0 : nil })
        page.undo = page.undo ?? namedUndo(in: bucket)
        var marker: [UInt8]? = position.marker
        if let first = position.segments, !source.segments.isEmpty {
            for kind in SegmentContainer.allCases.dropFirst(Int(first.rawValue)) {
                let start = kind == first ? position.marker : []
                guard
                    let next = try await restoreSegments(.prefix(segmentPrefix), in: kind, after: start, &bucket, &page)
                else { continue }
                page.next = Position(undo: page.undo?.number, segments: kind, marker: next)
                return page
            }
            marker = []
        }
        while let start = marker {
            let ofVersions = start.lexicographicallyPrecedes(VersionName.end)
            let diff = SnapshotDiff(loop: loop, before: bucket.viewing(source), after: bucket, selection: selection)
            let found = try await diff.candidates(ofVersions: ofVersions, after: start, limit: SnapshotDiff.maxChanges)
            var left = found.candidates.filter { $0.before != nil || !ofVersions && !keepsNew }[...]
            marker = found.next ?? (ofVersions ? VersionName.end : nil)
            while !left.isEmpty {
                let batch = Array(left.prefix(Self.batchSize))
                left = left.dropFirst(batch.count)
                for candidate in batch where !source.segments.isEmpty && candidate.before != nil {
                    try await restoreOtherSegments(of: candidate.name, &bucket, &page)
                }
                try await restore(batch, in: &bucket, &page)
                if !left.isEmpty, loop.eventLoop.now >= deadline { (marker, left) = (batch.last?.name, []) }
            }
            guard marker == VersionName.end, loop.eventLoop.now < deadline else { break }
        }
        page.next = marker.map { [undo = page.undo] in Position(undo: undo?.number, marker: $0) }
        return page
    }

    // MARK: Segments

    /// Most clients name segments after their object.
    private var segmentPrefix: [UInt8] {
        switch selection {
        case .prefix(let prefix): prefix
        case .key(let key): key + [UInt8(ascii: "/")]
        }
    }

    /// Brings back the segments of one object that lack the `segmentPrefix`, and reports those that it has gained.
    private func restoreOtherSegments(of name: [UInt8], _ bucket: inout ContainerFacts, _ page: inout Page)
        async throws(OperationError)
    {
        let place = try bucket.viewing(source).place(of: name, loop)
        // The restore of the object itself reports one that cannot be read.
        guard let head = try? await ComparedObject.find(place, loop)?.head, head.upload == nil else { return }
        let owner = ObjectName(table.account, table.container, name)
        let (key, version) = (VersionName.decode(name)?.object ?? name, VersionName.decode(name)?.id)
        let prefix = ObjectReference.segmentPrefix(of: head, at: owner)
        var wanted = prefix.map { [$0] } ?? []
        if head.isStaticManifest, !segmentPrefix.isEmpty {
            guard let text = await (try? await loop.records.open(place.beside(head.object)))?.readAll(),
                let segments = LeftSegments.objects(in: Array(text.readableBytesView))
            else { return page.failures.append((key, version, "Its manifest cannot be read. Repeat the restore.")) }
            wanted = segments.map { head.meaning(of: $0.name(in: table.account)) }
        }
        for name in wanted {
            guard let (stem, kind) = SegmentContainer.split(name.container), stem == table.container else { continue }
            var marker: [UInt8]? = name.object.starts(with: segmentPrefix) ? nil : []
            while let start = marker {
                let selection: SnapshotDiff.Selection = prefix == nil ? .key(name.object) : .prefix(name.object)
                marker = try await restoreSegments(selection, in: kind, after: start, &bucket, &page)
            }
            guard prefix != nil, try await hasNewSegments(under: name.object, in: kind) else { continue }
            let reason = "It has segments that are newer than the snapshot. Delete them below its X-Object-Manifest."
            page.failures.append((key, version, reason))
        }
    }

    private func hasNewSegments(under prefix: [UInt8], in kind: SegmentContainer) async throws(OperationError) -> Bool {
        let container = BucketSnapshots(loop, table).segments.container(kind).table
        guard let head = try await loop.replicas.read(container).head,
            let snapshot = source.segments[kind].flatMap(head.snapshots.snapshot(number:))
        else { return false }
        let live = ContainerFacts(of: container.hash, head: head)
        let diff = SnapshotDiff(loop: loop, before: live.viewing(snapshot), after: live, selection: .prefix(prefix))
        var marker: [UInt8]? = VersionName.end
        while let start = marker {
            let found = try await diff.candidates(ofVersions: false, after: start, limit: SnapshotDiff.maxChanges)
            if found.candidates.contains(where: { $0.before == nil }) { return true }
            marker = found.next
        }
        return false
    }

    /// Restores one page, and returns the marker of the next. It deletes no segment, because newer versions and other
    /// buckets may need them.
    private func restoreSegments(
        _ selection: SnapshotDiff.Selection, in kind: SegmentContainer, after marker: [UInt8],
        _ facts: inout ContainerFacts, _ page: inout Page
    ) async throws(OperationError) -> [UInt8]? {
        guard let number = source.segments[kind] else { return nil }
        let container = BucketSnapshots(loop, table).segments.container(kind).table
        let state = try await loop.replicas.read(container)
        guard state.isLive, let snapshot = state.head?.snapshots.snapshot(number: number), snapshot.isVisible else {
            page.failures.append((container.container, nil, "The container no longer has the segments."))
            return nil
        }
        let bucket = facts
        var undo = page.undo
        var restore = SnapshotRestore(
            loop: loop, table: container, source: snapshot, selection: selection, keepsNew: true, undoName: nil)
        restore.takeOuterUndo = { () async throws(OperationError) -> UInt64? in
            if undo == nil { undo = try await takeUndo(of: bucket) }
            return undo?.segments[kind]
        }
        let done = try await restore.page(from: Position(undo: undo?.segments[kind], marker: marker))
        if page.undo != undo { facts = try await readBucket() }
        page.undo = undo
        page.restored += done.restored
        page.versions += done.versions
        page.skipped += done.skipped
        page.failures += done.failures
        return done.next?.marker
    }

    // MARK: Keys

    private func restore(_ batch: [SnapshotDiff.Candidate], in bucket: inout ContainerFacts, _ page: inout Page)
        async throws(OperationError)
    {
        var outcomes = await attempt(batch, in: bucket, undo: page.undo)
        if outcomes.contains(where: { (try? $0.get()) == .needsUndo }) {
            page.undo = try await takeUndo(of: bucket)
            bucket = try await readBucket()
            outcomes = await attempt(batch, in: bucket, undo: page.undo)
        }
        for (name, outcome) in zip(batch.map(\.name), outcomes) {
            switch outcome {
            case .success(.unchanged), .success(.needsUndo): continue
            case .success(.restored): if name.first == 0 { page.versions += 1 } else { page.restored += 1 }
            case .success(.deleted): page.deleted += 1
            case .success(.skipped): page.skipped += 1
            case .failure(let error):
                let version = VersionName.decode(name)
                // The details of a failure of storage are not for clients.
                let reason =
                    error.text.map { String(decoding: $0, as: UTF8.self) }
                    ?? "It could not be restored (\(error.asFailure.reason)). Repeat the restore."
                page.failures.append((version?.object ?? name, version?.id, reason))
            }
        }
    }

    private func namedUndo(in bucket: ContainerFacts) -> Snapshot? {
        undoName.flatMap(bucket.snapshots.snapshot(named:)).flatMap { $0.origin == .restore ? $0 : nil }
    }

    private func takeUndo(of bucket: ContainerFacts) async throws(OperationError) -> Snapshot {
        if let takeOuterUndo {
            guard let number = try await takeOuterUndo(),
                let undo = try await readBucket().snapshots.snapshot(number: number)
            else { throw .contended }
            return undo
        }
        let name = undoName ?? "before-restore-" + SnapshotName.text(ofSecond: loop.timestamps.trustedSeconds)
        var snapshots = BucketSnapshots(loop, table)
        if bucket.base != nil {
            snapshots.counted = try await loop.listings.recount(table, loop.replicas.read(table), waits: false)
        }
        do {
            return try await snapshots.take(
                name: name, origin: .restore, renames: undoName == nil, sparing: source.number)
        } catch {
            // The request that this one repeats may still be running.
            guard error.kind == .conflict, let taken = namedUndo(in: try await readBucket()) else { throw error }
            return taken
        }
    }

    private func attempt(_ batch: [SnapshotDiff.Candidate], in bucket: ContainerFacts, undo: Snapshot?) async
        -> [Result<KeyRestore.Outcome, OperationError>]
    {
        var outcomes = [Result<KeyRestore.Outcome, OperationError>](repeating: .success(.unchanged), count: batch.count)
        await loop.runSteps(batch.count, width: Self.width) { index in
            let version = VersionName.decode(batch[index].name)
            do throws(OperationError) {
                let key = try KeyRestore(
                    loop, version?.object ?? batch[index].name, in: bucket, from: source, undo: undo)
                let isListed = batch[index].before?.isPending == false
                let outcome =
                    if let version {
                        try await key.restore(version.id, isListed: isListed)
                    } else {
                        try await key.restore(isListed: isListed, keepsNew: keepsNew)
                    }
                outcomes[index] = .success(outcome)
            } catch {
                outcomes[index] = .failure(error)
            }
        }
        return outcomes
    }

    private func readBucket() async throws(OperationError) -> ContainerFacts {
        let state = try await loop.replicas.read(table)
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        let bucket = ContainerFacts(of: table.hash, head: head)
        guard let present = bucket.snapshots.snapshot(number: source.number), present.isVisible,
            present.time == source.time
        else { throw BucketSnapshots.missing }
        return bucket
    }
}
