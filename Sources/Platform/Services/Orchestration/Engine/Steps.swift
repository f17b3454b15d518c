import JSON
import PlatformKit
import SQL

/// What one resource needs next.
enum Step {
    case done
    /// For a hook to be cleared, a nested stack to clean up, or the work of another job on the same resource.
    case wait
    /// Its action is in progress; `Steps.perform` advances it.
    case work(Resource)
}

/// The work on one resource in one phase of an operation.
struct Job {
    let name: String
    let requires: [String]
    /// Whether it comes before what it requires, as in a deletion.
    var isReversed = false
    /// Called again after each action, until it returns `.done`.
    let decide: () throws -> Step
}

/// Decides what an operation does to each resource, from the resource's record, and collects the changes to write.
final class Steps {
    let stack: Stack
    let scope: Scope
    /// The current resources and those that were replaced, by name.
    private var all: [String: [Resource]] = [:]
    private var plan: Plan?
    private let isRollingBack: Bool
    /// See `Lineage.accepted`.
    private let accepted: Set<String>
    private var holders = Holders()
    /// By the id of an old resource, the name of the one for which it is making room.
    private var successors: [String: String] = [:]
    private var unsaved: [String: Resource] = [:]
    private var removed: [Resource] = []
    private var events: [StackEvent] = []
    private var newHooks: [[SQLValue]] = []
    /// What was last written of the resources that are in progress.
    private var progress: [String: JSONValue] = [:]

    var batchSize: Int { plan == nil ? .max : scope.definition.batchSize }
    var hasChanges: Bool { !unsaved.isEmpty || !removed.isEmpty || !events.isEmpty }
    private var store: Store { scope.context.store }

    init(_ stack: Stack, session: Session) throws {
        self.stack = stack
        scope = try session.store.emptyScope(of: stack, session: session)
        isRollingBack = try scope.context.isRollingBack()
        accepted = try session.store.database.read { try session.store.acceptedResources(of: stack.id, in: $0) }
        let hasLastGood = try session.store.database.read {
            try $0.row("SELECT 1 FROM definition WHERE stack_id = ? AND last_good IS NOT NULL", [.text(stack.id)])
                != nil
        }
        // Rolling back a creation deletes everything.
        if [.create, .update].contains(stack.action) || stack.action == .rollback && hasLastGood {
            plan = try scope.context.secrets.guarding { [scope] in try Plan(scope) }
        }
        for resource in try store.resources(scope.context) {
            all[resource.row.name, default: []].append(resource)
            if resource.row.isCurrent { scope.resources[resource.row.name] = resource }
            if !isWanted(resource) || isRolledBack(resource) { holders.add(resource) }
            if resource.row.status == .inProgress || !resource.released.isEmpty {
                progress[resource.row.id] = resource.progress
            }
        }
    }

    /// Each phase starts when the one before it is done.
    var phases: [() throws -> [Job]] {
        guard [.suspend, .resume, .check].contains(stack.action) else {
            let wanted = { [self] () -> [Job] in
                (plan?.entries ?? []).map { entry in
                    Job(name: entry.name, requires: Array(entry.requires)) { try self.converge(entry) }
                }
            }
            switch stack.cleanup {
            case .deferred: return [wanted]
            case .started: return [firstOfCleanup, leftovers]
            case nil: return [wanted, rehearsal, startCleanup, leftovers]
            }
        }
        let jobs = scope.resources.values.filter { $0.row.physicalID != nil }.map { resource in
            let requires = stack.action == .check ? [] : resource.row.requires.strings
            return Job(name: resource.row.name, requires: requires, isReversed: stack.action == .suspend) { [self] in
                try act(on: resource)
            }
        }
        return [{ jobs }]
    }

    private func isWanted(_ resource: Resource) -> Bool { resource.row.isCurrent && entries[resource.row.name] != nil }

    /// Whether the update that is being rolled back has created it.
    private func isRolledBack(_ resource: Resource) -> Bool {
        isRollingBack && !accepted.isEmpty && !accepted.contains(resource.row.id)
            && (resource.row.generation != stack.generation || resource.row.action == .delete)
    }

    func needsCleanup() throws -> Bool { try !leftovers().isEmpty }

    var wanted: [Resource] { scope.resources.values.filter(isWanted) }
    var unwanted: [Resource] { all.values.joined().filter { !isWanted($0) } }

    private func rehearsal() throws -> [Job] { try stack.action == .update ? Rehearsal.jobs(for: self) : [] }

    /// The last steps that may fail. While they run, the old resources are still there.
    private func firstOfCleanup() -> [Job] {
        let due = scope.resources.values.filter {
            isWanted($0) && $0.before != nil && $0.type.lastStep?.isFirst == true
        }
        return due.sorted { $0.row.name < $1.row.name }.map { resource in
            Job(name: resource.row.name, requires: []) { [self] in
                let hasBegun = resource.isInLastStep && resource.row.generation == stack.generation
                guard try hasBegun || resource.type.lastStep?.obstacles(resource).isEmpty == true else { return .done }
                return try takeLastStep(of: resource)
            }
        }
    }

    /// Deletes the resources that are replaced or no longer wanted, and takes the last steps of the others, here and
    /// in nested stacks.
    private func leftovers() throws -> [Job] {
        let nested = try store.database.read {
            try Stack.all(where: "parent_id = ? AND cleanup IS NOT NULL", [.text(stack.id)], in: $0)
        }
        let unclean = Set(nested.map(\.id))
        return all.values.joined().compactMap { resource in
            let stays = isWanted(resource)
            guard !stays || unclean.contains(resource.id) || resource.before != nil else { return nil }
            return Job(name: resource.row.name, requires: resource.row.requires.strings, isReversed: true) { [self] in
                guard stays else { return try delete(resource) }
                return try resource.type.isNested ? cleanUp(below: resource) : takeLastStep(of: resource)
            }
        }
    }

    private func startCleanup() throws -> [Job] {
        let jobs = firstOfCleanup()
        guard [.create, .update].contains(stack.action), try needsCleanup() else { return jobs }
        try scope.session.write { rows in
            var current = try unsuperseded(in: rows)
            current.cleanup = .started
            try current.update(in: rows)
            try store.accept(current, in: rows)
        }
        return jobs
    }

    /// The stack's latest record. Interrupts an operation that has just been cancelled or superseded.
    private func unsuperseded(in rows: SQLConnection) throws -> Stack {
        guard let current = try Stack.find(stack.id, in: rows), current.generation == stack.generation,
            current.cancellation == nil
        else { throw Lease.Lost() }
        return current
    }

    // MARK: Decisions

    private func converge(_ entry: Plan.Entry) throws -> Step {
        let current = try scope.resources[entry.name] ?? add(Resource(entry, scope.context))
        guard successors[current.row.id] ?? entry.name == entry.name else { return .wait }
        if let step = try resumed(current) { return step }
        let isNew = current.row.action == .initial
        if try isPaused(current, at: isNew ? "pre-create" : "pre-update") { return .wait }
        let desired = try Desired(entry.member, type: entry.desired.type, in: scope)
        let lineage = Lineage(current: current, all: all[entry.name] ?? [], accepted: accepted)
        let (chosen, change) = try lineage.choose(for: desired, isRollingBack: isRollingBack)
        if !isNew, change != .nothing || chosen !== current {
            try checkAllowed(chosen === current ? change : .replace, of: current, to: desired)
        }
        if change == .replace { return try create(entry, as: desired, replacing: current) }
        guard change != .nothing || desired.type.isNested else {
            let before: [JSONValue] = [chosen.row.stored, chosen.metadata, chosen.properties]
            try chosen.adopt(desired)
            if chosen !== current { makeCurrent(chosen) }
            if chosen.before == nil { chosen.row.requires = JSONValue(strings: entry.requires.sorted()) }
            if before != [chosen.row.stored, chosen.metadata, chosen.properties] { unsaved[chosen.row.id] = chosen }
            return .done
        }
        return try update(chosen, entry, to: desired, changed: change.changedProperties)
    }

    private func update(_ resource: Resource, _ entry: Plan.Entry, to desired: Desired, changed: Set<String>) throws
        -> Step
    {
        if !isRollingBack, !changed.isEmpty {
            let new = try Resource(entry, scope.context)
            try new.adopt(desired)
            try desired.type.vet(new, resource, changed)
        }
        if let step = try makeRoom(for: resource, claims: resource.released) { return step }
        let before = resource.before ?? resource.settings
        try resource.adopt(desired)
        if !resource.row.isCurrent { makeCurrent(resource) }
        if desired.type.lastStep?.properties.isDisjoint(with: changed) == false { resource.before = before }
        resource.changed = changed
        resource.row.requires = JSONValue(strings: entry.requires.union(resource.row.requires.strings).sorted())
        return start(.update, resource)
    }

    private func create(_ entry: Plan.Entry, as desired: Desired, replacing current: Resource) throws -> Step {
        let new = try current.row.action == .initial ? current : Resource(entry, scope.context)
        try new.adopt(desired)
        if desired.externalID == nil {
            if !isRollingBack { try desired.type.vet(new, nil, []) }
            for claims in [desired.type.earlierClaims, desired.type.claims] {
                if let step = try makeRoom(for: new, claims: claims(new)) { return step }
            }
            if desired.type.hasNaturalKey, try desired.type.find(new) != nil {
                throw Fault.conflict("An equal resource exists already outside this stack.")
            }
        }
        if new !== current {
            // Whoever adds the policy along with a replacement means the resource that has the data.
            let protects = desired.deletionPolicy != .delete && current.row.kind == desired.type.name
            if protects, current.isEstablished, !isRollingBack { current.row.deletionPolicy = desired.deletionPolicy }
            add(new)
        }
        new.row.requires = JSONValue(strings: entry.requires.sorted())
        new.row.physicalID = desired.externalID
        new.row.isInDoubt = desired.externalID == nil
        new.changed = Set(desired.properties.entries.map(\.name))
        new.isUnattempted = true
        return start(.create, new)
    }

    /// The next step of an old resource that has something that a new or returning one needs.
    private func makeRoom(for successor: Resource, claims: Set<Claim>) throws -> Step? {
        let name = successor.row.name
        if let current = scope.resources[name], current !== successor { holders.add(current) }
        var retained: Set<String> = []
        func isEligible(_ holder: Resource) -> Bool {
            holder !== successor && !retained.contains(holder.row.id)
                && all[holder.row.name]?.contains { $0 === holder } == true
                && (!isWanted(holder) || holder.row.name == name || isRolledBack(holder))
        }
        while let (holder, held) = try holders.first(of: claims, where: isEligible) {
            guard successors[holder.row.id] ?? name == name else { return .wait }
            // A mistyped name must not disturb the old resource.
            if successor.row.action == .initial {
                try Property.apiBody(successor.properties, successor.type.properties, scope.session)
            }
            switch try holder.type.yielding(holder, held) {
            case .delete where holder.row.deletionPolicy == .retain && !isRollingBack:
                retained.insert(holder.row.id)
            case .delete:
                successors[holder.row.id] = name
                if holder.row.action == .delete, let step = try resumed(holder) { return step }
                return start(.delete, holder)
            case .setAside:
                successors[holder.row.id] = name
                holder.released.formUnion(held)
                holder.releasing = held
                unsaved[holder.row.id] = holder
                return .work(holder)
            }
        }
        return nil
    }

    private func takeLastStep(of resource: Resource) throws -> Step {
        guard resource.before != nil else { return .done }
        if resource.isInLastStep, let step = try resumed(resource) { return step }
        return start(.update, resource, isLastStep: true)
    }

    private func checkAllowed(_ change: Change, of resource: Resource, to desired: Desired) throws {
        let action = change == .replace ? "replace" : "update"
        guard !isRollingBack else { return }
        if scope.context.library.environment.settings("restricted_actions", at: scope.context.path + [desired.name])
            .contains(action)
        {
            throw Fault.invalid("The environment does not allow to \(action) this resource.")
        }
        if desired.externalID != nil, !resource.row.isExternal {
            throw Fault.unsupported("Making an existing resource external")
        }
    }

    private func delete(_ resource: Resource) throws -> Step {
        if resource.row.action == .delete, let step = try resumed(resource) { return step }
        if resource.row.action == .initial {
            remove(resource)
            return .done
        }
        return try isPaused(resource, at: "pre-delete") ? .wait : start(.delete, resource)
    }

    private func cleanUp(below resource: Resource) throws -> Step {
        guard let child = try store.database.read({ try Stack.find(resource.id, in: $0) }), child.cleanup != nil else {
            dropOldRequirements(of: resource)
            return .done
        }
        guard child.status != .failed else { throw Fault.conflict(child.reason) }
        guard child.status == .complete else { return .wait }
        try scope.session.write { rows in
            _ = try unsuperseded(in: rows)
            guard var child = try Stack.find(child.id, in: rows), child.cleanup == .deferred else { return }
            try store.begin(.update, on: &child, cleanup: .started, in: rows)
        }
        scope.session.engine.wake(child.id)
        return .wait
    }

    private func act(on resource: Resource) throws -> Step {
        if let step = try resumed(resource) { return step }
        // A resource that was never finished or is half deleted must keep that state, so that an update replaces it.
        guard resource.row.status == .complete || ![.create, .delete].contains(resource.row.action) else {
            throw Fault.conflict("It is in the state \(resource.row.state). Update the stack first.")
        }
        return start(stack.action, resource)
    }

    /// The step of a resource that this operation has acted on already.
    private func resumed(_ resource: Resource) throws -> Step? {
        guard resource.row.generation == stack.generation else { return nil }
        switch resource.row.status {
        case .inProgress: return .work(resource)
        case .failed: throw Fault.conflict(resource.row.reason)
        case .complete:
            return try isPaused(resource, at: "post-\(resource.row.action.rawValue.lowercased())") ? .wait : .done
        }
    }

    private func isPaused(_ resource: Resource, at hook: String) throws -> Bool {
        let hooks = scope.context.library.environment.settings("hooks", at: scope.context.path + [resource.row.name])
        guard stack.action != .rollback, hooks.contains(hook) else { return false }
        let key = [stack.id, resource.row.name, hook].map { SQLValue.text($0) }
        let row = try store.database.read {
            try $0.row("SELECT is_cleared FROM hook WHERE stack_id = ? AND resource_name = ? AND name = ?", key)
        }
        if let row { return !row.bool("is_cleared") }
        newHooks.append(key)
        events.append(
            resource.event("\(hook.drop { $0 != "-" }.dropFirst().uppercased()) paused until Hook \(hook) is cleared"))
        return true
    }

    // MARK: Calls

    /// Makes the next calls for a resource's action. Returns whether it is done. Runs on any thread.
    static func perform(_ resource: Resource) throws -> Bool {
        let type = resource.type
        resource.forgetReads()
        defer { resource.forgetReads() }
        if resource.row.isInDoubt, !resource.isUnattempted, let id = try type.find(resource) {
            (resource.row.physicalID, resource.row.isInDoubt) = (id, false)
            // Later steps remove what identified it, so the id is recorded first.
            return false
        }
        if let claims = resource.releasing { return try type.release(resource, claims) }
        if resource.row.isExternal {
            return try resource.row.action == .create || resource.row.action == .check ? type.check(resource) : true
        }
        switch resource.row.action {
        case .create where resource.row.physicalID == nil:
            resource.isUnattempted = false
            do { resource.row.physicalID = try type.create(resource) } catch let fault as Fault where fault.status < 500
            {
                resource.row.isInDoubt = false
                throw fault
            }
            resource.row.isInDoubt = false
            return try type.service == nil && !type.isNested && type.converge(resource)
        case .update where resource.isInLastStep: return try type.lastStep?.apply(resource) ?? true
        case .update where !resource.released.isEmpty:
            if try type.reclaim(resource) { resource.released = [] }
            return false
        case .create, .update: return try type.converge(resource)
        case .delete:
            if resource.row.deletionPolicy == .retain, !type.isNested { return true }
            if try resource.isKeptAsExternal() {
                resource.remark = "kept: the template names it by external_id"
                return true
            }
            return try (resource.row.physicalID == nil || type.delete(resource)) && type.cleanUp(resource)
        case .suspend, .resume: return try type.pause(resource, resource.row.action == .suspend)
        case .check: return try type.check(resource)
        case .initial, .rollback, .signal: return true
        }
    }

    // MARK: Times

    /// When the pause of a rolling update ends that follows this operation's work on a resource, if there is one.
    func endOfPause(after name: String) throws -> Int? {
        guard plan != nil, scope.definition.pause > 0 else { return nil }
        let nested = "SELECT physical_id FROM resource WHERE stack_id = ? AND name = ?"
        let key: [SQLValue] = [.text(stack.id), .text(name)]
        let condition = "action <> 'SIGNAL' AND (stack_id = ? AND name = ? OR stack_id IN (\(nested)))"
        return try eventTime("max", where: condition, key + key).map {
            $0 + scope.definition.pause * microsecondsPerSecond
        }
    }

    /// When the first resource failed in this operation, if that is recorded yet.
    func firstFailure() throws -> Int? {
        try eventTime("min", where: "stack_id = ? AND status = 'FAILED'", [.text(stack.id)])
    }

    private func eventTime(_ aggregate: String, where condition: String, _ values: [SQLValue]) throws -> Int? {
        let query = "SELECT \(aggregate)(created_at) AS moment FROM event WHERE \(condition) AND created_at > ?"
        let start = SQLValue.integer(Int64(stack.startedAt))
        return try store.database.read { try $0.row(query, values + [start])?.integer("moment") }.map { Int($0) }
    }

    /// Since when a job's calls have met only outages. It is stored with the resource that the job works on.
    func startOfOutage(of working: Resource?, named name: String) -> Int {
        guard let resource = working ?? scope.resources[name] else { return stack.startedAt }
        if let start = resource.outageStart, start >= stack.startedAt { return start }
        let now = store.now
        resource.outageStart = now
        unsaved[resource.row.id] = resource
        return now
    }

    /// After a decision. It says nothing about the calls for a resource that is in progress.
    func endOutages(named name: String, except working: Resource?) {
        for resource in all[name] ?? [] where resource !== working { endOutage(of: resource) }
    }

    func endOutage(of resource: Resource) {
        guard resource.outageStart != nil else { return }
        resource.outageStart = nil
        unsaved[resource.row.id] = resource
    }

    // MARK: Records

    @discardableResult
    private func add(_ resource: Resource) -> Resource {
        all[resource.row.name, default: []].append(resource)
        makeCurrent(resource)
        return resource
    }

    private func makeCurrent(_ resource: Resource) {
        for each in all[resource.row.name] ?? [] {
            each.row.isCurrent = each === resource
            if each !== resource { holders.add(each) }
            unsaved[each.row.id] = each
        }
        scope.resources[resource.row.name] = resource
    }

    private func remove(_ resource: Resource) {
        all[resource.row.name]?.removeAll { $0 === resource }
        if scope.resources[resource.row.name] === resource { scope.resources[resource.row.name] = nil }
        unsaved[resource.row.id] = nil
        removed.append(resource)
    }

    private func start(_ action: Action, _ resource: Resource, isLastStep: Bool = false) -> Step {
        resource.isInLastStep = isLastStep
        resource.row.action = action
        resource.row.generation = stack.generation
        resource.row.startedAt = store.now
        set(resource, .inProgress, "state changed")
        return .work(resource)
    }

    private func set(_ resource: Resource, _ status: Status, _ reason: String) {
        (resource.row.status, resource.row.reason) = (status, reason)
        unsaved[resource.row.id] = resource
        progress[resource.row.id] = .none
        events.append(resource.event())
    }

    /// Saves a resource that is still in progress, if the last call has changed it. Returns whether it has.
    @discardableResult
    func noteProgress(_ resource: Resource) -> Bool {
        let state = resource.progress
        guard progress.updateValue(state, forKey: resource.row.id) != state else { return false }
        unsaved[resource.row.id] = resource
        return true
    }

    func complete(_ resource: Resource) {
        successors[resource.row.id] = nil
        if let claims = resource.releasing {
            holders.remove(claims, of: resource)
            resource.releasing = nil
            unsaved[resource.row.id] = resource
            return events.append(resource.event("set aside until the update has succeeded"))
        }
        let action = resource.row.action
        if action == .create || action == .update { resource.changed = [] }
        if resource.isInLastStep { resource.before = nil }
        if action == .update, !resource.awaitsCleanup, resource.before == nil { dropOldRequirements(of: resource) }
        let isRetained = action == .delete && resource.row.deletionPolicy == .retain
        set(resource, .complete, resource.remark.take() ?? (isRetained ? "retained" : "state changed"))
        if action == .delete { remove(resource) }
    }

    private func dropOldRequirements(of resource: Resource) {
        guard let requires = entries[resource.row.name]?.sorted(), requires != resource.row.requires.strings else {
            return
        }
        resource.row.requires = JSONValue(strings: requires)
        unsaved[resource.row.id] = resource
    }

    private lazy var entries = Dictionary((plan?.entries ?? []).map { ($0.name, $0.requires) }) { $1 }

    func fail(_ resource: Resource, _ reason: String) { set(resource, .failed, reason) }

    /// Records that no step could be started for a resource. One that exists stays as it is.
    func refuse(_ name: String, _ reason: String) {
        guard let resource = scope.resources[name], resource.row.status != .failed else { return }
        guard resource.row.action == .initial else { return events.append(resource.event(reason)) }
        resource.row.action = .create
        fail(resource, reason)
    }

    /// Fails the resources that are still in progress.
    func abort(_ reason: String) {
        for resource in all.values.joined() where resource.row.status == .inProgress { fail(resource, reason) }
    }

    func writeChanges(in rows: SQLConnection) throws {
        for resource in unsaved.values { try resource.save(in: rows) }
        for resource in removed { try resource.row.delete(in: rows) }
        for event in events { try store.add(event, in: rows) }
        for key in newHooks { try rows.run("INSERT OR IGNORE INTO hook VALUES (?, ?, ?, 0)", key) }
        (unsaved, removed, events, newHooks) = ([:], [], [], [])
    }
}
