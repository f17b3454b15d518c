# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort store API"
  version: "1"
servers: [{url: "/store"}]
security: [{token: []}]
paths:
  "/v1/audit-records":
    get: {x-rule: "store:list_audit_records", x-roles: [reader, system-reader]}
  "/v1/audit-verifications":
    post: {x-rule: "store:verify_audit_log", x-roles: [admin]}
  "/v1/bucket-access":
    get: {x-rule: "store:get_bucket_access", x-roles: [admin]}
  "/v1/credential-check":
    get: {x-rule: "store:check_credential", x-roles: [admin]}
  "/v1/devices/{id}/replacement":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "store:replace_device", x-roles: [admin]}
  "/v1/join-tokens":
    post: {x-rule: "store:create_join_token", x-roles: [admin]}
  "/v1/limits":
    get: {x-rule: "store:list_limits", x-roles: [admin]}
  "/v1/limits/{kind}/{name}":
    parameters: [{$ref: "#/components/parameters/kind"}, {$ref: "#/components/parameters/name"}]
    put: {x-rule: "store:set_limit", x-roles: [admin]}
    delete: {x-rule: "store:remove_limit", x-roles: [admin]}
  "/v1/lock-out-check":
    get: {x-rule: "store:check_lock_out", x-roles: [admin]}
  "/v1/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/node"}]
    put: {x-rule: "store:update_node", x-roles: [admin]}
  "/v1/project-id":
    get: {x-rule: "store:get_project_id", x-roles: [admin]}
  "/v1/quotas/{kind}/{name}":
    parameters: [{$ref: "#/components/parameters/kind"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "store:get_quota", x-roles: [admin]}
    put: {x-rule: "store:set_quota", x-roles: [admin]}
  "/v1/rebalance":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/reports/doctor":
    get: {x-rule: "store:get_doctor_report", x-roles: [admin]}
  "/v1/reports/status":
    get: {x-rule: "store:get_status_report", x-roles: [admin]}
  "/v1/revocations":
    post: {x-rule: "store:revoke_credentials", x-roles: [admin]}
  "/v1/status":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/traffic":
    get: {x-rule: "store:get_status", x-roles: [admin, system-reader]}
  "/v1/usage":
    get: {x-rule: "store:get_usage", x-roles: [admin]}
  "/v1/users":
    get: {x-rule: "store:list_users", x-roles: [admin]}
    post: {x-rule: "store:create_user", x-roles: [admin]}
  "/v1/users/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    delete: {x-rule: "store:delete_user", x-roles: [admin]}
  "/v1/users/{name}/key":
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {x-rule: "store:set_user_key", x-roles: [admin]}
  "/v1/users/{name}/keys":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: "store:list_access_keys", x-roles: [admin]}
    post: {x-rule: "store:create_access_key", x-roles: [admin]}
  "/v1/users/{name}/keys/{key}":
    parameters: [{$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/key"}]
    delete: {x-rule: "store:delete_access_key", x-roles: [admin]}
  "/v1/users/{name}/state":
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {x-rule: "store:set_user_state", x-roles: [admin]}
  "/v1/users/{user}/policies":
    parameters: [{$ref: "#/components/parameters/user"}]
    get: {x-rule: "store:list_user_policies", x-roles: [admin]}
  "/v1/users/{user}/policies/{name}":
    parameters: [{$ref: "#/components/parameters/user"}, {$ref: "#/components/parameters/name"}]
    put: {x-rule: "store:set_user_policy", x-roles: [admin]}
    delete: {x-rule: "store:delete_user_policy", x-roles: [admin]}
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
    key: {name: key, in: path, required: true, schema: {type: string}}
    kind: {name: kind, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    node: {name: node, in: path, required: true, schema: {type: string}}
    user: {name: user, in: path, required: true, schema: {type: string}}
