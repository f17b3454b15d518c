import JSON
import PlatformKit
import SQL

/// Refuses an update that is certain to fail, before anything changes: a name that nothing has, a change that a type
/// cannot make, or a replacement for which the old resource cannot make room.
///
/// What depends on a resource that the update changes is unknown here. The operation checks it when it gets there.
struct UpdateCheck {
    private let session: Session
    /// The names that were not found, and those that the templates give to their own resources.
    private var misses: [(name: String, fault: Fault)] = []
    private var declared: Set<String> = []
    /// The first other one. A missing name is reported before it, because a typo may be its cause.
    private var refusal: Fault?

    /// `session` must be a new one, because the check has a budget of its own.
    static func run(_ request: Scope, _ plan: Plan, in session: Session) throws {
        var check = UpdateCheck(session: session)
        do {
            let scope = try Scope(
                request.context.stack, request.definition, library: request.context.library, session: session)
            _ = try check.visit(scope, plan)
        } catch let fault as Fault where fault.isOverBudget {
            // The operation has a budget for each nested stack, so it may still succeed.
            check.misses = []
        }
        if let miss = check.misses.first(where: { !check.declared.contains($0.name) }) { throw miss.fault }
        if let refusal = check.refusal { throw refusal }
    }

    private init(session: Session) { self.session = session }

    /// Returns whether the stack may change.
    private mutating func visit(_ scope: Scope, _ plan: Plan) throws -> Bool {
        let store = session.store
        let stored = try store.resources(scope.context, where: "action <> 'INIT'")
        try session.spend(stored.reduce(0) { $0 + $1.row.sealed.utf8.count })
        let accepted = try store.database.read { try store.acceptedResources(of: scope.context.stack.id, in: $0) }
        let byName = Dictionary(grouping: stored, by: \.row.name)
        let wanted = Set(plan.entries.map(\.name))
        var holders = Holders()
        for resource in stored where !wanted.contains(resource.row.name) { holders.add(resource) }
        var isChanged = stored.contains { !wanted.contains($0.row.name) }
        // The resources that are a new wait condition handle, or depend on one.
        var signalling: Set<String> = []
        scope.isPlanning = true
        for entry in plan.entries {
            let desired = try tolerating { try Desired(entry.member, type: entry.desired.type, in: scope) }
            let all = byName[entry.name] ?? []
            let lineage = all.first(where: \.row.isCurrent).map { Lineage(current: $0, all: all, accepted: accepted) }
            let subject = Subject(entry: entry, desired: desired ?? entry.desired, scope: scope, lineage: lineage)
            if let name = subject.desired.properties["name"]?.string { declared.insert(name) }
            var (kept, change): (Resource?, Change) = (nil, .replace)
            do {
                (kept, change) = try check(subject, &holders, isAwaited: !entry.requires.isDisjoint(with: signalling))
            } catch let fault as Fault where fault.status < 500 && !fault.isOverBudget {
                // Others may be due to the stack's old trust, which the update renews.
                if fault.status == 400, refusal == nil { refusal = subject.placing(fault) }
            }
            let isNewHandle = kept == nil && subject.desired.type.name == ResourceType.waitHandle.name
            if isNewHandle || !entry.requires.isDisjoint(with: signalling) { signalling.insert(entry.name) }
            let isChanging = try visitNested(subject, kept, change) || change != .nothing
            if isChanging { kept?.hideAttributes() }
            scope.resources[entry.name] = kept
            isChanged = isChanged || isChanging
        }
        return isChanged
    }

    private struct Subject {
        let entry: Plan.Entry
        let desired: Desired
        let scope: Scope
        let lineage: Lineage?

        /// The fault as the client sees it.
        func placing(_ fault: Fault, at part: String = "") -> Fault {
            let place = "resources.\((scope.context.path + [entry.name]).joined(separator: "."))".prefix(300)
            return Fault(400, scope.context.secrets.masking("\(place): \(part)\(fault.message)"), type: fault.name)
        }
    }

    /// Returns the resource that is certain to stay, if there is one, and the most that may happen.
    private mutating func check(_ subject: Subject, _ holders: inout Holders, isAwaited: Bool)
        throws -> (kept: Resource?, change: Change)
    {
        let desired = subject.desired
        let possible = try subject.lineage?.choose(for: desired)
        let outcome = (possible?.change == .replace ? nil : possible?.resource, possible?.change ?? .replace)
        guard possible?.change != .nothing, desired.externalID == nil else { return outcome }
        let new = try Resource(subject.entry, subject.scope.context)
        try new.adopt(desired)
        if let certain = try subject.lineage?.choose(for: desired, ignoringUnknown: true), certain.change != .replace {
            let changed = certain.change.changedProperties
            let unknown = desired.properties.entries.filter(\.value.hasUnknown).map(\.name)
            try lookUp(changed.union(unknown), of: subject, unlessAsIn: certain.resource)
            try desired.type.vet(new, certain.resource, changed)
            if isAwaited, new["user_data_update_policy"] == "REBUILD", new["user_data"] == .unknown {
                throw Fault.invalid(
                    "A rebuild comes at the end of the update, too late to signal a new wait condition handle. "
                        + "Use the user_data_update_policy REPLACE.")
            }
            return outcome
        }
        try lookUp(Set(desired.properties.entries.map(\.name)), of: subject, unlessAsIn: nil)
        try desired.type.vet(new, nil, [])
        if let current = subject.lineage?.current { holders.add(current) }
        var asked: Set<String> = []
        let claims = try tolerating { try desired.type.claims(new) } ?? []
        while let (holder, held) = try holders.first(of: claims, where: { !asked.contains($0.row.id) }) {
            asked.insert(holder.row.id)
            _ = try holder.type.yielding(holder, held)
        }
        return outcome
    }

    private mutating func lookUp(_ names: Set<String>, of subject: Subject, unlessAsIn old: Resource?) throws {
        for property in subject.desired.type.properties where property.hasReferences && names.contains(property.name) {
            guard old?[property.name] != subject.desired.properties[property.name] else { continue }
            try notingMiss(subject, at: "properties: ") { [session] in
                _ = try Property.apiBody(subject.desired.properties, [property], session)
            }
        }
    }

    /// Returns whether the resource's nested stack may change.
    private mutating func visitNested(_ subject: Subject, _ kept: Resource?, _ change: Change) throws -> Bool {
        guard subject.desired.type.isNested else { return false }
        let context = subject.scope.context
        var child: (scope: Scope, plan: Plan)?
        do {
            try notingMiss(subject) {
                var scope = try kept?.nestedScope(becoming: subject.desired, changed: change.changedProperties)
                if scope == nil, let sample = try subject.desired.type.sample?(subject.desired, context),
                    sample.copies > 0, kept == nil
                {
                    let stack = context.stack.child(
                        id: "None", name: "None", resource: subject.entry.name, at: context.store.now)
                    scope = try context.nestedScope(sample.0, for: subject.desired, stack: stack)
                }
                child = try scope.map { ($0, try Plan($0)) }
            }
        } catch let fault as Fault where fault.status < 500 && !fault.isOverBudget {
            return true
        }
        guard let child else { return true }
        return try visit(child.scope, child.plan)
    }

    /// A name that is not found is judged at the end, because the update may create what has it.
    private mutating func notingMiss(_ subject: Subject, at part: String = "", _ body: () throws -> Void) throws {
        _ = session.takeMissingName()
        do { try body() } catch let fault as Fault where fault.status < 500 {
            guard let name = session.takeMissingName() else { throw fault }
            misses.append((name, subject.placing(fault, at: part)))
        }
    }

    /// What cannot be computed from the present resources may well be computed from the updated ones.
    private func tolerating<Value>(_ body: () throws -> Value) throws -> Value? {
        do { return try body() } catch let fault as Fault where fault.status < 500 && !fault.isOverBudget { return nil }
    }
}

extension Resource {
    /// Makes this copy's attributes unknown, because the update may change them.
    fileprivate func hideAttributes() {
        type.attribute = { _, _, _ in .some(.unknown) }
        // A provider template may take its id from an output.
        if type.isProvider { type.reference = { _ in .unknown } }
    }
}

extension Fault {
    fileprivate var isOverBudget: Bool { name == "RequestLimitExceeded" }
}
