package import JSON
package import SQL

/// Long work as named steps that are all done, or undone from the last to the first: a saga (Garcia-Molina and Salem, 1987).
///
/// `Workflows` writes it down before it acts, and goes on with it after a crash. So a step may begin more than once, and has to be safe to repeat.
package struct Workflow: Sendable {
    /// Does a step, or undoes it. Blocks.
    package typealias Action = @Sendable (Attempt) throws -> Void

    /// One thing to do, and how it is taken back.
    package struct Step: Sendable {
        let name: String
        let act: Action
        let undo: Action

        /// - Parameters:
        ///   - name: once in a workflow. It is stored: later programs have to know it.
        ///   - act: what it throws fails the workflow, except for `Fault.ending` and a database that is away.
        ///   - undo: also of the step that has failed, however far that had come. It is tried until it succeeds, or
        ///     until the process has died under it `Workflows.mostAttempts` times in a row.
        package init(_ name: String, act: @escaping Action, undo: @escaping Action = { _ in }) {
            self.name = name
            self.act = act
            self.undo = undo
        }
    }

    /// What an action has while it runs.
    package struct Attempt {
        /// To be asked often; when it says no, throw `Fault.ending`.
        package let goesOn: () -> Bool
        let commit: ((SQLConnection) throws -> Void) throws -> Void

        /// Changes rows in the transaction that notes the end of the action: that happens once, however often it has begun.
        package func complete(_ change: (SQLConnection) throws -> Void) throws { try commit(change) }
    }

    let id: String
    let project: String
    let input: JSONValue
    let steps: [Step]
    let fail: @Sendable (_ problem: String, Attempt) throws -> Void

    /// - Parameters:
    ///   - project: whose turn it takes.
    ///   - input: all that another process needs to make the same workflow. It is stored as it is: no tokens.
    ///   - fail: takes back what was written with the workflow itself, when its steps are undone. `problem` is for the client.
    package init(
        id: String, project: String, input: JSONValue, steps: [Step],
        fail: @escaping @Sendable (_ problem: String, Attempt) throws -> Void
    ) {
        self.id = id
        self.project = project
        self.input = input
        self.steps = steps
        self.fail = fail
    }

    /// Whether an error only puts a step off, and does not fail it.
    package static func isInterruption(_ error: any Error) -> Bool {
        if let failure = error as? SQLFailure { return failure.kind == .unreachable || failure.kind == .busy }
        return error as? Fault == .ending || error is Wait || error is Lease.Lost
    }
}
