import JSON
import PlatformKit

extension ResourceType {
    private static let subport: [Property] = [
        .reference("port", .ports).required, .string("segmentation_type").required,
        .integer("segmentation_id").required,
    ]

    static let trunk = RESTResource(collection: .trunks, special: ["sub_ports"], extra: applySubports).type(
        "OS::Neutron::Trunk", "A port that carries other ports as VLANs.",
        networkCommon + [
            adminState, .reference("port", .ports).required, .list("sub_ports", of: subport).unsent.updatable,
        ],
        attributes: "port_id"
    ).with { type in
        type.claims = { trunk in
            let subports = try trunk.resolved("sub_ports")?.elements.compactMap { $0["port"] } ?? []
            return Set(try (subports + [trunk.resolved("port") ?? .null]).map { trunk.key(values: [$0]) })
        }
    }

    private static func applySubports(_ trunk: Resource) throws -> Bool {
        let wanted = Set(
            try (trunk["sub_ports"]?.elements ?? []).map {
                try Property.apiBody($0, subport, trunk.session).sortedByKey
            })
        let present = Set(try trunk.show()["sub_ports"]?.elements.map(\.sortedByKey) ?? [])
        for (action, ports) in [
            ("remove_subports", present.subtracting(wanted)), ("add_subports", wanted.subtracting(present)),
        ]
        where !ports.isEmpty {
            try trunk.session.send("PUT", .trunks, [trunk.id, action], body: ["sub_ports": .array(Array(ports))])
        }
        return true
    }

    static let extraRoutes = ResourceType(
        "OS::Neutron::ExtraRouteSet", "Static routes of a router, beside those that others have added.",
        [
            .reference("router", .routers).required,
            .list("routes", of: [.string("destination").required, .string("nexthop").required]).updatable,
        ]
    ).with { type in
        @Sendable func shared(_ resource: Resource) throws -> [JSONValue] {
            try resource.relatives([resource.row.kind], withID: resource.id).flatMap {
                $0.data["routes"]?.elements ?? []
            }
        }
        // Routes are recorded before they are added, so that a crash leaves none that a deletion would miss.
        @Sendable func keepOnly(_ wanted: Set<JSONValue>, of resource: Resource) throws -> Bool {
            let recorded = Set(resource.data["routes"]?.elements ?? [])
            let isRecorded = wanted.isSubset(of: recorded)
            let unwanted = try recorded.subtracting(wanted).subtracting(shared(resource))
            for (action, routes) in [("remove_extraroutes", unwanted), ("add_extraroutes", wanted)]
            where isRecorded && !routes.isEmpty {
                let body: JSONValue = ["router": ["routes": .array(Array(routes))]]
                try resource.session.sendUnlessGone("PUT", .routers, [resource.id, action], body: body)
            }
            resource.data[given: "routes"] = .array(Array(isRecorded ? wanted : recorded.union(wanted)))
            return isRecorded
        }
        (type.service, type.follows) = ("networking", ["OS::Neutron::RouterInterface"])
        type.claims = { set in
            let router = try set.resolved("router") ?? .null
            return Set((set["routes"]?.elements ?? []).map { set.key(values: [router, $0]) })
        }
        type.create = { try $0.reference("router", in: .routers) ?? "" }
        type.converge = { resource in
            let present = try resource.session.show(resource.id, in: .routers)?["routes"]?.elements ?? []
            let foreign = Set(present.map(\.sortedByKey)).subtracting(resource.data["routes"]?.elements ?? [])
                .subtracting(try shared(resource))
            return try keepOnly(Set(resource["routes"]?.elements ?? []).subtracting(foreign), of: resource)
        }
        type.delete = { try keepOnly([], of: $0) }
    }
}
