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
    private let wereLastCopies: Atomic<Bool>
    private let directory: DeviceDirectory

    /// Exists while a loss is unaccepted, which may outlast the single replica.
    private static func marker(in directory: DeviceDirectory) -> String { "\(directory.path)/lost-records" }

    init(_ catalog: Catalog, in directory: DeviceDirectory) {
        self.directory = directory
        wereLastCopies = Atomic((try? directory.fileSystem.readFile(Self.marker(in: directory), limit: 64)) != nil)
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

    /// Reports a loss until it is accepted. Blocks.
    package func noteLossOfLastCopies() {
        wereLastCopies.store(true, ordering: .relaxed)
        // A full disk must still serve. Its log has the damage too, so the next start tries again.
        try? directory.replace(Self.marker(in: directory), with: Array("1\n".utf8))
    }

    /// Notes which of the rings keep a single replica. Blocks.
    package func place(someRingsAreSingle: Bool, allRingsAreSingle: Bool) {
        guard mayLackObjects, someRingsAreSingle else { return }
        if !wereLastCopies.load(ordering: .relaxed) { noteLossOfLastCopies() }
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
        do { try directory.fileSystem.removeIfThere(Self.marker(in: directory)) } catch { throw DeviceLogError(error) }
        wereLastCopies.store(false, ordering: .relaxed)
    }

    private func forget(on log: DeviceLog) -> Bool {
        if case .stored = log.perform(.forgetLosses) { true } else { false }
    }
}
