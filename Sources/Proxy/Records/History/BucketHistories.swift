import NIOCore
import Ring
import StorageWire

/// Reads a bucket's head for reads and writes of records whose target knows too little of it.
struct BucketHistories {
    let loop: ProxyLoop

    /// How long a writer waits for a cut to end, before it takes it for interrupted.
    private static let cutTimeout = TimeAmount.seconds(3)
    private static let maxPause = TimeAmount.milliseconds(100)
    private static let maxKnownBuckets = 1_000
    private static let gone = OperationError(StorageFailure(.busy, "the snapshot was deleted during the request"))

    // MARK: For writes

    /// Refuses a write as a fence would if its epoch was closed over a lease ago. For writers without a lease of their
    /// own: a device that has missed the fence would take their write, however long after the snapshot.
    func checkEpoch(of target: ObjectTarget) async throws(OperationError) {
        guard !target.isEventual, KeptName.isFrozen(target.object), target.account != LeftSegments.account,
            let epoch = await epoch(of: table(target.account, target.container)), epoch > target.history?.epoch ?? 0
        else { return }
        throw OperationError(StorageFailure.closed(fence: epoch))
    }

    /// `nil` also if the head cannot be read, because the repair of a lost head writes too. Such a failure counts for a
    /// lease, so that a listing that hangs does not add its timeout to each write.
    private func epoch(of table: TableTarget) async -> UInt64? {
        let now = loop.eventLoop.now
        if let known = loop.knownBuckets[table.hash], now < known.expires { return known.history?.epoch }
        if let retry = loop.unreadableBuckets[table.hash], now < retry { return nil }
        do { return try await read(table).history?.epoch } catch {
            if loop.unreadableBuckets.count >= Self.maxKnownBuckets { loop.unreadableBuckets = [:] }
            loop.unreadableBuckets[table.hash] = loop.eventLoop.now + ContainerFactsCache.lifetime
            return nil
        }
    }

    /// The target for repeating a write that a device's fence has refused. Any other error is thrown again.
    func target(_ target: ObjectTarget, after error: OperationError) async throws(OperationError) -> ObjectTarget {
        guard let fence = error.failure?.fence else { throw error }
        return try await self.target(target, reaching: fence)
    }

    /// The target with its bucket's present history, once the epoch has reached a fence.
    func target(_ target: ObjectTarget, reaching fence: UInt64) async throws(OperationError) -> ObjectTarget {
        // No snapshot sees such a record, or any of a deleted bucket.
        let unseen = target.with(history: BucketHistory(catalog: SnapshotCatalog(epoch: fence), base: nil))
        guard KeptName.isFrozen(target.object) else { return unseen }
        let table = table(target.account, target.container)
        let deadline = loop.eventLoop.now + Self.cutTimeout
        var pause = TimeAmount.milliseconds(2)
        for _ in 0..<loop.limits.maximumWriteRounds {
            while true {
                let bucket = try await read(table)
                guard let generation = bucket.generation else { return unseen }
                if bucket.history?.epoch ?? 0 >= fence {
                    (target.admission as? ContainerFacts)?.markOutdated()
                    return target.with(history: bucket.history)
                }
                // The fence of an earlier bucket of this name is no cut that could end.
                guard loop.eventLoop.now < deadline, bucket.history != nil || generation == .never else { break }
                await loop.sleep(pause)
                pause = min(.nanoseconds(pause.nanoseconds * 5 / 4), Self.maxPause)
            }
            do { try await BucketSnapshots(loop, table).raiseEpoch(to: fence) } catch {
                // Other writers may be doing the same.
                guard error.kind == .notFound || error == .contended else { throw error }
            }
        }
        throw .contended
    }

    /// The deletion after which the target's bucket was created; `.never` if there was none.
    func generation(of target: ObjectTarget) async throws(OperationError) -> Timestamp {
        try await read(table(target.account, target.container)) { $0.history?.base == target.history?.base }
            .generation ?? .never
    }

    // MARK: For reads

    /// `nil` if the target's base and snapshot were still those of its bucket less than a lease ago.
    func ifOutdated(_ target: ObjectTarget, readsHead: Bool = false) async throws(OperationError) -> ObjectTarget? {
        let (base, view) = (target.history?.base, target.history?.view)
        func hasView(_ bucket: KnownBucket) -> Bool {
            view.map { bucket.history?.catalog.snapshot(number: $0.number)?.time == $0.time } ?? true
        }
        let bucket = try await read(table(target.account, target.container)) {
            !readsHead && $0.history?.base == base && hasView($0)
        }
        guard hasView(bucket) else { throw Self.gone }
        return bucket.history?.base == base ? nil : target.with(history: bucket.history?.viewing(view))
    }

    /// The record of the same name in the snapshot of which the target's bucket is a fork.
    func place(of target: ObjectTarget, in parent: BucketBase.Parent) async throws(OperationError) -> ObjectTarget {
        func snapshot(_ bucket: KnownBucket) -> Snapshot? {
            bucket.generation == parent.generation ? bucket.history?.catalog.snapshot(number: parent.number) : nil
        }
        let table = table(parent.account, parent.container)
        let bucket = try await read(table) { snapshot($0) != nil }
        guard let snapshot = snapshot(bucket) else {
            throw OperationError(StorageFailure(.corrupt, "the snapshot of which the bucket is a fork is gone"))
        }
        let place = ObjectTarget(
            cluster: loop.cluster, policy: target.containerPolicy, account: parent.account, container: parent.container,
            containerHash: table.hash, object: target.object)
        guard let place else { throw OperationError(.unknownPolicy) }
        return place.with(history: bucket.history?.viewing(snapshot))
    }

    // MARK: Heads

    private func table(_ account: [UInt8], _ container: [UInt8]) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: account, container: container)
    }

    /// - Parameter accepts: whether what was read less than a lease ago will do.
    private func read(_ table: TableTarget, unless accepts: (KnownBucket) -> Bool = { _ in false })
        async throws(OperationError) -> KnownBucket
    {
        let now = loop.eventLoop.now
        if let known = loop.knownBuckets[table.hash], now < known.expires, accepts(known) { return known }
        let state = try await BucketClosure(loop, table).read()
        let head = state.isLive ? state.head : nil
        let bucket = KnownBucket(
            generation: head?.generation, history: head.flatMap { BucketHistory(of: $0) },
            expires: now + ContainerFactsCache.lifetime)
        if loop.knownBuckets.count >= Self.maxKnownBuckets { loop.knownBuckets = [:] }
        loop.knownBuckets[table.hash] = bucket
        return bucket
    }
}

extension ProxyLoop {
    var histories: BucketHistories { BucketHistories(loop: self) }
}
