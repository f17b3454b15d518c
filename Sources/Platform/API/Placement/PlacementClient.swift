import JSON
package import PlatformKit

/// The placement API, as other services use it. Calls block. Ids of providers, consumers and aggregates are UUIDs.
package struct PlacementClient: Sendable {
    /// Amounts by resource class: `["VCPU": 2, "MEMORY_MB": 512]`.
    package typealias Resources = [String: Int]

    /// What a provider has of one resource class. Its capacity is `(total - reserved) * allocationRatio`.
    package struct Inventory: Hashable, Sendable {
        package var total, reserved, maxUnit: Int
        package var allocationRatio: Double

        /// `maxUnit` is the most that one consumer may claim; by default `total`.
        package init(total: Int, reserved: Int = 0, allocationRatio: Double = 1, maxUnit: Int? = nil) {
            (self.total, self.reserved, self.maxUnit) = (total, reserved, maxUnit ?? total)
            self.allocationRatio = allocationRatio
        }
    }

    /// What a provider must offer.
    package struct Request: Sendable {
        /// Amounts of 0 are ignored, but one must be larger.
        package var resources: Resources
        package var requiredTraits: Set<String> = []
        package var forbiddenTraits: Set<String> = []
        /// The provider must be in at least one aggregate of each set.
        package var memberOf: [Set<String>] = []
        package var forbiddenAggregates: Set<String> = []
        /// Only this provider.
        package var provider: String?
        package var limit: Int?
        /// A resource class. With a limit, the candidates are then those that have the most of it free.
        package var mostFree: String?

        package init(resources: Resources) { self.resources = resources }
    }

    /// A provider that can satisfy a request by itself, with its state before the claim.
    package struct Candidate: Sendable {
        package let provider: String
        package let capacity, used: Resources
        package let traits: [String]
    }

    /// All that one consumer, such as a server or a migration, holds.
    package struct Allocation: Hashable, Sendable {
        package var consumer, project, user: String
        /// `INSTANCE` or `MIGRATION`.
        package var type: String
        /// By provider. Writing an empty one releases the consumer's resources.
        package var resources: [String: Resources]

        package init(
            consumer: String, project: String, user: String, type: String = "INSTANCE", resources: [String: Resources]
        ) {
            (self.consumer, self.project, self.user) = (consumer, project, user)
            (self.type, self.resources) = (type, resources)
        }
    }

    /// A parameter of `GET /allocation_candidates` that only services may use.
    package static let mostFreeParameter = "ringfort_most_free"

    /// How often a change is repeated when someone else has changed the same provider or consumer.
    private static let maxAttempts = 20

    private let service: LocalService
    private let requestID: String

    /// Acts with a service's rights: the caller has authorized the work.
    package init(_ service: LocalService, requestID: String) {
        self.service = service
        self.requestID = requestID
    }

    // MARK: Providers

    /// Creates or renames a provider, and gives it these totals. An inventory that it has keeps its other settings as
    /// far as they fit, and one that is not named stays as it is.
    package func ensureProvider(_ id: String, name: String, totals: [String: Inventory]) throws {
        let path = ["resource_providers", id]
        if let known = try find(path) {
            if known["name"]?.string != name { try send("PUT", path, body: ["name": .string(name)]) }
        } else {
            do {
                try send("POST", ["resource_providers"], body: ["uuid": .string(id), "name": .string(name)])
            } catch let fault as Fault where fault.status == 409 {
                if try find(path) == nil { throw fault }
            }
        }
        try update(id, "inventories") { current in
            let changed = totals.map { name, inventory in
                JSONMember(name, current[name].map(inventory.resizing) ?? inventory.json)
            }
            return .object((current.members ?? []).filter { totals[$0.name] == nil } + changed)
        }
    }

    /// The traits that a provider has.
    package func traits(of provider: String) throws -> Set<String> {
        Set((try send("GET", ["resource_providers", provider, "traits"])["traits"]?.array ?? []).compactMap(\.string))
    }

    /// Changes a provider's traits atomically: `{ $0.insert("COMPUTE_STATUS_DISABLED") }`. Creates `CUSTOM_` traits.
    package func changeTraits(of provider: String, _ change: (inout Set<String>) -> Void) throws {
        try changeSet("traits", of: provider) { traits in
            let before = traits
            change(&traits)
            for name in traits.subtracting(before) where name.hasPrefix("CUSTOM_") {
                try send("PUT", ["traits", name])
            }
        }
    }

    /// Changes the aggregates that a provider is in, atomically.
    package func changeAggregates(of provider: String, _ change: (inout Set<String>) -> Void) throws {
        try changeSet("aggregates", of: provider, change)
    }

    /// Deletes a provider unless it is gone. Throws a 409 `Fault` while it has allocations.
    package func deleteProvider(_ id: String) throws { _ = try find(["resource_providers", id], method: "DELETE") }

    // MARK: Scheduling

    /// The providers that can satisfy a request now. Throws a 400 `Fault` for an unknown trait or resource class.
    package func candidates(_ request: Request) throws -> [Candidate] {
        guard !request.memberOf.contains(where: \.isEmpty) else { return [] }
        let body = try send("GET", ["allocation_candidates"], query: request.query)
        let providers = Set(
            (body["allocation_requests"]?.array ?? []).compactMap { candidate in
                candidate["allocations"]?.members.flatMap { $0.count == 1 ? $0.first?.name : nil }
            })
        return (body["provider_summaries"]?.members ?? []).filter { providers.contains($0.name) }.map { summary in
            let resources = summary.value["resources"]
            return Candidate(
                provider: summary.name, capacity: Self.amounts(resources, "capacity"),
                used: Self.amounts(resources, "used"),
                traits: (summary.value["traits"]?.array ?? []).compactMap(\.string))
        }
    }

    /// Names the first constraint that leaves no provider, as a clause such as "no host has 8 VCPU free".
    /// `nil` if the request has a candidate.
    package func explainEmpty(_ request: Request) throws -> String? {
        var partial = Request(resources: [:])
        (partial.provider, partial.limit) = (request.provider, 1)
        var steps: [(reason: String, add: (inout Request) -> Void)] = []
        for (name, amount) in request.resources.sorted(by: { $0.key < $1.key }) where amount > 0 {
            steps.append(("has \(amount) \(name) free", { $0.resources[name] = amount }))
        }
        steps.append(("is in the required aggregate or availability zone", { $0.memberOf = request.memberOf }))
        steps.append(("is outside the excluded aggregates", { $0.forbiddenAggregates = request.forbiddenAggregates }))
        for name in request.requiredTraits.sorted() {
            steps.append(("has the trait \(name)", { $0.requiredTraits.insert(name) }))
        }
        for name in request.forbiddenTraits.sorted() {
            steps.append(("is without the trait \(name)", { $0.forbiddenTraits.insert(name) }))
        }
        for (index, step) in steps.enumerated() {
            step.add(&partial)
            if try candidates(partial).isEmpty { return "no \(index == 0 ? "" : "remaining ")host \(step.reason)" }
        }
        return nil
    }

    // MARK: Allocations

    /// Replaces what each consumer holds, all in one transaction. Safe to repeat.
    /// - Returns: false, with nothing changed, if a provider has no room or is gone.
    package func claim(_ allocations: [Allocation]) throws -> Bool { try write { allocations } }

    /// Starts a migration in one transaction: `migration` takes over what the consumer holds now, and the consumer
    /// gets `allocation`. Safe to repeat. To confirm, `release(migration)`; to revert, `moveBack`.
    /// - Returns: false, with nothing changed, if the destination has no room.
    package func move(_ allocation: Allocation, keepingOldAs migration: String) throws -> Bool {
        try write {
            guard try self.allocation(of: migration) == nil, var old = try self.allocation(of: allocation.consumer)
            else { return [allocation] }
            (old.consumer, old.type) = (migration, "MIGRATION")
            return [allocation, old]
        }
    }

    /// Reverts `move`: the consumer gets what `migration` holds. Does nothing if that is nothing.
    package func moveBack(_ consumer: String, from migration: String) throws {
        let isDone = try write {
            guard var held = try allocation(of: migration) else { return [] }
            var restored = held
            (restored.consumer, restored.type, held.resources) = (consumer, "INSTANCE", [:])
            return [restored, held]
        }
        guard isDone else { throw Fault.conflict("The resources of \(consumer) could not be moved back.") }
    }

    /// Releases all that a consumer holds, if anything.
    package func release(_ consumer: String) throws { _ = try find(["allocations", consumer], method: "DELETE") }

    /// `nil` if the consumer holds nothing.
    package func allocation(of consumer: String) throws -> Allocation? {
        let body = try send("GET", ["allocations", consumer])
        guard let project = body["project_id"]?.string, let user = body["user_id"]?.string else { return nil }
        return Allocation(
            consumer: consumer, project: project, user: user, type: body["consumer_type"]?.string ?? "INSTANCE",
            resources: Self.resources(body))
    }

    /// What each consumer holds on a provider.
    package func allocations(on provider: String) throws -> [String: Resources] {
        Self.resources(try send("GET", ["resource_providers", provider, "allocations"]))
    }

    /// The sum of the allocations on a provider.
    package func usages(ofProvider id: String) throws -> Resources {
        Self.amounts(try send("GET", ["resource_providers", id, "usages"])["usages"])
    }

    /// The sum of a project's allocations of one consumer type, or of `all`, and their number as `consumer_count`.
    package func usages(ofProject id: String, type: String = "INSTANCE") throws -> Resources {
        let body = try send("GET", ["usages"], query: [("project_id", id), ("consumer_type", type)])
        return Self.amounts(body["usages"]?[type])
    }

    // MARK: Requests

    private func write(_ prepare: () throws -> [Allocation]) throws -> Bool {
        do {
            try retryingConflicts {
                let members = try prepare().map { allocation in
                    let generation = try send("GET", ["allocations", allocation.consumer])["consumer_generation"]
                    return JSONMember(allocation.consumer, allocation.json(generation: generation ?? .null))
                }
                if !members.isEmpty { try send("POST", ["allocations"], body: .object(members)) }
            }
            return true
        } catch PlacementFault.noRoom {
            return false
        }
    }

    private func changeSet(_ name: String, of provider: String, _ change: (inout Set<String>) throws -> Void) throws {
        try update(provider, name) { current in
            let before = Set((current.array ?? []).compactMap(\.string))
            var after = before
            try change(&after)
            return after == before ? nil : .array(after.map { .string($0) })
        }
    }

    /// Reads a part of a provider, and writes what `change` returns unless that is `nil`.
    private func update(_ provider: String, _ part: String, _ change: (JSONValue) throws -> JSONValue?) throws {
        try retryingConflicts {
            let path = ["resource_providers", provider, part]
            let current = try send("GET", path)
            guard let new = try change(current[part] ?? .null) else { return }
            try send("PUT", path, body: current.with([JSONMember(part, new)]))
        }
    }

    private func retryingConflicts(_ body: () throws -> Void) throws {
        for _ in 1..<Self.maxAttempts {
            do { return try body() } catch PlacementFault.generationConflict {}
        }
        try body()
    }

    private func find(_ path: [String], method: String = "GET") throws -> JSONValue? {
        do { return try send(method, path) } catch let fault as Fault where fault.status == 404 { return nil }
    }

    @discardableResult
    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> JSONValue {
        let caller = Caller.service("placement-client", in: "service")
        return try service.send(method, path, query: query, body: body, as: caller, requestID: requestID).body ?? .null
    }

    private static func amounts(_ object: JSONValue?, _ field: String? = nil) -> Resources {
        var amounts = Resources()
        for member in object?.members ?? [] {
            amounts[member.name] = (field.flatMap { member.value[$0] } ?? member.value).integer
        }
        return amounts
    }

    private static func resources(_ body: JSONValue) -> [String: Resources] {
        Dictionary((body["allocations"]?.members ?? []).map { ($0.name, amounts($0.value["resources"])) }) { $1 }
    }
}

extension PlacementClient.Inventory {
    /// An existing inventory with this total. A `max_unit` that was the whole total follows it.
    fileprivate func resizing(_ existing: JSONValue) -> JSONValue {
        var changes = [JSONMember("total", .integer(total))]
        if existing["max_unit"]?.integer == existing["total"]?.integer {
            changes.append(JSONMember("max_unit", .integer(maxUnit)))
        }
        // Placement refuses to reserve more than there is.
        if let reserved = existing["reserved"]?.integer, reserved > total {
            changes.append(JSONMember("reserved", .integer(total)))
        }
        return existing.with(changes)
    }

    fileprivate var json: JSONValue {
        [
            "total": .integer(total), "reserved": .integer(reserved), "max_unit": .integer(maxUnit),
            "allocation_ratio": .number(allocationRatio),
        ]
    }
}

extension PlacementClient.Request {
    fileprivate var query: [(name: String, value: String)] {
        let amounts = resources.filter { $0.value > 0 }.map { "\($0.key):\($0.value)" }
        var query = [(name: "resources", value: amounts.joined(separator: ","))]
        let traits = Array(requiredTraits) + forbiddenTraits.map { "!" + $0 }
        if !traits.isEmpty { query.append(("required", traits.joined(separator: ","))) }
        for set in memberOf { query.append(("member_of", "in:" + set.joined(separator: ","))) }
        if !forbiddenAggregates.isEmpty {
            query.append(("member_of", "!in:" + forbiddenAggregates.joined(separator: ",")))
        }
        if let provider { query.append(("in_tree", provider)) }
        if let mostFree { query.append((PlacementClient.mostFreeParameter, mostFree)) }
        if let limit { query.append(("limit", "\(limit)")) }
        return query
    }
}

extension PlacementClient.Allocation {
    fileprivate func json(generation: JSONValue) -> JSONValue {
        let providers = resources.compactMap { provider, amounts -> JSONMember? in
            let members = amounts.filter { $0.value > 0 }.map { JSONMember($0.key, .integer($0.value)) }
            return members.isEmpty ? nil : JSONMember(provider, ["resources": .object(members)])
        }
        return [
            "allocations": .object(providers), "project_id": .string(project), "user_id": .string(user),
            "consumer_type": .string(type), "consumer_generation": generation,
        ]
    }
}
