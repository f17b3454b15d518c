package import Access
package import Daemon
import Glibc
import JSON
import Synchronization

/// Writes a node's audit records to the files of its `AuditFolder`, from which they are stored and forwarded.
///
/// A response waits until its record is written, but never for a disk that fails or hangs.
package final class AuditJournal: AuditSink {
    /// What `doctor` and the metrics want to know.
    struct Status {
        /// Bytes that are written and not yet in the store, and when the oldest of them were.
        var backlog = 0
        var waitingSince: UInt64?
        /// Why the last write has failed.
        var failure: String?
        /// When the write, or the sync, began that is under way.
        var writingSince, syncingSince: UInt64?
        var lost = 0
        var lostAt: UInt64?
        /// The last project that had to wait for its budget, and when.
        var slowed: (project: String, at: UInt64)?
    }

    private struct Waiter {
        let since: UInt64
        /// Its record ends here, counting all bytes that were ever added.
        let position: Int
        let then: @Sendable () -> Void
    }

    private struct State {
        var status = Status()
        var node: String?
        var syncs = false
        var serial: UInt64
        var limiter = AuditLimiter()
        var budget = AuditBudget(mebibytesPerHour: 0)
        /// Stays until it is written, so a write that has failed is repeated.
        var pending: [UInt8] = []
        var position = 0
        var waiters: [Waiter] = []
        /// Whether some thread is in `writeForWaiters`, or on its way there.
        var hasWriter = false
        var reportedLost = 0
    }

    private struct Output {
        var number: Int
        /// Created by the first write.
        var file: AuditFile?
        /// All that the file has. After a failed sync only this copy is certain, and the file is replaced by it.
        var content: [UInt8] = []
        var syncedBytes = 0

        var needsReplacing: Bool { file?.hasFailedSync == true }
    }

    let folder: AuditFolder
    let clock: WallClock
    private let workers: WorkerPool
    private let clusterKey: ClusterKey?
    private let state: Mutex<State>
    /// Held while the disk is used. Event loops never take it.
    private let output: Mutex<Output>
    private let recordsRequests = Atomic(true)
    private let watchdog = Mutex<RepeatedWork?>(nil)

    /// A file of this size is closed, and becomes a batch.
    static let fileBytes = 1 << 20
    /// In memory, and on the node's disk. Records of objects may take half, so that changes always find room.
    private static let (maxPending, maxBacklog) = (8 << 20, 256 << 20)
    /// Records that nobody waits for are written when there are this many bytes, or by `keep`.
    private static let eagerBytes = 256 << 10
    /// The longest that a response waits for its record.
    private static let timeout: UInt64 = 2_000_000_000

    /// - Parameters:
    ///   - workers: write for the event loops.
    ///   - clusterKey: verifies the operators that commands name.
    package init(_ folder: AuditFolder, clock: WallClock, workers: WorkerPool, clusterKey: ClusterKey? = nil) throws {
        self.clusterKey = clusterKey
        self.folder = folder
        self.clock = clock
        self.workers = workers
        let (files, progress) = ((try? folder.files()) ?? [], folder.progress)
        var state = State(serial: try RandomBytes.makeUInt64() % 900_000_000_000)
        state.status.backlog = files.filter { $0.number > progress.storedFile }.reduce(0) { $0 + $1.size }
        state.status.waitingSince = state.status.backlog > 0 ? Self.now : nil
        self.state = Mutex(state)
        // A file of an earlier run may end in a torn line, so none is continued.
        output = Mutex(Output(number: max(files.last?.number ?? 0, progress.storedFile, progress.forwardFile) + 1))
        let work = try RepeatedWork { [self] in
            let limit = Self.now - min(Self.now, Self.timeout)
            release { $0.since <= limit }
            return .seconds(1)
        }
        watchdog.withLock { $0 = work }
    }

    static var now: UInt64 { MonotonicClock.system.nanoseconds }

    var status: Status { state.withLock { $0.status } }
    package var isEnabled: Bool { recordsRequests.load(ordering: .relaxed) }

    func configure(_ settings: AuditSettings, node: String) {
        recordsRequests.store(settings.recordsRequests, ordering: .relaxed)
        state.withLock { state in
            state.syncs = settings.syncs
            state.node = node
            if state.budget.mebibytesPerHour != settings.projectRate {
                state.budget = AuditBudget(mebibytesPerHour: settings.projectRate)
                state.status.slowed = nil
            }
        }
    }

    // MARK: Adding

    package func add(_ record: AuditRecord) { add(record, mayBlock: false, waiter: nil) }

    package func add(_ record: AuditRecord, mayBlock: Bool, then: @escaping @Sendable () -> Void) {
        guard record.holdsResponse else {
            add(record)
            return then()
        }
        add(record, mayBlock: mayBlock, waiter: then)
    }

    package func delay(for sender: AuditSender, isAboutObject: Bool) -> UInt64 {
        let now = Self.now
        return state.withLock { state in
            let delay = state.budget.delay(for: sender, isAboutObject: isAboutObject, now: now)
            if delay > 0 { state.status.slowed = (sender.project, now) }
            return delay
        }
    }

    private func withOperator(_ record: AuditRecord, at time: UInt64) -> AuditRecord {
        guard let token = record.operatorToken, let clusterKey else { return record }
        var record = record
        record.operatorOfCommand = AuditOperator(token: token, key: clusterKey, now: Int64(time / 1_000_000))
        return record
    }

    private func add(_ given: AuditRecord, mayBlock: Bool, waiter: (@Sendable () -> Void)?) {
        let time = clock.latestTicks * 10
        let record = withOperator(given, at: time)
        let (isWaiting, mustWrite) = state.withLock { state -> (Bool, Bool) in
            guard state.limiter.admits(record) else { return (false, false) }
            guard
                Self.append(
                    record, at: time, share: record.isAboutObject || record.result == .failure ? 2 : 1, to: &state),
                state.status.failure == nil
            else { return (false, false) }
            let now = Self.now
            if let since = state.status.writingSince, now - since > Self.timeout { return (false, false) }
            if let waiter { state.waiters.append(Waiter(since: now, position: state.position, then: waiter)) }
            let mustWrite = !state.hasWriter && (waiter != nil || state.pending.count >= Self.eagerBytes)
            if mustWrite {
                state.hasWriter = true
                state.status.writingSince = state.status.writingSince ?? now
            }
            return (waiter != nil, mustWrite)
        }
        if !isWaiting { waiter?() }
        guard mustWrite else { return }
        if mayBlock { writeForWaiters() } else { workers.submit { [self] _ in writeForWaiters() } }
    }

    /// Adds a record of the log's own, which no limit of strangers applies to.
    func addOwn(_ record: AuditRecord) {
        let time = clock.latestTicks * 10
        state.withLock { _ = Self.append(record, at: time, share: 1, to: &$0) }
    }

    /// Adds the line that a command has left. False if there is no room for it now.
    func add(_ line: AuditLine) -> Bool {
        state.withLock { state in
            guard state.status.failure == nil, Self.hasRoom(state, share: 1) else { return false }
            let node = ",\"node\":\(JSONValue.string(state.node ?? "").text)}\n"
            let bytes = Array(line.bytes.dropLast(2)) + Array(node.utf8)
            state.pending += bytes
            state.position += bytes.count
            return true
        }
    }

    private static func hasRoom(_ state: State, share: Int) -> Bool {
        state.pending.count < maxPending / share && state.status.backlog < maxBacklog / share
    }

    private static func append(_ record: AuditRecord, at time: UInt64, share: Int, to state: inout State) -> Bool {
        guard hasRoom(state, share: share) else {
            state.status.lost += 1
            state.status.lostAt = now
            return false
        }
        state.serial += 1
        let line = record.line(microseconds: time, serial: state.serial, node: state.node)
        state.pending += line
        state.position += line.count
        if let sender = record.sender, AuditLimiter.isDeed(record) {
            state.budget.charge(line.count, to: sender, isAboutObject: record.isAboutObject, now: now)
        }
        return true
    }

    /// Adds the counts of what the limits have kept out, and of what was lost.
    func addCounts(isNewMinute: Bool) {
        let records = state.withLock { state in
            if isNewMinute {
                state.limiter.minutePassed()
                state.budget.forgetPaidAccounts(now: Self.now)
            }
            guard Self.hasRoom(state, share: 1) else { return [AuditRecord]() }
            var records = state.limiter.takeSummaries()
            if state.status.lost > state.reportedLost {
                var record = AuditRecord(service: "audit", action: "audit:lost", result: .failure)
                record.count = state.status.lost - state.reportedLost
                state.reportedLost = state.status.lost
                records.append(record)
            }
            return records
        }
        records.forEach(addOwn)
    }

    // MARK: Writing. All of this blocks.

    /// One write serves all that have come while the one before ran.
    private func writeForWaiters() {
        func hasMore(_ state: inout State) -> Bool {
            state.hasWriter = !state.waiters.isEmpty
            if state.hasWriter { state.status.writingSince = state.status.writingSince ?? Self.now }
            return state.hasWriter
        }
        repeat { output.withLock { write(to: &$0) } } while state.withLock({ hasMore(&$0) })
    }

    private func write(to output: inout Output) {
        let needsReplacing = output.needsReplacing
        let (bytes, position, syncs) = state.withLock { state in
            state.status.writingSince = state.pending.isEmpty && !needsReplacing ? nil : Self.now
            return (state.pending, state.position, state.syncs)
        }
        guard !bytes.isEmpty || needsReplacing else { return }
        do {
            if needsReplacing {
                output.file = try AuditFile(replacing: folder.file(output.number), with: output.content)
                output.syncedBytes = output.content.count
            }
            let file = try output.file ?? create(output.number)
            output.file = file
            try file.write(bytes, at: output.content.count)
            if syncs { try file.sync() }
        } catch {
            state.withLock { state in
                state.status.failure = "\(error)"
                state.status.writingSince = nil
            }
            return release { _ in true }
        }
        output.content += bytes
        if syncs { output.syncedBytes = output.content.count }
        state.withLock { state in
            state.pending = state.pending.count == bytes.count ? [] : Array(state.pending[bytes.count...])
            state.status.backlog += bytes.count
            state.status.waitingSince = state.status.waitingSince ?? state.status.writingSince
            state.status.writingSince = nil
            state.status.failure = nil
        }
        release { $0.position <= position }
        if output.content.count >= Self.fileBytes { closeFile(of: &output) }
    }

    private func create(_ number: Int) throws -> AuditFile {
        mkdir(folder.path, 0o700)
        return try AuditFile(creating: folder.file(number))
    }

    private func release(where isDone: (Waiter) -> Bool) {
        let done = state.withLock { state in
            let done = Array(state.waiters.prefix(while: isDone))
            state.waiters.removeFirst(done.count)
            return done
        }
        for waiter in done { waiter.then() }
    }

    /// A file stays open until all of it is durable.
    private func closeFile(of output: inout Output) {
        guard let file = output.file, !output.needsReplacing, output.syncedBytes == output.content.count || sync(file)
        else { return }
        output = Output(number: output.number + 1)
    }

    private func sync(_ file: AuditFile) -> Bool {
        state.withLock { $0.status.syncingSince = Self.now }
        defer { state.withLock { $0.status.syncingSince = nil } }
        do { try file.sync() } catch {
            // Until a later write succeeds; this record is the first.
            state.withLock { $0.status.failure = "\(error)" }
            addOwn(AuditRecord(service: "audit", action: "audit:sync", result: .failure))
            return false
        }
        return true
    }

    /// Writes and syncs all that has been added. False if that has failed.
    @discardableResult
    func keep() -> Bool {
        let (isWritten, unsynced, size) = output.withLock { output in
            write(to: &output)
            let size = output.content.count
            return (
                status.failure == nil, output.syncedBytes < size && !output.needsReplacing ? output.file : nil, size
            )
        }
        guard let unsynced else { return isWritten && !output.withLock { $0.needsReplacing } }
        // Other threads go on writing meanwhile.
        guard sync(unsynced) else { return false }
        output.withLock { if $0.file === unsynced { $0.syncedBytes = max($0.syncedBytes, size) } }
        return isWritten
    }

    /// The number of the file that is written now or next. All before it are closed.
    var openFile: Int { output.withLock { $0.number } }

    /// Closes the open file, with all that has been added.
    func closeFile() {
        output.withLock { output in
            write(to: &output)
            closeFile(of: &output)
        }
    }

    /// Counts again what waits for the store, after files have got there.
    func recount() throws {
        try output.withLock { _ in
            let stored = folder.progress.storedFile
            let backlog = try folder.files().filter { $0.number > stored }.reduce(0) { $0 + $1.size }
            state.withLock { state in
                state.status.backlog = backlog
                state.status.waitingSince = backlog > 0 ? Self.now : nil
            }
        }
    }

    package func close() {
        watchdog.withLock { $0.take() }?.stop()
        closeFile()
        if output.withLock({ $0.needsReplacing }) { closeFile() }
    }
}
