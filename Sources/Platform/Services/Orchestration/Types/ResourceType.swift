import JSON
import PlatformKit
import ServiceAPI

/// A kind of resource: its schema, and the calls that manage one. Most types are made by `RESTResource`.
///
/// No call waits. One that returns `Bool` is repeated until it returns true, also after a crash, so it looks at what is
/// there before it acts. Changes to `Resource.data` and `Resource.changed` are saved after each call.
struct ResourceType: Sendable {
    typealias Progress = @Sendable (Resource) throws -> Bool

    /// The part of an update in place that cannot be undone. It runs when the whole update or rollback has succeeded.
    struct LastStep: Sendable {
        /// Those whose change calls for it.
        let properties: Set<String>
        /// Whether it comes before the old resources are deleted, unless there are `obstacles`. Otherwise it comes in
        /// the order of a deletion.
        var isFirst = false
        /// Makes its request as a dry run. Returns false while the resource is busy.
        var rehearse: Progress = { _ in true }
        /// The floating IPs because of which the service refuses it.
        var obstacles: @Sendable (Resource) throws -> [FloatingIPView] = { _ in [] }
        let apply: Progress
    }

    static let all: [String: ResourceType] = {
        let families = [
            [databaseInstance],
            basics, configs, signals, groups, volumes, networks, loadBalancers, servers, identity, alarms, [container],
            networkPolicies, deployments, quotas, [webImage, hostAggregate], secrets, catalog,
        ]
        return Dictionary(families.joined().map { ($0.name, $0) }) { $1 }
    }()

    let name, description: String
    let properties: [Property]
    var attributes: [String] = []
    /// The service that it calls.
    var service: String?
    var updatePolicy: [Property] = []
    /// Types whose resources in the same template are created before it, and deleted after it.
    var follows: [String] = []
    /// Whether `find` goes by the properties rather than by the generated name. What it finds before the creation then
    /// belongs to someone else.
    var hasNaturalKey = false
    var canSnapshot = false
    /// Whether it is a template in the stack's files.
    var isProvider = false
    var acceptsAnything = false

    /// Checks what the schema cannot express. Values may be unknown.
    var validate: @Sendable (_ properties: JSONValue) throws -> Void = { _ in }
    /// Whether a change of updatable properties needs a new resource after all.
    var needsReplacement: @Sendable (_ properties: JSONValue, _ changed: Set<String>) -> Bool = { _, _ in false }
    /// Writes alike the properties that mean the same, for comparing them.
    var simplify: @Sendable (_ properties: JSONValue, StackContext) throws -> JSONValue = { properties, _ in properties
    }
    /// Refuses a creation, or a change of `old` in place, before any of it is done. Values may be unknown.
    var vet: @Sendable (_ new: Resource, _ old: Resource?, _ changed: Set<String>) throws -> Void = { _, _, _ in }
    var lastStep: LastStep?
    /// What the service has chosen for a property that was left out, where `show` does not have it.
    var choice: @Sendable (Resource, _ property: String) throws -> JSONValue? = { _, _ in .none }

    /// What it needs for itself alone. An old resource that has any of that makes room before it is created.
    var claims: @Sendable (Resource) throws -> Set<Claim> = { _ in [] }
    /// Claims that old resources release before its `claims` are handled.
    var earlierClaims: @Sendable (Resource) throws -> Set<Claim> = { _ in [] }
    /// What it has besides, such as an address that the service has chosen.
    var holdings: @Sendable (Resource) throws -> Set<Claim> = { _ in [] }
    /// How it makes room. Throws if that would destroy data or give up an address.
    var yielding: @Sendable (Resource, Set<Claim>) throws -> Yielding = { _, _ in .delete }
    /// Sets it aside, like Heat's `prepare_for_replace`.
    var release: @Sendable (Resource, Set<Claim>) throws -> Bool = { _, _ in true }
    /// Undoes `release`, however far that has got, like Heat's `restore_prev_rsrc`. `converge` follows.
    var reclaim: Progress = { _ in true }

    /// Makes the one request that creates it, and returns its id.
    var create: @Sendable (Resource) throws -> String = { $0.row.id }
    /// The id that an interrupted `create` would have returned, if it took effect.
    var find: @Sendable (Resource) throws -> String? = { _ in nil }
    /// Finishes a creation, or applies `Resource.changed`.
    var converge: Progress = { _ in true }
    var delete: Progress = { _ in true }
    /// Removes what was made for it besides, even if it never came to exist.
    var cleanUp: Progress = { _ in true }
    /// Throws `Fault.unhealthy` if it is gone or broken.
    var check: Progress = { _ in true }
    var pause: @Sendable (Resource, _ isSuspending: Bool) throws -> Bool = { _, _ in true }
    /// Its fields, which are its attributes unless `attribute` has others.
    var show: @Sendable (Resource) throws -> JSONValue? = { $0.data }
    var attribute: @Sendable (Resource, _ name: String, _ path: [JSONValue]) throws -> JSONValue? = { _, _, _ in .none }
    /// What `get_resource` returns.
    var reference: @Sendable (Resource) throws -> JSONValue = { .string($0.id) }
    /// Handles a signal, and returns the reason for its event.
    var signal: (@Sendable (Resource, JSONValue) throws -> String)?
    /// Whether signals report the results of its actions: they may be large, and come during its deletion too.
    var takesResults = false
    /// For a type that owns a stack: its definition, given the one that it has so far.
    var define: (@Sendable (Resource, Definition?) throws -> Definition)?
    /// For a type that owns a stack: a definition to validate, and how many copies of its resources there may be.
    var sample: (@Sendable (Desired, StackContext) throws -> (Definition, copies: Int)?)?
    /// Whether attributes that are not listed are passed on to a nested stack.
    var forwardsAttribute: @Sendable (String) -> Bool = { _ in false }

    var isNested: Bool { define != nil }

    init(_ name: String, _ description: String, _ properties: [Property], attributes: String = "") {
        (self.name, self.description, self.properties) = (name, description, properties)
        self.attributes = attributes.split(separator: " ").map(String.init)
    }

    func with(_ change: (inout ResourceType) -> Void) -> ResourceType {
        var copy = self
        change(&copy)
        return copy
    }

    func hasAttribute(_ name: String) -> Bool {
        acceptsAnything || name == "show" || attributes.contains(name) || forwardsAttribute(name)
    }

    func normalize(_ given: JSONValue) throws -> JSONValue {
        if acceptsAnything { return [:] }
        let normalized = try Property.normalize(given, properties)
        if given != .unknown { try validate(normalized) }
        return normalized
    }

    /// Properties as they may be shown.
    func masking(_ values: JSONValue, _ secrets: Secrets) -> JSONValue {
        let hidden = Set(properties.filter(\.isSecret).map(\.name))
        return .object(
            values.entries.map {
                JSONMember($0.name, hidden.contains($0.name) ? .string(Secrets.mask) : secrets.masking($0.value))
            })
    }
}

extension JSONValue {
    /// Throws unless exactly one of these properties is given.
    func requireOne(of names: String...) throws {
        guard names.count(where: { self[given: $0] != .none }) == 1 else {
            throw Fault.invalid("Exactly one of \(names.joined(separator: ", ")) must be given.")
        }
    }

    /// A map whose values are all strings, as metadata must be.
    var withStringValues: JSONValue { .object(entries.map { JSONMember($0.name, .string($0.value.plainText)) }) }
}
