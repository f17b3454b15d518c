import JSON
import PlatformKit

/// A resource as its template describes it, with expressions evaluated and properties checked.
struct Desired: Sendable {
    enum DeletionPolicy: String, StoredValue { case delete = "Delete", retain = "Retain", snapshot = "Snapshot" }

    let name, typeName: String
    let type: ResourceType
    let properties, metadata, updatePolicy: JSONValue
    let deletionPolicy: DeletionPolicy
    let externalID: String?
    /// Of what was computed for it.
    private(set) var footprint = 0

    /// What a resource is being turned into.
    init(_ resource: Resource) {
        (name, typeName, type) = (resource.row.name, resource.row.typeName, resource.type)
        (properties, metadata, updatePolicy) = (resource.properties, resource.metadata, resource.updatePolicy)
        (deletionPolicy, externalID) = (resource.row.deletionPolicy, nil)
    }

    init(_ entry: JSONMember, type: ResourceType, in scope: Scope) throws {
        func part(_ key: String) throws -> JSONValue { try at(key) { try scope.evaluate(entry.value[key] ?? .null) } }
        (name, typeName, self.type) = (entry.name, entry.value["type"]?.plainText ?? "", type)
        let (given, external, policy) = (try part("properties"), try part("external_id"), try part("deletion_policy"))
        externalID = external == .null ? nil : try external.requiredString("external_id")
        properties = external != .null ? [:] : try at("properties") { try type.normalize(given) }
        (metadata, updatePolicy) = (try part("metadata").sortedByKey, try part("update_policy").sortedByKey)
        if metadata != .unknown { try at("metadata") { [metadata] in try metadata.map() } }
        try at("update_policy") { [updatePolicy] in try Property.normalize(updatePolicy, type.updatePolicy) }
        let allowed: [DeletionPolicy] = [.delete, .retain] + (type.canSnapshot ? [.snapshot] : [])
        let chosen = allowed.first { $0.rawValue.lowercased() == policy.plainText.lowercased() }
        guard chosen != nil || policy == .null || policy == .unknown else {
            throw Fault.invalid("deletion_policy must be one of: \(allowed.map(\.rawValue).joined(separator: ", ")).")
        }
        deletionPolicy = external != .null ? .retain : chosen ?? .delete
        // Defaults and conversions can make the properties much larger than what was given.
        footprint = try properties.footprint() + metadata.footprint() + updatePolicy.footprint()
        try scope.session.spend(footprint + Cost.step * type.properties.count)
        guard external == .null || type.service != nil || type.name == "OS::Heat::TestResource" else {
            throw Fault.unsupported("external_id for this type")
        }
    }
}

/// The resources that a template asks for, in an order in which they can be created.
struct Plan {
    struct Entry {
        let member: JSONMember
        /// As far as it is known without the other resources.
        let desired: Desired
        var requires: Set<String>
        var name: String { member.name }
    }

    private(set) var entries: [Entry] = []

    /// Checks one template. The scope must have no resources yet.
    init(_ scope: Scope) throws {
        scope.isPlanning = true
        defer { scope.isPlanning = false }
        for name in scope.template.conditions.keys.sorted() {
            try at("conditions.\(name)") { try scope.condition(.string(name)) }
        }
        let members = try scope.template.resources.filter { member in
            try at("resources.\(member.name)") {
                guard try scope.includes(member.value) else { return false }
                let type = try scope.context.library.type(
                    named: member.value["type"]?.plainText ?? "", at: scope.context.path + [member.name])
                try scope.session.spend(scope.context.library.takeUnpaidCost())
                if let service = type.service, !scope.session.has(service) {
                    throw Fault(
                        400, "\(type.name) needs the \(service) service, which is not running.",
                        type: "ResourceTypeUnavailable")
                }
                scope.types[member.name] = type
                return true
            }
        }
        for member in members {
            guard let type = scope.types[member.name] else { continue }
            scope.references = []
            let desired = try at("resources.\(member.name)") {
                let explicit = member.value[given: "depends_on"].map { $0.array ?? [$0] } ?? []
                for name in explicit { try at("depends_on") { try scope.reference(name) } }
                return try Desired(member, type: type, in: scope)
            }
            entries.append(
                Entry(member: member, desired: desired, requires: scope.references.filter { scope.types[$0] != nil }))
        }
        try addImplicitDependencies(scope.session)
        try sort()
    }

    /// Makes a port wait for the subnets of its template, for example, unless that would close a cycle.
    private mutating func addImplicitDependencies(_ session: Session) throws {
        let positions = Dictionary(entries.enumerated().map { ($1.name, $0) }) { $1 }
        let followed = Set(entries.flatMap(\.desired.type.follows))
        for target in entries where followed.contains(target.desired.type.name) {
            try session.spend(entries.count * Cost.step)
            var (before, open): (Set<String>, [String]) = ([], [target.name])
            while let name = open.popLast() {
                guard before.insert(name).inserted, let position = positions[name] else { continue }
                try session.spend(entries[position].requires.count * Cost.step)
                open += entries[position].requires
            }
            for index in entries.indices where entries[index].desired.type.follows.contains(target.desired.type.name) {
                guard !before.contains(entries[index].name) else { continue }
                // A dependency is stored under one name, and shown under the other.
                try session.spend(Cost.step + target.name.utf8.count + entries[index].name.utf8.count)
                entries[index].requires.insert(target.name)
            }
        }
    }

    private mutating func sort() throws {
        var blockers = entries.map(\.requires.count)
        var dependents: [String: [Int]] = [:]
        for (index, entry) in entries.enumerated() {
            for name in entry.requires { dependents[name, default: []].append(index) }
        }
        var order = entries.indices.filter { blockers[$0] == 0 }
        var next = 0
        while next < order.count {
            for index in dependents[entries[order[next]].name] ?? [] {
                blockers[index] -= 1
                if blockers[index] == 0 { order.append(index) }
            }
            next += 1
        }
        guard order.count == entries.count else {
            let names = entries.indices.filter { blockers[$0] > 0 }.prefix(20).map { entries[$0].name }
            throw Fault(
                400, "Circular Dependency Found among: \(names.joined(separator: ", ")).",
                type: "CircularDependencyException")
        }
        entries = order.map { entries[$0] }
    }
}

/// A checked template together with its nested templates. A group is represented by its first member.
struct Validation {
    let scope: Scope
    let plan: Plan
    private(set) var nested: [String: Validation] = [:]
    /// Of the whole tree.
    private(set) var resourceCount: Int
    /// What the whole tree will hold, as far as that is known, with every member of a group.
    private var footprint: Int

    /// - Parameter looksUp: whether images, networks and others that the root template names must exist.
    init(_ scope: Scope, looksUp: Bool, allowingMissing: Bool = false, room: Int = Limits.resources) throws {
        let context = scope.context
        self.scope = scope
        plan = try context.secrets.guarding { try Plan(scope) }
        resourceCount = plan.entries.count
        footprint = plan.entries.reduce(scope.footprint) { $0 + $1.desired.footprint }
        scope.isPlanning = true
        defer { scope.isPlanning = false }
        try context.secrets.guarding {
            guard resourceCount <= room else { throw Fault.tooManyResources }
            for entry in plan.entries {
                try at("resources.\(entry.name)") {
                    let desired = entry.desired
                    if looksUp {
                        try at("properties") {
                            try Property.apiBody(desired.properties, desired.type.properties, context.session)
                        }
                    }
                    guard let (definition, copies) = try desired.type.sample?(desired, context) else { return }
                    let child = try context.nestedScope(definition, for: desired, allowingMissing: allowingMissing)
                    let validation = try Validation(
                        child, looksUp: false, allowingMissing: allowingMissing, room: room - resourceCount)
                    nested[entry.name] = validation
                    resourceCount += validation.resourceCount * max(1, copies)
                    guard resourceCount <= room else { throw Fault.tooManyResources }
                    footprint += validation.footprint * max(1, copies)
                    guard footprint <= Limits.totalValueSize else {
                        throw Fault(
                            400, "A stack holds at most \(Limits.totalValueSize >> 20) MiB, including nested ones.",
                            type: "RequestLimitExceeded")
                    }
                }
            }
            // In a nested stack, an error in an output shows when that output is read.
            for output in scope.template.outputs where context.path.isEmpty {
                try at("outputs.\(output.name)") { try scope.output(output) }
            }
        }
    }
}
