# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort placement API, version: "1.39"}
servers: [{url: /placement}]
security: [{token: []}]
x-microversions: {min: "1.0", max: "1.39"}
paths:
  "/":
    get: {security: []}
  "/allocation_candidates":
    get: {x-rule: "placement:allocation_candidates:list", x-roles: [admin, service, system-reader], x-since: "1.10"}
  "/allocations":
    post: {x-rule: "placement:allocations:manage", x-roles: [admin, service], x-since: "1.13"}
  "/allocations/{consumer}":
    parameters: [{$ref: "#/components/parameters/consumer"}]
    get: {x-rule: "placement:allocations:list", x-roles: [admin, service, system-reader]}
    put: {x-rule: "placement:allocations:update", x-roles: [admin, service]}
    delete: {x-rule: "placement:allocations:delete", x-roles: [admin, service]}
  "/reshaper":
    post: {x-rule: "placement:reshaper:reshape", x-roles: [admin, service], x-since: "1.30"}
  "/resource_classes":
    get: {x-rule: "placement:resource_classes:list", x-roles: [admin, service, system-reader], x-since: "1.2"}
    post: {x-rule: "placement:resource_classes:create", x-roles: [admin, service], x-since: "1.2"}
  "/resource_classes/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: "placement:resource_classes:show", x-roles: [admin, service, system-reader], x-since: "1.2"}
    put: {x-rule: "placement:resource_classes:update", x-roles: [admin, service], x-since: "1.2"}
    delete: {x-rule: "placement:resource_classes:delete", x-roles: [admin, service], x-since: "1.2"}
  "/resource_providers":
    get: {x-rule: "placement:resource_providers:list", x-roles: [admin, service, system-reader]}
    post: {x-rule: "placement:resource_providers:create", x-roles: [admin, service]}
  "/resource_providers/{uuid}":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:show", x-roles: [admin, service, system-reader]}
    put: {x-rule: "placement:resource_providers:update", x-roles: [admin, service]}
    delete: {x-rule: "placement:resource_providers:delete", x-roles: [admin, service]}
  "/resource_providers/{uuid}/aggregates":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:aggregates:list", x-roles: [admin, service, system-reader], x-since: "1.1"}
    put: {x-rule: "placement:resource_providers:aggregates:update", x-roles: [admin, service], x-since: "1.1"}
  "/resource_providers/{uuid}/allocations":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:allocations:list", x-roles: [admin, service, system-reader]}
  "/resource_providers/{uuid}/inventories":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:inventories:list", x-roles: [admin, service, system-reader]}
    post: {x-rule: "placement:resource_providers:inventories:create", x-roles: [admin, service]}
    put: {x-rule: "placement:resource_providers:inventories:update", x-roles: [admin, service]}
    delete: {x-rule: "placement:resource_providers:inventories:delete", x-roles: [admin, service], x-since: "1.5"}
  "/resource_providers/{uuid}/inventories/{class}":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/class"}]
    get: {x-rule: "placement:resource_providers:inventories:show", x-roles: [admin, service, system-reader]}
    put: {x-rule: "placement:resource_providers:inventories:update", x-roles: [admin, service]}
    delete: {x-rule: "placement:resource_providers:inventories:delete", x-roles: [admin, service]}
  "/resource_providers/{uuid}/traits":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:traits:list", x-roles: [admin, service, system-reader], x-since: "1.6"}
    put: {x-rule: "placement:resource_providers:traits:update", x-roles: [admin, service], x-since: "1.6"}
    delete: {x-rule: "placement:resource_providers:traits:delete", x-roles: [admin, service], x-since: "1.6"}
  "/resource_providers/{uuid}/usages":
    parameters: [{$ref: "#/components/parameters/uuid"}]
    get: {x-rule: "placement:resource_providers:usages", x-roles: [admin, service, system-reader]}
  "/traits":
    get: {x-rule: "placement:traits:list", x-roles: [admin, service, system-reader], x-since: "1.6"}
  "/traits/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: "placement:traits:show", x-roles: [admin, service, system-reader], x-since: "1.6"}
    put: {x-rule: "placement:traits:update", x-roles: [admin, service], x-since: "1.6"}
    delete: {x-rule: "placement:traits:delete", x-roles: [admin, service], x-since: "1.6"}
  "/usages":
    get: {x-rule: "placement:usages", x-roles: [admin, service, system-reader], x-since: "1.9"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    class: {name: class, in: path, required: true, schema: {type: string}}
    consumer: {name: consumer, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    uuid: {name: uuid, in: path, required: true, schema: {type: string}}
