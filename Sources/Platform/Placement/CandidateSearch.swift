import PlatformKit

/// What `GET /allocation_candidates` asks for.
struct CandidateQuery {
    var groups: [RequestGroup] = []
    var rootTraits = SetCondition()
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
    /// Bounds the work for queries with very many combinations.
    private static let maxSteps = 1_000_000

    /// A part of the query that one provider must satisfy.
    struct Slot {
        let group: RequestGroup
        let resources: [(name: String, amount: Int)]
    }

    let slots: [Slot]
    let providers: [Provider]
    /// The positions in `providers` of each tree's members, by root.
    let trees: [String: [Int]]
    /// For each candidate, the position of the provider in each slot.
    private(set) var candidates: [[Int]] = []

    private let query: CandidateQuery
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
        trees = Dictionary(grouping: providers.indices) { providers[$0].root }
        let sharing = providers.indices.filter { providers[$0].traits.contains("MISC_SHARES_VIA_AGGREGATE") }
        for root in providers where root.parent == nil && query.rootTraits.isMet(by: root.traits) {
            guard candidates.count < query.limit else { break }
            let tree = trees[root.id] ?? []
            let shared = sharing.filter { index in
                providers[index].root != root.id
                    && tree.contains { !providers[$0].aggregates.isDisjoint(with: providers[index].aggregates) }
            }
            let pool = tree + shared
            let options = slots.map { slot in pool.filter { fits($0, slot, root: root) } }
            var chosen: [Int] = []
            if !options.contains(where: \.isEmpty) { try extend(&chosen, options) }
        }
    }

    private func fits(_ index: Int, _ slot: Slot, root: Provider) -> Bool {
        let (provider, group) = (providers[index], slot.group)
        guard group.suffix.isEmpty else { return group.isMet(by: provider) }
        guard slot.resources.allSatisfy({ provider.hasRoom(for: $0.amount, of: $0.name) }),
            (group.tree ?? provider.root) == provider.root, group.traits.forbidden.isDisjoint(with: provider.traits)
        else { return false }
        // The aggregates of a root count for its whole tree.
        let inherits = provider.parent != nil && provider.root == root.id
        return group.aggregates.isMet(by: inherits ? provider.aggregates.union(root.aggregates) : provider.aggregates)
    }

    private mutating func extend(_ chosen: inout [Int], _ options: [[Int]]) throws {
        guard chosen.count < slots.count else {
            if isCandidate(chosen), seen.insert(chosen).inserted { candidates.append(chosen) }
            return
        }
        for index in options[chosen.count] where candidates.count < query.limit {
            steps += 1
            guard steps <= Self.maxSteps else {
                throw Fault.invalid("The query has too many combinations of providers. Narrow it, or set a limit.")
            }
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
        let (slot, earlier) = (slots[chosen.count], zip(slots, chosen).filter { $1 == index }.map(\.0))
        if query.isolatesGroups, !slot.group.suffix.isEmpty, earlier.contains(where: { !$0.group.suffix.isEmpty }) {
            return false
        }
        return slot.resources.allSatisfy { name, amount in
            let others = earlier.flatMap(\.resources).filter { $0.name == name }
            return providers[index].hasRoom(for: others.reduce(amount) { $0 + $1.amount }, of: name)
        }
    }

    private func isCandidate(_ chosen: [Int]) -> Bool {
        // The providers of the group without a suffix have its required traits between them.
        for any in query.groups.first(where: \.suffix.isEmpty)?.traits.required ?? [] {
            guard
                zip(slots, chosen).contains(where: {
                    $0.group.suffix.isEmpty && !any.isDisjoint(with: providers[$1].traits)
                })
            else { return false }
        }
        return query.sameSubtrees.allSatisfy { suffixes in
            let lines = zip(slots, chosen).filter { suffixes.contains($0.0.group.suffix) }.map { lineage(of: $0.1) }
            return lines.contains { top in lines.allSatisfy { $0.contains(top[0]) } }
        }
    }

    /// A provider and its ancestors.
    private func lineage(of index: Int) -> [Int] {
        let tree = trees[providers[index].root] ?? []
        return Array(sequence(first: index) { child in tree.first { providers[$0].id == providers[child].parent } })
    }
}
