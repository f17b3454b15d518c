# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort load-balancer API, version: "1"}
servers: [{url: /load-balancer}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v2/availabilityzones":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/flavors":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/healthmonitors":
    get: {x-rule: "get_healthmonitor", x-roles: [reader, system-reader]}
    post: {x-rule: "create_healthmonitor", x-roles: [member]}
  "/v2/healthmonitors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_healthmonitor", x-roles: [reader, system-reader]}
    put: {x-rule: "update_healthmonitor", x-roles: [member]}
    delete: {x-rule: "delete_healthmonitor", x-roles: [member]}
  "/v2/l7policies":
    get: {x-rule: "get_l7policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_l7policy", x-roles: [member]}
  "/v2/l7policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_l7policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_l7policy", x-roles: [member]}
    delete: {x-rule: "delete_l7policy", x-roles: [member]}
  "/v2/l7policies/{parent}/rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_l7rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_l7rule", x-roles: [member]}
  "/v2/l7policies/{parent}/rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_l7rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_l7rule", x-roles: [member]}
    delete: {x-rule: "delete_l7rule", x-roles: [member]}
  "/v2/lbaas/availabilityzones":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/flavors":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/healthmonitors":
    get: {x-rule: "get_healthmonitor", x-roles: [reader, system-reader]}
    post: {x-rule: "create_healthmonitor", x-roles: [member]}
  "/v2/lbaas/healthmonitors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_healthmonitor", x-roles: [reader, system-reader]}
    put: {x-rule: "update_healthmonitor", x-roles: [member]}
    delete: {x-rule: "delete_healthmonitor", x-roles: [member]}
  "/v2/lbaas/l7policies":
    get: {x-rule: "get_l7policy", x-roles: [reader, system-reader]}
    post: {x-rule: "create_l7policy", x-roles: [member]}
  "/v2/lbaas/l7policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_l7policy", x-roles: [reader, system-reader]}
    put: {x-rule: "update_l7policy", x-roles: [member]}
    delete: {x-rule: "delete_l7policy", x-roles: [member]}
  "/v2/lbaas/l7policies/{parent}/rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_l7rule", x-roles: [reader, system-reader]}
    post: {x-rule: "create_l7rule", x-roles: [member]}
  "/v2/lbaas/l7policies/{parent}/rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_l7rule", x-roles: [reader, system-reader]}
    put: {x-rule: "update_l7rule", x-roles: [member]}
    delete: {x-rule: "delete_l7rule", x-roles: [member]}
  "/v2/lbaas/listeners":
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
    post: {x-rule: "create_listener", x-roles: [member]}
  "/v2/lbaas/listeners/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
    put: {x-rule: "update_listener", x-roles: [member]}
    delete: {x-rule: "delete_listener", x-roles: [member]}
  "/v2/lbaas/listeners/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
  "/v2/lbaas/loadbalancers":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
    post: {x-rule: "create_loadbalancer", x-roles: [member]}
  "/v2/lbaas/loadbalancers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
    put: {x-rule: "update_loadbalancer", x-roles: [member]}
    delete: {x-rule: "delete_loadbalancer", x-roles: [member]}
  "/v2/lbaas/loadbalancers/{id}/failover":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/loadbalancers/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/loadbalancers/{id}/status":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/loadbalancers/{id}/statuses":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/lbaas/pools":
    get: {x-rule: "get_pool", x-roles: [reader, system-reader]}
    post: {x-rule: "create_pool", x-roles: [member]}
  "/v2/lbaas/pools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_pool", x-roles: [reader, system-reader]}
    put: {x-rule: "update_pool", x-roles: [member]}
    delete: {x-rule: "delete_pool", x-roles: [member]}
  "/v2/lbaas/pools/{parent}/members":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_member", x-roles: [reader, system-reader]}
    post: {x-rule: "create_member", x-roles: [member]}
    put: {x-rule: "update_members_pool", x-roles: [member]}
  "/v2/lbaas/pools/{parent}/members/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_member", x-roles: [reader, system-reader]}
    put: {x-rule: "update_member", x-roles: [member]}
    delete: {x-rule: "delete_member", x-roles: [member]}
  "/v2/lbaas/providers":
    get: {x-rule: "get_provider", x-roles: [any]}
  "/v2/lbaas/quotas":
    get: {x-rule: "get_quota", x-roles: [admin, system-reader]}
  "/v2/lbaas/quotas/defaults":
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2/lbaas/quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
    put: {x-rule: "update_quota", x-roles: [admin]}
    delete: {x-rule: "delete_quota", x-roles: [admin]}
  "/v2/lbaas/quotas/{project}/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2/lbaas/quotas/{project}/details":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2/listeners":
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
    post: {x-rule: "create_listener", x-roles: [member]}
  "/v2/listeners/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
    put: {x-rule: "update_listener", x-roles: [member]}
    delete: {x-rule: "delete_listener", x-roles: [member]}
  "/v2/listeners/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_listener", x-roles: [reader, system-reader]}
  "/v2/loadbalancers":
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
    post: {x-rule: "create_loadbalancer", x-roles: [member]}
  "/v2/loadbalancers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
    put: {x-rule: "update_loadbalancer", x-roles: [member]}
    delete: {x-rule: "delete_loadbalancer", x-roles: [member]}
  "/v2/loadbalancers/{id}/failover":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/loadbalancers/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/loadbalancers/{id}/status":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/loadbalancers/{id}/statuses":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_loadbalancer", x-roles: [reader, system-reader]}
  "/v2/pools":
    get: {x-rule: "get_pool", x-roles: [reader, system-reader]}
    post: {x-rule: "create_pool", x-roles: [member]}
  "/v2/pools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_pool", x-roles: [reader, system-reader]}
    put: {x-rule: "update_pool", x-roles: [member]}
    delete: {x-rule: "delete_pool", x-roles: [member]}
  "/v2/pools/{parent}/members":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get: {x-rule: "get_member", x-roles: [reader, system-reader]}
    post: {x-rule: "create_member", x-roles: [member]}
    put: {x-rule: "update_members_pool", x-roles: [member]}
  "/v2/pools/{parent}/members/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "get_member", x-roles: [reader, system-reader]}
    put: {x-rule: "update_member", x-roles: [member]}
    delete: {x-rule: "delete_member", x-roles: [member]}
  "/v2/providers":
    get: {x-rule: "get_provider", x-roles: [any]}
  "/v2/quotas":
    get: {x-rule: "get_quota", x-roles: [admin, system-reader]}
  "/v2/quotas/defaults":
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2/quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
    put: {x-rule: "update_quota", x-roles: [admin]}
    delete: {x-rule: "delete_quota", x-roles: [admin]}
  "/v2/quotas/{project}/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
  "/v2/quotas/{project}/details":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "get_quota", x-roles: [any]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    parent: {name: parent, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
