import PlatformKit
import ServiceAPI

/// What `GET /allocation_candidates` asks for.
struct CandidateQuery {
    var groups: [RequestGroup] = []
    var rootTraits = SetCondition<String>()
    /// Whether each group with a suffix needs a provider of its own.
    var isolatesGroups = false
    /// Sets of suffixes. In each, one group's provider must be an ancestor of the others', or the same.
    var sameSubtrees: [Set<String>] = []
    /// Whether a candidate may use several providers of one tree.
    var allowsNesting = true
    var limit = CandidateSearch.maxCandidates
}

/// Finds the combinations of providers that can satisfy a query. Does no I/O.
///
/// A candidate comes from one tree and the providers that share with it. It fills a list of slots: one for each group
/// with a suffix, and one for each resource class of the group without.
struct CandidateSearch {
    static let maxCandidates = 10_000
    /// Bounds the work of a query. A step is one look at a provider, or at one of its resources, traits or aggregates.
    private static let maxSteps = 5_000_000

    /// A part of the query that one provider must satisfy.
    struct Slot {
        let group: RequestGroup
        let resources: [(name: String, amount: Int)]
    }

    let slots: [Slot]
    let providers: [Provider]
    /// The positions in `providers` of each tree's members, by the text of its root's id, which hashes faster.
    let trees: [String: [Int]]
    /// For each candidate, the position of the provider in each slot.
    private(set) var candidates: [[Int]] = []

    private let query: CandidateQuery
    /// The position of each provider's parent, if the query has subtrees.
    private let parents: [Int?]
    private var seen: Set<[Int]> = []
    private var steps = 0

    init(_ query: CandidateQuery, among providers: [Provider]) throws {
        self.query = query
        self.providers = providers
        slots = query.groups.flatMap { group in
            (group.suffix.isEmpty ? group.resources.map { [$0] } : [group.resources]).map {
                Slot(group: group, resources: $0)
            }
        }
        trees = Dictionary(grouping: providers.indices) { providers[$0].root.text }
        let related = query.sameSubtrees.isEmpty ? [] : providers
        let positions = Dictionary(uniqueKeysWithValues: related.indices.map { (related[$0].id, $0) })
        parents = related.map { $0.parent.flatMap { positions[$0] } }
        var sharing: [AggregateID: [Int]] = [:]
        for index in providers.indices where providers[index].traits.contains("MISC_SHARES_VIA_AGGREGATE") {
            try spend(providers[index].aggregates.count)
            for aggregate in providers[index].aggregates { sharing[aggregate, default: []].append(index) }
        }
        let rootCost = 1 + query.rootTraits.size
        let fitCost = slots.reduce(0) { $0 + 1 + $1.resources.count + $1.group.traits.size + $1.group.aggregates.size }
        for root in providers where root.parent == nil && candidates.count < query.limit {
            try spend(rootCost)
            guard query.rootTraits.isMet(by: root.traits) else { continue }
            let pool = try pool(of: root, sharing: sharing)
            try spend(pool.count * fitCost)
            let options = slots.map { slot in pool.filter { fits($0, slot, root: root) } }
            var chosen: [Int] = []
            if !options.contains(where: \.isEmpty) { try extend(&chosen, options) }
        }
    }

    private mutating func spend(_ count: Int) throws {
        steps += count
        guard steps <= Self.maxSteps else {
            throw Fault.invalid("The query has too many combinations of providers. Narrow it, or set a limit.")
        }
    }

    /// The members of a tree, and then the providers that share with it. `sharing` has those by aggregate.
    private mutating func pool(of root: Provider, sharing: [AggregateID: [Int]]) throws -> [Int] {
        let tree = trees[root.id.text] ?? []
        guard !sharing.isEmpty else { return tree }
        var shared: Set<Int> = []
        for aggregate in tree.lazy.flatMap({ [providers] in providers[$0].aggregates }) {
            let members = sharing[aggregate] ?? []
            try spend(1 + members.count)
            shared.formUnion(members)
        }
        return tree + shared.filter { providers[$0].root != root.id }.sorted()
    }

    private func fits(_ index: Int, _ slot: Slot, root: Provider) -> Bool {
        let provider = providers[index]
        let group = slot.group
        guard group.suffix.isEmpty else { return group.isMet(by: provider) }
        guard slot.resources.allSatisfy({ provider.hasRoom(for: $0.amount, of: $0.name) }),
            group.tree == nil || group.tree == provider.root,
            !group.traits.forbidden.contains(where: provider.traits.contains)
        else { return false }
        // The aggregates of a root count for its whole tree.
        let inherits = provider.parent != nil && provider.root == root.id
        return group.aggregates.isMet { provider.aggregates.contains($0) || inherits && root.aggregates.contains($0) }
    }

    private mutating func extend(_ chosen: inout [Int], _ options: [[Int]]) throws {
        guard chosen.count < slots.count else {
            if try isCandidate(chosen), seen.insert(chosen).inserted { candidates.append(chosen) }
            return
        }
        for index in options[chosen.count] where candidates.count < query.limit {
            try spend(1 + chosen.count)
            guard canAdd(index, to: chosen) else { continue }
            chosen.append(index)
            try extend(&chosen, options)
            chosen.removeLast()
        }
    }

    /// Whether a provider can fill the next slot in addition to those that it fills already.
    private func canAdd(_ index: Int, to chosen: [Int]) -> Bool {
        if !query.allowsNesting, chosen.contains(where: { $0 != index && providers[$0].root == providers[index].root })
        {
            return false
        }
        guard query.groups.count > 1 else { return true }
        let slot = slots[chosen.count]
        let earlier = zip(slots, chosen).filter { $1 == index }.map(\.0)
        if query.isolatesGroups, !slot.group.suffix.isEmpty, earlier.contains(where: { !$0.group.suffix.isEmpty }) {
            return false
        }
        return slot.resources.allSatisfy { name, amount in
            let others = earlier.flatMap(\.resources).filter { $0.name == name }
            return providers[index].hasRoom(for: others.reduce(amount) { $0 + $1.amount }, of: name)
        }
    }

    private mutating func isCandidate(_ chosen: [Int]) throws -> Bool {
        let filled = Array(zip(slots.map(\.group.suffix), chosen))
        // The providers of the group without a suffix have its required traits between them.
        if let traits = query.groups.first(where: \.suffix.isEmpty)?.traits, !traits.required.isEmpty {
            let members = filled.filter { $0.0.isEmpty }.map { providers[$0.1].traits }
            try spend(traits.size * members.count)
            guard traits.isMet({ name in members.contains { $0.contains(name) } }) else { return false }
        }
        for suffixes in query.sameSubtrees {
            let lines = filled.filter { suffixes.contains($0.0) }.map { lineage(of: $0.1) }
            try spend(lines.reduce(filled.count) { $0 + $1.count })
            // Only the provider nearest to its root can be an ancestor of all the others.
            guard let top = lines.min(by: { $0.count < $1.count })?.first, lines.allSatisfy({ $0.contains(top) })
            else { return false }
        }
        return true
    }

    /// A provider and its ancestors.
    private func lineage(of index: Int) -> [Int] { Array(sequence(first: index) { [parents] in parents[$0] }) }
}
