package import JSON
import SQL

/// An operation as the engine runs it: steps that are all done, or undone from the last to the first. This is a saga
/// (Garcia-Molina and Salem, 1987).
package struct OperationPlan: Sendable {
    let id: String
    let queue: String
    let input: JSONValue
    let steps: [Step]
    let fail: @Sendable (_ problem: String, Attempt) throws -> Void

    /// Whether a step that waits for this signal would now do something else. It must change nothing: the sweep that
    /// covers lost signals calls it on every node, without the lease.
    package var hasHappened: @Sendable (Signal) throws -> Bool = { _ in true }
    /// Raised when the operation has ended, whether or not it has succeeded.
    package var endSignals: [Signal] = []
    /// What its writes lock, as for `Database.write(locking:)`. Without any, each of them locks the whole service.
    package var locks: [String] = []

    /// - Parameters:
    ///   - id: unique in the service.
    ///   - queue: whose turn it takes.
    ///   - input: what another process makes the same plan of.
    ///   - steps: in order.
    ///   - fail: records the failure once the steps are undone. `problem` is for the client.
    package init(
        id: String, queue: String, input: JSONValue, steps: [Step],
        fail: @escaping @Sendable (_ problem: String, Attempt) throws -> Void
    ) {
        self.id = id
        self.queue = queue
        self.input = input
        self.steps = steps
        self.fail = fail
    }
}

/// One thing to do, and how it is taken back. Both may begin more than once, so they must be safe to repeat.
package struct Step: Sendable {
    /// Blocks. It throws `Wait` if it cannot go on yet.
    package typealias Action = @Sendable (Attempt) throws -> Void

    /// What follows when a step throws. `Fault.cancelled` always undoes the operation.
    package enum OnFailure: Sendable {
        /// Undoes this step, however far it had come, and those before it.
        case undo
        /// For the point of no return itself, which an earlier attempt may have passed. It is retried unless it throws a
        /// fault with the code `Step.notDone`.
        case undoIfNotDone
        /// For cleaning up after the point of no return.
        case skip
        /// For recording the result after the point of no return.
        case retry
    }

    /// Unique in its operation. It is stored, so later releases must know it.
    let name: String
    let act: Action
    let undo: Action
    package var onFailure = OnFailure.undo
    /// Otherwise an undo is retried until it succeeds.
    package var skipsFailedUndo = false
    /// For how long a 503 is waited out. With zero it fails the step, and its undo, at once.
    package var outageLimit = Step.usualOutageLimit

    /// A step has made sure that it has had no effect.
    package static let notDone = FaultCode("step.notDone")
    package static let usualOutageLimit = Duration.seconds(300)

    package init(_ name: String, act: @escaping Action, undo: @escaping Action = { _ in }) {
        self.name = name
        self.act = act
        self.undo = undo
    }
}

extension Fault {
    /// Another request has taken over what an operation was working on.
    package static let cancelled = Fault.conflict("The operation was cancelled.")
}

extension Wait: Interruption {}
extension Lease.Lost: Interruption {}
