import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Lets one node at a time send the changes of a bucket, or of a shard's keys, to a destination, and records the
/// progress for operators.
///
/// It is an object in the store's own account, replaced by conditional writes. It is renewed only while its table is
/// not fenced, and a new shard's is first taken after a whole duration, so the leases of a key never overlap.
/// Bound to its event loop.
final class ReplicationLease {
    struct Record: Equatable {
        var account: String
        var bucket: String
        var destination: RemoteDestination
        /// The lowest device id of the node that holds it, so that a restarted node need not wait.
        var holder: Int
        /// Seconds since 1970.
        var expires: Int64 = 0
        /// Why changes are waiting; empty if nothing has failed.
        var problem = ""
        var isScanning = false
        /// See `FailedKeys`.
        var failed = 0
        var failedExample = ""
        /// See `RemoteBucket.lacksKey`. It stays set, because such a replica stays as it is.
        var lacksKey = false
    }

    private let loop: ProxyLoop
    private let objects: OwnObjects
    let table: TableTarget
    let keys: KeyRange
    private let name: String
    private let bucketName: String
    private var record: Record
    private var renewed: NIODeadline?
    /// From then on, the leases of the tables that this one has replaced are over.
    private let handover: NIODeadline
    private(set) var awaitsHandover = false
    /// Its table has been split or merged, or has handed its upper keys on.
    private(set) var isReplaced = false
    /// Its table lives on with fewer keys, whose lease has the same name.
    private var isNarrowed = false

    static let container = "replication"
    private static let renewalInterval = TimeAmount.seconds(10)
    /// The holder stops well before another node may begin, because their clocks differ.
    private static let validity = TimeAmount.seconds(30)
    private static let durationSeconds: Int64 = 45
    /// A lease that ends later than this was written by a wrong clock, and does not count.
    private static let maxLeadSeconds: Int64 = 15 * 60

    /// - Parameter table: `ShardLayout.root`, or a shard that is active already.
    init(_ link: ReplicationLink, table: UInt64, keys: KeyRange = KeyRange(), holder: Int) {
        self.keys = keys
        loop = link.loop
        self.table = link.table.table(table, in: link.loop.cluster)
        handover = table == ShardLayout.root ? .distantPast : link.loop.eventLoop.now + .seconds(Self.durationSeconds)
        objects = OwnObjects(link.loop, container: Self.container, policy: 0)
        name = Self.name(of: link, table: table)
        bucketName = Self.name(of: link)
        record = Record(
            account: String(decoding: link.facts.head.account, as: UTF8.self),
            bucket: String(decoding: link.facts.head.container, as: UTF8.self), destination: link.destination,
            holder: holder)
    }

    static func name(of link: ReplicationLink, table: UInt64 = ShardLayout.root) -> String {
        "\(link.facts.hash.hex)/\(link.destination)" + (table == ShardLayout.root ? "" : "/\(table)")
    }

    var isHeld: Bool { renewed.map { loop.eventLoop.now < $0 + Self.validity } ?? false }

    /// Takes or renews the lease if there is work or the status has changed, unless another node holds it.
    func maintain(hasWork: Bool, problem: String, failed: FailedKeys, isScanning: Bool, lacksKey: Bool)
        async throws(OperationError)
    {
        let began = loop.eventLoop.now
        if let renewed, problem == record.problem, isScanning == record.isScanning, record.lacksKey || !lacksKey,
            failed.count == record.failed || isScanning && failed.count < record.failed,
            !hasWork || began < renewed + Self.renewalInterval
        {
            return
        }
        guard !isReplaced, !awaitsHandover || began >= handover else { return }
        let stored = try await read()
        awaitsHandover = stored == nil && began < handover
        guard !isReplaced else { return }
        guard !awaitsHandover else {
            // Reports find a destination by the bucket's own lease, which nobody takes any more.
            _ = try? await objects.put(bucketName, [record.stored], replacing: nil, reserveAccess: .limited)
            return
        }
        let now = Timestamp(ticks: loop.timestamps.wallTicks()).seconds
        let last = stored.flatMap { Record(stored: $0) }
        if let last, last.holder != record.holder, last.expires > now, last.expires - now < Self.maxLeadSeconds {
            renewed = nil
            return
        }
        var next = record
        next.expires = now + Self.durationSeconds
        next.problem = problem
        next.isScanning = isScanning
        next.lacksKey = lacksKey || last?.lacksKey == true
        (next.failed, next.failedExample) = (failed.count, failed.example)
        // After a start, the earlier count stands until the scan has made a new one.
        if isScanning, let last, last.failed > failed.count {
            (next.failed, next.failedExample) = (last.failed, last.failedExample)
        }
        let isOurs = try await objects.put(name, [next.stored], replacing: stored, reserveAccess: .limited)
        renewed = isOurs ? began : nil
        record = next
    }

    /// Reads the stored lease, unless its table turns out to be replaced.
    private func read() async throws(OperationError) -> ByteBuffer? {
        let state = try await loop.replicas.read(table.table(table.table, in: loop.cluster))
        isReplaced = state.head?.sharding.map { $0.stage(before: keys.end) != .open } ?? !table.isContainer
        isNarrowed = isReplaced && state.head?.sharding?.stage == .open
        return isReplaced ? nil : try await objects.get(name)
    }

    /// Cleans up in the background after a shard that this node no longer has. The bucket's own lease stays, because
    /// reports begin with it.
    func removeIfReplaced() {
        guard !table.isContainer else { return }
        loop.executor.spawn { [self] in
            _ = try? await read()
            if isReplaced, !isNarrowed { remove() }
        }
    }

    /// Gives the lease up at once and deletes it in the background, as when the bucket no longer has the destination.
    func remove() {
        renewed = nil
        loop.executor.spawn { [self] in try? await objects.remove(name) }
    }
}

extension ReplicationLease.Record {
    var stored: ByteBuffer {
        let json = JSONValue(fields: [
            "account": account, "bucket": bucket, "remote": destination.remote, "remote_bucket": destination.bucket,
            "holder": holder, "expires": expires, "problem": problem, "scanning": isScanning, "failed": failed,
            "failed_example": failedExample, "lacks_key": lacksKey,
        ])
        return ByteBuffer(bytes: json.encoded)
    }

    init?(stored: ByteBuffer) { try? self.init(JSONValue(parsing: stored.readableBytesView).read(as: JSONObject.self)) }

    private init(_ object: JSONObject) throws {
        try self.init(
            account: object["account"], bucket: object["bucket"],
            destination: RemoteDestination(remote: object["remote"], bucket: object["remote_bucket"]),
            holder: object["holder"], expires: object["expires"], problem: object["problem"],
            isScanning: object["scanning", default: false], failed: object["failed", default: 0],
            failedExample: object["failed_example", default: ""], lacksKey: object["lacks_key", default: false])
    }
}
