import PlatformKit
import SQL
import ServiceAPI

/// A condition on a set of traits or aggregates.
struct SetCondition<Name: Hashable> {
    /// The set must have at least one element of each.
    var required: [Set<Name>] = []
    var forbidden: Set<Name> = []

    var isEmpty: Bool { required.isEmpty && forbidden.isEmpty }
    var names: Set<Name> { required.reduce(forbidden) { $0.union($1) } }
    /// At most how many names `isMet` looks up.
    var size: Int { required.reduce(forbidden.count) { $0 + $1.count } }

    func isMet(by set: Set<Name>) -> Bool { isMet { set.contains($0) } }

    /// The same for a set that is given by a test for its elements.
    func isMet(_ has: (Name) -> Bool) -> Bool {
        isEmpty || !forbidden.contains(where: has) && required.allSatisfy { $0.contains(where: has) }
    }
}

extension SetCondition<String> {
    /// Reads values such as `A,!B` and `in:A,B`.
    init(traits values: [String], _ call: Call) throws {
        guard values.count <= 1 || call.has(39) else {
            throw Fault.invalid("Repeating a 'required' parameter needs microversion 1.39.").coded(
                "query.duplicate_key")
        }
        for value in values {
            let isAny = value.hasPrefix("in:") && call.has(39)
            var any: Set<String> = []
            for word in RequestGroup.words(value.dropFirst(isAny ? 3 : 0)) {
                let isForbidden = word.hasPrefix("!") && call.has(22) && !isAny
                let name = String(word.dropFirst(isForbidden ? 1 : 0))
                guard PlacementLimits.isWellFormed(name) else {
                    throw Fault.invalid("Invalid query string parameters: '\(word.prefix(100))' is not a trait name.")
                }
                if isAny {
                    any.insert(name)
                } else if isForbidden {
                    forbidden.insert(name)
                } else {
                    required.append([name])
                }
            }
            if isAny { required.append(any) }
        }
        if let both = required.first(where: { $0.isSubset(of: forbidden) }) {
            throw Fault.invalid("Conflicting required and forbidden traits: \(both.sorted().joined(separator: ", ")).")
                .coded("query.bad_value")
        }
    }
}

extension SetCondition<AggregateID> {
    /// Reads values such as `UUID`, `in:UUID,UUID` and `!in:UUID,UUID`.
    init(aggregates values: [String], _ call: Call) throws {
        guard values.count <= 1 || call.has(24) else {
            throw Fault.invalid("Multiple member_of parameters need microversion 1.24.")
        }
        for value in values {
            let isForbidden = value.hasPrefix("!") && call.has(32)
            let rest = value.dropFirst(isForbidden ? 1 : 0)
            let words = rest.hasPrefix("in:") ? RequestGroup.words(rest.dropFirst(3)) : [String(rest)]
            let ids = Set(try words.map { try AggregateID($0).canonicalUUID() })
            if isForbidden { forbidden.formUnion(ids) } else { required.append(ids) }
        }
    }
}

/// The query parameters `resources`, `required`, `member_of` and `in_tree` that have the same suffix.
struct RequestGroup {
    let suffix: String
    private(set) var resources: [(name: String, amount: Int)] = []
    let traits: SetCondition<String>
    let aggregates: SetCondition<AggregateID>
    /// After `resolve`, the root of the tree.
    private(set) var tree: ProviderID?

    init(_ parameters: AllocationCandidatesQuery.Group, suffix: String, _ call: Call) throws {
        self.suffix = suffix
        traits = try SetCondition(traits: parameters.required, call)
        aggregates = try SetCondition(aggregates: parameters.memberOf, call)
        guard parameters.inTree.count <= 1, parameters.resources.count <= 1 else {
            throw Fault.invalid("The parameters resources and in_tree cannot be repeated.").coded("query.duplicate_key")
        }
        tree = try parameters.inTree.first.map { try $0.canonicalUUID() }
        for word in parameters.resources.flatMap({ Self.words($0[...]) }) {
            let parts = word.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, let amount = Int(parts[1]), (1...PlacementLimits.maxAmount).contains(amount),
                !resources.contains(where: { $0.name == parts[0] })
            else {
                throw Fault.invalid(
                    "Badly formed resources parameter at '\(word.prefix(100))'. Name each class once, with a positive "
                        + "amount: resources=VCPU:2,MEMORY_MB:1024.")
            }
            resources.append((parts[0], amount))
        }
    }

    /// Checks that the traits and classes exist, and finds the root of the tree.
    mutating func resolve(in rows: SQLConnection) throws {
        try NameKind.trait.check(traits.names, in: rows)
        try NameKind.resourceClass.check(resources.map(\.name), in: rows)
        if let id = tree { tree = try Provider.find(id, in: rows)?.root ?? id }
    }

    /// Whether one provider meets all conditions.
    func isMet(by provider: Provider) -> Bool {
        (tree == nil || tree == provider.root) && traits.isMet(by: provider.traits)
            && aggregates.isMet(by: provider.aggregates)
            && resources.allSatisfy { provider.hasRoom(for: $0.amount, of: $0.name) }
    }

    /// Splits at commas, and drops the spaces around each part.
    static func words(_ list: Substring) -> [String] {
        list.split(separator: ",", omittingEmptySubsequences: false).map {
            $0.split(separator: " ").joined(separator: " ")
        }
    }
}
