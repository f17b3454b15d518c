import Access
import NIOCore
import StorageWire

/// Reads a record of a snapshot, or of a bucket with a base.
///
/// The live record counts if it is old enough. Behind a newer one is a kept record, and behind none also the base.
struct LayeredRead {
    let loop: ProxyLoop
    let wanted: ReadObject.Wanted
    var client: (any ConnectedClient)?

    /// Only failed writes leave rows without a kept record, so a few are enough.
    private static let keptPageSize = 4
    /// An object of a snapshot must not expire between this read and a request's own check.
    private static let expiryMargin: Int64 = 5

    func run(_ target: ObjectTarget, newest: Bool) async throws(OperationError) -> RecordRead {
        var target = target
        for _ in 0..<loop.limits.maximumWriteRounds {
            let view = target.history?.view
            let live = RecordRead(try await readLive(target, newest: newest))
            if live.stored != nil, live.label.epoch <= view?.number ?? .max { return frozen(live, at: view) }
            live.end()
            let found = await Result(awaiting: { () async throws(OperationError) -> RecordRead? in
                try await behind(live, at: target)
            })
            // Whiteouts and kept records are removed only a lease after the head has ceased to need them.
            // But a deletion leaves a tombstone as soon as the base is detached.
            let mayBeDetached = live.stored == nil && live.deletion != .never && (try? found.get())?.isInherited == true
            guard let changed = try await loop.histories.ifOutdated(target, readsHead: mayBeDetached) else {
                return try found.get().map { frozen($0, at: view) } ?? (view == nil ? live : .nothing)
            }
            target = changed
        }
        throw .contended
    }

    /// For a snapshot, a failed write is first moved into the present epoch. Otherwise it could enter the snapshot
    /// after this read, once a replica is unreachable.
    private func readLive(_ target: ObjectTarget, newest: Bool) async throws(OperationError) -> ObjectRead {
        guard let history = target.history, let view = history.view else {
            return try await loop.replicas.read(target, wanted, newest: newest, whileConnected: client)
        }
        let read = try await loop.replicas.read(target, wanted, surveys: true, whileConnected: client)
        guard let holder = read.minorityHolder else { return read }
        read.end()
        let record = target.with(history: history.viewing(nil)).admitted(by: nil).forDeletion
        // The read does not depend on a third replica, or on free space.
        try? await FailedWrite(loop: loop, record: record, address: holder).adopt(reaching: view.number + 1)
        return try await loop.replicas.read(target, wanted, whileConnected: client)
    }

    /// A name that the base has is never absent: its deletion leaves a whiteout. Whoever replaces the base's record
    /// keeps it like any other.
    private func behind(_ live: RecordRead, at target: ObjectTarget) async throws(OperationError) -> RecordRead? {
        if live.stored == nil, let inherited = try await inherited(target) { return inherited }
        guard let history = target.history, let number = history.view?.number else { return nil }
        if (live.stored == nil ? history.epoch : live.label.epoch) == number + 1 {
            let kept = try await kept(KeptName.encode(target.object, until: number + 1), beside: target)
            // The epoch may have risen since, and a record that was deleted then has another name.
            if kept != nil || live.stored != nil { return kept }
        }
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        var query = ListTable(
            table: table.address(0), limit: Self.keptPageSize, marker: KeptName.encode(target.object, until: number),
            prefix: KeptName.prefix(of: target.object))
        while true {
            let page = try await loop.replicas.page(table, query)
            for row in page.rows {
                guard row.label.epoch <= number else { return nil }
                if let kept = try await kept(row.name, beside: target) { return kept }
            }
            guard let next = page.next else { return nil }
            query.marker = next
        }
    }

    private func kept(_ name: [UInt8], beside target: ObjectTarget) async throws(OperationError) -> RecordRead? {
        let read = RecordRead(try await loop.replicas.read(target.beside(name), wanted, whileConnected: client))
        return read.stored == nil ? nil : read
    }

    /// What had not expired at the snapshot's time never expires in it.
    private func frozen(_ read: RecordRead, at view: Snapshot?) -> RecordRead {
        guard let view else { return read }
        var read = read
        read.deletion = .never
        let expiry = read.stored.map { ObjectHead.deleteAt(of: $0.head) } ?? 0
        if expiry > view.time.seconds, expiry <= loop.timestamps.trustedSeconds + Self.expiryMargin {
            read.changeHead { $0.deleteAt = 0 }
        }
        return read
    }

    // MARK: The base

    /// The base's record of this name, as one of the target's bucket. It may be a pending version.
    func inherited(_ target: ObjectTarget) async throws(OperationError) -> RecordRead? {
        switch target.history?.base {
        case .snapshot(let parent)?:
            return try await inherited(target, from: parent)?.inherited
        case .foreign(let id)?:
            let found = try await ForeignBase(loop, id).record(target, wantsBody: wanted == .body)
            return found.map { RecordRead($0).inherited }
        case .filled?, nil:
            return nil
        }
    }

    private func inherited(_ target: ObjectTarget, from parent: BucketBase.Parent) async throws(OperationError)
        -> RecordRead?
    {
        let place = try await loop.histories.place(of: target, in: parent)
        var read = try await loop.records.read(place, wanted, newest: false, showsPending: true, client)
        guard let reply = read.reply else { return nil }
        var hasParts = false
        read.changeHead { head in
            hasParts = head.isStaticManifest && head.upload != nil
            head = head.forked(into: target, of: parent)
        }
        guard hasParts, wanted == .body else { return read }
        // The parts are inherited too, and must outlive the parent.
        var manifest = read.needsOpening ? nil : reply.body
        if manifest == nil {
            manifest = await (try await loop.records.openStored(place)).record(at: place, loop)?.readAll()
        }
        guard let manifest else { throw OperationError(StorageFailure(.unreachable, "a manifest has no sound copy")) }
        read.replaceBody(
            with: StaticManifest.moving(Array(manifest.readableBytesView), from: parent.container, to: target.container)
        )
        return read
    }
}
