import NIOCore
import StorageWire

/// The end of a bucket's base.
extension BucketSnapshots {
    /// A fork that does not exist so long after it was noted never will.
    static let forkCreationSeconds: Int64 = 600
    private static let maxDetachments = 4

    /// Stops reading from the base, and lets the parent give up its snapshot. What has not been copied is gone.
    ///
    /// It is a cut, so a paused writer or fill that believes in the base is refused. On return no reader does either.
    ///
    /// - Parameter bucket: the head whose base is meant.
    func detach(_ bucket: TableHead) async throws(OperationError) {
        let began = loop.timestamps.next()
        var (epoch, attempts, isCut) = (bucket.snapshots.epoch, 0, false)
        while !isCut {
            attempts += 1
            guard attempts <= Self.maxDetachments else { throw .contended }
            let fence = try await loop.replicas.fence(container: table.hash, at: epoch + 1)
            epoch = try await amendWithItems { catalog, head in
                guard head.generation == bucket.generation, head.base == bucket.base || head.base == .filled else {
                    throw OperationError(.notFound)
                }
                // Writers of an epoch that has begun meanwhile would pass the fence.
                isCut = catalog.epoch < fence
                guard isCut else { return [] }
                catalog.epoch = fence
                let proof = head.base?.isForeign == true ? [BucketBase.migrated] : []
                return [BucketBase.filled.header, FillProgress.removal] + proof
            }.epoch
        }
        await loop.outlastLeases()
        guard let parent = bucket.base?.parent else { return }
        let table = TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
        do {
            try await BucketSnapshots(loop, table).amend { catalog, head in
                guard head.generation == parent.generation else { throw OperationError(.notFound) }
                catalog.removeFork(bucket.container, notedBy: began)
            }
        } catch {
            guard error.kind == .notFound else { throw error }
        }
    }

    /// Whether a bucket that is noted as a fork of this one has another base or none, for good.
    ///
    /// - Parameter parent: this bucket's head.
    func hasLeft(_ fork: Snapshot.Fork, _ snapshot: Snapshot, of parent: TableHead) async throws(OperationError) -> Bool
    {
        let table = TableTarget(cluster: loop.cluster, account: parent.account, container: fork.container)
        let state = try await loop.replicas.read(table)
        let wasCreated = state.head?.created ?? .never > fork.time
        guard wasCreated || fork.time.seconds + Self.forkCreationSeconds < loop.timestamps.trustedSeconds else {
            return false
        }
        // A deletion reaches the account once it is final. Without that, a missing head is a lost one.
        guard state.isLive, let head = state.head else {
            return try await loop.replicas.accountRow(of: table)?.deleted ?? true
        }
        // Until its base is removed, only a minority may know that it is filled.
        guard head.base != .filled, !head.isFork(of: snapshot, in: parent) else { return false }
        let place = ContainerFacts(of: table.hash, head: head).target(CatalogCopy.name, in: loop.cluster)
        guard let place else { throw OperationError(.unknownPolicy) }
        return try await CatalogCopy.find(at: place, loop)?.isMissing(from: head) != true
    }
}

extension TableHead {
    func isFork(of snapshot: Snapshot, in parent: TableHead) -> Bool {
        guard let base = base?.parent else { return false }
        return base.container == parent.container && base.generation == parent.generation
            && base.number == snapshot.number
    }
}

extension CatalogCopy {
    static func find(at place: ObjectTarget, _ loop: ProxyLoop) async throws(OperationError) -> CatalogCopy? {
        guard let reply = try await loop.replicas.read(place, .head, newest: true).reply else { return nil }
        guard let head = try? ObjectHead(decoding: reply.head) else {
            throw OperationError(StorageFailure(.corrupt, "the copy of a list of snapshots is invalid"))
        }
        return CatalogCopy(record: head)
    }
}

extension ProxyLoop {
    /// Returns when no proxy has a bucket's settings from before now. A worker's changes end no lease, even in its own
    /// process.
    func outlastLeases() async { await sleep(ContainerFactsCache.lifetime + .milliseconds(50)) }
}
