# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort orchestration API"
  version: "1"
servers: [{url: "/orchestration"}]
security: [{token: []}]
paths:
  "/":
    get:
      security: []
      responses:
        "300":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/deployments/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      security: []
      parameters: [{name: signature, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {deployments: {type: array, items: {}}}, required: [deployments], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/signals/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    post:
      security: []
      parameters: [{name: signature, in: query, schema: {type: string}}, {name: run, in: query, schema: {type: string}}]
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/build_info":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "stacks:build_info"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/BuildView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/resource_types":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "stacks:list_resource_types"
      x-roles: [reader, system-reader]
      parameters:
      - {name: name, in: query, schema: {type: string}}
      - {name: support_status, in: query, schema: {type: string, default: SUPPORTED}}
      - {name: with_description, in: query, schema: {type: boolean, default: false}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_types: {type: array, items: {anyOf: [{type: string}, {$ref: "#/components/schemas/ResourceTypeSummaryView"}]}}}
                required: [resource_types]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/resource_types/{type}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/type"}]
    get:
      x-rule: "stacks:resource_schema"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTypeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/resource_types/{type}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/type"}]
    get:
      x-rule: "stacks:generate_template"
      x-roles: [reader, system-reader]
      parameters: [{name: template_type, in: query, schema: {type: string, default: hot}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "stacks:index"
      x-roles: [reader, system-reader]
      parameters:
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: stack_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: action, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant, in: query, schema: {type: array, items: {type: string}}}
      - {name: username, in: query, schema: {type: array, items: {type: string}}}
      - {name: owner_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: stack_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags, in: query, schema: {type: string}}
      - {name: tags_any, in: query, schema: {type: string}}
      - {name: not_tags, in: query, schema: {type: string}}
      - {name: not_tags_any, in: query, schema: {type: string}}
      - {name: global_tenant, in: query, schema: {type: boolean, default: false}}
      - {name: show_deleted, in: query, schema: {type: boolean, default: false}}
      - {name: show_nested, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {type: boolean, default: false}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort_keys, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  stacks: {type: array, items: {$ref: "#/components/schemas/StackSummaryView"}}
                  stacks_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [stacks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "stacks:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateStackRequest.request"}}}}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stack: {$ref: "#/components/schemas/NewStackView"}}, required: [stack], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/preview":
    parameters: [{$ref: "#/components/parameters/project"}]
    post:
      x-rule: "stacks:preview"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateStackRequest.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stack: {$ref: "#/components/schemas/StackView"}}, required: [stack], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    post:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/environment":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/files":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/outputs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/resources":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "stacks:lookup"
      x-roles: [reader, system-reader]
      responses:
        "302": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:show"
      x-roles: [reader, system-reader]
      parameters: [{name: resolve_outputs, in: query, schema: {type: boolean, default: true}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stack: {$ref: "#/components/schemas/StackView"}}, required: [stack], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "stacks:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/StackRequest.request"}, {type: "null"}]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "stacks:update_patch"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/StackRequest.request"}, {type: "null"}]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "stacks:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "actions:action"
      x-roles: [member]
      x-actions:
        cancel_update: {x-rule: "actions:action", x-roles: [member]}
        cancel_without_rollback: {x-rule: "actions:action", x-roles: [member]}
        check: {x-rule: "actions:action", x-roles: [member]}
        resume: {x-rule: "actions:action", x-roles: [member]}
        suspend: {x-rule: "actions:action", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {suspend: {}}, required: [suspend]}
              - {type: object, properties: {resume: {}}, required: [resume]}
              - {type: object, properties: {check: {}}, required: [check]}
              - {type: object, properties: {cancel_update: {}}, required: [cancel_update]}
              - {type: object, properties: {cancel_without_rollback: {}}, required: [cancel_without_rollback]}
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/environment":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:environment"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EnvironmentView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:list_events"
      x-roles: [reader, system-reader]
      parameters:
      - {name: resource_action, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: nested_depth, in: query, schema: {type: integer, default: 0}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort_keys, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/EventView"}}}
                required: [events]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/files":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:files"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/outputs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:list_outputs"
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {outputs: {type: array, items: {$ref: "#/components/schemas/OutputView"}}}
                required: [outputs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/outputs/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    get:
      x-rule: "stacks:show_output"
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {output: {$ref: "#/components/schemas/OutputView"}}, required: [output], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/preview":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    put:
      x-rule: "stacks:preview_update"
      x-roles: [member]
      parameters: [{name: show_nested, in: query, schema: {type: boolean, default: false}}]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/StackRequest.request"}, {type: "null"}]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_changes: {$ref: "#/components/schemas/UpdatePreview"}}
                required: [resource_changes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "stacks:preview_update_patch"
      x-roles: [member]
      parameters: [{name: show_nested, in: query, schema: {type: boolean, default: false}}]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/StackRequest.request"}, {type: "null"}]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_changes: {$ref: "#/components/schemas/UpdatePreview"}}
                required: [resource_changes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:list_resources"
      x-roles: [reader, system-reader]
      parameters:
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: action, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: physical_resource_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: nested_depth, in: query, schema: {type: integer, default: 0}}
      - {name: with_detail, in: query, schema: {type: boolean, default: false}}
      - {name: with_attr, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resources: {type: array, items: {$ref: "#/components/schemas/StackResourceView"}}}
                required: [resources]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/resource"}
    get:
      x-rule: "stacks:show_resource"
      x-roles: [reader, system-reader]
      parameters: [{name: with_attr, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource: {$ref: "#/components/schemas/StackResourceView"}}
                required: [resource]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "resource:mark_unhealthy"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/MarkUnhealthyRequest.request"}}}}
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/events":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/resource"}
    get:
      x-rule: "stacks:list_events"
      x-roles: [reader, system-reader]
      parameters:
      - {name: resource_action, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: nested_depth, in: query, schema: {type: integer, default: 0}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort_keys, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/EventView"}}}
                required: [events]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/events/{event}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/resource"}
    - {$ref: "#/components/parameters/event"}
    get:
      x-rule: "stacks:show_event"
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {event: {$ref: "#/components/schemas/EventView"}}, required: [event], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/metadata":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/resource"}
    get:
      x-rule: "stacks:resource_metadata"
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, properties: {metadata: {}}, required: [metadata], additionalProperties: false}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/resources/{resource}/signal":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/name"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/resource"}
    post:
      x-rule: "resource:signal"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/stacks/{name}/{id}/template":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "stacks:template"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/template_versions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "stacks:list_template_versions"
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {template_versions: {type: array, items: {$ref: "#/components/schemas/TemplateVersionView"}}}
                required: [template_versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/template_versions/{version}/functions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "stacks:list_template_functions"
      x-roles: [reader, system-reader]
      parameters: [{name: with_condition_func, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {template_functions: {type: array, items: {$ref: "#/components/schemas/FunctionView"}}}
                required: [template_functions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/{project}/validate":
    parameters: [{$ref: "#/components/parameters/project"}]
    post:
      x-rule: "stacks:validate_template"
      x-roles: [member]
      parameters: [{name: show_nested, in: query, schema: {type: boolean, default: false}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/StackRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ValidationView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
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
  responses:
    Error: {description: Error, content: {application/json: {schema: {$ref: "#/components/schemas/FaultView"}}}}
  schemas:
    BuildView:
      type: object
      properties: {api: {$ref: "#/components/schemas/BuildView.Part"}, engine: {$ref: "#/components/schemas/BuildView.Part"}}
      required: [api, engine]
      additionalProperties: false
    BuildView.Part: {type: object, properties: {revision: {type: string}}, required: [revision], additionalProperties: false}
    CreateStackRequest.request:
      type: object
      properties:
        stack_name: {type: string, minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9_.\\-]*$"}
        files_container: {type: "null", const: null}
        adopt_stack_data: {type: "null", const: null}
        converge: {}
        template: {}
        template_url: {type: [string, "null"]}
        environment: {}
        environment_files: {type: array, items: {type: string}, maxItems: 100}
        files: {}
        parameters: {}
        clear_parameters: {type: array, items: {type: string}}
        tags: {type: [array, "null"], items: {type: string}}
        timeout_mins: {type: [integer, "null"], minimum: 0, maximum: 525600}
        disable_rollback: {type: [boolean, "null"]}
        existing: {}
        show_nested: {}
      required: [stack_name]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    EnvironmentView:
      type: object
      properties:
        parameters: {type: object, additionalProperties: {}}
        parameter_defaults: {type: object, additionalProperties: {}}
        resource_registry: {}
        event_sinks: {type: array, items: {type: string}}
        encrypted_param_names: {type: [array, "null"], items: {type: string}}
      required: [parameters, parameter_defaults, resource_registry, event_sinks]
      additionalProperties: false
    EventView:
      type: object
      properties:
        id: {type: string}
        event_time: {type: string, format: iso-8601}
        resource_name: {type: string}
        logical_resource_id: {type: string}
        resource_type: {type: string}
        physical_resource_id: {type: string}
        resource_status: {type: string}
        resource_status_reason: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        resource_properties: {}
      required: [id, event_time, resource_name, logical_resource_id, resource_type, physical_resource_id, resource_status, resource_status_reason, links]
      additionalProperties: false
    FaultView:
      type: object
      properties: {code: {type: integer}, title: {type: string}, explanation: {type: string}, error: {$ref: "#/components/schemas/FaultView.Cause"}}
      required: [code, title, explanation, error]
      additionalProperties: false
    FaultView.Cause:
      type: object
      properties: {type: {type: string}, message: {type: string}, traceback: {type: "null"}}
      required: [type, message, traceback]
      additionalProperties: false
    FunctionView:
      type: object
      properties: {functions: {type: string}, description: {type: string}}
      required: [functions, description]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    MarkUnhealthyRequest.request:
      type: object
      properties: {mark_unhealthy: {type: boolean}, resource_status_reason: {type: [string, "null"]}}
      required: [mark_unhealthy]
      additionalProperties: false
    NewStackView:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    OutputView:
      type: object
      properties: {output_key: {type: string}, description: {}, output_value: {}, output_error: {type: [string, "null"]}}
      required: [output_key, description]
      additionalProperties: false
    ParameterView:
      type: object
      properties:
        Type: {type: [string, "null"]}
        Description: {}
        Label: {}
        NoEcho: {type: string}
        Default: {}
        Tags: {}
        Value: {}
        MinLength: {}
        MaxLength: {}
        MinValue: {}
        MaxValue: {}
        Step: {}
        Offset: {}
        AllowedValues: {}
        AllowedPattern: {}
        CustomConstraint: {}
        ConstraintDescription: {type: [string, "null"]}
      required: [Type, Description, Label, NoEcho]
      additionalProperties: false
    PropertyView:
      type: object
      properties:
        type: {type: string, enum: [string, integer, number, boolean, list, map, any]}
        required: {type: [boolean, "null"]}
        update_allowed: {type: [boolean, "null"]}
        immutable: {type: [boolean, "null"]}
        default: {}
        constraints: {type: [array, "null"], items: {$ref: "#/components/schemas/PropertyView.Constraint"}}
        schema: {type: [object, "null"], additionalProperties: {$ref: "#/components/schemas/PropertyView"}}
      required: [type]
      additionalProperties: false
    PropertyView.Bounds: {type: object, properties: {min: {type: integer}, max: {type: integer}}, required: [min, max], additionalProperties: false}
    PropertyView.Constraint:
      type: object
      properties:
        allowed_values: {type: [array, "null"], items: {type: string}}
        range: {anyOf: [{$ref: "#/components/schemas/PropertyView.Bounds"}, {type: "null"}]}
      additionalProperties: false
    ResourcePreview:
      type: object
      properties:
        resource_name: {type: string}
        resource_type: {type: string}
        stack_name: {type: string}
        resource_action: {type: string, enum: [INIT, CREATE, UPDATE, DELETE, ROLLBACK, SUSPEND, RESUME, CHECK, SIGNAL]}
        resource_status: {type: string, enum: [IN_PROGRESS, COMPLETE, FAILED]}
        resource_status_reason: {type: string}
        physical_resource_id: {type: string}
        creation_time: {type: [string, "null"], format: iso-8601}
        updated_time: {type: [string, "null"], format: iso-8601}
        description: {type: string}
        required_by: {type: array, items: {type: string}}
        resource_identity: {$ref: "#/components/schemas/ResourcePreview.Identity"}
        stack_identity: {$ref: "#/components/schemas/ResourcePreview.Identity"}
        properties: {}
        metadata: {}
        attributes: {type: object, additionalProperties: {type: "null"}}
        parent_resource: {type: [string, "null"]}
      required: [resource_name, resource_type, stack_name, resource_action, resource_status, resource_status_reason, physical_resource_id, creation_time, updated_time, description, required_by, resource_identity, stack_identity, properties, metadata, attributes]
      additionalProperties: false
    ResourcePreview.Identity:
      type: object
      properties: {stack_name: {type: string}, stack_id: {type: string}, tenant: {type: string}, path: {type: string}}
      required: [stack_name, stack_id, tenant, path]
      additionalProperties: false
    ResourceTypeSummaryView:
      type: object
      properties: {resource_type: {type: string}, description: {type: string}}
      required: [resource_type, description]
      additionalProperties: false
    ResourceTypeView:
      type: object
      properties:
        resource_type: {type: string}
        description: {type: string}
        properties: {type: object, additionalProperties: {$ref: "#/components/schemas/PropertyView"}}
        update_policy: {type: object, additionalProperties: {$ref: "#/components/schemas/PropertyView"}}
        attributes: {type: object, additionalProperties: {$ref: "#/components/schemas/EmptyDocument"}}
        support_status: {$ref: "#/components/schemas/ResourceTypeView.Support"}
      required: [resource_type, description, properties, update_policy, attributes, support_status]
      additionalProperties: false
    ResourceTypeView.Support:
      type: object
      properties: {status: {type: string}, message: {type: [string, "null"]}, version: {type: [string, "null"]}, previous_status: {type: [string, "null"]}}
      required: [status, message, version, previous_status]
      additionalProperties: false
    StackRequest.request:
      type: object
      properties:
        stack_name: {}
        files_container: {type: "null", const: null}
        adopt_stack_data: {type: "null", const: null}
        converge: {}
        template: {}
        template_url: {type: [string, "null"]}
        environment: {}
        environment_files: {type: array, items: {type: string}, maxItems: 100}
        files: {}
        parameters: {}
        clear_parameters: {type: array, items: {type: string}}
        tags: {type: [array, "null"], items: {type: string}}
        timeout_mins: {type: [integer, "null"], minimum: 0, maximum: 525600}
        disable_rollback: {type: [boolean, "null"]}
        existing: {}
        show_nested: {}
      additionalProperties: false
    StackResourceView:
      type: object
      properties:
        resource_name: {type: string}
        logical_resource_id: {type: string}
        physical_resource_id: {type: string}
        resource_type: {type: string}
        resource_status: {type: string}
        resource_status_reason: {type: string}
        creation_time: {type: string, format: iso-8601}
        updated_time: {type: string, format: iso-8601}
        required_by: {type: array, items: {type: string}}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        parent_resource: {type: [string, "null"]}
        description: {type: [string, "null"]}
        attributes: {type: [object, "null"], additionalProperties: {}}
      required: [resource_name, logical_resource_id, physical_resource_id, resource_type, resource_status, resource_status_reason, creation_time, updated_time, required_by, links]
      additionalProperties: false
    StackSummaryView:
      type: object
      properties:
        id: {type: string}
        stack_name: {type: string}
        description: {type: string}
        stack_status: {type: string}
        stack_status_reason: {type: string}
        stack_owner: {type: string}
        creation_time: {type: string, format: iso-8601}
        updated_time: {type: [string, "null"], format: iso-8601}
        deletion_time: {type: [string, "null"], format: iso-8601}
        parent: {type: [string, "null"]}
        project: {type: string}
        stack_user_project_id: {type: string}
        tags: {type: [array, "null"], items: {type: string}}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [id, stack_name, description, stack_status, stack_status_reason, stack_owner, creation_time, updated_time, deletion_time, parent, project, stack_user_project_id, tags, links]
      additionalProperties: false
    StackView:
      type: object
      properties:
        id: {type: string}
        stack_name: {type: string}
        description: {type: string}
        stack_status: {type: string}
        stack_status_reason: {type: string}
        stack_owner: {type: string}
        creation_time: {type: string, format: iso-8601}
        updated_time: {type: [string, "null"], format: iso-8601}
        deletion_time: {type: [string, "null"], format: iso-8601}
        parent: {type: [string, "null"]}
        project: {type: string}
        stack_user_project_id: {type: string}
        tags: {type: [array, "null"], items: {type: string}}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        parameters: {type: object, additionalProperties: {type: string}}
        template_description: {type: string}
        disable_rollback: {type: boolean}
        timeout_mins: {type: [integer, "null"]}
        capabilities: {type: array, items: {type: string}}
        notification_topics: {type: array, items: {type: string}}
        outputs: {type: [array, "null"], items: {$ref: "#/components/schemas/OutputView"}}
        resources: {type: [array, "null"], items: {anyOf: [{$ref: "#/components/schemas/ResourcePreview"}, {type: array, items: {}}]}}
      required: [id, stack_name, description, stack_status, stack_status_reason, stack_owner, creation_time, updated_time, deletion_time, parent, project, stack_user_project_id, tags, links, parameters, template_description, disable_rollback, timeout_mins, capabilities, notification_topics]
      additionalProperties: false
    TemplateVersionView:
      type: object
      properties: {version: {type: string}, type: {type: string}, aliases: {type: array, items: {type: string}}}
      required: [version, type, aliases]
      additionalProperties: false
    UpdatePreview:
      type: object
      properties:
        added: {type: array, items: {$ref: "#/components/schemas/ResourcePreview"}}
        deleted: {type: array, items: {$ref: "#/components/schemas/ResourcePreview"}}
        replaced: {type: array, items: {$ref: "#/components/schemas/ResourcePreview"}}
        unchanged: {type: array, items: {$ref: "#/components/schemas/ResourcePreview"}}
        updated: {type: array, items: {$ref: "#/components/schemas/ResourcePreview"}}
      required: [added, deleted, replaced, unchanged, updated]
      additionalProperties: false
    ValidationView:
      type: object
      properties:
        Description: {type: string}
        Parameters: {type: object, additionalProperties: {$ref: "#/components/schemas/ParameterView"}}
        ParameterGroups: {}
        NestedParameters: {type: [object, "null"], additionalProperties: {$ref: "#/components/schemas/ValidationView"}}
        Type: {type: [string, "null"]}
        Environment: {anyOf: [{$ref: "#/components/schemas/EnvironmentView"}, {type: "null"}]}
      required: [Description, Parameters]
      additionalProperties: false
    VersionView:
      type: object
      properties: {id: {type: string}, status: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, status, links]
      additionalProperties: false
