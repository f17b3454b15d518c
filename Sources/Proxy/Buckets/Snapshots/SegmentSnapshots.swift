import StorageWire

/// The snapshots of a bucket's `SegmentContainer`s that belong to its own. Bound to its event loop.
///
/// They are taken while the bucket's writers wait at its fence. Clients write segments before their manifest and delete
/// them after it, so every manifest in the bucket's snapshot finds its segments.
final class SegmentSnapshots {
    typealias Numbers = [SegmentContainer: UInt64]

    private let bucket: BucketSnapshots
    private var containers: [SegmentContainer] = []
    /// Of the present attempt. The bucket's catalog may name them.
    private var latest: Numbers = [:]
    private var unused: [Numbers] = []

    init(of bucket: BucketSnapshots) {
        self.bucket = bucket
    }

    /// Finds the containers, before any writer has to wait. Fails if their snapshots exceed the limit on space.
    func prepare(for origin: Snapshot.Origin) async throws(OperationError) {
        containers = []
        for kind in SegmentContainer.allCases where origin != .segments {
            let segments = container(kind)
            let state = try await bucket.loop.replicas.read(segments.table)
            guard state.isLive, let head = state.head, head.joinsSnapshots(in: bucket.loop.cluster) else { continue }
            try await segments.requireSupport(head, origin)
            containers.append(kind)
        }
    }

    /// - Parameter waitsForLeases: whether the caller is going to outlast the proxies' leases.
    func take(lockedUntil: Int64?, waitsForLeases: Bool) async throws(OperationError) -> Numbers {
        for kind in containers {
            var segments = container(kind)
            segments.callerWaitsForLeases = waitsForLeases
            do {
                let snapshot = try await segments.cut(.segments) { snapshot, _ in
                    snapshot.name = "segments-\(snapshot.time.ticks)"
                    snapshot.lockedUntil = lockedUntil
                }
                latest[kind] = snapshot.number
            } catch {
                guard error.kind != .notFound else { continue }
                abandon()
                throw error
            }
        }
        return latest
    }

    /// The bucket's snapshot has failed for good.
    func abandon() {
        unused.append(latest)
        latest = [:]
    }

    func releaseUnused() async {
        for numbers in unused { await release(numbers) }
    }

    // MARK: Later changes

    func container(_ kind: SegmentContainer) -> BucketSnapshots {
        let (loop, table) = (bucket.loop, bucket.table)
        let name = kind.name(of: table.container)
        return BucketSnapshots(loop, TableTarget(cluster: loop.cluster, account: table.account, container: name))
    }

    /// Changes the snapshots that have these numbers.
    func amend(_ numbers: Numbers, _ change: (inout Snapshot) -> Void)
        async throws(OperationError)
    {
        for kind in SegmentContainer.allCases {
            guard let number = numbers[kind] else { continue }
            do {
                try await container(kind).amend { catalog, _ in
                    guard let index = catalog.snapshots.firstIndex(where: { $0.number == number }),
                        catalog.snapshots[index].origin == .segments
                    else { return }
                    change(&catalog.snapshots[index])
                }
            } catch {
                guard error.kind == .notFound else { throw error }
            }
        }
    }

    /// If this fails, `SnapshotWorker` finds them among `SegmentOwner.orphans`.
    func release(_ numbers: Numbers) async {
        try? await amend(numbers) { $0.isReleased = true }
    }
}

extension BucketSnapshots {
    var segments: SegmentSnapshots { SegmentSnapshots(of: self) }
}

/// Asks the bucket of a `SegmentContainer` which of that container's snapshots it needs.
struct SegmentOwner {
    let loop: ProxyLoop
    /// The container.
    let table: TableTarget

    /// Fails if a snapshot of the bucket has its segments in the snapshot of this name.
    func requireUnused(_ name: String) async throws(OperationError) {
        guard let bucket = SegmentContainer.split(table.container)?.bucket,
            let catalog = try await loop.replicas.read(table).head?.snapshots,
            let snapshot = catalog.snapshot(addressedAs: name), snapshot.origin == .segments,
            try await orphans(in: catalog)?.contains(snapshot.number) == false
        else { return }
        let owner = String(decoding: bucket, as: UTF8.self)
        throw OperationError(.conflict, "It has the segments of a snapshot of \(owner), and is deleted with that.")
    }

    /// The numbers of those snapshots that no snapshot of its bucket names or is going to.
    ///
    /// - Returns: `nil` if there is no such bucket.
    func orphans(in catalog: SnapshotCatalog) async throws(OperationError) -> [UInt64]? {
        guard let (name, kind) = SegmentContainer.split(table.container) else { return nil }
        let bucket = TableTarget(cluster: loop.cluster, account: table.account, container: name)
        let state = try await loop.replicas.read(bucket)
        guard state.isLive, let head = state.head else { return nil }
        let owners = head.snapshots
        let (used, now) = (Set(owners.snapshots.compactMap { $0.segments[kind] }), loop.timestamps.trustedSeconds)
        let orphans = catalog.visible.filter {
            $0.origin == .segments && !used.contains($0.number)
                && $0.time.seconds + BucketSnapshots.forkCreationSeconds < now
        }
        guard !orphans.isEmpty, !owners.isUnreadable, TransferMark(of: head) == nil,
            let copy = ContainerFacts(of: bucket.hash, head: head).target(CatalogCopy.name, in: loop.cluster),
            try await CatalogCopy.find(at: copy, loop)?.isMissing(from: head) != true
        else { return [] }
        return orphans.map(\.number)
    }
}

extension TableHead {
    /// Of a `SegmentContainer`: whether new snapshots of its bucket include it.
    package func joinsSnapshots(in cluster: Cluster) -> Bool {
        !isRetired && !cluster.isEventual(policy) && base?.isForeign != true && TransferMark(of: self) == nil
    }
}
