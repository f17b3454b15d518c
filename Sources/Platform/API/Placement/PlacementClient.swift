import JSON
package import PlatformKit

/// The placement API, as other services use it. Calls block. Ids of providers, consumers and aggregates are UUIDs.
package struct PlacementClient: Sendable {
    package typealias Resources = ResourceAmounts
    package typealias Inventory = ResourceInventory

    /// What a provider must offer.
    package struct Request: Sendable {
        /// Amounts of 0 are ignored, but one must be larger.
        package var resources: Resources
        package var requiredTraits: Set<String> = []
        package var forbiddenTraits: Set<String> = []
        /// The provider must be in at least one aggregate of each set.
        package var memberOf: [Set<AggregateID>] = []
        package var forbiddenAggregates: Set<AggregateID> = []
        /// Only this provider.
        package var provider: ProviderID?
        package var limit: Int?
        /// A resource class. With a limit, the candidates are then those that have the most of it free.
        package var mostFree: String?

        package init(resources: Resources) { self.resources = resources }
    }

    /// A provider that can satisfy a request by itself, with its state before the claim.
    package struct Candidate: Sendable {
        package let provider: ProviderID
        package let capacity, used: Resources
        package let traits: [String]
    }

    /// All that one consumer, such as a server or a migration, holds.
    package struct Allocation: Hashable, Sendable {
        package var consumer: ConsumerID
        package var project, user: String
        /// `INSTANCE` or `MIGRATION`.
        package var type: String
        /// By provider. Writing an empty one releases the consumer's resources.
        package var resources: [ProviderID: Resources]

        package init(
            consumer: ConsumerID, project: String, user: String, type: String = "INSTANCE",
            resources: [ProviderID: Resources]
        ) {
            self.consumer = consumer
            self.project = project
            self.user = user
            self.type = type
            self.resources = resources
        }
    }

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
    package func ensureProvider(_ id: ProviderID, name: String, totals: [String: Inventory]) throws {
        let path = ["resource_providers", id.text]
        var request = CreateProviderRequest()
        request.uuid = id
        request.fields.name = name
        if let known = try find(path)?.view(ResourceProviderView.self) {
            if known.name != name { try send("PUT", path, body: request.fields.requestBody()) }
        } else {
            do {
                try send("POST", ["resource_providers"], body: request.requestBody())
            } catch let fault as Fault where fault.status == 409 {
                if try find(path) == nil { throw fault }
            }
        }
        try update(id, "inventories") { (part: inout ProviderInventories) in
            part.inventories.merge(totals) { $0.resized(to: $1) }
            return true
        }
    }

    /// The traits that a provider has.
    package func traits(of provider: ProviderID) throws -> Set<String> {
        Set(try send("GET", ["resource_providers", provider.text, "traits"]).view(ProviderTraits.self).traits)
    }

    /// Changes a provider's traits atomically: `{ $0.insert("COMPUTE_STATUS_DISABLED") }`. Creates `CUSTOM_` traits.
    package func changeTraits(of provider: ProviderID, _ change: (inout Set<String>) -> Void) throws {
        try changeSet("traits", \ProviderTraits.traits, of: provider) { (traits: inout Set<String>) in
            let before = traits
            change(&traits)
            for name in traits.subtracting(before) where name.hasPrefix("CUSTOM_") {
                try send("PUT", ["traits", name])
            }
        }
    }

    /// Changes the aggregates that a provider is in, atomically.
    package func changeAggregates(of provider: ProviderID, _ change: (inout Set<AggregateID>) -> Void) throws {
        try changeSet("aggregates", \ProviderAggregates.aggregates, of: provider, change)
    }

    /// Deletes a provider unless it is gone. Throws a 409 `Fault` while it has allocations.
    package func deleteProvider(_ id: ProviderID) throws {
        _ = try find(["resource_providers", id.text], method: "DELETE")
    }

    // MARK: Scheduling

    /// The providers that can satisfy a request now. Throws a 400 `Fault` for an unknown trait or resource class.
    package func candidates(_ request: Request) throws -> [Candidate] {
        guard !request.memberOf.contains(where: \.isEmpty) else { return [] }
        let view: AllocationCandidatesView = try send("GET", ["allocation_candidates"], query: request.query.parameters)
            .view()
        let providers = Set(
            view.allocationRequests.compactMap { $0.allocations.count == 1 ? $0.allocations.first?.key.text : nil })
        return view.providerSummaries.entries.filter { providers.contains($0.name) }.map { id, summary in
            let resources = summary.view.resources
            return Candidate(
                provider: ProviderID(id), capacity: resources.mapValues { $0.capacity },
                used: resources.mapValues { $0.used }, traits: summary.view.traits)
        }
    }

    /// Names the first constraint that leaves no provider, as a clause such as "no host has 8 VCPU free".
    /// `nil` if the request has a candidate.
    package func explainEmpty(_ request: Request) throws -> String? {
        var partial = Request(resources: [:])
        partial.provider = request.provider
        partial.limit = 1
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
    package func move(_ allocation: Allocation, keepingOldAs migration: ConsumerID) throws -> Bool {
        try write {
            guard try self.allocation(of: migration) == nil, var old = try self.allocation(of: allocation.consumer)
            else { return [allocation] }
            old.consumer = migration
            old.type = "MIGRATION"
            return [allocation, old]
        }
    }

    /// Reverts `move`: the consumer gets what `migration` holds. Does nothing if that is nothing.
    package func moveBack(_ consumer: ConsumerID, from migration: ConsumerID) throws {
        let isDone = try write {
            guard var held = try allocation(of: migration) else { return [] }
            var restored = held
            restored.consumer = consumer
            restored.type = "INSTANCE"
            held.resources = [:]
            return [restored, held]
        }
        guard isDone else { throw Fault.conflict("The resources of \(consumer) could not be moved back.") }
    }

    /// Releases all that a consumer holds, if anything.
    package func release(_ consumer: ConsumerID) throws {
        _ = try find(["allocations", consumer.text], method: "DELETE")
    }

    /// `nil` if the consumer holds nothing.
    package func allocation(of consumer: ConsumerID) throws -> Allocation? {
        let view = try show(consumer)
        guard let project = view.projectID, let user = view.userID, let type = view.consumerType else { return nil }
        return Allocation(
            consumer: consumer, project: project, user: user, type: type,
            resources: view.allocations.mapValues(\.resources))
    }

    /// What each consumer holds on a provider.
    package func allocations(on provider: ProviderID) throws -> [ConsumerID: Resources] {
        try send("GET", ["resource_providers", provider.text, "allocations"]).view(ProviderAllocationsView.self)
            .allocations.mapValues(\.resources)
    }

    /// The sum of the allocations on a provider.
    package func usages(ofProvider id: ProviderID) throws -> Resources {
        try send("GET", ["resource_providers", id.text, "usages"]).view(ProviderUsagesView.self).usages
    }

    /// The sum of a project's allocations of one consumer type, or of `all`, and their number as `consumer_count`.
    package func usages(ofProject id: String, type: String = "INSTANCE") throws -> Resources {
        var query = AllocationSumsQuery()
        query.projectID = id
        query.consumerType = type
        return try send("GET", ["usages"], query: query.parameters).view(AllocationSumsView.self).usages[type] ?? [:]
    }

    // MARK: Requests

    private func show(_ consumer: ConsumerID) throws -> ConsumerAllocationsView {
        try send("GET", ["allocations", consumer.text]).view()
    }

    private func write(_ prepare: () throws -> [Allocation]) throws -> Bool {
        do {
            try retryingConflicts {
                let claims = try prepare().map {
                    (name: $0.consumer.text, value: $0.claim(generation: try show($0.consumer).consumerGeneration))
                }
                if !claims.isEmpty { try send("POST", ["allocations"], body: OrderedMap(claims).requestBody()) }
            }
            return true
        } catch PlacementFault.noRoom {
            return false
        }
    }

    private func changeSet<Part: Document, Item>(
        _ name: String, _ items: WritableKeyPath<Part, [Item]>, of provider: ProviderID,
        _ change: (inout Set<Item>) throws -> Void
    ) throws {
        try update(provider, name) { (part: inout Part) in
            let before = Set(part[keyPath: items])
            var after = before
            try change(&after)
            part[keyPath: items] = Array(after)
            return after != before
        }
    }

    /// Reads a part of a provider, and writes it back if `change` returns true.
    private func update<Part: Document>(_ provider: ProviderID, _ name: String, _ change: (inout Part) throws -> Bool)
        throws
    {
        try retryingConflicts {
            let path = ["resource_providers", provider.text, name]
            var part: Part = try send("GET", path).view()
            if try change(&part) { try send("PUT", path, body: part.requestBody()) }
        }
    }

    private func retryingConflicts(_ body: () throws -> Void) throws {
        for _ in 1..<Self.maxAttempts {
            do { return try body() } catch PlacementFault.generationConflict {}
        }
        try body()
    }

    private func find(_ path: [String], method: String = "GET") throws -> Reply? {
        try unlessMissing { try send(method, path) }
    }

    @discardableResult
    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        let caller = Caller.service("placement-client", in: "service")
        return try service.send(method, path, query: query, body: body, as: caller, requestID: requestID)
    }
}

extension ResourceInventory {
    /// With the total of another. A `max_unit` that was the whole total follows it.
    fileprivate func resized(to other: ResourceInventory) -> ResourceInventory {
        var resized = self
        resized.total = other.total
        if maxUnit == total { resized.maxUnit = other.maxUnit }
        // Placement refuses to reserve more than there is.
        resized.reserved = min(reserved, other.total)
        return resized
    }
}

extension PlacementClient.Request {
    fileprivate var query: AllocationCandidatesQuery {
        var query = AllocationCandidatesQuery()
        query.group.resources = [resources.filter { $0.value > 0 }.map { "\($0):\($1)" }.joined(separator: ",")]
        let traits = Array(requiredTraits) + forbiddenTraits.map { "!" + $0 }
        if !traits.isEmpty { query.group.required = [traits.joined(separator: ",")] }
        query.group.memberOf = memberOf.map { "in:" + $0.map(\.text).joined(separator: ",") }
        query.group.memberOf += forbiddenAggregates.map { "!\($0)" }
        if let provider { query.group.inTree = [provider] }
        if let limit { query.limit = [limit] }
        query.mostFree = mostFree
        return query
    }
}

extension PlacementClient.Allocation {
    fileprivate func claim(generation: Int?) -> ClaimRequest {
        var request = ClaimRequest()
        request.plan.allocations = resources.compactMapValues { amounts in
            let positive = amounts.filter { $0.value > 0 }
            return positive.isEmpty ? nil : AllocationPlan.Share(resources: positive)
        }
        request.projectID = project
        request.userID = user
        request.consumerType = type
        request.consumerGeneration = generation
        return request
    }
}
