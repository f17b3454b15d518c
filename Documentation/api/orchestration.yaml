# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort orchestration API, version: "1"}
servers: [{url: /orchestration}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/deployments/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {security: []}
  "/signals/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {security: []}
  "/v1/{project}/build_info":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "stacks:build_info", x-roles: [reader, system-reader]}
  "/v1/{project}/resource_types":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "stacks:list_resource_types", x-roles: [reader, system-reader]}
  "/v1/{project}/resource_types/{type}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/type"}]
    get: {x-rule: "stacks:resource_schema", x-roles: [reader, system-reader]}
  "/v1/{project}/resource_types/{type}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/type"}]
    get: {x-rule: "stacks:generate_template", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "stacks:index", x-roles: [reader, system-reader]}
    post: {x-rule: "stacks:create", x-roles: [member]}
  "/v1/{project}/stacks/preview":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "stacks:preview", x-roles: [member]}
  "/v1/{project}/stacks/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
    put: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
    patch: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
    delete: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    post: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/environment":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/files":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/outputs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/resources":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "stacks:lookup", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:show", x-roles: [reader, system-reader]}
    put: {x-rule: "stacks:update", x-roles: [member]}
    patch: {x-rule: "stacks:update_patch", x-roles: [member]}
    delete: {x-rule: "stacks:delete", x-roles: [member]}
  "/v1/{project}/stacks/{name}/{id}/actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    post: {x-rule: "actions:action", x-roles: [member]}
  "/v1/{project}/stacks/{name}/{id}/environment":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:environment", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:list_events", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/files":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:files", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/outputs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:list_outputs", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/outputs/{key}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}]
    get: {x-rule: "stacks:show_output", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/preview":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    put: {x-rule: "stacks:preview_update", x-roles: [member]}
    patch: {x-rule: "stacks:preview_update_patch", x-roles: [member]}
  "/v1/{project}/stacks/{name}/{id}/resources":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:list_resources", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/resource"}]
    get: {x-rule: "stacks:show_resource", x-roles: [reader, system-reader]}
    patch: {x-rule: "resource:mark_unhealthy", x-roles: [member]}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/resource"}]
    get: {x-rule: "stacks:list_events", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/events/{event}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/resource"}, {$ref: "#/components/parameters/event"}]
    get: {x-rule: "stacks:show_event", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/resource"}]
    get: {x-rule: "stacks:resource_metadata", x-roles: [reader, system-reader]}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/signal":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/resource"}]
    post: {x-rule: "resource:signal", x-roles: [member]}
  "/v1/{project}/stacks/{name}/{id}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "stacks:template", x-roles: [reader, system-reader]}
  "/v1/{project}/template_versions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "stacks:list_template_versions", x-roles: [reader, system-reader]}
  "/v1/{project}/template_versions/{version}/functions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "stacks:list_template_functions", x-roles: [reader, system-reader]}
  "/v1/{project}/validate":
    parameters: [{$ref: "#/components/parameters/project"}]
    post: {x-rule: "stacks:validate_template", x-roles: [member]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    event: {name: event, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    resource: {name: resource, in: path, required: true, schema: {type: string}}
    type: {name: type, in: path, required: true, schema: {type: string}}
    version: {name: version, in: path, required: true, schema: {type: string}}
