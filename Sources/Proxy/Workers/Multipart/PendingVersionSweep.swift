import NIOCore
import Ring
import StorageWire

/// Finds the `PendingVersion`s that interrupted writes have left, and settles them. It also completes the
/// `SegmentCopies` of locked versions, such as those that an earlier release has locked.
///
/// It has to list all versions, so it goes through a bucket at most once a day, and only after a change. Bound to its
/// event loop.
final class PendingVersionSweep {
    private let walk: ContainerWalk
    /// The day of a bucket's last sweep, and the bucket's last change and the contents that need no other.
    private var swept: [PathHash: (day: Int64, change: Timestamp, contents: UInt64?)] = [:]
    /// By bucket, the stored name of a locked version whose copies could not be completed.
    private var unprotected: [PathHash: [UInt8]] = [:]

    /// A commit follows its version within seconds. One that comes after the sweep fails.
    private static let minAgeSeconds: Int64 = 3_600
    private static let pageSize = 1_000
    private static let maxRemembered = 100_000

    private var loop: ProxyLoop { walk.loop }

    init(_ walk: ContainerWalk) { self.walk = walk }

    func visit(_ bucket: TableTarget, _ state: TableState) async throws(OperationError) {
        if let head = state.head {
            await recheckUnprotected(in: bucket, head)
            try await sweepIfDue(bucket, head, state)
        }
        if let last = swept[bucket.shareHash], last.change != state.lastChange {
            walk.rest(bucket, until: (last.day + 1) * 86_400)
        }
        guard let name = unprotected[bucket.shareHash] else { return }
        walk.rest(bucket, until: 0)
        walk.note(lasting: UploadSweeper.unprotectedPrefix + ObjectName(bucket.account, bucket.container, name).label)
    }

    /// Once the version that is reported has its copies or is gone, the next one is looked for at once.
    private func recheckUnprotected(in bucket: TableTarget, _ head: TableHead) async {
        guard let name = unprotected[bucket.shareHash],
            let retention = retention(of: name, ContainerFacts(of: bucket.hash, head: head)),
            (try? await retention.isComplete(storedAs: name)) == true
        else { return }
        unprotected[bucket.shareHash] = nil
        swept[bucket.shareHash] = nil
    }

    private func retention(of name: [UInt8], _ facts: ContainerFacts) -> SegmentRetention? {
        facts.ownPlan(for: VersionName.decode(name)?.object ?? name, in: loop.cluster).map {
            SegmentRetention(loop, $0)
        }
    }

    private func sweepIfDue(_ bucket: TableTarget, _ head: TableHead, _ state: TableState) async throws(OperationError)
    {
        let lastChange = state.lastChange
        let day = loop.timestamps.trustedSeconds / 86_400
        guard head.value(of: "X-Versions-Enabled") != nil else { return }
        if let last = swept[bucket.shareHash], last.day == day || last.change == lastChange { return }
        // The change may have been in another shard.
        let contents = try await walk.contents(of: bucket, state)
        var isClean = contents != nil && contents == swept[bucket.shareHash]?.contents
        if !isClean { isClean = await sweep(bucket, ContainerFacts(of: bucket.hash, head: head)) }
        if swept.count >= Self.maxRemembered { swept.removeAll() }
        swept[bucket.shareHash] = isClean ? (day, lastChange, contents) : (day, .never, nil)
    }

    /// Returns whether nothing is left to do, as do the two steps below.
    private func sweep(_ bucket: TableTarget, _ facts: ContainerFacts) async -> Bool {
        // A locked `null` version can be stored under its key.
        let end = facts.lock == nil ? VersionName.end : []
        var query = ListTable(table: bucket.address(0), limit: Self.pageSize, marker: UploadName.end, endMarker: end)
        var isClean = true
        while let page = await walk.list(bucket, query.within(bucket.shareRange)) {
            let manifests = page.rows.filter { facts.lock != nil && $0.storedType?.hasNamedSegments == true }
            let isSettled = await settle(page.rows.filter(\.isPending), in: bucket, facts)
            let isRetained = await retainSegments(of: manifests, in: bucket, facts)
            isClean = isClean && isSettled && isRetained
            guard let next = page.next else { return isClean }
            query.marker = next
            await loop.yield()
        }
        return false
    }

    private func settle(_ pending: [TableRow], in bucket: TableTarget, _ facts: ContainerFacts) async -> Bool {
        let due = pending.filter { $0.timestamp.seconds + Self.minAgeSeconds < loop.timestamps.trustedSeconds }
        for row in due {
            guard !walk.isStopped else { return false }
            do {
                _ = try await VersionedKey.settle(row, in: facts, loop)
            } catch {
                walk.note(error, bucket)
                return false
            }
        }
        return due.count == pending.count
    }

    private func retainSegments(of rows: [TableRow], in bucket: TableTarget, _ facts: ContainerFacts) async -> Bool {
        var isClean = true
        for row in rows {
            guard !walk.isStopped, let retention = retention(of: row.name, facts) else { return false }
            do {
                if try await retention.run(storedAs: row.name) != .complete {
                    isClean = false
                    if unprotected.count < Self.maxRemembered { unprotected[bucket.shareHash] = row.name }
                }
            } catch {
                isClean = false
                walk.note(error, bucket)
            }
            await loop.yield()
        }
        return isClean
    }
}
