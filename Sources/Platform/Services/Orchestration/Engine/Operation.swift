import JSON
import Logging
import PlatformKit
import SQL

/// One operation on one stack, from its record in the tables. Unchecked: one thread at a time advances it.
///
/// It works in rounds. A round decides the next step of every resource that is due, records those intents in one
/// transaction, makes the calls in parallel, and records their results in another. After a crash, a new operation
/// continues from the records, and all its deadlines follow from the times in them.
final class Operation: @unchecked Sendable {
    private static let roundSize = 64
    /// Between two looks at something that is not ready. All times are in microseconds.
    private static let pauses = 10_000...microsecondsPerSecond
    /// How long resources that are in progress may go on after another has failed.
    private static let grace = 20 * microsecondsPerSecond
    /// How long a service may respond with 503 before the step fails.
    private static let outageLimit = 20 * microsecondsPerSecond

    /// A resource's place in the dependency graph.
    private final class Node {
        let name: String
        let decide: () throws -> Step
        var dependents: [Node] = []
        var blockers = 0
        var dueAt = 0
        /// When it was last seen to make progress. It only spaces the looks.
        var changedAt: Int?
        var working: Resource?

        init(_ job: Job) { (name, decide) = (job.name, job.decide) }
    }

    let stackID: String
    let lease: StackLease
    private let engine: Engine
    private var steps: Steps?
    private var generation = 0
    private var phases: [() throws -> [Job]] = []
    /// Nodes that may start, those that have started, and all that are not done.
    private var ready: ArraySlice<Node> = []
    private var active: [Node] = []
    private var unfinished: [ObjectIdentifier: Node] = [:]
    private var failure: (reason: String, time: Int)?

    private var now: Int { engine.store.now }

    /// The physical ids of the resources that are in progress.
    var watched: Set<String> { Set(active.compactMap { $0.working?.row.physicalID }) }

    init(stackID: String, engine: Engine) {
        self.stackID = stackID
        self.engine = engine
        lease = StackLease(stackID: stackID, engine: engine)
    }

    /// Does one round. Returns when the next is due, or `nil` if the operation has ended or was superseded.
    func advance(woken: Set<String>) throws -> Int? {
        guard try !lease.isHeldElsewhere() else { return now + Self.pauses.upperBound }
        if steps == nil { try lease.noteRecords() }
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
        for node in active where woken.contains(node.name) || node.working?.row.physicalID.map(woken.contains) == true {
            node.dueAt = 0
        }
        try round(steps)
        // A check looks at every resource. Anything else stops at the first failure.
        if let failure, stack.action != .check {
            ready = []
            active.removeAll { $0.working == nil }
            if active.isEmpty || now - failure.time > Self.grace {
                return try finish(stack, failure: failure.reason)
            }
        } else if unfinished.isEmpty, phases.isEmpty {
            return try finish(stack, failure: failure?.reason)
        } else if active.isEmpty, ready.isEmpty {
            // Leftovers of several failed updates may require each other in a circle.
            ready = unfinished.values.sorted { $0.name < $1.name }[...]
            for node in ready { node.dependents = [] }
        }
        guard !active.isEmpty, ready.isEmpty || active.count >= steps.batchSize else { return now }
        // A node that took over now would start other resources before it came upon the failure.
        if failure == nil { try lease.releaseIfIdle() }
        return min(active.map(\.dueAt).min() ?? 0, now + Self.pauses.upperBound)
    }

    private func load(_ stack: Stack) throws {
        let steps = try Steps(stack, session: Session(engine, .stack(rootID: stack.rootID), running: (stack, lease)))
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
        // A node is due later than this only if the clock has been set back.
        let time = now
        let soon = time + 1...time + Self.pauses.upperBound
        var due = Array(
            active.filter { !soon.contains($0.dueAt) }.sorted { $0.dueAt < $1.dueAt }.prefix(Self.roundSize))
        while due.count < Self.roundSize, active.count < steps.batchSize, let node = ready.popFirst() {
            active.append(node)
            due.append(node)
        }
        lease.beginRound()
        for node in due where node.working == nil { try decide(node, steps) }
        try commit(steps)
        lease.beginRound()
        let working = due.filter { $0.working != nil }
        let results = engine.perform(on: working.compactMap(\.working), Steps.perform)
        var interruption: (any Error)?
        for (node, result) in zip(working, results) {
            do { try record(result, of: node, steps) } catch { interruption = error }
        }
        if lease.wasTakenInRound { for node in working { node.dueAt = 0 } }
        try commit(steps)
        if let interruption { throw interruption }
        active.removeAll { unfinished[ObjectIdentifier($0)] == nil }
    }

    private func decide(_ node: Node, _ steps: Steps) throws {
        do {
            switch try node.decide() {
            case .work(let resource):
                node.working = resource
                node.changedAt = nil
            case .wait: postpone(node, steps)
            case .done:
                if !ready.isEmpty, let end = try steps.endOfPause(after: node.name), now < end {
                    node.dueAt = min(end, now + Self.pauses.upperBound)
                } else {
                    unblockDependents(of: node)
                }
            }
            steps.endOutages(named: node.name, except: node.working)
        } catch is Wait {
            postpone(node, steps)
        } catch  where !error.isInterruption {
            if isBriefOutage(error, of: node, steps) { return postpone(node, steps) }
            let reason = describe(error)
            steps.refuse(node.name, reason)
            try fail(node, reason, action: steps.stack.action, steps)
        }
    }

    private func unblockDependents(of node: Node) {
        unfinished[ObjectIdentifier(node)] = nil
        for next in node.dependents {
            next.blockers -= 1
            if next.blockers == 0 { ready.append(next) }
        }
        node.dependents = []
    }

    private func record(_ result: Result<Bool, any Error>, of node: Node, _ steps: Steps) throws {
        guard let resource = node.working else { return }
        switch result {
        case .success(true):
            steps.endOutage(of: resource)
            steps.complete(resource)
            node.working = nil
            node.changedAt = now
            node.dueAt = 0
        case .success(false):
            steps.endOutage(of: resource)
            guard steps.noteProgress(resource) else { return postpone(node, steps) }
            // Each of a resource's several requests starts with short pauses again.
            node.changedAt = now
            node.dueAt = 0
        case .failure(let error):
            steps.noteProgress(resource)
            if error is Wait { return postpone(node, steps) }
            if error.isInterruption { throw error }
            if isBriefOutage(error, of: node, steps) { return postpone(node, steps) }
            let reason = describe(error)
            let isReleasing = resource.releasing != nil
            if isReleasing { steps.refuse(node.name, reason) } else { steps.fail(resource, reason) }
            try fail(node, reason, action: isReleasing ? steps.stack.action : resource.row.action, steps)
        }
    }

    private func isBriefOutage(_ error: any Error, of node: Node, _ steps: Steps) -> Bool {
        guard (error as? Fault)?.status == 503 else { return false }
        return now - max(steps.startOfOutage(of: node.working, named: node.name), engine.startedAt) < Self.outageLimit
    }

    /// The pause grows with the time that the node has waited.
    private func postpone(_ node: Node, _ steps: Steps) {
        let time = now
        let since = node.changedAt ?? time
        node.changedAt = since
        node.dueAt = time + min(max((time - since) / 2, Self.pauses.lowerBound), Self.pauses.upperBound)
    }

    private func fail(_ node: Node, _ reason: String, action: Action, _ steps: Steps) throws {
        node.working = nil
        unfinished[ObjectIdentifier(node)] = nil
        guard failure == nil else { return }
        failure = (
            "Resource \(action.rawValue) failed: resources.\(node.name): \(reason)", try steps.firstFailure() ?? now
        )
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
        try lease.write { try steps.writeChanges(in: $0) }
    }

    private func finish(_ stack: Stack, failure: String?) throws -> Int? {
        let store = engine.store
        try engine.world.checkpoint(stack.checkpoint(at: "finish", hasActed: true))
        if let failure { steps?.abort("\(stack.action.rawValue) aborted: \(failure.prefix(200))") }
        let defersCleanup = try failure == nil && stack.cleanup == .deferred && steps?.needsCleanup() == true
        let ended = try lease.write { rows -> Stack? in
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
