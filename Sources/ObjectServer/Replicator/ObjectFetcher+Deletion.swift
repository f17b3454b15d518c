import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

extension ObjectFetcher {
    /// A tombstone of another device.
    struct Deletion: Sendable {
        var key: ObjectKey
        var timestamp: Timestamp
    }

    /// Of records that are asked for at once, before their heads are read one by one.
    private static let readAheadBytes = 8 << 20

    /// Stores deletions that another device has. On the event loop.
    ///
    /// Where one ends an object, the listing is told as well. The other device may have been the only one to hear of the deletion, and its container
    /// replica too; once all copies are gone nobody knows the name, and with that one disk the listing would keep the object for good.
    ///
    /// - Parameters:
    ///   - isPatient: no client waits for them.
    ///   - work: what reading their names counts as.
    ///   - whenCompleted: hears of each, by its place among `deletions`.
    func store(
        _ deletions: [Deletion], on device: UInt16, _ log: DeviceLog, isPatient: Bool, as work: DiskWork = .repair,
        whenCompleted: @escaping (Int, WriteOutcome) -> Void
    ) {
        rows(of: deletions, on: device, log, as: work).assumeIsolated().whenComplete { [self] rows in
            guard let rows = try? rows.get() else {
                for index in deletions.indices { whenCompleted(index, .failed(.closed)) }
                return
            }
            for (index, deletion) in deletions.enumerated() {
                tell(rows[index], by: log, isPatient: isPatient) { [self] failure in
                    if let failure { return whenCompleted(index, .failed(failure)) }
                    let write = Write.delete(deletion.key, timestamp: deletion.timestamp.rawValue)
                    server.submit(write, to: log, on: eventLoop, isPatient: isPatient) { outcome in
                        if case .stored(let position) = outcome { log.confirm(position) }
                        whenCompleted(index, outcome)
                    }
                }
            }
        }
    }

    /// Sends the row of an object that this device has missed and another primary has supplied. If that write has
    /// failed, the other disk may have its only row.
    ///
    /// A backfill sends only those of recent writes. A copy from a handoff sends none: it can be older than a purged
    /// deletion.
    func list(_ object: ObjectReply, _ key: ObjectKey, from source: UInt16, on device: UInt16, _ log: DeviceLog) {
        guard log.standing(.objects(key.policy), key.hash) == .full || isRecent(object.timestamp),
            rings()[key.policy]?.primaries(of: key.hash).contains(Int(source)) == true,
            let head = try? ObjectHead(decoding: object.head), let target = rowTarget(head, key.policy, device)
        else { return }
        let row = TableRow(object: head, policy: key.policy, timestamp: object.timestamp)
        tell(PutRow(row, to: target), by: log, isPatient: true) { _ in }
    }

    /// For each deletion its row, where it ends an object whose name can be read.
    private func rows(
        of deletions: [Deletion], on device: UInt16, _ log: DeviceLog, as work: DiskWork
    ) -> EventLoopFuture<[PutRow?]> {
        let endNothing = deletions.allSatisfy {
            let kind = try? log.version(of: $0.key, mayBlock: false).kind
            return kind == .absent || kind == .tombstone
        }
        if endNothing { return eventLoop.makeSucceededFuture(deletions.map { _ in nil }) }
        // Many small reads: the one thread of the background would keep the questions of other nodes waiting.
        return log.workers.run(on: eventLoop, as: work) { [rowTarget] in
            _ = ReadAhead(log).read(deletions.map(\.key), atMost: Self.readAheadBytes)
            return deletions.map { deletion in
                let policy = deletion.key.policy
                guard let head = Self.head(of: deletion.key, in: log), let target = rowTarget(head, policy, device)
                else { return nil }
                return PutRow(TableRow(removed: head.object, policy: policy, timestamp: deletion.timestamp), to: target)
            }
        }
    }

    /// Of a copy, damaged or not; nil when there is none, or it can't be read: that is no reason to keep it. Blocks.
    private static func head(of key: ObjectKey, in log: DeviceLog) -> ObjectHead? {
        guard case .live(let object) = try? log.object(key, body: .none, mayBlock: true) else {
            return try? log.quarantinedMetadata(key).map(ObjectHead.init(decoding:))
        }
        return try? ObjectHead(decoding: object.metadata)
    }

    /// Sends a row, or leaves it to the updater: where it is not taken, and where a client would wait for it.
    private func tell(
        _ row: PutRow?, by log: DeviceLog, isPatient: Bool, then next: @escaping (DeviceLogError?) -> Void
    ) {
        guard let row else { return next(nil) }
        let sent = isPatient ? server.send(patiently: row, on: eventLoop) : eventLoop.makeSucceededFuture(false)
        sent.assumeIsolated().whenSuccess { [self] isTaken in
            guard !isTaken else { return next(nil) }
            server.submit(.pending(payload: PendingUpdate(row).encoded()), to: log, on: eventLoop, isPatient: isPatient)
            {
                if case .failed(let error) = $0 { next(error) } else { next(nil) }
            }
        }
    }
}
