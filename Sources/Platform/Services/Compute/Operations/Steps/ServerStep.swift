import PlatformKit

/// A step that starts from the server's row, and ends with a change to it.
struct ServerStep: Sendable {
    /// Safe to repeat, and gives a host at most one command. It returns what to record.
    typealias Work = @Sendable (Server) throws -> Commit?
    typealias Commit = (inout Server, Change) throws -> Void

    let name: String
    var act: Work
    var undo: Work
    var onFailure = Step.OnFailure.undo
    /// The undo is retried until it succeeds, because going on without it would lose data.
    var needsUndo = false
    /// What to record instead, if `act` fails after the point of no return.
    var recover: (@Sendable (Fault) -> Commit)?

    init(_ name: String, _ act: @escaping Work, undo: @escaping Work = { _ in nil }) {
        self.name = name
        self.act = act
        self.undo = undo
    }

    /// A step that only changes rows.
    init(_ name: String, recording commit: @escaping @Sendable (inout Server, Change) throws -> Void) {
        self.init(name, { _ in commit })
    }

    /// For cleaning up after the point of no return: a failure is only logged.
    var optional: ServerStep { failing(.skip) }

    func failing(_ onFailure: Step.OnFailure) -> ServerStep {
        var step = self
        step.onFailure = onFailure
        return step
    }

    func undoing(with undo: @escaping Work) -> ServerStep {
        var step = self
        step.undo = undo
        return step
    }

    /// Records more when the step ends.
    func then(_ more: @escaping @Sendable (inout Server, Change) throws -> Void) -> ServerStep {
        var step = self
        step.act = { [act] server in
            let commit = try act(server)
            return { server, change in
                try commit?(&server, change)
                try more(&server, change)
            }
        }
        return step
    }
}
