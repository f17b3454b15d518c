import PlatformKit

/// The tables. A resource has one column for each stored field of its document; lists and objects are JSON text.
enum Schema {
    static let migrations = [
        Leases.migration, Outbox.migration, Quotas.migration, first, lookups, inferredSubnets, linkMTUs, ovnCluster,
        proxies, rangesAndTemplates, columns("agent", "down_networks TEXT DEFAULT '[]'"),
        columns("network", "external_dhcp INTEGER DEFAULT 0") + columns("port", "observed_address TEXT"),
    ]

    private static let inferredSubnets = "ALTER TABLE member ADD COLUMN is_subnet_inferred INTEGER;"

    private static let first = [
        table(
            "network",
            """
            name TEXT, admin_state_up INTEGER, status TEXT, shared INTEGER, router_external INTEGER,
            is_default INTEGER, mtu INTEGER, port_security_enabled INTEGER, provider_network_type TEXT,
            provider_physical_network TEXT, provider_segmentation_id INTEGER, gre_tag INTEGER, dns_domain TEXT,
            qos_policy_id TEXT, availability_zone_hints TEXT, is_automatic INTEGER
            """, indexes: ["provider_network_type, provider_segmentation_id", "qos_policy_id"]),
        table(
            "subnet",
            """
            name TEXT, network_id TEXT, ip_version INTEGER, cidr TEXT, gateway_ip TEXT, allocation_pools TEXT,
            enable_dhcp INTEGER, dns_nameservers TEXT, host_routes TEXT, ipv6_ra_mode TEXT, ipv6_address_mode TEXT,
            subnetpool_id TEXT, service_types TEXT
            """, indexes: ["network_id", "subnetpool_id"]),
        table(
            "port",
            """
            name TEXT, network_id TEXT, admin_state_up INTEGER, status TEXT, mac_address TEXT, fixed_ips TEXT,
            device_id TEXT, device_owner TEXT, security_groups TEXT, port_security_enabled INTEGER,
            allowed_address_pairs TEXT, extra_dhcp_opts TEXT, dns_name TEXT, dns_domain TEXT, qos_policy_id TEXT,
            binding_host_id TEXT, binding_profile TEXT, binding_vnic_type TEXT, binding_vif_type TEXT,
            inactive_host TEXT, trunk_id TEXT
            """,
            indexes: [
                "network_id, mac_address", "network_id, dns_name", "mac_address", "device_id",
                "device_owner, network_id",
                "binding_host_id, network_id", "inactive_host", "qos_policy_id", "trunk_id",
            ]),
        table(
            "subnetpool",
            """
            name TEXT, prefixes TEXT, ip_version INTEGER, default_prefixlen INTEGER, min_prefixlen INTEGER,
            max_prefixlen INTEGER, default_quota INTEGER, shared INTEGER, is_default INTEGER, address_scope_id TEXT
            """),
        table("address_scope", "name TEXT, ip_version INTEGER, shared INTEGER"),
        table(
            "router",
            """
            name TEXT, admin_state_up INTEGER, status TEXT, routes TEXT, gateway_port_id TEXT, enable_snat INTEGER,
            availability_zone_hints TEXT
            """),
        table(
            "floatingip",
            """
            floating_network_id TEXT, floating_ip_address TEXT, floating_port_id TEXT, port_id TEXT,
            fixed_ip_address TEXT, router_id TEXT, status TEXT, dns_name TEXT, dns_domain TEXT
            """, indexes: ["port_id", "router_id"]),
        table(
            "port_forwarding",
            """
            floatingip_id TEXT, protocol TEXT, external_port INTEGER, internal_port_id TEXT, internal_ip_address TEXT,
            internal_port INTEGER
            """, indexes: ["floatingip_id", "internal_port_id"]),
        table("security_group", "name TEXT, stateful INTEGER, shared INTEGER"),
        table(
            "security_group_rule",
            """
            security_group_id TEXT, direction TEXT, ethertype TEXT, protocol TEXT, port_range_min INTEGER,
            port_range_max INTEGER, remote_ip_prefix TEXT, remote_group_id TEXT, remote_address_group_id TEXT,
            signature TEXT
            """, indexes: ["security_group_id, signature", "remote_group_id", "remote_address_group_id"]),
        table("address_group", "name TEXT, addresses TEXT, shared INTEGER"),
        table(
            "rbac_policy", "object_type TEXT, object_id TEXT, action TEXT, target_tenant TEXT", indexes: ["object_id"]),
        table("qos_policy", "name TEXT, shared INTEGER, is_default INTEGER"),
        table(
            "bandwidth_limit_rule", "qos_policy_id TEXT, max_kbps INTEGER, max_burst_kbps INTEGER, direction TEXT",
            indexes: ["qos_policy_id"]),
        table("dscp_marking_rule", "qos_policy_id TEXT, dscp_mark INTEGER", indexes: ["qos_policy_id"]),
        table("trunk", "name TEXT, admin_state_up INTEGER, port_id TEXT, sub_ports TEXT", indexes: ["port_id"]),
        table(
            "agent",
            """
            host TEXT, admin_state_up INTEGER, agent_type TEXT, availability_zone TEXT, node_id TEXT, chassis TEXT,
            address TEXT, tunnel_address TEXT, physical_networks TEXT, is_central INTEGER, started_at TEXT,
            heartbeat INTEGER
            """, indexes: ["host"]),
        table(
            "loadbalancer",
            """
            \(balancing), provider TEXT, vip_address TEXT, vip_port_id TEXT, vip_subnet_id TEXT, vip_network_id TEXT,
            owns_port INTEGER
            """, indexes: ["vip_port_id"]),
        table(
            "listener",
            "\(balancing), loadbalancer_id TEXT, protocol TEXT, protocol_port INTEGER, default_pool_id TEXT",
            indexes: ["loadbalancer_id"]),
        table(
            "pool", "\(balancing), loadbalancer_id TEXT, protocol TEXT, lb_algorithm TEXT, session_persistence TEXT",
            indexes: ["loadbalancer_id"]),
        table(
            "member",
            """
            \(balancing), loadbalancer_id TEXT, pool_id TEXT, address TEXT, protocol_port INTEGER, subnet_id TEXT,
            weight INTEGER
            """, indexes: ["loadbalancer_id", "pool_id", "address", "subnet_id"]),
        table(
            "healthmonitor",
            """
            \(balancing), loadbalancer_id TEXT, pool_id TEXT, type TEXT, delay INTEGER, timeout INTEGER,
            max_retries INTEGER, max_retries_down INTEGER
            """, indexes: ["loadbalancer_id", "pool_id"]),
        """
        CREATE TABLE allocation (
            subnet_id TEXT NOT NULL, number TEXT NOT NULL, address TEXT NOT NULL, port_id TEXT NOT NULL,
            PRIMARY KEY (subnet_id, number));
        CREATE INDEX allocation_port ON allocation (port_id);
        CREATE INDEX allocation_address ON allocation (address);
        CREATE TABLE link (
            source_id TEXT NOT NULL, relation TEXT NOT NULL, target TEXT NOT NULL,
            PRIMARY KEY (source_id, relation, target));
        CREATE INDEX link_target ON link (relation, target);
        CREATE TABLE pending (owner TEXT PRIMARY KEY, serial INTEGER NOT NULL);
        """,
    ].joined(separator: "\n")

    /// A rule's range without host bits, and indexes that keep one project's requests from reading all projects' rows.
    private static let lookups = """
        ALTER TABLE security_group_rule ADD COLUMN normalized_cidr TEXT;
        UPDATE security_group_rule SET normalized_cidr = remote_ip_prefix;
        CREATE INDEX rbac_policy_target ON rbac_policy (target_tenant, action, object_id);
        CREATE INDEX subnetpool_scope ON subnetpool (address_scope_id);
        CREATE INDEX subnetpool_default ON subnetpool (is_default);
        CREATE INDEX floatingip_network ON floatingip (floating_network_id);
        CREATE INDEX port_forwarding_external ON port_forwarding (floatingip_id, external_port);
        """

    /// What hosts report about their interfaces.
    private static let linkMTUs = """
        ALTER TABLE agent ADD COLUMN underlay_mtu INTEGER;
        ALTER TABLE agent ADD COLUMN physical_mtus TEXT;
        """

    private static let ovnCluster = """
        ALTER TABLE agent ADD COLUMN ovn_servers TEXT;
        ALTER TABLE agent ADD COLUMN is_in_maintenance INTEGER;
        """

    /// Load balancers on HAProxy.
    private static let proxies = [
        columns("agent", "has_haproxy INTEGER, unreachable_at INTEGER"),
        columns("loadbalancer", "serial INTEGER DEFAULT 1"),
        columns(
            "listener",
            """
            is_proxied INTEGER, connection_limit INTEGER DEFAULT -1, insert_headers TEXT DEFAULT '{}', allowed_cidrs TEXT,
            timeout_client_data INTEGER DEFAULT 50000, timeout_member_connect INTEGER DEFAULT 5000,
            timeout_member_data INTEGER DEFAULT 50000, timeout_tcp_inspect INTEGER DEFAULT 0,
            default_tls_container_ref TEXT, sni_container_refs TEXT DEFAULT '[]', client_ca_tls_container_ref TEXT,
            client_crl_container_ref TEXT, client_authentication TEXT DEFAULT 'NONE', hsts_max_age INTEGER,
            hsts_include_subdomains INTEGER DEFAULT 0, hsts_preload INTEGER DEFAULT 0, \(tls)
            """),
        columns(
            "pool",
            "tls_enabled INTEGER DEFAULT 0, tls_container_ref TEXT, ca_tls_container_ref TEXT, crl_container_ref TEXT, \(tls)"
        ),
        columns("member", "backup INTEGER DEFAULT 0, monitor_address TEXT, monitor_port INTEGER, spellings TEXT"),
        columns(
            "healthmonitor", "http_method TEXT, url_path TEXT, expected_codes TEXT, http_version TEXT, domain_name TEXT"
        ),
        table(
            "l7policy",
            """
            \(balancing), loadbalancer_id TEXT, listener_id TEXT, action TEXT, position INTEGER, redirect_pool_id TEXT,
            redirect_url TEXT, redirect_prefix TEXT, redirect_http_code INTEGER
            """, indexes: ["loadbalancer_id", "listener_id", "redirect_pool_id"]),
        table(
            "l7rule",
            """
            \(balancing), loadbalancer_id TEXT, l7policy_id TEXT, type TEXT, compare_type TEXT, key TEXT, value TEXT,
            invert INTEGER
            """, indexes: ["loadbalancer_id", "l7policy_id"]),
        """
        CREATE TABLE balancer_process (
            id TEXT PRIMARY KEY, loadbalancer_id TEXT NOT NULL, host TEXT NOT NULL, serial INTEGER NOT NULL,
            has_failed INTEGER NOT NULL, is_draining INTEGER NOT NULL, listeners TEXT NOT NULL, health TEXT NOT NULL,
            open_connections TEXT NOT NULL);
        CREATE INDEX balancer_process_balancer ON balancer_process (loadbalancer_id);
        CREATE INDEX balancer_process_host ON balancer_process (host);
        CREATE TABLE listener_traffic (
            id TEXT PRIMARY KEY, bytes_in INTEGER NOT NULL, bytes_out INTEGER NOT NULL,
            total_connections INTEGER NOT NULL, request_errors INTEGER NOT NULL);
        """,
    ].joined(separator: "\n")

    /// Port ranges, limits on floating IPs, and the rules that new security groups have had all along.
    private static let rangesAndTemplates = [
        columns("port_forwarding", "external_last INTEGER, internal_last INTEGER"),
        columns("floatingip", "qos_policy_id TEXT"), "CREATE INDEX floatingip_policy ON floatingip (qos_policy_id);",
        table(
            "default_security_group_rule",
            """
            direction TEXT, ethertype TEXT, protocol TEXT, port_range_min INTEGER, port_range_max INTEGER,
            remote_ip_prefix TEXT, remote_group_id TEXT, used_in_default_sg INTEGER, used_in_non_default_sg INTEGER
            """),
        """
        INSERT INTO default_security_group_rule (
            id, project_id, description, tags, created_at, updated_at, revision_number, direction, ethertype,
            remote_group_id, used_in_default_sg, used_in_non_default_sg)
        VALUES \(template(1, "'egress', 'IPv4', NULL, 1, 1")), \(template(2, "'ingress', 'IPv4', 'PARENT', 1, 0")),
            \(template(3, "'egress', 'IPv6', NULL, 1, 1")), \(template(4, "'ingress', 'IPv6', 'PARENT', 1, 0"));
        """,
    ].joined(separator: "\n")

    private static func template(_ number: Int, _ values: String) -> String {
        let time = "'1970-01-01T00:00:00Z'"
        return "('00000000-0000-4000-8000-00000000000\(number)', '', '', '[]', \(time), \(time), 1, \(values))"
    }

    private static let tls = "tls_ciphers TEXT, tls_versions TEXT, alpn_protocols TEXT, certificates TEXT"

    private static func columns(_ table: String, _ definitions: String) -> String {
        definitions.split(separator: ",").map { "ALTER TABLE \(table) ADD COLUMN \($0.drop(while: \.isWhitespace));" }
            .joined(separator: "\n")
    }

    private static let balancing = "name TEXT, admin_state_up INTEGER, provisioning_status TEXT, operating_status TEXT"

    private static func table(_ name: String, _ columns: String, indexes: [String] = []) -> String {
        """
        CREATE TABLE \(name) (
            id TEXT PRIMARY KEY, project_id TEXT NOT NULL, description TEXT, tags TEXT, created_at TEXT,
            updated_at TEXT, revision_number INTEGER, \(columns));

        """
            + (["project_id, id"] + indexes).enumerated().map { "CREATE INDEX \(name)_\($0) ON \(name) (\($1));" }
            .joined(separator: "\n")
    }
}
