import JSON
package import PlatformKit

/// Hosts with shared metadata.
package struct AggregateView: Document {
    package static let envelope: Envelope = "aggregate"

    package var id = 0
    @Field(.since(41)) package var uuid: AggregateID
    package var name = ""
    package var availabilityZone: String?
    @Field package var createdAt: Moment
    package var updatedAt, deletedAt: Moment?
    package var deleted = false
    /// The response to its creation lacks these two.
    @Field(.omitsUnset) package var hosts: [String] = []
    @Field(.omitsUnset) package var metadata: [String: String] = [:]

    package init() {}
}

/// The actions `add_host` and `remove_host` of an aggregate.
package struct AggregateHostRequest: Document {
    @Field package var host: String

    package init() {}
}

/// The action `set_metadata` of an aggregate.
package struct AggregateMetadataRequest: Document {
    package static let envelope: Envelope = "set_metadata"

    /// `nil` removes a key.
    @Field package var metadata: [String: String?]

    package init() {}
}

/// An availability zone of the compute service.
package struct ComputeZoneView: Document {
    /// Whether any of its hosts is enabled.
    package struct State: Document {
        package var available = false

        package init() {}
    }

    /// Whether a host's service is up, and whether it is enabled.
    package struct ServiceState: Document {
        package var available = false
        package var active = false
        @Field package var updatedAt: Moment

        package init() {}
    }

    package static let envelope = Envelope(nil, list: "availabilityZoneInfo")

    @Field("zoneName") package var zoneName: String
    @Field("zoneState") package var zoneState = State()
    /// By the names of the host and of its service. Only the detailed list has them.
    package var hosts: [String: [String: ServiceState]]?

    package init() {}
}

extension ComputeClient {
    package func zones() throws -> [ComputeZoneView] { try send("GET", ["os-availability-zone"]).view() }
}
