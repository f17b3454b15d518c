# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort metric API, version: "1"}
servers: [{url: /metric}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v1":
    get: {security: []}
  "/v1/aggregates":
    post: {x-rule: "metric:get_measures", x-roles: [reader, system-reader]}
  "/v1/aggregation/metric":
    get: {x-rule: "metric:get_measures", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:get_measures", x-roles: [reader, system-reader]}
  "/v1/aggregation/resource/{type}/metric/{name}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/name"}]
    post: {x-rule: "metric:get_measures", x-roles: [reader, system-reader]}
  "/v1/archive_policy":
    get: {x-rule: "metric:get_archive_policy", x-roles: [any]}
    post: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
  "/v1/archive_policy/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: "metric:get_archive_policy", x-roles: [any]}
    patch: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
    delete: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
  "/v1/archive_policy_rule":
    get: {x-rule: "metric:get_archive_policy", x-roles: [any]}
    post: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
  "/v1/archive_policy_rule/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: "metric:get_archive_policy", x-roles: [any]}
    patch: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
    delete: {x-rule: "metric:change_archive_policy", x-roles: [admin]}
  "/v1/batch/metrics/measures":
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/batch/resources/metrics/measures":
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/capabilities":
    get: {x-rule: "metric:get_capabilities", x-roles: [any]}
  "/v1/metric":
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/metric/{metric}":
    parameters: [{$ref: "#/components/parameters/metric"}]
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    delete: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/metric/{metric}/measures":
    parameters: [{$ref: "#/components/parameters/metric"}]
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/resource":
    get: {x-rule: "metric:get_resource_type", x-roles: [any]}
  "/v1/resource/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get: {x-rule: "metric:get_resource", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:change_resource", x-roles: [member]}
    delete: {x-rule: "metric:change_resource", x-roles: [member]}
  "/v1/resource/{type}/{id}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "metric:get_resource", x-roles: [reader, system-reader]}
    patch: {x-rule: "metric:change_resource", x-roles: [member]}
    delete: {x-rule: "metric:change_resource", x-roles: [member]}
  "/v1/resource/{type}/{id}/history":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "metric:get_resource", x-roles: [reader, system-reader]}
  "/v1/resource/{type}/{id}/metric":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/resource/{type}/{id}/metric/{name}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    delete: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/resource/{type}/{id}/metric/{name}/measures":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "metric:get_metric", x-roles: [reader, system-reader]}
    post: {x-rule: "metric:change_metric", x-roles: [member]}
  "/v1/resource_type":
    get: {x-rule: "metric:get_resource_type", x-roles: [any]}
    post: {x-rule: "metric:change_resource_type", x-roles: [admin]}
  "/v1/resource_type/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get: {x-rule: "metric:get_resource_type", x-roles: [any]}
    patch: {x-rule: "metric:change_resource_type", x-roles: [admin]}
    delete: {x-rule: "metric:change_resource_type", x-roles: [admin]}
  "/v1/search/resource/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    post: {x-rule: "metric:get_resource", x-roles: [reader, system-reader]}
  "/v1/status":
    get: {x-rule: "metric:get_status", x-roles: [admin]}
  "/v1/usage":
    get: {x-rule: "metric:get_usage", x-roles: [reader, system-reader]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    metric: {name: metric, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    type: {name: type, in: path, required: true, schema: {type: string}}
