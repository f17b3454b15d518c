# Generated from the routes by `make api`. Do not edit.
openapi: 3.1.0
info: {title: Ringfort database API, version: "1"}
servers: [{url: /database}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v1.0":
    get: {security: []}
  "/v1.0/{project}/backups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "backup:index", x-roles: [reader]}
    post: {x-rule: "backup:create", x-roles: [member]}
  "/v1.0/{project}/backups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "backup:show", x-roles: [reader]}
    delete: {x-rule: "backup:delete", x-roles: [member]}
  "/v1.0/{project}/configurations":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "configuration:show", x-roles: [reader]}
    post: {x-rule: "configuration:create", x-roles: [member]}
  "/v1.0/{project}/configurations/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "configuration:show", x-roles: [reader]}
    put: {x-rule: "configuration:update", x-roles: [member]}
    patch: {x-rule: "configuration:update", x-roles: [member]}
    delete: {x-rule: "configuration:delete", x-roles: [member]}
  "/v1.0/{project}/configurations/{id}/instances":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "configuration:show", x-roles: [reader]}
  "/v1.0/{project}/datastores":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/versions/{version}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/versions/{version}/parameters/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
    delete: {x-rule: "datastore:manage", x-roles: [admin]}
  "/v1.0/{project}/datastores/{datastore}/versions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/parameters/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/volume-types":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "flavor:index", x-roles: [reader]}
  "/v1.0/{project}/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "flavor:show", x-roles: [reader]}
  "/v1.0/{project}/instances":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "instance:index", x-roles: [reader]}
    post: {x-rule: "instance:create", x-roles: [member]}
  "/v1.0/{project}/instances/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "instance:index", x-roles: [reader]}
  "/v1.0/{project}/instances/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:show", x-roles: [reader]}
    put: {x-rule: "instance:update", x-roles: [member]}
    patch: {x-rule: "instance:edit", x-roles: [member]}
    delete: {x-rule: "instance:delete", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "instance:action"
      x-roles: [member]
      x-actions:
        "eject_replica_source": {x-rule: "instance:action", x-roles: [member]}
        "promote_to_replica_source": {x-rule: "instance:action", x-roles: [member]}
        "reset_status": {x-rule: "instance:action", x-roles: [member]}
        "resize": {x-rule: "instance:action", x-roles: [member]}
        "restart": {x-rule: "instance:action", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:backups", x-roles: [reader]}
  "/v1.0/{project}/instances/{id}/configuration":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:show", x-roles: [reader]}
  "/v1.0/{project}/instances/{id}/databases":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:list_databases", x-roles: [reader]}
    post: {x-rule: "instance:create_database", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/databases/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    delete: {x-rule: "instance:delete_database", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/log":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:guest_log_list", x-roles: [reader]}
    post: {x-rule: "instance:guest_log_action", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/root":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:is_root_enabled", x-roles: [reader]}
    post: {x-rule: "instance:enable_root", x-roles: [member]}
    delete: {x-rule: "instance:disable_root", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/users":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:list_users", x-roles: [reader]}
    post: {x-rule: "instance:create_user", x-roles: [member]}
    put: {x-rule: "instance:change_passwords", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/users/{user}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/user"}]
    get: {x-rule: "instance:get_user", x-roles: [reader]}
    put: {x-rule: "instance:update_attributes", x-roles: [member]}
    delete: {x-rule: "instance:delete_user", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/users/{user}/databases":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/user"}]
    get: {x-rule: "instance:list_access", x-roles: [reader]}
    put: {x-rule: "instance:grant_access", x-roles: [member]}
  "/v1.0/{project}/instances/{id}/users/{user}/databases/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/user"}, {$ref: "#/components/parameters/name"}]
    delete: {x-rule: "instance:revoke_access", x-roles: [member]}
  "/v1.0/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "limits:index", x-roles: [reader]}
  "/v1.0/{project}/mgmt/datastore-versions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "datastore:manage", x-roles: [admin]}
    post: {x-rule: "datastore:manage", x-roles: [admin]}
  "/v1.0/{project}/mgmt/datastore-versions/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "datastore:manage", x-roles: [admin]}
    patch: {x-rule: "datastore:manage", x-roles: [admin]}
    delete: {x-rule: "datastore:manage", x-roles: [admin]}
  "/v1.0/{project}/mgmt/datastores/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/mgmt/datastores/versions/{version}/parameters/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: "datastore:show", x-roles: [any]}
  "/v1.0/{project}/mgmt/instances":
    parameters: [{$ref: "#/components/parameters/project"}]
    get: {x-rule: "instance:index:all_projects", x-roles: [admin]}
  "/v1.0/{project}/mgmt/instances/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "instance:show:all_projects", x-roles: [admin]}
  "/v1.0/{project}/mgmt/instances/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "instance:manage"
      x-roles: [admin]
      x-actions:
        "reboot": {x-rule: "instance:manage", x-roles: [admin]}
        "rebuild": {x-rule: "instance:manage", x-roles: [admin]}
        "reset-task-status": {x-rule: "instance:manage", x-roles: [admin]}
        "stop": {x-rule: "instance:manage", x-roles: [admin]}
  "/v1.0/{project}/mgmt/quotas/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get: {x-rule: "quota:show", x-roles: [admin]}
    put: {x-rule: "quota:update", x-roles: [admin]}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    datastore: {name: datastore, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    user: {name: user, in: path, required: true, schema: {type: string}}
    version: {name: version, in: path, required: true, schema: {type: string}}
