import PlatformKit

/// The routes from which clients learn what the networking API has.
enum Discovery {
    /// A version of the API.
    struct VersionView: Document {
        static let envelope: Envelope = "version"

        var id = ""
        var status = ""
        var links: [LinkView] = []
    }

    /// One of the core resources.
    struct ResourceView: Document {
        static let envelope: Envelope = "resource"

        var name = ""
        var collection = ""
        var links: [LinkView] = []
    }

    /// A feature beyond the core resources.
    struct ExtensionView: Document {
        static let envelope: Envelope = "extension"

        var alias = ""
        var name = ""
        var description = ""
        var links: [LinkView] = []
        var updated = "2026-01-01T00:00:00-00:00"
    }

    /// What implements routers.
    struct ServiceProviderView: ComputedItem {
        static let envelope: Envelope = "service_provider"

        var serviceType = "L3_ROUTER_NAT"
        var name = "ovn"
        var `default` = true
    }

    /// The caller's project, under its newer or its older name.
    struct OwnProjectView: Document {
        @Field(.omitsNil) var projectID: String?
        @Field(.omitsNil) var tenantID: String?
    }

    /// Clients take an alias in this list as the promise that the feature works.
    private static let extensions = """
        address-group address-scope agent allowed-address-pairs auto-allocated-topology availability_zone \
        availability_zone_filter binding binding-extended default-subnetpools dns-domain-ports dns-integration \
        empty-string-filtering expose-port-forwarding-in-fip ext-gw-mode external-net extra_dhcp_opt extraroute \
        extraroute-atomic filter-validation fip-port-details floating-ip-port-forwarding \
        floating-ip-port-forwarding-description floatingip-pools ip-substring-filtering net-mtu net-mtu-writable \
        network-ip-availability network_availability_zone pagination port-security port-security-groups-filtering \
        project-id provider qos qos-bw-limit-direction qos-default qos-rule-type-details qos-rule-type-filter \
        qos-rules-alias floating-ip-port-forwarding-detail port-mac-address-regenerate \
        quota-check-limit quota-check-limit-default quota_details quotas rbac-address-group rbac-address-scope \
        rbac-policies rbac-security-groups rbac-subnetpool revision-if-match router router_availability_zone \
        security-group security-groups-normalized-cidr security-groups-remote-address-group \
        security-groups-shared-filtering service-type sort-key-validation sorting standard-attr-description \
        standard-attr-revisions standard-attr-tag standard-attr-timestamp stateful-security-group \
        subnet-service-types subnet_allocation subnetpool-prefix-ops tag-creation trunk trunk-details \
        floating-ip-port-forwarding-port-ranges qos-fip security-groups-default-rules subnet-external-network
        """.split(separator: " ").map(String.init)

    static var routes: [Route] {
        [
            Route(.get, "", .anybody("get_resources"), run: listResources),
            Route(.get, "/extensions", .anybody("get_extensions")) { (_: Call) in extensions.map(describe) },
            Route(.get, "/extensions/{alias}", .anybody("get_extensions"), run: showExtension),
            Route(.get, "/service-providers", .reader("get_service_provider"), run: listProviders),
            Route(.get, "/quotas/project", .reader("get_quota"), .returns("project")) { (call: Call) in
                try OwnProjectView { $0.projectID = try project(of: call) }
            },
            Route(.get, "/quotas/tenant", .reader("get_quota"), .returns("tenant")) { (call: Call) in
                try OwnProjectView { $0.tenantID = try project(of: call) }
            },
        ]
    }

    private static func listResources(_ call: Call) -> [ResourceView] {
        ["network", "subnet", "subnetpool", "port"].map {
            ResourceView(name: $0, collection: "\($0)s", links: [LinkView("self", "\(call.base)/v2.0/\($0)s")])
        }
    }

    private static func showExtension(_ call: Call) throws -> ExtensionView {
        guard extensions.contains(call["alias"]) else {
            throw Fault.named(404, "HTTPNotFound", "Extension with alias \(call["alias"].prefix(80)) does not exist")
        }
        return describe(call["alias"])
    }

    private static func listProviders(_ call: Call, _ list: ComputedList<ServiceProviderView>) -> [Selected<
        ServiceProviderView
    >] {
        list.select(from: [ServiceProviderView()])
    }

    private static func describe(_ alias: String) -> ExtensionView {
        ExtensionView(alias: alias, name: alias, description: "The \(alias) extension.")
    }

    private static func project(of call: Call) throws -> String {
        guard let project = call.caller?.project?.id else {
            throw Fault.named(400, "QuotaMissingProject", "The token has no project.")
        }
        return project
    }
}
