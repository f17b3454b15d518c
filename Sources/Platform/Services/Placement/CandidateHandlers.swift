import PlatformKit
import SQL
import ServiceAPI

/// `GET /allocation_candidates`
struct CandidateHandlers {
    private static let maxSlots = 64
    /// Bounds the size of a response: its candidates times the groups and resources of the query.
    private static let maxFilledSlots = 100_000

    let database: Database
    let cache: ProviderCache

    func list(_ call: Call, _ parameters: AllocationCandidatesQuery) throws -> Direct<AllocationCandidatesView> {
        var query = try call.coding(.query).reportingFaults { try parse(parameters, call) }
        var providers = try database.read { rows in
            for index in query.groups.indices { try query.groups[index].resolve(in: rows) }
            try NameKind.trait.check(query.rootTraits.names, in: rows)
            return try cache.providers(in: rows)
        }
        if let mostFree = parameters.mostFree { providers = Self.sorted(providers, byFree: mostFree) }
        let search = try CandidateSearch(query, among: providers)
        var involved = Set(search.candidates.joined())
        if call.has(29) {
            involved.formUnion(Set(involved.map { providers[$0].root.text }).flatMap { search.trees[$0] ?? [] })
        }
        let classes = call.has(27) ? nil : Set(query.groups.flatMap(\.resources).map(\.name))
        let coding = call.coding(.response)
        let summaries = involved.sorted().map { index in
            let cached = coding.minor >= ProviderSummary.lastChange ? providers[index].cachedSummary : nil
            return (name: providers[index].id.text, value: cached ?? providers[index].summary(of: classes, coding))
        }
        var view = AllocationCandidatesView()
        view.allocationRequests = search.candidates.map { plan($0, of: search) }
        view.providerSummaries = OrderedMap(summaries)
        return Direct(view)
    }

    /// Those with the most first. The search takes trees in this order.
    private static func sorted(_ providers: [Provider], byFree name: String) -> [Provider] {
        let free = providers.map { ($0.bounds[name]?.capacity ?? 0) - $0.used[name, default: 0] }
        return providers.indices.sorted { free[$0] > free[$1] }.map { providers[$0] }
    }

    private func parse(_ parameters: AllocationCandidatesQuery, _ call: Call) throws -> CandidateQuery {
        guard call.isByService || parameters.mostFree == nil else {
            throw InvalidField(.unknown([AllocationCandidatesQuery.mostFreeParameter]))
        }
        var query = CandidateQuery(allowsNesting: call.has(29))
        query.groups = try parameters.groups(call.coding(.query)).sorted { $0.key < $1.key }.map {
            try RequestGroup($0.value, suffix: $0.key, call)
        }
        let named = Set(query.groups.map(\.suffix)).subtracting([""])
        if let limit = parameters.limit.first { query.limit = min(query.limit, limit) }
        guard !parameters.groupPolicy.isEmpty || named.count < 2 else {
            throw Fault.invalid("group_policy must be 'none' or 'isolate', and is required with several named groups.")
        }
        query.isolatesGroups = parameters.groupPolicy == [.isolate]
        query.rootTraits = try SetCondition(traits: parameters.rootRequired, call)
        query.sameSubtrees = parameters.sameSubtree.map { Set(RequestGroup.words($0[...])) }
        guard query.sameSubtrees.allSatisfy({ $0.isSubset(of: named) }) else {
            throw Fault.invalid("same_subtree must list suffixes of request groups.").coded("query.bad_value")
        }
        let count = query.groups.flatMap(\.resources).count
        guard count > 0 else {
            throw Fault.invalid("At least one request group (`resources` or `resources{$S}`) is required.")
                .coded("query.missing_value")
        }
        guard count + named.count <= Self.maxSlots else {
            throw Fault.invalid("A query has at most \(Self.maxSlots) groups and resources.")
        }
        query.limit = min(query.limit, Self.maxFilledSlots / (count + named.count))
        for group in query.groups where group.resources.isEmpty {
            guard query.sameSubtrees.contains(where: { $0.contains(group.suffix) }) else {
                throw Fault.invalid("Request group '\(group.suffix)' has no resources, and is not in same_subtree.")
                    .coded("query.bad_value")
            }
        }
        return query
    }

    private func plan(_ chosen: [Int], of search: CandidateSearch) -> AllocationPlan {
        var amounts = Amounts()
        var mappings: [String: [ProviderID]] = [:]
        for (slot, index) in zip(search.slots, chosen) {
            let id = search.providers[index].id
            for (name, amount) in slot.resources { amounts[id, default: [:]][name, default: 0] += amount }
            let known = mappings[slot.group.suffix] ?? []
            if !known.contains(id) { mappings[slot.group.suffix] = known.isEmpty ? [id] : (known + [id]).sorted() }
        }
        var plan = AllocationPlan()
        plan.allocations = amounts.mapValues { AllocationPlan.Share(resources: $0) }
        plan.mappings = mappings
        return plan
    }
}

extension Provider {
    /// `classes` are those to show; `nil`: all.
    func summary(of classes: Set<String>? = nil, _ coding: Coding) -> Preencoded<ProviderSummary> {
        var summary = ProviderSummary()
        for (name, bounds) in bounds where classes?.contains(name) ?? true {
            summary.resources[name] = ProviderSummary.Resource {
                $0.capacity = bounds.capacity
                $0.used = used[name] ?? 0
            }
        }
        summary.traits = traits.sorted()
        summary.parentProviderUUID = parent
        summary.rootProviderUUID = root
        return Preencoded(summary, coding)
    }
}
