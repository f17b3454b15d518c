import JSON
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

    func list(_ call: Call) throws -> Reply {
        let mostFree = call.isByService ? call.query(PlacementClient.mostFreeParameter) : nil
        var query = try parse(
            mostFree == nil
                ? call : call.with(query: call.query.filter { $0.name != PlacementClient.mostFreeParameter }))
        var providers = try database.read { rows in
            for index in query.groups.indices { try query.groups[index].resolve(in: rows) }
            try NameKind.trait.check(query.rootTraits.names, in: rows)
            return try cache.providers(in: rows)
        }
        if let mostFree { providers = Self.sorted(providers, byFree: mostFree) }
        let search = try CandidateSearch(query, among: providers)
        var involved = Set(search.candidates.joined())
        if call.has(29) {
            involved.formUnion(Set(involved.map { providers[$0].root }).flatMap { search.trees[$0] ?? [] })
        }
        let classes = call.has(27) ? nil : Set(query.groups.flatMap(\.resources).map(\.name))
        let summaries = involved.sorted().map { JSONMember(providers[$0].id, summary(providers[$0], classes, call)) }
        let requests = search.candidates.map { request($0, of: search, call) }
        return Reply(200, ["allocation_requests": .array(requests), "provider_summaries": .object(summaries)])
    }

    /// Those with the most first. The search takes trees in this order.
    private static func sorted(_ providers: [Provider], byFree name: String) -> [Provider] {
        let free = providers.map { ($0.inventories[name]?.capacity ?? 0) - $0.used[name, default: 0] }
        return providers.indices.sorted { free[$0] > free[$1] }.map { providers[$0] }
    }

    private func parse(_ call: Call) throws -> CandidateQuery {
        var query = CandidateQuery(allowsNesting: call.has(29))
        query.groups = try suffixes(call).map { try RequestGroup(call, suffix: $0) }
        let named = Set(query.groups.map(\.suffix)).subtracting([""])
        if let text = call.query("limit") {
            guard let limit = Int(text), limit > 0 else { throw Fault.invalid("The limit must be a positive integer.") }
            query.limit = min(query.limit, limit)
        }
        let policy = call.query("group_policy")
        guard policy == "none" || policy == "isolate" || policy == nil && named.count < 2 else {
            throw Fault.invalid("group_policy must be 'none' or 'isolate', and is required with several named groups.")
        }
        query.isolatesGroups = policy == "isolate"
        query.rootTraits = try SetCondition(traits: call.query("root_required").map { [$0] } ?? [], call)
        query.sameSubtrees = call.query.filter { $0.name == "same_subtree" }.map {
            Set(RequestGroup.words($0.value[...]))
        }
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

    /// The suffixes of the request groups. Refuses parameters that the client's microversion does not have.
    private func suffixes(_ call: Call) throws -> [String] {
        let single = call.known(["limit": 16, "group_policy": 25, "root_required": 35])
        let grouped = call.known(["resources": 10, "required": 17, "member_of": 21, "in_tree": 31])
        var suffixes: Set<String> = []
        for (name, _) in call.query where name != "same_subtree" || !call.has(36) {
            if single.contains(name) {
                guard call.query.count(where: { $0.name == name }) == 1 else {
                    throw Fault.invalid("Query parameter '\(name)' may be specified only once.").coded(
                        "query.duplicate_key")
                }
                continue
            }
            guard let prefix = grouped.first(where: { name.hasPrefix($0) }) else { throw Fault.unexpected(name) }
            let suffix = String(name.dropFirst(prefix.count))
            let isNumber = suffix.utf8.allSatisfy { $0 &- 48 < 10 } && !suffix.hasPrefix("0")
            let isName = suffix.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) }
            guard suffix.isEmpty || suffix.count <= 64 && (call.has(25) && isNumber || call.has(33) && isName) else {
                throw Fault.unexpected(name)
            }
            suffixes.insert(suffix)
        }
        return suffixes.sorted()
    }

    private func request(_ chosen: [Int], of search: CandidateSearch, _ call: Call) -> JSONValue {
        var amounts = Amounts()
        var mappings: [String: Set<String>] = [:]
        for (slot, index) in zip(search.slots, chosen) {
            let id = search.providers[index].id
            for (name, amount) in slot.resources { amounts[id, default: [:]][name, default: 0] += amount }
            mappings[slot.group.suffix, default: []].insert(id)
        }
        let byProvider = JSONValue(amounts) { resources in ["resources": JSONValue(resources) { .integer($0) }] }
        guard call.has(12) else {
            let list = (byProvider.members ?? []).map {
                $0.value.adding("resource_provider", ["uuid": .string($0.name)])
            }
            return ["allocations": .array(list)]
        }
        let request: JSONValue = ["allocations": byProvider]
        return request.adding("mappings", JSONValue(mappings) { JSONValue(sorted: $0) }, if: call.has(34))
    }

    /// `classes` are those to show; `nil`: all.
    private func summary(_ provider: Provider, _ classes: Set<String>?, _ call: Call) -> JSONValue {
        let resources = provider.inventories.compactMap { name, inventory -> JSONMember? in
            guard classes?.contains(name) ?? true else { return nil }
            return JSONMember(
                name, ["capacity": .integer(inventory.capacity), "used": .integer(provider.used[name] ?? 0)])
        }
        let summary: JSONValue = ["resources": .object(resources)]
        return summary.adding("traits", .array(provider.traits.sorted().map { .string($0) }), if: call.has(17))
            .adding("parent_provider_uuid", JSONValue(provider.parent), if: call.has(29))
            .adding("root_provider_uuid", .string(provider.root), if: call.has(29))
    }
}
