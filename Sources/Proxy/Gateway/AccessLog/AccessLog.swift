import Access
import Logging
package import NIOCore
import S3Protocol
import StorageWire
import Synchronization

/// The requests of buckets whose owners want them written down: collected here, and put into the buckets that they name from time to time.
///
/// What finds no room is dropped. The `AccessLogJournal` keeps the rest across a restart.
final class AccessLog: Sendable {
    /// What goes into one log.
    struct Key: Hashable {
        var account: [UInt8]
        var bucket: [UInt8]
        var logging: LoggingConfiguration
        /// Days since 1970, where the names of logs say on which their requests came.
        var day: Int64?
    }

    struct Batch {
        /// Names its file in the journal.
        var id: UInt64
        var key: Key
        var text: [UInt8]
        var began: NIODeadline
        /// Of its object. A retry keeps it, because the failed write may have been stored.
        var name: [UInt8]?
    }

    private struct State {
        var batches: [Key: Batch] = [:]
        /// Of all of them.
        var bytes = 0
        var lost = 0
        /// Batches whose delivery has failed, and their bytes.
        var retries: [Batch] = []
        var retryBytes = 0
    }

    private let state: Mutex<State>
    let journal: AccessLogJournal?

    /// A log that is so long does not wait for its time.
    private static let full = 1 << 20
    /// Bytes of memory; past it lines are lost.
    private static let limit = 64 << 20
    /// Retries have room of their own, so that one broken destination costs the others nothing.
    private static let maxRetryBytes = 32 << 20
    private static let maxRetries = 1_000

    /// Blocks while it reads what an earlier process has left, which is due at once.
    init(journal: AccessLogJournal?) {
        self.journal = journal
        let left = journal?.recover() ?? []
        state = Mutex(State(retries: left, retryBytes: left.reduce(0) { $0 + $1.text.count }))
    }

    /// Keeps a batch for another delivery, one period from now.
    func retry(_ batch: Batch, now: NIODeadline) {
        state.withLock { state in
            guard state.retries.count < Self.maxRetries, state.retryBytes + batch.text.count <= Self.maxRetryBytes
            else {
                journal?.remove(batch.id)
                return state.lost += batch.text.count { $0 == UInt8(ascii: "\n") }
            }
            state.retryBytes += batch.text.count
            state.retries.append(Batch(id: batch.id, key: batch.key, text: batch.text, began: now, name: batch.name))
        }
    }

    /// The destinations of the batches that wait for a retry, as `ACCOUNT/BUCKET`.
    var blockedBuckets: Set<[UInt8]> {
        let destinations = state.withLock { state in state.retries.map { $0.key.logging } }
        return Set(destinations.map { $0.account + [UInt8(ascii: "/")] + $0.bucket })
    }

    func add(_ line: [UInt8], to key: Key, now: NIODeadline) {
        state.withLock { state in
            guard state.bytes + line.count <= Self.limit else { return state.lost += 1 }
            state.bytes += line.count
            var batch =
                state.batches.removeValue(forKey: key)
                ?? Batch(id: .random(in: .min ... .max), key: key, text: [], began: now)
            if batch.text.isEmpty { journal?.begin(batch) }
            journal?.append(line, to: batch.id)
            batch.text += line
            state.batches[key] = batch
        }
    }

    /// Takes out what is due, and says how many lines were lost since the last time.
    ///
    /// - Parameter begun: logs that began later are left, unless they are long; `nil` takes all.
    func take(begun deadline: NIODeadline?) -> (batches: [Batch], lost: Int) {
        state.withLock { state in
            let due = state.batches.values.filter { batch in
                deadline.map { batch.began <= $0 || batch.text.count >= Self.full } ?? true
            }
            for batch in due {
                state.batches[batch.key] = nil
                state.bytes -= batch.text.count
            }
            let retries = Array(state.retries.prefix { $0.began <= deadline ?? .distantFuture })
            state.retries.removeFirst(retries.count)
            state.retryBytes -= retries.reduce(0) { $0 + $1.text.count }
            defer { state.lost = 0 }
            return (retries + due, state.lost)
        }
    }
}

extension Gateway {
    /// Up to 100 of the buckets whose access logs wait after a failed delivery.
    package var blockedLogBuckets: [String] {
        accessLog.blockedBuckets.prefix(100).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Writes down what has been collected for long enough.
    ///
    /// - Parameters:
    ///   - loop: on whose event loop this is called.
    ///   - all: also what has not: the process is about to end.
    package func deliverLogs(_ loop: ProxyLoop, all: Bool) -> EventLoopFuture<Void> {
        let seconds = loop.settings?.logSeconds ?? ProxySettings.standardLogSeconds
        let (batches, lost) = accessLog.take(begun: all ? nil : loop.eventLoop.now - .seconds(seconds))
        if lost > 0 {
            logger.warning("The buffer is full; dropping bucket access log entries", metadata: ["lines": "\(lost)"])
        }
        let deliveries = batches.map { batch in loop.future { [self] in await deliver(batch, loop) } }
        let delivered = EventLoopFuture.andAllComplete(deliveries, on: loop.eventLoop)
        guard all, let journal = accessLog.journal else { return delivered }
        let flushed = loop.eventLoop.makePromise(of: Void.self)
        delivered.whenComplete { _ in journal.flush { flushed.succeed() } }
        return flushed.futureResult
    }

    /// Why a log has not been written.
    private struct Undelivered {
        let reason: String
        /// Whether the log is dropped. Otherwise it is tried again.
        var isFinal = false
    }

    private func deliver(_ batch: AccessLog.Batch, _ loop: ProxyLoop) async {
        let name = batch.name ?? logName(batch)
        if batch.name == nil { accessLog.journal?.end(batch.id, name: name) }
        let problem = await write(batch, as: name, loop)
        if problem?.isFinal == false {
            var named = batch
            named.name = name
            accessLog.retry(named, now: loop.eventLoop.now)
        } else {
            accessLog.journal?.remove(batch.id)
        }
        guard let problem else { return }
        logger.notice(
            "The access log of a bucket can't be written",
            metadata: [
                "bucket": "\(String(decoding: batch.key.bucket, as: UTF8.self))",
                "into": "\(String(decoding: batch.key.logging.bucket, as: UTF8.self))", "reason": "\(problem.reason)",
            ])
    }

    private func write(_ batch: AccessLog.Batch, as name: [UInt8], _ loop: ProxyLoop) async -> Undelivered? {
        let (key, logging) = (batch.key, batch.key.logging)
        let table = TableTarget(cluster: loop.cluster, account: logging.account, container: logging.bucket)
        guard let state = try? await loop.replicas.read(table) else {
            return Undelivered(reason: "the bucket cannot be read")
        }
        guard state.isLive, let head = state.head else {
            return Undelivered(reason: "there is no such bucket", isFinal: true)
        }
        // Its owner may have withdrawn the permission since logging was configured.
        guard head.takesLog(logging, ofBucket: key.bucket, account: key.account) else {
            return Undelivered(reason: "the bucket does not allow that", isFinal: true)
        }
        let source = TableTarget(cluster: loop.cluster, account: key.account, container: key.bucket)
        guard let logged = try? await loop.replicas.read(source) else {
            return Undelivered(reason: "the logged bucket cannot be read")
        }
        if let head = logged.head, let denial = RuleDenials.denial(toLog: head, loop) {
            return Undelivered(reason: denial.text, isFinal: true)
        }
        guard let bucket = await ContainerFacts.forReports(table, head: head, loop) else {
            return Undelivered(reason: "the bucket's account cannot be read")
        }
        guard let plan = bucket.reportPlan(name, loop) else {
            return Undelivered(reason: "the storage policy of the bucket is not known")
        }
        do {
            let metadata = ObjectMetadata(contentType: Array("text/plain".utf8))
            try await ObjectWrite.put(loop, ByteBuffer(bytes: batch.text), plan, metadata)
            return nil
        } catch {
            return Undelivered(reason: "unavailable(\(error.asFailure))")
        }
    }

    /// Source: Amazon S3 User Guide, "Log object key format".
    private func logName(_ batch: AccessLog.Batch) -> [UInt8] {
        let now = Int64(clamping: self.now())
        let time = String(decoding: SwiftTimestamp.s3(seconds: now), as: UTF8.self).prefix(19)
            .replacing(":", with: "-").replacing("T", with: "-")
        let unique = String(randomBoundary().high, radix: 16, uppercase: true)
        var place = ""
        if batch.key.logging.format != .simple {
            let day = String(
                decoding: SwiftTimestamp.s3(seconds: batch.key.day.map { $0 * 86_400 } ?? now), as: UTF8.self)
            let names = [batch.key.account, Array("us-east-1".utf8), batch.key.bucket]
            place = names.map { String(decoding: $0, as: UTF8.self) + "/" }.joined()
            place += day.prefix(10).replacing("-", with: "/") + "/"
        }
        return batch.key.logging.prefix + Array("\(place)\(time)-\(unique)".utf8)
    }
}
