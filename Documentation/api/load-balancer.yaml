# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort load-balancer API"
  version: "1"
servers: [{url: "/load-balancer"}]
security: [{token: []}]
paths:
  "/":
    get:
      security: []
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/Discovery.VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/availabilityzones":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availability_zones: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}}
                required: [availability_zones]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/flavors":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavors: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/healthmonitors":
    get:
      x-rule: get_healthmonitor
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: delay, in: query, schema: {type: array, items: {type: integer}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: domain_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: expected_codes, in: query, schema: {type: array, items: {type: string}}}
      - {name: http_method, in: query, schema: {type: array, items: {type: string}}}
      - {name: http_version, in: query, schema: {type: array, items: {anyOf: [{type: string}, {type: number}]}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: max_retries, in: query, schema: {type: array, items: {type: integer}}}
      - {name: max_retries_down, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: timeout, in: query, schema: {type: array, items: {type: integer}}}
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      - {name: url_path, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  healthmonitors: {type: array, items: {$ref: "#/components/schemas/HealthMonitor.partial"}}
                  healthmonitors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [healthmonitors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_healthmonitor
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.request"}}, required: [healthmonitor]}
              - {type: object, properties: {healthmonitors: {type: array, items: {anyOf: [{$ref: "#/components/schemas/HealthMonitor.request"}, {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.request"}}, required: [healthmonitor]}]}}}, required: [healthmonitors]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor"}}, required: [healthmonitor], additionalProperties: false}
                - {type: object, properties: {healthmonitors: {type: array, items: {$ref: "#/components/schemas/HealthMonitor"}}}, required: [healthmonitors], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/healthmonitors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_healthmonitor
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.partial"}}
                required: [healthmonitor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_healthmonitor
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.update"}}, required: [healthmonitor]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor"}}
                required: [healthmonitor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_healthmonitor
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/l7policies":
    get:
      x-rule: get_l7policy
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: action, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: listener_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: position, in: query, schema: {type: array, items: {type: integer}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_http_code, in: query, schema: {type: array, items: {type: integer}}}
      - {name: redirect_pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_prefix, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_url, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy.partial"}}
                  l7policies_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [l7policies]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_l7policy
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.request"}}, required: [l7policy]}
              - {type: object, properties: {l7policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/L7Policy.request"}, {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.request"}}, required: [l7policy]}]}}}, required: [l7policies]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy"}}, required: [l7policy], additionalProperties: false}
                - {type: object, properties: {l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy"}}}, required: [l7policies], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/l7policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_l7policy
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.partial"}}, required: [l7policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_l7policy
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.update"}}, required: [l7policy]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy"}}, required: [l7policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_l7policy
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/l7policies/{parent}/rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_l7rule
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: l7policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: compare_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: invert, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: key, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      - {name: value, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  rules: {type: array, items: {$ref: "#/components/schemas/L7Rule.partial"}}
                  rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_l7rule
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.request"}}, required: [rule]}
              - {type: object, properties: {rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/L7Rule.request"}, {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.request"}}, required: [rule]}]}}}, required: [rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule"}}, required: [rule], additionalProperties: false}
                - {type: object, properties: {rules: {type: array, items: {$ref: "#/components/schemas/L7Rule"}}}, required: [rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/l7policies/{parent}/rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_l7rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.partial"}}, required: [rule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_l7rule
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.update"}}, required: [rule]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule"}}, required: [rule], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_l7rule
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/availabilityzones":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availability_zones: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}}
                required: [availability_zones]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/flavors":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavors: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/healthmonitors":
    get:
      x-rule: get_healthmonitor
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: delay, in: query, schema: {type: array, items: {type: integer}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: domain_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: expected_codes, in: query, schema: {type: array, items: {type: string}}}
      - {name: http_method, in: query, schema: {type: array, items: {type: string}}}
      - {name: http_version, in: query, schema: {type: array, items: {anyOf: [{type: string}, {type: number}]}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: max_retries, in: query, schema: {type: array, items: {type: integer}}}
      - {name: max_retries_down, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: timeout, in: query, schema: {type: array, items: {type: integer}}}
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      - {name: url_path, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  healthmonitors: {type: array, items: {$ref: "#/components/schemas/HealthMonitor.partial"}}
                  healthmonitors_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [healthmonitors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_healthmonitor
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.request"}}, required: [healthmonitor]}
              - {type: object, properties: {healthmonitors: {type: array, items: {anyOf: [{$ref: "#/components/schemas/HealthMonitor.request"}, {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.request"}}, required: [healthmonitor]}]}}}, required: [healthmonitors]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor"}}, required: [healthmonitor], additionalProperties: false}
                - {type: object, properties: {healthmonitors: {type: array, items: {$ref: "#/components/schemas/HealthMonitor"}}}, required: [healthmonitors], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/healthmonitors/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_healthmonitor
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.partial"}}
                required: [healthmonitor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_healthmonitor
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor.update"}}, required: [healthmonitor]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {healthmonitor: {$ref: "#/components/schemas/HealthMonitor"}}
                required: [healthmonitor]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_healthmonitor
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/l7policies":
    get:
      x-rule: get_l7policy
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: action, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: listener_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: position, in: query, schema: {type: array, items: {type: integer}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_http_code, in: query, schema: {type: array, items: {type: integer}}}
      - {name: redirect_pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_prefix, in: query, schema: {type: array, items: {type: string}}}
      - {name: redirect_url, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy.partial"}}
                  l7policies_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [l7policies]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_l7policy
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.request"}}, required: [l7policy]}
              - {type: object, properties: {l7policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/L7Policy.request"}, {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.request"}}, required: [l7policy]}]}}}, required: [l7policies]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy"}}, required: [l7policy], additionalProperties: false}
                - {type: object, properties: {l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy"}}}, required: [l7policies], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/l7policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_l7policy
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.partial"}}, required: [l7policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_l7policy
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy.update"}}, required: [l7policy]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {l7policy: {$ref: "#/components/schemas/L7Policy"}}, required: [l7policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_l7policy
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/l7policies/{parent}/rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_l7rule
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: l7policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: compare_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: invert, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: key, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      - {name: value, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  rules: {type: array, items: {$ref: "#/components/schemas/L7Rule.partial"}}
                  rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_l7rule
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.request"}}, required: [rule]}
              - {type: object, properties: {rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/L7Rule.request"}, {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.request"}}, required: [rule]}]}}}, required: [rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule"}}, required: [rule], additionalProperties: false}
                - {type: object, properties: {rules: {type: array, items: {$ref: "#/components/schemas/L7Rule"}}}, required: [rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/l7policies/{parent}/rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_l7rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.partial"}}, required: [rule], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_l7rule
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule.update"}}, required: [rule]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {rule: {$ref: "#/components/schemas/L7Rule"}}, required: [rule], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_l7rule
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/listeners":
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: client_authentication, in: query, schema: {type: array, items: {type: string}}}
      - {name: client_ca_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: client_crl_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: connection_limit, in: query, schema: {type: array, items: {type: integer}}}
      - {name: default_pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: default_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: hsts_include_subdomains, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: hsts_max_age, in: query, schema: {type: array, items: {type: integer}}}
      - {name: hsts_preload, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: timeout_client_data, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_member_connect, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_member_data, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_tcp_inspect, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tls_ciphers, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  listeners: {type: array, items: {$ref: "#/components/schemas/Listener.partial"}}
                  listeners_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [listeners]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_listener
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.request"}}, required: [listener]}
              - {type: object, properties: {listeners: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Listener.request"}, {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.request"}}, required: [listener]}]}}}, required: [listeners]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {listener: {$ref: "#/components/schemas/Listener"}}, required: [listener], additionalProperties: false}
                - {type: object, properties: {listeners: {type: array, items: {$ref: "#/components/schemas/Listener"}}}, required: [listeners], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/listeners/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.partial"}}, required: [listener], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_listener
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.update"}}, required: [listener]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener"}}, required: [listener], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_listener
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/listeners/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stats: {$ref: "#/components/schemas/TrafficView"}}, required: [stats], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: additional_vips, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_sg_ids, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provider, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_port_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_subnet_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  loadbalancers: {type: array, items: {$ref: "#/components/schemas/LoadBalancer.partial"}}
                  loadbalancers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [loadbalancers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_loadbalancer
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.request"}}, required: [loadbalancer]}
              - {type: object, properties: {loadbalancers: {type: array, items: {anyOf: [{$ref: "#/components/schemas/LoadBalancer.request"}, {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.request"}}, required: [loadbalancer]}]}}}, required: [loadbalancers]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer"}}, required: [loadbalancer], additionalProperties: false}
                - {type: object, properties: {loadbalancers: {type: array, items: {$ref: "#/components/schemas/LoadBalancer"}}}, required: [loadbalancers], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.partial"}}
                required: [loadbalancer]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_loadbalancer
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.update"}}, required: [loadbalancer]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer"}}
                required: [loadbalancer]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_loadbalancer
      x-roles: [member]
      parameters: [{name: cascade, in: query, schema: {type: boolean, default: false}}]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers/{id}/failover":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stats: {$ref: "#/components/schemas/TrafficView"}}, required: [stats], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers/{id}/status":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {statuses: {$ref: "#/components/schemas/BalancerStatusesView"}}
                required: [statuses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/loadbalancers/{id}/statuses":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {statuses: {$ref: "#/components/schemas/BalancerStatusesView"}}
                required: [statuses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/pools":
    get:
      x-rule: get_pool
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: listener_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: healthmonitor_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: ca_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: crl_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: lb_algorithm, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_ciphers, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_enabled, in: query, schema: {type: array, items: {type: boolean}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  pools: {type: array, items: {$ref: "#/components/schemas/Pool.partial"}}
                  pools_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_pool
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.request"}}, required: [pool]}
              - {type: object, properties: {pools: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Pool.request"}, {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.request"}}, required: [pool]}]}}}, required: [pools]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {pool: {$ref: "#/components/schemas/Pool"}}, required: [pool], additionalProperties: false}
                - {type: object, properties: {pools: {type: array, items: {$ref: "#/components/schemas/Pool"}}}, required: [pools], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/pools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_pool
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.partial"}}, required: [pool], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_pool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.update"}}, required: [pool]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool"}}, required: [pool], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_pool
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/pools/{id}/members":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_member
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: request_sriov, in: query, schema: {type: array, items: {type: string}}}
      - {name: address, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: backup, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: monitor_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: monitor_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: subnet_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: weight, in: query, schema: {type: array, items: {type: integer}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  members: {type: array, items: {$ref: "#/components/schemas/Member.partial"}}
                  members_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [members]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_member
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {member: {$ref: "#/components/schemas/Member.request"}}, required: [member]}
              - {type: object, properties: {members: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Member.request"}, {type: object, properties: {member: {$ref: "#/components/schemas/Member.request"}}, required: [member]}]}}}, required: [members]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {member: {$ref: "#/components/schemas/Member"}}, required: [member], additionalProperties: false}
                - {type: object, properties: {members: {type: array, items: {$ref: "#/components/schemas/Member"}}}, required: [members], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_members_pool
      x-roles: [member]
      parameters: [{name: additive_only, in: query, schema: {type: boolean, default: false}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ReplaceMembersRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/pools/{parent}/members/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_member
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member.partial"}}, required: [member], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_member
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member.update"}}, required: [member]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member"}}, required: [member], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_member
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/providers":
    get:
      x-rule: get_provider
      x-roles: [any]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {providers: {type: array, items: {$ref: "#/components/schemas/BalancerProviderView.partial"}}}
                required: [providers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/quotas":
    get:
      x-rule: get_quota
      x-roles: [admin, system-reader]
      parameters: [{name: project_id, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quotas: {type: array, items: {$ref: "#/components/schemas/QuotaView"}}}
                required: [quotas]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/quotas/defaults":
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_quota
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota: {$ref: "#/components/schemas/NetworkQuotaRequest.request"}}, required: [quota]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_quota
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/quotas/{project}/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/lbaas/quotas/{project}/details":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota: {type: object, additionalProperties: {$ref: "#/components/schemas/QuotaUsageView"}}}
                required: [quota]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/listeners":
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: client_authentication, in: query, schema: {type: array, items: {type: string}}}
      - {name: client_ca_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: client_crl_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: connection_limit, in: query, schema: {type: array, items: {type: integer}}}
      - {name: default_pool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: default_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: hsts_include_subdomains, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: hsts_max_age, in: query, schema: {type: array, items: {type: integer}}}
      - {name: hsts_preload, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: timeout_client_data, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_member_connect, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_member_data, in: query, schema: {type: array, items: {type: integer}}}
      - {name: timeout_tcp_inspect, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tls_ciphers, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  listeners: {type: array, items: {$ref: "#/components/schemas/Listener.partial"}}
                  listeners_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [listeners]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_listener
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.request"}}, required: [listener]}
              - {type: object, properties: {listeners: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Listener.request"}, {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.request"}}, required: [listener]}]}}}, required: [listeners]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {listener: {$ref: "#/components/schemas/Listener"}}, required: [listener], additionalProperties: false}
                - {type: object, properties: {listeners: {type: array, items: {$ref: "#/components/schemas/Listener"}}}, required: [listeners], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/listeners/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.partial"}}, required: [listener], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_listener
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener.update"}}, required: [listener]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {listener: {$ref: "#/components/schemas/Listener"}}, required: [listener], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_listener
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/listeners/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_listener
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stats: {$ref: "#/components/schemas/TrafficView"}}, required: [stats], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers":
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: flavor_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: additional_vips, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_sg_ids, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: provider, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_port_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: vip_subnet_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  loadbalancers: {type: array, items: {$ref: "#/components/schemas/LoadBalancer.partial"}}
                  loadbalancers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [loadbalancers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_loadbalancer
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.request"}}, required: [loadbalancer]}
              - {type: object, properties: {loadbalancers: {type: array, items: {anyOf: [{$ref: "#/components/schemas/LoadBalancer.request"}, {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.request"}}, required: [loadbalancer]}]}}}, required: [loadbalancers]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer"}}, required: [loadbalancer], additionalProperties: false}
                - {type: object, properties: {loadbalancers: {type: array, items: {$ref: "#/components/schemas/LoadBalancer"}}}, required: [loadbalancers], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.partial"}}
                required: [loadbalancer]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_loadbalancer
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer.update"}}, required: [loadbalancer]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {loadbalancer: {$ref: "#/components/schemas/LoadBalancer"}}
                required: [loadbalancer]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_loadbalancer
      x-roles: [member]
      parameters: [{name: cascade, in: query, schema: {type: boolean, default: false}}]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers/{id}/failover":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers/{id}/stats":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {stats: {$ref: "#/components/schemas/TrafficView"}}, required: [stats], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers/{id}/status":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {statuses: {$ref: "#/components/schemas/BalancerStatusesView"}}
                required: [statuses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/loadbalancers/{id}/statuses":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_loadbalancer
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {statuses: {$ref: "#/components/schemas/BalancerStatusesView"}}
                required: [statuses]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/pools":
    get:
      x-rule: get_pool
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: listener_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: healthmonitor_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: ca_tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: crl_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: lb_algorithm, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_ciphers, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_container_ref, in: query, schema: {type: array, items: {type: string}}}
      - {name: tls_enabled, in: query, schema: {type: array, items: {type: boolean}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  pools: {type: array, items: {$ref: "#/components/schemas/Pool.partial"}}
                  pools_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_pool
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.request"}}, required: [pool]}
              - {type: object, properties: {pools: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Pool.request"}, {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.request"}}, required: [pool]}]}}}, required: [pools]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {pool: {$ref: "#/components/schemas/Pool"}}, required: [pool], additionalProperties: false}
                - {type: object, properties: {pools: {type: array, items: {$ref: "#/components/schemas/Pool"}}}, required: [pools], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/pools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_pool
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.partial"}}, required: [pool], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_pool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool.update"}}, required: [pool]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {pool: {$ref: "#/components/schemas/Pool"}}, required: [pool], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_pool
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/pools/{id}/members":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_member
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: limit, in: query, schema: {type: integer, minimum: 0, default: 0}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: page_reverse, in: query, schema: {type: boolean, default: false}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: verbose, in: query, schema: {}}
      - {name: tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags, in: query, schema: {type: array, items: {type: string}}}
      - {name: not-tags-any, in: query, schema: {type: array, items: {type: string}}}
      - {name: changed_since, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: loadbalancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: load_balancer_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: request_sriov, in: query, schema: {type: array, items: {type: string}}}
      - {name: address, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: backup, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: monitor_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: monitor_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: operating_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: provisioning_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: subnet_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: weight, in: query, schema: {type: array, items: {type: integer}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  members: {type: array, items: {$ref: "#/components/schemas/Member.partial"}}
                  members_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [members]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_member
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {member: {$ref: "#/components/schemas/Member.request"}}, required: [member]}
              - {type: object, properties: {members: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Member.request"}, {type: object, properties: {member: {$ref: "#/components/schemas/Member.request"}}, required: [member]}]}}}, required: [members]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {member: {$ref: "#/components/schemas/Member"}}, required: [member], additionalProperties: false}
                - {type: object, properties: {members: {type: array, items: {$ref: "#/components/schemas/Member"}}}, required: [members], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_members_pool
      x-roles: [member]
      parameters: [{name: additive_only, in: query, schema: {type: boolean, default: false}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ReplaceMembersRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/pools/{parent}/members/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_member
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member.partial"}}, required: [member], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_member
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member.update"}}, required: [member]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {member: {$ref: "#/components/schemas/Member"}}, required: [member], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_member
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/providers":
    get:
      x-rule: get_provider
      x-roles: [any]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {providers: {type: array, items: {$ref: "#/components/schemas/BalancerProviderView.partial"}}}
                required: [providers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/quotas":
    get:
      x-rule: get_quota
      x-roles: [admin, system-reader]
      parameters: [{name: project_id, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quotas: {type: array, items: {$ref: "#/components/schemas/QuotaView"}}}
                required: [quotas]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/quotas/defaults":
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/quotas/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_quota
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota: {$ref: "#/components/schemas/NetworkQuotaRequest.request"}}, required: [quota]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_quota
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/quotas/{project}/default":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {quota: {$ref: "#/components/schemas/QuotaView"}}, required: [quota], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/quotas/{project}/details":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_quota
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota: {type: object, additionalProperties: {$ref: "#/components/schemas/QuotaUsageView"}}}
                required: [quota]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    id: {name: id, in: path, required: true, schema: {type: string}}
    parent: {name: parent, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
  responses:
    Error: {description: Error, content: {application/json: {schema: {$ref: "#/components/schemas/OctaviaErrorView"}}}}
  schemas:
    BalancerProviderView.partial:
      type: object
      properties: {name: {type: string, enum: [ovn, amphora, amphorav2, octavia]}, description: {type: string}}
      additionalProperties: false
    BalancerStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        listeners: {type: array, items: {$ref: "#/components/schemas/ListenerStatus"}}
      required: [id, name, provisioning_status, operating_status, listeners]
      additionalProperties: false
    BalancerStatusesView:
      type: object
      properties: {loadbalancer: {$ref: "#/components/schemas/BalancerStatus"}}
      required: [loadbalancer]
      additionalProperties: false
    Discovery.VersionView:
      type: object
      properties: {id: {type: string}, status: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, status, links]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    EmptyDocument.request: {type: object, properties: {}, additionalProperties: false}
    HealthMonitor:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        pool_id: {type: string}
        type: {type: string, enum: [HTTP, HTTPS, PING, TCP, TLS-HELLO, UDP-CONNECT]}
        delay: {type: integer}
        timeout: {type: integer}
        max_retries: {type: integer}
        max_retries_down: {type: integer}
        http_method: {type: [string, "null"]}
        url_path: {type: [string, "null"]}
        expected_codes: {type: [string, "null"]}
        http_version: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        domain_name: {type: [string, "null"]}
        pools: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.Pool"}}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, pool_id, type, delay, timeout, max_retries, max_retries_down, http_method, url_path, expected_codes, http_version, domain_name, pools]
      additionalProperties: false
    HealthMonitor.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        pool_id: {type: string}
        type: {type: string, enum: [HTTP, HTTPS, PING, TCP, TLS-HELLO, UDP-CONNECT]}
        delay: {type: integer}
        timeout: {type: integer}
        max_retries: {type: integer}
        max_retries_down: {type: integer}
        http_method: {type: [string, "null"]}
        url_path: {type: [string, "null"]}
        expected_codes: {type: [string, "null"]}
        http_version: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        domain_name: {type: [string, "null"]}
        pools: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.Pool"}}
      additionalProperties: false
    HealthMonitor.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        pool_id: {type: string, format: uuid}
        type: {type: string, enum: [HTTP, HTTPS, PING, TCP, TLS-HELLO, UDP-CONNECT]}
        delay: {type: integer, minimum: 1, maximum: 86400}
        timeout: {type: integer, minimum: 1, maximum: 86400}
        max_retries: {type: integer, minimum: 1, maximum: 10}
        max_retries_down: {type: integer, minimum: 1, maximum: 10, default: 3}
        http_method: {type: [string, "null"], enum: [GET, HEAD, POST, PUT, DELETE, TRACE, OPTIONS, PATCH, CONNECT, null]}
        url_path: {type: [string, "null"], maxLength: 2048}
        expected_codes: {type: [string, "null"], maxLength: 64, pattern: "^[A-Za-z0-9\\-, ]*$"}
        http_version: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        domain_name: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9.\\-_:]*$"}
      required: [type, delay, timeout, max_retries]
      additionalProperties: false
    HealthMonitor.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        delay: {type: integer, minimum: 1, maximum: 86400}
        timeout: {type: integer, minimum: 1, maximum: 86400}
        max_retries: {type: integer, minimum: 1, maximum: 10}
        max_retries_down: {type: integer, minimum: 1, maximum: 10}
        http_method: {type: [string, "null"], enum: [GET, HEAD, POST, PUT, DELETE, TRACE, OPTIONS, PATCH, CONNECT, null]}
        url_path: {type: [string, "null"], maxLength: 2048}
        expected_codes: {type: [string, "null"], maxLength: 64, pattern: "^[A-Za-z0-9\\-, ]*$"}
        http_version: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        domain_name: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9.\\-_:]*$"}
      additionalProperties: false
    HealthMonitorStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        type: {type: string, enum: [HTTP, HTTPS, PING, TCP, TLS-HELLO, UDP-CONNECT]}
      required: [id, name, provisioning_status, operating_status, type]
      additionalProperties: false
    L7Policy:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        listener_id: {type: string}
        action: {type: string, enum: [REDIRECT_PREFIX, REDIRECT_TO_POOL, REDIRECT_TO_URL, REJECT]}
        position: {type: integer}
        redirect_pool_id: {type: [string, "null"]}
        redirect_url: {type: [string, "null"]}
        redirect_prefix: {type: [string, "null"]}
        redirect_http_code: {type: [integer, "null"]}
        rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.L7Rule"}, {$ref: "#/components/schemas/L7Rule"}]}}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, listener_id, action, position, redirect_pool_id, redirect_url, redirect_prefix, redirect_http_code, rules]
      additionalProperties: false
    L7Policy.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        listener_id: {type: string}
        action: {type: string, enum: [REDIRECT_PREFIX, REDIRECT_TO_POOL, REDIRECT_TO_URL, REJECT]}
        position: {type: integer}
        redirect_pool_id: {type: [string, "null"]}
        redirect_url: {type: [string, "null"]}
        redirect_prefix: {type: [string, "null"]}
        redirect_http_code: {type: [integer, "null"]}
        rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.L7Rule"}, {$ref: "#/components/schemas/L7Rule"}]}}
      additionalProperties: false
    L7Policy.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        listener_id: {type: string, format: uuid}
        action: {type: string, enum: [REDIRECT_PREFIX, REDIRECT_TO_POOL, REDIRECT_TO_URL, REJECT]}
        position: {type: integer, minimum: 1, maximum: 2147483647, default: 2147483647}
        redirect_pool_id: {type: [string, "null"], format: uuid}
        redirect_url: {type: [string, "null"], maxLength: 255}
        redirect_prefix: {type: [string, "null"], maxLength: 255}
        redirect_http_code: {type: [integer, "null"], minimum: 301, maximum: 308}
        redirect_pool: {anyOf: [{anyOf: [{$ref: "#/components/schemas/Pool.request"}, {$ref: "#/components/schemas/Pool.Named.request"}]}, {type: "null"}]}
        rules: {type: array, items: {$ref: "#/components/schemas/L7Rule.request"}, maxItems: 50}
      required: [action]
      additionalProperties: false
    L7Policy.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        action: {type: string, enum: [REDIRECT_PREFIX, REDIRECT_TO_POOL, REDIRECT_TO_URL, REJECT]}
        position: {type: integer, minimum: 1, maximum: 2147483647}
        redirect_pool_id: {type: [string, "null"], format: uuid}
        redirect_url: {type: [string, "null"], maxLength: 255}
        redirect_prefix: {type: [string, "null"], maxLength: 255}
        redirect_http_code: {type: [integer, "null"], minimum: 301, maximum: 308}
      additionalProperties: false
    L7PolicyStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        action: {type: string, enum: [REDIRECT_PREFIX, REDIRECT_TO_POOL, REDIRECT_TO_URL, REJECT]}
        rules: {type: array, items: {$ref: "#/components/schemas/L7RuleStatus"}}
      required: [id, name, provisioning_status, operating_status, action, rules]
      additionalProperties: false
    L7Rule:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        type: {type: string, enum: [COOKIE, FILE_TYPE, HEADER, HOST_NAME, PATH, SSL_CONN_HAS_CERT, SSL_VERIFY_RESULT, SSL_DN_FIELD]}
        compare_type: {type: string, enum: [CONTAINS, ENDS_WITH, EQUAL_TO, REGEX, STARTS_WITH]}
        key: {type: [string, "null"]}
        value: {type: string}
        invert: {type: boolean}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, type, compare_type, key, value, invert]
      additionalProperties: false
    L7Rule.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        type: {type: string, enum: [COOKIE, FILE_TYPE, HEADER, HOST_NAME, PATH, SSL_CONN_HAS_CERT, SSL_VERIFY_RESULT, SSL_DN_FIELD]}
        compare_type: {type: string, enum: [CONTAINS, ENDS_WITH, EQUAL_TO, REGEX, STARTS_WITH]}
        key: {type: [string, "null"]}
        value: {type: string}
        invert: {type: boolean}
      additionalProperties: false
    L7Rule.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        type: {type: string, enum: [COOKIE, FILE_TYPE, HEADER, HOST_NAME, PATH, SSL_CONN_HAS_CERT, SSL_VERIFY_RESULT, SSL_DN_FIELD]}
        compare_type: {type: string, enum: [CONTAINS, ENDS_WITH, EQUAL_TO, REGEX, STARTS_WITH]}
        key: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-_.!*+~]*$"}
        value: {type: string, maxLength: 255}
        invert: {type: boolean, default: false}
      required: [type, compare_type, value]
      additionalProperties: false
    L7Rule.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        type: {type: string, enum: [COOKIE, FILE_TYPE, HEADER, HOST_NAME, PATH, SSL_CONN_HAS_CERT, SSL_VERIFY_RESULT, SSL_DN_FIELD]}
        compare_type: {type: string, enum: [CONTAINS, ENDS_WITH, EQUAL_TO, REGEX, STARTS_WITH]}
        key: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-_.!*+~]*$"}
        value: {type: string, maxLength: 255}
        invert: {type: boolean}
      additionalProperties: false
    L7RuleStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        type: {type: string, enum: [COOKIE, FILE_TYPE, HEADER, HOST_NAME, PATH, SSL_CONN_HAS_CERT, SSL_VERIFY_RESULT, SSL_DN_FIELD]}
      required: [id, name, provisioning_status, operating_status, type]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    Listener:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        loadbalancer_id: {type: string}
        protocol: {type: string, enum: [HTTP, HTTPS, TCP, TERMINATED_HTTPS, UDP]}
        protocol_port: {type: integer}
        default_pool_id: {type: [string, "null"]}
        connection_limit: {type: integer}
        insert_headers: {type: object, additionalProperties: {type: string}}
        allowed_cidrs: {type: [array, "null"], items: {type: string, format: cidr}}
        timeout_client_data: {type: integer}
        timeout_member_connect: {type: integer}
        timeout_member_data: {type: integer}
        timeout_tcp_inspect: {type: integer}
        default_tls_container_ref: {type: [string, "null"]}
        sni_container_refs: {type: array, items: {type: string}}
        client_ca_tls_container_ref: {type: [string, "null"]}
        client_crl_container_ref: {type: [string, "null"]}
        client_authentication: {type: string, enum: [NONE, OPTIONAL, MANDATORY]}
        hsts_max_age: {type: [integer, "null"]}
        hsts_include_subdomains: {type: boolean}
        hsts_preload: {type: boolean}
        tls_ciphers: {type: [string, "null"]}
        tls_versions: {type: [array, "null"], items: {type: string}}
        alpn_protocols: {type: [array, "null"], items: {type: string}}
        l7policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.L7Policy"}, {$ref: "#/components/schemas/L7Policy"}]}}
        loadbalancers: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.LoadBalancer"}}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, loadbalancer_id, protocol, protocol_port, default_pool_id, connection_limit, insert_headers, allowed_cidrs, timeout_client_data, timeout_member_connect, timeout_member_data, timeout_tcp_inspect, default_tls_container_ref, sni_container_refs, client_ca_tls_container_ref, client_crl_container_ref, client_authentication, hsts_max_age, hsts_include_subdomains, hsts_preload, tls_ciphers, tls_versions, alpn_protocols, l7policies, loadbalancers]
      additionalProperties: false
    Listener.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        loadbalancer_id: {type: string}
        protocol: {type: string, enum: [HTTP, HTTPS, TCP, TERMINATED_HTTPS, UDP]}
        protocol_port: {type: integer}
        default_pool_id: {type: [string, "null"]}
        connection_limit: {type: integer}
        insert_headers: {type: object, additionalProperties: {type: string}}
        allowed_cidrs: {type: [array, "null"], items: {type: string, format: cidr}}
        timeout_client_data: {type: integer}
        timeout_member_connect: {type: integer}
        timeout_member_data: {type: integer}
        timeout_tcp_inspect: {type: integer}
        default_tls_container_ref: {type: [string, "null"]}
        sni_container_refs: {type: array, items: {type: string}}
        client_ca_tls_container_ref: {type: [string, "null"]}
        client_crl_container_ref: {type: [string, "null"]}
        client_authentication: {type: string, enum: [NONE, OPTIONAL, MANDATORY]}
        hsts_max_age: {type: [integer, "null"]}
        hsts_include_subdomains: {type: boolean}
        hsts_preload: {type: boolean}
        tls_ciphers: {type: [string, "null"]}
        tls_versions: {type: [array, "null"], items: {type: string}}
        alpn_protocols: {type: [array, "null"], items: {type: string}}
        l7policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.L7Policy"}, {$ref: "#/components/schemas/L7Policy"}]}}
        loadbalancers: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.LoadBalancer"}}
      additionalProperties: false
    Listener.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        loadbalancer_id: {type: string, format: uuid}
        protocol: {type: string, enum: [HTTP, HTTPS, TCP, TERMINATED_HTTPS, UDP], maxLength: 255}
        protocol_port: {type: integer, minimum: 1, maximum: 65535}
        default_pool_id: {type: [string, "null"], format: uuid}
        connection_limit: {type: integer, minimum: -1, maximum: 1000000, default: -1}
        insert_headers: {type: object, additionalProperties: {type: string, maxLength: 40}}
        allowed_cidrs: {type: [array, "null"], items: {type: string, format: cidr}, maxItems: 200}
        timeout_client_data: {type: integer, minimum: 0, maximum: 31536000, default: 50000}
        timeout_member_connect: {type: integer, minimum: 0, maximum: 31536000, default: 5000}
        timeout_member_data: {type: integer, minimum: 0, maximum: 31536000, default: 50000}
        timeout_tcp_inspect: {type: integer, minimum: 0, maximum: 31536000, default: 0}
        default_tls_container_ref: {type: [string, "null"], maxLength: 255}
        sni_container_refs: {type: array, maxItems: 50, items: {type: string, maxLength: 255}}
        client_ca_tls_container_ref: {type: [string, "null"], maxLength: 255}
        client_crl_container_ref: {type: [string, "null"], maxLength: 255}
        client_authentication: {type: string, enum: [NONE, OPTIONAL, MANDATORY], default: NONE}
        hsts_max_age: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
        hsts_include_subdomains: {type: boolean, default: false}
        hsts_preload: {type: boolean, default: false}
        tls_ciphers: {type: [string, "null"], maxLength: 2048, pattern: "^[A-Za-z0-9:+\\-_!@=,]*$"}
        tls_versions: {type: [array, "null"], maxItems: 4, items: {type: string, enum: [TLSv1, TLSv1.1, TLSv1.2, TLSv1.3]}}
        alpn_protocols: {type: [array, "null"], maxItems: 3, items: {type: string, enum: [h2, http/1.1, http/1.0]}}
        default_pool: {anyOf: [{anyOf: [{$ref: "#/components/schemas/Pool.request"}, {$ref: "#/components/schemas/Pool.Named.request"}]}, {type: "null"}]}
        l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy.request"}, maxItems: 200}
      required: [protocol, protocol_port]
      additionalProperties: false
    Listener.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        default_pool_id: {type: [string, "null"], format: uuid}
        connection_limit: {type: integer, minimum: -1, maximum: 1000000}
        insert_headers: {type: object, additionalProperties: {type: string, maxLength: 40}}
        allowed_cidrs: {type: [array, "null"], items: {type: string, format: cidr}, maxItems: 200}
        timeout_client_data: {type: integer, minimum: 0, maximum: 31536000}
        timeout_member_connect: {type: integer, minimum: 0, maximum: 31536000}
        timeout_member_data: {type: integer, minimum: 0, maximum: 31536000}
        timeout_tcp_inspect: {type: integer, minimum: 0, maximum: 31536000}
        default_tls_container_ref: {type: [string, "null"], maxLength: 255}
        sni_container_refs: {type: array, maxItems: 50, items: {type: string, maxLength: 255}}
        client_ca_tls_container_ref: {type: [string, "null"], maxLength: 255}
        client_crl_container_ref: {type: [string, "null"], maxLength: 255}
        client_authentication: {type: string, enum: [NONE, OPTIONAL, MANDATORY]}
        hsts_max_age: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
        hsts_include_subdomains: {type: boolean}
        hsts_preload: {type: boolean}
        tls_ciphers: {type: [string, "null"], maxLength: 2048, pattern: "^[A-Za-z0-9:+\\-_!@=,]*$"}
        tls_versions: {type: [array, "null"], maxItems: 4, items: {type: string, enum: [TLSv1, TLSv1.1, TLSv1.2, TLSv1.3]}}
        alpn_protocols: {type: [array, "null"], maxItems: 3, items: {type: string, enum: [h2, http/1.1, http/1.0]}}
        l7policies: {type: array, items: {$ref: "#/components/schemas/L7Policy.request"}, maxItems: 200}
      additionalProperties: false
    ListenerStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        pools: {type: array, items: {$ref: "#/components/schemas/PoolStatus"}}
        l7policies: {type: array, items: {$ref: "#/components/schemas/L7PolicyStatus"}}
      required: [id, name, provisioning_status, operating_status, pools, l7policies]
      additionalProperties: false
    LoadBalancer:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        provider: {type: string, enum: [ovn, amphora, amphorav2, octavia]}
        vip_address: {type: string, format: ip-address}
        vip_port_id: {type: string}
        vip_subnet_id: {type: string}
        vip_network_id: {type: string}
        listeners: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Listener"}, {$ref: "#/components/schemas/Listener"}]}}
        pools: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Pool"}, {$ref: "#/components/schemas/Pool"}]}}
        vip_vnic_type: {type: string, enum: [normal]}
        flavor_id: {type: "null"}
        availability_zone: {type: "null"}
        vip_qos_policy_id: {type: "null"}
        additional_vips: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}
        vip_sg_ids: {type: array, items: {type: string}}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, provider, vip_address, vip_port_id, vip_subnet_id, vip_network_id, listeners, pools, vip_vnic_type, flavor_id, availability_zone, vip_qos_policy_id, additional_vips, vip_sg_ids]
      additionalProperties: false
    LoadBalancer.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        provider: {type: string, enum: [ovn, amphora, amphorav2, octavia]}
        vip_address: {type: string, format: ip-address}
        vip_port_id: {type: string}
        vip_subnet_id: {type: string}
        vip_network_id: {type: string}
        listeners: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Listener"}, {$ref: "#/components/schemas/Listener"}]}}
        pools: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Pool"}, {$ref: "#/components/schemas/Pool"}]}}
        vip_vnic_type: {type: string, enum: [normal]}
        flavor_id: {type: "null"}
        availability_zone: {type: "null"}
        vip_qos_policy_id: {type: "null"}
        additional_vips: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}
        vip_sg_ids: {type: array, items: {type: string}}
      additionalProperties: false
    LoadBalancer.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        provider: {type: string, enum: [ovn, amphora, amphorav2, octavia], default: ovn}
        vip_address: {type: string, format: ip-address}
        vip_port_id: {type: string, format: uuid}
        vip_subnet_id: {type: string, format: uuid}
        vip_network_id: {type: string, format: uuid}
        listeners: {type: array, items: {$ref: "#/components/schemas/Listener.request"}, maxItems: 100}
        pools: {type: array, items: {$ref: "#/components/schemas/Pool.request"}, maxItems: 100}
        flavor_id: {type: "null"}
        availability_zone: {type: "null"}
        vip_qos_policy_id: {type: "null"}
        additional_vips: {type: array, items: {$ref: "#/components/schemas/EmptyDocument.request"}, const: []}
        vip_sg_ids: {type: array, items: {type: string}, const: []}
      additionalProperties: false
    LoadBalancer.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        flavor_id: {type: "null"}
        availability_zone: {type: "null"}
        vip_qos_policy_id: {type: "null"}
        additional_vips: {type: array, items: {$ref: "#/components/schemas/EmptyDocument.request"}, const: []}
        vip_sg_ids: {type: array, items: {type: string}, const: []}
      additionalProperties: false
    Member:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer}
        subnet_id: {type: [string, "null"]}
        weight: {type: integer}
        backup: {type: boolean}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"]}
        request_sriov: {type: boolean}
        vnic_type: {type: string, enum: [normal]}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, address, protocol_port, subnet_id, weight, backup, monitor_address, monitor_port, request_sriov, vnic_type]
      additionalProperties: false
    Member.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer}
        subnet_id: {type: [string, "null"]}
        weight: {type: integer}
        backup: {type: boolean}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"]}
        request_sriov: {type: boolean}
        vnic_type: {type: string, enum: [normal]}
      additionalProperties: false
    Member.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer, minimum: 1, maximum: 65535}
        subnet_id: {type: [string, "null"], format: uuid}
        weight: {type: integer, minimum: 0, maximum: 256, default: 1}
        backup: {type: boolean, default: false}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        request_sriov: {type: boolean, const: false, default: false}
      required: [address, protocol_port]
      additionalProperties: false
    Member.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        weight: {type: integer, minimum: 0, maximum: 256}
        backup: {type: boolean}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        request_sriov: {type: boolean, const: false}
      additionalProperties: false
    MemberStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer}
      required: [id, name, provisioning_status, operating_status, address, protocol_port]
      additionalProperties: false
    NetworkQuotaRequest.request:
      type: object
      properties: {force: {}, check_limit: {}}
      additionalProperties: {type: [integer, "null"], minimum: -1, maximum: 2147483647}
    OctaviaErrorView:
      type: object
      properties: {faultcode: {type: string}, faultstring: {type: string}, debuginfo: {type: "null"}}
      required: [faultcode, faultstring, debuginfo]
      additionalProperties: false
    PartReference.Networking.L7Policy: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    PartReference.Networking.L7Rule: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    PartReference.Networking.Listener: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    PartReference.Networking.LoadBalancer: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    PartReference.Networking.Member: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    PartReference.Networking.Pool: {type: object, properties: {id: {type: string}}, required: [id], additionalProperties: false}
    Pool:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        loadbalancer_id: {type: string}
        protocol: {type: string, enum: [HTTP, HTTPS, PROXY, PROXYV2, TCP, UDP]}
        lb_algorithm: {type: string, enum: [ROUND_ROBIN, LEAST_CONNECTIONS, SOURCE_IP, SOURCE_IP_PORT]}
        session_persistence: {anyOf: [{$ref: "#/components/schemas/SessionPersistence"}, {type: "null"}]}
        tls_enabled: {type: boolean}
        tls_container_ref: {type: [string, "null"]}
        ca_tls_container_ref: {type: [string, "null"]}
        crl_container_ref: {type: [string, "null"]}
        tls_ciphers: {type: [string, "null"]}
        tls_versions: {type: [array, "null"], items: {type: string}}
        alpn_protocols: {type: [array, "null"], items: {type: string}}
        members: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Member"}, {$ref: "#/components/schemas/Member"}]}}
        healthmonitor: {anyOf: [{$ref: "#/components/schemas/HealthMonitor"}, {type: "null"}]}
        healthmonitor_id: {type: [string, "null"]}
        listeners: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.Listener"}}
        loadbalancers: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.LoadBalancer"}}
      required: [id, project_id, tenant_id, name, description, admin_state_up, tags, provisioning_status, operating_status, created_at, updated_at, revision_number, loadbalancer_id, protocol, lb_algorithm, session_persistence, tls_enabled, tls_container_ref, ca_tls_container_ref, crl_container_ref, tls_ciphers, tls_versions, alpn_protocols, members, healthmonitor_id, listeners, loadbalancers]
      additionalProperties: false
    Pool.Named.request: {type: object, properties: {name: {type: string, maxLength: 255}}, required: [name], additionalProperties: false}
    Pool.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        name: {type: string}
        description: {type: string}
        admin_state_up: {type: boolean}
        tags: {type: array, items: {type: string}}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        loadbalancer_id: {type: string}
        protocol: {type: string, enum: [HTTP, HTTPS, PROXY, PROXYV2, TCP, UDP]}
        lb_algorithm: {type: string, enum: [ROUND_ROBIN, LEAST_CONNECTIONS, SOURCE_IP, SOURCE_IP_PORT]}
        session_persistence: {anyOf: [{$ref: "#/components/schemas/SessionPersistence"}, {type: "null"}]}
        tls_enabled: {type: boolean}
        tls_container_ref: {type: [string, "null"]}
        ca_tls_container_ref: {type: [string, "null"]}
        crl_container_ref: {type: [string, "null"]}
        tls_ciphers: {type: [string, "null"]}
        tls_versions: {type: [array, "null"], items: {type: string}}
        alpn_protocols: {type: [array, "null"], items: {type: string}}
        members: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PartReference.Networking.Member"}, {$ref: "#/components/schemas/Member"}]}}
        healthmonitor: {anyOf: [{$ref: "#/components/schemas/HealthMonitor"}, {type: "null"}]}
        healthmonitor_id: {type: [string, "null"]}
        listeners: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.Listener"}}
        loadbalancers: {type: array, items: {$ref: "#/components/schemas/PartReference.Networking.LoadBalancer"}}
      additionalProperties: false
    Pool.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        loadbalancer_id: {type: string, format: uuid}
        listener_id: {type: [string, "null"], format: uuid}
        protocol: {type: string, enum: [HTTP, HTTPS, PROXY, PROXYV2, TCP, UDP], maxLength: 255}
        lb_algorithm: {type: string, enum: [ROUND_ROBIN, LEAST_CONNECTIONS, SOURCE_IP, SOURCE_IP_PORT]}
        session_persistence: {anyOf: [{$ref: "#/components/schemas/SessionPersistence.request"}, {type: "null"}]}
        tls_enabled: {type: boolean, default: false}
        tls_container_ref: {type: [string, "null"], maxLength: 255}
        ca_tls_container_ref: {type: [string, "null"], maxLength: 255}
        crl_container_ref: {type: [string, "null"], maxLength: 255}
        tls_ciphers: {type: [string, "null"], maxLength: 2048, pattern: "^[A-Za-z0-9:+\\-_!@=,]*$"}
        tls_versions: {type: [array, "null"], maxItems: 4, items: {type: string, enum: [TLSv1, TLSv1.1, TLSv1.2, TLSv1.3]}}
        alpn_protocols: {type: [array, "null"], maxItems: 3, items: {type: string, enum: [h2, http/1.1, http/1.0]}}
        members: {type: array, items: {$ref: "#/components/schemas/Member.request"}, maxItems: 1000}
        healthmonitor: {anyOf: [{$ref: "#/components/schemas/HealthMonitor.request"}, {type: "null"}]}
      required: [protocol, lb_algorithm]
      additionalProperties: false
    Pool.update:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        lb_algorithm: {type: string, enum: [ROUND_ROBIN, LEAST_CONNECTIONS, SOURCE_IP, SOURCE_IP_PORT]}
        session_persistence: {anyOf: [{$ref: "#/components/schemas/SessionPersistence.request"}, {type: "null"}]}
        tls_enabled: {type: boolean}
        tls_container_ref: {type: [string, "null"], maxLength: 255}
        ca_tls_container_ref: {type: [string, "null"], maxLength: 255}
        crl_container_ref: {type: [string, "null"], maxLength: 255}
        tls_ciphers: {type: [string, "null"], maxLength: 2048, pattern: "^[A-Za-z0-9:+\\-_!@=,]*$"}
        tls_versions: {type: [array, "null"], maxItems: 4, items: {type: string, enum: [TLSv1, TLSv1.1, TLSv1.2, TLSv1.3]}}
        alpn_protocols: {type: [array, "null"], maxItems: 3, items: {type: string, enum: [h2, http/1.1, http/1.0]}}
      additionalProperties: false
    PoolStatus:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        provisioning_status: {type: string, enum: [ACTIVE, PENDING_CREATE, PENDING_UPDATE, ERROR]}
        operating_status: {type: string, enum: [ONLINE, OFFLINE, DEGRADED, DRAINING, ERROR, NO_MONITOR]}
        members: {type: array, items: {$ref: "#/components/schemas/MemberStatus"}}
        health_monitor: {anyOf: [{$ref: "#/components/schemas/HealthMonitorStatus"}, {type: "null"}]}
      required: [id, name, provisioning_status, operating_status, members]
      additionalProperties: false
    QuotaUsageView:
      type: object
      properties: {limit: {type: integer}, used: {type: integer}, reserved: {type: integer}}
      required: [limit, used, reserved]
      additionalProperties: false
    QuotaView: {type: object, properties: {project_id: {type: [string, "null"]}, tenant_id: {type: [string, "null"]}}, additionalProperties: {type: integer}}
    ReplaceMembersRequest.request:
      type: object
      properties: {members: {type: array, items: {$ref: "#/components/schemas/Member.request"}, maxItems: 1000}}
      required: [members]
    SessionPersistence:
      type: object
      properties:
        type: {type: string, enum: [SOURCE_IP, HTTP_COOKIE, APP_COOKIE]}
        cookie_name: {type: [string, "null"]}
        persistence_timeout: {type: "null"}
        persistence_granularity: {type: "null"}
      required: [type]
      additionalProperties: false
    SessionPersistence.request:
      type: object
      properties:
        type: {type: string, enum: [SOURCE_IP, HTTP_COOKIE, APP_COOKIE]}
        cookie_name: {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9\\-_.!*+~]*$"}
        persistence_timeout: {type: "null"}
        persistence_granularity: {type: "null"}
      required: [type]
      additionalProperties: false
    TrafficView:
      type: object
      properties:
        active_connections: {type: integer}
        bytes_in: {type: integer}
        bytes_out: {type: integer}
        request_errors: {type: integer}
        total_connections: {type: integer}
      required: [active_connections, bytes_in, bytes_out, request_errors, total_connections]
      additionalProperties: false
