# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort alarming API, version: "1"}
servers: [{url: /alarming}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v2/alarms":
    get: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
    post: {x-rule: "telemetry:change_alarm", x-roles: [member]}
  "/v2/alarms/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
    put: {x-rule: "telemetry:change_alarm", x-roles: [member]}
    delete: {x-rule: "telemetry:change_alarm", x-roles: [member]}
  "/v2/alarms/{id}/history":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
  "/v2/alarms/{id}/state":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
    put: {x-rule: "telemetry:change_alarm", x-roles: [member]}
  "/v2/capabilities":
    get: {x-rule: "telemetry:get_capabilities", x-roles: [any]}
  "/v2/query/alarms":
    post: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
  "/v2/query/alarms/history":
    post: {x-rule: "telemetry:get_alarms", x-roles: [reader, system-reader]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
