import JSON
import PlatformKit
import SQL

/// The requests that start an operation. All but the actions give the stack a trust from their caller.
struct StackChanges {
    let engine: Engine

    private var store: Store { engine.store }

    func create(_ call: Call) throws -> Reply {
        let request = try StackRequest(call, engine.session(for: call))
        let plan = try Validation(request.scope, looksUp: true).plan
        try change(request.stack, call) { stack, rows in
            try rows.lock("project \(stack.projectID)")
            try Self.checkRoom(for: stack, in: rows)
            try store.begin(.create, on: &stack, with: request.scope, plan: plan, in: rows)
        }
        let url = request.stack.url(for: call)
        return Reply(
            201, ["stack": ["id": .string(request.stack.id), "links": .links([("self", url)])]],
            headers: [("Location", url)])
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

    func update(_ call: Call, isPatch: Bool) throws -> Reply {
        let old = try changeable(call)
        let request = try StackRequest(call, engine.session(for: call), updating: old, isPatch: isPatch)
        let plan = try Validation(request.scope, looksUp: false).plan
        try UpdateCheck.run(request.scope, plan, in: engine.session(for: call))
        try change(old, call) { stack, rows in
            guard stack.generation == old.generation else { throw Self.busy(stack) }
            guard ![.suspend, .delete].contains(stack.action) else {
                throw Fault.unsupported("Updating a stack in the state \(stack.state)")
            }
            (stack.tags, stack.timeoutMinutes, stack.rollsBack) = (
                request.stack.tags, request.stack.timeoutMinutes, request.stack.rollsBack
            )
            try store.begin(.update, on: &stack, with: request.scope, plan: plan, in: rows)
        }
        return Reply(202)
    }

    func delete(_ call: Call) throws -> Reply {
        try change(changeable(call, isDeletion: true), call) { stack, rows in
            try store.begin(.delete, on: &stack, in: rows)
        }
        return .done
    }

    func act(_ call: Call) throws -> Reply {
        let actions: [String: Action] = ["suspend": .suspend, "resume": .resume, "check": .check]
        let cancellations: [String: Stack.Cancellation] = [
            "cancel_update": .rollBack, "cancel_without_rollback": .stop,
        ]
        let names = try call.body.map(allowing: actions.keys.sorted() + cancellations.keys.sorted()).map(\.name)
        guard names.count == 1 else { throw Fault.invalid("Exactly one action must be given.") }
        // The caller has not seen the template, so it must not get their rights.
        try change(changeable(call), call, renewsTrust: false) { stack, rows in
            guard let action = actions[names[0]] else {
                let cancellable: [Action] =
                    cancellations[names[0]] == .stop ? [.create, .update, .rollback] : [.create, .update]
                guard stack.status == .inProgress, cancellable.contains(stack.action) else {
                    throw Fault.unsupported("Cancelling a stack in the state \(stack.state)")
                }
                guard stack.cleanup == nil || cancellations[names[0]] == .stop else {
                    throw Fault.unsupported("Rolling back an update that is deleting the old resources")
                }
                stack.cancellation = cancellations[names[0]]
                return try stack.update(in: rows)
            }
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
        return Reply(200)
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
