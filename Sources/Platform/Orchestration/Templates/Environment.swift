import JSON
import PlatformKit
import Synchronization

/// What a client sends beside a template: parameters, their defaults at every level, and the resource registry.
struct Environment: Sendable {
    static let hookNames = ["pre", "post"].flatMap { time in ["create", "update", "delete"].map { "\(time)-\($0)" } }

    let json: JSONValue
    let defaults: [String: JSONValue]

    var registry: JSONValue { json["resource_registry"] ?? .null }

    init(_ json: JSONValue) { (self.json, defaults) = (json, json["parameter_defaults"]?.dictionary ?? [:]) }

    /// Checks a client's document, and lays it over this environment.
    func merging(_ document: JSONValue) throws -> Environment {
        let sections = ["parameters", "parameter_defaults", "resource_registry", "parameter_merge_strategies"]
        // All parameters are stored encrypted, so encrypted_param_names asks for nothing more.
        try document.map(allowing: sections + ["encrypted_param_names", "event_sinks"])
        guard document["event_sinks"]?.elements.isEmpty ?? true else { throw Fault.unsupported("event_sinks") }
        for name in sections { try at(name) { try (document[name] ?? .null).map() } }
        try at("resource_registry") { try Self.check(registry: document["resource_registry"] ?? .null, isTop: true) }
        var merged = json
        let strategies = (json["parameter_merge_strategies"] ?? [:]).with(
            document["parameter_merge_strategies"]?.entries ?? [])
        guard strategies.entries.allSatisfy({ ["overwrite", "merge", "deep_merge"].contains($0.value.plainText) })
        else {
            throw Fault.invalid("A merge strategy is overwrite, merge or deep_merge.")
        }
        if !strategies.entries.isEmpty { merged[given: "parameter_merge_strategies"] = strategies }
        let byName = strategies.dictionary
        for section in ["parameters", "parameter_defaults"] {
            let old = json[section]?.dictionary ?? [:]
            let new = (document[section]?.entries ?? []).map { member in
                let strategy = byName[member.name] ?? byName["default"] ?? "overwrite"
                guard let old = old[member.name], strategy != "overwrite" else { return member }
                return JSONMember(
                    member.name, Self.merge(old, member.value, isDeep: strategy == "deep_merge", joins: true))
            }
            merged[given: section] = (json[section] ?? [:]).with(new)
        }
        let base: JSONValue = json["resource_registry"] ?? ["resources": [:]]
        merged[given: "resource_registry"] = Self.merge(
            base, document[given: "resource_registry"] ?? [:], isDeep: true, joins: false)
        try merged.size()
        func count(_ map: JSONValue) -> Int { map.entries.reduce(0) { $0 + 1 + count($1.value) } }
        guard count(merged["resource_registry"] ?? .null) <= Limits.registryEntries else {
            throw Fault.invalid("The resource_registry has at most \(Limits.registryEntries) entries.")
        }
        return Environment(merged)
    }

    /// The values under a key in the entries of `resource_registry.resources` that match a resource's path.
    func settings(_ key: String, at path: [String]) -> [String] {
        let levels = path.reduce([registry["resources"] ?? .null]) { levels, name in
            levels.flatMap(\.entries).filter { $0.value.members != nil && name.matches(wildcard: $0.name) }.map(\.value)
        }
        return levels.compactMap { $0[given: key] }.flatMap { $0.array ?? [$0] }.compactMap(\.string)
    }

    /// What the registry maps a type name to, in one step.
    func mapping(of name: String, at path: [String]) -> String? {
        if let target = settings(name, at: path).first ?? registry[name]?.string { return target }
        for entry in registry.entries where entry.name.hasSuffix("*") && name.hasPrefix(entry.name.dropLast()) {
            guard let target = entry.value.string else { continue }
            return target.hasSuffix("*") ? "\(target.dropLast())\(name.dropFirst(entry.name.count - 1))" : target
        }
        return nil
    }

    private static func check(registry: JSONValue, isTop: Bool) throws {
        for entry in try registry.map() {
            try at(entry.name) {
                if let allowed = ["hooks": hookNames, "restricted_actions": ["update", "replace"]][entry.name], !isTop {
                    guard (entry.value.array ?? [entry.value]).allSatisfy({ allowed.contains($0.plainText) }) else {
                        throw Fault.invalid("Allowed are: \(allowed.joined(separator: ", ")).")
                    }
                } else if isTop ? entry.name == "resources" : entry.value.string == nil {
                    try check(registry: entry.value, isTop: false)
                } else if entry.value != .null {
                    _ = try entry.value.requiredString("A type or file name")
                }
            }
        }
    }

    private static func merge(_ old: JSONValue, _ new: JSONValue, isDeep: Bool, joins: Bool) -> JSONValue {
        if joins, let first = old.array, let second = new.array { return .array(first + second) }
        if joins, let first = old.string, let second = new.string { return .string(first + second) }
        guard old.members != nil, let members = new.members else { return new }
        let known = isDeep ? old.dictionary : [:]
        return old.with(
            members.map { member in
                known[member.name].map { JSONMember(member.name, merge($0, member.value, isDeep: true, joins: joins)) }
                    ?? member
            })
    }
}

/// The environment and files of a root stack, which its nested stacks share.
final class Library: Sendable {
    private static let maxMappings = 10

    let environment: Environment
    let files: [String: JSONValue]
    private let providers = Mutex<[String: ResourceType]>([:])
    private let parsedSize = Atomic<Int>(0)

    init(_ root: Definition) { (environment, files) = (Environment(root.environment), root.files.dictionary) }

    /// The type that a template's name for it stands for.
    func type(named written: String, at path: [String]) throws -> ResourceType {
        var name = written
        for _ in 0..<Self.maxMappings {
            let target = environment.mapping(of: name, at: path) ?? name
            guard target == name else {
                name = target
                continue
            }
            if let type = ResourceType.all[name] { return type }
            guard files[name] != .none else { throw Fault.notFound("Resource Type", name) }
            return try provider(name)
        }
        throw Fault.invalid("The resource registry maps \(written.prefix(100)) in a circle.")
    }

    /// The type of a stored resource. One whose template is gone can still be read and deleted.
    func type(stored name: String) -> ResourceType {
        ResourceType.all[name] ?? (try? provider(name)) ?? .provider(named: name, nil)
    }

    private func provider(_ file: String) throws -> ResourceType {
        if let known = providers.withLock({ $0[file] }) { return known }
        guard let text = files[file] else { throw Fault.notFound("Template", file) }
        // A file counts as the largest possible until it is known to be smaller.
        guard parsedSize.add(Limits.valueSize, ordering: .relaxed).oldValue <= Limits.templatesSize else {
            throw Fault(
                400, "The templates expand to more than \(Limits.templatesSize >> 20) MiB.",
                type: "RequestLimitExceeded")
        }
        let document = try YAML.document(text, named: file)
        parsedSize.subtract(Limits.valueSize - (try document.size()), ordering: .relaxed)
        let type = ResourceType.provider(named: file, try at(file) { try Template(document) })
        providers.withLock { $0[file] = type }
        return type
    }
}
