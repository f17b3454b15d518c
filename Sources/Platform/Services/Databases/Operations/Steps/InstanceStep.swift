import PlatformKit
import SQL

/// A step that looks at what is there before it acts, and throws `Wait` until it is done.
struct InstanceStep: Sendable {
    typealias Work = @Sendable (InstanceWork) throws -> Void
    typealias Commit = @Sendable (InstanceWork, SQLConnection) throws -> Void

    static let usualSeconds = 900

    let name: String
    /// For how long it waits. `nil` is for copies, whose time depends on the data: the block storage service ends those
    /// that make no progress.
    var seconds: Int?
    let act: Work
    let undo: Work
    /// Changes rows in the transaction that ends the step.
    private(set) var commit: Commit = { _, _ in }
    private(set) var onFailure = Step.OnFailure.undo
    /// For what only the operation knows of, so that a deletion of the instance would leave it behind.
    var isAlwaysUndone = false
    private(set) var needsUpgrade = false

    init(_ name: String, seconds: Int? = usualSeconds, _ act: @escaping Work, undo: @escaping Work = { _ in }) {
        self.name = name
        self.seconds = seconds
        self.act = act
        self.undo = undo
    }

    /// The operation goes on after a failure.
    var optional: InstanceStep {
        var step = self
        step.onFailure = .skip
        return step
    }

    /// For what has to be done after the point of no return.
    var retried: InstanceStep {
        var step = self
        step.onFailure = .retry
        return step
    }

    /// Left out of an operation that begins before `ringfort upgrade finish`, because release 1.0 could not resume it.
    var afterUpgrade: InstanceStep {
        var step = self
        step.needsUpgrade = true
        return step
    }

    func then(_ commit: @escaping Commit) -> InstanceStep {
        var step = self
        step.commit = commit
        return step
    }
}

/// The steps that several operations share.
extension InstanceStep {
    /// The last step of every operation.
    static func finish(_ commit: @escaping Commit = { _, _ in }) -> InstanceStep {
        InstanceStep("finish", { _ in }).retried.then { work, rows in
            try commit(work, rows)
            try work.header.release(problem: nil, at: work.context.now, rows)
        }
    }

    static let startEngine = InstanceStep("start", { try $0.awaitEngine($0.instance()) })

    static let stopEngine = InstanceStep(
        "stop", seconds: 300, { try $0.stop() }, undo: { try $0.awaitEngine($0.instance()) })

    /// Before the guest is shut down anyway. Nothing that was committed depends on it.
    static var stopIfPossible: InstanceStep {
        var step = stopEngine.optional
        step.seconds = 60
        return step
    }

    /// Takes the operation's snapshot of the instance that `source` returns, if any.
    static func snapshot(seconds: Int, of source: @escaping @Sendable (InstanceWork) throws -> Instance?) -> Self {
        var step = InstanceStep("snapshot", seconds: seconds) { work in
            if let instance = try source(work) { try work.takeSnapshot(of: instance) }
        } undo: { work in
            try work.deleteSnapshot()
        }
        step.isAlwaysUndone = true
        return step
    }

    static let deleteSnapshot = InstanceStep("delete snapshot", { try $0.deleteSnapshot() })
}
