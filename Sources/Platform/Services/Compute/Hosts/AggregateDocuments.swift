import JSON
import PlatformKit
import ServiceAPI

/// `POST /os-aggregates`, and as an `Update` the `PUT` of one.
struct AggregateRequest: Document {
    static let envelope: Envelope = "aggregate"

    @Field([.ignoresNull, .printableName]) var name: String
    @Field(.zoneName) var availabilityZone: String?

    func validate(_ coding: Coding) throws {
        guard $name.isGiven || $availabilityZone.isGiven else { throw InvalidField("There is nothing to change.") }
    }
}

extension FieldOption {
    static let zoneName: FieldOption = [
        .printableName, .require(String.self, "It must not contain ':'.") { !$0.contains(":") },
    ]
}

/// `POST /os-aggregates/{id}/images`.
struct CacheImagesRequest: Document {
    /// One of the images.
    struct Image: Document {
        @Field([.uuid, .lowercased]) var id: ImageID
    }

    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.count(1...ServerLimits.maxItems)) var cache: [Image]

    func validate(_ coding: Coding) throws {
        guard Set(cache.map(\.id)).count == cache.count else {
            throw Fault.invalid("cache", "An image is named twice.")
        }
    }
}

extension AggregateView {
    init(_ aggregate: Aggregate, isNew: Bool = false) {
        self.init()
        id = aggregate.number
        uuid = aggregate.id
        name = aggregate.name
        availabilityZone = aggregate.zone
        createdAt = Moment(aggregate.createdAt)
        updatedAt = aggregate.updatedAt.map { Moment($0) }
        guard !isNew else { return }
        hosts = aggregate.hosts
        metadata = aggregate.metadata
    }
}

extension ComputeZoneView {
    init(_ name: String, of members: [Host], inDetail: Bool, at now: Int64) {
        self.init()
        zoneName = name
        zoneState.available = members.contains { !$0.isDisabled }
        guard inDetail else { return }
        hosts = members.reduce(into: [:]) { services, host in
            var state = ServiceState()
            state.available = host.isUp(at: now)
            state.active = !host.isDisabled
            state.updatedAt = Moment(host.updatedAt)
            services[host.name] = [Host.binary: state]
        }
    }
}
