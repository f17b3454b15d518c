import PlatformKit
import SQL

/// The requests that start an operation. All but the actions give the stack a trust from their caller.
struct StackChanges {
    let engine: Engine

    private var store: Store { engine.store }

    var actions: [RouteAction] {
        [
            action("suspend") { try begin(.suspend, on: &$0, $1) },
            action("resume") { try begin(.resume, on: &$0, $1) },
            action("check") { try begin(.check, on: &$0, $1) },
            action("cancel_update") { try cancel(.rollBack, on: &$0, $1) },
            action("cancel_without_rollback") { try cancel(.stop, on: &$0, $1) },
        ]
    }

    func create(_ call: Call, _ request: CreateStackRequest) throws -> FullResponse<NewStackView> {
        let proposed = try ProposedStack(request.fields, for: .creation(name: request.stackName), call, engine)
        let plan = try Validation(proposed.scope, looksUp: true).plan
        try change(proposed.stack, call) { stack, rows in
            try rows.lock("project \(stack.projectID)")
            try Self.checkRoom(for: stack, in: rows)
            try store.begin(.create, on: &stack, with: proposed.scope, plan: plan, in: rows)
        }
        let url = proposed.stack.url(for: call)
        let view = NewStackView(id: proposed.stack.id, links: [LinkView("self", url)])
        return FullResponse(view, headers: [("Location", url)])
    }

    static func checkRoom(for stack: Stack, in rows: SQLConnection) throws {
        let (live, project) = (
            "project_id = ? AND parent_id IS NULL AND deleted_at IS NULL", SQLValue.text(stack.projectID)
        )
        guard try Stack.count(where: live + " AND name = ?", [project, .text(stack.name)], in: rows) == 0 else {
            throw Fault(409, "The Stack (\(stack.name)) already exists.", type: "StackExists")
        }
        guard try Stack.count(where: live, [project], in: rows) < Limits.stacksPerProject else {
            throw Fault(400, "A project has at most \(Limits.stacksPerProject) stacks.", type: "RequestLimitExceeded")
        }
    }

    func update(_ call: Call, _ request: Deferred<StackRequest?>, isPatch: Bool) throws -> NoContent {
        let old = try changeable(call)
        let fields = try request.decode()?.fields ?? StackFields()
        let proposed = try ProposedStack(fields, for: .update(old, isPatch: isPatch), call, engine)
        let plan = try Validation(proposed.scope, looksUp: false).plan
        try UpdateCheck.run(proposed.scope, plan, in: engine.session(for: call))
        try change(old, call) { stack, rows in
            guard stack.generation == old.generation else { throw Self.busy(stack) }
            guard ![.suspend, .delete].contains(stack.action) else {
                throw Fault.unsupported("Updating a stack in the state \(stack.state)")
            }
            stack.adoptOptions(of: proposed.stack)
            try store.begin(.update, on: &stack, with: proposed.scope, plan: plan, in: rows)
        }
        return .done
    }

    func delete(_ call: Call) throws -> NoContent {
        try change(changeable(call, isDeletion: true), call) { stack, rows in
            try store.begin(.delete, on: &stack, in: rows)
        }
        return .done
    }

    private func action(_ name: String, _ start: @escaping @Sendable (inout Stack, SQLConnection) throws -> Void)
        -> RouteAction
    {
        RouteAction(name, nil, 200) { (call: Call, _: Ignored) -> NoContent in
            // The caller has not seen the template, so it must not get their rights.
            try change(changeable(call), call, renewsTrust: false, start)
            return .done
        }
    }

    private func cancel(_ cancellation: Stack.Cancellation, on stack: inout Stack, _ rows: SQLConnection) throws {
        let cancellable: [Action] = cancellation == .stop ? [.create, .update, .rollback] : [.create, .update]
        guard stack.status == .inProgress, cancellable.contains(stack.action) else {
            throw Fault.unsupported("Cancelling a stack in the state \(stack.state)")
        }
        guard stack.cleanup == nil || cancellation == .stop else {
            throw Fault.unsupported("Rolling back an update that is deleting the old resources")
        }
        stack.cancellation = cancellation
        try stack.update(in: rows)
    }

    private func begin(_ action: Action, on stack: inout Stack, _ rows: SQLConnection) throws {
        // A scaling group may be at work by itself.
        let running = try Stack.all(
            where: "root_id = ? AND status = 'IN_PROGRESS' LIMIT 1", [.text(stack.id)], in: rows)
        if let busy = running.first { throw Self.busy(busy) }
        // A suspended stack can only be resumed, or suspended again.
        let isSuspended = stack.action == .suspend || stack.action == .resume && stack.status == .failed
        guard stack.action != .delete, action == .suspend || (action == .resume) == isSuspended else {
            throw Fault.unsupported("\(action.rawValue) of a stack in the state \(stack.state)")
        }
        try store.begin(action, on: &stack, in: rows)
    }

    static func busy(_ stack: Stack) -> Fault {
        Fault(
            409, "Stack \(stack.name) already has an action (\(stack.action.rawValue)) in progress.",
            type: "ActionInProgress")
    }

    /// A stack's resources are made in its caller's project, so an administrator of another may only delete it.
    func changeable(_ call: Call, isDeletion: Bool = false) throws -> Stack {
        let stack = try engine.stack(of: call)
        guard stack.parentID == nil else {
            throw Fault.unsupported("Changing a nested stack other than through its root stack")
        }
        guard isDeletion || stack.projectID == call["project"] else {
            throw Fault(403, "Only the stack's own project can change it.")
        }
        return stack
    }

    /// Runs `start` on the stack's latest record, with the caller's trust in place of the old one.
    private func change(
        _ known: Stack, _ call: Call, renewsTrust: Bool = true, _ start: (inout Stack, SQLConnection) throws -> Void
    ) throws {
        let keepsTrust =
            known.projectID != call["project"] && (try? Session(engine, .stack(rootID: known.id)).caller()) != nil
        let trusts = Trusts(engine: engine)
        let trust = try keepsTrust || !renewsTrust ? nil : trusts.make(for: call)
        do {
            let replaced = try store.write(to: known) { rows -> String? in
                var stack = try Stack.find(known.id, in: rows) ?? known
                guard stack.deletedAt == nil else { throw Fault.notFound("Stack", stack.name) }
                let old = stack.trustID
                if let trust { try trusts.install(trust, in: &stack, rows) }
                try start(&stack, rows)
                return trust == nil ? nil : old
            }
            engine.wake(known.id)
            // The sweeper repeats a release that fails.
            if let replaced { try? trusts.release(replaced) }
        } catch let fault as Fault {
            if let trust { try? trusts.release(trust) }
            throw fault
        }
    }
}
