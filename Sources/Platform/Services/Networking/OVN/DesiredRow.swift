import OVSDB
import PlatformKit
import ServiceAPI

/// What the reconciler writes to OVN in one piece. A unit refers only to rows of its own or of earlier units.
enum Unit: String, CaseIterable, Sendable {
    case defaults, network, subnet
    case addressGroup = "address_group"
    case securityGroup = "security_group"
    case rule = "security_group_rule"
    case router, port
    case floatingIP = "floatingip"
    case loadBalancer = "loadbalancer"
}

/// The resource that some rows in OVN stand for. Its unit's name is that of its table.
struct Owner: Hashable, Sendable, CustomStringConvertible {
    let unit: Unit
    let id: String

    static let defaults = Owner(.defaults, "all")

    init(_ unit: Unit, _ id: String) {
        self.unit = unit
        self.id = id
    }

    init?(_ text: String) {
        let parts = text.split(separator: ":")
        guard parts.count == 2, let unit = Unit(rawValue: String(parts[0])) else { return nil }
        self.init(unit, String(parts[1]))
    }

    var description: String { "\(unit.rawValue):\(id)" }
}

/// The tables of the northbound database that the service writes (ovn-nb(5)).
enum Table: String, CaseIterable, Sendable {
    case logicalSwitch = "Logical_Switch"
    case switchPort = "Logical_Switch_Port"
    case dhcpOptions = "DHCP_Options"

    case qos = "QoS"
    case addressSet = "Address_Set"
    case portGroup = "Port_Group"
    case acl = "ACL"
    case router = "Logical_Router"
    case routerPort = "Logical_Router_Port"
    case gatewayChassis = "Gateway_Chassis"
    case staticRoute = "Logical_Router_Static_Route"
    case nat = "NAT"
    case loadBalancer = "Load_Balancer"
    case healthCheck = "Load_Balancer_Health_Check"

    /// The columns that the service owns: one that a `DesiredRow` leaves out is reset.
    var columns: [String] {
        switch self {
        case .logicalSwitch, .portGroup: ["name"]
        case .switchPort:
            [
                "name", "type", "options", "parent_name", "tag_request", "addresses", "port_security", "enabled",
                "dhcpv4_options", "dhcpv6_options",
            ]
        case .dhcpOptions: ["cidr", "options"]

        case .qos: ["priority", "direction", "match", "action", "bandwidth"]
        case .addressSet: ["name", "addresses"]
        case .acl: ["priority", "direction", "match", "action"]
        case .router: ["name", "enabled", "options"]
        case .routerPort: ["name", "mac", "networks", "options", "enabled", "ipv6_ra_configs"]
        case .gatewayChassis: ["name", "chassis_name", "priority"]
        case .staticRoute: ["ip_prefix", "nexthop", "output_port"]
        case .nat: ["type", "external_ip", "logical_ip"]
        case .loadBalancer: ["name", "vips", "protocol", "ip_port_mappings", "selection_fields", "options"]
        case .healthCheck: ["vip", "options"]
        }
    }

    /// The columns that list other rows. Each of those rows says itself where it belongs.
    var memberColumns: [String] {
        switch self {
        case .logicalSwitch: ["ports", "qos_rules", "load_balancer"]
        case .portGroup: ["ports", "acls"]
        case .router: ["ports", "static_routes", "nat", "load_balancer"]
        case .routerPort: ["gateway_chassis"]
        case .loadBalancer: ["health_check"]
        default: []
        }
    }
}

/// Names a row across transactions.
struct RowKey: Hashable, Sendable {
    let table: Table
    let name: String

    init(_ table: Table, _ name: String) {
        self.table = table
        self.name = name
    }

    static func network(_ id: NetworkID) -> RowKey { RowKey(.logicalSwitch, "neutron-\(id)") }
    static func router(_ id: RouterID) -> RowKey { RowKey(.router, "neutron-\(id)") }
}

/// A row as it should be in OVN.
struct DesiredRow: Sendable {
    let key: RowKey
    /// `name` comes from the key.
    var columns: [String: Datum]
    /// Columns that point to one other row.
    var references: [String: RowKey] = [:]
    /// The rows that list this one, and in which column.
    var parents: [(row: RowKey, column: String)]

    init(_ key: RowKey, _ columns: [String: Datum] = [:], in parents: [(row: RowKey, column: String)] = []) {
        self.key = key
        self.columns = columns
        self.parents = parents
    }

    /// About the length of the operations that create it.
    var byteCount: Int { columns.values.reduce(256) { $0 + $1.byteCount } + 64 * parents.count }
}
