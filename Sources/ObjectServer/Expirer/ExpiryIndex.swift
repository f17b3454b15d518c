import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// Which objects of a device cease to be, and when: a table of the device itself whose rows are in the order of time, so that nothing is
/// walked to find those that are due.
///
/// A row is in the log before the object that it is about, and may outlive it or be about an older version of it: what counts is the object's own head.
enum ExpiryIndex {
    struct Entry: Equatable, Sendable {
        /// Since 1970.
        var seconds: Int64
        var key: ObjectKey
        /// Of the write that was to cease.
        var timestamp: UInt64

        /// In the order of time: seconds, policy, hash, all big endian.
        var name: [UInt8] {
            var buffer = ByteBuffer()
            buffer.writeInteger(seconds)
            buffer.writeInteger(key.policy)
            buffer.writeInteger(key.hash.high)
            buffer.writeInteger(key.hash.low)
            return Array(buffer.readableBytesView)
        }

        init(seconds: Int64, key: ObjectKey, timestamp: UInt64) {
            self.seconds = seconds
            self.key = key
            self.timestamp = timestamp
        }

        init?(name: UnsafeRawBufferPointer, timestamp: UInt64) {
            var buffer = ByteBuffer(bytes: name)
            guard let seconds = buffer.readInteger(as: Int64.self), let policy = buffer.readInteger(as: UInt8.self),
                let high = buffer.readInteger(as: UInt64.self), let low = buffer.readInteger(as: UInt64.self)
            else { return nil }
            self.init(
                seconds: seconds, key: ObjectKey(policy: policy, hash: PathHash(high: high, low: low)),
                timestamp: timestamp)
        }
    }

    private static let table = TableKey(kind: .expiry, hash: PathHash(high: 0, low: 0))
    /// The time of the first entry.
    private static let earliest = IndexSelection<Int64>("earliest", tables: .expiry) { log, table, _, _ in
        var seconds: Int64?
        try log.scan(table, from: .first) { name, row in
            seconds = Entry(name: name, timestamp: row.timestamp)?.seconds
            return seconds == nil ? .next : .stop
        }
        return seconds
    }

    /// Queues the entry of an object with this head, if it expires. Call it before the object is submitted.
    ///
    /// - Returns: why the log has refused the entry. The object must then fail too, or nothing would ever delete it.
    static func note(
        _ head: ByteBuffer, of key: ObjectKey, timestamp: UInt64, in log: DeviceLog, _ reserveAccess: ReserveAccess
    ) -> DeviceLogError? {
        let seconds = ObjectHead.deleteAt(of: head)
        guard seconds > 0 else { return nil }
        let (entry, refusal) = (Entry(seconds: seconds, key: key, timestamp: timestamp), Refusal())
        log.submit(
            .row(table, Row(name: entry.name, timestamp: timestamp)), reserveAccess: reserveAccess, completion: refusal)
        return refusal.error.withLock { $0 }
    }

    /// The same for the write of a call. Returns `false` if it has failed the call.
    static func note(
        _ head: ByteBuffer, _ key: ObjectKey, _ timestamp: Timestamp, _ log: DeviceLog, _ reserveAccess: ReserveAccess,
        orFail call: ServerCall
    ) -> Bool {
        guard let error = note(head, of: key, timestamp: timestamp.rawValue, in: log, reserveAccess) else { return true }
        call.reply(.failed(StorageFailure(error)))
        return false
    }

    /// Entries until `seconds`, in the order of time and behind `last`. Blocks.
    static func due(
        in log: DeviceLog, until seconds: Int64, after last: Entry?, limit: Int
    ) throws -> [Entry] {
        if last == nil {
            let first = try earliest.page(of: log, from: table.hash, limit: 1).entries.first
            guard let first, first.value <= seconds else { return [] }
        }
        var entries: [Entry] = []
        try log.scan(table, from: last.map { .after($0.name) } ?? .first) { name, row in
            guard let entry = Entry(name: name, timestamp: row.timestamp) else { return .next }
            guard entry.seconds <= seconds, entries.count < limit else { return .stop }
            entries.append(entry)
            return .next
        }
        return entries
    }

    /// Forgets an entry, unless a later write of the same object is to cease at the same time.
    static func forget(_ entry: Entry, in log: DeviceLog, _ server: ObjectServer, on eventLoop: any EventLoop) {
        log.submit(
            .evictRow(table, name: entry.name, timestamp: entry.timestamp), isPatient: true,
            completion: IgnoredOutcome(sink: server.sinks.sink(for: eventLoop)))
    }

    /// Keeps the error of a write that the log does not queue, which it delivers before `submit` returns.
    private final class Refusal: WriteCompletion, CompletionSink {
        let error = Mutex<DeviceLogError?>(nil)
        var sink: any CompletionSink { self }

        func deliver(_ finished: [FinishedWrite]) {
            for write in finished { completed(write.outcome) }
        }

        func completed(_ outcome: WriteOutcome) {
            if case .failed(let failure) = outcome { error.withLock { $0 = failure } }
        }
    }
}
