import JSON
import PlatformKit
import SQL

enum Action: String, FieldChoice {
    case initial = "INIT", create = "CREATE", update = "UPDATE", delete = "DELETE", rollback = "ROLLBACK"
    case suspend = "SUSPEND", resume = "RESUME", check = "CHECK", signal = "SIGNAL"
}

enum Status: String, FieldChoice {
    case inProgress = "IN_PROGRESS", complete = "COMPLETE", failed = "FAILED"
}

let microsecondsPerSecond = 1_000_000

extension Int {
    /// A time in a row, which counts microseconds since 1970.
    var moment: Moment { Moment(Int64(self)) }
}

/// A root stack, or one that a resource of another stack owns.
struct Stack: Record {
    static let table = "stack"

    /// A request to end the current operation early.
    enum Cancellation: String, StoredValue { case stop, rollBack }

    /// The last phase of an update, which does what cannot be undone: above all, deleting the old resources.
    enum Cleanup: String, StoredValue {
        /// A nested stack keeps them until its parent cleans up, so that a rollback can return to them.
        case deferred
        /// The update has succeeded, and can no longer be rolled back.
        case started
    }

    let id, name, projectID, rootID: String
    var parentID, parentResource: String?
    var depth = 0
    var owner: String
    /// The service as the stack's owner reaches it, for the URLs that receive signals.
    var baseURL: String
    var action = Action.initial
    var status = Status.complete
    var reason = ""
    var description = ""
    /// Each between commas.
    var tags = ""
    var timeoutMinutes: Int?
    var rollsBack = false
    /// Of a root stack: the rights with which it and its nested stacks act.
    var trustID: String?
    /// Counts the operations. A newer one supersedes the one that is running.
    var generation = 0
    /// The parent's operation that started the latest one here.
    var parentGeneration = 0
    var cancellation: Cancellation?
    var cleanup: Cleanup?
    /// Microseconds since 1970.
    var startedAt, createdAt: Int
    var updatedAt, deletedAt: Int?

    var state: String { "\(action.rawValue)_\(status.rawValue)" }

    var tagList: [String] { tags.pieces(separatedBy: ",").filter { !$0.isEmpty } }

    var pseudoParameters: [JSONMember] {
        [("OS::stack_id", id), ("OS::stack_name", name), ("OS::project_id", projectID)].map {
            JSONMember($0.0, .string($0.1))
        }
    }

    /// Its present state as Heat announces it.
    var notification: Event {
        let step = status == .inProgress ? "start" : status == .complete ? "end" : "error"
        let payload = StackNotification(self).json(Coding(.response, dialect: .heat))
        return Event("orchestration.stack.\(action.rawValue.lowercased()).\(step)", payload, isError: status == .failed)
    }

    /// Takes over what a request sets besides the definition.
    mutating func adoptOptions(of other: Stack) {
        tags = other.tags
        timeoutMinutes = other.timeoutMinutes
        rollsBack = other.rollsBack
    }

    /// A moment in its present operation.
    func checkpoint(at step: String, hasActed: Bool) -> Checkpoint {
        Checkpoint(
            operation: id, kind: "stack \(action.rawValue)", step: step, isUndoing: action == .rollback,
            hasActed: hasActed)
    }

    func url(base: String) -> String { "\(base)/v1/\(projectID)/stacks/\(RequestTarget.encoded(name))/\(id)" }

    /// A stack that one of this stack's resources will own. It is not stored yet.
    func child(id: String, name: String, resource: String, at now: Int) -> Stack {
        var child = Stack(
            id: id, name: name, projectID: projectID, rootID: rootID, owner: owner, baseURL: baseURL, startedAt: now,
            createdAt: now)
        (child.parentID, child.parentResource, child.depth, child.timeoutMinutes) = (
            self.id, resource, depth + 1, timeoutMinutes
        )
        return child
    }

    /// The stacks nested in this one, down to a depth.
    func descendants(levels: Int = Limits.nestingDepth, in rows: SQLConnection) throws -> [Stack] {
        var (all, level): ([Stack], [Stack]) = ([], [self])
        for _ in 0..<min(levels, Limits.nestingDepth) {
            level = try level.flatMap { try Stack.all(where: "parent_id = ?", [.text($0.id)], in: rows) }
            all += level
        }
        return all
    }
}

/// What the resources of one stack share.
struct StackContext: Sendable {
    let stack: Stack
    /// The names of the resources that lead here from the root stack.
    let path: [String]
    let secrets: Secrets
    let library: Library
    let session: Session

    var store: Store { session.store }

    func isRollingBack() throws -> Bool {
        let root = try store.database.read { try Stack.find(stack.rootID, in: $0) }
        return root?.action == .rollback && root?.status == .inProgress
    }

    /// Completes the definition of the stack that a resource owns, and binds its parameters.
    func nestedScope(_ given: Definition, for resource: Desired, stack: Stack? = nil, allowingMissing: Bool = false)
        throws -> Scope
    {
        guard path.count < Limits.nestingDepth else {
            throw Fault(
                400, "Stacks are nested at most \(Limits.nestingDepth) levels deep.", type: "RequestLimitExceeded")
        }
        var definition = given
        (definition.ancestors, definition.hidden) = (
            JSONValue(strings: path + [resource.name]), JSONValue(strings: secrets.values)
        )
        definition.facade = [
            "metadata": resource.metadata == .null ? [:] : resource.metadata, "update_policy": resource.updatePolicy,
            "deletion_policy": .string(resource.deletionPolicy.rawValue),
        ]
        try session.spend(definition.template.size())
        try definition.bind(library, allowingMissing: allowingMissing, session: stack == nil ? nil : session)
        let child =
            stack
            ?? self.stack.child(
                id: "None", name: "\(self.stack.name)-\(resource.name)", resource: resource.name, at: store.now)
        return try Scope(child, definition, library: library, session: session)
    }
}
