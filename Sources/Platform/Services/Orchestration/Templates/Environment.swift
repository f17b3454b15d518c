import JSON
import PlatformKit
import Synchronization

/// What a client sends beside a template: parameters, their defaults at every level, and the resource registry.
struct Environment: Sendable {
    static let hookNames = ["pre", "post"].flatMap { time in ["create", "update", "delete"].map { "\(time)-\($0)" } }

    let json: JSONValue
    let defaults: [String: JSONValue]

    private let registry: [String: JSONValue]
    /// The entries of the registry that end in `*`, without it.
    private let wildcards: [(prefix: [UInt8], target: String)]
    /// What it has cost to merge the documents of one request.
    private let cost: Int

    init(_ json: JSONValue, cost: Int = 0) {
        self.json = json
        self.cost = cost
        defaults = json["parameter_defaults"]?.dictionary ?? [:]
        let entries = json["resource_registry"] ?? .null
        registry = entries.dictionary
        wildcards = entries.entries.compactMap { entry in
            guard entry.name.hasSuffix("*"), let target = entry.value.string else { return nil }
            return (Array(entry.name.utf8.dropLast()), target)
        }
    }

    /// Checks a client's document, and lays it over this environment.
    func merging(_ document: JSONValue) throws -> Environment {
        let meter = Meter(spent: cost)
        try meter.charge(document)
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
            let new = (document[section]?.distinctEntries ?? []).map { member in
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
        try meter.charge(merged)
        func count(_ map: JSONValue) -> Int { map.entries.reduce(0) { $0 + 1 + count($1.value) } }
        guard count(merged["resource_registry"] ?? .null) <= Limits.registryEntries else {
            throw Fault.invalid("The resource_registry has at most \(Limits.registryEntries) entries.")
        }
        return Environment(merged, cost: meter.spent)
    }

    /// The values under a key in the entries of `resource_registry.resources` that match a resource's path.
    func settings(_ key: String, at path: [String]) -> [String] { Self.strings(under: key, in: entries(at: path).all) }

    /// The entries of `resource_registry.resources` that match a resource's path, and the cost of finding them.
    fileprivate func entries(at path: [String]) -> (all: [JSONValue], cost: Int) {
        var levels = [registry["resources"] ?? .null]
        var cost = 0
        for name in path {
            let candidates = levels.flatMap(\.entries)
            for pattern in candidates.map(\.name.utf8) {
                // After a `*`, the pattern may be tried at every position of the name.
                let positions = pattern.contains(UInt8(ascii: "*")) ? name.utf8.count : 1
                cost += Cost.comparison + pattern.count * positions / 4
            }
            levels = candidates.filter { $0.value.members != nil && name.matches(wildcard: $0.name) }.map(\.value)
        }
        // Lists of hooks can be long.
        let items = levels.flatMap(\.entries).reduce(0) { $0 + 1 + $1.value.elements.count }
        return (levels, cost + items * Cost.step)
    }

    /// What the registry maps a type name to, in one step.
    /// - Parameter entries: those that match the resource's path.
    fileprivate func mapping(of name: String, among entries: [JSONValue], _ budget: some Budget) throws -> String? {
        try budget.spend(name.utf8.count)
        if let target = Self.strings(under: name, in: entries).first ?? registry[name]?.string { return target }
        for (prefix, target) in wildcards {
            try budget.spend(Cost.comparison + min(prefix.count, name.utf8.count) / 4)
            guard name.utf8.starts(with: prefix) else { continue }
            guard target.hasSuffix("*") else { return target }
            return String(decoding: Array(target.utf8.dropLast()) + name.utf8.dropFirst(prefix.count), as: UTF8.self)
        }
        return nil
    }

    private static func strings(under key: String, in entries: [JSONValue]) -> [String] {
        entries.compactMap { $0[given: key] }.flatMap { $0.array ?? [$0] }.compactMap(\.string)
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
        guard old.members != nil, new.members != nil else { return new }
        let known = isDeep ? old.dictionary : [:]
        return old.with(
            new.distinctEntries.map { member in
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
    /// Each file is parsed once, also one that is no template.
    private let providers = Mutex<[String: Result<ResourceType, any Error>]>([:])
    private let parsedFootprint = Atomic<Int>(0)
    private let unpaidCost = Atomic<Int>(0)

    init(_ root: Definition) { (environment, files) = (Environment(root.environment), root.files.dictionary) }

    /// Notes work on the stack that was done without a session. The next scope or plan pays for it.
    func owe(_ cost: Int) { unpaidCost.add(cost, ordering: .relaxed) }

    func takeUnpaidCost() -> Int { unpaidCost.exchange(0, ordering: .relaxed) }

    /// The type that a template's name for it stands for.
    func type(named written: String, at path: [String]) throws -> ResourceType {
        let (entries, cost) = environment.entries(at: path)
        let meter = Meter(spent: cost)
        defer { owe(meter.spent) }
        var name = written
        for _ in 0..<Self.maxMappings {
            let target = try environment.mapping(of: name, among: entries, meter) ?? name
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
        if let known = providers.withLock({ $0[file] }) { return try known.get() }
        guard let text = files[file] else { throw Fault.notFound("Template", file) }
        guard parsedFootprint.load(ordering: .relaxed) <= Limits.templatesSize else {
            throw Fault(
                400, "The templates expand to more than \(Limits.templatesSize >> 20) MiB.",
                type: "RequestLimitExceeded")
        }
        let meter = Meter()
        let result = Result {
            let document = try YAML.document(text, named: file, budget: meter)
            try meter.charge(document)
            return ResourceType.provider(named: file, try at(file) { try Template(document) })
        }
        if providers.withLock({ $0.updateValue(result, forKey: file) == nil }) {
            parsedFootprint.add(meter.spent, ordering: .relaxed)
        }
        return try result.get()
    }
}
