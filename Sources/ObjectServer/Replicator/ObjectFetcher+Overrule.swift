import DeviceLog
import NIOCore
import Ring
import StorageWire

/// What is newest by its time and counts for nothing.
///
/// A POST is stored by the replicas that still have the body it was read with. When another write comes about at the others meanwhile, such a replica has
/// something with a newer time that is void all the same: reads don't take it for the newest, and neither do devices that fetch it.
/// But by times alone it would stay where it is for good, and so would its row. The same goes for a damaged copy that is all there is of its write, and for a conditional write that a device has
/// given up: that may be somewhere, and must not come to count after what is older than it was shown.
extension ObjectFetcher {
    /// What keeps a device from taking what another one has, though it has nothing that counts more.
    enum Obstacle {
        /// Metadata of a body that is no more.
        case void(ObjectReply)
        /// A write of this time that it has given up, and what it has.
        case givenUp(Timestamp, over: HeldObject.Order)

        /// When something that was written at a time, with a body of another, has to be written again; nil when nothing stands against it.
        fileprivate func time(above written: Timestamp, body: Timestamp) -> Timestamp? {
            switch self {
            // Of two with one timestamp, only the newer body is written again.
            case .void(let void) where void.timestamp == written && void.dataTimestamp >= body: nil
            case .void(let void): void.timestamp.overruled(by: written)
            case .givenUp(let floor, let theirs):
                floor > body && theirs < HeldObject.Order(body: body, timestamp: written)
                    ? max(floor, written).overruled(by: written) : nil
            }
        }

        /// Of two versions the one with the newer body counts: one that was given up may be somewhere, and void metadata has none.
        fileprivate var needsBody: Bool { if case .givenUp = self { true } else { false } }
    }

    /// Looks at what became of something that was fetched: for one of the two devices to take what the other one has, that may have to be written again.
    ///
    /// - Parameter object: nil when it was a deletion.
    func settle(
        _ outcome: WriteOutcome, of object: ObjectReply?, _ key: ObjectKey, from source: UInt16, on device: UInt16,
        _ log: DeviceLog
    ) {
        switch outcome {
        case .stored: if let object { list(object, key, from: source, on: device, log) }
        case .outdated:
            // It meets what stands against it here.
            let fetch = FetchObjects(device: source, source: device, policy: key.policy, hashes: [key.hash])
            _ = server.nodes.node(ofDevice: source)?.ask(
                .replication(.fetch(fetch)), within: Self.patience, on: eventLoop)
        case .superseded, .replaced:
            if let object, outcome.isVoid(object) {
                overrule(key, above: .void(object), on: device, log)
            } else {
                overruleGivenUp(key, of: source, on: device, log)
            }
        default: break
        }
    }

    /// Another device may have something older than this one, or nothing, because it can't take what is here.
    func overruleGivenUp(_ key: ObjectKey, of other: UInt16, on device: UInt16, _ log: DeviceLog) {
        askFloor(key, of: other) { [self] floor in
            server.ask(other, key, .version, isOwn: true, within: Self.patience, on: eventLoop).assumeIsolated()
                .whenSuccess { [self] theirs in
                    guard let theirs, theirs.order.body < floor, theirs.timestamp != floor else { return }
                    let obstacle = Obstacle.givenUp(floor, over: theirs.order)
                    if theirs.timestamp < floor { return overrule(key, above: obstacle, on: device, log) }
                    // Its metadata is later. Had that only come since the first answer, the second one would have its time.
                    askFloor(key, of: other) { [self] in
                        if $0 == floor { overrule(key, above: obstacle, on: device, log) }
                    }
                }
        }
    }

    /// Asks a device for the time of a write that it has given up, or else of what it has. Nothing follows where it has neither, or does not say.
    private func askFloor(_ key: ObjectKey, of other: UInt16, then: @escaping (Timestamp) -> Void) {
        let address = ObjectAddress(device: other, policy: key.policy, hash: key.hash)
        // Nothing is reserved for a write of no time.
        let question = ReserveObject(address: address, timestamp: .never, isHeld: true)
        server.nodes.node(ofDevice: other)?.ask(.reserveObject(question), within: Self.patience, on: eventLoop)
            .assumeIsolated().whenSuccess { reply in
                if case .superseded(let floor) = reply, floor > .never { then(floor) }
            }
    }

    /// Writes what a device has of an object again, just above something that another one has, so that all take it over, in the listing too.
    ///
    /// Whoever has the same writes it with the same time. What others have may be newer than either: then it is for them to do that.
    func overrule(_ key: ObjectKey, above obstacle: Obstacle, on device: UInt16, _ log: DeviceLog) {
        let read = log.workers.run(on: eventLoop) { [rowTarget] in
            try Self.newer(key, above: obstacle, rowTarget: { rowTarget($0, key.policy, device) }, in: log)
        }.flatMap { [self] newer in
            guard let newer else { return eventLoop.makeSucceededFuture(Newer?.none) }
            return isNewest(newer, key, on: device, log).flatMap { [self] isNewest in
                guard isNewest, case .givenUp(let floor, _) = obstacle else {
                    return eventLoop.makeSucceededFuture(isNewest)
                }
                return isGivenUp(floor, key, on: device)
            }.map { $0 ? newer : nil }
        }
        // What can't be read or written now is met again in the next pass.
        read.assumeIsolated().whenSuccess { [self] newer in
            guard let newer else { return }
            // What was written meanwhile was read by nobody here. Should the process end between the two, the next one tells the row.
            server.submit(newer.write, to: log, on: eventLoop) { [self] outcome in
                guard case .stored(let position) = outcome else { return }
                guard let row = newer.row else { return log.confirm(position) }
                server.keep(row, of: position, in: log, on: eventLoop)
            }
        }
    }

    /// Whether no other device has anything newer that may have been acknowledged; also `false` when too few of them answer to know it.
    private func isNewest(
        _ own: Newer, _ key: ObjectKey, on device: UInt16, _ log: DeviceLog
    ) -> EventLoopFuture<Bool> {
        guard let ring = rings()[key.policy] else { return eventLoop.makeSucceededFuture(false) }
        let primaries = ring.primaries(of: key.hash).deviceIDs
        var others = primaries.filter { $0 != device }
        // A majority of the primaries has it.
        var needed =
            log.standing(of: key) == .full
            ? Quorum(replicas: primaries.count).majority - 1 : ObjectServer.othersNeeded(replicas: primaries.count)
        if isEventual(key.policy) {
            // It may be on handoffs alone. An object that is written again stays as old as its body, and hides no later one; a deletion does.
            if own.isDeletion { others += ring.keepers(of: key.hash).filter { $0 != device } }
            needed = own.isDeletion ? others.count : 0
        }
        return agree(others, needed: needed) { [self] other in
            // A primary that is behind says what it would have.
            let isOwn = !primaries.contains(other)
            return server.ask(other, key, .version, isOwn: isOwn, within: Self.patience, on: eventLoop).map { held in
                held.map { !(own.order < $0.order) }
            }
        }
    }

    /// Whether a conditional write can't come to a majority of the replicas any more. The device would not write anything either while it waits for that write.
    private func isGivenUp(_ timestamp: Timestamp, _ key: ObjectKey, on device: UInt16) -> EventLoopFuture<Bool> {
        let primaries = rings()[key.policy]?.primaries(of: key.hash).deviceIDs ?? []
        let needed = max(1, Quorum(replicas: primaries.count).majority - 1)
        return agree(primaries.filter { $0 != device }, needed: needed) { [self] other in
            server.mayHave(timestamp, of: key, other, within: Self.patience, on: eventLoop).map { $0 ? nil : true }
        }
    }

    /// - Parameters:
    ///   - needed: so many that agree are enough; 0: those that answer are.
    ///   - ask: `nil` is no answer.
    private func agree(
        _ others: [UInt16], needed: Int, ask: (UInt16) -> EventLoopFuture<Bool?>
    ) -> EventLoopFuture<Bool> {
        let promise = eventLoop.makePromise(of: Bool.self)
        var (open, answered) = (others.count, 0)
        var isOver = false
        func end(_ agree: Bool) {
            guard !isOver else { return }
            isOver = true
            promise.succeed(agree)
        }
        for other in others {
            ask(other).assumeIsolated().whenSuccess { answer in
                open -= 1
                if let answer {
                    answered += 1
                    if !answer { end(false) }
                }
                if open == 0 || (needed > 0 && answered == needed) { end(answered >= needed) }
            }
        }
        if others.isEmpty { end(needed == 0) }
        return promise.futureResult
    }

    private static let patience = TimeAmount.seconds(2)

    /// Writes what another device has of an object in the place of a damaged copy, as if it were put, or deleted, at `timestamp`. Never fails.
    ///
    /// - Parameter object: nil when the other one has nothing or a deletion.
    func replace(
        _ key: ObjectKey, at timestamp: Timestamp, on device: UInt16, _ log: DeviceLog, by object: ObjectReply?,
        from source: UInt16
    ) -> EventLoopFuture<Void> {
        let row = log.workers.run(on: eventLoop) { [rowTarget] () throws -> PendingUpdate? in
            // Without a name nobody can tell its listing.
            guard let encoded = try object?.head ?? log.quarantinedMetadata(key),
                let head = try? ObjectHead(decoding: encoded), let target = rowTarget(head, key.policy, device)
            else { return nil }
            return PendingUpdate(
                PutRow(
                    object == nil
                        ? TableRow(removed: head.object, policy: key.policy, timestamp: timestamp)
                        : TableRow(object: head, policy: key.policy, timestamp: timestamp), to: target))
        }
        return row.flatMap { [self] row in
            // The row first: what is cut off between the two is done again.
            tell(row, by: log).flatMap { [self] isTold in
                guard isTold else { return eventLoop.makeSucceededVoidFuture() }
                guard let object else {
                    return write(
                        .delete(key, timestamp: timestamp.rawValue, metadata: row?.encoded() ?? ByteBuffer()), to: log)
                }
                guard let node = server.nodes.node(ofDevice: source) else { return eventLoop.makeSucceededVoidFuture() }
                let renewal = ObjectFetch.Renewal(of: object.timestamp, at: timestamp)
                return ObjectFetch(key, to: device, log, fetcher: self, renewal: renewal) { _, _ in }
                    .start(from: source, on: node).map { _ in }
            }
        }.flatMapError { [self] _ in eventLoop.makeSucceededVoidFuture() }
    }

    private func tell(_ row: PendingUpdate?, by log: DeviceLog) -> EventLoopFuture<Bool> {
        guard let row else { return eventLoop.makeSucceededFuture(true) }
        let promise = eventLoop.makePromise(of: Bool.self)
        server.submit(.pending(payload: row.encoded()), to: log, on: eventLoop) { outcome in
            if case .stored = outcome { promise.succeed(true) } else { promise.succeed(false) }
        }
        return promise.futureResult
    }

    private func write(_ write: Write, to log: DeviceLog) -> EventLoopFuture<Void> {
        let promise = eventLoop.makePromise(of: Void.self)
        server.submit(write, to: log, on: eventLoop) { outcome in
            if case .stored(let position) = outcome { log.confirm(position) }
            promise.succeed()
        }
        return promise.futureResult
    }

    private struct Newer: Sendable {
        var write: Write
        /// Nil when nobody here knows the name of what was deleted.
        var row: PendingUpdate?
        /// Of what is written again.
        var order: HeldObject.Order
        var isDeletion = false
    }

    /// Blocks. Nil when there is nothing that could be written again, or need be.
    private static func newer(
        _ key: ObjectKey, above obstacle: Obstacle, rowTarget: (ObjectHead) -> RowTarget?, in log: DeviceLog
    ) throws -> Newer? {
        switch try log.object(key, body: .none, mayBlock: true) {
        case .absent: return nil
        case .tombstone(let written):
            let written = Timestamp(rawValue: written)
            guard let timestamp = obstacle.time(above: written, body: written) else { return nil }
            let row: PendingUpdate?
            switch obstacle {
            case .void(let void):
                // A deletion that a replicator brought says nothing of its name, but what it is written against does.
                let head = try ObjectHead(decoding: void.head)
                row = rowTarget(head).map {
                    PendingUpdate(PutRow(TableRow(removed: head.object, policy: key.policy, timestamp: timestamp), to: $0))
                }
                // A link has no row.
                guard row != nil || head.account.isEmpty else { return nil }
            case .givenUp:
                row = try log.tombstoneMetadata(key).flatMap { metadata in
                    guard metadata.readableBytes > 0 else { return nil }
                    let old = try PendingUpdate(decoding: metadata).putRow
                    let row = TableRow(removed: old.row.name, policy: key.policy, timestamp: timestamp)
                    return PendingUpdate(PutRow(table: old.table, row: row))
                }
            }
            let write = Write.renew(
                key, old: written.rawValue, timestamp: timestamp.rawValue, metadata: row?.encoded() ?? ByteBuffer())
            let order = HeldObject.Order(body: written, timestamp: written)
            return Newer(write: write, row: row, order: order, isDeletion: true)
        case .live(let object):
            let written = Timestamp(rawValue: object.timestamp)
            let order = HeldObject.Order(body: Timestamp(rawValue: object.dataTimestamp), timestamp: written)
            let head = try ObjectHead(decoding: object.metadata)
            guard let timestamp = obstacle.time(above: written, body: order.body), let target = rowTarget(head) else {
                return nil
            }
            let row = TableRow(object: head, policy: key.policy, timestamp: timestamp)
            let write = Write.renew(
                key, old: object.timestamp, timestamp: timestamp.rawValue, metadata: object.metadata,
                withBody: obstacle.needsBody)
            return Newer(write: write, row: PendingUpdate(PutRow(row, to: target)), order: order)
        }
    }
}
