# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort placement API"
  version: "1.39"
servers: [{url: "/placement"}]
security: [{token: []}]
x-microversions:
  max: "1.39"
  min: "1.0"
paths:
  "/":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      security: []
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/allocation_candidates":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:allocation_candidates:list"
      x-roles: [admin, service, system-reader]
      x-since: "1.10"
      parameters:
      - {name: resources, in: query, schema: {type: array, items: {type: string}}}
      - {name: required, in: query, schema: {type: array, items: {type: string}, x-since: "1.17"}}
      - {name: member_of, in: query, schema: {type: array, items: {type: string}, x-since: "1.21"}}
      - {name: in_tree, in: query, schema: {type: array, items: {type: string}, x-since: "1.31"}}
      - {name: limit, in: query, schema: {type: array, maxItems: 1, items: {type: integer, minimum: 1}, x-since: "1.16"}}
      - {name: group_policy, in: query, schema: {type: array, items: {type: string, enum: [none, isolate]}, maxItems: 1, x-since: "1.25"}}
      - {name: root_required, in: query, schema: {type: array, items: {type: string}, maxItems: 1, x-since: "1.35"}}
      - {name: same_subtree, in: query, schema: {type: array, items: {type: string}, x-since: "1.36"}}
      - {name: ringfort_most_free, in: query, schema: {type: string}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AllocationCandidatesView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/allocations":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "placement:allocations:manage"
      x-roles: [admin, service]
      x-since: "1.13"
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: {$ref: "#/components/schemas/ClaimRequest.request"}}}}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/allocations/{consumer}":
    parameters: [{$ref: "#/components/parameters/consumer"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:allocations:list"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ConsumerAllocationsView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:allocations:update"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ClaimRequest.request"}}}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:allocations:delete"
      x-roles: [admin, service]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/reshaper":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "placement:reshaper:reshape"
      x-roles: [admin, service]
      x-since: "1.30"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ReshapeRequest.request"}}}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_classes":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_classes:list"
      x-roles: [admin, service, system-reader]
      x-since: "1.2"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_classes: {type: array, items: {$ref: "#/components/schemas/ResourceClassView"}}}
                required: [resource_classes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "placement:resource_classes:create"
      x-roles: [admin, service]
      x-since: "1.2"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceClassRequest.request"}}}}
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_classes/{name}":
    parameters: [{$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_classes:show"
      x-roles: [admin, service, system-reader]
      x-since: "1.2"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceClassView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_classes:update"
      x-roles: [admin, service]
      x-since: "1.2"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceClassRequest.request", x-since: "1.2", x-until: "1.6"}}}}
      responses:
        "200": {description: Success, x-since: "1.2", x-until: "1.6", content: {application/json: {schema: {$ref: "#/components/schemas/ResourceClassView"}}}}
        "201": {description: Success, x-since: "1.7"}
        "204": {description: Success, x-since: "1.7"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:resource_classes:delete"
      x-roles: [admin, service]
      x-since: "1.2"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:list"
      x-roles: [admin, service, system-reader]
      parameters:
      - {name: name, in: query, schema: {type: string}}
      - {name: uuid, in: query, schema: {type: string}}
      - {name: member_of, in: query, schema: {type: array, items: {type: string}, x-since: "1.3"}}
      - {name: resources, in: query, schema: {type: array, items: {type: string}, x-since: "1.4"}}
      - {name: in_tree, in: query, schema: {type: array, items: {type: string}, x-since: "1.14"}}
      - {name: required, in: query, schema: {type: array, items: {type: string}, x-since: "1.18"}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_providers: {type: array, items: {$ref: "#/components/schemas/ResourceProviderView"}}}
                required: [resource_providers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "placement:resource_providers:create"
      x-roles: [admin, service]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {$ref: "#/components/schemas/CreateProviderRequest.request", x-since: "1.20"}
              - {$ref: "#/components/schemas/CreateProviderRequest.request", x-until: "1.19"}
      responses:
        "200": {description: Success, x-since: "1.20", content: {application/json: {schema: {$ref: "#/components/schemas/ResourceProviderView"}}}}
        "201": {description: Success, x-until: "1.19"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:show"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceProviderView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_providers:update"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UpdateProviderRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceProviderView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:resource_providers:delete"
      x-roles: [admin, service]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/aggregates":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:aggregates:list"
      x-roles: [admin, service, system-reader]
      x-since: "1.1"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderAggregates"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_providers:aggregates:update"
      x-roles: [admin, service]
      x-since: "1.1"
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {$ref: "#/components/schemas/ProviderAggregates.request", x-since: "1.19"}
              - {type: array, items: {type: string}, x-since: "1.1", x-until: "1.18"}
      responses:
        "200":
          description: Success
          x-since: "1.1"
          content:
            application/json:
              schema:
                anyOf:
                - {$ref: "#/components/schemas/ProviderAggregates", x-since: "1.19"}
                - {$ref: "#/components/schemas/ProviderAggregates", x-since: "1.1", x-until: "1.18"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/allocations":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:allocations:list"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderAllocationsView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/inventories":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:inventories:list"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventories"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "placement:resource_providers:inventories:create"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateInventoryRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventory"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_providers:inventories:update"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventories.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventories"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:resource_providers:inventories:delete"
      x-roles: [admin, service]
      x-since: "1.5"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/inventories/{class}":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/class"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:inventories:show"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventory"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_providers:inventories:update"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventory.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderInventory"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:resource_providers:inventories:delete"
      x-roles: [admin, service]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/traits":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:traits:list"
      x-roles: [admin, service, system-reader]
      x-since: "1.6"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderTraits"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:resource_providers:traits:update"
      x-roles: [admin, service]
      x-since: "1.6"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ProviderTraits.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderTraits"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:resource_providers:traits:delete"
      x-roles: [admin, service]
      x-since: "1.6"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/resource_providers/{uuid}/usages":
    parameters: [{$ref: "#/components/parameters/uuid"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:resource_providers:usages"
      x-roles: [admin, service, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProviderUsagesView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/traits":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:traits:list"
      x-roles: [admin, service, system-reader]
      x-since: "1.6"
      parameters: [{name: name, in: query, schema: {type: string}}, {name: associated, in: query, schema: {type: string, enum: ["true", "false"]}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {traits: {type: array, items: {type: string}}}, required: [traits], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/traits/{name}":
    parameters: [{$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:traits:show"
      x-roles: [admin, service, system-reader]
      x-since: "1.6"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "placement:traits:update"
      x-roles: [admin, service]
      x-since: "1.6"
      responses:
        "201": {description: Success}
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "placement:traits:delete"
      x-roles: [admin, service]
      x-since: "1.6"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/usages":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "placement:usages"
      x-roles: [admin, service, system-reader]
      x-since: "1.9"
      parameters:
      - {name: project_id, in: query, schema: {type: string, minLength: 1, maxLength: 255}, required: true}
      - {name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}
      - {name: consumer_type, in: query, schema: {minLength: 1, maxLength: 255, x-since: "1.38", type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AllocationSumsView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    class: {name: class, in: path, required: true, schema: {type: string}}
    consumer: {name: consumer, in: path, required: true, schema: {type: string}}
    microversion: {name: OpenStack-API-Version, in: header, schema: {type: string, examples: ["placement 1.39"]}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    uuid: {name: uuid, in: path, required: true, schema: {type: string}}
  responses:
    Error:
      description: Error
      content:
        application/json:
          schema:
            type: object
            properties: {errors: {type: array, items: {$ref: "#/components/schemas/ErrorView"}}}
            required: [errors]
            additionalProperties: false
  schemas:
    AllocationCandidatesView:
      type: object
      properties:
        allocation_requests: {type: array, items: {$ref: "#/components/schemas/AllocationPlan"}}
        provider_summaries: {type: object, additionalProperties: {$ref: "#/components/schemas/ProviderSummary"}}
      required: [allocation_requests, provider_summaries]
      additionalProperties: false
    AllocationPlan:
      type: object
      properties:
        allocations:
          anyOf:
          - {type: object, additionalProperties: {$ref: "#/components/schemas/AllocationPlan.Share"}, x-required: true, x-since: "1.12"}
          - {type: array, items: {$ref: "#/components/schemas/AllocationPlan.ListedShare"}, x-required: true, x-until: "1.11"}
        mappings: {type: object, additionalProperties: {type: array, items: {type: string}}, x-required: true, x-since: "1.34"}
      additionalProperties: false
    AllocationPlan.ListedShare:
      type: object
      properties:
        resources: {type: object, additionalProperties: {type: integer}}
        resource_provider: {$ref: "#/components/schemas/AllocationPlan.ListedShare.Provider"}
      required: [resources, resource_provider]
      additionalProperties: false
    AllocationPlan.ListedShare.Provider: {type: object, properties: {uuid: {type: string}}, required: [uuid], additionalProperties: false}
    AllocationPlan.ListedShare.Provider.request: {type: object, properties: {uuid: {type: string}}, required: [uuid], additionalProperties: false}
    AllocationPlan.ListedShare.request:
      type: object
      properties:
        resources: {type: object, minProperties: 1, additionalProperties: {type: integer, minimum: 1, maximum: 2147483647}}
        resource_provider: {$ref: "#/components/schemas/AllocationPlan.ListedShare.Provider.request"}
      required: [resources, resource_provider]
      additionalProperties: false
    AllocationPlan.Share:
      type: object
      properties: {resources: {type: object, additionalProperties: {type: integer}}}
      required: [resources]
      additionalProperties: false
    AllocationPlan.Share.request:
      type: object
      properties: {resources: {type: object, minProperties: 1, additionalProperties: {type: integer, minimum: 1, maximum: 2147483647}}, generation: {}}
      required: [resources]
      additionalProperties: false
    AllocationSumsView:
      type: object
      properties:
        usages:
          anyOf:
          - {type: object, additionalProperties: {type: object, additionalProperties: {type: integer}}, x-required: true, x-since: "1.38"}
          - {type: object, additionalProperties: {type: integer}, x-required: true, x-until: "1.37"}
      additionalProperties: false
    ClaimRequest.request:
      type: object
      properties:
        allocations:
          anyOf:
          - {type: object, additionalProperties: {$ref: "#/components/schemas/AllocationPlan.Share.request"}, x-required: true, x-since: "1.12"}
          - {type: array, items: {$ref: "#/components/schemas/AllocationPlan.ListedShare.request"}, x-required: true, x-until: "1.11"}
        mappings: {type: object, minProperties: 1, additionalProperties: {type: array, items: {type: string}}, x-since: "1.34"}
        project_id: {type: string, minLength: 1, maxLength: 255, x-required: true, x-since: "1.8"}
        user_id: {type: string, minLength: 1, maxLength: 255, x-required: true, x-since: "1.8"}
        consumer_generation: {type: [integer, "null"], x-required: true, x-since: "1.28"}
        consumer_type: {type: string, x-required: true, x-since: "1.38"}
      additionalProperties: false
    ConsumerAllocationsView:
      type: object
      properties:
        allocations: {type: object, additionalProperties: {$ref: "#/components/schemas/ConsumerAllocationsView.Share"}}
        project_id: {type: [string, "null"], x-since: "1.12"}
        user_id: {type: [string, "null"], x-since: "1.12"}
        consumer_generation: {type: [integer, "null"], x-since: "1.28"}
        consumer_type: {type: [string, "null"], x-since: "1.38"}
      required: [allocations]
      additionalProperties: false
    ConsumerAllocationsView.Share:
      type: object
      properties: {resources: {type: object, additionalProperties: {type: integer}}, generation: {type: integer}}
      required: [resources, generation]
      additionalProperties: false
    CreateInventoryRequest.request:
      type: object
      properties:
        resource_class: {type: string, minLength: 1, maxLength: 255}
        total: {type: integer, minimum: 1, maximum: 2147483647}
        reserved: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        min_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        max_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 2147483647}
        step_size: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        allocation_ratio: {type: number, minimum: 0, maximum: 3.40282e+38, default: 1.0}
        resource_provider_generation: {type: integer}
      required: [resource_class, total]
      additionalProperties: false
    CreateProviderRequest.request:
      type: object
      properties: {uuid: {type: string}, name: {type: string, minLength: 1, maxLength: 200}, parent_provider_uuid: {type: [string, "null"], x-since: "1.14"}}
      required: [name]
      additionalProperties: false
    ErrorView:
      type: object
      properties:
        status: {type: integer}
        title: {type: string}
        detail: {type: string}
        request_id: {type: [string, "null"]}
        code: {type: [string, "null"], x-since: "1.23"}
        min_version: {type: [string, "null"]}
        max_version: {type: [string, "null"]}
      required: [status, title, detail]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    ProviderAggregates:
      type: object
      properties: {aggregates: {type: array, items: {type: string}}, resource_provider_generation: {type: integer, x-required: true, x-since: "1.19"}}
      required: [aggregates]
      additionalProperties: false
    ProviderAggregates.request:
      type: object
      properties: {aggregates: {type: array, items: {type: string}}, resource_provider_generation: {type: integer, x-required: true, x-since: "1.19"}}
      required: [aggregates]
      additionalProperties: false
    ProviderAllocationsView:
      type: object
      properties:
        allocations: {type: object, additionalProperties: {$ref: "#/components/schemas/ProviderAllocationsView.Share"}}
        resource_provider_generation: {type: integer}
      required: [allocations, resource_provider_generation]
      additionalProperties: false
    ProviderAllocationsView.Share:
      type: object
      properties: {resources: {type: object, additionalProperties: {type: integer}}, consumer_generation: {type: integer, x-required: true, x-since: "1.28"}}
      required: [resources]
      additionalProperties: false
    ProviderInventories:
      type: object
      properties:
        inventories: {type: object, additionalProperties: {$ref: "#/components/schemas/ResourceInventory"}}
        resource_provider_generation: {type: integer}
      required: [inventories, resource_provider_generation]
      additionalProperties: false
    ProviderInventories.request:
      type: object
      properties:
        inventories: {type: object, additionalProperties: {$ref: "#/components/schemas/ResourceInventory.request"}}
        resource_provider_generation: {type: integer}
      required: [inventories, resource_provider_generation]
      additionalProperties: false
    ProviderInventory:
      type: object
      properties:
        total: {type: integer}
        reserved: {type: integer}
        min_unit: {type: integer}
        max_unit: {type: integer}
        step_size: {type: integer}
        allocation_ratio: {type: number}
        resource_provider_generation: {type: integer}
      required: [total, reserved, min_unit, max_unit, step_size, allocation_ratio, resource_provider_generation]
      additionalProperties: false
    ProviderInventory.request:
      type: object
      properties:
        total: {type: integer, minimum: 1, maximum: 2147483647}
        reserved: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        min_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        max_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 2147483647}
        step_size: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        allocation_ratio: {type: number, minimum: 0, maximum: 3.40282e+38, default: 1.0}
        resource_provider_generation: {type: integer}
      required: [total, resource_provider_generation]
      additionalProperties: false
    ProviderSummary:
      type: object
      properties:
        resources: {type: object, additionalProperties: {$ref: "#/components/schemas/ProviderSummary.Resource"}}
        traits: {type: array, items: {type: string}, x-required: true, x-since: "1.17"}
        parent_provider_uuid: {type: [string, "null"], x-required: true, x-since: "1.29"}
        root_provider_uuid: {type: string, x-required: true, x-since: "1.29"}
      required: [resources]
      additionalProperties: false
    ProviderSummary.Resource:
      type: object
      properties: {capacity: {type: integer}, used: {type: integer}}
      required: [capacity, used]
      additionalProperties: false
    ProviderTraits:
      type: object
      properties: {traits: {type: array, items: {type: string}}, resource_provider_generation: {type: integer}}
      required: [traits, resource_provider_generation]
      additionalProperties: false
    ProviderTraits.request:
      type: object
      properties: {traits: {type: array, items: {type: string, minLength: 1, maxLength: 255}}, resource_provider_generation: {type: integer}}
      required: [traits, resource_provider_generation]
      additionalProperties: false
    ProviderUsagesView:
      type: object
      properties: {usages: {type: object, additionalProperties: {type: integer}}, resource_provider_generation: {type: integer}}
      required: [usages, resource_provider_generation]
      additionalProperties: false
    ReshapeRequest.request:
      type: object
      properties:
        inventories: {type: object, additionalProperties: {$ref: "#/components/schemas/ProviderInventories.request"}, minProperties: 1}
        allocations: {type: object, additionalProperties: {$ref: "#/components/schemas/ClaimRequest.request"}}
      required: [inventories, allocations]
      additionalProperties: false
    ResourceClassRequest.request:
      type: object
      properties: {name: {type: string, minLength: 1, maxLength: 255}}
      required: [name]
      additionalProperties: false
    ResourceClassView:
      type: object
      properties: {name: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [name, links]
      additionalProperties: false
    ResourceInventory:
      type: object
      properties:
        total: {type: integer}
        reserved: {type: integer}
        min_unit: {type: integer}
        max_unit: {type: integer}
        step_size: {type: integer}
        allocation_ratio: {type: number}
      required: [total, reserved, min_unit, max_unit, step_size, allocation_ratio]
      additionalProperties: false
    ResourceInventory.request:
      type: object
      properties:
        total: {type: integer, minimum: 1, maximum: 2147483647}
        reserved: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        min_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        max_unit: {type: integer, minimum: 1, maximum: 2147483647, default: 2147483647}
        step_size: {type: integer, minimum: 1, maximum: 2147483647, default: 1}
        allocation_ratio: {type: number, minimum: 0, maximum: 3.40282e+38, default: 1.0}
      required: [total]
      additionalProperties: false
    ResourceProviderView:
      type: object
      properties:
        uuid: {type: string}
        name: {type: string}
        generation: {type: integer}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        parent_provider_uuid: {type: [string, "null"], x-required: true, x-since: "1.14"}
        root_provider_uuid: {type: string, x-required: true, x-since: "1.14"}
      required: [uuid, name, generation, links]
      additionalProperties: false
    UpdateProviderRequest.request:
      type: object
      properties: {name: {type: string, minLength: 1, maxLength: 200}, parent_provider_uuid: {type: [string, "null"], x-since: "1.14"}}
      required: [name]
      additionalProperties: false
    VersionView:
      type: object
      properties:
        id: {type: string}
        status: {type: string}
        min_version: {type: string}
        max_version: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [id, status, min_version, max_version, links]
      additionalProperties: false
