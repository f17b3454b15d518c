# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort image API"
  version: "1"
servers: [{url: "/image"}]
security: [{token: []}]
paths:
  "/":
    get: {security: []}
  "/v2":
    get: {security: []}
  "/v2/cache":
    get: {x-rule: cache_list, x-roles: [admin]}
    delete: {x-rule: cache_delete, x-roles: [admin]}
  "/v2/cache/clean":
    post: {x-rule: cache_clean, x-roles: [admin]}
  "/v2/cache/prune":
    post: {x-rule: cache_prune, x-roles: [admin]}
  "/v2/cache/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: cache_image, x-roles: [admin]}
    delete: {x-rule: cache_delete, x-roles: [admin]}
  "/v2/catalog":
    get: {x-rule: get_catalog, x-roles: [any]}
  "/v2/catalog/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {x-rule: get_catalog, x-roles: [any]}
  "/v2/catalog/{name}/pull":
    parameters: [{$ref: "#/components/parameters/name"}]
    post: {x-rule: pull_image, x-roles: [member], requestBody: {content: {application/octet-stream: {}}}}
  "/v2/images":
    get: {x-rule: get_images, x-roles: [any]}
    post: {x-rule: add_image, x-roles: [member]}
  "/v2/images/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: get_image, x-roles: [any]}
    patch: {x-rule: modify_image, x-roles: [member]}
    delete: {x-rule: delete_image, x-roles: [member]}
  "/v2/images/{id}/actions/deactivate":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: deactivate, x-roles: [member]}
  "/v2/images/{id}/actions/reactivate":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: reactivate, x-roles: [member]}
  "/v2/images/{id}/disk":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: upload_image, x-roles: [member]}
  "/v2/images/{id}/file":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: download_image, x-roles: [member, service]}
    put: {x-rule: upload_image, x-roles: [member], requestBody: {content: {application/octet-stream: {}}}}
  "/v2/images/{id}/import":
    parameters: [{$ref: "#/components/parameters/id"}]
    post: {x-rule: import_image, x-roles: [member]}
  "/v2/images/{id}/locations":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: fetch_image_location, x-roles: [admin, service]}
    post: {x-rule: add_image_location, x-roles: [member]}
  "/v2/images/{id}/members":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: get_members, x-roles: [any]}
    post: {x-rule: add_member, x-roles: [member]}
  "/v2/images/{id}/members/{member}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/member"}]
    get: {x-rule: get_member, x-roles: [any]}
    put: {x-rule: modify_member, x-roles: [member]}
    delete: {x-rule: delete_member, x-roles: [member]}
  "/v2/images/{id}/stage":
    parameters: [{$ref: "#/components/parameters/id"}]
    put: {x-rule: upload_image, x-roles: [member], requestBody: {content: {application/octet-stream: {}}}}
  "/v2/images/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    put: {x-rule: modify_image, x-roles: [member]}
    delete: {x-rule: modify_image, x-roles: [member]}
  "/v2/images/{id}/tasks":
    parameters: [{$ref: "#/components/parameters/id"}]
    get: {x-rule: get_image_tasks, x-roles: [any]}
  "/v2/info/import":
    get: {x-rule: get_import, x-roles: [any]}
  "/v2/info/stores":
    get: {x-rule: stores_info, x-roles: [any]}
  "/v2/info/stores/detail":
    get: {x-rule: stores_info_detail, x-roles: [admin]}
  "/v2/info/usage":
    get: {x-rule: get_usage, x-roles: [any]}
  "/v2/metadefs/namespaces":
    get: {x-rule: get_metadef_namespaces, x-roles: [any]}
    post: {x-rule: add_metadef_namespace, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}":
    parameters: [{$ref: "#/components/parameters/namespace"}]
    get: {x-rule: get_metadef_namespace, x-roles: [any]}
    put: {x-rule: modify_metadef_namespace, x-roles: [admin]}
    delete: {x-rule: delete_metadef_namespace, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/objects":
    parameters: [{$ref: "#/components/parameters/namespace"}]
    get: {x-rule: get_metadef_objects, x-roles: [any]}
    post: {x-rule: add_metadef_object, x-roles: [admin]}
    delete: {x-rule: delete_metadef_object, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/objects/{name}":
    parameters: [{$ref: "#/components/parameters/namespace"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: get_metadef_object, x-roles: [any]}
    put: {x-rule: modify_metadef_object, x-roles: [admin]}
    delete: {x-rule: delete_metadef_object, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/properties":
    parameters: [{$ref: "#/components/parameters/namespace"}]
    get: {x-rule: get_metadef_properties, x-roles: [any]}
    post: {x-rule: add_metadef_property, x-roles: [admin]}
    delete: {x-rule: delete_metadef_property, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/properties/{name}":
    parameters: [{$ref: "#/components/parameters/namespace"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: get_metadef_property, x-roles: [any]}
    put: {x-rule: modify_metadef_property, x-roles: [admin]}
    delete: {x-rule: delete_metadef_property, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/resource_types":
    parameters: [{$ref: "#/components/parameters/namespace"}]
    get: {x-rule: get_metadef_resource_types, x-roles: [any]}
    post: {x-rule: add_metadef_resource_type, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/resource_types/{name}":
    parameters: [{$ref: "#/components/parameters/namespace"}, {$ref: "#/components/parameters/name"}]
    delete: {x-rule: delete_metadef_resource_type, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/tags":
    parameters: [{$ref: "#/components/parameters/namespace"}]
    get: {x-rule: get_metadef_tags, x-roles: [any]}
    post: {x-rule: add_metadef_tag, x-roles: [admin]}
    delete: {x-rule: delete_metadef_tag, x-roles: [admin]}
  "/v2/metadefs/namespaces/{namespace}/tags/{name}":
    parameters: [{$ref: "#/components/parameters/namespace"}, {$ref: "#/components/parameters/name"}]
    get: {x-rule: get_metadef_tag, x-roles: [any]}
    post: {x-rule: add_metadef_tag, x-roles: [admin]}
    put: {x-rule: modify_metadef_tag, x-roles: [admin]}
    delete: {x-rule: delete_metadef_tag, x-roles: [admin]}
  "/v2/metadefs/resource_types":
    get: {x-rule: list_metadef_resource_types, x-roles: [any]}
  "/v2/schemas/image":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/images":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/member":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/members":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/namespace":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/namespaces":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/object":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/objects":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/properties":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/property":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/resource_type":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/resource_types":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/tag":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/metadefs/tags":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/task":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/schemas/tasks":
    get: {x-rule: get_schema, x-roles: [any]}
  "/v2/stores/{store}/{id}":
    parameters: [{$ref: "#/components/parameters/store"}, {$ref: "#/components/parameters/id"}]
    delete: {x-rule: delete_image_location, x-roles: [member]}
  "/v2/tasks":
    get: {x-rule: get_tasks, x-roles: [any]}
    post: {x-rule: add_task, x-roles: [admin]}
  "/v2/tasks/{task}":
    parameters: [{$ref: "#/components/parameters/task"}]
    get: {x-rule: get_task, x-roles: [any]}
  "/versions":
    get: {security: []}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    member: {name: member, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    namespace: {name: namespace, in: path, required: true, schema: {type: string}}
    store: {name: store, in: path, required: true, schema: {type: string}}
    tag: {name: tag, in: path, required: true, schema: {type: string}}
    task: {name: task, in: path, required: true, schema: {type: string}}
