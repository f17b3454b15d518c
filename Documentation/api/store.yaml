# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort store API"
  version: "1"
servers: [{url: "/store"}]
security: [{token: []}]
paths:
  "/v1/audit-records":
    get: {x-rule: "store:list_audit_records", x-roles: [member, system-reader]}
  "/v1/devices/{id}/replacement":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "store:replace_device", x-roles: [admin]}
  "/v1/join-tokens":
    post: {x-rule: "store:create_join_token", x-roles: [admin]}
  "/v1/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/node"}]
    put: {x-rule: "store:update_node", x-roles: [admin]}
  "/v1/rebalance":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/status":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/traffic":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/workers":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/workers/{node}/{name}":
    parameters: [{$ref: "#/components/parameters/node"}, {$ref: "#/components/parameters/name"}]
    put: {x-rule: "store:update_worker", x-roles: [admin]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    node: {name: node, in: path, required: true, schema: {type: string}}
