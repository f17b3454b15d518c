# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort compute API"
  version: "2.96"
servers: [{url: "/compute"}]
security: [{token: []}]
x-microversions:
  max: "2.96"
  min: "2.1"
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
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      security: []
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {version: {$ref: "#/components/schemas/VersionView"}}, required: [version], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      security: []
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {version: {$ref: "#/components/schemas/VersionView"}}, required: [version], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/extensions":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extensions: {type: array, items: {$ref: "#/components/schemas/ExtensionView"}}}
                required: [extensions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/extensions/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extension: {$ref: "#/components/schemas/ExtensionView"}}, required: [extension], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      parameters:
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: is_public, in: query, schema: {default: true, type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {x-until: "2.74", type: string}}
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
                  flavors: {type: array, items: {$ref: "#/components/schemas/FlavorSummaryView"}}
                  flavors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/CreateFlavorRequest.request"}}, required: [flavor]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      parameters:
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: is_public, in: query, schema: {default: true, type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {x-until: "2.74", type: string}}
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
                  flavors: {type: array, items: {$ref: "#/components/schemas/FlavorView"}}
                  flavors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      x-since: "2.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/UpdateFlavorRequest.request"}}, required: [flavor]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      x-actions:
        addTenantAccess: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
        removeTenantAccess: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {addTenantAccess: {$ref: "#/components/schemas/FlavorAccessRequest.request"}}, required: [addTenantAccess]}
              - {type: object, properties: {removeTenantAccess: {$ref: "#/components/schemas/FlavorAccessRequest.request"}}, required: [removeTenantAccess]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavor_access: {type: array, items: {$ref: "#/components/schemas/FlavorAccessView"}}}
                required: [flavor_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/{id}/os-extra_specs":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs"}}, required: [extra_specs], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs.request"}}, required: [extra_specs]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs"}}, required: [extra_specs], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/{id}/os-extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/flavors/{id}/os-flavor-access":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavor_access: {type: array, items: {$ref: "#/components/schemas/FlavorAccessView"}}}
                required: [flavor_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/images":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: type, in: query, schema: {items: {type: string}, type: array}}
      - {name: marker, in: query, schema: {items: {type: string}, type: array}}
      - {name: status, in: query, schema: {items: {type: string}, type: array}}
      - {name: server, in: query, schema: {items: {type: string}, type: array}}
      - {name: changes-since, in: query, schema: {items: {type: string}, type: array}}
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 1000}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  images: {type: array, items: {$ref: "#/components/schemas/ProxyImageSummary"}}
                  images_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [images]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/images/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: type, in: query, schema: {items: {type: string}, type: array}}
      - {name: marker, in: query, schema: {items: {type: string}, type: array}}
      - {name: status, in: query, schema: {items: {type: string}, type: array}}
      - {name: server, in: query, schema: {items: {type: string}, type: array}}
      - {name: changes-since, in: query, schema: {items: {type: string}, type: array}}
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 1000}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  images: {type: array, items: {$ref: "#/components/schemas/ProxyImageView"}}
                  images_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [images]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/images/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {image: {$ref: "#/components/schemas/ProxyImageView"}}, required: [image], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/images/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {metadata: {type: object, additionalProperties: {type: string}}}, required: [metadata]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {metadata: {type: object, additionalProperties: {type: string}}}, required: [metadata]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/images/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content: {application/json: {schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/limits":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:limits"
      x-roles: [any]
      parameters: [{name: tenant_id, in: query, schema: {type: string}}, {name: reserved, in: query, schema: {}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {limits: {$ref: "#/components/schemas/LimitsView"}}, required: [limits], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-aggregates":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {aggregates: {type: array, items: {$ref: "#/components/schemas/AggregateView"}}}
                required: [aggregates]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateRequest.request"}}, required: [aggregate]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-aggregates/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateRequest.update"}}, required: [aggregate]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-aggregates/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-actions:
        add_host: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        remove_host: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        set_metadata: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {add_host: {$ref: "#/components/schemas/AggregateHostRequest.request"}}, required: [add_host]}
              - {type: object, properties: {remove_host: {$ref: "#/components/schemas/AggregateHostRequest.request"}}, required: [remove_host]}
              - {type: object, properties: {set_metadata: {$ref: "#/components/schemas/AggregateMetadataRequest.request"}}, required: [set_metadata]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-aggregates/{id}/images":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-since: "2.81"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CacheImagesRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-availability-zone:list"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ComputeZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-availability-zone/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-availability-zone:detail"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ComputeZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-console-auth-tokens/{token}":
    parameters: [{$ref: "#/components/parameters/token"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-console-auth-tokens"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {console: {$ref: "#/components/schemas/ConsoleTokenView"}}, required: [console], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-floating-ip-pools":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip_pools: {type: array, items: {$ref: "#/components/schemas/ProxyPoolView"}}}
                required: [floating_ip_pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-floating-ips":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters: [{name: all_tenants, in: query, schema: {type: boolean}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ips: {type: array, items: {$ref: "#/components/schemas/ProxyFloatingIPView"}}}
                required: [floating_ips]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip: {$ref: "#/components/schemas/ProxyFloatingIPView"}}
                required: [floating_ip]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-floating-ips/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip: {$ref: "#/components/schemas/ProxyFloatingIPView"}}
                required: [floating_ip]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hosts":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      parameters: [{name: zone, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hosts: {type: array, items: {$ref: "#/components/schemas/LegacyHostView"}}}
                required: [hosts]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hosts/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {host: {type: array, items: {$ref: "#/components/schemas/HostUsageView"}}}
                required: [host]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hosts/{id}/{power}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/power"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters:
      - {name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}
      - {name: hypervisor_hostname_pattern, in: query, schema: {x-since: "2.53", type: string}}
      - {name: marker, in: query, schema: {x-since: "2.33", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.33", type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}
                  hypervisors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters:
      - {name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}
      - {name: hypervisor_hostname_pattern, in: query, schema: {x-since: "2.53", type: string}}
      - {name: marker, in: query, schema: {x-since: "2.33", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.33", type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorDetailView"}}
                  hypervisors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/statistics":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.87"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor_statistics: {$ref: "#/components/schemas/HypervisorStatisticsView"}}
                required: [hypervisor_statistics]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters: [{name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor: {$ref: "#/components/schemas/HypervisorDetailView"}}
                required: [hypervisor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/{id}/search":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.52"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/{id}/servers":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.52"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-hypervisors/{id}/uptime":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.87"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor: {$ref: "#/components/schemas/HypervisorUptimeView"}}
                required: [hypervisor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-keypairs":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters:
      - {name: user_id, in: query, schema: {x-since: "2.10", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.35", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.35", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.35", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.35", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.35", x-until: "2.74"}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  keypairs: {type: array, items: {$ref: "#/components/schemas/ListedKeyPairView"}}
                  keypairs_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [keypairs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {keypair: {$ref: "#/components/schemas/CreateKeyPairRequest.request"}}, required: [keypair], x-since: "2.2"}
              - {type: object, properties: {keypair: {$ref: "#/components/schemas/CreateKeyPairRequest.request"}}, required: [keypair], x-until: "2.1"}
      responses:
        "200":
          description: Success
          x-until: "2.1"
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/CreatedKeyPairView"}}, required: [keypair], additionalProperties: false}
        "201":
          description: Success
          x-since: "2.2"
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/CreatedKeyPairView"}}, required: [keypair], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-keypairs/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters: [{name: user_id, in: query, schema: {x-since: "2.10", type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/KeyPairDetailView"}}, required: [keypair], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters: [{name: user_id, in: query, schema: {x-since: "2.10", type: string}}]
      responses:
        "202": {description: Success, x-until: "2.1"}
        "204": {description: Success, x-since: "2.2"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-last-backups":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:last"
      x-roles: [admin]
      parameters: [{name: servers, in: query, schema: {type: string}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LastBackupView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-migrations":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-migrations:index"
      x-roles: [admin]
      parameters:
      - {name: instance_uuid, in: query, schema: {type: string}}
      - {name: status, in: query, schema: {type: string}}
      - {name: migration_type, in: query, schema: {type: string}}
      - {name: source_compute, in: query, schema: {type: string}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {type: string}}
      - {name: host, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.59", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.59", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.59", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.59"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.59"}}
      - {name: changes-since, in: query, schema: {format: iso-8601, x-since: "2.59", type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  migrations: {type: array, items: {$ref: "#/components/schemas/MigrationView"}}
                  migrations_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [migrations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-networks":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {networks: {type: array, items: {$ref: "#/components/schemas/ProxyNetworkView"}}}
                required: [networks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {network: {$ref: "#/components/schemas/ProxyNetworkView"}}, required: [network], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-quota-class-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-class-sets"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int"}}
                required: [quota_class_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-quota-class-sets"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int.update"}}
              required: [quota_class_set]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int"}}
                required: [quota_class_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:show"
      x-roles: [reader]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-quota-sets:update"
      x-roles: [admin]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaRequest.update"}}, required: [quota_set]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-quota-sets:update"
      x-roles: [admin]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:defaults"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-quota-sets/{id}/detail":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:show"
      x-roles: [reader]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.QuotaDetailView"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-schedules":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      parameters: [{name: project_id, in: query, schema: {type: string}}, {name: all_projects, in: query, schema: {type: boolean}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {schedules: {type: array, items: {$ref: "#/components/schemas/ScheduleView"}}}
                required: [schedules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-schedules:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/CreateScheduleRequest.request"}}, required: [schedule]}}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-schedules/{schedule}":
    parameters: [{$ref: "#/components/parameters/schedule"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-schedules:update"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/CreateScheduleRequest.update"}}, required: [schedule]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-schedules:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-schedules/{schedule}/runs":
    parameters: [{$ref: "#/components/parameters/schedule"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {runs: {type: array, items: {$ref: "#/components/schemas/ScheduleRunView"}}}
                required: [runs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-schedules:run"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-security-group-rules":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group_rule: {$ref: "#/components/schemas/ProxyRuleRequest.request"}}, required: [security_group_rule]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group_rule: {$ref: "#/components/schemas/ProxyRuleView"}}
                required: [security_group_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-security-groups":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_groups: {type: array, items: {$ref: "#/components/schemas/ProxySecurityGroupView"}}}
                required: [security_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupRequest.request"}}, required: [security_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupRequest.request"}}, required: [security_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:show"
      x-roles: [reader]
      parameters:
      - {name: server_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: server_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: restored_as, in: query, schema: {type: string}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/ServerPointView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/import":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:import"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {import: {$ref: "#/components/schemas/BackupImportRequest.request"}}, required: [import]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {import: {$ref: "#/components/schemas/BackupImport"}}, required: [import], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/ServerPointView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-backups:delete"
      x-roles: [member]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}/forget":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:forget"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}/protection":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-server-backups:protect"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-backups:protect"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}/servers":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RestoreServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}/verify":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:verify"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-backups/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoreDiskRequest.request"}}, required: [volume]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoredDiskView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-external-events":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-external-events"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExternalEvents.Request.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/ExternalServerEvent"}}}
                required: [events]
                additionalProperties: false
        "207":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/ExternalServerEvent"}}}
                required: [events]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-groups":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-groups:index"
      x-roles: [reader]
      parameters:
      - {name: all_projects, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_groups: {type: array, items: {$ref: "#/components/schemas/ServerGroupView"}}}
                required: [server_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-server-groups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {server_group: {$ref: "#/components/schemas/CreateServerGroupRequest.request"}}, required: [server_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_group: {$ref: "#/components/schemas/ServerGroupView"}}
                required: [server_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-groups:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_group: {$ref: "#/components/schemas/ServerGroupView"}}
                required: [server_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-groups:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-hardware":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hardware:show"
      x-roles: [reader]
      parameters: [{name: server_id, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hardware: {type: array, items: {$ref: "#/components/schemas/ServerHardwareView"}}}
                required: [hardware]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-snapshots":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-snapshots:show"
      x-roles: [reader]
      parameters:
      - {name: server_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: server_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: restored_as, in: query, schema: {type: string}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/ServerPointView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-snapshots/{point}":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-snapshots:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/ServerPointView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-snapshots:delete"
      x-roles: [member]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-snapshots/{point}/servers":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RestoreServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-server-snapshots/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-snapshots:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoreDiskRequest.request"}}, required: [volume]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoredDiskView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-services":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      parameters: [{name: host, in: query, schema: {type: string}}, {name: binary, in: query, schema: {type: string, default: nova-compute}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {services: {type: array, items: {$ref: "#/components/schemas/HostServiceView"}}}
                required: [services]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-services/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {$ref: "#/components/schemas/HostServiceChanges.request", x-since: "2.53"}
              - {$ref: "#/components/schemas/HostActionRequest.request", x-until: "2.52"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {service: {$ref: "#/components/schemas/HostServiceView"}}, required: [service], additionalProperties: false, x-since: "2.53"}
                - {type: object, properties: {service: {$ref: "#/components/schemas/HostActionView"}}, required: [service], additionalProperties: false, x-until: "2.52"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-simple-tenant-usage":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-simple-tenant-usage:list"
      x-roles: [admin]
      parameters:
      - {name: start, in: query, schema: {format: iso-8601, type: string}}
      - {name: end, in: query, schema: {format: iso-8601, type: string}}
      - {name: detailed, in: query, schema: {type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.40", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.40", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.40", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  tenant_usages: {type: array, items: {$ref: "#/components/schemas/ProjectUsageView"}}
                  tenant_usages_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [tenant_usages]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-simple-tenant-usage/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-simple-tenant-usage:show"
      x-roles: [reader]
      parameters:
      - {name: start, in: query, schema: {format: iso-8601, type: string}}
      - {name: end, in: query, schema: {format: iso-8601, type: string}}
      - {name: detailed, in: query, schema: {type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.40", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.40", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.40", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProjectUsagePage"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-snapshots":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshots: {type: array, items: {$ref: "#/components/schemas/ProxySnapshotView"}}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotRequest.request"}}, required: [snapshot]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotView"}}
                required: [snapshot]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-snapshots/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshots: {type: array, items: {$ref: "#/components/schemas/ProxySnapshotView"}}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotView"}}
                required: [snapshot]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-tenant-networks":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {networks: {type: array, items: {$ref: "#/components/schemas/ProxyNetworkView"}}}
                required: [networks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-tenant-networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {network: {$ref: "#/components/schemas/ProxyNetworkView"}}, required: [network], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-trash/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {restore: {$ref: "#/components/schemas/TrashRestoreRequest.request"}}, required: [restore]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {restore: {$ref: "#/components/schemas/TrashRestoreView"}}, required: [restore], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-volumes":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumes: {type: array, items: {$ref: "#/components/schemas/ProxyVolumeView"}}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeRequest.request"}}, required: [volume]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-volumes/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumes: {type: array, items: {$ref: "#/components/schemas/ProxyVolumeView"}}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/os-volumes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/ringfort/nodes":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {nodes: {type: array, items: {$ref: "#/components/schemas/NodeView"}}}
                required: [nodes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/ringfort/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/node"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {maintenance: {$ref: "#/components/schemas/MaintenanceProgress"}}
                required: [maintenance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/ringfort/tasks":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-instance-actions:list"
      x-roles: [reader]
      parameters: [{name: all_tenants, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {tasks: {type: array, items: {$ref: "#/components/schemas/TaskView"}}}
                required: [tasks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: changes-since, in: query, schema: {format: iso-8601, type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: tenant_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {x-alias-of: tenant_id, type: string}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor, in: query, schema: {type: string}}
      - {name: image, in: query, schema: {type: string}}
      - {name: image_ref, in: query, schema: {type: string}}
      - {name: reservation_id, in: query, schema: {type: string}}
      - {name: locked, in: query, schema: {x-since: "2.73", type: boolean}}
      - {name: hostname, in: query, schema: {type: string}}
      - {name: soft_deleted, in: query, schema: {}}
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: display_name, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip6, in: query, schema: {items: {type: string}, type: array}}
      - {name: tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: key_name, in: query, schema: {type: string}}
      - {name: vm_state, in: query, schema: {type: string}}
      - {name: task_state, in: query, schema: {type: string}}
      - {name: power_state, in: query, schema: {minimum: 0, type: integer}}
      - {name: config_drive, in: query, schema: {type: boolean}}
      - {name: progress, in: query, schema: {minimum: 0, type: integer}}
      - {name: created_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: launched_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: terminated_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: availability_zone, in: query, schema: {items: {type: string}, type: array}}
      - {name: host, in: query, schema: {type: string}}
      - {name: node, in: query, schema: {type: string}}
      - {name: uuid, in: query, schema: {type: string}}
      - {name: access_ip_v4, in: query, schema: {type: string}}
      - {name: access_ip_v6, in: query, schema: {type: string}}
      - {name: description, in: query, schema: {type: string}}
      - {name: locked_by, in: query, schema: {type: string}}
      - {name: launch_index, in: query, schema: {minimum: 0, type: integer}}
      - {name: deleted, in: query, schema: {anyOf: [{anyOf: [{type: boolean}, {type: string}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  servers: {type: array, items: {$ref: "#/components/schemas/ServerSummary"}}
                  servers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [servers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:detail"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: changes-since, in: query, schema: {format: iso-8601, type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: tenant_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {x-alias-of: tenant_id, type: string}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor, in: query, schema: {type: string}}
      - {name: image, in: query, schema: {type: string}}
      - {name: image_ref, in: query, schema: {type: string}}
      - {name: reservation_id, in: query, schema: {type: string}}
      - {name: locked, in: query, schema: {x-since: "2.73", type: boolean}}
      - {name: hostname, in: query, schema: {type: string}}
      - {name: soft_deleted, in: query, schema: {}}
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: display_name, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip6, in: query, schema: {items: {type: string}, type: array}}
      - {name: tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: key_name, in: query, schema: {type: string}}
      - {name: vm_state, in: query, schema: {type: string}}
      - {name: task_state, in: query, schema: {type: string}}
      - {name: power_state, in: query, schema: {minimum: 0, type: integer}}
      - {name: config_drive, in: query, schema: {type: boolean}}
      - {name: progress, in: query, schema: {minimum: 0, type: integer}}
      - {name: created_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: launched_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: terminated_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: availability_zone, in: query, schema: {items: {type: string}, type: array}}
      - {name: host, in: query, schema: {type: string}}
      - {name: node, in: query, schema: {type: string}}
      - {name: uuid, in: query, schema: {type: string}}
      - {name: access_ip_v4, in: query, schema: {type: string}}
      - {name: access_ip_v6, in: query, schema: {type: string}}
      - {name: description, in: query, schema: {type: string}}
      - {name: locked_by, in: query, schema: {type: string}}
      - {name: launch_index, in: query, schema: {minimum: 0, type: integer}}
      - {name: deleted, in: query, schema: {anyOf: [{anyOf: [{type: boolean}, {type: string}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  servers: {type: array, items: {$ref: "#/components/schemas/ServerView"}}
                  servers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [servers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {server: {$ref: "#/components/schemas/ServerView"}}, required: [server], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:servers:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {server: {$ref: "#/components/schemas/UpdateServerRequest.request"}}, required: [server], x-since: "2.75"}
              - {type: object, properties: {server: {$ref: "#/components/schemas/UpdateServerRequest.request"}}, required: [server], x-until: "2.74"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/ServerView"}}, required: [server], additionalProperties: false, x-since: "2.75"}
                - {type: object, properties: {server: {$ref: "#/components/schemas/ServerView.Basics"}}, required: [server], additionalProperties: false, x-until: "2.74"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:servers:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      x-actions:
        addFixedIp: {x-rule: "os_compute_api:os-multinic:add", x-roles: [member], x-until: "2.43"}
        addFloatingIp: {x-rule: "os_compute_api:os-floating-ips:add", x-roles: [member], x-until: "2.43"}
        addSecurityGroup: {x-rule: "os_compute_api:os-security-groups:add", x-roles: [member]}
        changePassword: {x-rule: "os_compute_api:os-admin-password", x-roles: [member]}
        confirmResize: {x-rule: "os_compute_api:servers:confirm_resize", x-roles: [member]}
        createBackup: {x-rule: "os_compute_api:os-create-backup", x-roles: [member]}
        createImage: {x-rule: "os_compute_api:servers:create_image", x-roles: [member]}
        evacuate: {x-rule: "os_compute_api:os-evacuate", x-roles: [admin]}
        forceDelete: {x-rule: "os_compute_api:os-deferred-delete:force", x-roles: [member]}
        forceStop: {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        lock: {x-rule: "os_compute_api:os-lock-server:lock", x-roles: [member]}
        migrate: {x-rule: "os_compute_api:os-migrate-server:migrate", x-roles: [admin]}
        os-getConsoleOutput: {x-rule: "os_compute_api:os-console-output", x-roles: [member]}
        os-getSPICEConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-getSerialConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-getVNCConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-migrateLive: {x-rule: "os_compute_api:os-migrate-server:migrate_live", x-roles: [admin]}
        os-resetState: {x-rule: "os_compute_api:os-admin-actions:reset_state", x-roles: [admin]}
        os-start: {x-rule: "os_compute_api:servers:os-start", x-roles: [member]}
        os-stop: {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        pause: {x-rule: "os_compute_api:servers:pause", x-roles: [member]}
        reboot: {x-rule: "os_compute_api:servers:reboot", x-roles: [member]}
        rebuild: {x-rule: "os_compute_api:servers:rebuild", x-roles: [member]}
        removeFixedIp: {x-rule: "os_compute_api:os-multinic:remove", x-roles: [member], x-until: "2.43"}
        removeFloatingIp: {x-rule: "os_compute_api:os-floating-ips:remove", x-roles: [member], x-until: "2.43"}
        removeSecurityGroup: {x-rule: "os_compute_api:os-security-groups:remove", x-roles: [member]}
        rescue: {x-rule: "os_compute_api:os-rescue", x-roles: [member]}
        resize: {x-rule: "os_compute_api:servers:resize", x-roles: [member]}
        restore: {x-rule: "os_compute_api:servers:restore", x-roles: [member]}
        resume: {x-rule: "os_compute_api:servers:resume", x-roles: [member]}
        revertResize: {x-rule: "os_compute_api:servers:revert_resize", x-roles: [member]}
        shelve: {x-rule: "os_compute_api:servers:shelve", x-roles: [member]}
        shelveOffload: {x-rule: "os_compute_api:servers:shelveOffload", x-roles: [member]}
        suspend: {x-rule: "os_compute_api:servers:suspend", x-roles: [member]}
        unlock: {x-rule: "os_compute_api:os-lock-server:unlock", x-roles: [member]}
        unpause: {x-rule: "os_compute_api:servers:unpause", x-roles: [member]}
        unrescue: {x-rule: "os_compute_api:servers:unrescue", x-roles: [member]}
        unshelve: {x-rule: "os_compute_api:os-shelve:unshelve", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-start: {}}, required: [os-start]}
              - {type: object, properties: {os-stop: {}}, required: [os-stop]}
              - {type: object, properties: {pause: {}}, required: [pause]}
              - {type: object, properties: {unpause: {}}, required: [unpause]}
              - {type: object, properties: {suspend: {}}, required: [suspend]}
              - {type: object, properties: {resume: {}}, required: [resume]}
              - {type: object, properties: {shelve: {}}, required: [shelve]}
              - {type: object, properties: {unrescue: {}}, required: [unrescue]}
              - {type: object, properties: {shelveOffload: {}}, required: [shelveOffload]}
              - {type: object, properties: {restore: {}}, required: [restore]}
              - {type: object, properties: {forceStop: {}}, required: [forceStop]}
              - {type: object, properties: {reboot: {$ref: "#/components/schemas/RebootRequest.request"}}, required: [reboot]}
              - {type: object, properties: {unshelve: {}}, required: [unshelve], x-until: "2.76"}
              - {type: object, properties: {unshelve: {$ref: "#/components/schemas/UnshelveRequest.request"}}, required: [unshelve], x-since: "2.77"}
              - {type: object, properties: {changePassword: {$ref: "#/components/schemas/ServerPasswordRequest.request"}}, required: [changePassword]}
              - {type: object, properties: {forceDelete: {}}, required: [forceDelete]}
              - {type: object, properties: {rebuild: {$ref: "#/components/schemas/RebuildServerRequest.request"}}, required: [rebuild], x-until: "2.74"}
              - {type: object, properties: {rebuild: {$ref: "#/components/schemas/RebuildServerRequest.request"}}, required: [rebuild], x-since: "2.75"}
              - {type: object, properties: {rescue: {$ref: "#/components/schemas/RescueRequest.request"}}, required: [rescue]}
              - {type: object, properties: {createImage: {$ref: "#/components/schemas/CreateImageRequest.request"}}, required: [createImage], x-until: "2.44"}
              - {type: object, properties: {createImage: {$ref: "#/components/schemas/CreateImageRequest.request"}}, required: [createImage], x-since: "2.45"}
              - {type: object, properties: {createBackup: {$ref: "#/components/schemas/CreateBackupRequest.request"}}, required: [createBackup], x-until: "2.44"}
              - {type: object, properties: {createBackup: {$ref: "#/components/schemas/CreateBackupRequest.request"}}, required: [createBackup], x-since: "2.45"}
              - {type: object, properties: {resize: {$ref: "#/components/schemas/ResizeServerRequest.request"}}, required: [resize]}
              - {type: object, properties: {confirmResize: {}}, required: [confirmResize]}
              - {type: object, properties: {revertResize: {}}, required: [revertResize]}
              - {type: object, properties: {migrate: {}}, required: [migrate], x-until: "2.55"}
              - {type: object, properties: {migrate: {$ref: "#/components/schemas/MigrateRequest.request"}}, required: [migrate], x-since: "2.56"}
              - {type: object, properties: {os-migrateLive: {$ref: "#/components/schemas/LiveMigrateRequest.request"}}, required: [os-migrateLive]}
              - {type: object, properties: {evacuate: {$ref: "#/components/schemas/EvacuateRequest.request"}}, required: [evacuate]}
              - {type: object, properties: {os-getConsoleOutput: {$ref: "#/components/schemas/ConsoleOutputRequest.request"}}, required: [os-getConsoleOutput]}
              - {type: object, properties: {os-getVNCConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getVNCConsole], x-until: "2.5"}
              - {type: object, properties: {os-getSerialConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getSerialConsole], x-until: "2.5"}
              - {type: object, properties: {os-getSPICEConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getSPICEConsole], x-until: "2.5"}
              - {type: object, properties: {lock: {}}, required: [lock], x-until: "2.72"}
              - {type: object, properties: {lock: {$ref: "#/components/schemas/LockRequest.request"}}, required: [lock], x-since: "2.73"}
              - {type: object, properties: {unlock: {}}, required: [unlock]}
              - {type: object, properties: {os-resetState: {$ref: "#/components/schemas/ResetStateRequest.request"}}, required: [os-resetState]}
              - {type: object, properties: {addSecurityGroup: {$ref: "#/components/schemas/SecurityGroupChoice.request"}}, required: [addSecurityGroup]}
              - {type: object, properties: {removeSecurityGroup: {$ref: "#/components/schemas/SecurityGroupChoice.request"}}, required: [removeSecurityGroup]}
              - {type: object, properties: {addFloatingIp: {$ref: "#/components/schemas/FloatingIPActionRequest.request"}}, required: [addFloatingIp], x-until: "2.43"}
              - {type: object, properties: {removeFloatingIp: {$ref: "#/components/schemas/FloatingIPActionRequest.request"}}, required: [removeFloatingIp], x-until: "2.43"}
              - {type: object, properties: {addFixedIp: {$ref: "#/components/schemas/AddFixedIPRequest.request"}}, required: [addFixedIp], x-until: "2.43"}
              - {type: object, properties: {removeFixedIp: {$ref: "#/components/schemas/RemoveFixedIPRequest.request"}}, required: [removeFixedIp], x-until: "2.43"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {adminPass: {type: string}}, required: [adminPass], additionalProperties: false}
                - {type: object, properties: {output: {type: string}}, required: [output], additionalProperties: false}
                - {type: object, properties: {console: {$ref: "#/components/schemas/RemoteConsoleView"}}, required: [console], additionalProperties: false, x-until: "2.5"}
          x-may-be-empty: true
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/BriefRebuiltServerView"}}, required: [server], additionalProperties: false, x-until: "2.74"}
                - {type: object, properties: {server: {$ref: "#/components/schemas/RebuiltServerView"}}, required: [server], additionalProperties: false, x-since: "2.75"}
                - {type: object, properties: {image_id: {type: string}}, required: [image_id], additionalProperties: false, x-since: "2.45"}
          x-may-be-empty: true
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/cdroms":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-volumes-attachments:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {cdroms: {type: array, items: {$ref: "#/components/schemas/ServerCDView"}}}
                required: [cdroms]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-volumes-attachments:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {cdrom: {$ref: "#/components/schemas/InsertCDRequest.request"}}, required: [cdrom]}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/cdroms/{cdrom}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/cdrom"}, {$ref: "#/components/parameters/microversion"}]
    delete:
      x-rule: "os_compute_api:os-volumes-attachments:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/diagnostics":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-diagnostics"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf: [{$ref: "#/components/schemas/DiagnosticsView", x-since: "2.48"}, {$ref: "#/components/schemas/LegacyDiagnosticsView", x-until: "2.47"}]
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/guest-channel":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-guest-channel"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/GuestChannelRequest.request"}}}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, properties: {response: {}}, required: [response], additionalProperties: false}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/ips":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:ips:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}}
                required: [addresses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/ips/{network}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/network"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:ips:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:server-metadata:show"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:server-metadata:show"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/migrations":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.23"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {migrations: {type: array, items: {$ref: "#/components/schemas/MigrationProgressView"}}}
                required: [migrations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/migrations/{number}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.23"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {migration: {$ref: "#/components/schemas/MigrationProgressView"}}
                required: [migration]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.24"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/migrations/{number}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/number"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.22"
      x-actions: {force_complete: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin]}}
      requestBody: {content: {application/json: {schema: {type: object, properties: {force_complete: {}}, required: [force_complete]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-attached-backups":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-attached-backups:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attached_backups: {type: array, items: {$ref: "#/components/schemas/AttachedBackupView"}}}
                required: [attached_backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-attached-backups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {attached_backup: {$ref: "#/components/schemas/AttachBackupRequest.request"}}, required: [attached_backup]}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attached_backup: {$ref: "#/components/schemas/AttachedBackupView"}}
                required: [attached_backup]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-attached-backups/{disk}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/disk"}, {$ref: "#/components/parameters/microversion"}]
    delete:
      x-rule: "os_compute_api:os-attached-backups:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-backups":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {backup: {$ref: "#/components/schemas/CreateServerPointRequest.request"}}, required: [backup]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-encryption":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-encryption:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/ServerEncryptionView"}}
                required: [encryption]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-hardware":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hardware:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hardware: {$ref: "#/components/schemas/ServerHardwareView"}}
                required: [hardware]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-instance-actions":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-instance-actions:list"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.58", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.58", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.58", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.58"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.58"}}
      - {name: changes-since, in: query, schema: {format: iso-8601, x-since: "2.58", type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ActionHistory.ActionPage"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-instance-actions/{request}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/request"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-instance-actions:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instanceAction: {$ref: "#/components/schemas/ServerActionView"}}
                required: [instanceAction]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-interface":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-attach-interfaces:list"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachments: {type: array, items: {$ref: "#/components/schemas/ServerPortView"}}}
                required: [interfaceAttachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-attach-interfaces:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/PortAttachments.Body.request"}, {type: "null"}]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachment: {$ref: "#/components/schemas/ServerPortView"}}
                required: [interfaceAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-interface/{port}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/port"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-attach-interfaces:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachment: {$ref: "#/components/schemas/ServerPortView"}}
                required: [interfaceAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-attach-interfaces:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-rewind-window:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rewind_window: {$ref: "#/components/schemas/RewindWindow"}}
                required: [rewind_window]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-rewind-window:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {rewind_window: {$ref: "#/components/schemas/RewindWindowRequest.request"}}, required: [rewind_window]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rewind_window: {$ref: "#/components/schemas/RewindWindow"}}
                required: [rewind_window]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-rollback":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-rollback"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {rollback: {$ref: "#/components/schemas/RollbackRequest.request"}}, required: [rollback]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-root-disk":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-root-disk:update"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {root_disk: {$ref: "#/components/schemas/RootDiskRequest.request"}}, required: [root_disk]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedActionView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-schedule-runs":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {runs: {type: array, items: {$ref: "#/components/schemas/ScheduleRunView"}}}
                required: [runs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-schedules":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {schedules: {type: array, items: {$ref: "#/components/schemas/ScheduleView"}}}
                required: [schedules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-security-groups:list"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_groups: {type: array, items: {$ref: "#/components/schemas/ProxySecurityGroupView"}}}
                required: [security_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-server-password":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-password:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, properties: {password: {type: string}}, required: [password], additionalProperties: false}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-password:clear"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-snapshots:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/CreateServerPointRequest.request"}}, required: [snapshot]}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-volume_attachments":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-volumes-attachments:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachments: {type: array, items: {$ref: "#/components/schemas/ServerVolumeView"}}}
                required: [volumeAttachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-volumes-attachments:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {volumeAttachment: {$ref: "#/components/schemas/AttachServerVolumeRequest.request"}}
              required: [volumeAttachment]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachment: {$ref: "#/components/schemas/ServerVolumeView"}}
                required: [volumeAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/os-volume_attachments/{volume}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/volume"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-volumes-attachments:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachment: {$ref: "#/components/schemas/ServerVolumeView"}}
                required: [volumeAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-volumes-attachments:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {volumeAttachment: {$ref: "#/components/schemas/UpdateServerVolumeRequest.request"}}
              required: [volumeAttachment]
              x-since: "2.85"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-volumes-attachments:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/remote-consoles":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-remote-consoles"
      x-roles: [member]
      x-since: "2.6"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {remote_console: {$ref: "#/components/schemas/RemoteConsoleRequest.request"}}, required: [remote_console]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {remote_console: {$ref: "#/components/schemas/RemoteConsoleView"}}
                required: [remote_console]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-tags:show"
      x-roles: [reader]
      x-since: "2.26"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-tags:show"
      x-roles: [reader]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "201": {description: Success}
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/servers/{id}/topology":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:server-topology"
      x-roles: [reader]
      x-since: "2.78"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TopologyView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/extensions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extensions: {type: array, items: {$ref: "#/components/schemas/ExtensionView"}}}
                required: [extensions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/extensions/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extension: {$ref: "#/components/schemas/ExtensionView"}}, required: [extension], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      parameters:
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: is_public, in: query, schema: {default: true, type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {x-until: "2.74", type: string}}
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
                  flavors: {type: array, items: {$ref: "#/components/schemas/FlavorSummaryView"}}
                  flavors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/CreateFlavorRequest.request"}}, required: [flavor]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      parameters:
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: is_public, in: query, schema: {default: true, type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {x-until: "2.74", type: string}}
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
                  flavors: {type: array, items: {$ref: "#/components/schemas/FlavorView"}}
                  flavors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      x-since: "2.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/UpdateFlavorRequest.request"}}, required: [flavor]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/FlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-flavor-manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      x-actions:
        addTenantAccess: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
        removeTenantAccess: {x-rule: "os_compute_api:os-flavor-access", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {addTenantAccess: {$ref: "#/components/schemas/FlavorAccessRequest.request"}}, required: [addTenantAccess]}
              - {type: object, properties: {removeTenantAccess: {$ref: "#/components/schemas/FlavorAccessRequest.request"}}, required: [removeTenantAccess]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavor_access: {type: array, items: {$ref: "#/components/schemas/FlavorAccessView"}}}
                required: [flavor_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/{id}/os-extra_specs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs"}}, required: [extra_specs], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs.request"}}, required: [extra_specs]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {extra_specs: {$ref: "#/components/schemas/ExtraSpecs"}}, required: [extra_specs], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/{id}/os-extra_specs/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:flavors"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecs"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-flavor-extra-specs:update"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/flavors/{id}/os-flavor-access":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-flavor-access"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavor_access: {type: array, items: {$ref: "#/components/schemas/FlavorAccessView"}}}
                required: [flavor_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/images":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: type, in: query, schema: {items: {type: string}, type: array}}
      - {name: marker, in: query, schema: {items: {type: string}, type: array}}
      - {name: status, in: query, schema: {items: {type: string}, type: array}}
      - {name: server, in: query, schema: {items: {type: string}, type: array}}
      - {name: changes-since, in: query, schema: {items: {type: string}, type: array}}
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 1000}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  images: {type: array, items: {$ref: "#/components/schemas/ProxyImageSummary"}}
                  images_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [images]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/images/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: type, in: query, schema: {items: {type: string}, type: array}}
      - {name: marker, in: query, schema: {items: {type: string}, type: array}}
      - {name: status, in: query, schema: {items: {type: string}, type: array}}
      - {name: server, in: query, schema: {items: {type: string}, type: array}}
      - {name: changes-since, in: query, schema: {items: {type: string}, type: array}}
      - {name: minRam, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: minDisk, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 1000}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  images: {type: array, items: {$ref: "#/components/schemas/ProxyImageView"}}
                  images_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [images]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/images/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {image: {$ref: "#/components/schemas/ProxyImageView"}}, required: [image], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/images/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {metadata: {type: object, additionalProperties: {type: string}}}, required: [metadata]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {metadata: {type: object, additionalProperties: {type: string}}}, required: [metadata]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {metadata: {type: object, additionalProperties: {type: string}}}
                required: [metadata]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/images/{id}/metadata/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      requestBody:
        content: {application/json: {schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.38"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:limits"
      x-roles: [any]
      parameters: [{name: tenant_id, in: query, schema: {type: string}}, {name: reserved, in: query, schema: {}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {limits: {$ref: "#/components/schemas/LimitsView"}}, required: [limits], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-aggregates":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {aggregates: {type: array, items: {$ref: "#/components/schemas/AggregateView"}}}
                required: [aggregates]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateRequest.request"}}, required: [aggregate]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-aggregates/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateRequest.update"}}, required: [aggregate]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-aggregates/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-actions:
        add_host: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        remove_host: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
        set_metadata: {x-rule: "os_compute_api:os-aggregates", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {add_host: {$ref: "#/components/schemas/AggregateHostRequest.request"}}, required: [add_host]}
              - {type: object, properties: {remove_host: {$ref: "#/components/schemas/AggregateHostRequest.request"}}, required: [remove_host]}
              - {type: object, properties: {set_metadata: {$ref: "#/components/schemas/AggregateMetadataRequest.request"}}, required: [set_metadata]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {aggregate: {$ref: "#/components/schemas/AggregateView"}}, required: [aggregate], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-aggregates/{id}/images":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-aggregates"
      x-roles: [admin]
      x-since: "2.81"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CacheImagesRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-availability-zone:list"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ComputeZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-availability-zone/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-availability-zone:detail"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ComputeZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-console-auth-tokens/{token}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/token"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-console-auth-tokens"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {console: {$ref: "#/components/schemas/ConsoleTokenView"}}, required: [console], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-floating-ip-pools":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip_pools: {type: array, items: {$ref: "#/components/schemas/ProxyPoolView"}}}
                required: [floating_ip_pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-floating-ips":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters: [{name: all_tenants, in: query, schema: {type: boolean}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ips: {type: array, items: {$ref: "#/components/schemas/ProxyFloatingIPView"}}}
                required: [floating_ips]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip: {$ref: "#/components/schemas/ProxyFloatingIPView"}}
                required: [floating_ip]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-floating-ips/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floating_ip: {$ref: "#/components/schemas/ProxyFloatingIPView"}}
                required: [floating_ip]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hosts":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      parameters: [{name: zone, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hosts: {type: array, items: {$ref: "#/components/schemas/LegacyHostView"}}}
                required: [hosts]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hosts/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {host: {type: array, items: {$ref: "#/components/schemas/HostUsageView"}}}
                required: [host]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hosts/{id}/{power}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/power"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:os-hosts"
      x-roles: [admin]
      x-until: "2.42"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters:
      - {name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}
      - {name: hypervisor_hostname_pattern, in: query, schema: {x-since: "2.53", type: string}}
      - {name: marker, in: query, schema: {x-since: "2.33", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.33", type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}
                  hypervisors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters:
      - {name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}
      - {name: hypervisor_hostname_pattern, in: query, schema: {x-since: "2.53", type: string}}
      - {name: marker, in: query, schema: {x-since: "2.33", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.33", type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorDetailView"}}
                  hypervisors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/statistics":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.87"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor_statistics: {$ref: "#/components/schemas/HypervisorStatisticsView"}}
                required: [hypervisor_statistics]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      parameters: [{name: with_servers, in: query, schema: {type: boolean, default: false, x-since: "2.53"}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor: {$ref: "#/components/schemas/HypervisorDetailView"}}
                required: [hypervisor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/{id}/search":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.52"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/{id}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.52"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisors: {type: array, items: {$ref: "#/components/schemas/HypervisorView"}}}
                required: [hypervisors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-hypervisors/{id}/uptime":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      x-until: "2.87"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hypervisor: {$ref: "#/components/schemas/HypervisorUptimeView"}}
                required: [hypervisor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-keypairs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters:
      - {name: user_id, in: query, schema: {x-since: "2.10", type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.35", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.35", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.35", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.35", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.35", x-until: "2.74"}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  keypairs: {type: array, items: {$ref: "#/components/schemas/ListedKeyPairView"}}
                  keypairs_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [keypairs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {keypair: {$ref: "#/components/schemas/CreateKeyPairRequest.request"}}, required: [keypair], x-since: "2.2"}
              - {type: object, properties: {keypair: {$ref: "#/components/schemas/CreateKeyPairRequest.request"}}, required: [keypair], x-until: "2.1"}
      responses:
        "200":
          description: Success
          x-until: "2.1"
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/CreatedKeyPairView"}}, required: [keypair], additionalProperties: false}
        "201":
          description: Success
          x-since: "2.2"
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/CreatedKeyPairView"}}, required: [keypair], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-keypairs/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters: [{name: user_id, in: query, schema: {x-since: "2.10", type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {keypair: {$ref: "#/components/schemas/KeyPairDetailView"}}, required: [keypair], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-keypairs"
      x-roles: [any]
      parameters: [{name: user_id, in: query, schema: {x-since: "2.10", type: string}}]
      responses:
        "202": {description: Success, x-until: "2.1"}
        "204": {description: Success, x-since: "2.2"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-last-backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:last"
      x-roles: [admin]
      parameters: [{name: servers, in: query, schema: {type: string}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LastBackupView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-migrations":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-migrations:index"
      x-roles: [admin]
      parameters:
      - {name: instance_uuid, in: query, schema: {type: string}}
      - {name: status, in: query, schema: {type: string}}
      - {name: migration_type, in: query, schema: {type: string}}
      - {name: source_compute, in: query, schema: {type: string}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {type: string}}
      - {name: host, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.59", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.59", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.59", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.59"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.59"}}
      - {name: changes-since, in: query, schema: {format: iso-8601, x-since: "2.59", type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  migrations: {type: array, items: {$ref: "#/components/schemas/MigrationView"}}
                  migrations_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [migrations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-networks":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {networks: {type: array, items: {$ref: "#/components/schemas/ProxyNetworkView"}}}
                required: [networks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-networks/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {network: {$ref: "#/components/schemas/ProxyNetworkView"}}, required: [network], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-quota-class-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-class-sets"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int"}}
                required: [quota_class_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-quota-class-sets"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int.update"}}
              required: [quota_class_set]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/ComputeQuotaSet.Compute.ClassQuotaScope.Int"}}
                required: [quota_class_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:show"
      x-roles: [reader]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-quota-sets:update"
      x-roles: [admin]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaRequest.update"}}, required: [quota_set]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-quota-sets:update"
      x-roles: [admin]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:defaults"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.Int"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-quota-sets/{id}/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-quota-sets:show"
      x-roles: [reader]
      parameters: [{name: user_id, in: query, schema: {minLength: 1, maxLength: 255, type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/ComputeQuotaSet.ProjectQuotaScope.QuotaDetailView"}}
                required: [quota_set]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-schedules":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      parameters: [{name: project_id, in: query, schema: {type: string}}, {name: all_projects, in: query, schema: {type: boolean}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {schedules: {type: array, items: {$ref: "#/components/schemas/ScheduleView"}}}
                required: [schedules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-schedules:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/CreateScheduleRequest.request"}}, required: [schedule]}}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-schedules/{schedule}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/schedule"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-schedules:update"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/CreateScheduleRequest.update"}}, required: [schedule]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {schedule: {$ref: "#/components/schemas/ScheduleView"}}, required: [schedule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-schedules:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-schedules/{schedule}/runs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/schedule"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {runs: {type: array, items: {$ref: "#/components/schemas/ScheduleRunView"}}}
                required: [runs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-schedules:run"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-security-group-rules":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group_rule: {$ref: "#/components/schemas/ProxyRuleRequest.request"}}, required: [security_group_rule]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group_rule: {$ref: "#/components/schemas/ProxyRuleView"}}
                required: [security_group_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_groups: {type: array, items: {$ref: "#/components/schemas/ProxySecurityGroupView"}}}
                required: [security_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupRequest.request"}}, required: [security_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupRequest.request"}}, required: [security_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/ProxySecurityGroupView"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:show"
      x-roles: [reader]
      parameters:
      - {name: server_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: server_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: restored_as, in: query, schema: {type: string}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/ServerPointView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/import":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:import"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {import: {$ref: "#/components/schemas/BackupImportRequest.request"}}, required: [import]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {import: {$ref: "#/components/schemas/BackupImport"}}, required: [import], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-backups:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/ServerPointView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-backups:delete"
      x-roles: [member]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}/forget":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:forget"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}/protection":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-server-backups:protect"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-backups:protect"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RestoreServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}/verify":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:verify"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-backups/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoreDiskRequest.request"}}, required: [volume]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoredDiskView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-external-events":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-external-events"
      x-roles: [admin, service]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExternalEvents.Request.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/ExternalServerEvent"}}}
                required: [events]
                additionalProperties: false
        "207":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {events: {type: array, items: {$ref: "#/components/schemas/ExternalServerEvent"}}}
                required: [events]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-groups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-groups:index"
      x-roles: [reader]
      parameters:
      - {name: all_projects, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_groups: {type: array, items: {$ref: "#/components/schemas/ServerGroupView"}}}
                required: [server_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-server-groups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {server_group: {$ref: "#/components/schemas/CreateServerGroupRequest.request"}}, required: [server_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_group: {$ref: "#/components/schemas/ServerGroupView"}}
                required: [server_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-groups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-groups:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {server_group: {$ref: "#/components/schemas/ServerGroupView"}}
                required: [server_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-groups:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-hardware":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hardware:show"
      x-roles: [reader]
      parameters: [{name: server_id, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hardware: {type: array, items: {$ref: "#/components/schemas/ServerHardwareView"}}}
                required: [hardware]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-snapshots:show"
      x-roles: [reader]
      parameters:
      - {name: server_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: server_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: restored_as, in: query, schema: {type: string}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/ServerPointView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-snapshots/{point}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-snapshots:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/ServerPointView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-snapshots:delete"
      x-roles: [member]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-snapshots/{point}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RestoreServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-server-snapshots/{point}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/point"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-snapshots:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoreDiskRequest.request"}}, required: [volume]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/RestoredDiskView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-services":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      parameters: [{name: host, in: query, schema: {type: string}}, {name: binary, in: query, schema: {type: string, default: nova-compute}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {services: {type: array, items: {$ref: "#/components/schemas/HostServiceView"}}}
                required: [services]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-services/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {$ref: "#/components/schemas/HostServiceChanges.request", x-since: "2.53"}
              - {$ref: "#/components/schemas/HostActionRequest.request", x-until: "2.52"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {service: {$ref: "#/components/schemas/HostServiceView"}}, required: [service], additionalProperties: false, x-since: "2.53"}
                - {type: object, properties: {service: {$ref: "#/components/schemas/HostActionView"}}, required: [service], additionalProperties: false, x-until: "2.52"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-simple-tenant-usage":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-simple-tenant-usage:list"
      x-roles: [admin]
      parameters:
      - {name: start, in: query, schema: {format: iso-8601, type: string}}
      - {name: end, in: query, schema: {format: iso-8601, type: string}}
      - {name: detailed, in: query, schema: {type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.40", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.40", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.40", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  tenant_usages: {type: array, items: {$ref: "#/components/schemas/ProjectUsageView"}}
                  tenant_usages_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [tenant_usages]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-simple-tenant-usage/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-simple-tenant-usage:show"
      x-roles: [reader]
      parameters:
      - {name: start, in: query, schema: {format: iso-8601, type: string}}
      - {name: end, in: query, schema: {format: iso-8601, type: string}}
      - {name: detailed, in: query, schema: {type: string}}
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.40", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.40", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.40", x-until: "2.74", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.40", x-until: "2.74"}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ProjectUsagePage"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshots: {type: array, items: {$ref: "#/components/schemas/ProxySnapshotView"}}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotRequest.request"}}, required: [snapshot]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotView"}}
                required: [snapshot]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-snapshots/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshots: {type: array, items: {$ref: "#/components/schemas/ProxySnapshotView"}}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {snapshot: {$ref: "#/components/schemas/ProxySnapshotView"}}
                required: [snapshot]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-tenant-networks":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {networks: {type: array, items: {$ref: "#/components/schemas/ProxyNetworkView"}}}
                required: [networks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-tenant-networks/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {network: {$ref: "#/components/schemas/ProxyNetworkView"}}, required: [network], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-trash/{id}/restore":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {restore: {$ref: "#/components/schemas/TrashRestoreRequest.request"}}, required: [restore]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {restore: {$ref: "#/components/schemas/TrashRestoreView"}}, required: [restore], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumes: {type: array, items: {$ref: "#/components/schemas/ProxyVolumeView"}}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeRequest.request"}}, required: [volume]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-volumes/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumes: {type: array, items: {$ref: "#/components/schemas/ProxyVolumeView"}}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/os-volumes/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/ProxyVolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:proxy"
      x-roles: [any]
      x-until: "2.35"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/ringfort/nodes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hypervisors"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {nodes: {type: array, items: {$ref: "#/components/schemas/NodeView"}}}
                required: [nodes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/ringfort/nodes/{node}/maintenance":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/node"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-services"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {maintenance: {$ref: "#/components/schemas/MaintenanceProgress"}}
                required: [maintenance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/ringfort/tasks":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-instance-actions:list"
      x-roles: [reader]
      parameters: [{name: all_tenants, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {tasks: {type: array, items: {$ref: "#/components/schemas/TaskView"}}}
                required: [tasks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: changes-since, in: query, schema: {format: iso-8601, type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: tenant_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {x-alias-of: tenant_id, type: string}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor, in: query, schema: {type: string}}
      - {name: image, in: query, schema: {type: string}}
      - {name: image_ref, in: query, schema: {type: string}}
      - {name: reservation_id, in: query, schema: {type: string}}
      - {name: locked, in: query, schema: {x-since: "2.73", type: boolean}}
      - {name: hostname, in: query, schema: {type: string}}
      - {name: soft_deleted, in: query, schema: {}}
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: display_name, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip6, in: query, schema: {items: {type: string}, type: array}}
      - {name: tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: key_name, in: query, schema: {type: string}}
      - {name: vm_state, in: query, schema: {type: string}}
      - {name: task_state, in: query, schema: {type: string}}
      - {name: power_state, in: query, schema: {minimum: 0, type: integer}}
      - {name: config_drive, in: query, schema: {type: boolean}}
      - {name: progress, in: query, schema: {minimum: 0, type: integer}}
      - {name: created_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: launched_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: terminated_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: availability_zone, in: query, schema: {items: {type: string}, type: array}}
      - {name: host, in: query, schema: {type: string}}
      - {name: node, in: query, schema: {type: string}}
      - {name: uuid, in: query, schema: {type: string}}
      - {name: access_ip_v4, in: query, schema: {type: string}}
      - {name: access_ip_v6, in: query, schema: {type: string}}
      - {name: description, in: query, schema: {type: string}}
      - {name: locked_by, in: query, schema: {type: string}}
      - {name: launch_index, in: query, schema: {minimum: 0, type: integer}}
      - {name: deleted, in: query, schema: {anyOf: [{anyOf: [{type: boolean}, {type: string}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  servers: {type: array, items: {$ref: "#/components/schemas/ServerSummary"}}
                  servers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [servers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:servers:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateServerBody.request"}}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/CreatedServerView"}}, required: [server], additionalProperties: false}
                - {$ref: "#/components/schemas/ServerCreation.ReservationView"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:detail"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: changes-since, in: query, schema: {format: iso-8601, type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: tenant_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {x-alias-of: tenant_id, type: string}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor, in: query, schema: {type: string}}
      - {name: image, in: query, schema: {type: string}}
      - {name: image_ref, in: query, schema: {type: string}}
      - {name: reservation_id, in: query, schema: {type: string}}
      - {name: locked, in: query, schema: {x-since: "2.73", type: boolean}}
      - {name: hostname, in: query, schema: {type: string}}
      - {name: soft_deleted, in: query, schema: {}}
      - {name: name, in: query, schema: {items: {type: string}, type: array}}
      - {name: display_name, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip, in: query, schema: {items: {type: string}, type: array}}
      - {name: ip6, in: query, schema: {items: {type: string}, type: array}}
      - {name: tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: not-tags-any, in: query, schema: {items: {type: string}, x-since: "2.26", type: array}}
      - {name: user_id, in: query, schema: {type: string}}
      - {name: key_name, in: query, schema: {type: string}}
      - {name: vm_state, in: query, schema: {type: string}}
      - {name: task_state, in: query, schema: {type: string}}
      - {name: power_state, in: query, schema: {minimum: 0, type: integer}}
      - {name: config_drive, in: query, schema: {type: boolean}}
      - {name: progress, in: query, schema: {minimum: 0, type: integer}}
      - {name: created_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: launched_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: terminated_at, in: query, schema: {format: iso-8601, type: string}}
      - {name: availability_zone, in: query, schema: {items: {type: string}, type: array}}
      - {name: host, in: query, schema: {type: string}}
      - {name: node, in: query, schema: {type: string}}
      - {name: uuid, in: query, schema: {type: string}}
      - {name: access_ip_v4, in: query, schema: {type: string}}
      - {name: access_ip_v6, in: query, schema: {type: string}}
      - {name: description, in: query, schema: {type: string}}
      - {name: locked_by, in: query, schema: {type: string}}
      - {name: launch_index, in: query, schema: {minimum: 0, type: integer}}
      - {name: deleted, in: query, schema: {anyOf: [{anyOf: [{type: boolean}, {type: string}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  servers: {type: array, items: {$ref: "#/components/schemas/ServerView"}}
                  servers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [servers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {server: {$ref: "#/components/schemas/ServerView"}}, required: [server], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:servers:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {server: {$ref: "#/components/schemas/UpdateServerRequest.request"}}, required: [server], x-since: "2.75"}
              - {type: object, properties: {server: {$ref: "#/components/schemas/UpdateServerRequest.request"}}, required: [server], x-until: "2.74"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/ServerView"}}, required: [server], additionalProperties: false, x-since: "2.75"}
                - {type: object, properties: {server: {$ref: "#/components/schemas/ServerView.Basics"}}, required: [server], additionalProperties: false, x-until: "2.74"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:servers:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:servers:show"
      x-roles: [reader]
      x-actions:
        addFixedIp: {x-rule: "os_compute_api:os-multinic:add", x-roles: [member], x-until: "2.43"}
        addFloatingIp: {x-rule: "os_compute_api:os-floating-ips:add", x-roles: [member], x-until: "2.43"}
        addSecurityGroup: {x-rule: "os_compute_api:os-security-groups:add", x-roles: [member]}
        changePassword: {x-rule: "os_compute_api:os-admin-password", x-roles: [member]}
        confirmResize: {x-rule: "os_compute_api:servers:confirm_resize", x-roles: [member]}
        createBackup: {x-rule: "os_compute_api:os-create-backup", x-roles: [member]}
        createImage: {x-rule: "os_compute_api:servers:create_image", x-roles: [member]}
        evacuate: {x-rule: "os_compute_api:os-evacuate", x-roles: [admin]}
        forceDelete: {x-rule: "os_compute_api:os-deferred-delete:force", x-roles: [member]}
        forceStop: {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        lock: {x-rule: "os_compute_api:os-lock-server:lock", x-roles: [member]}
        migrate: {x-rule: "os_compute_api:os-migrate-server:migrate", x-roles: [admin]}
        os-getConsoleOutput: {x-rule: "os_compute_api:os-console-output", x-roles: [member]}
        os-getSPICEConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-getSerialConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-getVNCConsole: {x-rule: "os_compute_api:os-remote-consoles", x-roles: [member], x-until: "2.5"}
        os-migrateLive: {x-rule: "os_compute_api:os-migrate-server:migrate_live", x-roles: [admin]}
        os-resetState: {x-rule: "os_compute_api:os-admin-actions:reset_state", x-roles: [admin]}
        os-start: {x-rule: "os_compute_api:servers:os-start", x-roles: [member]}
        os-stop: {x-rule: "os_compute_api:servers:os-stop", x-roles: [member]}
        pause: {x-rule: "os_compute_api:servers:pause", x-roles: [member]}
        reboot: {x-rule: "os_compute_api:servers:reboot", x-roles: [member]}
        rebuild: {x-rule: "os_compute_api:servers:rebuild", x-roles: [member]}
        removeFixedIp: {x-rule: "os_compute_api:os-multinic:remove", x-roles: [member], x-until: "2.43"}
        removeFloatingIp: {x-rule: "os_compute_api:os-floating-ips:remove", x-roles: [member], x-until: "2.43"}
        removeSecurityGroup: {x-rule: "os_compute_api:os-security-groups:remove", x-roles: [member]}
        rescue: {x-rule: "os_compute_api:os-rescue", x-roles: [member]}
        resize: {x-rule: "os_compute_api:servers:resize", x-roles: [member]}
        restore: {x-rule: "os_compute_api:servers:restore", x-roles: [member]}
        resume: {x-rule: "os_compute_api:servers:resume", x-roles: [member]}
        revertResize: {x-rule: "os_compute_api:servers:revert_resize", x-roles: [member]}
        shelve: {x-rule: "os_compute_api:servers:shelve", x-roles: [member]}
        shelveOffload: {x-rule: "os_compute_api:servers:shelveOffload", x-roles: [member]}
        suspend: {x-rule: "os_compute_api:servers:suspend", x-roles: [member]}
        unlock: {x-rule: "os_compute_api:os-lock-server:unlock", x-roles: [member]}
        unpause: {x-rule: "os_compute_api:servers:unpause", x-roles: [member]}
        unrescue: {x-rule: "os_compute_api:servers:unrescue", x-roles: [member]}
        unshelve: {x-rule: "os_compute_api:os-shelve:unshelve", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-start: {}}, required: [os-start]}
              - {type: object, properties: {os-stop: {}}, required: [os-stop]}
              - {type: object, properties: {pause: {}}, required: [pause]}
              - {type: object, properties: {unpause: {}}, required: [unpause]}
              - {type: object, properties: {suspend: {}}, required: [suspend]}
              - {type: object, properties: {resume: {}}, required: [resume]}
              - {type: object, properties: {shelve: {}}, required: [shelve]}
              - {type: object, properties: {unrescue: {}}, required: [unrescue]}
              - {type: object, properties: {shelveOffload: {}}, required: [shelveOffload]}
              - {type: object, properties: {restore: {}}, required: [restore]}
              - {type: object, properties: {forceStop: {}}, required: [forceStop]}
              - {type: object, properties: {reboot: {$ref: "#/components/schemas/RebootRequest.request"}}, required: [reboot]}
              - {type: object, properties: {unshelve: {}}, required: [unshelve], x-until: "2.76"}
              - {type: object, properties: {unshelve: {$ref: "#/components/schemas/UnshelveRequest.request"}}, required: [unshelve], x-since: "2.77"}
              - {type: object, properties: {changePassword: {$ref: "#/components/schemas/ServerPasswordRequest.request"}}, required: [changePassword]}
              - {type: object, properties: {forceDelete: {}}, required: [forceDelete]}
              - {type: object, properties: {rebuild: {$ref: "#/components/schemas/RebuildServerRequest.request"}}, required: [rebuild], x-until: "2.74"}
              - {type: object, properties: {rebuild: {$ref: "#/components/schemas/RebuildServerRequest.request"}}, required: [rebuild], x-since: "2.75"}
              - {type: object, properties: {rescue: {$ref: "#/components/schemas/RescueRequest.request"}}, required: [rescue]}
              - {type: object, properties: {createImage: {$ref: "#/components/schemas/CreateImageRequest.request"}}, required: [createImage], x-until: "2.44"}
              - {type: object, properties: {createImage: {$ref: "#/components/schemas/CreateImageRequest.request"}}, required: [createImage], x-since: "2.45"}
              - {type: object, properties: {createBackup: {$ref: "#/components/schemas/CreateBackupRequest.request"}}, required: [createBackup], x-until: "2.44"}
              - {type: object, properties: {createBackup: {$ref: "#/components/schemas/CreateBackupRequest.request"}}, required: [createBackup], x-since: "2.45"}
              - {type: object, properties: {resize: {$ref: "#/components/schemas/ResizeServerRequest.request"}}, required: [resize]}
              - {type: object, properties: {confirmResize: {}}, required: [confirmResize]}
              - {type: object, properties: {revertResize: {}}, required: [revertResize]}
              - {type: object, properties: {migrate: {}}, required: [migrate], x-until: "2.55"}
              - {type: object, properties: {migrate: {$ref: "#/components/schemas/MigrateRequest.request"}}, required: [migrate], x-since: "2.56"}
              - {type: object, properties: {os-migrateLive: {$ref: "#/components/schemas/LiveMigrateRequest.request"}}, required: [os-migrateLive]}
              - {type: object, properties: {evacuate: {$ref: "#/components/schemas/EvacuateRequest.request"}}, required: [evacuate]}
              - {type: object, properties: {os-getConsoleOutput: {$ref: "#/components/schemas/ConsoleOutputRequest.request"}}, required: [os-getConsoleOutput]}
              - {type: object, properties: {os-getVNCConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getVNCConsole], x-until: "2.5"}
              - {type: object, properties: {os-getSerialConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getSerialConsole], x-until: "2.5"}
              - {type: object, properties: {os-getSPICEConsole: {$ref: "#/components/schemas/LegacyConsoleRequest.request"}}, required: [os-getSPICEConsole], x-until: "2.5"}
              - {type: object, properties: {lock: {}}, required: [lock], x-until: "2.72"}
              - {type: object, properties: {lock: {$ref: "#/components/schemas/LockRequest.request"}}, required: [lock], x-since: "2.73"}
              - {type: object, properties: {unlock: {}}, required: [unlock]}
              - {type: object, properties: {os-resetState: {$ref: "#/components/schemas/ResetStateRequest.request"}}, required: [os-resetState]}
              - {type: object, properties: {addSecurityGroup: {$ref: "#/components/schemas/SecurityGroupChoice.request"}}, required: [addSecurityGroup]}
              - {type: object, properties: {removeSecurityGroup: {$ref: "#/components/schemas/SecurityGroupChoice.request"}}, required: [removeSecurityGroup]}
              - {type: object, properties: {addFloatingIp: {$ref: "#/components/schemas/FloatingIPActionRequest.request"}}, required: [addFloatingIp], x-until: "2.43"}
              - {type: object, properties: {removeFloatingIp: {$ref: "#/components/schemas/FloatingIPActionRequest.request"}}, required: [removeFloatingIp], x-until: "2.43"}
              - {type: object, properties: {addFixedIp: {$ref: "#/components/schemas/AddFixedIPRequest.request"}}, required: [addFixedIp], x-until: "2.43"}
              - {type: object, properties: {removeFixedIp: {$ref: "#/components/schemas/RemoveFixedIPRequest.request"}}, required: [removeFixedIp], x-until: "2.43"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {adminPass: {type: string}}, required: [adminPass], additionalProperties: false}
                - {type: object, properties: {output: {type: string}}, required: [output], additionalProperties: false}
                - {type: object, properties: {console: {$ref: "#/components/schemas/RemoteConsoleView"}}, required: [console], additionalProperties: false, x-until: "2.5"}
          x-may-be-empty: true
        "202":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {server: {$ref: "#/components/schemas/BriefRebuiltServerView"}}, required: [server], additionalProperties: false, x-until: "2.74"}
                - {type: object, properties: {server: {$ref: "#/components/schemas/RebuiltServerView"}}, required: [server], additionalProperties: false, x-since: "2.75"}
                - {type: object, properties: {image_id: {type: string}}, required: [image_id], additionalProperties: false, x-since: "2.45"}
          x-may-be-empty: true
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/cdroms":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-volumes-attachments:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {cdroms: {type: array, items: {$ref: "#/components/schemas/ServerCDView"}}}
                required: [cdroms]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-volumes-attachments:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {cdrom: {$ref: "#/components/schemas/InsertCDRequest.request"}}, required: [cdrom]}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/cdroms/{cdrom}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/cdrom"}
    - {$ref: "#/components/parameters/microversion"}
    delete:
      x-rule: "os_compute_api:os-volumes-attachments:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/diagnostics":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-diagnostics"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf: [{$ref: "#/components/schemas/DiagnosticsView", x-since: "2.48"}, {$ref: "#/components/schemas/LegacyDiagnosticsView", x-until: "2.47"}]
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/guest-channel":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-guest-channel"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/GuestChannelRequest.request"}}}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, properties: {response: {}}, required: [response], additionalProperties: false}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/ips":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:ips:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}}
                required: [addresses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/ips/{network}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/network"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:ips:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:server-metadata:show"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Metadata"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/metadata/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:server-metadata:show"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Item"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:server-metadata:update"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/migrations":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.23"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {migrations: {type: array, items: {$ref: "#/components/schemas/MigrationProgressView"}}}
                required: [migrations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/migrations/{number}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/number"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.23"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {migration: {$ref: "#/components/schemas/MigrationProgressView"}}
                required: [migration]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.24"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/migrations/{number}/action":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/number"}
    - {$ref: "#/components/parameters/microversion"}
    post:
      x-rule: "os_compute_api:servers:migrations"
      x-roles: [admin]
      x-since: "2.22"
      x-actions: {force_complete: {x-rule: "os_compute_api:servers:migrations", x-roles: [admin]}}
      requestBody: {content: {application/json: {schema: {type: object, properties: {force_complete: {}}, required: [force_complete]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-attached-backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-attached-backups:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attached_backups: {type: array, items: {$ref: "#/components/schemas/AttachedBackupView"}}}
                required: [attached_backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-attached-backups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {attached_backup: {$ref: "#/components/schemas/AttachBackupRequest.request"}}, required: [attached_backup]}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attached_backup: {$ref: "#/components/schemas/AttachedBackupView"}}
                required: [attached_backup]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-attached-backups/{disk}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/disk"}
    - {$ref: "#/components/parameters/microversion"}
    delete:
      x-rule: "os_compute_api:os-attached-backups:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-backups:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {backup: {$ref: "#/components/schemas/CreateServerPointRequest.request"}}, required: [backup]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-encryption":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-encryption:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/ServerEncryptionView"}}
                required: [encryption]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-hardware":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-hardware:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hardware: {$ref: "#/components/schemas/ServerHardwareView"}}
                required: [hardware]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-instance-actions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-instance-actions:list"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, x-since: "2.58", type: integer}}
      - {name: marker, in: query, schema: {x-since: "2.58", type: string}}
      - {name: sort, in: query, schema: {x-since: "2.58", type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}, x-since: "2.58"}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}, x-since: "2.58"}}
      - {name: changes-since, in: query, schema: {format: iso-8601, x-since: "2.58", type: string}}
      - {name: changes-before, in: query, schema: {format: iso-8601, x-since: "2.66", type: string}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ActionHistory.ActionPage"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-instance-actions/{request}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/request"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:os-instance-actions:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instanceAction: {$ref: "#/components/schemas/ServerActionView"}}
                required: [instanceAction]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-interface":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-attach-interfaces:list"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachments: {type: array, items: {$ref: "#/components/schemas/ServerPortView"}}}
                required: [interfaceAttachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-attach-interfaces:create"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/PortAttachments.Body.request"}, {type: "null"}]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachment: {$ref: "#/components/schemas/ServerPortView"}}
                required: [interfaceAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-interface/{port}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/port"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:os-attach-interfaces:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {interfaceAttachment: {$ref: "#/components/schemas/ServerPortView"}}
                required: [interfaceAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-attach-interfaces:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-rewind-window:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rewind_window: {$ref: "#/components/schemas/RewindWindow"}}
                required: [rewind_window]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-rewind-window:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {rewind_window: {$ref: "#/components/schemas/RewindWindowRequest.request"}}, required: [rewind_window]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rewind_window: {$ref: "#/components/schemas/RewindWindow"}}
                required: [rewind_window]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-rollback":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-rollback"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {rollback: {$ref: "#/components/schemas/RollbackRequest.request"}}, required: [rollback]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-root-disk":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "os_compute_api:os-root-disk:update"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {root_disk: {$ref: "#/components/schemas/RootDiskRequest.request"}}, required: [root_disk]}}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedActionView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-schedule-runs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {runs: {type: array, items: {$ref: "#/components/schemas/ScheduleRunView"}}}
                required: [runs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-schedules":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-schedules:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {schedules: {type: array, items: {$ref: "#/components/schemas/ScheduleView"}}}
                required: [schedules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-security-groups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-security-groups:list"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_groups: {type: array, items: {$ref: "#/components/schemas/ProxySecurityGroupView"}}}
                required: [security_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-server-password":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-password:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: object, properties: {password: {type: string}}, required: [password], additionalProperties: false}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-password:clear"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-snapshots":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-server-snapshots:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/CreateServerPointRequest.request"}}, required: [snapshot]}
      responses:
        "202": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StartedServerPointView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-volume_attachments":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-volumes-attachments:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, default: 0}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachments: {type: array, items: {$ref: "#/components/schemas/ServerVolumeView"}}}
                required: [volumeAttachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "os_compute_api:os-volumes-attachments:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {volumeAttachment: {$ref: "#/components/schemas/AttachServerVolumeRequest.request"}}
              required: [volumeAttachment]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachment: {$ref: "#/components/schemas/ServerVolumeView"}}
                required: [volumeAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/os-volume_attachments/{volume}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/volume"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:os-volumes-attachments:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volumeAttachment: {$ref: "#/components/schemas/ServerVolumeView"}}
                required: [volumeAttachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-volumes-attachments:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {volumeAttachment: {$ref: "#/components/schemas/UpdateServerVolumeRequest.request"}}
              required: [volumeAttachment]
              x-since: "2.85"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-volumes-attachments:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/remote-consoles":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "os_compute_api:os-remote-consoles"
      x-roles: [member]
      x-since: "2.6"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {remote_console: {$ref: "#/components/schemas/RemoteConsoleRequest.request"}}, required: [remote_console]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {remote_console: {$ref: "#/components/schemas/RemoteConsoleView"}}
                required: [remote_console]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:os-server-tags:show"
      x-roles: [reader]
      x-since: "2.26"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServerLabels.Tags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/tags/{tag}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/tag"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "os_compute_api:os-server-tags:show"
      x-roles: [reader]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "201": {description: Success}
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "os_compute_api:os-server-tags:update"
      x-roles: [member]
      x-since: "2.26"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.1/{project}/servers/{id}/topology":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "os_compute_api:server-topology"
      x-roles: [reader]
      x-since: "2.78"
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TopologyView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    cdrom: {name: cdrom, in: path, required: true, schema: {type: string}}
    disk: {name: disk, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    microversion: {name: OpenStack-API-Version, in: header, schema: {type: string, examples: ["compute 2.96"]}}
    network: {name: network, in: path, required: true, schema: {type: string}}
    node: {name: node, in: path, required: true, schema: {type: string}}
    number: {name: number, in: path, required: true, schema: {type: string}}
    point: {name: point, in: path, required: true, schema: {type: string}}
    port: {name: port, in: path, required: true, schema: {type: string}}
    power: {name: power, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    request: {name: request, in: path, required: true, schema: {type: string}}
    schedule: {name: schedule, in: path, required: true, schema: {type: string}}
    tag: {name: tag, in: path, required: true, schema: {type: string}}
    token: {name: token, in: path, required: true, schema: {type: string}}
    volume: {name: volume, in: path, required: true, schema: {type: string}}
  responses:
    Error: {description: Error, content: {application/json: {schema: {type: object, additionalProperties: {$ref: "#/components/schemas/ComputeFaultView"}}}}}
  schemas:
    AbsoluteLimitsView:
      type: object
      properties:
        maxTotalInstances: {type: integer}
        totalInstancesUsed: {type: integer}
        maxTotalCores: {type: integer}
        totalCoresUsed: {type: integer}
        maxTotalRAMSize: {type: integer}
        totalRAMUsed: {type: integer}
        maxServerGroups: {type: integer}
        totalServerGroupsUsed: {type: integer}
        maxServerGroupMembers: {type: integer}
        maxTotalKeypairs: {type: integer}
        maxServerMeta: {type: integer}
        maxImageMeta: {type: integer, x-required: true, x-until: "2.38"}
        maxPersonality: {type: integer, x-required: true, x-until: "2.56"}
        maxPersonalitySize: {type: integer, x-required: true, x-until: "2.56"}
        maxTotalFloatingIps: {type: integer, x-required: true, x-until: "2.35"}
        totalFloatingIpsUsed: {type: integer, x-required: true, x-until: "2.35"}
        maxSecurityGroups: {type: integer, x-required: true, x-until: "2.35"}
        totalSecurityGroupsUsed: {type: integer, x-required: true, x-until: "2.35"}
        maxSecurityGroupRules: {type: integer, x-required: true, x-until: "2.35"}
      required: [maxTotalInstances, totalInstancesUsed, maxTotalCores, totalCoresUsed, maxTotalRAMSize, totalRAMUsed, maxServerGroups, totalServerGroupsUsed, maxServerGroupMembers, maxTotalKeypairs, maxServerMeta]
      additionalProperties: false
    ActionHistory.ActionPage:
      type: object
      properties:
        instanceActions: {type: array, items: {$ref: "#/components/schemas/ServerActionView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}, x-since: "2.58"}
      required: [instanceActions]
      additionalProperties: false
    AddFixedIPRequest.request: {type: object, properties: {networkId: {type: string}}, required: [networkId], additionalProperties: false}
    AggregateHostRequest.request: {type: object, properties: {host: {type: string}}, required: [host], additionalProperties: false}
    AggregateMetadataRequest.request:
      type: object
      properties: {metadata: {type: object, additionalProperties: {type: [string, "null"]}}}
      required: [metadata]
      additionalProperties: false
    AggregateRequest.request:
      type: object
      properties: {name: {type: string, minLength: 1, maxLength: 255}, availability_zone: {type: [string, "null"], minLength: 1, maxLength: 255}}
      required: [name]
      additionalProperties: false
    AggregateRequest.update:
      type: object
      properties: {name: {type: string, minLength: 1, maxLength: 255}, availability_zone: {type: [string, "null"], minLength: 1, maxLength: 255}}
      additionalProperties: false
    AggregateView:
      type: object
      properties:
        id: {type: integer}
        uuid: {type: string, x-required: true, x-since: "2.41"}
        name: {type: string}
        availability_zone: {type: [string, "null"]}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
        deleted_at: {type: [string, "null"], format: iso-8601}
        deleted: {type: boolean}
        hosts: {type: array, items: {type: string}}
        metadata: {type: object, additionalProperties: {type: string}}
      required: [id, name, availability_zone, created_at, updated_at, deleted_at, deleted]
      additionalProperties: false
    AttachBackupRequest.request:
      type: object
      properties:
        kind: {type: string, enum: [snapshot, backup, volume_backup]}
        source_id: {type: string, format: uuid}
        source_device: {type: [string, "null"]}
      required: [kind, source_id]
      additionalProperties: false
    AttachPortRequest.Address.request: {type: object, properties: {ip_address: {type: string}}, required: [ip_address]}
    AttachPortRequest.request:
      type: object
      properties:
        port_id: {type: [string, "null"]}
        net_id: {type: [string, "null"]}
        fixed_ips: {type: [array, "null"], items: {$ref: "#/components/schemas/AttachPortRequest.Address.request"}, minItems: 1, maxItems: 1}
        tag: {type: [string, "null"], minLength: 1, maxLength: 60, x-since: "2.49"}
      additionalProperties: false
    AttachServerVolumeRequest.request:
      type: object
      properties:
        volumeId: {type: string, format: uuid}
        device: {type: [string, "null"]}
        tag: {type: [string, "null"], minLength: 1, maxLength: 60, x-since: "2.49"}
        delete_on_termination: {type: boolean, default: false, x-since: "2.79"}
      required: [volumeId]
      additionalProperties: false
    AttachedBackupView:
      type: object
      properties:
        id: {type: string}
        device: {type: string}
        status: {type: string, enum: [attaching, attached, detaching]}
        kind: {type: string, enum: [snapshot, backup, volume_backup]}
        source_id: {type: string}
        source_name: {type: string}
        source_device: {type: [string, "null"]}
        size: {type: integer}
      required: [id, device, status, kind, source_id, source_name, source_device, size]
      additionalProperties: false
    BackupImport:
      type: object
      properties:
        imported: {type: array, items: {type: string}}
        in_other_projects: {type: array, items: {type: string}}
        problems: {type: array, items: {type: string}}
        marker: {type: [string, "null"]}
      required: [imported, in_other_projects, problems, marker]
      additionalProperties: false
    BackupImportRequest.request:
      type: object
      properties: {target: {type: string}, source_project_id: {type: [string, "null"]}, marker: {type: [string, "null"], format: uuid}}
      required: [target]
      additionalProperties: false
    BlockDeviceMapping.request:
      type: object
      properties:
        source_type: {type: [string, "null"], enum: [volume, image, snapshot, blank, null]}
        destination_type: {type: [string, "null"], enum: [volume, local, null]}
        uuid: {type: [string, "null"]}
        volume_id: {type: [string, "null"]}
        snapshot_id: {type: [string, "null"]}
        image_id: {type: [string, "null"]}
        device_name: {type: [string, "null"]}
        device_type: {type: [string, "null"]}
        disk_bus: {type: [string, "null"]}
        guest_format: {type: [string, "null"]}
        volume_type: {type: [string, "null"], x-since: "2.67"}
        tag: {type: [string, "null"], minLength: 1, maxLength: 60, x-since: "2.32"}
        boot_index: {type: [integer, "null"]}
        volume_size: {type: [integer, "null"]}
        delete_on_termination: {type: [boolean, "null"]}
        no_device: {type: [boolean, "null"]}
      additionalProperties: false
    BriefRebuiltServerView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string}
        tenant_id: {type: string}
        user_id: {type: string}
        metadata: {type: object, additionalProperties: {type: string}}
        hostId: {type: string}
        image: {anyOf: [{$ref: "#/components/schemas/ServerView.Image"}, {type: string}]}
        flavor:
          anyOf:
          - {$ref: "#/components/schemas/ServerView.FlavorLink", x-required: true, x-until: "2.46"}
          - {$ref: "#/components/schemas/ServerView.Flavor", x-required: true, x-since: "2.47"}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}
        accessIPv4: {type: string}
        accessIPv6: {type: string}
        "OS-DCF:diskConfig": {type: string, enum: [MANUAL, AUTO]}
        progress: {type: [integer, "null"]}
        fault: {anyOf: [{$ref: "#/components/schemas/ServerView.Failure"}, {type: "null"}]}
        locked: {type: boolean, x-required: true, x-since: "2.9"}
        description: {type: [string, "null"], x-required: true, x-since: "2.19"}
        tags: {type: array, items: {type: string}, x-required: true, x-since: "2.26"}
        trusted_image_certificates: {type: "null", x-required: true, x-since: "2.63"}
        locked_reason: {type: [string, "null"], x-required: true, x-since: "2.73"}
        server_groups: {type: [array, "null"], items: {type: string}, x-since: "2.71"}
        key_name: {type: [string, "null"], x-required: true, x-since: "2.54", x-until: "2.74"}
        user_data: {type: [string, "null"], x-required: true, x-since: "2.57"}
        adminPass: {type: string}
      required: [id, name, links, status, tenant_id, user_id, metadata, hostId, image, created, updated, addresses, accessIPv4, accessIPv6, "OS-DCF:diskConfig", adminPass]
      additionalProperties: false
    CacheImagesRequest.Image.request: {type: object, properties: {id: {type: string, format: uuid}}, required: [id], additionalProperties: false}
    CacheImagesRequest.request:
      type: object
      properties: {cache: {type: array, items: {$ref: "#/components/schemas/CacheImagesRequest.Image.request"}, minItems: 1, maxItems: 1000}}
      required: [cache]
    ComputeFaultView: {type: object, properties: {code: {type: integer}, message: {type: string}}, required: [code, message], additionalProperties: false}
    ComputeQuotaRequest.update:
      type: object
      properties:
        instances: {type: integer, minimum: -1, maximum: 2147483647}
        cores: {type: integer, minimum: -1, maximum: 2147483647}
        ram: {type: integer, minimum: -1, maximum: 2147483647}
        metadata_items: {type: integer, minimum: -1, maximum: 2147483647}
        key_pairs: {type: integer, minimum: -1, maximum: 2147483647}
        server_groups: {type: integer, minimum: -1, maximum: 2147483647}
        server_group_members: {type: integer, minimum: -1, maximum: 2147483647}
        fixed_ips: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.35"}
        floating_ips: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.35"}
        security_groups: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.35"}
        security_group_rules: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.35"}
        injected_files: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
        injected_file_content_bytes: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
        injected_file_path_bytes: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
        force: {type: boolean}
      additionalProperties: false
    ComputeQuotaSet.Compute.ClassQuotaScope.Int:
      type: object
      properties:
        id: {type: [string, "null"]}
        instances: {type: integer}
        cores: {type: integer}
        ram: {type: integer}
        metadata_items: {type: integer}
        key_pairs: {type: integer}
        server_groups: {type: integer}
        server_group_members: {type: integer}
        fixed_ips: {type: integer, x-required: true, x-until: "2.49"}
        floating_ips: {type: integer, x-required: true, x-until: "2.49"}
        security_groups: {type: integer, x-required: true, x-until: "2.49"}
        security_group_rules: {type: integer, x-required: true, x-until: "2.49"}
        injected_files: {type: integer, x-required: true, x-until: "2.56"}
        injected_file_content_bytes: {type: integer, x-required: true, x-until: "2.56"}
        injected_file_path_bytes: {type: integer, x-required: true, x-until: "2.56"}
      required: [instances, cores, ram, metadata_items, key_pairs, server_groups, server_group_members]
      additionalProperties: false
    ComputeQuotaSet.Compute.ClassQuotaScope.Int.update:
      type: object
      properties:
        instances: {type: integer, minimum: -1, maximum: 2147483647}
        cores: {type: integer, minimum: -1, maximum: 2147483647}
        ram: {type: integer, minimum: -1, maximum: 2147483647}
        metadata_items: {type: integer, minimum: -1, maximum: 2147483647}
        key_pairs: {type: integer, minimum: -1, maximum: 2147483647}
        server_groups: {type: integer, minimum: -1, maximum: 2147483647}
        server_group_members: {type: integer, minimum: -1, maximum: 2147483647}
        fixed_ips: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.49"}
        floating_ips: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.49"}
        security_groups: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.49"}
        security_group_rules: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.49"}
        injected_files: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
        injected_file_content_bytes: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
        injected_file_path_bytes: {type: integer, minimum: -1, maximum: 2147483647, x-until: "2.56"}
      additionalProperties: false
    ComputeQuotaSet.ProjectQuotaScope.Int:
      type: object
      properties:
        id: {type: [string, "null"]}
        instances: {type: integer}
        cores: {type: integer}
        ram: {type: integer}
        metadata_items: {type: integer}
        key_pairs: {type: integer}
        server_groups: {type: integer}
        server_group_members: {type: integer}
        fixed_ips: {type: integer, x-required: true, x-until: "2.35"}
        floating_ips: {type: integer, x-required: true, x-until: "2.35"}
        security_groups: {type: integer, x-required: true, x-until: "2.35"}
        security_group_rules: {type: integer, x-required: true, x-until: "2.35"}
        injected_files: {type: integer, x-required: true, x-until: "2.56"}
        injected_file_content_bytes: {type: integer, x-required: true, x-until: "2.56"}
        injected_file_path_bytes: {type: integer, x-required: true, x-until: "2.56"}
      required: [instances, cores, ram, metadata_items, key_pairs, server_groups, server_group_members]
      additionalProperties: false
    ComputeQuotaSet.ProjectQuotaScope.QuotaDetailView:
      type: object
      properties:
        id: {type: [string, "null"]}
        instances: {$ref: "#/components/schemas/QuotaDetailView"}
        cores: {$ref: "#/components/schemas/QuotaDetailView"}
        ram: {$ref: "#/components/schemas/QuotaDetailView"}
        metadata_items: {$ref: "#/components/schemas/QuotaDetailView"}
        key_pairs: {$ref: "#/components/schemas/QuotaDetailView"}
        server_groups: {$ref: "#/components/schemas/QuotaDetailView"}
        server_group_members: {$ref: "#/components/schemas/QuotaDetailView"}
        fixed_ips: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.35"}
        floating_ips: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.35"}
        security_groups: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.35"}
        security_group_rules: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.35"}
        injected_files: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.56"}
        injected_file_content_bytes: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.56"}
        injected_file_path_bytes: {$ref: "#/components/schemas/QuotaDetailView", x-required: true, x-until: "2.56"}
      required: [instances, cores, ram, metadata_items, key_pairs, server_groups, server_group_members]
      additionalProperties: false
    ComputeZoneView:
      type: object
      properties:
        zoneName: {type: string}
        zoneState: {$ref: "#/components/schemas/ComputeZoneView.State"}
        hosts: {type: [object, "null"], additionalProperties: {type: object, additionalProperties: {$ref: "#/components/schemas/ComputeZoneView.ServiceState"}}}
      required: [zoneName, zoneState, hosts]
      additionalProperties: false
    ComputeZoneView.ServiceState:
      type: object
      properties: {available: {type: boolean}, active: {type: boolean}, updated_at: {type: string, format: iso-8601}}
      required: [available, active, updated_at]
      additionalProperties: false
    ComputeZoneView.State: {type: object, properties: {available: {type: boolean}}, required: [available], additionalProperties: false}
    ConsoleOutputRequest.request:
      type: object
      properties: {length: {type: integer, minimum: -1, maximum: 2147483647, default: -1}}
      additionalProperties: false
    ConsoleTokenView:
      type: object
      properties: {instance_uuid: {type: string}, host: {type: string}, port: {type: [integer, "null"]}, internal_access_path: {type: "null"}}
      required: [instance_uuid, host, port, internal_access_path]
      additionalProperties: false
    CreateBackupRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        metadata:
          type: object
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
        backup_type: {type: string, minLength: 1, maxLength: 255}
        rotation: {type: integer, minimum: 0, maximum: 2147483647}
      required: [name, backup_type, rotation]
      additionalProperties: false
    CreateFlavorRequest.request:
      type: object
      properties:
        id: {type: [string, "null"], minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9_.\\- ]*$"}
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 65535, x-since: "2.55"}
        vcpus: {type: integer, minimum: 1, maximum: 2147483647}
        ram: {type: integer, minimum: 1, maximum: 2147483647}
        disk: {type: integer, minimum: 0, maximum: 2147483647}
        "OS-FLV-EXT-DATA:ephemeral": {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        swap: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        rxtx_factor: {type: number, default: 1.0}
        "os-flavor-access:is_public": {type: boolean, default: true}
      required: [name, vcpus, ram, disk]
      additionalProperties: false
    CreateImageRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        metadata:
          type: object
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
      required: [name]
      additionalProperties: false
    CreateKeyPairRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9_\\- .@]*$"}
        public_key: {type: [string, "null"], maxLength: 16384, x-required: "2.92"}
        type: {type: string, enum: [ssh, x509], default: ssh, x-since: "2.2"}
        user_id: {type: [string, "null"], x-since: "2.10"}
      required: [name]
      additionalProperties: false
    CreateScheduleRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 64}
        kind: {type: string, enum: [snapshot, backup]}
        resource: {type: string, enum: [server, volume, database, everything]}
        names: {type: array, items: {type: string}, maxItems: 100}
        tag: {type: [string, "null"], maxLength: 255}
        all: {type: boolean, default: false}
        all_projects: {type: boolean, default: false}
        project_id: {type: [string, "null"]}
        paused: {type: boolean, default: false}
        target: {type: [string, "null"]}
        times: {type: array, items: {type: string}}
        days: {type: array, items: {type: string}}
        time_zone: {type: string, default: UTC}
        keep: {$ref: "#/components/schemas/RetentionCounts.request"}
      required: [name, kind, resource, times, keep]
      additionalProperties: false
    CreateScheduleRequest.update:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 64}
        names: {type: array, items: {type: string}, maxItems: 100}
        tag: {type: [string, "null"], maxLength: 255}
        all: {type: boolean}
        paused: {type: boolean}
        target: {type: [string, "null"]}
        times: {type: array, items: {type: string}}
        days: {type: array, items: {type: string}}
        time_zone: {type: string}
        keep: {$ref: "#/components/schemas/RetentionCounts.request"}
      additionalProperties: false
    CreateServerBody.request:
      type: object
      properties:
        server: {$ref: "#/components/schemas/CreateServerRequest.request"}
        "os:scheduler_hints": {anyOf: [{$ref: "#/components/schemas/SchedulerHints.request"}, {type: "null"}]}
        "OS-SCH-HNT:scheduler_hints": {anyOf: [{$ref: "#/components/schemas/SchedulerHints.request"}, {type: "null"}]}
      required: [server]
      additionalProperties: {}
    CreateServerGroupRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        policies:
          type: array
          items: {type: string, enum: [affinity, anti-affinity, soft-affinity, soft-anti-affinity]}
          minItems: 1
          maxItems: 1
          x-required: true
          x-until: "2.63"
        policy: {type: string, enum: [affinity, anti-affinity, soft-affinity, soft-anti-affinity], x-required: true, x-since: "2.64"}
        rules: {anyOf: [{$ref: "#/components/schemas/ServerGroupRules.request"}, {type: "null"}], x-since: "2.64"}
      required: [name]
      additionalProperties: false
    CreateServerPointRequest.request:
      type: object
      properties: {name: {type: [string, "null"], minLength: 1, maxLength: 255}, description: {type: [string, "null"]}, target: {type: [string, "null"]}}
      additionalProperties: false
    CreateServerRequest.Network.request:
      type: object
      properties:
        uuid: {type: [string, "null"]}
        port: {type: [string, "null"]}
        fixed_ip: {type: [string, "null"]}
        tag: {type: [string, "null"], minLength: 1, maxLength: 60, x-since: "2.32"}
      additionalProperties: false
    CreateServerRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        flavorRef: {type: string}
        imageRef: {type: [string, "null"]}
        block_device_mapping: {type: [array, "null"], maxItems: 25, items: {$ref: "#/components/schemas/BlockDeviceMapping.request"}}
        block_device_mapping_v2: {type: [array, "null"], maxItems: 25, items: {$ref: "#/components/schemas/BlockDeviceMapping.request"}}
        networks:
          anyOf:
          - {anyOf: [{type: array, items: {$ref: "#/components/schemas/CreateServerRequest.Network.request"}}, {type: string, enum: [auto, none]}]}
          - {type: "null"}
          maxItems: 16
          x-required: "2.37"
        security_groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupName.request"}, maxItems: 50}
        availability_zone: {type: [string, "null"]}
        host: {type: [string, "null"], x-since: "2.74"}
        hypervisor_hostname: {type: [string, "null"], x-since: "2.74"}
        min_count: {type: [integer, "null"], minimum: 1, maximum: 2147483647}
        max_count: {type: [integer, "null"], minimum: 1, maximum: 2147483647}
        return_reservation_id: {type: [boolean, "null"]}
        config_drive: {type: [boolean, "null"]}
        key_name: {type: [string, "null"]}
        user_data: {type: [string, "null"], maxLength: 65535}
        tags: {type: [array, "null"], maxItems: 50, items: {type: string, minLength: 1, maxLength: 60}, x-since: "2.52"}
        "ringfort:hardware": {anyOf: [{$ref: "#/components/schemas/ServerHardwareRequest.request"}, {type: "null"}]}
        hostname: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-.]*$", x-since: "2.90"}
        description: {type: [string, "null"], maxLength: 255, x-since: "2.19"}
        accessIPv4: {type: [string, "null"]}
        accessIPv6: {type: [string, "null"]}
        "OS-DCF:diskConfig": {type: [string, "null"], enum: [MANUAL, AUTO, null]}
        adminPass: {type: [string, "null"], maxLength: 255}
        metadata:
          type: [object, "null"]
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
        personality: {type: [array, "null"], items: {}, const: [], x-until: "2.56"}
        trusted_image_certificates: {type: [array, "null"], items: {type: string}, const: [], x-since: "2.63"}
      required: [name, flavorRef]
      additionalProperties: false
    CreateServerRequest.update:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        flavorRef: {type: string}
        imageRef: {type: [string, "null"]}
        block_device_mapping: {type: [array, "null"], maxItems: 25, items: {$ref: "#/components/schemas/BlockDeviceMapping.request"}}
        block_device_mapping_v2: {type: [array, "null"], maxItems: 25, items: {$ref: "#/components/schemas/BlockDeviceMapping.request"}}
        networks:
          anyOf:
          - {anyOf: [{type: array, items: {$ref: "#/components/schemas/CreateServerRequest.Network.request"}}, {type: string, enum: [auto, none]}]}
          - {type: "null"}
          maxItems: 16
        security_groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupName.request"}, maxItems: 50}
        availability_zone: {type: [string, "null"]}
        host: {type: [string, "null"], x-since: "2.74"}
        hypervisor_hostname: {type: [string, "null"], x-since: "2.74"}
        min_count: {type: [integer, "null"], minimum: 1, maximum: 2147483647}
        max_count: {type: [integer, "null"], minimum: 1, maximum: 2147483647}
        return_reservation_id: {type: [boolean, "null"]}
        config_drive: {type: [boolean, "null"]}
        key_name: {type: [string, "null"]}
        user_data: {type: [string, "null"], maxLength: 65535}
        tags: {type: [array, "null"], maxItems: 50, items: {type: string, minLength: 1, maxLength: 60}, x-since: "2.52"}
        "ringfort:hardware": {anyOf: [{$ref: "#/components/schemas/ServerHardwareRequest.request"}, {type: "null"}]}
        hostname: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-.]*$", x-since: "2.90"}
        description: {type: [string, "null"], maxLength: 255, x-since: "2.19"}
        accessIPv4: {type: [string, "null"]}
        accessIPv6: {type: [string, "null"]}
        "OS-DCF:diskConfig": {type: [string, "null"], enum: [MANUAL, AUTO, null]}
        adminPass: {type: [string, "null"], maxLength: 255}
        metadata:
          type: [object, "null"]
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
        personality: {type: [array, "null"], items: {}, const: [], x-until: "2.56"}
        trusted_image_certificates: {type: [array, "null"], items: {type: string}, const: [], x-since: "2.63"}
      additionalProperties: false
    CreatedKeyPairView:
      type: object
      properties:
        name: {type: string}
        public_key: {type: string}
        fingerprint: {type: string}
        type: {type: string, enum: [ssh, x509], x-required: true, x-since: "2.2"}
        user_id: {type: string}
        private_key: {type: [string, "null"]}
      required: [name, public_key, fingerprint, user_id]
      additionalProperties: false
    CreatedServerView:
      type: object
      properties:
        id: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        adminPass: {type: string}
        "OS-DCF:diskConfig": {type: string, enum: [MANUAL, AUTO]}
        security_groups: {type: array, items: {$ref: "#/components/schemas/GroupName"}}
        restore: {anyOf: [{$ref: "#/components/schemas/ServerRestoreView"}, {type: "null"}]}
      required: [id, links, adminPass, "OS-DCF:diskConfig", security_groups]
      additionalProperties: false
    DiagnosticsView:
      type: object
      properties:
        state: {type: string}
        driver: {type: string}
        hypervisor_os: {type: string}
        config_drive: {type: boolean}
        hypervisor: {type: string}
        uptime: {type: [integer, "null"]}
        num_cpus: {type: [integer, "null"]}
        num_disks: {type: [integer, "null"]}
        num_nics: {type: [integer, "null"]}
        memory_details: {$ref: "#/components/schemas/GuestDiagnostics.Memory"}
        cpu_details: {type: array, items: {$ref: "#/components/schemas/GuestDiagnostics.CPU"}}
        disk_details: {type: array, items: {$ref: "#/components/schemas/GuestDiagnostics.Disk"}}
        nic_details: {type: array, items: {$ref: "#/components/schemas/GuestDiagnostics.Interface"}}
      required: [state, driver, hypervisor_os, config_drive, hypervisor, uptime, num_cpus, num_disks, num_nics, memory_details, cpu_details, disk_details, nic_details]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    EvacuateRequest.request:
      type: object
      properties:
        host: {type: [string, "null"]}
        adminPass: {type: "null", const: null}
        onSharedStorage: {type: [boolean, "null"], x-until: "2.13"}
        force: {type: [boolean, "null"], x-since: "2.29", x-until: "2.67"}
      additionalProperties: false
    ExtensionView:
      type: object
      properties:
        alias: {type: string}
        name: {type: string}
        description: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        namespace: {type: string}
        updated: {type: string}
      required: [alias, name, description, links, namespace, updated]
      additionalProperties: false
    ExternalEvents.Request.request:
      type: object
      properties: {events: {type: array, items: {$ref: "#/components/schemas/ExternalServerEvent.request"}, minItems: 1, maxItems: 1000}}
      required: [events]
    ExternalServerEvent:
      type: object
      properties:
        name:
          type: string
          enum: [network-changed, network-vif-plugged, network-vif-unplugged, network-vif-deleted, volume-extended, accelerator-request-bound]
        server_uuid: {type: string}
        code: {type: integer}
        status: {type: string, enum: [completed, failed, in-progress]}
        tag: {type: [string, "null"]}
      required: [name, server_uuid, code, status]
      additionalProperties: false
    ExternalServerEvent.request:
      type: object
      properties:
        name:
          type: string
          enum: [network-changed, network-vif-plugged, network-vif-unplugged, network-vif-deleted, volume-extended, accelerator-request-bound]
        server_uuid: {type: string}
        status: {type: string, enum: [completed, failed, in-progress], default: completed}
        tag: {type: [string, "null"]}
      required: [name, server_uuid]
      additionalProperties: false
    ExtraSpecs: {type: object, properties: {}, additionalProperties: {type: string}}
    ExtraSpecs.request: {type: object, properties: {}, additionalProperties: {type: string}}
    FlavorAccessRequest.request:
      type: object
      properties: {tenant: {type: string, minLength: 1, maxLength: 255}}
      required: [tenant]
      additionalProperties: false
    FlavorAccessView:
      type: object
      properties: {flavor_id: {type: string}, tenant_id: {type: string}}
      required: [flavor_id, tenant_id]
      additionalProperties: false
    FlavorSummaryView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"], x-required: true, x-since: "2.55"}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [id, name, links]
      additionalProperties: false
    FlavorView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"], x-required: true, x-since: "2.55"}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        vcpus: {type: integer}
        ram: {type: integer}
        disk: {type: integer}
        swap: {anyOf: [{type: integer, x-required: true, x-since: "2.75"}, {anyOf: [{type: integer}, {type: string}], x-required: true, x-until: "2.74"}]}
        "OS-FLV-EXT-DATA:ephemeral": {type: integer}
        "OS-FLV-DISABLED:disabled": {type: boolean}
        "os-flavor-access:is_public": {type: boolean}
        rxtx_factor: {type: number}
        extra_specs: {type: object, additionalProperties: {type: string}, x-required: true, x-since: "2.61"}
      required: [id, name, links, vcpus, ram, disk, "OS-FLV-EXT-DATA:ephemeral", "OS-FLV-DISABLED:disabled", "os-flavor-access:is_public", rxtx_factor]
      additionalProperties: false
    FloatingIPActionRequest.request:
      type: object
      properties: {address: {type: string}, fixed_address: {type: [string, "null"]}}
      required: [address]
      additionalProperties: false
    GroupName: {type: object, properties: {name: {type: string}}, required: [name], additionalProperties: false}
    GroupName.request: {type: object, properties: {name: {type: string}}, required: [name], additionalProperties: false}
    GuestChannelRequest.request:
      type: object
      properties: {request: {not: {type: "null"}}, seconds: {type: integer, minimum: 1, maximum: 60}}
      required: [request, seconds]
    GuestDiagnostics.CPU:
      type: object
      properties: {id: {type: [integer, "null"]}, utilisation: {type: [integer, "null"]}, time: {type: integer}}
      required: [id, utilisation, time]
      additionalProperties: false
    GuestDiagnostics.Disk:
      type: object
      properties:
        read_bytes: {type: [integer, "null"]}
        read_requests: {type: [integer, "null"]}
        errors_count: {type: [integer, "null"]}
        write_bytes: {type: [integer, "null"]}
        write_requests: {type: [integer, "null"]}
      required: [read_bytes, read_requests, errors_count, write_bytes, write_requests]
      additionalProperties: false
    GuestDiagnostics.Interface:
      type: object
      properties:
        mac_address: {type: string}
        rx_octets: {type: [integer, "null"]}
        rx_packets: {type: [integer, "null"]}
        rx_errors: {type: [integer, "null"]}
        rx_drop: {type: [integer, "null"]}
        tx_octets: {type: [integer, "null"]}
        tx_packets: {type: [integer, "null"]}
        tx_errors: {type: [integer, "null"]}
        tx_drop: {type: [integer, "null"]}
        rx_rate: {type: [integer, "null"]}
        tx_rate: {type: [integer, "null"]}
      required: [mac_address, rx_octets, rx_packets, rx_errors, rx_drop, tx_octets, tx_packets, tx_errors, tx_drop, rx_rate, tx_rate]
      additionalProperties: false
    GuestDiagnostics.Memory:
      type: object
      properties: {maximum: {type: integer}, used: {type: integer}}
      required: [maximum, used]
      additionalProperties: false
    HostActionRequest.request:
      type: object
      properties:
        host: {type: string}
        binary: {type: string}
        disabled_reason: {type: [string, "null"]}
        forced_down: {type: [boolean, "null"], x-since: "2.11"}
      required: [host, binary]
      additionalProperties: false
    HostActionView:
      type: object
      properties:
        host: {type: string}
        binary: {type: string}
        status: {type: [string, "null"], enum: [enabled, disabled, null]}
        disabled_reason: {type: [string, "null"]}
        forced_down: {type: [boolean, "null"]}
      required: [host, binary]
      additionalProperties: false
    HostServiceChanges.request:
      type: object
      properties:
        status: {type: [string, "null"], enum: [enabled, disabled, null]}
        disabled_reason: {type: [string, "null"], maxLength: 255}
        forced_down: {type: [boolean, "null"]}
      additionalProperties: false
    HostServiceView:
      type: object
      properties:
        id: {anyOf: [{type: integer, x-required: true, x-until: "2.52"}, {type: string, x-required: true, x-since: "2.53"}]}
        status: {type: string, enum: [enabled, disabled]}
        state: {type: string, enum: [up, down]}
        binary: {type: string}
        host: {type: string}
        zone: {type: string}
        updated_at: {type: string, format: iso-8601}
        disabled_reason: {type: [string, "null"]}
        forced_down: {type: boolean, x-required: true, x-since: "2.11"}
      required: [status, state, binary, host, zone, updated_at, disabled_reason]
      additionalProperties: false
    HostUsageView:
      type: object
      properties: {resource: {$ref: "#/components/schemas/HostUsageView.Amounts"}}
      required: [resource]
      additionalProperties: false
    HostUsageView.Amounts:
      type: object
      properties: {host: {type: string}, project: {type: string}, cpu: {type: integer}, memory_mb: {type: integer}, disk_gb: {type: integer}}
      required: [host, project, cpu, memory_mb, disk_gb]
      additionalProperties: false
    HypervisorDetailView:
      type: object
      properties:
        id: {anyOf: [{type: integer, x-required: true, x-until: "2.52"}, {type: string, x-required: true, x-since: "2.53"}]}
        status: {type: string, enum: [enabled, disabled]}
        state: {type: string, enum: [up, down]}
        hypervisor_hostname: {type: string}
        servers: {type: [array, "null"], items: {$ref: "#/components/schemas/HypervisorView.Guest"}}
        hypervisor_type: {type: string}
        hypervisor_version: {type: integer}
        host_ip: {type: string}
        cpu_info:
          anyOf:
          - {type: string, x-required: true, x-until: "2.27"}
          - {$ref: "#/components/schemas/HypervisorDetailView.CPU", x-required: true, x-since: "2.28", x-until: "2.87"}
        service: {$ref: "#/components/schemas/HypervisorDetailView.Service"}
        vcpus: {type: integer, x-required: true, x-until: "2.87"}
        vcpus_used: {type: integer, x-required: true, x-until: "2.87"}
        memory_mb: {type: integer, x-required: true, x-until: "2.87"}
        memory_mb_used: {type: integer, x-required: true, x-until: "2.87"}
        free_ram_mb: {type: integer, x-required: true, x-until: "2.87"}
        running_vms: {type: integer, x-required: true, x-until: "2.87"}
        current_workload: {type: integer, x-required: true, x-until: "2.87"}
        local_gb: {type: integer, x-required: true, x-until: "2.87"}
        local_gb_used: {type: integer, x-required: true, x-until: "2.87"}
        free_disk_gb: {type: integer, x-required: true, x-until: "2.87"}
        disk_available_least: {type: integer, x-required: true, x-until: "2.87"}
        uptime: {type: [string, "null"], x-required: true, x-since: "2.88"}
      required: [status, state, hypervisor_hostname, hypervisor_type, hypervisor_version, host_ip, service]
      additionalProperties: false
    HypervisorDetailView.CPU: {type: object, properties: {arch: {type: string}, model: {type: string}}, required: [arch, model], additionalProperties: false}
    HypervisorDetailView.Service:
      type: object
      properties:
        id: {anyOf: [{type: integer, x-required: true, x-until: "2.52"}, {type: string, x-required: true, x-since: "2.53"}]}
        host: {type: string}
        disabled_reason: {type: [string, "null"]}
      required: [host, disabled_reason]
      additionalProperties: false
    HypervisorStatisticsView:
      type: object
      properties:
        vcpus: {type: integer}
        vcpus_used: {type: integer}
        memory_mb: {type: integer}
        memory_mb_used: {type: integer}
        free_ram_mb: {type: integer}
        running_vms: {type: integer}
        current_workload: {type: integer}
        local_gb: {type: integer}
        local_gb_used: {type: integer}
        free_disk_gb: {type: integer}
        disk_available_least: {type: integer}
        count: {type: integer}
      required: [vcpus, vcpus_used, memory_mb, memory_mb_used, free_ram_mb, running_vms, current_workload, local_gb, local_gb_used, free_disk_gb, disk_available_least, count]
      additionalProperties: false
    HypervisorUptimeView:
      type: object
      properties:
        id: {anyOf: [{type: integer, x-required: true, x-until: "2.52"}, {type: string, x-required: true, x-since: "2.53"}]}
        status: {type: string, enum: [enabled, disabled]}
        state: {type: string, enum: [up, down]}
        hypervisor_hostname: {type: string}
        servers: {type: [array, "null"], items: {$ref: "#/components/schemas/HypervisorView.Guest"}}
        uptime: {type: [string, "null"]}
      required: [status, state, hypervisor_hostname, uptime]
      additionalProperties: false
    HypervisorView:
      type: object
      properties:
        id: {anyOf: [{type: integer, x-required: true, x-until: "2.52"}, {type: string, x-required: true, x-since: "2.53"}]}
        status: {type: string, enum: [enabled, disabled]}
        state: {type: string, enum: [up, down]}
        hypervisor_hostname: {type: string}
        servers: {type: [array, "null"], items: {$ref: "#/components/schemas/HypervisorView.Guest"}}
      required: [status, state, hypervisor_hostname]
      additionalProperties: false
    HypervisorView.Guest: {type: object, properties: {uuid: {type: string}, name: {type: string}}, required: [uuid, name], additionalProperties: false}
    InsertCDRequest.request:
      type: object
      properties: {volume_id: {type: string, format: uuid}, delete_on_termination: {type: boolean, default: false}}
      required: [volume_id]
      additionalProperties: false
    KeyPairDetailView:
      type: object
      properties:
        name: {type: string}
        public_key: {type: string}
        fingerprint: {type: string}
        type: {type: string, enum: [ssh, x509], x-required: true, x-since: "2.2"}
        id: {type: integer}
        user_id: {type: string}
        created_at: {type: string, format: iso-8601}
        deleted: {type: boolean}
        deleted_at: {type: [string, "null"], format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
      required: [name, public_key, fingerprint, id, user_id, created_at, deleted, deleted_at, updated_at]
      additionalProperties: false
    KeyPairView:
      type: object
      properties:
        name: {type: string}
        public_key: {type: string}
        fingerprint: {type: string}
        type: {type: string, enum: [ssh, x509], x-required: true, x-since: "2.2"}
      required: [name, public_key, fingerprint]
      additionalProperties: false
    LastBackupView:
      type: object
      properties: {last_backups: {type: object, additionalProperties: {type: string}}}
      required: [last_backups]
      additionalProperties: false
    LegacyConsoleRequest.request: {type: object, properties: {type: {type: string}}}
    LegacyDiagnosticsView:
      type: object
      properties: {cpu0_time: {type: integer}, memory: {type: integer}}
      required: [cpu0_time, memory]
      additionalProperties: false
    LegacyHostView:
      type: object
      properties: {host_name: {type: string}, service: {type: string}, zone: {type: string}}
      required: [host_name, service, zone]
      additionalProperties: false
    LimitsView:
      type: object
      properties: {rate: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}, absolute: {$ref: "#/components/schemas/AbsoluteLimitsView"}}
      required: [rate, absolute]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    ListedKeyPairView: {type: object, properties: {keypair: {$ref: "#/components/schemas/KeyPairView"}}, required: [keypair], additionalProperties: false}
    LiveMigrateRequest.request:
      type: object
      properties:
        host: {type: [string, "null"]}
        block_migration: {}
        disk_over_commit: {type: [boolean, "null"], x-until: "2.24"}
        force: {type: [boolean, "null"], x-since: "2.30", x-until: "2.67"}
      additionalProperties: false
    LockRequest.request: {type: object, properties: {locked_reason: {type: [string, "null"], maxLength: 255}}, additionalProperties: false}
    MaintenanceProgress:
      type: object
      properties:
        enabled: {type: boolean}
        applied: {type: boolean}
        host: {type: [string, "null"]}
        host_up: {type: boolean}
        servers: {type: integer}
        servers_to_return: {type: integer}
        stuck_servers: {type: array, items: {$ref: "#/components/schemas/MaintenanceProgress.StuckServer"}}
      required: [enabled, applied, host, host_up, servers, servers_to_return, stuck_servers]
      additionalProperties: false
    MaintenanceProgress.StuckServer:
      type: object
      properties: {id: {type: string}, name: {type: string}, reason: {type: string}}
      required: [id, name, reason]
      additionalProperties: false
    MigrateRequest.request: {type: object, properties: {host: {type: [string, "null"]}}, additionalProperties: false}
    MigrationProgressView:
      type: object
      properties:
        id: {type: integer}
        uuid: {type: string, x-required: true, x-since: "2.59"}
        status: {type: string, enum: [accepted, migrating, preparing, running, cancelling, finished, confirmed, reverted, completed, done, cancelled, error]}
        source_compute: {type: [string, "null"]}
        source_node: {type: [string, "null"]}
        dest_compute: {type: [string, "null"]}
        dest_node: {type: [string, "null"]}
        dest_host: {type: [string, "null"]}
        user_id: {type: string, x-required: true, x-since: "2.80"}
        project_id: {type: string, x-required: true, x-since: "2.80"}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: string, format: iso-8601}
        server_uuid: {type: string}
        disk_total_bytes: {type: integer}
        disk_processed_bytes: {type: integer}
        disk_remaining_bytes: {type: integer}
        memory_total_bytes: {type: [integer, "null"]}
        memory_processed_bytes: {type: [integer, "null"]}
        memory_remaining_bytes: {type: [integer, "null"]}
      required: [id, status, source_compute, source_node, dest_compute, dest_node, dest_host, created_at, updated_at, server_uuid, disk_total_bytes, disk_processed_bytes, disk_remaining_bytes, memory_total_bytes, memory_processed_bytes, memory_remaining_bytes]
      additionalProperties: false
    MigrationView:
      type: object
      properties:
        id: {type: integer}
        uuid: {type: string, x-required: true, x-since: "2.59"}
        status: {type: string, enum: [accepted, migrating, preparing, running, cancelling, finished, confirmed, reverted, completed, done, cancelled, error]}
        source_compute: {type: [string, "null"]}
        source_node: {type: [string, "null"]}
        dest_compute: {type: [string, "null"]}
        dest_node: {type: [string, "null"]}
        dest_host: {type: [string, "null"]}
        user_id: {type: string, x-required: true, x-since: "2.80"}
        project_id: {type: string, x-required: true, x-since: "2.80"}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: string, format: iso-8601}
        instance_uuid: {type: string}
        migration_type: {type: string, enum: [migration, resize, evacuation, live-migration], x-required: true, x-since: "2.23"}
        old_instance_type_id: {type: integer}
        new_instance_type_id: {type: integer}
      required: [id, status, source_compute, source_node, dest_compute, dest_node, dest_host, created_at, updated_at, instance_uuid, old_instance_type_id, new_instance_type_id]
      additionalProperties: false
    NodeView:
      type: object
      properties:
        id: {type: string}
        host: {type: string}
        state: {type: string, enum: [maintenance, lost, down, disabled, up]}
        servers: {type: integer}
        cpus: {type: integer}
        cpu_percent: {type: [integer, "null"]}
        used_memory_mb: {type: [integer, "null"]}
        memory_mb: {type: integer}
        allocated_memory_mb: {type: integer}
      required: [id, host, state, servers, cpus, cpu_percent, used_memory_mb, memory_mb, allocated_memory_mb]
      additionalProperties: false
    PortAttachments.Body.request: {type: object, properties: {interfaceAttachment: {$ref: "#/components/schemas/AttachPortRequest.request"}}}
    PortView.FixedIP:
      type: object
      properties: {subnet_id: {type: string}, ip_address: {type: string, format: ip-address}}
      required: [subnet_id, ip_address]
      additionalProperties: false
    ProjectUsagePage:
      type: object
      properties:
        tenant_usage: {anyOf: [{$ref: "#/components/schemas/ProjectUsageView"}, {$ref: "#/components/schemas/EmptyDocument"}]}
        tenant_usage_links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [tenant_usage]
      additionalProperties: false
    ProjectUsageView:
      type: object
      properties:
        tenant_id: {type: string}
        start: {type: string, format: iso-8601}
        stop: {type: string, format: iso-8601}
        total_hours: {type: number}
        total_vcpus_usage: {type: number}
        total_memory_mb_usage: {type: number}
        total_local_gb_usage: {type: number}
        server_usages: {type: [array, "null"], items: {$ref: "#/components/schemas/ServerUsageView"}}
      required: [tenant_id, start, stop, total_hours, total_vcpus_usage, total_memory_mb_usage, total_local_gb_usage]
      additionalProperties: false
    ProxyFloatingIPView:
      type: object
      properties:
        id: {type: string}
        ip: {type: string, format: ip-address}
        fixed_ip: {type: [string, "null"], format: ip-address}
        pool: {type: [string, "null"]}
        instance_id: {type: [string, "null"]}
      required: [id, ip, fixed_ip, pool, instance_id]
      additionalProperties: false
    ProxyImageSummary:
      type: object
      properties: {id: {type: string}, name: {type: [string, "null"]}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, name, links]
      additionalProperties: false
    ProxyImageView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string}
        progress: {type: integer}
        metadata: {type: object, additionalProperties: {type: string}}
        minRam: {type: integer}
        minDisk: {type: integer}
        created: {type: string}
        updated: {type: string}
        "OS-EXT-IMG-SIZE:size": {type: [integer, "null"]}
        server: {anyOf: [{$ref: "#/components/schemas/ProxyImageView.Origin"}, {type: "null"}]}
      required: [id, name, links, status, progress, metadata, minRam, minDisk, created, updated, "OS-EXT-IMG-SIZE:size"]
      additionalProperties: false
    ProxyImageView.Origin:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    ProxyNetworkView:
      type: object
      properties: {id: {type: string}, label: {type: string}, cidr: {type: "null"}}
      required: [id, label, cidr]
      additionalProperties: false
    ProxyPoolRequest.request: {type: object, properties: {pool: {type: [string, "null"]}}}
    ProxyPoolView: {type: object, properties: {name: {type: string}}, required: [name], additionalProperties: false}
    ProxyRuleRequest.request:
      type: object
      properties:
        parent_group_id: {type: string}
        ip_protocol: {type: [string, "null"]}
        group_id: {type: [string, "null"]}
        cidr: {type: string, default: "0.0.0.0/0"}
        from_port: {type: [integer, "null"]}
        to_port: {type: [integer, "null"]}
      required: [parent_group_id]
      additionalProperties: false
    ProxyRuleView:
      type: object
      properties:
        id: {type: string}
        parent_group_id: {type: string}
        ip_protocol: {type: [string, "null"]}
        from_port: {type: integer}
        to_port: {type: integer}
        group: {$ref: "#/components/schemas/ProxyRuleView.Group"}
        ip_range: {$ref: "#/components/schemas/ProxyRuleView.Range"}
      required: [id, parent_group_id, ip_protocol, from_port, to_port, group, ip_range]
      additionalProperties: false
    ProxyRuleView.Group: {type: object, properties: {name: {type: [string, "null"]}, tenant_id: {type: [string, "null"]}}, additionalProperties: false}
    ProxyRuleView.Range: {type: object, properties: {cidr: {type: [string, "null"]}}, additionalProperties: false}
    ProxySecurityGroupRequest.request: {type: object, properties: {name: {type: string}, description: {type: string}}}
    ProxySecurityGroupView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: string}
        tenant_id: {type: string}
        rules: {type: array, items: {$ref: "#/components/schemas/ProxyRuleView"}}
      required: [id, name, description, tenant_id, rules]
      additionalProperties: false
    ProxySnapshotRequest.request:
      type: object
      properties:
        id: {type: [string, "null"]}
        volume_id: {type: [string, "null"]}
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
        force: {type: [boolean, "null"]}
        display_description: {type: [string, "null"]}
      required: [volume_id]
      additionalProperties: false
    ProxySnapshotView:
      type: object
      properties:
        id: {type: string}
        status: {type: string, enum: [creating, available, deleting, restoring, error, backing-up, error_deleting]}
        size: {type: integer}
        createdAt: {type: string, format: iso-8601}
        displayName: {type: [string, "null"]}
        displayDescription: {type: [string, "null"]}
        volumeId: {type: string}
      required: [id, status, size, createdAt, displayName, displayDescription, volumeId]
      additionalProperties: false
    ProxyVolumeRequest.request:
      type: object
      properties:
        id: {type: [string, "null"]}
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        display_description: {type: [string, "null"], maxLength: 255, x-alias-of: description}
        size: {type: [integer, "null"], minimum: 1, maximum: 16384}
        volume_type: {type: [string, "null"]}
        availability_zone: {type: [string, "null"]}
        metadata:
          type: [object, "null"]
          maxProperties: 256
          propertyNames: {minLength: 1, maxLength: 255}
          additionalProperties: {type: string, maxLength: 255}
        imageRef: {type: [string, "null"]}
        snapshot_id: {type: [string, "null"]}
        source_volid: {type: [string, "null"]}
        backup_id: {type: [string, "null"]}
        restore_point: {anyOf: [{$ref: "#/components/schemas/RestorePointDisk.request"}, {type: "null"}]}
        image_id: {type: [string, "null"]}
        group_id: {type: [string, "null"]}
        consistencygroup_id: {type: [string, "null"]}
        multiattach: {type: [boolean, "null"]}
      additionalProperties: false
    ProxyVolumeView:
      type: object
      properties:
        id: {type: string}
        status:
          type: string
          enum: [creating, available, reserved, attaching, detaching, maintenance, deleting, extending, retyping, uploading, downloading, reverting, error, in-use, backing-up, restoring-backup, awaiting-transfer, error_deleting, error_extending, error_restoring]
        size: {type: integer}
        createdAt: {type: string, format: iso-8601}
        displayName: {type: [string, "null"]}
        displayDescription: {type: [string, "null"]}
        availabilityZone: {type: string}
        volumeType: {type: [string, "null"]}
        snapshotId: {type: [string, "null"]}
        metadata: {type: object, additionalProperties: {type: string}}
        attachments: {type: array, items: {$ref: "#/components/schemas/ProxyVolumeView.Attachment"}}
      required: [id, status, size, createdAt, displayName, displayDescription, availabilityZone, volumeType, snapshotId, metadata, attachments]
      additionalProperties: false
    ProxyVolumeView.Attachment:
      type: object
      properties: {id: {type: string}, volumeId: {type: string}, serverId: {type: string}, device: {type: [string, "null"]}}
      required: [id, volumeId, serverId, device]
      additionalProperties: false
    QuotaDetailView:
      type: object
      properties: {limit: {type: integer}, in_use: {type: integer}, reserved: {type: integer}}
      required: [limit, in_use, reserved]
      additionalProperties: false
    RebootRequest.request: {type: object, properties: {type: {type: string, enum: [SOFT, HARD]}}, required: [type], additionalProperties: false}
    RebuildServerRequest.request:
      type: object
      properties:
        imageRef: {type: string}
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        preserve_ephemeral: {type: [boolean, "null"]}
        key_name: {type: [string, "null"], x-since: "2.54"}
        user_data: {type: [string, "null"], maxLength: 65535, x-since: "2.57"}
        hostname: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-.]*$", x-since: "2.90"}
        description: {type: [string, "null"], maxLength: 255, x-since: "2.19"}
        accessIPv4: {type: [string, "null"]}
        accessIPv6: {type: [string, "null"]}
        "OS-DCF:diskConfig": {type: [string, "null"], enum: [MANUAL, AUTO, null]}
        adminPass: {type: [string, "null"], maxLength: 255}
        metadata:
          type: [object, "null"]
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
        personality: {type: [array, "null"], items: {}, const: [], x-until: "2.56"}
        trusted_image_certificates: {type: [array, "null"], items: {type: string}, const: [], x-since: "2.63"}
      required: [imageRef]
      additionalProperties: false
    RebuiltServerView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string}
        tenant_id: {type: string}
        user_id: {type: string}
        metadata: {type: object, additionalProperties: {type: string}}
        hostId: {type: string}
        image: {anyOf: [{$ref: "#/components/schemas/ServerView.Image"}, {type: string}]}
        flavor:
          anyOf:
          - {$ref: "#/components/schemas/ServerView.FlavorLink", x-required: true, x-until: "2.46"}
          - {$ref: "#/components/schemas/ServerView.Flavor", x-required: true, x-since: "2.47"}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}
        accessIPv4: {type: string}
        accessIPv6: {type: string}
        "OS-DCF:diskConfig": {type: string, enum: [MANUAL, AUTO]}
        progress: {type: [integer, "null"]}
        fault: {anyOf: [{$ref: "#/components/schemas/ServerView.Failure"}, {type: "null"}]}
        locked: {type: boolean, x-required: true, x-since: "2.9"}
        description: {type: [string, "null"], x-required: true, x-since: "2.19"}
        tags: {type: array, items: {type: string}, x-required: true, x-since: "2.26"}
        trusted_image_certificates: {type: "null", x-required: true, x-since: "2.63"}
        locked_reason: {type: [string, "null"], x-required: true, x-since: "2.73"}
        server_groups: {type: [array, "null"], items: {type: string}, x-since: "2.71"}
        user_data: {type: [string, "null"], x-required: true, x-since: "2.57"}
        adminPass: {type: string}
        key_name: {anyOf: [{type: [string, "null"], x-required: true, x-since: "2.54", x-until: "2.74"}, {type: [string, "null"]}]}
        config_drive: {type: string}
        "OS-EXT-AZ:availability_zone": {type: string}
        "OS-EXT-STS:vm_state": {type: string, enum: [building, active, stopped, paused, suspended, rescued, resized, error, deleted, shelved_offloaded]}
        "OS-EXT-STS:task_state":
          type: [string, "null"]
          enum: [scheduling, networking, spawning, deleting, rebooting, pausing, unpausing, suspending, resuming, rescuing, unrescuing, rebuilding, migrating, shelving, unshelving, block_device_mapping, powering-off, powering-on, rebooting_hard, image_snapshot, image_backup, resize_prep, resize_confirming, resize_reverting, null]
        "OS-EXT-STS:power_state": {type: integer, enum: [0, 1, 3, 4, 6, 7]}
        "OS-SRV-USG:launched_at": {type: [string, "null"], format: iso-8601}
        "OS-SRV-USG:terminated_at": {type: [string, "null"], format: iso-8601}
        security_groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupName"}}
        "os-extended-volumes:volumes_attached": {type: array, items: {$ref: "#/components/schemas/ServerView.Volume"}}
        pinned_availability_zone: {type: [string, "null"], x-required: true, x-since: "2.96"}
        "OS-EXT-SRV-ATTR:hostname": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:host": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:hypervisor_hostname": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:instance_name": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:reservation_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:launch_index": {type: [integer, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:kernel_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:ramdisk_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:root_device_name": {type: [string, "null"], x-since: "2.3"}
        host_status: {type: [string, "null"], x-since: "2.16"}
      required: [id, name, links, status, tenant_id, user_id, metadata, hostId, image, created, updated, addresses, accessIPv4, accessIPv6, "OS-DCF:diskConfig", adminPass, key_name, config_drive, "OS-EXT-AZ:availability_zone", "OS-EXT-STS:vm_state", "OS-EXT-STS:task_state", "OS-EXT-STS:power_state", "OS-SRV-USG:launched_at", "OS-SRV-USG:terminated_at", "os-extended-volumes:volumes_attached"]
      additionalProperties: false
    RemoteConsoleRequest.request:
      type: object
      properties: {protocol: {type: string}, type: {type: string}}
      required: [protocol, type]
      additionalProperties: false
    RemoteConsoleView:
      type: object
      properties: {type: {type: string}, url: {type: string}, protocol: {type: string, x-required: true, x-since: "2.6"}}
      required: [type, url]
      additionalProperties: false
    RemoveFixedIPRequest.request: {type: object, properties: {address: {type: string}}, required: [address], additionalProperties: false}
    RescueRequest.request:
      type: object
      properties: {adminPass: {type: [string, "null"], maxLength: 255}, rescue_image_ref: {type: [string, "null"]}}
      additionalProperties: false
    ResetStateRequest.request: {type: object, properties: {state: {type: string, enum: [active, error]}}, required: [state], additionalProperties: false}
    ResizeServerRequest.request:
      type: object
      properties: {flavorRef: {type: string}, "OS-DCF:diskConfig": {type: [string, "null"], enum: [MANUAL, AUTO, null]}}
      required: [flavorRef]
      additionalProperties: false
    RestoreDiskRequest.request:
      type: object
      properties:
        device: {type: string}
        name: {type: [string, "null"]}
        volume_type: {type: [string, "null"]}
        skip_damaged: {type: [boolean, "null"]}
        project_id: {type: [string, "null"]}
      required: [device]
      additionalProperties: false
    RestorePointDisk.request:
      type: object
      properties: {point_id: {type: string}, volume_id: {type: string}}
      required: [point_id, volume_id]
      additionalProperties: false
    RestoreServerBody.request:
      type: object
      properties:
        server: {$ref: "#/components/schemas/CreateServerRequest.update"}
        "os:scheduler_hints": {anyOf: [{$ref: "#/components/schemas/SchedulerHints.request"}, {type: "null"}]}
        "OS-SCH-HNT:scheduler_hints": {anyOf: [{$ref: "#/components/schemas/SchedulerHints.request"}, {type: "null"}]}
        project_id: {type: [string, "null"]}
        copy_volumes: {type: [array, "null"], items: {type: string}, maxItems: 64}
      required: [server]
      additionalProperties: {}
    RestoredDiskView: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    RetentionCounts:
      type: object
      properties: {last: {type: [integer, "null"]}, daily: {type: [integer, "null"]}, weekly: {type: [integer, "null"]}, monthly: {type: [integer, "null"]}}
      additionalProperties: false
    RetentionCounts.request:
      type: object
      properties:
        last: {type: [integer, "null"], minimum: 0, maximum: 1000}
        daily: {type: [integer, "null"], minimum: 0, maximum: 1000}
        weekly: {type: [integer, "null"], minimum: 0, maximum: 1000}
        monthly: {type: [integer, "null"], minimum: 0, maximum: 1000}
      additionalProperties: false
    RewindWindow:
      type: object
      properties: {seconds: {type: integer}, earliest: {type: [string, "null"], format: iso-8601}, bytes: {type: integer}}
      required: [seconds, earliest, bytes]
      additionalProperties: false
    RewindWindowRequest.request: {type: object, properties: {seconds: {type: integer}}, required: [seconds], additionalProperties: false}
    RollbackRequest.request:
      type: object
      properties:
        snapshot_id: {type: [string, "null"]}
        backup_id: {type: [string, "null"]}
        time: {type: [string, "null"]}
        devices: {type: [array, "null"], items: {type: string}, minItems: 1, maxItems: 25}
      additionalProperties: false
    RootDiskRequest.request: {type: object, properties: {size: {type: integer}}, required: [size], additionalProperties: false}
    ScheduleRunView:
      type: object
      properties:
        id: {type: string}
        schedule_id: {type: string}
        subject_id: {type: string}
        subject_name: {type: string}
        status: {type: string, enum: [waiting, running, succeeded, failed, expired]}
        product_id: {type: [string, "null"]}
        fail_reason: {type: [string, "null"]}
        created_at: {type: string, format: iso-8601}
      required: [id, schedule_id, subject_id, subject_name, status, product_id, fail_reason, created_at]
      additionalProperties: false
    ScheduleView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        project_id: {type: string}
        kind: {type: string, enum: [snapshot, backup]}
        resource: {type: string, enum: [server, volume, database, everything]}
        names: {type: array, items: {type: string}}
        tag: {type: [string, "null"]}
        target: {type: [string, "null"]}
        all: {type: boolean}
        all_projects: {type: boolean}
        paused: {type: boolean}
        keep: {$ref: "#/components/schemas/RetentionCounts"}
        times: {type: array, items: {type: string}}
        days: {type: array, items: {type: string}}
        time_zone: {type: string}
        next_run: {type: [string, "null"], format: iso-8601}
        status: {type: string, enum: [active, running, failed, paused]}
        failures: {type: array, items: {$ref: "#/components/schemas/ScheduleRunView"}}
      required: [id, name, project_id, kind, resource, names, tag, target, all, all_projects, paused, keep, times, days, time_zone, next_run, status, failures]
      additionalProperties: false
    SchedulerHints.request:
      type: object
      properties:
        group:
          anyOf: [{anyOf: [{type: string}, {type: array, items: {type: string}}]}, {type: "null"}]
          not: {type: "null"}
          maxItems: 1
          items: {format: uuid}
        same_host:
          anyOf: [{anyOf: [{type: string}, {type: array, items: {type: string}}]}, {type: "null"}]
          not: {type: "null"}
          maxItems: 100
          items: {format: uuid}
        different_host:
          anyOf: [{anyOf: [{type: string}, {type: array, items: {type: string}}]}, {type: "null"}]
          not: {type: "null"}
          maxItems: 100
          items: {format: uuid}
      additionalProperties: false
    SecurityGroupChoice.request: {type: object, properties: {name: {type: string, minLength: 1, maxLength: 255}}, required: [name], additionalProperties: false}
    ServerActionView:
      type: object
      properties:
        action: {type: string}
        instance_uuid: {type: string}
        request_id: {type: string}
        user_id: {type: string}
        project_id: {type: string}
        message: {type: [string, "null"]}
        start_time: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601, x-required: true, x-since: "2.58"}
        events: {type: [array, "null"], items: {$ref: "#/components/schemas/ServerActionView.Event"}}
      required: [action, instance_uuid, request_id, user_id, project_id, message, start_time]
      additionalProperties: false
    ServerActionView.Event:
      type: object
      properties:
        event: {type: string}
        start_time: {type: string, format: iso-8601}
        result: {type: [string, "null"]}
        finish_time: {type: [string, "null"], format: iso-8601}
        hostId: {type: string, x-required: true, x-since: "2.62"}
        details: {type: [string, "null"], x-required: true, x-since: "2.84"}
        traceback: {type: [string, "null"]}
        host: {type: [string, "null"], x-since: "2.62"}
      required: [event, start_time, result, finish_time]
      additionalProperties: false
    ServerAddress:
      type: object
      properties:
        addr: {type: string}
        version: {type: integer}
        "OS-EXT-IPS:type": {type: string, enum: [fixed, floating]}
        "OS-EXT-IPS-MAC:mac_addr": {type: string}
      required: [addr, version]
      additionalProperties: false
    ServerCDView:
      type: object
      properties:
        id: {type: string}
        device: {type: string}
        image_id: {type: [string, "null"]}
        volume_id: {type: [string, "null"]}
        status: {type: string, enum: [attached, ejecting]}
      required: [id, device, image_id, volume_id, status]
      additionalProperties: false
    ServerCreation.ReservationView: {type: object, properties: {reservation_id: {type: string}}, required: [reservation_id], additionalProperties: false}
    ServerEncryptionView:
      type: object
      properties:
        status: {type: string, enum: [encrypted, partial, unencrypted]}
        disks: {type: array, items: {$ref: "#/components/schemas/ServerEncryptionView.Disk"}}
      required: [status, disks]
      additionalProperties: false
    ServerEncryptionView.Disk:
      type: object
      properties: {volume_id: {type: string}, role: {type: string}, device: {type: string}, encrypted: {type: boolean}, key_id: {type: [string, "null"]}}
      required: [volume_id, role, device, encrypted, key_id]
      additionalProperties: false
    ServerGroupRules: {type: object, properties: {max_server_per_host: {type: [integer, "null"]}}, additionalProperties: false}
    ServerGroupRules.request:
      type: object
      properties: {max_server_per_host: {type: [integer, "null"], minimum: 1, maximum: 2147483647}}
      additionalProperties: false
    ServerGroupView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        members: {type: array, items: {type: string}}
        policies: {type: array, items: {type: string, enum: [affinity, anti-affinity, soft-affinity, soft-anti-affinity]}, x-required: true, x-until: "2.63"}
        metadata: {$ref: "#/components/schemas/EmptyDocument", x-required: true, x-until: "2.63"}
        policy: {type: string, enum: [affinity, anti-affinity, soft-affinity, soft-anti-affinity], x-required: true, x-since: "2.64"}
        rules: {$ref: "#/components/schemas/ServerGroupRules", x-required: true, x-since: "2.64"}
        project_id: {type: string, x-required: true, x-since: "2.13"}
        user_id: {type: string, x-required: true, x-since: "2.13"}
      required: [id, name, members]
      additionalProperties: false
    ServerHardwareRequest.request:
      type: object
      properties:
        firmware: {type: [string, "null"], enum: [bios, uefi, null]}
        disk_bus: {type: [string, "null"], enum: [virtio, scsi, sata, ide, null]}
        root_disk_size: {type: [integer, "null"], minimum: 1, maximum: 16384}
        mac_address: {type: [string, "null"]}
      additionalProperties: false
    ServerHardwareView:
      type: object
      properties:
        server_id: {type: string}
        firmware: {type: string, enum: [bios, uefi]}
        secure_boot: {type: boolean}
        tpm_version: {type: [string, "null"]}
        disks: {type: array, items: {$ref: "#/components/schemas/ServerHardwareView.Disk"}}
      required: [server_id, firmware, secure_boot, tpm_version, disks]
      additionalProperties: false
    ServerHardwareView.Disk:
      type: object
      properties: {role: {type: string}, device: {type: string}, bus: {type: string}, size: {type: integer}, volume_id: {type: [string, "null"]}}
      required: [role, device, bus, size, volume_id]
      additionalProperties: false
    ServerLabels.Item: {type: object, properties: {meta: {type: object, additionalProperties: {type: string}}}, required: [meta], additionalProperties: false}
    ServerLabels.Item.request:
      type: object
      properties:
        meta:
          type: object
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
      required: [meta]
    ServerLabels.Metadata:
      type: object
      properties: {metadata: {type: object, additionalProperties: {type: string}}}
      required: [metadata]
      additionalProperties: false
    ServerLabels.Metadata.request:
      type: object
      properties:
        metadata:
          type: object
          maxProperties: 1000
          propertyNames: {minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9\\-_:. ]*$"}
          additionalProperties: {type: string, maxLength: 255}
      required: [metadata]
    ServerLabels.Tags: {type: object, properties: {tags: {type: array, items: {type: string}}}, required: [tags], additionalProperties: false}
    ServerLabels.Tags.request:
      type: object
      properties: {tags: {type: array, maxItems: 50, items: {type: string, minLength: 1, maxLength: 60}}}
      required: [tags]
    ServerPasswordRequest.request: {type: object, properties: {adminPass: {type: string, maxLength: 255}}, required: [adminPass], additionalProperties: false}
    ServerPointView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"]}
        project_id: {type: string}
        server_id: {type: string}
        server_name: {type: string}
        status: {type: string, enum: [creating, available, verifying, restoring, deleting, error, damaged, error_deleting]}
        fail_reason: {type: [string, "null"]}
        flavor_name: {type: string}
        size: {type: integer}
        disks: {type: array, items: {$ref: "#/components/schemas/ServerPointView.Disk"}}
        security_groups: {type: [array, "null"], items: {type: string}}
        created_at: {type: string, format: iso-8601}
        target: {type: [string, "null"]}
        progress: {type: [integer, "null"]}
        verified_at: {type: [string, "null"], format: iso-8601}
        locked_until: {type: [string, "null"], format: iso-8601}
        protected: {type: [boolean, "null"]}
        is_operators: {type: [boolean, "null"]}
      required: [id, name, description, project_id, server_id, server_name, status, fail_reason, flavor_name, size, disks, security_groups, created_at]
      additionalProperties: false
    ServerPointView.Disk:
      type: object
      properties: {device: {type: string}, size: {type: integer}, volume_id: {type: [string, "null"]}}
      required: [device, size, volume_id]
      additionalProperties: false
    ServerPortView:
      type: object
      properties:
        port_id: {type: string}
        net_id: {type: string}
        tag: {type: [string, "null"], x-required: true, x-since: "2.70"}
        mac_addr: {type: string}
        port_state: {type: string}
        fixed_ips: {type: array, items: {$ref: "#/components/schemas/PortView.FixedIP"}}
      required: [port_id, net_id, mac_addr, port_state, fixed_ips]
      additionalProperties: false
    ServerRestoreView:
      type: object
      properties:
        project_id: {type: string}
        is_same_machine: {type: boolean}
        surviving_volumes: {type: array, items: {$ref: "#/components/schemas/ServerRestoreView.Volume"}}
        missing_security_groups: {type: array, items: {type: string}}
        notes: {type: array, items: {type: string}}
        message: {type: string}
      required: [project_id, is_same_machine, surviving_volumes, missing_security_groups, notes, message]
      additionalProperties: false
    ServerRestoreView.Volume:
      type: object
      properties: {device: {type: string}, volume_id: {type: string}, attached: {type: boolean}}
      required: [device, volume_id, attached]
      additionalProperties: false
    ServerSummary:
      type: object
      properties: {id: {type: string}, name: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, name, links]
      additionalProperties: false
    ServerUsageView:
      type: object
      properties:
        instance_id: {type: string}
        name: {type: string}
        tenant_id: {type: string}
        flavor: {type: string}
        vcpus: {type: integer}
        memory_mb: {type: integer}
        local_gb: {type: integer}
        hours: {type: number}
        started_at: {type: string, format: iso-8601}
        ended_at: {type: [string, "null"], format: iso-8601}
        state: {type: string}
        uptime: {type: integer}
      required: [instance_id, name, tenant_id, flavor, vcpus, memory_mb, local_gb, hours, started_at, ended_at, state, uptime]
      additionalProperties: false
    ServerView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string}
        tenant_id: {type: string}
        user_id: {type: string}
        metadata: {type: object, additionalProperties: {type: string}}
        hostId: {type: string}
        image: {anyOf: [{$ref: "#/components/schemas/ServerView.Image"}, {type: string}]}
        flavor:
          anyOf:
          - {$ref: "#/components/schemas/ServerView.FlavorLink", x-required: true, x-until: "2.46"}
          - {$ref: "#/components/schemas/ServerView.Flavor", x-required: true, x-since: "2.47"}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}
        accessIPv4: {type: string}
        accessIPv6: {type: string}
        "OS-DCF:diskConfig": {type: string, enum: [MANUAL, AUTO]}
        progress: {type: [integer, "null"]}
        fault: {anyOf: [{$ref: "#/components/schemas/ServerView.Failure"}, {type: "null"}]}
        locked: {type: boolean, x-required: true, x-since: "2.9"}
        description: {type: [string, "null"], x-required: true, x-since: "2.19"}
        tags: {type: array, items: {type: string}, x-required: true, x-since: "2.26"}
        trusted_image_certificates: {type: "null", x-required: true, x-since: "2.63"}
        locked_reason: {type: [string, "null"], x-required: true, x-since: "2.73"}
        server_groups: {type: [array, "null"], items: {type: string}, x-since: "2.71"}
        key_name: {type: [string, "null"]}
        config_drive: {type: string}
        "OS-EXT-AZ:availability_zone": {type: string}
        "OS-EXT-STS:vm_state": {type: string, enum: [building, active, stopped, paused, suspended, rescued, resized, error, deleted, shelved_offloaded]}
        "OS-EXT-STS:task_state":
          type: [string, "null"]
          enum: [scheduling, networking, spawning, deleting, rebooting, pausing, unpausing, suspending, resuming, rescuing, unrescuing, rebuilding, migrating, shelving, unshelving, block_device_mapping, powering-off, powering-on, rebooting_hard, image_snapshot, image_backup, resize_prep, resize_confirming, resize_reverting, null]
        "OS-EXT-STS:power_state": {type: integer, enum: [0, 1, 3, 4, 6, 7]}
        "OS-SRV-USG:launched_at": {type: [string, "null"], format: iso-8601}
        "OS-SRV-USG:terminated_at": {type: [string, "null"], format: iso-8601}
        security_groups: {type: [array, "null"], items: {$ref: "#/components/schemas/GroupName"}}
        "os-extended-volumes:volumes_attached": {type: array, items: {$ref: "#/components/schemas/ServerView.Volume"}}
        pinned_availability_zone: {type: [string, "null"], x-required: true, x-since: "2.96"}
        "OS-EXT-SRV-ATTR:hostname": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:host": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:hypervisor_hostname": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:instance_name": {type: [string, "null"]}
        "OS-EXT-SRV-ATTR:reservation_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:launch_index": {type: [integer, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:kernel_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:ramdisk_id": {type: [string, "null"], x-since: "2.3"}
        "OS-EXT-SRV-ATTR:root_device_name": {type: [string, "null"], x-since: "2.3"}
        host_status: {type: [string, "null"], x-since: "2.16"}
        "OS-EXT-SRV-ATTR:user_data": {type: [string, "null"], x-since: "2.3"}
      required: [id, name, links, status, tenant_id, user_id, metadata, hostId, image, created, updated, addresses, accessIPv4, accessIPv6, "OS-DCF:diskConfig", key_name, config_drive, "OS-EXT-AZ:availability_zone", "OS-EXT-STS:vm_state", "OS-EXT-STS:task_state", "OS-EXT-STS:power_state", "OS-SRV-USG:launched_at", "OS-SRV-USG:terminated_at", "os-extended-volumes:volumes_attached"]
      additionalProperties: false
    ServerView.Basics:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string}
        tenant_id: {type: string}
        user_id: {type: string}
        metadata: {type: object, additionalProperties: {type: string}}
        hostId: {type: string}
        image: {anyOf: [{$ref: "#/components/schemas/ServerView.Image"}, {type: string}]}
        flavor:
          anyOf:
          - {$ref: "#/components/schemas/ServerView.FlavorLink", x-required: true, x-until: "2.46"}
          - {$ref: "#/components/schemas/ServerView.Flavor", x-required: true, x-since: "2.47"}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        addresses: {type: object, additionalProperties: {type: array, items: {$ref: "#/components/schemas/ServerAddress"}}}
        accessIPv4: {type: string}
        accessIPv6: {type: string}
        "OS-DCF:diskConfig": {type: string, enum: [MANUAL, AUTO]}
        progress: {type: [integer, "null"]}
        fault: {anyOf: [{$ref: "#/components/schemas/ServerView.Failure"}, {type: "null"}]}
        locked: {type: boolean, x-required: true, x-since: "2.9"}
        description: {type: [string, "null"], x-required: true, x-since: "2.19"}
        tags: {type: array, items: {type: string}, x-required: true, x-since: "2.26"}
        trusted_image_certificates: {type: "null", x-required: true, x-since: "2.63"}
        locked_reason: {type: [string, "null"], x-required: true, x-since: "2.73"}
        server_groups: {type: [array, "null"], items: {type: string}, x-since: "2.71"}
      required: [id, name, links, status, tenant_id, user_id, metadata, hostId, image, created, updated, addresses, accessIPv4, accessIPv6, "OS-DCF:diskConfig"]
      additionalProperties: false
    ServerView.Failure:
      type: object
      properties: {code: {type: integer}, message: {type: string}, details: {type: [string, "null"]}, created: {type: string, format: iso-8601}}
      required: [code, message, created]
      additionalProperties: false
    ServerView.Flavor:
      type: object
      properties:
        vcpus: {type: integer}
        ram: {type: integer}
        disk: {type: integer}
        ephemeral: {type: integer}
        swap: {type: integer}
        original_name: {type: string}
        extra_specs: {type: object, additionalProperties: {type: string}}
      required: [vcpus, ram, disk, ephemeral, swap, original_name, extra_specs]
      additionalProperties: false
    ServerView.FlavorLink:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    ServerView.Image:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    ServerView.Volume:
      type: object
      properties: {id: {type: string}, delete_on_termination: {type: boolean, x-required: true, x-since: "2.3"}}
      required: [id]
      additionalProperties: false
    ServerVolumeView:
      type: object
      properties:
        id: {type: [string, "null"]}
        volumeId: {type: string}
        serverId: {type: string}
        device: {type: [string, "null"]}
        tag: {type: [string, "null"], x-required: true, x-since: "2.70"}
        delete_on_termination: {type: [boolean, "null"], x-required: true, x-since: "2.79"}
        attachment_id: {type: [string, "null"], x-since: "2.89"}
        bdm_uuid: {type: [string, "null"], x-since: "2.89"}
      required: [volumeId, serverId, device]
      additionalProperties: false
    StartedActionView: {type: object, properties: {request_id: {type: string}}, required: [request_id], additionalProperties: false}
    StartedServerPointView:
      type: object
      properties:
        snapshot: {anyOf: [{$ref: "#/components/schemas/ServerPointView"}, {type: "null"}]}
        backup: {anyOf: [{$ref: "#/components/schemas/ServerPointView"}, {type: "null"}]}
        request_id: {type: string}
        skipped_devices: {type: [array, "null"], items: {type: string}}
      required: [request_id]
      additionalProperties: false
    TaskView:
      type: object
      properties:
        id: {type: string}
        action: {type: string}
        status: {type: string, enum: [running, failed]}
        message: {type: [string, "null"]}
        server_id: {type: string}
        server_name: {type: string}
        server_deleted: {type: boolean}
        project_id: {type: string}
        request_id: {type: string}
        start_time: {type: string, format: iso-8601}
      required: [id, action, status, message, server_id, server_name, server_deleted, project_id, request_id, start_time]
      additionalProperties: false
    TopologyView:
      type: object
      properties: {nodes: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}, pagesize_kb: {type: "null"}}
      required: [nodes, pagesize_kb]
      additionalProperties: false
    TrashRestoreRequest.request: {type: object, properties: {name: {type: [string, "null"], minLength: 1, maxLength: 255}}, additionalProperties: false}
    TrashRestoreView:
      type: object
      properties:
        kind: {type: string, enum: [server, volume, image, database]}
        resource_id: {type: string}
        name: {type: [string, "null"]}
        notes: {type: array, items: {type: string}}
      required: [kind, resource_id, name, notes]
      additionalProperties: false
    UnshelveRequest.request:
      type: object
      properties: {availability_zone: {type: [string, "null"]}, host: {type: [string, "null"], x-since: "2.91"}}
      additionalProperties: false
    UpdateFlavorRequest.request:
      type: object
      properties: {description: {type: [string, "null"], maxLength: 65535}}
      required: [description]
      additionalProperties: false
    UpdateServerRequest.request:
      type: object
      properties:
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        hostname: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-.]*$", x-since: "2.90"}
        description: {type: [string, "null"], maxLength: 255, x-since: "2.19"}
        accessIPv4: {type: [string, "null"]}
        accessIPv6: {type: [string, "null"]}
        "OS-DCF:diskConfig": {type: [string, "null"], enum: [MANUAL, AUTO, null]}
      additionalProperties: false
    UpdateServerVolumeRequest.request:
      type: object
      properties:
        volumeId: {type: string, format: uuid}
        id: {type: [string, "null"]}
        serverId: {type: [string, "null"]}
        device: {type: [string, "null"]}
        tag: {type: [string, "null"]}
        delete_on_termination: {type: [boolean, "null"]}
      required: [volumeId]
      additionalProperties: false
    VersionView:
      type: object
      properties:
        id: {type: string}
        status: {type: string}
        version: {type: string}
        min_version: {type: string}
        updated: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        media-types: {type: [array, "null"], items: {$ref: "#/components/schemas/VersionView.MediaType"}}
      required: [id, status, version, min_version, updated, links]
      additionalProperties: false
    VersionView.MediaType: {type: object, properties: {base: {type: string}, type: {type: string}}, required: [base, type], additionalProperties: false}
