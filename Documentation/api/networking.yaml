# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort networking API, version: "1"}
servers: [{url: /networking}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v2.0":
    get: {x-rule: "get_resources", x-roles: [any]}
  "/v2.0/address-groups":
    get: {x-rule: "get_address_group", x-roles: [reader, system-reader]}
    post: {x-rule: "create_address_group", x-roles: [member]}
  "/v2.0/address-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_address_group", x-roles: [reader, system-reader]}
    put: {x-rule: "update_address_group", x-roles: [member]}
    delete: {x-rule: "delete_address_group", x-roles: [member]}
  "/v2.0/address-groups/{id}/add_addresses":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "add_addresses_address_group", x-roles: [member]}
  "/v2.0/address-groups/{id}/remove_addresses":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "remove_addresses_address_group", x-roles: [member]}
  "/v2.0/address-scopes":
    get: {x-rule: "get_address_scope", x-roles: [reader, system-reader]}
    post: {x-rule: "create_address_scope", x-roles: [member]}
  "/v2.0/address-scopes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_address_scope", x-roles: [reader, system-reader]}
    put: {x-rule: "update_address_scope", x-roles: [member]}
    delete: {x-rule: "delete_address_scope", x-roles: [member]}
  "/v2.0/agents":
    get: {x-rule: "get_agent", x-roles: [reader, system-reader]}
  "/v2.0/agents/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_agent", x-roles: [reader, system-reader]}
    put: {x-rule: "update_agent", x-roles: [admin]}
    delete: {x-rule: "delete_agent", x-roles: [admin]}
  "/v2.0/auto-allocated-topology/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_auto_allocated_topology", x-roles: [member]}
    delete: {x-rule: "get_auto_allocated_topology", x-roles: [member]}
  "/v2.0/availability_zones":
    get: {x-rule: "get_availability_zone", x-roles: [reader, system-reader]}
  "/v2.0/default-security-group-rules":
    get: {x-rule: "get_default_security_group_rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_default_security_group_rule", x-roles: [admin]}
  "/v2.0/default-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_default_security_group_rule", x-roles: [reader, system-reader]}
    delete: {x-rule: "delete_default_security_group_rule", x-roles: [admin]}
  "/v2.0/extensions":
    get: {x-rule: "get_extensions", x-roles: [any]}
  "/v2.0/extensions/{alias}":
    parameters: [{$ref: "#/components/parameters/alias"}]
    get: {x-rule: "get_extensions", x-roles: [any]}
  "/v2.0/floatingip-pools":
    get: {x-rule: "get_floatingip_pool", x-roles: [reader, system-reader]}
  "/v2.0/floatingip_pools":
    get: {x-rule: "get_floatingip_pool", x-roles: [reader, system-reader]}
  "/v2.0/floatingips":
    get: {x-rule: "get_floatingip", x-roles: [reader, system-reader]}
    post: {x-rule: "create_floatingip", x-roles: [member]}
  "/v2.0/floatingips/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_floatingip", x-roles: [reader, system-reader]}
    put: {x-rule: "update_floatingip", x-roles: [member]}
    delete: {x-rule: "delete_floatingip", x-roles: [member]}
  "/v2.0/floatingips/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_floatingip", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_floatingip", x-roles: [member]}
    put: {x-rule: "update_tags_floatingip", x-roles: [member]}
    delete: {x-rule: "delete_tags_floatingip", x-roles: [member]}
  "/v2.0/floatingips/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_floatingip", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_floatingip", x-roles: [member]}
    delete: {x-rule: "delete_tags_floatingip", x-roles: [member]}
  "/v2.0/floatingips/{parent}/port_forwardings":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_port_forwarding", x-roles: [reader, system-reader]}
    post: {x-rule: "create_port_forwarding", x-roles: [member]}
  "/v2.0/floatingips/{parent}/port_forwardings/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_port_forwarding", x-roles: [reader, system-reader]}
    put: {x-rule: "update_port_forwarding", x-roles: [member]}
    delete: {x-rule: "delete_port_forwarding", x-roles: [member]}
  "/v2.0/network-ip-availabilities":
    get: {x-rule: "get_network_ip_availability", x-roles: [admin, system-reader]}
  "/v2.0/network-ip-availabilities/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_network_ip_availability", x-roles: [admin, system-reader]}
  "/v2.0/networks":
    get: {x-rule: "get_network", x-roles: [reader, system-reader]}
    post: {x-rule: "create_network", x-roles: [member]}
  "/v2.0/networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_network", x-roles: [reader, system-reader]}
    put: {x-rule: "update_network", x-roles: [member]}
    delete: {x-rule: "delete_network", x-roles: [member]}
  "/v2.0/networks/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_network", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_network", x-roles: [member]}
    put: {x-rule: "update_tags_network", x-roles: [member]}
    delete: {x-rule: "delete_tags_network", x-roles: [member]}
  "/v2.0/networks/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_network", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_network", x-roles: [member]}
    delete: {x-rule: "delete_tags_network", x-roles: [member]}
  "/v2.0/policies/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_qos_policy", x-roles: [admin]}
    put: {x-rule: "update_tags_qos_policy", x-roles: [admin]}
    delete: {x-rule: "delete_tags_qos_policy", x-roles: [admin]}
  "/v2.0/policies/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_qos_policy", x-roles: [admin]}
    delete: {x-rule: "delete_tags_qos_policy", x-roles: [admin]}
  "/v2.0/ports":
    get: {x-rule: "get_port", x-roles: [reader, system-reader]}
    post: {x-rule: "create_port", x-roles: [member]}
  "/v2.0/ports/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_port", x-roles: [reader, system-reader]}
    put: {x-rule: "update_port", x-roles: [member]}
    delete: {x-rule: "delete_port", x-roles: [member]}
  "/v2.0/ports/{id}/bindings":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_port_binding", x-roles: [admin, system-reader]}
    post: {x-rule: "create_binding_port", x-roles: [admin]}
  "/v2.0/ports/{id}/bindings/{host}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/host"}]
    get: {x-rule: "get_port_binding", x-roles: [admin, system-reader]}
    put: {x-rule: "update_binding_port", x-roles: [admin]}
    delete: {x-rule: "delete_binding_port", x-roles: [admin]}
  "/v2.0/ports/{id}/bindings/{host}/activate":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/host"}]
    put: {x-rule: "activate_binding_port", x-roles: [admin]}
  "/v2.0/ports/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_port", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_port", x-roles: [member]}
    put: {x-rule: "update_tags_port", x-roles: [member]}
    delete: {x-rule: "delete_tags_port", x-roles: [member]}
  "/v2.0/ports/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_port", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_port", x-roles: [member]}
    delete: {x-rule: "delete_tags_port", x-roles: [member]}
  "/v2.0/qos/alias-bandwidth-limit-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_bandwidth_limit_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_bandwidth_limit_rule", x-roles: [admin]}
    delete: {x-rule: "delete_bandwidth_limit_rule", x-roles: [admin]}
  "/v2.0/qos/alias-dscp-marking-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_dscp_marking_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_dscp_marking_rule", x-roles: [admin]}
    delete: {x-rule: "delete_dscp_marking_rule", x-roles: [admin]}
  "/v2.0/qos/alias_bandwidth_limit_rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_bandwidth_limit_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_bandwidth_limit_rule", x-roles: [admin]}
    delete: {x-rule: "delete_bandwidth_limit_rule", x-roles: [admin]}
  "/v2.0/qos/alias_dscp_marking_rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_dscp_marking_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_dscp_marking_rule", x-roles: [admin]}
    delete: {x-rule: "delete_dscp_marking_rule", x-roles: [admin]}
  "/v2.0/qos/policies":
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_qos_policy", x-roles: [admin]}
  "/v2.0/qos/policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_qos_policy", x-roles: [admin]}
    delete: {x-rule: "delete_qos_policy", x-roles: [admin]}
  "/v2.0/qos/policies/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_qos_policy", x-roles: [admin]}
    put: {x-rule: "update_tags_qos_policy", x-roles: [admin]}
    delete: {x-rule: "delete_tags_qos_policy", x-roles: [admin]}
  "/v2.0/qos/policies/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_qos_policy", x-roles: [admin]}
    delete: {x-rule: "delete_tags_qos_policy", x-roles: [admin]}
  "/v2.0/qos/policies/{parent}/bandwidth_limit_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_bandwidth_limit_rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_bandwidth_limit_rule", x-roles: [admin]}
  "/v2.0/qos/policies/{parent}/bandwidth_limit_rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_bandwidth_limit_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_bandwidth_limit_rule", x-roles: [admin]}
    delete: {x-rule: "delete_bandwidth_limit_rule", x-roles: [admin]}
  "/v2.0/qos/policies/{parent}/dscp_marking_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_dscp_marking_rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_dscp_marking_rule", x-roles: [admin]}
  "/v2.0/qos/policies/{parent}/dscp_marking_rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_dscp_marking_rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_dscp_marking_rule", x-roles: [admin]}
    delete: {x-rule: "delete_dscp_marking_rule", x-roles: [admin]}
  "/v2.0/qos/policies/{parent}/minimum_bandwidth_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_qos_policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_minimum_bandwidth_rule", x-roles: [admin]}
  "/v2.0/qos/rule-types":
    get: {x-rule: "get_rule_type", x-roles: [reader, system-reader]}
  "/v2.0/qos/rule-types/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get: {x-rule: "get_rule_type", x-roles: [admin, system-reader]}
  "/v2.0/quotas":
    get: {x-rule: "get_quota", x-roles: [admin, system-reader]}
  "/v2.0/quotas/defaults":
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2.0/quotas/project":
    get: {x-rule: "get_quota", x-roles: [reader, system-reader]}
  "/v2.0/quotas/tenant":
    get: {x-rule: "get_quota", x-roles: [reader, system-reader]}
  "/v2.0/quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
    put: {x-rule: "update_quota", x-roles: [admin]}
    delete: {x-rule: "delete_quota", x-roles: [admin]}
  "/v2.0/quotas/{project}/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2.0/quotas/{project}/details":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2.0/rbac-policies":
    get: {x-rule: "get_rbac_policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_rbac_policy", x-roles: [member]}
  "/v2.0/rbac-policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_rbac_policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_rbac_policy", x-roles: [member]}
    delete: {x-rule: "delete_rbac_policy", x-roles: [member]}
  "/v2.0/routers":
    get: {x-rule: "get_router", x-roles: [reader, system-reader]}
    post: {x-rule: "create_router", x-roles: [member]}
  "/v2.0/routers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_router", x-roles: [reader, system-reader]}
    put: {x-rule: "update_router", x-roles: [member]}
    delete: {x-rule: "delete_router", x-roles: [member]}
  "/v2.0/routers/{id}/add_extraroutes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "add_extraroutes_router", x-roles: [member]}
  "/v2.0/routers/{id}/add_router_interface":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "add_interface_router", x-roles: [member]}
  "/v2.0/routers/{id}/remove_extraroutes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "remove_extraroutes_router", x-roles: [member]}
  "/v2.0/routers/{id}/remove_router_interface":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "remove_interface_router", x-roles: [member]}
  "/v2.0/routers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_router", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_router", x-roles: [member]}
    put: {x-rule: "update_tags_router", x-roles: [member]}
    delete: {x-rule: "delete_tags_router", x-roles: [member]}
  "/v2.0/routers/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_router", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_router", x-roles: [member]}
    delete: {x-rule: "delete_tags_router", x-roles: [member]}
  "/v2.0/security-group-rules":
    get: {x-rule: "get_security_group_rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_security_group_rule", x-roles: [member]}
  "/v2.0/security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_security_group_rule", x-roles: [reader, system-reader]}
    delete: {x-rule: "delete_security_group_rule", x-roles: [member]}
  "/v2.0/security-groups":
    get: {x-rule: "get_security_group", x-roles: [reader, system-reader]}
    post: {x-rule: "create_security_group", x-roles: [member]}
  "/v2.0/security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_security_group", x-roles: [reader, system-reader]}
    put: {x-rule: "update_security_group", x-roles: [member]}
    delete: {x-rule: "delete_security_group", x-roles: [member]}
  "/v2.0/security-groups/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_security_group", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_security_group", x-roles: [member]}
    put: {x-rule: "update_tags_security_group", x-roles: [member]}
    delete: {x-rule: "delete_tags_security_group", x-roles: [member]}
  "/v2.0/security-groups/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_security_group", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_security_group", x-roles: [member]}
    delete: {x-rule: "delete_tags_security_group", x-roles: [member]}
  "/v2.0/service-providers":
    get: {x-rule: "get_service_provider", x-roles: [reader, system-reader]}
  "/v2.0/subnetpools":
    get: {x-rule: "get_subnetpool", x-roles: [reader, system-reader]}
    post: {x-rule: "create_subnetpool", x-roles: [member]}
  "/v2.0/subnetpools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_subnetpool", x-roles: [reader, system-reader]}
    put: {x-rule: "update_subnetpool", x-roles: [member]}
    delete: {x-rule: "delete_subnetpool", x-roles: [member]}
  "/v2.0/subnetpools/{id}/add_prefixes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "update_subnetpool", x-roles: [member]}
  "/v2.0/subnetpools/{id}/remove_prefixes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "update_subnetpool", x-roles: [member]}
  "/v2.0/subnetpools/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_subnetpool", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_subnetpool", x-roles: [member]}
    put: {x-rule: "update_tags_subnetpool", x-roles: [member]}
    delete: {x-rule: "delete_tags_subnetpool", x-roles: [member]}
  "/v2.0/subnetpools/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_subnetpool", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_subnetpool", x-roles: [member]}
    delete: {x-rule: "delete_tags_subnetpool", x-roles: [member]}
  "/v2.0/subnets":
    get: {x-rule: "get_subnet", x-roles: [reader, system-reader]}
    post: {x-rule: "create_subnet", x-roles: [member]}
  "/v2.0/subnets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_subnet", x-roles: [reader, system-reader]}
    put: {x-rule: "update_subnet", x-roles: [member]}
    delete: {x-rule: "delete_subnet", x-roles: [member]}
  "/v2.0/subnets/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_subnet", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_subnet", x-roles: [member]}
    put: {x-rule: "update_tags_subnet", x-roles: [member]}
    delete: {x-rule: "delete_tags_subnet", x-roles: [member]}
  "/v2.0/subnets/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_subnet", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_subnet", x-roles: [member]}
    delete: {x-rule: "delete_tags_subnet", x-roles: [member]}
  "/v2.0/trunks":
    get: {x-rule: "get_trunk", x-roles: [reader, system-reader]}
    post: {x-rule: "create_trunk", x-roles: [member]}
  "/v2.0/trunks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_trunk", x-roles: [reader, system-reader]}
    put: {x-rule: "update_trunk", x-roles: [member]}
    delete: {x-rule: "delete_trunk", x-roles: [member]}
  "/v2.0/trunks/{id}/add_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "update_trunk", x-roles: [member]}
  "/v2.0/trunks/{id}/get_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_trunk", x-roles: [reader, system-reader]}
  "/v2.0/trunks/{id}/remove_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "update_trunk", x-roles: [member]}
  "/v2.0/trunks/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_trunk", x-roles: [reader, system-reader]}
    post: {x-rule: "create_tags_trunk", x-roles: [member]}
    put: {x-rule: "update_tags_trunk", x-roles: [member]}
    delete: {x-rule: "delete_tags_trunk", x-roles: [member]}
  "/v2.0/trunks/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get: {x-rule: "get_trunk", x-roles: [reader, system-reader]}
    put: {x-rule: "update_tags_trunk", x-roles: [member]}
    delete: {x-rule: "delete_tags_trunk", x-roles: [member]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    alias: {name: alias, in: path, required: true, schema: {type: string}}
    host: {name: host, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    parent: {name: parent, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    tag: {name: tag, in: path, required: true, schema: {type: string}}
    type: {name: type, in: path, required: true, schema: {type: string}}
