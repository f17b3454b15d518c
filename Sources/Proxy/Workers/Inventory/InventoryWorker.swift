package import Access
package import Daemon
package import NIOCore
import Ring
import S3Protocol
package import StorageWire

extension TableHead {
    /// The days, since 1970, on which lists were written last, by `InventoryConfiguration.fingerprint`.
    fileprivate var inventoryDays: [[UInt8]: Int64] {
        let words = item(S3Item.inventoryDays)?.split(separator: 32) ?? []
        let pairs = words.compactMap { word -> ([UInt8], Int64)? in
            let parts = word.split(separator: UInt8(ascii: ":"))
            guard parts.count == 2, let day = parts[1].decimal else { return nil }
            return (Array(parts[0]), Int64(clamping: day))
        }
        return Dictionary(pairs) { $1 }
    }
}

extension InventoryConfiguration {
    /// Distinguishes it from all others, and from its own earlier forms.
    fileprivate var fingerprint: [UInt8] {
        ByteText.hex(Array(BodyDigest.md5(Array(document.written().readableBytesView)).prefix(8)))
    }
}

/// Writes the inventories of buckets, daily or weekly: after midnight UTC, and when their configuration has changed.
///
/// Every node looks for such buckets on its devices. The first primary of a bucket, or of each shard, does the work.
/// The bucket's metadata records when it was last done.
package final class InventoryWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The metadata that buckets with lists have.
    package static let item = S3Item.inventory

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    /// A list that could not be written.
    private struct Failure: Hashable {
        var bucket: PathHash
        var fingerprint: [UInt8]
    }

    /// When each may be tried again.
    private var failures: [Failure: NIODeadline] = [:]
    /// The delay after a failure, as a multiple of the time that the attempt took.
    private static let restFactor: Int64 = 99
    private static let maximumFailures = 10_000
    /// Counts lists.
    package let control = WorkerControl(name: "inventory", unit: .objects)

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    ///   - keys: for lists in buckets whose objects are encrypted.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, keys: ObjectKeys?, source: TableSource
    ) {
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps,
            source: source)
        walk.loop.objectKeys = keys
    }

    package func start() { walk.eventLoop.execute { [self] in walk.start(visit) } }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    /// What operators have set for the proxies from now on.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        walk.use(settings)
        walk.use(subjects)
    }

    private func visit(_ bucket: TableTarget, _ state: TableState) async {
        guard bucket.shareKeys != nil, let head = state.head else { return }
        let today = Int64(clamping: loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond) / 86_400
        let all = head.inventories
        // The days of inventories that are no longer configured are forgotten.
        var days = head.inventoryDays.filter { fingerprint, _ in all.contains { $0.fingerprint == fingerprint } }
        let enabled = all.filter(\.isEnabled)
        /// In seconds since 1970.
        func dueTime(_ inventory: InventoryConfiguration) -> Int64 {
            guard let day = days[inventory.fingerprint], (0..<inventory.interval).contains(today - day) else {
                return 0
            }
            return (day + inventory.interval) * 86_400
        }
        walk.rest(bucket, until: enabled.map(dueTime).min() ?? .max)
        let due = enabled.filter { inventory in
            let retryTime = failures[Failure(bucket: bucket.shareHash, fingerprint: inventory.fingerprint)]
            return dueTime(inventory) == 0 && retryTime ?? .distantPast < walk.eventLoop.now
        }
        for inventory in due where !walk.isStopped {
            let (id, fingerprint) = (String(decoding: inventory.id, as: UTF8.self), inventory.fingerprint)
            control.note(activity: "listing \(bucket.path) for \(id)")
            let attempted = walk.eventLoop.now
            do {
                guard let list = try await list(inventory, of: bucket, head, lastDay: days[fingerprint] ?? 0),
                    let began = try await list.advance()
                else { continue }
                days[fingerprint] = began / 86_400
                _ = control.step(1)
                await store(days, in: bucket)
                list.removePlan()
            } catch {
                postpone(Failure(bucket: bucket.shareHash, fingerprint: fingerprint), attemptedAt: attempted)
                control.note(error: "\(bucket.path): the inventory \(id) can't be written: \(error.summary)")
            }
        }
    }

    private func postpone(_ failure: Failure, attemptedAt: NIODeadline) {
        let now = walk.eventLoop.now
        if failures.count >= Self.maximumFailures { failures.removeAll() }
        failures[failure] = now + .nanoseconds((now - attemptedAt).nanoseconds * Self.restFactor)
    }

    /// Returns `nil` if a policy denies the inventory, which is noted.
    private func list(_ inventory: InventoryConfiguration, of bucket: TableTarget, _ head: TableHead, lastDay: Int64)
        async throws(OperationError) -> InventoryList?
    {
        let destination = try await destination(of: inventory, bucket)
        let denials = RuleDenials(.inventory, id: inventory.id, of: head, policy: head.bucketPolicy, loop)
        if let denial = denials.denial(toWrite: inventory, in: destination) {
            walk.note(denial, bucket)
            return nil
        }
        // The name has the time of the configuration, so that a list from before a change is not continued.
        let configured = head.metadata.first { $0.name == Self.item }?.timestamp ?? .never
        let fingerprint = String(decoding: inventory.fingerprint, as: UTF8.self)
        return InventoryList(
            loop: loop, bucket: bucket, table: InventoryTable(bucket: bucket.container, configuration: inventory),
            destination: destination, name: "\(bucket.hash.hex)/\(fingerprint)/\(configured.rawValue)-\(lastDay)")
    }

    private func destination(of inventory: InventoryConfiguration, _ bucket: TableTarget) async throws(OperationError)
        -> ContainerFacts
    {
        let table = TableTarget(cluster: loop.cluster, account: inventory.account, container: inventory.bucket)
        guard let state = try? await loop.replicas.read(table), state.isLive, let head = state.head else {
            throw OperationError(.unavailable, "the destination is not there")
        }
        // Its owner may have withdrawn the permission since the inventory was configured.
        guard head.takes(inventory, ofBucket: bucket.container, account: bucket.account) else {
            throw OperationError(.forbidden, "the destination does not allow that")
        }
        guard let facts = await ContainerFacts.forReports(table, head: head, loop) else {
            throw OperationError(.unavailable, "the destination's account cannot be read")
        }
        return facts
    }

    private func store(_ days: [[UInt8]: Int64], in bucket: TableTarget) async {
        let words = days.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { $0.key + Array(":\($0.value)".utf8) }
        let item = ObjectHead.Header(name: S3Item.inventoryDays, value: Array(words.joined(separator: [32])))
        do { try await loop.replicas.update(bucket, metadata: [item]) } catch { walk.note(error, bucket) }
    }
}
