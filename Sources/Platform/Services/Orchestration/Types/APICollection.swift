/// A collection in another service's API.
struct APICollection: Sendable {
    let service: String
    var path: [String]
    let singular, plural: String
    /// Whether a list can be filtered by query parameters.
    var filters = true
    var idField = "id"

    private init(
        _ service: String, _ path: String, _ singular: String, plural: String? = nil, filters: Bool = true,
        idField: String = "id"
    ) {
        (self.service, self.singular, self.plural) = (service, singular, plural ?? singular + "s")
        (self.path, self.filters, self.idField) = (path.split(separator: "/").map(String.init), filters, idField)
    }

    static let images = APICollection("image", "v2/images", "image")

    static let volumes = APICollection("volume", "v3/volumes", "volume")
    static let snapshots = APICollection("volume", "v3/snapshots", "snapshot")
    static let backups = APICollection("volume", "v3/backups", "backup")
    static let volumeTypes = APICollection("volume", "v3/types", "volume_type", filters: false)
    static let volumeQuotas = APICollection("volume", "v3/os-quota-sets", "quota_set")

    static let networks = APICollection("networking", "v2.0/networks", "network")
    static let subnets = APICollection("networking", "v2.0/subnets", "subnet")
    static let subnetPools = APICollection("networking", "v2.0/subnetpools", "subnetpool")
    static let ports = APICollection("networking", "v2.0/ports", "port")
    static let trunks = APICollection("networking", "v2.0/trunks", "trunk")
    static let routers = APICollection("networking", "v2.0/routers", "router")
    static let floatingIPs = APICollection("networking", "v2.0/floatingips", "floatingip")
    static let securityGroups = APICollection("networking", "v2.0/security-groups", "security_group")
    static let securityRules = APICollection("networking", "v2.0/security-group-rules", "security_group_rule")
    static let qosPolicies = APICollection("networking", "v2.0/qos/policies", "policy", plural: "policies")
    static let addressScopes = APICollection("networking", "v2.0/address-scopes", "address_scope")
    static let rbacPolicies = APICollection("networking", "v2.0/rbac-policies", "rbac_policy", plural: "rbac_policies")
    static let portForwardings = APICollection(
        "networking", "v2.0/floatingips/{parent}/port_forwardings", "port_forwarding")
    static let networkQuotas = APICollection("networking", "v2.0/quotas", "quota")

    static func qosRules(_ kind: String) -> APICollection {
        APICollection("networking", "v2.0/qos/policies/{parent}/\(kind)_rules", "\(kind)_rule")
    }

    static let loadBalancers = APICollection("load-balancer", "v2/lbaas/loadbalancers", "loadbalancer")
    static let listeners = APICollection("load-balancer", "v2/lbaas/listeners", "listener")
    static let pools = APICollection("load-balancer", "v2/lbaas/pools", "pool")
    static let members = APICollection("load-balancer", "v2/lbaas/pools/{parent}/members", "member")
    static let healthMonitors = APICollection("load-balancer", "v2/lbaas/healthmonitors", "healthmonitor")
    static let l7Policies = APICollection("load-balancer", "v2/lbaas/l7policies", "l7policy", plural: "l7policies")
    static let l7Rules = APICollection("load-balancer", "v2/lbaas/l7policies/{parent}/rules", "rule")

    static let secrets = APICollection("key-manager", "v1/secrets", "secret")
    static let secretContainers = APICollection("key-manager", "v1/containers", "container")

    static let aggregates = APICollection("compute", "v2.1/os-aggregates", "aggregate", filters: false)
    static let servers = APICollection("compute", "v2.1/servers", "server", filters: false)
    static let flavors = APICollection("compute", "v2.1/flavors", "flavor", filters: false)
    static let keyPairs = APICollection("compute", "v2.1/os-keypairs", "keypair", filters: false, idField: "name")
    static let serverGroups = APICollection("compute", "v2.1/os-server-groups", "server_group", filters: false)
    static let zones = APICollection("compute", "v2.1/os-availability-zone", "zone")
    static let computeQuotas = APICollection("compute", "v2.1/os-quota-sets", "quota_set")

    static let alarms = APICollection("alarming", "v2/alarms", "alarm", idField: "alarm_id")

    static let databaseInstances = APICollection("database", "v1.0/instances", "instance", filters: false)

    static let domains = APICollection("identity", "v3/domains", "domain")
    static let projects = APICollection("identity", "v3/projects", "project")
    static let users = APICollection("identity", "v3/users", "user")
    static let groups = APICollection("identity", "v3/groups", "group")
    static let roles = APICollection("identity", "v3/roles", "role")
    static let regions = APICollection("identity", "v3/regions", "region", filters: false)
    static let services = APICollection("identity", "v3/services", "service")
    static let endpoints = APICollection("identity", "v3/endpoints", "endpoint", filters: false)
    static let trusts = APICollection("identity", "v3/OS-TRUST/trusts", "trust")
    static let identityRoot = APICollection("identity", "v3", "")

    /// By the name of the custom constraint that checks a parameter against it.
    static let byConstraint: [String: APICollection] = [
        "glance.image": images, "cinder.volume": volumes, "cinder.snapshot": snapshots, "cinder.backup": backups,
        "cinder.vtype": volumeTypes, "neutron.network": networks, "neutron.subnet": subnets, "neutron.port": ports,
        "neutron.subnetpool": subnetPools, "neutron.router": routers, "neutron.security_group": securityGroups,
        "neutron.qos_policy": qosPolicies, "octavia.loadbalancer": loadBalancers, "octavia.listener": listeners,
        "octavia.pool": pools, "nova.server": servers, "nova.flavor": flavors, "nova.keypair": keyPairs,
        "keystone.domain": domains, "keystone.project": projects, "keystone.user": users, "keystone.group": groups,
        "keystone.role": roles, "keystone.region": regions, "keystone.service": services,
        "octavia.l7policy": l7Policies,
    ]
}
