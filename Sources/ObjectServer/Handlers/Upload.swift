import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

extension ObjectServer {
    func openUpload(_ open: OpenUpload, call: ServerCall) {
        guard let log = device(open.address.device, call: call) else { return }
        let upload = Upload(server: self, log: log, address: open.address, call: call)
        upload.reserveAccess = open.reserveAccess
        call.session = upload
        upload.open(expectedLength: open.expectedLength >= 0 ? open.expectedLength : nil)
    }
}

/// A large body that streams in: its bytes go to a staged file on worker threads, one job at a time, and become an object at the commit.
///
/// Unchecked: bound to the call's event loop; the staged file is in the hands of one worker at a time.
final class Upload: @unchecked Sendable {
    private let server: ObjectServer
    private let log: DeviceLog
    /// `nil` until its file has been created, if it needs one.
    private var blob: (any StagedBody)?
    private var expectedLength: Int64?
    private let address: ObjectAddress
    private unowned let call: ServerCall
    private var waiting: [ByteBuffer] = []
    private var answers = ChunkAnswers()
    /// What the node counts of `answers.early`.
    private var countedEarly = 0
    /// Commits that have had no answer, the oldest first.
    private var commits: [CommitUpload] = [] { didSet { noteArrival() } }
    private var arrival: ArrivedCommit?
    /// The oldest commit is on its way through the log.
    private var isCommitting = false
    private var isWorking = false
    private var isSealed = false
    private var isShort = false
    private var gathering: Scheduled<Void>?
    private var hasGathered = false
    /// The bytes have become an object: their file is the log's from then on.
    private var isStored = false
    private var isAbandoned = false
    private var failure: StorageFailure?
    fileprivate var reserveAccess = ReserveAccess.none

    /// Commits that may wait for each other: the proxy sends a further one when another replica holds something newer.
    private static let maximumCommits = 8
    /// A hard disk is given so many bytes at once, or what has come in this time.
    private static let longestRun = 8 << 20
    private static let gatherTime = TimeAmount.seconds(1)

    private var kind: DiskWork { isShort ? .request : .transfer }

    init(server: ObjectServer, log: DeviceLog, address: ObjectAddress, call: ServerCall) {
        self.server = server
        self.log = log
        self.address = address
        self.call = call
        server.uploads.add(1, ordering: .relaxed)
    }

    deinit {
        if isShort { server.shares.endShortUpload() }
        server.uploads.subtract(1, ordering: .relaxed)
        server.earlyBytes.subtract(countedEarly, ordering: .relaxed)
    }

    /// Chunks may arrive before the reply to this, and are answered after it.
    func open(expectedLength: Int64?) {
        self.expectedLength = expectedLength
        isShort = server.shares.beginUpload(length: expectedLength)
        let packed = log.packer.stage(length: expectedLength, policy: address.policy)
        run(onDisk: packed == nil, { [log, address, reserveAccess] () -> any StagedBody in
            try packed ?? log.stageBlob(expectedLength: expectedLength, policy: address.policy, reserveAccess: reserveAccess)
        }) { [self] staged in
            blob = staged
            // The caller does not end a call that has failed.
            if staged == nil { call.session = nil }
            call.reply(failure.map { .failed($0) } ?? .accepted(bytes: 0))
            if staged != nil { answerChunks() }
        }
    }

    func append(_ bytes: ByteBuffer) {
        guard commits.isEmpty, !isSealed else {
            return call.reply(.failed(StorageFailure(.malformed, "a chunk after the commit")))
        }
        waiting.append(bytes)
        answers.receive(bytes.readableBytes)
        if blob != nil, failure == nil { answerChunks() }
        work()
    }

    private func answerChunks() {
        let others = server.earlyBytes.load(ordering: .relaxed) - countedEarly
        let uploads = server.uploads.load(ordering: .relaxed)
        let ahead =
            server.shares.isContended ? 0 : ChunkAnswers.ahead(uploads: uploads, others: others, isRotational: log.isRotational)
        while !isAbandoned, let count = answers.next(ahead: ahead) { call.reply(.accepted(bytes: count)) }
        server.earlyBytes.add(answers.early - countedEarly, ordering: .relaxed)
        countedEarly = answers.early
    }

    func commit(_ commit: CommitUpload) {
        guard commits.count < Self.maximumCommits else {
            return call.reply(.failed(StorageFailure(.malformed, "too many commits are under way")))
        }
        commits.append(commit)
        work()
    }

    private func noteArrival() {
        let reserved = commits.first { $0.condition == .reserved && !isAbandoned }
        let (old, new) = (arrival, reserved.map { ArrivedCommit(address, $0.timestamp) })
        guard new != old else { return }
        arrival = new
        server.arrivedCommits.withLock { commits in
            if let old { commits.remove(old) }
            if let new { commits.insert(new) }
        }
    }

    /// The caller is gone: what was staged is removed, after the job that may be writing it.
    func abandon() {
        isAbandoned = true
        noteArrival()
        waiting.removeAll()
        gathering.take()?.cancel()
        discardIfIdle()
    }

    /// A commit that the log has outlives its caller: its outcome decides whether the file is an object's.
    private func discardIfIdle() {
        guard isAbandoned, !isWorking, !isCommitting, !isStored, let blob, blob.usesDisk else { return }
        log.workers.submit { blob.discard() }
    }

    private func work() {
        guard !isWorking, !isCommitting, !isAbandoned else { return }
        if let failure {
            // Every message gets an answer, the ones behind a failed write too.
            let owed = answers.giveUp() + commits.count
            waiting.removeAll()
            commits.removeAll()
            for _ in 0..<owed { call.reply(.failed(failure)) }
            return
        }
        guard let blob else { return }
        if !waiting.isEmpty { return appendWaiting(to: blob) }
        guard let commit = commits.first else { return }
        if isStored, let blob = blob as? StagedBlob {
            restage(blob)
        } else if isSealed {
            submit(commit, blob)
        } else {
            seal(blob)
        }
    }

    private func appendWaiting(to blob: any StagedBody) {
        var (count, total) = (0, 0)
        let limit = server.shares.isContended ? FairShares.contendedJobBytes : .max
        while count < waiting.count, total < limit {
            total += waiting[count].readableBytes
            count += 1
        }
        let bytes = total
        guard count < waiting.count || !gathers(beyond: bytes, for: blob), !pauses(before: bytes) else { return }
        gathering.take()?.cancel()
        hasGathered = false
        let chunks = Array(waiting.prefix(count))
        waiting.removeFirst(count)
        run(onDisk: blob.usesDisk, { [log, kind] in
            guard blob.usesDisk, kind == .transfer else { return try chunks.forEach(blob.append) }
            try log.scheduler.inOneRun { try chunks.forEach(blob.append) }
            if blob.isSyncDue() { log.workers.submit(as: kind) { blob.syncAhead() } }
        }) { [self] written in
            guard written != nil else { return }
            answers.noteWritten(bytes)
            answerChunks()
        }
    }

    /// Whether more chunks are awaited, so that a hard disk writes many for one seek. The work then goes on later.
    private func gathers(beyond bytes: Int, for blob: any StagedBody) -> Bool {
        // A chunk that has had no answer may keep the next ones from coming.
        guard log.isRotational, blob.usesDisk, commits.isEmpty, bytes < Self.longestRun, bytes <= answers.early,
            blob.length + Int64(bytes) != expectedLength, !hasGathered
        else { return false }
        if gathering == nil {
            gathering = call.eventLoop.assumeIsolated().scheduleTask(in: Self.gatherTime) { [self, call] in
                withExtendedLifetime(call) {
                    (gathering, hasGathered) = (nil, true)
                    work()
                }
            }
        }
        return true
    }

    /// Whether small requests have their turn. The work then goes on later.
    private func pauses(before bytes: Int) -> Bool {
        if isShort, server.shares.exemptsShortUploads { return false }
        guard let delay = server.shares.delay(bytes: bytes) else { return false }
        isWorking = true
        call.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self, call] in
            withExtendedLifetime(call) {
                isWorking = false
                if isAbandoned { discardIfIdle() } else { work() }
            }
        }
        return true
    }

    private func seal(_ blob: any StagedBody) {
        guard !pauses(before: 0) else { return }
        run(onDisk: blob.usesDisk, { try blob.seal() }) { [self] sealed in isSealed = sealed != nil }
    }

    /// The bytes are an object of an earlier time already, or were until another one replaced it: a later one needs a file of its own.
    private func restage(_ stored: StagedBlob) {
        run(onDisk: true, { [log, address, reserveAccess] () -> StagedBlob in
            guard let old = stored.reader() else { throw DeviceLogError.closed }
            let blob = try log.stageBlob(expectedLength: old.length, policy: address.policy, reserveAccess: reserveAccess)
            while blob.length < old.length {
                try blob.append(try old.read(offset: blob.length, length: UploadChunk.maximumChunk, mayBlock: true))
            }
            try blob.seal()
            return blob
        }) { [self] copy in if let copy { (blob, isStored) = (copy, false) } }
    }

    /// - Parameter finish: gets `nil` if the job has failed.
    private func run<Value: Sendable>(
        onDisk: Bool, _ job: @escaping @Sendable () throws -> Value, then finish: @escaping (Value?) -> Void
    ) {
        isWorking = true
        let done = onDisk ? log.workers.run(on: call.eventLoop, as: kind, job) : call.eventLoop.submit(job)
        done.assumeIsolated().whenComplete { [self, call] result in
            withExtendedLifetime(call) {
                isWorking = false
                if isAbandoned { return discardIfIdle() }
                if case .failure(let error) = result { failure = StorageFailure(ofJob: error) }
                finish(try? result.get())
                work()
            }
        }
    }

    private func submit(_ commit: CommitUpload, _ blob: any StagedBody) {
        guard
            let row = ContainerRow.make(
                .head(commit.head, policy: address.policy), for: commit.row, timestamp: commit.timestamp)
        else {
            failure = StorageFailure(.malformed, "the head can't be read")
            return work()
        }
        guard server.device(address, row: commit.row, call: call) != nil else {
            commits.removeFirst()
            return work()
        }
        let key = ObjectKey(policy: address.policy, hash: address.hash)
        if let error = ExpiryIndex.note(
            commit.head, of: key, timestamp: commit.timestamp.rawValue, in: log, reserveAccess)
        {
            commits.removeFirst()
            call.reply(.failed(StorageFailure(error)))
            return work()
        }
        let write = Write.put(
            key, timestamp: commit.timestamp.rawValue,
            metadata: commit.head, body: blob.body, condition: WriteCondition(commit.condition))
        let completion = ObjectWrite(
            server: server, log: log, call: call, timestamp: commit.timestamp,
            row: row)
        completion.reserveAccess = reserveAccess
        completion.onReply = { [self, call, unowned completion] reply in
            isCommitting = false
            if case .stored = reply, !completion.wasReplaced { isStored = true }
            commits.removeFirst()
            call.reply(reply)
            if isAbandoned { discardIfIdle() } else { work() }
        }
        isCommitting = true
        completion.submit(write, at: address, stamp: commit.stamp)
    }
}
