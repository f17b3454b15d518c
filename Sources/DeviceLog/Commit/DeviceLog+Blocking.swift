internal import Synchronization

/// Writes for callers that may block.
extension DeviceLog {
    /// Submits and waits. For cold paths and tests, never on an event loop; with the manual driver it commits.
    package func perform(_ write: consuming Write) -> WriteOutcome {
        let outcomes = Outcomes(count: 1)
        let write = write
        let keys = IndexKeys(write)
        submit(write, completion: Outcomes.Slot(outcomes, index: 0))
        // The caller may occupy the very thread that would do this.
        if let keys, queue.holdsWrites { lookUp(keys) }
        return wait(for: outcomes)[0]
    }

    func perform(_ operation: Operation) -> WriteOutcome {
        perform([operation])[0]
    }

    /// Submits all of them at once, so that they share a sync, and waits for all.
    func perform(_ operations: [Operation]) -> [WriteOutcome] {
        guard !operations.isEmpty else { return [] }
        let outcomes = Outcomes(count: operations.count)
        let queued = operations.enumerated().map { index, operation in
            let isCopy = if case .relocate = operation { true } else { false }
            let slot = Outcomes.Slot(outcomes, index: index)
            return QueuedOperation(operation: operation, completion: slot, size: 0, isPatient: isCopy)
        }
        return queue.append(internal: queued) ? wait(for: outcomes) : operations.map { _ in .failed(.closed) }
    }

    private func wait(for outcomes: Outcomes) -> [WriteOutcome] {
        if case .manual = configuration.driver {
            while outcomes.all == nil, commitOnce() {}
        }
        while true {
            if let all = outcomes.all { return all }
            outcomes.signal.wait()
        }
    }
}

/// Collects the outcomes that one thread waits for. They share a sink, because a commit's cost grows with its sinks.
private final class Outcomes: CompletionSink {
    final class Slot: WriteCompletion {
        private let outcomes: Outcomes
        private let index: Int

        init(_ outcomes: Outcomes, index: Int) {
            self.outcomes = outcomes
            self.index = index
        }

        var sink: any CompletionSink { outcomes }

        func completed(_ outcome: WriteOutcome) { outcomes.values.withLock { $0[index] = outcome } }
    }

    let signal = Signal()
    private let values: Mutex<[WriteOutcome?]>

    init(count: Int) { values = Mutex(Array(repeating: nil, count: count)) }

    /// `nil` while one is missing.
    var all: [WriteOutcome]? {
        values.withLock { values in
            let known = values.compactMap { $0 }
            return known.count == values.count ? known : nil
        }
    }

    func deliver(_ finished: [FinishedWrite]) {
        for write in finished { write.completion.completed(write.outcome) }
        signal.raise()
    }
}
