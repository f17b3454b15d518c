import JSON
package import PlatformKit

extension ResourceKind {
    package enum Consumer {}
}

/// What holds resources in placement: a server or a migration.
package typealias ConsumerID = ResourceID<ResourceKind.Consumer>
/// By resource class: `["VCPU": 2, "MEMORY_MB": 512]`.
package typealias ResourceAmounts = [String: Int]

extension ResourceID where Kind == ResourceKind.Consumer {
    /// A resource in its role as a consumer.
    package init<Holder>(_ holder: ResourceID<Holder>) { self.init(holder.text) }
}

/// What one consumer could hold or is to hold. A client can send a candidate back in a claim as it is.
package struct AllocationPlan: Document {
    /// What it takes from one provider.
    package struct Share: Document {
        @Field([.hasMembers, .each(.placementAmount)]) package var resources: ResourceAmounts
        @Field(.transient) package var generation: Ignored

        package init() {}
        package init(resources: ResourceAmounts) { self.resources = resources }
    }

    /// A share before microversion 1.12.
    private struct ListedShare: Document {
        /// Whose it is.
        struct Provider: Document {
            @Field package var uuid: ProviderID
        }

        @Field([.hasMembers, .each(.placementAmount)]) var resources: ResourceAmounts
        @Field var resourceProvider: Provider
    }

    @Field(.since(12)) package var allocations: [ProviderID: Share]
    @Field(["allocations", .until(11)]) private var listed: [ListedShare]
    /// The providers of each request group. A claim does not keep them.
    @Field([.since(34), .hasMembers, .each(.each(.providerUUID))]) package var mappings: [String: [ProviderID]] = [:]

    package init() {}

    package mutating func validate(_ coding: Coding) {
        for share in listed {
            allocations[share.resourceProvider.uuid, default: Share()].resources.merge(share.resources) { $1 }
        }
    }

    package func adapted(to coding: Coding) -> Self? {
        guard coding.minor < 12 else { return nil }
        var older = self
        older.listed = allocations.sorted { $0.key < $1.key }.map { id, share in
            var listed = ListedShare()
            listed.resources = share.resources
            listed.resourceProvider.uuid = id
            return listed
        }
        return older
    }
}

/// Replaces all allocations of one consumer.
package struct ClaimRequest: Document {
    @Field(.inline) package var plan: AllocationPlan
    @Field([.since(8), .placementName]) package var projectID: String
    @Field([.since(8), .placementName]) package var userID: String
    /// The generation that the client has seen, or null for a new consumer.
    @Field([.since(28), .required]) package var consumerGeneration: Int?
    @Field([.since(38), .require(String.self, "It must match [A-Z0-9_]+.", PlacementLimits.isWellFormed)])
    package var consumerType: String

    package init() {}
}

/// What a consumer holds. One that holds nothing has only `allocations`.
package struct ConsumerAllocationsView: Document {
    /// What it holds on one provider, with the provider's generation.
    package struct Share: Document {
        package var resources = ResourceAmounts()
        package var generation = 0

        package init() {}
    }

    package var allocations: [ProviderID: Share] = [:]
    @Field([.since(12), .omitsNil]) package var projectID: String?
    @Field([.since(12), .omitsNil]) package var userID: String?
    @Field([.since(28), .omitsNil]) package var consumerGeneration: Int?
    @Field([.since(38), .omitsNil]) package var consumerType: String?

    package init() {}
}

/// What consumers hold on a provider.
package struct ProviderAllocationsView: Document {
    /// What one of them holds.
    package struct Share: Document {
        package var resources = ResourceAmounts()
        @Field(.since(28)) package var consumerGeneration: Int

        package init() {}
    }

    package var allocations: [ConsumerID: Share] = [:]
    @Field("resource_provider_generation") package var generation: Int

    package init() {}
}

/// Whose allocations to add up.
package struct AllocationSumsQuery: Query {
    @Field(.placementName) package var projectID: String
    @Field(.placementName) package var userID: String?
    /// Also `all` or `unknown`.
    @Field([.since(38), .placementName]) package var consumerType: String?

    package init() {}
}

/// The sums of a project's allocations by consumer type, each with a `consumer_count`.
package struct AllocationSumsView: Document {
    @Field(.since(38)) package var usages: [String: ResourceAmounts] = [:]
    @Field(["usages", .until(37)]) private var total = ResourceAmounts()

    package init() {}

    package func adapted(to coding: Coding) -> Self? {
        guard coding.minor < 38 else { return nil }
        var older = self
        older.total = Dictionary(usages.values.joined().map { ($0.key, $0.value) }, uniquingKeysWith: +)
        older.total["consumer_count"] = nil
        return older
    }
}
