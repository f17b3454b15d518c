import JSON
import PlatformKit
import SQL

/// A resource of a stack, as resource types see it. Unchecked: one thread at a time uses it.
final class Resource: @unchecked Sendable {
    struct Row: Record {
        static let table = "resource"
        /// The generation of a resource that a user has marked unhealthy.
        static let markedUnhealthy = -1

        let id, stackID, name: String
        /// The type as the template names it, and the one that this maps to.
        var typeName, kind: String
        /// Unique, and recorded before anything is created, so that a resource can be found again after a crash.
        let physicalName: String
        var physicalID: String?
        /// Whether a request to create it may have succeeded although no id is recorded.
        var isInDoubt = false
        /// False once it is replaced. It is deleted when the whole update has succeeded.
        var isCurrent = true
        var isExternal = false
        var action = Action.initial
        var status = Status.complete
        var reason = ""
        /// The stack's operation that last acted on it.
        var generation = 0
        /// The names of the resources that must outlive it.
        var requires: JSONValue = []
        var deletionPolicy = Desired.DeletionPolicy.delete
        var sealed = ""
        var startedAt, createdAt: Int

        var state: String { "\(action.rawValue)_\(status.rawValue)" }
    }

    var row: Row
    var type: ResourceType
    let context: StackContext
    var properties: JSONValue = [:]
    /// See `Settings.resolved`.
    var resolvedProperties: JSONValue = [:]
    var metadata: JSONValue = .null
    var updatePolicy: JSONValue = .null
    /// What the type keeps for itself.
    var data: JSONValue = [:]
    /// The properties that are still to be applied. The type may remove those that it is done with.
    var changed: Set<String> = []
    /// Its properties before the updates whose last step is still to come.
    var before: Settings?
    /// Whether its present update is that last step.
    var isInLastStep = false
    /// What it has let go of, or begun to, for another resource. It takes them back if it is wanted again.
    var released: Set<Claim> = []
    /// What it is letting go of. That is no action of its own, so its state stays as it is.
    var releasing: Set<Claim>?
    /// Since when the services that its step needs have responded only with 503.
    var outageStart: Int?
    /// The reason to record when its action completes, if there is something to say.
    var remark: String?
    /// True between recording the intent to create it and the first request.
    var isUnattempted = false
    /// Whether its nested stack has deferred a cleanup.
    var awaitsCleanup = false
    private var nested: Scope?
    private var shown: JSONValue?

    var session: Session { context.session }
    var id: String { row.physicalID ?? "" }
    var isCreating: Bool { row.action == .create }
    /// Whether its creation has succeeded, and its deletion has not begun.
    var isEstablished: Bool {
        row.physicalID != nil && row.action != .delete && (row.action != .create || row.status == .complete)
    }
    /// Since the current action began.
    var elapsedSeconds: Double { Double(context.store.now - row.startedAt) / Double(microsecondsPerSecond) }
    /// What a call may change while an action is in progress.
    var progress: JSONValue { [JSONValue(row.physicalID), data, .integer(changed.count), .integer(released.count)] }
    /// The `name` property, or the generated name.
    var name: String { string("name").flatMap { $0.isEmpty ? nil : $0 } ?? row.physicalName }

    init(_ row: Row, _ context: StackContext) throws {
        (self.row, self.context, type) = (row, context, context.library.type(stored: row.kind))
        guard !row.sealed.isEmpty else { return }
        let state = try context.store.open(row.sealed, for: row.id)
        (properties, metadata, data) = (state["properties"] ?? [:], state["metadata"] ?? .null, state["data"] ?? [:])
        (updatePolicy, changed) = (state["update_policy"] ?? .null, Set(state["changed"]?.strings ?? []))
        resolvedProperties = state["resolved"] ?? [:]
        before = state[given: "before"].map { Settings(given: $0["given"] ?? [:], resolved: $0["resolved"] ?? [:]) }
        isInLastStep = state["is_in_last_step"] == true
        outageStart = state["outage_start"]?.integer
        released = Set((state["released"]?.elements ?? []).compactMap(Claim.init(stored:)))
        // A release without last steps has left this update unfinished, perhaps before a server's rebuild.
        if state["resolved"] == .none, row.action == .update,
            type.lastStep?.properties.isDisjoint(with: changed) == false
        {
            before = settings
            if changed.contains("image") { before?.given[given: "image"] = .none }
        }
    }

    /// A resource that nothing was done for yet.
    convenience init(_ entry: Plan.Entry, _ context: StackContext) throws {
        let letters = Array("abcdefghijklmnopqrstuvwxyz0123456789")
        let world = context.store.world
        let suffix = String((0..<12).map { _ in letters[Int(world.randomByte()) % letters.count] })
        let now = context.store.now
        // 63 bytes of ASCII are valid as the name of anything, including a host.
        let parts = [context.stack.name, entry.name].map { name in
            String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") ? $0 : "-" })
        }
        let own = parts[1].prefix(max(24, 49 - parts[0].count))
        var row = Row(
            id: world.newID(), stackID: context.stack.id, name: entry.name, typeName: entry.desired.typeName,
            kind: entry.desired.type.name, physicalName: "\(parts[0].prefix(49 - own.count))-\(own)-\(suffix)",
            startedAt: now, createdAt: now)
        row.requires = JSONValue(strings: entry.requires.sorted())
        try self.init(row, context)
    }

    /// Takes on the desired type, properties and policies. Nothing is applied yet.
    func adopt(_ desired: Desired) throws {
        type = desired.type
        try setProperties(desired.properties)
        row.kind = desired.type.name
        row.typeName = desired.typeName
        row.deletionPolicy = desired.deletionPolicy
        row.isExternal = desired.externalID != nil
        metadata = desired.metadata
        updatePolicy = desired.updatePolicy
    }

    subscript(property: String) -> JSONValue? { properties[given: property] }
    func string(_ property: String) -> String? { self[property]?.string }
    func integer(_ property: String) -> Int? { self[property]?.integer }

    /// The id of what a property names.
    func reference(_ property: String, in collection: APICollection) throws -> String? {
        try string(property).map { try session.id(of: $0, in: collection) }
    }

    /// The properties, with those masked that are secret by type or by value.
    var maskedProperties: JSONValue { type.masking(properties, context.secrets) }
    var maskedID: String { context.secrets.masking(id) }

    /// `path` starts with the attribute's name.
    func attribute(_ path: [JSONValue]) throws -> JSONValue {
        guard row.physicalID != nil, let name = path.first?.plainText else { return .null }
        if let value = try type.attribute(self, name, Array(path.dropFirst())) { return value }
        let shown = try show()
        return (name == "show" ? shown : shown[name])?.following(path.dropFirst()) ?? .null
    }

    /// The resource as its service shows it, read once for each action.
    func show() throws -> JSONValue {
        let value = try shown ?? type.show(self) ?? .null
        shown = value
        return value
    }

    /// The stack that the resource owns, with its resources.
    func nestedScope() throws -> Scope? {
        if nested == nil, let stack = try context.store.database.read({ try Stack.find(id, in: $0) }) {
            nested = try context.store.scope(of: stack, session: session, library: context.library)
        }
        return nested
    }

    /// The scope that its stack would have after an update, without resources.
    func nestedScope(becoming desired: Desired, changed: Set<String>) throws -> Scope? {
        guard let define = desired.type.define, try desired.type.sample?(desired, context) != nil,
            let current = try nestedScope()
        else { return nil }
        let updated = try Resource(row, context)
        try updated.adopt(desired)
        updated.changed = changed
        return try context.nestedScope(define(updated, current.definition), for: desired, stack: current.context.stack)
    }

    func forgetReads() { (nested, shown) = (nil, .none) }

    func save(in rows: SQLConnection) throws {
        var state: JSONValue = [
            "properties": properties, "metadata": metadata, "update_policy": updatePolicy, "data": data,
            "changed": JSONValue(strings: changed), "resolved": resolvedProperties, "before": before?.stored ?? .null,
            "is_in_last_step": .bool(isInLastStep), "released": .array(released.map(\.stored)),
        ]
        if let outageStart { state[given: "outage_start"] = .integer(outageStart) }
        let isNew = row.sealed.isEmpty
        row.sealed = try context.store.seal(state, for: row.id)
        try isNew ? row.insert(in: rows) : row.update(in: rows)
    }

    /// An event with the resource's present state, or another one.
    func event(_ reason: String? = nil, as action: Action? = nil) -> StackEvent {
        StackEvent(
            stackID: row.stackID, name: row.name, typeName: row.typeName, physicalID: maskedID,
            action: action ?? row.action,
            status: action == nil ? row.status : .complete, reason: reason ?? row.reason, properties: maskedProperties)
    }
}
