internal import Synchronization

/// What a device does about damaged records whose names are unknown (decision 99).
///
/// It trusts neither what it has nor what it lacks until it has compared with the other replicas. Without any, it is
/// the truth and serves at once, and the loss is reported until an operator accepts it.
package final class LostRecords: Sendable {
    package enum Condition: Sendable {
        case none
        /// The other replicas will bring them back.
        case repairing
        /// They may have been last copies.
        case unaccepted
    }

    private let objectsInDoubt: Atomic<Bool>
    private let rowsInDoubt: Atomic<Bool>
    private let wereLastCopies = Atomic(false)

    init(_ catalog: Catalog) {
        let hasLosses = catalog.memory.withLock { $0.counters.unidentifiedLosses } != 0
        objectsInDoubt = Atomic(hasLosses)
        rowsInDoubt = Atomic(hasLosses)
    }

    package var mayLackObjects: Bool { objectsInDoubt.load(ordering: .relaxed) }
    package var mayLackRows: Bool { rowsInDoubt.load(ordering: .relaxed) }

    package var condition: Condition {
        if mayLackObjects { return .repairing }
        return wereLastCopies.load(ordering: .relaxed) ? .unaccepted : .none
    }

    /// Notes which of the rings keep a single replica.
    package func place(someRingsAreSingle: Bool, allRingsAreSingle: Bool) {
        guard mayLackObjects, someRingsAreSingle else { return }
        wereLastCopies.store(true, ordering: .relaxed)
        guard allRingsAreSingle else { return }
        rowsInDoubt.store(false, ordering: .relaxed)
        objectsInDoubt.store(false, ordering: .relaxed)
    }

    /// Notes that all tables have been compared with their other replicas.
    package func noteTablesCompared() { rowsInDoubt.store(false, ordering: .relaxed) }

    /// Notes that all objects have been compared too. Blocks, and does nothing before `noteTablesCompared`.
    package func noteObjectsCompared(on log: DeviceLog) {
        guard mayLackObjects, !mayLackRows else { return }
        guard wereLastCopies.load(ordering: .relaxed) || forget(on: log) else { return }
        objectsInDoubt.store(false, ordering: .relaxed)
    }

    /// Stops reporting a loss that no replica can repair. Blocks.
    package func accept(on log: DeviceLog) throws(DeviceLogError) {
        guard condition == .unaccepted else { return }
        guard forget(on: log) else { throw .refused(reason: "the device cannot be written") }
        try log.flushIndex()
        wereLastCopies.store(false, ordering: .relaxed)
    }

    private func forget(on log: DeviceLog) -> Bool {
        if case .stored = log.perform(.forgetLosses) { true } else { false }
    }
}
