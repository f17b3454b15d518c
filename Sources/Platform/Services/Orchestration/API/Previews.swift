import JSON
import PlatformKit
import SQL

/// The requests that check a template and change nothing.
struct Previews {
    let engine: Engine

    func validate(_ call: Call, _ query: PreviewQuery, _ request: StackRequest) throws -> ValidationView {
        let scope = try ProposedStack(request.fields, for: .validation, call, engine).scope
        let validation = try Validation(scope, looksUp: false, allowingMissing: true)
        var view = ValidationView(validation, showsNested: query.showNested)
        var environment = EnvironmentView(scope)
        environment.encryptedParamNames = nil
        // A file that is used as a type counts as registered under its own name.
        let files = validation.plan.entries.filter {
            $0.desired.type.isProvider && $0.desired.typeName == $0.desired.type.name
        }
        environment.resourceRegistry = environment.resourceRegistry.with(
            Set(files.map { JSONMember($0.desired.typeName, .string($0.desired.typeName)) }).map { $0 })
        view.environment = environment
        return view
    }

    func create(_ call: Call, _ request: CreateStackRequest) throws -> StackView {
        let proposed = try ProposedStack(request.fields, for: .creation(name: request.stackName), call, engine)
        let named = proposed.stack
        try engine.store.database.read { try StackChanges.checkRoom(for: named, in: $0) }
        var stack = Stack(
            id: "None", name: named.name, projectID: named.projectID, rootID: "None", owner: named.owner,
            baseURL: named.baseURL, startedAt: named.startedAt, createdAt: named.createdAt)
        stack.adoptOptions(of: named)
        let scope = try Scope(
            stack, proposed.scope.definition, library: proposed.scope.context.library, session: proposed.scope.session)
        var view = StackView(scope, call)
        view.resources = entries(try Validation(scope, looksUp: true))
        return view
    }

    func update(_ call: Call, _ query: PreviewQuery, _ request: Deferred<StackRequest?>, isPatch: Bool) throws
        -> UpdatePreview
    {
        let stack = try StackChanges(engine: engine).changeable(call)
        let fields = try request.decode()?.fields ?? StackFields()
        let scope = try ProposedStack(fields, for: .update(stack, isPatch: isPatch), call, engine).scope
        let plan = try Validation(scope, looksUp: false).plan
        try UpdateCheck.run(scope, plan, in: engine.session(for: call))
        return try scope.context.secrets.guarding { try compare(scope, plan, showsNested: query.showNested) }
    }

    /// Sorts the stored resources by what an update to this scope would do.
    private func compare(_ scope: Scope, _ plan: Plan, showsNested: Bool) throws -> UpdatePreview {
        let context = scope.context
        var old = Dictionary(
            try engine.store.resources(context, where: "is_current = 1 AND action <> 'INIT'").map { ($0.row.name, $0) }
        ) { $1 }
        let dependents = ResourceHandlers.dependents(plan.entries.map { ($0.name, Array($0.requires)) })
        var changes = UpdatePreview()
        scope.isPlanning = true
        for entry in plan.entries {
            let desired = try at("resources.\(entry.name)") {
                try Desired(entry.member, type: entry.desired.type, in: scope)
            }
            let existing = old.removeValue(forKey: entry.name)
            let change = try existing.map { try Change(from: $0, to: desired) }
            var outcome: UpdatePreview.Outcome =
                switch change {
                case nil: \.added
                case .replace: \.replaced
                case .nothing: \.unchanged
                case .update: \.updated
                }
            if let existing, change != .replace {
                scope.resources[entry.name] = existing
                if let child = try existing.nestedScope(becoming: desired, changed: change?.changedProperties ?? []) {
                    let nested = try child.context.secrets.guarding {
                        try compare(child, Plan(child), showsNested: showsNested)
                    }
                    if nested.hasChanges { outcome = \.updated }
                    if showsNested { changes.append(nested) }
                }
            }
            changes[keyPath: outcome].append(
                ResourcePreview(desired, existing, context, requiredBy: dependents[entry.name] ?? []))
        }
        changes.deleted += old.sorted { $0.key < $1.key }.map {
            ResourcePreview(Desired($0.value), $0.value, context, requiredBy: [])
        }
        return changes
    }

    private func entries(_ validation: Validation) -> [PreviewEntry] {
        let dependents = ResourceHandlers.dependents(validation.plan.entries.map { ($0.name, Array($0.requires)) })
        return validation.plan.entries.map { entry in
            if let nested = validation.nested[entry.name] { return .stack(entries(nested)) }
            let requiredBy = dependents[entry.name] ?? []
            return .resource(ResourcePreview(entry.desired, nil, validation.scope.context, requiredBy: requiredBy))
        }
    }
}
