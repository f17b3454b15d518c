import Daemon
import JSON
import Logging
import PlatformKit
import SQL

/// One operation on one stack, from its record in the tables. Unchecked: one thread at a time advances it.
///
/// It works in rounds. A round decides the next step of every resource that is due, records those intents in one
/// transaction, makes the calls in parallel, and records their results in another. After a crash, a new operation
/// continues from the records.
final class Operation: @unchecked Sendable {
    /// Microseconds, for timers.
    static var clock: Int { Int(MonotonicClock.system.nanoseconds / 1000) }

    private static let roundSize = 64
    private static let pollDelays = 10_000...microsecondsPerSecond
    /// How long resources that are in progress may go on after another has failed.
    private static let grace = 20 * microsecondsPerSecond
    /// Of a step whose service responds with 503.
    private static let maxOutages = 30

    /// A resource's place in the dependency graph.
    private final class Node {
        let name: String
        let decide: () throws -> Step
        var dependents: [Node] = []
        var blockers = 0
        var dueAt = 0
        var delay = 0
        var outages = 0
        var working: Resource?
        var hasWorked = false

        init(_ job: Job) { (name, decide) = (job.name, job.decide) }
    }

    let lease: Lease
    private let stackID: String
    private let engine: Engine
    private var steps: Steps?
    private var generation = 0
    private var phases: [() throws -> [Job]] = []
    /// Nodes that may start, those that have started, and all that are not done.
    private var ready: ArraySlice<Node> = []
    private var active: [Node] = []
    private var unfinished: [ObjectIdentifier: Node] = [:]
    private var failure: (reason: String, time: Int)?

    init(stackID: String, lease: Lease, engine: Engine) {
        (self.stackID, self.lease, self.engine) = (stackID, lease, engine)
    }

    /// Does one round. Returns when the next is due, or `nil` if the operation has ended or was superseded.
    func advance(woken: Set<String>) throws -> Int? {
        guard let stack = try engine.store.database.read({ try Stack.find(stackID, in: $0) }),
            stack.status == .inProgress,
            steps == nil || stack.generation == generation
        else { return nil }
        generation = stack.generation
        do { if steps == nil { try load(stack) } } catch  where !error.isInterruption {
            return try finish(stack, failure: describe(error))
        }
        guard let steps else { return nil }
        if stack.cancellation != nil { return try finish(stack, failure: "Stack \(stack.action.rawValue) cancelled") }
        if now - stack.startedAt > (stack.timeoutMinutes ?? Limits.defaultTimeoutMinutes) * 60 * microsecondsPerSecond {
            return try finish(stack, failure: "Stack \(stack.action.rawValue) timed out")
        }
        while unfinished.isEmpty, failure == nil, !phases.isEmpty { enqueue(try phases.removeFirst()()) }
        for node in active where node.dueAt > 0 && woken.contains(node.name) && node.delay > 0 { node.dueAt = 0 }
        try round(steps)
        // A check looks at every resource. Anything else stops at the first failure.
        if let failure, stack.action != .check {
            ready = []
            active.removeAll { $0.working == nil }
            if active.isEmpty || Self.clock - failure.time > Self.grace {
                return try finish(stack, failure: failure.reason)
            }
        } else if unfinished.isEmpty, phases.isEmpty {
            return try finish(stack, failure: failure?.reason)
        } else if active.isEmpty, ready.isEmpty {
            // Leftovers of several failed updates may require each other in a circle.
            ready = Array(unfinished.values)[...]
            for node in ready { node.dependents = [] }
        }
        let canStart = active.isEmpty || !ready.isEmpty && active.count < steps.batchSize
        return canStart
            ? Self.clock : max(Self.clock, min(active.map(\.dueAt).min() ?? 0, Self.clock + Self.pollDelays.upperBound))
    }

    private func load(_ stack: Stack) throws {
        let steps = try Steps(stack, session: Session(engine, .stack(rootID: stack.rootID)))
        self.steps = steps
        phases = steps.phases
    }

    private func enqueue(_ jobs: [Job]) {
        let nodes = jobs.map(Node.init)
        let byName = Dictionary(grouping: nodes, by: \.name)
        for (job, node) in zip(jobs, nodes) {
            for other in job.requires.flatMap({ byName[$0] ?? [] }) where other !== node {
                let (first, second) = job.isReversed ? (node, other) : (other, node)
                first.dependents.append(second)
                second.blockers += 1
            }
            unfinished[ObjectIdentifier(node)] = node
        }
        ready = nodes.filter { $0.blockers == 0 }[...]
    }

    private func round(_ steps: Steps) throws {
        let time = Self.clock
        var due = Array(active.filter { $0.dueAt <= time }.sorted { $0.dueAt < $1.dueAt }.prefix(Self.roundSize))
        while due.count < Self.roundSize, active.count < steps.batchSize, let node = ready.popFirst() {
            active.append(node)
            due.append(node)
        }
        for node in due where node.working == nil { try decide(node, steps) }
        try commit(steps)
        let working = due.filter { $0.working != nil }
        let results = engine.perform(on: working.compactMap(\.working)) { [lease] resource in
            guard lease.isHeld else { throw Lease.Lost() }
            return try Steps.perform(resource)
        }
        var interruption: (any Error)?
        for (node, result) in zip(working, results) {
            do { try record(result, of: node, steps) } catch { interruption = error }
        }
        try commit(steps)
        if let interruption { throw interruption }
        active.removeAll { unfinished[ObjectIdentifier($0)] == nil }
    }

    private func decide(_ node: Node, _ steps: Steps) throws {
        do {
            switch try node.decide() {
            case .work(let resource): (node.working, node.hasWorked, node.delay) = (resource, true, 0)
            case .wait: postpone(node)
            case .waitForNested:
                node.hasWorked = true
                postpone(node)
            case .done where node.hasWorked && steps.pause > 0 && !ready.isEmpty:
                (node.hasWorked, node.delay, node.dueAt) = (false, 0, Self.clock + steps.pause * microsecondsPerSecond)
            case .done:
                unfinished[ObjectIdentifier(node)] = nil
                for next in node.dependents {
                    next.blockers -= 1
                    if next.blockers == 0 { ready.append(next) }
                }
                node.dependents = []
            }
        } catch  where !error.isInterruption {
            node.outages += 1
            if (error as? Fault)?.status == 503, node.outages < Self.maxOutages { return postpone(node) }
            let reason = describe(error)
            steps.refuse(node.name, reason)
            fail(node, reason, action: steps.stack.action)
        }
    }

    private func record(_ result: Result<Bool, any Error>, of node: Node, _ steps: Steps) throws {
        guard let resource = node.working else { return }
        switch result {
        case .success(true):
            steps.complete(resource)
            (node.working, node.dueAt) = (nil, Self.clock)
        case .success(false):
            // Each of a resource's several requests starts with short intervals again.
            if steps.noteProgress(resource) { node.delay = 0 }
            postpone(node)
        case .failure(let error):
            steps.noteProgress(resource)
            if error is Wait { return postpone(node) }
            if error.isInterruption { throw error }
            node.outages += 1
            if (error as? Fault)?.status == 503, node.outages < Self.maxOutages { return postpone(node) }
            let reason = describe(error)
            let isReleasing = resource.releasing != nil
            if isReleasing { steps.refuse(node.name, reason) } else { steps.fail(resource, reason) }
            fail(node, reason, action: isReleasing ? steps.stack.action : resource.row.action)
        }
    }

    /// The first look comes at once, and later ones at growing intervals.
    private func postpone(_ node: Node) {
        node.dueAt = Self.clock + node.delay
        node.delay = min(max(node.delay * 3 / 2, Self.pollDelays.lowerBound), Self.pollDelays.upperBound)
    }

    private func fail(_ node: Node, _ reason: String, action: Action) {
        (node.working, unfinished[ObjectIdentifier(node)]) = (nil, nil)
        failure = failure ?? ("Resource \(action.rawValue) failed: resources.\(node.name): \(reason)", Self.clock)
    }

    private func describe(_ error: any Error) -> String {
        let secrets = steps?.scope.context.secrets ?? Secrets()
        let fault = error as? Fault
        if let detail = fault == nil ? "\(error)" : fault?.detail {
            engine.logger.error(
                "A stack resource failed", metadata: ["stack": "\(stackID)", "reason": "\(secrets.masking(detail))"])
        }
        return String(secrets.masking(fault?.message ?? "An internal error occurred.").prefix(2000))
    }

    private func commit(_ steps: Steps) throws {
        guard steps.hasChanges else { return }
        try engine.store.database.write { rows in
            try lease.check(in: rows)
            try steps.writeChanges(in: rows)
        }
    }

    private func finish(_ stack: Stack, failure: String?) throws -> Int? {
        let store = engine.store
        if let failure { steps?.abort("\(stack.action.rawValue) aborted: \(failure.prefix(200))") }
        let defersCleanup = try failure == nil && stack.cleanup == .deferred && steps?.needsCleanup() == true
        let ended = try store.database.write { rows -> Stack? in
            try lease.check(in: rows)
            guard var stack = try Stack.find(stackID, in: rows), stack.generation == generation else { return nil }
            try steps?.writeChanges(in: rows)
            let changesDefinition = [.create, .update].contains(stack.action)
            guard let failure else {
                if changesDefinition, stack.cleanup == nil { try store.accept(stack, in: rows) }
                if stack.action == .rollback { try store.acceptResources(of: stack, in: rows) }
                if !defersCleanup { stack.cleanup = nil }
                if stack.action == .delete { stack.deletedAt = now }
                try store.set(&stack, .complete, "Stack \(stack.action.rawValue) completed successfully", in: rows)
                return stack
            }
            try store.cancelNested(in: stack, rows)
            try store.set(&stack, .failed, failure, in: rows)
            if changesDefinition, stack.cleanup == nil, stack.cancellation.map({ $0 == .rollBack }) ?? stack.rollsBack {
                try store.begin(.rollback, on: &stack, in: rows)
            }
            return stack
        }
        if let parent = ended?.parentID { engine.wake(parent, resource: ended?.parentResource ?? "") }
        if ended?.deletedAt != nil, let trust = ended?.trustID { try Trusts(engine: engine).release(trust) }
        return nil
    }
}
