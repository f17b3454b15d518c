import JSON
package import PlatformKit

extension ResourceKind {
    package enum Aggregate {}
}

package typealias AggregateID = ResourceID<ResourceKind.Aggregate>

/// A provider's name and its place in a tree.
package struct UpdateProviderRequest: Document {
    @Field(.length(1...200)) package var name: String
    @Field([.since(14), .providerUUID]) package var parentProviderUUID: ProviderID?

    package init() {}
}

/// A new resource provider.
package struct CreateProviderRequest: Document {
    @Field([.notNull, .providerUUID]) package var uuid: ProviderID?
    @Field(.inline) package var fields: UpdateProviderRequest

    package init() {}
}

/// A resource provider.
package struct ResourceProviderView: Document {
    package static let envelope = Envelope(nil, list: "resource_providers")
    /// What it links to, with the first microversion that does so.
    package static let parts: KeyValuePairs = [
        "inventories": 0, "usages": 0, "aggregates": 1, "traits": 6, "allocations": 11,
    ]

    package var uuid = ProviderID.blank
    package var name = ""
    package var generation = 0
    package var links: [LinkView] = []
    @Field(.since(14)) package var parentProviderUUID: ProviderID?
    @Field(.since(14)) package var rootProviderUUID: ProviderID

    package init() {}

    package func adapted(to coding: Coding) -> Self? {
        guard coding.minor < 11 else { return nil }
        var older = self
        for (part, minor) in Self.parts where minor > coding.minor { older.links.removeAll { $0.rel == part } }
        return older
    }
}

/// What a provider has of one resource class. Its capacity is `(total - reserved) * allocationRatio`.
package struct ResourceInventory: Document, Hashable {
    @Field(.placementAmount) package var total: Int
    @Field(.range(0...PlacementLimits.maxAmount)) package var reserved = 0
    @Field(.placementAmount) package var minUnit = 1
    @Field(.placementAmount) package var maxUnit = PlacementLimits.maxAmount
    @Field(.placementAmount) package var stepSize = 1
    @Field(.allocationRatio) package var allocationRatio = 1.0

    package init() {}

    /// `maxUnit` is the most that one consumer may claim; by default `total`.
    package init(total: Int, reserved: Int = 0, allocationRatio: Double = 1, maxUnit: Int? = nil) {
        self.init()
        self.total = total
        self.reserved = reserved
        self.allocationRatio = allocationRatio
        self.maxUnit = maxUnit ?? total
    }

    package func validate(_ coding: Coding) throws {
        let mayReserveAll = coding.minor >= 26
        guard reserved < total || reserved == total && mayReserveAll else {
            let relation = mayReserveAll ? "greater than" : "greater than or equal to"
            throw Fault.invalid("Invalid inventory. The reserved value is \(relation) total.")
        }
    }
}

extension FieldOption {
    fileprivate static let allocationRatio = require(
        Double.self, "It must be from 0 to 3.40282e38.", keywords: ["minimum": 0, "maximum": .number(3.40282e38)]
    ) { (0...3.40282e38).contains($0) }
}

/// All inventories of a provider by resource class, as they are shown and replaced.
package struct ProviderInventories: Document {
    @Field package var inventories: [String: ResourceInventory]
    @Field("resource_provider_generation") package var generation: Int

    package init() {}
}

/// The traits of a provider, as they are shown and replaced.
package struct ProviderTraits: Document {
    @Field(.each(.placementName)) package var traits: [String]
    @Field("resource_provider_generation") package var generation: Int

    package init() {}
}

/// The aggregates of a provider, as they are shown and replaced.
package struct ProviderAggregates: Document {
    @Field package var aggregates: [AggregateID]
    @Field(["resource_provider_generation", .since(19)]) package var generation: Int

    package init() {}
}

/// The sum of the allocations on a provider.
package struct ProviderUsagesView: Document {
    package var usages = ResourceAmounts()
    @Field("resource_provider_generation") package var generation: Int

    package init() {}
}
