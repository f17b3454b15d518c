/// Why a pass that an operator has requested will not come to an end.
package enum PassRefusal: Error, Equatable, CustomStringConvertible {
    case paused
    case stopped
    /// The worker has no passes that could be started, like a compactor.
    case notOnRequest

    package var description: String {
        switch self {
        case .paused: "the worker is paused; resume it first"
        case .stopped: "the worker is shutting down"
        case .notOnRequest: "the worker runs only when it is needed, and cannot be started"
        }
    }
}

/// How far a requested pass has come.
package enum PassOutcome: Equatable, Sendable {
    case pending
    case succeeded
    case failed(reason: String)
}

/// Numbers a worker's passes from 1, so that an operator can wait for one that begins after their request.
struct PassLedger: Sendable {
    private var begun = 0
    private var ended = 0
    private var requested = 0
    /// The first problem of the current pass.
    private var problem: String?
    private var lastFailure: (pass: Int, reason: String)?

    /// Whether a requested pass has yet to begin.
    var isDue: Bool { requested > begun }

    /// Whether a requested pass has yet to end.
    var isAwaited: Bool { requested > ended }

    /// Returns the number of the next pass.
    mutating func request() -> Int {
        requested = begun + 1
        return requested
    }

    mutating func begin() {
        begun += 1
        problem = nil
    }

    mutating func note(problem: String) { self.problem = self.problem ?? problem }

    mutating func end() {
        ended = begun
        if let problem { lastFailure = (ended, problem) }
    }

    /// A later success does not hide a failure, however seldom the operator asks.
    func outcome(of pass: Int) -> PassOutcome {
        if let lastFailure, lastFailure.pass >= pass { return .failed(reason: lastFailure.reason) }
        return ended >= pass ? .succeeded : .pending
    }
}
