internal import Ring
internal import Synchronization

/// What the commit stream works on.
enum Operation: Sendable {
    case write(Write)
    /// Compaction: copy the record to the head, if it still counts.
    case relocate(RecordHeader)
    /// The bytes of this record are damaged; note it, if it is still the newest.
    case quarantine(ObjectKey, RecordLocation)
    /// The bytes of this record are damaged, but the index holds all that it says: write it again.
    case restate(LogReference, RecordLocation)
    /// Drop an eviction of this time, if the object has no record in a segment as old as the eviction's: all before `before` are gone.
    case forget(ObjectKey, timestamp: UInt64, before: UInt32)
    /// The same of a row.
    case forgetRow(RowKey, timestamp: UInt64, before: UInt32)
    /// Does nothing; ends when everything before it has.
    case wake
    /// Write something behind the last batch: `DeviceLog.confirmLastBatch`.
    case confirmBatch
    /// Differences that no record tells are settled by a full comparison with the other replicas.
    case forgetLosses
    /// Extends a table's `RowTally`. It writes no record.
    case countRows(TableKey)

    /// Sends what the index has of it on its way to the processor, before it is decided.
    func prefetch(_ catalog: Catalog) {
        guard case .write(let write) = self else { return }
        switch write {
        case .put(let key, _, _, _, _): catalog.index.expect(key)
        case .row(let table, let row, _): row.name.withUnsafeBytes { catalog.index.expect(table, $0) }
        case .listed(let both):
            Operation.write(both.write).prefetch(catalog)
            both.row.name.withUnsafeBytes { catalog.index.expect(both.table, $0) }
        default: return
        }
    }
}

/// An operation and who waits for it.
struct QueuedOperation: Sendable {
    var operation: Operation
    var completion: (any WriteCompletion)?
    /// Bytes that it holds.
    var size: Int
    /// A staged body that comes with it.
    var blob: StagedBlob?
    /// Whether it may wait for others to be written with.
    var isPatient = false
    var reserveAccess = ReserveAccess.none

    var isRow: Bool { if case .write(.row) = operation { true } else { false } }

    /// Whether a sick device refuses it. The end of a reservation is sent only once, and so has to wait for the disk.
    var isRefusable: Bool {
        switch operation {
        case .write(.release), .write(.giveUp), .write(.forgetGivenUp): false
        case .write: true
        default: false
        }
    }
}

/// Operations waiting for the commit stream.
final class WriteQueue: Sendable {
    private struct State {
        var operations: [QueuedOperation] = []
        var bytes = 0
        /// Of `operations`, those that are not patient.
        var urgent = 0
        /// When the first urgent write arrived, among `operations` and among those last taken.
        var urgentSince: UInt64?
        var takenSince: UInt64?
        var isClosed = false
        var isIdle = false
        var refusesWrites = false
        /// What the commit stream has taken and not answered yet, until `refuseWrites` answers its rows.
        var taken: ArraySlice<QueuedOperation> = []
        var areRowsAnswered = false
        /// A write passes these two before it is queued.
        var held = HeldWrites()
        var admission = WriteAdmission()

        mutating func add(_ queued: QueuedOperation) {
            if admission.isLimiting, admission.hold(queued, now: Monotonic.nanoseconds()) { return }
            enqueue(queued)
        }

        mutating func admitDue() {
            guard admission.count > 0 else { return }
            let now = Monotonic.nanoseconds()
            while let queued = admission.takeDue(now: now) { enqueue(queued) }
        }

        /// Queues everything that waits for something else.
        mutating func stopHolding() {
            admission.end()
            admitDue()
            releaseAll()
        }

        private mutating func enqueue(_ queued: QueuedOperation) {
            bytes += queued.size
            if !queued.isPatient {
                urgent += 1
                if urgentSince == nil, case .write = queued.operation { urgentSince = Monotonic.nanoseconds() }
            }
            operations.append(queued)
        }

        mutating func releaseAll(of table: TableKey? = nil) {
            for queued in held.releaseAll(of: table) { add(queued) }
        }
    }

    private let maximumWrites: Int
    private let maximumBytes: Int
    private let state = Mutex(State())
    private let signal = Signal()

    init(maximumWrites: Int, maximumBytes: Int) {
        self.maximumWrites = maximumWrites
        self.maximumBytes = maximumBytes
    }

    /// Without the held writes.
    var count: Int { state.withLock { $0.operations.count } }
    /// Whether a client waits for one of them.
    var hasUrgent: Bool { state.withLock { $0.urgent > 0 } }
    var holdsWrites: Bool { state.withLock { !$0.held.isEmpty } }

    /// Nil when it was taken, otherwise why not. Internal operations have no limit: their callers pace themselves.
    ///
    /// - Parameter isCold: it is held until `release` is called for its lane.
    func append(_ operation: consuming QueuedOperation, limited: Bool = true, isCold: Bool = false) -> DeviceLogError? {
        let queued = operation
        let (error, wake): (DeviceLogError?, Bool) = state.withLock { state in
            if state.isClosed { return (.closed, false) }
            if limited, state.refusesWrites, queued.isRefusable { return (.unresponsive, false) }
            let count = state.operations.count + state.held.count + state.admission.count
            let bytes = state.bytes + state.held.bytes + state.admission.bytes
            // A single large write must get through when nothing else waits.
            if limited, count > 0, count >= maximumWrites || bytes + queued.size > maximumBytes { return (.busy, false) }
            if isCold || !state.held.isEmpty {
                if state.held.hold(queued, isCold: isCold) { return (nil, false) }
                if case .write(let write) = queued.operation, let table = write.followedTable {
                    state.releaseAll(of: table)
                }
            }
            state.add(queued)
            defer { state.isIdle = false }
            return (nil, state.isIdle)
        }
        if wake { signal.raise() }
        return error
    }

    /// Queues the held writes of a lane, or of all with `nil`. Returns whether there were any.
    @discardableResult
    func release(_ lane: UInt64?) -> Bool {
        let (isAny, wake): (Bool, Bool) = state.withLock { state in
            let released = if let lane { state.held.release(lane) } else { state.held.releaseAll() }
            guard !released.isEmpty else { return (false, false) }
            for queued in released { state.add(queued) }
            defer { state.isIdle = false }
            return (true, state.isIdle)
        }
        if wake { signal.raise() }
        return isAny
    }

    /// Adds operations of the log's own, which hold no bytes, in one step. Returns false if the queue is closed.
    func append(internal operations: [QueuedOperation]) -> Bool {
        let (isOpen, wake): (Bool, Bool) = state.withLock { state in
            if state.isClosed { return (false, false) }
            state.urgent += operations.count { !$0.isPatient }
            state.operations += operations
            defer { state.isIdle = false }
            return (true, state.isIdle)
        }
        if wake { signal.raise() }
        return isOpen
    }

    /// All that waits, in order; leaves the emptied `spare` array in its place.
    func take(into spare: inout [QueuedOperation]) {
        state.withLock { state in
            state.admitDue()
            swap(&state.operations, &spare)
            (state.taken, state.areRowsAnswered) = (spare.isEmpty ? [] : spare[...], false)
            state.bytes = 0
            state.urgent = 0
            state.takenSince = state.urgentSince.take()
        }
    }

    /// When the first write that a client waits for arrived, of those last taken. It is returned only once.
    func takeArrival() -> UInt64? { state.withLock { $0.takenSince.take() } }

    /// The stream is about to answer what it has taken, up to `end`. Returns whether its rows have been answered.
    func finish(upTo end: Int) -> Bool {
        state.withLock { state in
            state.taken = end < state.taken.endIndex ? state.taken[end...] : []
            return state.areRowsAnswered
        }
    }

    /// Refuses writes from now on, or takes them again. Returns who has to be told that a write has failed.
    ///
    /// Queued writes are dropped. Of those on their way to the disk, only rows are given up: writes on other devices
    /// wait for them, while an object's outcome decides what becomes of its blob and its row.
    func refuseWrites(_ refuses: Bool) -> [any WriteCompletion] {
        // Held writes that cannot be refused are queued here.
        defer { signal.raise() }
        let dropped: [QueuedOperation] = state.withLock { state in
            state.refusesWrites = refuses
            guard refuses else { return [] }
            state.stopHolding()
            let dropped = state.operations.filter(\.isRefusable) + (state.areRowsAnswered ? [] : state.taken.filter(\.isRow))
            state.operations.removeAll(where: \.isRefusable)
            (state.bytes, state.urgent) = (0, state.operations.count { !$0.isPatient })
            state.urgentSince = nil
            state.areRowsAnswered = true
            return dropped
        }
        return dropped.compactMap(\.completion)
    }

    /// Limits writes to the space that compaction frees, and adds `garbage` bytes to that. `nil` ends the limit.
    func admitWrites(garbage: Int?) {
        let wake = state.withLock { state in
            guard !state.isClosed, garbage != nil || state.admission.isLimiting else { return false }
            if let garbage {
                state.admission.grant(garbage: garbage, now: Monotonic.nanoseconds())
            } else {
                state.admission.end()
            }
            state.admitDue()
            return !state.operations.isEmpty
        }
        if wake { signal.raise() }
    }

    /// While all that waits is patient, gives others the time to come.
    func waitForCompany(milliseconds: Int) {
        let end = Monotonic.nanoseconds() + UInt64(milliseconds) * 1_000_000
        var now = Monotonic.nanoseconds()
        while now < end {
            let isAlone = state.withLock { state in
                // Whoever comes raises the signal.
                state.isIdle = !state.operations.isEmpty && state.urgent == 0 && !state.isClosed
                return state.isIdle
            }
            guard isAlone else { return }
            signal.wait(milliseconds: Int((end - now) / 1_000_000) + 1)
            now = Monotonic.nanoseconds()
        }
    }

    /// Blocks until something waits; false once the queue is closed and empty.
    func wait() -> Bool {
        while true {
            let (ready, closed, deadline) = state.withLock { state in
                state.admitDue()
                state.isIdle = state.operations.isEmpty
                return (!state.operations.isEmpty, state.isClosed, state.admission.deadline)
            }
            if ready { return true }
            if closed { return false }
            if let deadline {
                signal.wait(milliseconds: Int((deadline - min(deadline, Monotonic.nanoseconds())) / 1_000_000) + 1)
            } else {
                signal.wait()
            }
        }
    }

    func close() {
        state.withLock { state in
            state.isClosed = true
            state.stopHolding()
        }
        signal.raise()
    }
}
