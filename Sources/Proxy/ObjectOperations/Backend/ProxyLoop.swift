package import Access
package import Daemon
package import NIOCore
internal import Ring
package import StorageWire

/// What the operations of one event loop share: the cluster, clocks and the deadlines of calls under way.
package final class ProxyLoop {
    package let eventLoop: any EventLoop
    /// As it is now. An operation takes it once and works with the same rings to its end.
    package var cluster: Cluster
    /// What operators have set; `nil` when nothing is, so that most requests only look whether there is something.
    package var settings: ProxySettings?
    /// `Setting.swiftEnforcesPolicies`. It is apart from the others because every new cluster has it.
    package var swiftEnforcesPolicies = false
    /// See `RequiredEncryption`.
    package var encryptedAccounts: Set<[UInt8]> = []
    /// What keys of encrypted objects are locked with; `nil` where none are read.
    package var objectKeys: ObjectKeys?
    /// Who may use the key manager's keys among them.
    package var knownKeys = KnownKeys()
    /// The users as whom buckets' rules act; `nil` if they cannot be read.
    package var policySubjects: PolicySubjects?
    package let timestamps: TimestampSource
    /// Where bodies are hashed.
    package let workers: WorkerPool
    package let deadlines: DeadlineWatch
    package let limits: StoreLimits
    /// Of the objects' replicas, and of those of containers and accounts; pages of listings apart, which take longer.
    package var objectTimes = ResponseTimes()
    package var tableTimes = ResponseTimes()
    package var listingTimes = ResponseTimes()
    /// Reads that another replica joins when they take too long.
    private let impatient: DeadlineWatch
    /// Large bodies that stream in.
    var uploads: UploadWindows
    let windowBudget: WindowBudget
    let smallDigests: SmallDigests
    /// Brings events of buckets to who wants them.
    package let courier: EventCourier
    /// Takes events for the clients that listen; `nil` in a process that has none.
    package var listeners: EventHub?
    /// Runs the handlers of requests.
    let executor: LoopExecutor
    private var containerHashes = ContainerHashes()
    /// Hashes large bodies. The loops of one process should share it.
    package lazy var digestLanes = DigestLanes(workers)
    /// Returns the 16 bytes of a multipart upload's id. A simulation takes them from its seed.
    package var makeUploadID: () throws -> [UInt8] = { try RandomBytes.make(16) }

    package init(
        eventLoop: any EventLoop, cluster: Cluster, timestamps: TimestampSource, workers: WorkerPool,
        limits: StoreLimits
    ) {
        self.eventLoop = eventLoop
        self.cluster = cluster
        self.timestamps = timestamps
        self.workers = workers
        self.limits = limits
        deadlines = DeadlineWatch(on: eventLoop, interval: limits.sweepInterval)
        impatient = DeadlineWatch(on: eventLoop, interval: limits.patienceInterval)
        uploads = UploadWindows(limits)
        windowBudget = WindowBudget(bytes: limits.farWindowMemory)
        smallDigests = SmallDigests(eventLoop)
        courier = EventCourier(eventLoop)
        executor = LoopExecutor(eventLoop, idleTasks: limits.idleTasks)
    }

    /// Goes on with long work after other connections had their turn. What is merely executed or due runs before the event loop looks at them, and so does
    /// what becomes due while the last of the work is still being done.
    func afterOthers(_ action: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1), action)
    }

    /// The same for work that has many chains of steps at once.
    lazy var turns = BackgroundTurns(eventLoop)

    let listings = ListingQueue()
    let shards = ShardRoutes()
    let backlog = BacklogWriter()
    var manifests = ManifestCache()
    var reservations = ReservationQueues()

    /// The hash of a container's path, which most requests want and few of them first.
    func hash(account: [UInt8], container: [UInt8]) -> PathHash {
        containerHashes.hash(account: account, container: container, by: cluster.hasher)
    }

    /// Has `entry` told, by `expired`, when `time` has passed: it may be told up to `StoreLimits.patienceInterval` later.
    package func watch(_ entry: DeadlineQueue.Entry, for time: TimeAmount) {
        impatient.add(entry, deadline: eventLoop.now + time)
    }

    package func unwatch(_ entry: DeadlineQueue.Entry) { impatient.remove(entry) }
}

/// Times and sizes that bound the work of the proxy.
package struct StoreLimits: Sendable {
    /// A body of at most this travels in one message and is packed into the log.
    package var inlineBody = 256 << 10
    /// With erasure coding, a body of at most this is replicated: its fragments would be too small to pay.
    package var largestReplicatedBody = 64 << 10
    /// Bytes that a stripe has in each fragment: the block that one checksum covers on a device.
    package var stripeUnit = 256 << 10
    /// How long after the commit of its fragments an object's record may still be sent.
    package var recordWindow = TimeAmount.minutes(2)
    /// Bytes of one upload that are received and not yet taken by the replicas; past it the client is not read.
    package var uploadWindow = 2 << 20
    /// The windows of all uploads of an event loop share this, down to a piece and a half each.
    package var uploadMemory = 24 << 20
    /// Bytes that go to the replicas at once; what a device writes at once. At most half of the window.
    package var uploadPiece = 512 << 10
    /// A replica that takes nothing for so long, while the others have all there is, is left out of the upload.
    package var uploadStall = TimeAmount.seconds(2)
    /// Bytes of one download that are asked for ahead of the client.
    package var downloadWindow = 1 << 20
    /// What the windows of an event loop's uploads and downloads may grow by, together, when nodes are far.
    package var farWindowMemory = 32 << 20
    /// For a small write to be durable.
    package var writeTimeout = TimeAmount.seconds(10)
    /// For the commit of a large upload, whose bytes have to reach the disk first.
    package var commitTimeout = TimeAmount.seconds(60)
    package var readTimeout = TimeAmount.seconds(5)
    /// How often deadlines of calls are looked at while there are any.
    package var sweepInterval = TimeAmount.milliseconds(100)
    /// How often reads that wait for a late replica are looked at.
    package var patienceInterval = TimeAmount.milliseconds(10)
    /// Rounds of a write that keeps meeting newer timestamps.
    package var maximumWriteRounds = 32
    /// Handlers' tasks that an event loop keeps for reuse, which saves allocating a task and its stack for each request.
    /// They never end, so this is only for a loop that lives as long as the process.
    package let idleTasks: Int

    package init(idleTasks: Int = 0) { self.idleTasks = idleTasks }
}
