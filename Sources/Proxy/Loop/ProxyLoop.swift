package import Access
import Daemon
import NIOCore
import Ring
package import StorageWire

/// What the features share on one event loop, beyond the replicas: settings, keys, users' policies and caches.
package final class ProxyLoop: ReplicaLoop {
    /// What operators have set; `nil` while all is as by default, so that most requests only test for that.
    package var settings: ProxySettings?
    override var isLinked: Bool { settings?.siteTerms != nil }
    /// `Setting.swiftEnforcesPolicies`. It is apart from the others because every new cluster has it.
    package var swiftEnforcesPolicies = false
    /// See `RequiredEncryption`.
    package var encryptedAccounts: Set<[UInt8]> = []
    /// The keys that seal the data keys of encrypted objects; `nil` in a process that reads none.
    package var objectKeys: ObjectKeys?
    /// Who may use the key manager's keys among them.
    package var knownKeys = KnownKeys()
    /// The users as whom buckets' rules act; `nil` if they cannot be read.
    package var policySubjects: PolicySubjects?
    /// Returns the 16 bytes of a multipart upload's id. A simulation takes them from its seed.
    package var makeUploadID: () throws -> [UInt8] = { try RandomBytes.make(16) }
    var manifests = ManifestCache()
    /// See `BucketHistories`.
    var knownBuckets: [PathHash: KnownBucket] = [:]
    /// Until when writes do without the head of a bucket that could not be read.
    var unreadableBuckets: [PathHash: NIODeadline] = [:]
    /// `nil` in a process that cannot read foreign bases.
    package var foreignSources: (any ForeignSources)?
    var foreignCache = ForeignCache()
    /// Takes events for the clients that listen; `nil` in a process that has none.
    package var listeners: EventHub?
    /// Takes the records of what is destroyed; `nil` in a process without an audit log.
    package var audit: (any AuditSink)?
    let courier = EventCourier()
    let backlog = BacklogWriter()
    /// A write starts its copies to other buckets itself, but a copy needs features that are built on writes.
    let copyReplica: ReplicaCopier
    /// How many of those copies are under way.
    var replicaCopies = 0

    /// Carries out the `ReplicaOrder` in an event of the key's bucket, and returns whether nothing is left to do.
    typealias ReplicaCopier = (ProxyLoop, WaitingEvent, _ key: ObjectTarget) async -> Bool

    init(
        eventLoop: any EventLoop, cluster: Cluster, timestamps: TimestampSource, workers: WorkerPool,
        limits: StoreLimits, copyReplica: @escaping ReplicaCopier
    ) {
        self.copyReplica = copyReplica
        super.init(on: eventLoop, cluster: cluster, timestamps: timestamps, workers: workers, limits: limits)
    }

    override func addingImpliedSettings(to state: TableState) -> TableState { addingImpliedDialect(to: state) }

    package var keys: EncryptionKeys { EncryptionKeys(self) }

    /// The least encryption that an account's new objects get.
    package func requiredEncryption(in account: [UInt8]) -> Encryption? {
        !encryptedAccounts.isEmpty && encryptedAccounts.contains(account) ? .store : nil
    }

    /// How a bucket's new objects are encrypted unless their request says otherwise.
    package func defaultEncryption(of bucket: TableHead) -> Encryption? {
        bucket.encryption ?? requiredEncryption(in: bucket.account)
    }

    func date(of written: Timestamp) -> ObjectDate {
        ObjectDate(written, now: Timestamp(ticks: timestamps.wallTicks()))
    }
}
