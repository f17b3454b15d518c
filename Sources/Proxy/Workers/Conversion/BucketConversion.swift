import Daemon
import NIOCore
import StorageWire

/// Moves all large bodies of a bucket to its storage policy, from where an earlier run has stopped.
final class BucketConversion {
    private(set) var progress: ConversionProgress
    private let walk: ContainerWalk
    private let control: WorkerControl
    private let bucket: TableTarget
    private var facts: ContainerFacts
    /// Gives `facts` their lease, without which each write would read the bucket twice.
    private let leases = ContainerFactsCache()
    private let movedBodies = MovedBodies()
    private var window: MoveWindow
    private let portion: () -> Double
    /// The rest of the present step, and the names in it that are still to be moved.
    private var rowsAhead: ArraySlice<TableRow> = []
    private var unmoved: Set<[UInt8]> = []
    private var failuresInARow = 0
    /// The last record that this run has left to the next scan.
    private var skipped = "an object"
    private var saved: (progress: ConversionProgress, at: NIODeadline)

    private static let fullDisks = "the disks are full"
    private static let failingMoves = "one move after another fails"
    private static let maxFailuresInARow = 16
    private static let pageSize = 1_000
    private static let attempts = 3
    /// A record that has been skipped for so long is reported.
    private static let stallSeconds: Int64 = 600
    /// The progress advances after so many rows, or fewer if they have so many bytes.
    private static let (stepRows, stepBytes): (Int, Int64) = (256, 1 << 30)
    private static let saveInterval = TimeAmount.seconds(2)
    private static let maxPause = TimeAmount.milliseconds(500)

    private var loop: ProxyLoop { walk.loop }

    /// - Parameters:
    ///   - bytes: of all its records.
    ///   - portion: see `MoveWindow.wait`.
    init(
        _ walk: ContainerWalk, _ control: WorkerControl, _ bucket: TableTarget, _ head: TableHead,
        _ progress: ConversionProgress, bytes: Int64, portion: @escaping () -> Double
    ) {
        self.portion = portion
        self.walk = walk
        self.control = control
        self.bucket = bucket
        self.progress = progress
        facts = ContainerFacts(of: bucket.hash, head: head)
        window = MoveWindow(bucketBytes: bytes)
        saved = (progress, walk.eventLoop.now)
    }

    /// Fails with `notFound` once the bucket is another one, or has another request.
    func run() async throws(OperationError) {
        if progress.stage == .liveRecords, progress.marker.isEmpty {
            // From now on, a write either knows of the policy, or finds out afterwards and renews the request.
            try await loop.replicas.restore(bucket, facts.head, undoing: facts.head.deleted)
            await loop.waitForCaches()
        }
        let hadMovedAll = progress.hasMovedAll
        if !progress.hasSkipped || [Self.fullDisks, Self.failingMoves].contains(where: progress.problem.hasPrefix) {
            progress.problem = ""
        }
        do {
            while progress.stage == .liveRecords || progress.stage == .keptRecords { try await convertPage() }
        } catch {
            guard error.failure?.reason == .full else {
                if failuresInARow >= Self.maxFailuresInARow { await saveProblem(error) }
                throw error
            }
            progress.problem = Self.fullDisks
            return try await save()
        }
        if progress.hasSkipped {
            let now = loop.timestamps.trustedSeconds
            if progress.firstRepeat == 0 { progress.firstRepeat = now }
            if progress.problem.isEmpty, now - progress.firstRepeat > Self.stallSeconds {
                progress.problem = "\(skipped) could not be moved. Check it with `ringfort verify`"
            }
            progress.startOver()
        } else {
            let shortage = ConversionPlan(loop: loop, head: facts.head, policy: facts.bodyPolicy).shortage
            progress.problem = shortage ?? ""
            if shortage == nil { progress.stage = .done }
            if !hadMovedAll { try? await UsageArchive(loop).resample(bucket) }
        }
        try await save()
    }

    private func convertPage() async throws(OperationError) {
        walk.refreshCluster()
        let isKept = progress.stage == .keptRecords
        let query = ListTable(
            table: bucket.address(0), limit: Self.pageSize, marker: progress.marker,
            prefix: isKept ? KeptName.prefix : [])
        let page = try await loop.replicas.page(bucket, query)
        var rows = page.rows.filter { KeptName.isOne($0.name) == isKept }[...]
        while !rows.isEmpty {
            var bytes: Int64 = 0
            let step = Array(rows.prefix(Self.stepRows)).enumerated().prefix { index, row in
                defer { bytes += row.storedBytes }
                return index < 2 * MoveWindow.width || bytes < Self.stepBytes
            }.map(\.element)
            rows = rows.dropFirst(step.count)
            try await convert(step)
        }
        if let next = page.next {
            progress.marker = !isKept && KeptName.isOne(next) ? KeptName.end : next
        } else {
            progress.stage = isKept ? .moved : .keptRecords
            progress.marker = []
        }
    }

    private func convert(_ rows: [TableRow]) async throws(OperationError) {
        // A part whose name has a policy is in a storage class of its own.
        let large = rows.filter {
            $0.storedBytes > loop.limits.largestReplicatedBody && UploadName.policy(of: $0.name) == nil
        }
        (rowsAhead, unmoved) = (rows[...], Set(large.map(\.name)))
        try await walk.forEach(large, width: MoveWindow.width, pacedBy: control) {
            [self] row async throws(OperationError) in
            try await convert(row)
            try await advance()
        }
        unmoved = []
        try await advance()
    }

    /// Takes the progress up to the first row that has yet to move, and saves it from time to time.
    private func advance() async throws(OperationError) {
        while let row = rowsAhead.first, !unmoved.contains(row.name) {
            progress.marker = row.name
            progress.bytes += row.storedBytes
            rowsAhead.removeFirst()
        }
        guard loop.eventLoop.now - saved.at > Self.saveInterval, failuresInARow == 0 || rowsAhead.isEmpty else {
            return
        }
        saved.at = loop.eventLoop.now
        try await save()
    }

    /// A record that fails is left to the next scan, unless all do.
    private func convert(_ row: TableRow) async throws(OperationError) {
        let bytes = row.storedBytes
        let extra = loop.cluster.diskBytes(of: bytes, in: facts.bodyPolicy, isSmall: false)
        while let wait = window.wait(toBegin: extra, portion: portion()) ?? control.timeToNextStep() {
            await loop.sleep(min(wait, Self.maxPause))
        }
        window.begin(extra)
        defer { window.end(extra) }
        for _ in 0..<Self.attempts {
            let facts = try await currentFacts()
            guard let target = facts.target(row.name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
            let outcome: BodyMove.Outcome
            do {
                outcome = try await BodyMove(loop: loop, target: target.admitted(by: facts), movedBodies: movedBodies)
                    .run()
            } catch {
                try note(error, of: row)
                break
            }
            if outcome == .moved {
                failuresInARow = 0
                window.widen(after: extra)
                _ = control.step(bytes)
            }
            guard outcome == .postponed else {
                unmoved.remove(row.name)
                return
            }
            await loop.sleep(ObjectRead.pause)
        }
        progress.hasSkipped = true
        skipped = label(of: row)
    }

    private func note(_ error: OperationError, of row: TableRow) throws(OperationError) {
        let name = label(of: row)
        guard error.failure?.reason != .corrupt else {
            progress.problem = "\(name) cannot be read. Check it with `ringfort verify`"
            return
        }
        failuresInARow += 1
        guard error.failure?.reason != .full, failuresInARow < Self.maxFailuresInARow else { throw error }
        control.note(error: "\(name): \(error.summary)")
    }

    /// The next run repeats the step that has failed, so its records do not count as skipped.
    private func saveProblem(_ error: OperationError) async {
        progress = saved.progress
        progress.problem = "\(Self.failingMoves) (\(error.summary)). It keeps trying; run `ringfort doctor`"
        try? await save()
    }

    private func label(of row: TableRow) -> String {
        ObjectName(bucket.account, bucket.container, row.name).label
    }

    private func save() async throws(OperationError) {
        let progress = progress
        guard progress != saved.progress else { return }
        _ = try await currentFacts()
        try await loop.replicas.update(bucket, metadata: [progress.header])
        saved = (progress, loop.eventLoop.now)
    }

    private func currentFacts() async throws(OperationError) -> ContainerFacts {
        let now = loop.eventLoop.now
        guard !walk.isStopped else { throw OperationError(StorageFailure(.closing, "the node is stopping")) }
        guard !facts.isLeased(at: now) else { return facts }
        let state = try await BucketClosure(loop, bucket).awaitEnd()
        guard state.isLive, let head = state.head, ConversionProgress(of: head)?.digest == progress.digest else {
            throw OperationError(.notFound, "the bucket has changed during its conversion")
        }
        // Another step may have renewed the lease meanwhile, and this would end it.
        guard !facts.isLeased(at: loop.eventLoop.now) else { return facts }
        facts = ContainerFacts(of: bucket.hash, head: head)
        leases.insert(facts, generation: leases.generation, now: now)
        return facts
    }
}

extension TableRow {
    /// The row of a kept record counts no bytes.
    fileprivate var storedBytes: Int64 { label.kept?.size ?? bytes }
}
