import JSON
import PlatformKit
import ServiceAPI

extension ResourceType {
    static let catalog = [region, catalogService, endpoint]

    /// A region is known by its id, which the template may choose. Keystone ignores `enabled`.
    private static let region: ResourceType = {
        let api = RESTResource(collection: .regions, identity: .marker("description"))
        return api.type(
            "OS::Keystone::Region", "A region of the service catalog.",
            [
                .string("id"), .string("description").updatable, .reference("parent_region", .regions).updatable,
                .boolean("enabled").or(true).unsent.updatable,
            ]
        ).with { type in
            type.claims = { region in region["id"].map { [region.key(values: [$0])] } ?? [] }
        }
    }()

    private static let catalogService = RESTResource(collection: .services).type(
        "OS::Keystone::Service", "A service in the catalog.",
        [
            .string("name").updatable, .string("description").updatable, .string("type").required.updatable,
            .boolean("enabled").or(true).updatable,
        ])

    private static let endpoint = RESTResource(collection: .endpoints).type(
        "OS::Keystone::Endpoint", "An address of a service in the catalog.",
        [
            .string("name").updatable, .reference("region", .regions).updatable,
            .reference("service", .services).required.updatable, .string("url").required.updatable,
            .string("interface").oneOf("public", "internal", "admin").required.updatable,
            .boolean("enabled").or(true).updatable,
        ])

    static let hostAggregate: ResourceType = {
        let api = RESTResource(collection: .aggregates, special: ["hosts", "metadata"]) { _, _ in
        } extra: { aggregate in
            // What a template leaves out may be managed by hand.
            if aggregate.changed.contains("metadata") { try setMetadata(of: aggregate) }
            if aggregate.changed.contains("hosts") { try setHosts(aggregate["hosts"]?.strings ?? [], of: aggregate) }
            return true
        }
        return api.type(
            "OS::Nova::HostAggregate", "A group of hosts.",
            [
                .string("name").updatable, .string("availability_zone").updatable, .list("hosts").unsent.updatable,
                .map("metadata").unsent.updatable,
            ]
        ).with { type in
            type.delete = { aggregate in
                try setHosts([], of: aggregate)
                return try api.delete(aggregate)
            }
        }
    }()

    private static func setHosts(_ wanted: [String], of aggregate: Resource) throws {
        guard let present = try aggregate.session.find(AggregateView.self, aggregate.id, in: .aggregates)?.hosts else {
            return
        }
        let changes =
            wanted.filter { !present.contains($0) }.map { ("add_host", $0) }
            + present.filter { !wanted.contains($0) }.map { ("remove_host", $0) }
        for (action, host) in changes {
            try aggregate.session.send(
                "POST", .aggregates, [aggregate.id, "action"],
                body: AggregateHostRequest { $0.host = host }.requestBody(in: Envelope(action)))
        }
    }

    private static func setMetadata(of aggregate: Resource) throws {
        let present = try aggregate.session.find(AggregateView.self, aggregate.id, in: .aggregates)?.metadata ?? [:]
        var request = AggregateMetadataRequest()
        request.metadata = present.filter { $0.key != "availability_zone" }.mapValues { _ in nil }
        for entry in aggregate["metadata"]?.entries ?? [] { request.metadata[entry.name] = entry.value.plainText }
        guard !request.metadata.isEmpty else { return }
        try aggregate.session.send("POST", .aggregates, [aggregate.id, "action"], body: request.requestBody())
    }
}
