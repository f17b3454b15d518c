# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort key-manager API, version: "1.1"}
servers: [{url: /key-manager}]
security: [{token: []}]
x-microversions: {min: "1.0", max: "1.1"}
paths:
  "/":
    get: {security: []}
  "/v1":
    get: {security: []}
  "/v1/containers":
    get: {x-rule: "containers:get", x-roles: [member]}
    post: {x-rule: "containers:post", x-roles: [member]}
  "/v1/containers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "container:get", x-roles: [any]}
    delete: {x-rule: "container:delete", x-roles: [member]}
  "/v1/containers/{id}/acl":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "container_acls:get", x-roles: [member]}
    put: {x-rule: "container_acls:put_patch", x-roles: [member]}
    patch: {x-rule: "container_acls:put_patch", x-roles: [member]}
    delete: {x-rule: "container_acls:delete", x-roles: [member]}
  "/v1/containers/{id}/consumers":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "container_consumers:get", x-roles: [any]}
    post: {x-rule: "container_consumers:post", x-roles: [any]}
    delete: {x-rule: "container_consumers:delete", x-roles: [any]}
  "/v1/containers/{id}/secrets":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: "container_secret:post", x-roles: [member]}
    delete: {x-rule: "container_secret:delete", x-roles: [member]}
  "/v1/orders":
    post: {x-rule: "orders:post", x-roles: [member]}
  "/v1/project-quotas":
    get: {x-rule: "project_quotas:get", x-roles: [admin]}
  "/v1/project-quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "project_quotas:get", x-roles: [admin]}
    put: {x-rule: "project_quotas:put", x-roles: [admin]}
    delete: {x-rule: "project_quotas:delete", x-roles: [admin]}
  "/v1/quotas":
    get: {x-rule: "quotas:get", x-roles: [any]}
  "/v1/secrets":
    get: {x-rule: "secrets:get", x-roles: [member]}
    post: {x-rule: "secrets:post", x-roles: [member]}
  "/v1/secrets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "secret:get", x-roles: [any]}
    put: {x-rule: "secret:put", x-roles: [member], requestBody: {content: {application/octet-stream: {}}}}
    delete: {x-rule: "secret:delete", x-roles: [member]}
  "/v1/secrets/{id}/acl":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "secret_acls:get", x-roles: [member]}
    put: {x-rule: "secret_acls:put_patch", x-roles: [member]}
    patch: {x-rule: "secret_acls:put_patch", x-roles: [member]}
    delete: {x-rule: "secret_acls:delete", x-roles: [member]}
  "/v1/secrets/{id}/consumers":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "secret_consumers:get", x-roles: [any], x-since: "1.1"}
    post: {x-rule: "secret_consumers:post", x-roles: [any], x-since: "1.1"}
    delete: {x-rule: "secret_consumers:delete", x-roles: [any], x-since: "1.1"}
  "/v1/secrets/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "secret_meta:get", x-roles: [any]}
    post: {x-rule: "secret_meta:post", x-roles: [member]}
    put: {x-rule: "secret_meta:put", x-roles: [member]}
  "/v1/secrets/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "secret_meta:get", x-roles: [any]}
    put: {x-rule: "secret_meta:put", x-roles: [member]}
    delete: {x-rule: "secret_meta:delete", x-roles: [member]}
  "/v1/secrets/{id}/payload":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "secret:decrypt", x-roles: [any]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
