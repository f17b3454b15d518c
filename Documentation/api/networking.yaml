# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort networking API"
  version: "1"
servers: [{url: "/networking"}]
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
  "/v2.0":
    get:
      x-rule: get_resources
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resources: {type: array, items: {$ref: "#/components/schemas/Discovery.ResourceView"}}}
                required: [resources]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/address-groups":
    get:
      x-rule: get_address_group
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  address_groups: {type: array, items: {$ref: "#/components/schemas/AddressGroup.partial"}}
                  address_groups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [address_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_address_group
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {address_group: {$ref: "#/components/schemas/AddressGroup.request"}}, required: [address_group]}
              - {type: object, properties: {address_groups: {type: array, items: {anyOf: [{$ref: "#/components/schemas/AddressGroup.request"}, {type: object, properties: {address_group: {$ref: "#/components/schemas/AddressGroup.request"}}, required: [address_group]}]}}}, required: [address_groups]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {address_group: {$ref: "#/components/schemas/AddressGroup"}}, required: [address_group], additionalProperties: false}
                - {type: object, properties: {address_groups: {type: array, items: {$ref: "#/components/schemas/AddressGroup"}}}, required: [address_groups], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/address-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_address_group
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_group: {$ref: "#/components/schemas/AddressGroup.partial"}}
                required: [address_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_address_group
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {address_group: {$ref: "#/components/schemas/AddressGroup.update"}}, required: [address_group]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_group: {$ref: "#/components/schemas/AddressGroup"}}
                required: [address_group]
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
      x-rule: delete_address_group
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
  "/v2.0/address-groups/{id}/add_addresses":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: add_addresses_address_group
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/GroupAddresses.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_group: {$ref: "#/components/schemas/AddressGroup"}}
                required: [address_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/address-groups/{id}/remove_addresses":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: remove_addresses_address_group
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/GroupAddresses.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_group: {$ref: "#/components/schemas/AddressGroup"}}
                required: [address_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/address-scopes":
    get:
      x-rule: get_address_scope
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: ip_version, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  address_scopes: {type: array, items: {$ref: "#/components/schemas/AddressScope.partial"}}
                  address_scopes_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [address_scopes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_address_scope
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {address_scope: {$ref: "#/components/schemas/AddressScope.request"}}, required: [address_scope]}
              - {type: object, properties: {address_scopes: {type: array, items: {anyOf: [{$ref: "#/components/schemas/AddressScope.request"}, {type: object, properties: {address_scope: {$ref: "#/components/schemas/AddressScope.request"}}, required: [address_scope]}]}}}, required: [address_scopes]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {address_scope: {$ref: "#/components/schemas/AddressScope"}}, required: [address_scope], additionalProperties: false}
                - {type: object, properties: {address_scopes: {type: array, items: {$ref: "#/components/schemas/AddressScope"}}}, required: [address_scopes], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/address-scopes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_address_scope
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_scope: {$ref: "#/components/schemas/AddressScope.partial"}}
                required: [address_scope]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_address_scope
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {address_scope: {$ref: "#/components/schemas/AddressScope.update"}}, required: [address_scope]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {address_scope: {$ref: "#/components/schemas/AddressScope"}}
                required: [address_scope]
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
      x-rule: delete_address_scope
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
  "/v2.0/agents":
    get:
      x-rule: get_agent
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
      - {name: binary, in: query, schema: {type: array, items: {type: string}}}
      - {name: topic, in: query, schema: {type: array, items: {type: string}}}
      - {name: alive, in: query, schema: {type: boolean}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: agent_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: host, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: started_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  agents: {type: array, items: {$ref: "#/components/schemas/NetworkAgentView.partial"}}
                  agents_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [agents]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/agents/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_agent
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {agent: {$ref: "#/components/schemas/NetworkAgentView.partial"}}
                required: [agent]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_agent
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {type: object, properties: {agent: {$ref: "#/components/schemas/Agent.update"}}, required: [agent]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {agent: {$ref: "#/components/schemas/NetworkAgentView"}}, required: [agent], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_agent
      x-roles: [admin]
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
  "/v2.0/auto-allocated-topology/{project}":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: get_auto_allocated_topology
      x-roles: [member]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {auto_allocated_topology: {$ref: "#/components/schemas/AutomaticTopologyView"}}
                required: [auto_allocated_topology]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: get_auto_allocated_topology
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
  "/v2.0/availability_zones":
    get:
      x-rule: get_availability_zone
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource, in: query, schema: {type: array, items: {type: string}}}
      - {name: state, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availability_zones: {type: array, items: {$ref: "#/components/schemas/Reports.ZoneView.partial"}}}
                required: [availability_zones]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/default-security-group-rules":
    get:
      x-rule: get_default_security_group_rule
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: direction, in: query, schema: {type: array, items: {type: string}}}
      - {name: ethertype, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_range_max, in: query, schema: {type: array, items: {type: integer}}}
      - {name: port_range_min, in: query, schema: {type: array, items: {type: integer}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: remote_group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: remote_ip_prefix, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: used_in_default_sg, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: used_in_non_default_sg, in: query, schema: {type: array, items: {type: boolean}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  default_security_group_rules: {type: array, items: {$ref: "#/components/schemas/DefaultSecurityGroupRule.partial"}}
                  default_security_group_rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [default_security_group_rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_default_security_group_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {default_security_group_rule: {$ref: "#/components/schemas/DefaultSecurityGroupRule.request"}}, required: [default_security_group_rule]}
              - {type: object, properties: {default_security_group_rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/DefaultSecurityGroupRule.request"}, {type: object, properties: {default_security_group_rule: {$ref: "#/components/schemas/DefaultSecurityGroupRule.request"}}, required: [default_security_group_rule]}]}}}, required: [default_security_group_rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {default_security_group_rule: {$ref: "#/components/schemas/DefaultSecurityGroupRule"}}, required: [default_security_group_rule], additionalProperties: false}
                - {type: object, properties: {default_security_group_rules: {type: array, items: {$ref: "#/components/schemas/DefaultSecurityGroupRule"}}}, required: [default_security_group_rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/default-security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_default_security_group_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {default_security_group_rule: {$ref: "#/components/schemas/DefaultSecurityGroupRule.partial"}}
                required: [default_security_group_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_default_security_group_rule
      x-roles: [admin]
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
  "/v2.0/extensions":
    get:
      x-rule: get_extensions
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extensions: {type: array, items: {$ref: "#/components/schemas/Discovery.ExtensionView"}}}
                required: [extensions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/extensions/{alias}":
    parameters: [{$ref: "#/components/parameters/alias"}]
    get:
      x-rule: get_extensions
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extension: {$ref: "#/components/schemas/Discovery.ExtensionView"}}
                required: [extension]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/floatingip-pools":
    get:
      x-rule: get_floatingip_pool
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: cidr, in: query, schema: {type: array, items: {type: string}}}
      - {name: network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: subnet_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: subnet_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floatingip_pools: {type: array, items: {$ref: "#/components/schemas/Reports.FloatingIPPoolView.partial"}}}
                required: [floatingip_pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/floatingip_pools":
    get:
      x-rule: get_floatingip_pool
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: cidr, in: query, schema: {type: array, items: {type: string}}}
      - {name: network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: subnet_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: subnet_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floatingip_pools: {type: array, items: {$ref: "#/components/schemas/Reports.FloatingIPPoolView.partial"}}}
                required: [floatingip_pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/floatingips":
    get:
      x-rule: get_floatingip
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: dns_domain, in: query, schema: {type: array, items: {type: string}}}
      - {name: dns_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: fixed_ip_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: floating_ip_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: floating_network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: router_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  floatingips: {type: array, items: {$ref: "#/components/schemas/FloatingIPView.partial"}}
                  floatingips_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [floatingips]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_floatingip
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView.request"}}, required: [floatingip]}
              - {type: object, properties: {floatingips: {type: array, items: {anyOf: [{$ref: "#/components/schemas/FloatingIPView.request"}, {type: object, properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView.request"}}, required: [floatingip]}]}}}, required: [floatingips]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView"}}, required: [floatingip], additionalProperties: false}
                - {type: object, properties: {floatingips: {type: array, items: {$ref: "#/components/schemas/FloatingIPView"}}}, required: [floatingips], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/floatingips/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_floatingip
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView.partial"}}
                required: [floatingip]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_floatingip
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView.update"}}, required: [floatingip]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {floatingip: {$ref: "#/components/schemas/FloatingIPView"}}
                required: [floatingip]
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
      x-rule: delete_floatingip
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
  "/v2.0/floatingips/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_floatingip
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_floatingip
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_floatingip
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_floatingip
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
  "/v2.0/floatingips/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_floatingip
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_floatingip
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_floatingip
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
  "/v2.0/floatingips/{parent}/port_forwardings":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_port_forwarding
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
      - {name: external_port_range, in: query, schema: {type: string}}
      - {name: internal_port_range, in: query, schema: {type: string}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: external_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: internal_ip_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: internal_port, in: query, schema: {type: array, items: {type: integer}}}
      - {name: internal_port_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  port_forwardings: {type: array, items: {$ref: "#/components/schemas/PortForwardingView.partial"}}
                  port_forwardings_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [port_forwardings]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_port_forwarding
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView.request"}}, required: [port_forwarding]}
              - {type: object, properties: {port_forwardings: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PortForwardingView.request"}, {type: object, properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView.request"}}, required: [port_forwarding]}]}}}, required: [port_forwardings]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView"}}, required: [port_forwarding], additionalProperties: false}
                - {type: object, properties: {port_forwardings: {type: array, items: {$ref: "#/components/schemas/PortForwardingView"}}}, required: [port_forwardings], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/floatingips/{parent}/port_forwardings/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_port_forwarding
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView.partial"}}
                required: [port_forwarding]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_port_forwarding
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView.update"}}, required: [port_forwarding]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {port_forwarding: {$ref: "#/components/schemas/PortForwardingView"}}
                required: [port_forwarding]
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
      x-rule: delete_port_forwarding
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
  "/v2.0/network-ip-availabilities":
    get:
      x-rule: get_network_ip_availability
      x-roles: [admin, system-reader]
      parameters:
      - {name: network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: network_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: ip_version, in: query, schema: {}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {network_ip_availabilities: {type: array, items: {$ref: "#/components/schemas/IPAvailability.NetworkUsage"}}}
                required: [network_ip_availabilities]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/network-ip-availabilities/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_network_ip_availability
      x-roles: [admin, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {network_ip_availability: {$ref: "#/components/schemas/IPAvailability.NetworkUsage"}}
                required: [network_ip_availability]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/networks":
    get:
      x-rule: get_network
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
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: dns_domain, in: query, schema: {type: array, items: {type: string}}}
      - {name: external_dhcp, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: is_default, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: mtu, in: query, schema: {type: array, items: {type: integer}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_security_enabled, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: "provider:network_type", in: query, schema: {type: array, items: {type: string}}}
      - {name: "provider:physical_network", in: query, schema: {type: array, items: {type: string}}}
      - {name: "provider:segmentation_id", in: query, schema: {type: array, items: {type: integer}}}
      - {name: qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: "router:external", in: query, schema: {type: array, items: {type: boolean}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  networks: {type: array, items: {$ref: "#/components/schemas/NetworkView.partial"}}
                  networks_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [networks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_network
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {network: {$ref: "#/components/schemas/NetworkView.request"}}, required: [network]}
              - {type: object, properties: {networks: {type: array, items: {anyOf: [{$ref: "#/components/schemas/NetworkView.request"}, {type: object, properties: {network: {$ref: "#/components/schemas/NetworkView.request"}}, required: [network]}]}}}, required: [networks]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {network: {$ref: "#/components/schemas/NetworkView"}}, required: [network], additionalProperties: false}
                - {type: object, properties: {networks: {type: array, items: {$ref: "#/components/schemas/NetworkView"}}}, required: [networks], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/networks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_network
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {network: {$ref: "#/components/schemas/NetworkView.partial"}}
                required: [network]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_network
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {network: {$ref: "#/components/schemas/NetworkView.update"}}, required: [network]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {network: {$ref: "#/components/schemas/NetworkView"}}, required: [network], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_network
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
  "/v2.0/networks/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_network
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_network
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_network
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_network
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
  "/v2.0/networks/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_network
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_network
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_network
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
  "/v2.0/policies/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_qos_policy
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_qos_policy
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_qos_policy
      x-roles: [admin]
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
  "/v2.0/policies/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_qos_policy
      x-roles: [admin]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_qos_policy
      x-roles: [admin]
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
  "/v2.0/ports":
    get:
      x-rule: get_port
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
      - {name: fixed_ips, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: allowed_address_pairs, in: query, schema: {type: array, items: {type: string}}}
      - {name: "binding:host_id", in: query, schema: {type: array, items: {type: string}}}
      - {name: "binding:vif_type", in: query, schema: {type: array, items: {type: string}}}
      - {name: "binding:vnic_type", in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: device_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: device_owner, in: query, schema: {type: array, items: {type: string}}}
      - {name: dns_domain, in: query, schema: {type: array, items: {type: string}}}
      - {name: dns_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: mac_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: observed_address, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_security_enabled, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: security_groups, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  ports: {type: array, items: {$ref: "#/components/schemas/PortView.partial"}}
                  ports_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [ports]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_port
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {port: {$ref: "#/components/schemas/PortView.request"}}, required: [port]}
              - {type: object, properties: {ports: {type: array, items: {anyOf: [{$ref: "#/components/schemas/PortView.request"}, {type: object, properties: {port: {$ref: "#/components/schemas/PortView.request"}}, required: [port]}]}}}, required: [ports]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {port: {$ref: "#/components/schemas/PortView"}}, required: [port], additionalProperties: false}
                - {type: object, properties: {ports: {type: array, items: {$ref: "#/components/schemas/PortView"}}}, required: [ports], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/ports/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_port
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {port: {$ref: "#/components/schemas/PortView.partial"}}, required: [port], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_port
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {port: {$ref: "#/components/schemas/PortView.update"}}, required: [port]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {port: {$ref: "#/components/schemas/PortView"}}, required: [port], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_port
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
  "/v2.0/ports/{id}/bindings":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_port_binding
      x-roles: [admin, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {bindings: {type: array, items: {$ref: "#/components/schemas/PortBindingView"}}}
                required: [bindings]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_binding_port
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView.request"}}, required: [binding]}}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView"}}, required: [binding], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/ports/{id}/bindings/{host}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/host"}]
    get:
      x-rule: get_port_binding
      x-roles: [admin, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView"}}, required: [binding], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_binding_port
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView.update"}}, required: [binding]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView"}}, required: [binding], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_binding_port
      x-roles: [admin]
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
  "/v2.0/ports/{id}/bindings/{host}/activate":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/host"}]
    put:
      x-rule: activate_binding_port
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {binding: {$ref: "#/components/schemas/PortBindingView"}}, required: [binding], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/ports/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_port
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_port
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_port
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_port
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
  "/v2.0/ports/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_port
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_port
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_port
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
  "/v2.0/qos/alias-bandwidth-limit-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_bandwidth_limit_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.partial"}}
                required: [alias_bandwidth_limit_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_bandwidth_limit_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.update"}}
              required: [alias_bandwidth_limit_rule]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule"}}
                required: [alias_bandwidth_limit_rule]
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
      x-rule: delete_bandwidth_limit_rule
      x-roles: [admin]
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
  "/v2.0/qos/alias-dscp-marking-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_dscp_marking_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.partial"}}
                required: [alias_dscp_marking_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_dscp_marking_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.update"}}
              required: [alias_dscp_marking_rule]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule"}}
                required: [alias_dscp_marking_rule]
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
      x-rule: delete_dscp_marking_rule
      x-roles: [admin]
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
  "/v2.0/qos/alias_bandwidth_limit_rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_bandwidth_limit_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.partial"}}
                required: [alias_bandwidth_limit_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_bandwidth_limit_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.update"}}
              required: [alias_bandwidth_limit_rule]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule"}}
                required: [alias_bandwidth_limit_rule]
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
      x-rule: delete_bandwidth_limit_rule
      x-roles: [admin]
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
  "/v2.0/qos/alias_dscp_marking_rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_dscp_marking_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.partial"}}
                required: [alias_dscp_marking_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_dscp_marking_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.update"}}
              required: [alias_dscp_marking_rule]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {alias_dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule"}}
                required: [alias_dscp_marking_rule]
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
      x-rule: delete_dscp_marking_rule
      x-roles: [admin]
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
  "/v2.0/qos/policies":
    get:
      x-rule: get_qos_policy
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: is_default, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  policies: {type: array, items: {$ref: "#/components/schemas/QoSPolicy.partial"}}
                  policies_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [policies]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_qos_policy
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy.request"}}, required: [policy]}
              - {type: object, properties: {policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/QoSPolicy.request"}, {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy.request"}}, required: [policy]}]}}}, required: [policies]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy"}}, required: [policy], additionalProperties: false}
                - {type: object, properties: {policies: {type: array, items: {$ref: "#/components/schemas/QoSPolicy"}}}, required: [policies], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/qos/policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy.partial"}}, required: [policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_qos_policy
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy.update"}}, required: [policy]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {policy: {$ref: "#/components/schemas/QoSPolicy"}}, required: [policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_qos_policy
      x-roles: [admin]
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
  "/v2.0/qos/policies/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_qos_policy
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_qos_policy
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_qos_policy
      x-roles: [admin]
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
  "/v2.0/qos/policies/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_qos_policy
      x-roles: [admin]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_qos_policy
      x-roles: [admin]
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
  "/v2.0/qos/policies/{parent}/bandwidth_limit_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_bandwidth_limit_rule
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: direction, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: max_burst_kbps, in: query, schema: {type: array, items: {type: integer}}}
      - {name: max_kbps, in: query, schema: {type: array, items: {type: integer}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  bandwidth_limit_rules: {type: array, items: {$ref: "#/components/schemas/BandwidthLimitRule.partial"}}
                  bandwidth_limit_rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [bandwidth_limit_rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_bandwidth_limit_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.request"}}, required: [bandwidth_limit_rule]}
              - {type: object, properties: {bandwidth_limit_rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/BandwidthLimitRule.request"}, {type: object, properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.request"}}, required: [bandwidth_limit_rule]}]}}}, required: [bandwidth_limit_rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule"}}, required: [bandwidth_limit_rule], additionalProperties: false}
                - {type: object, properties: {bandwidth_limit_rules: {type: array, items: {$ref: "#/components/schemas/BandwidthLimitRule"}}}, required: [bandwidth_limit_rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/qos/policies/{parent}/bandwidth_limit_rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_bandwidth_limit_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.partial"}}
                required: [bandwidth_limit_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_bandwidth_limit_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule.update"}}
              required: [bandwidth_limit_rule]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {bandwidth_limit_rule: {$ref: "#/components/schemas/BandwidthLimitRule"}}
                required: [bandwidth_limit_rule]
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
      x-rule: delete_bandwidth_limit_rule
      x-roles: [admin]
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
  "/v2.0/qos/policies/{parent}/dscp_marking_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_dscp_marking_rule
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: dscp_mark, in: query, schema: {type: array, items: {type: integer}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: qos_policy_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  dscp_marking_rules: {type: array, items: {$ref: "#/components/schemas/DSCPMarkingRule.partial"}}
                  dscp_marking_rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [dscp_marking_rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_dscp_marking_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.request"}}, required: [dscp_marking_rule]}
              - {type: object, properties: {dscp_marking_rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/DSCPMarkingRule.request"}, {type: object, properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.request"}}, required: [dscp_marking_rule]}]}}}, required: [dscp_marking_rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule"}}, required: [dscp_marking_rule], additionalProperties: false}
                - {type: object, properties: {dscp_marking_rules: {type: array, items: {$ref: "#/components/schemas/DSCPMarkingRule"}}}, required: [dscp_marking_rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/qos/policies/{parent}/dscp_marking_rules/{id}":
    parameters: [{$ref: "#/components/parameters/parent"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_dscp_marking_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.partial"}}
                required: [dscp_marking_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_dscp_marking_rule
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule.update"}}, required: [dscp_marking_rule]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {dscp_marking_rule: {$ref: "#/components/schemas/DSCPMarkingRule"}}
                required: [dscp_marking_rule]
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
      x-rule: delete_dscp_marking_rule
      x-roles: [admin]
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
  "/v2.0/qos/policies/{parent}/minimum_bandwidth_rules":
    parameters: [{$ref: "#/components/parameters/parent"}]
    get:
      x-rule: get_qos_policy
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {minimum_bandwidth_rules: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}}
                required: [minimum_bandwidth_rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_minimum_bandwidth_rule
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/qos/rule-types":
    get:
      x-rule: get_rule_type
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: all_rules, in: query, schema: {type: array, items: {type: string}}}
      - {name: all_supported, in: query, schema: {type: array, items: {type: string}}}
      - {name: type, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rule_types: {type: array, items: {$ref: "#/components/schemas/QoSRuleTypeView.partial"}}}
                required: [rule_types]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/qos/rule-types/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get:
      x-rule: get_rule_type
      x-roles: [admin, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rule_type: {$ref: "#/components/schemas/QoSRuleTypeView"}}
                required: [rule_type]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/quotas":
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
  "/v2.0/quotas/defaults":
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
  "/v2.0/quotas/project":
    get:
      x-rule: get_quota
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {project: {$ref: "#/components/schemas/Discovery.OwnProjectView"}}
                required: [project]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/quotas/tenant":
    get:
      x-rule: get_quota
      x-roles: [reader, system-reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {tenant: {$ref: "#/components/schemas/Discovery.OwnProjectView"}}
                required: [tenant]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/quotas/{project}":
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
        "200":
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
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/quotas/{project}/default":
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
  "/v2.0/quotas/{project}/details":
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
  "/v2.0/rbac-policies":
    get:
      x-rule: get_rbac_policy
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
      - {name: action, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: object_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: object_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: target_tenant, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  rbac_policies: {type: array, items: {$ref: "#/components/schemas/RBACPolicy.partial"}}
                  rbac_policies_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [rbac_policies]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_rbac_policy
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy.request"}}, required: [rbac_policy]}
              - {type: object, properties: {rbac_policies: {type: array, items: {anyOf: [{$ref: "#/components/schemas/RBACPolicy.request"}, {type: object, properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy.request"}}, required: [rbac_policy]}]}}}, required: [rbac_policies]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy"}}, required: [rbac_policy], additionalProperties: false}
                - {type: object, properties: {rbac_policies: {type: array, items: {$ref: "#/components/schemas/RBACPolicy"}}}, required: [rbac_policies], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/rbac-policies/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_rbac_policy
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy.partial"}}
                required: [rbac_policy]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_rbac_policy
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy.update"}}, required: [rbac_policy]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {rbac_policy: {$ref: "#/components/schemas/RBACPolicy"}}, required: [rbac_policy], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_rbac_policy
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
  "/v2.0/routers":
    get:
      x-rule: get_router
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
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  routers: {type: array, items: {$ref: "#/components/schemas/RouterView.partial"}}
                  routers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [routers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_router
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {router: {$ref: "#/components/schemas/RouterView.request"}}, required: [router]}
              - {type: object, properties: {routers: {type: array, items: {anyOf: [{$ref: "#/components/schemas/RouterView.request"}, {type: object, properties: {router: {$ref: "#/components/schemas/RouterView.request"}}, required: [router]}]}}}, required: [routers]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {router: {$ref: "#/components/schemas/RouterView"}}, required: [router], additionalProperties: false}
                - {type: object, properties: {routers: {type: array, items: {$ref: "#/components/schemas/RouterView"}}}, required: [routers], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/routers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_router
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {router: {$ref: "#/components/schemas/RouterView.partial"}}, required: [router], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_router
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {router: {$ref: "#/components/schemas/RouterView.update"}}, required: [router]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {router: {$ref: "#/components/schemas/RouterView"}}, required: [router], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_router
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
  "/v2.0/routers/{id}/add_extraroutes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: add_extraroutes_router
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {router: {$ref: "#/components/schemas/ExtraRoutes.request"}}, required: [router]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {router: {$ref: "#/components/schemas/RouterView"}}, required: [router], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/routers/{id}/add_router_interface":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: add_interface_router
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RouterInterfaceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RouterInterfaceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/routers/{id}/remove_extraroutes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: remove_extraroutes_router
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {router: {$ref: "#/components/schemas/ExtraRoutes.request"}}, required: [router]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {router: {$ref: "#/components/schemas/RouterView"}}, required: [router], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/routers/{id}/remove_router_interface":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: remove_interface_router
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RouterInterfaceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/RouterInterfaceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/routers/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_router
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_router
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_router
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_router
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
  "/v2.0/routers/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_router
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_router
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_router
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
  "/v2.0/saved-ports/restore":
    post:
      x-rule: create_port
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {restoration: {$ref: "#/components/schemas/PortRestoration.request"}}, required: [restoration]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {restoration: {$ref: "#/components/schemas/PortRestorationView"}}
                required: [restoration]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/saved-ports/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_port
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {saved_port: {$ref: "#/components/schemas/SavedPort"}}, required: [saved_port], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/security-group-rules":
    get:
      x-rule: get_security_group_rule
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: direction, in: query, schema: {type: array, items: {type: string}}}
      - {name: ethertype, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: normalized_cidr, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_range_max, in: query, schema: {type: array, items: {type: integer}}}
      - {name: port_range_min, in: query, schema: {type: array, items: {type: integer}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: protocol, in: query, schema: {type: array, items: {type: string}}}
      - {name: remote_address_group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: remote_group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: remote_ip_prefix, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: security_group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  security_group_rules: {type: array, items: {$ref: "#/components/schemas/SecurityGroupRuleView.partial"}}
                  security_group_rules_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [security_group_rules]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_security_group_rule
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {security_group_rule: {$ref: "#/components/schemas/SecurityGroupRuleView.request"}}, required: [security_group_rule]}
              - {type: object, properties: {security_group_rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/SecurityGroupRuleView.request"}, {type: object, properties: {security_group_rule: {$ref: "#/components/schemas/SecurityGroupRuleView.request"}}, required: [security_group_rule]}]}}}, required: [security_group_rules]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {security_group_rule: {$ref: "#/components/schemas/SecurityGroupRuleView"}}, required: [security_group_rule], additionalProperties: false}
                - {type: object, properties: {security_group_rules: {type: array, items: {$ref: "#/components/schemas/SecurityGroupRuleView"}}}, required: [security_group_rules], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/security-group-rules/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_security_group_rule
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group_rule: {$ref: "#/components/schemas/SecurityGroupRuleView.partial"}}
                required: [security_group_rule]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_security_group_rule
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
  "/v2.0/security-groups":
    get:
      x-rule: get_security_group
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
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: stateful, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  security_groups: {type: array, items: {$ref: "#/components/schemas/SecurityGroupView.partial"}}
                  security_groups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [security_groups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_security_group
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView.request"}}, required: [security_group]}
              - {type: object, properties: {security_groups: {type: array, items: {anyOf: [{$ref: "#/components/schemas/SecurityGroupView.request"}, {type: object, properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView.request"}}, required: [security_group]}]}}}, required: [security_groups]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView"}}, required: [security_group], additionalProperties: false}
                - {type: object, properties: {security_groups: {type: array, items: {$ref: "#/components/schemas/SecurityGroupView"}}}, required: [security_groups], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/security-groups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_security_group
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView.partial"}}
                required: [security_group]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_security_group
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView.update"}}, required: [security_group]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {security_group: {$ref: "#/components/schemas/SecurityGroupView"}}
                required: [security_group]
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
      x-rule: delete_security_group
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
  "/v2.0/security-groups/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_security_group
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_security_group
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_security_group
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_security_group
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
  "/v2.0/security-groups/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_security_group
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_security_group
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_security_group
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
  "/v2.0/service-providers":
    get:
      x-rule: get_service_provider
      x-roles: [reader, system-reader]
      parameters:
      - {name: fields, in: query, schema: {type: array, items: {type: string}}}
      - {name: default, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: service_type, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {service_providers: {type: array, items: {$ref: "#/components/schemas/Discovery.ServiceProviderView.partial"}}}
                required: [service_providers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/subnetpools":
    get:
      x-rule: get_subnetpool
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
      - {name: address_scope_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: default_prefixlen, in: query, schema: {type: array, items: {anyOf: [{type: integer}, {type: string}]}}}
      - {name: default_quota, in: query, schema: {type: array, items: {type: integer}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: ip_version, in: query, schema: {type: array, items: {type: integer}}}
      - {name: is_default, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: max_prefixlen, in: query, schema: {type: array, items: {anyOf: [{type: integer}, {type: string}]}}}
      - {name: min_prefixlen, in: query, schema: {type: array, items: {anyOf: [{type: integer}, {type: string}]}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: shared, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  subnetpools: {type: array, items: {$ref: "#/components/schemas/SubnetPool.partial"}}
                  subnetpools_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [subnetpools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_subnetpool
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool.request"}}, required: [subnetpool]}
              - {type: object, properties: {subnetpools: {type: array, items: {anyOf: [{$ref: "#/components/schemas/SubnetPool.request"}, {type: object, properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool.request"}}, required: [subnetpool]}]}}}, required: [subnetpools]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool"}}, required: [subnetpool], additionalProperties: false}
                - {type: object, properties: {subnetpools: {type: array, items: {$ref: "#/components/schemas/SubnetPool"}}}, required: [subnetpools], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/subnetpools/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_subnetpool
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool.partial"}}
                required: [subnetpool]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_subnetpool
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool.update"}}, required: [subnetpool]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {subnetpool: {$ref: "#/components/schemas/SubnetPool"}}, required: [subnetpool], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_subnetpool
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
  "/v2.0/subnetpools/{id}/add_prefixes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: update_subnetpool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/PoolPrefixes.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PoolPrefixes"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/subnetpools/{id}/remove_prefixes":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: update_subnetpool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/PoolPrefixes.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PoolPrefixes"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/subnetpools/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_subnetpool
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_subnetpool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_subnetpool
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_subnetpool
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
  "/v2.0/subnetpools/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_subnetpool
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_subnetpool
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_subnetpool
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
  "/v2.0/subnets":
    get:
      x-rule: get_subnet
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
      - {name: shared, in: query, schema: {type: boolean}}
      - {name: "router:external", in: query, schema: {type: boolean}}
      - {name: cidr, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: enable_dhcp, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: gateway_ip, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: ip_version, in: query, schema: {type: array, items: {type: integer}}}
      - {name: ipv6_address_mode, in: query, schema: {type: array, items: {type: string}}}
      - {name: ipv6_ra_mode, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: network_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: subnetpool_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  subnets: {type: array, items: {$ref: "#/components/schemas/SubnetView.partial"}}
                  subnets_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [subnets]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_subnet
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView.request"}}, required: [subnet]}
              - {type: object, properties: {subnets: {type: array, items: {anyOf: [{$ref: "#/components/schemas/SubnetView.request"}, {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView.request"}}, required: [subnet]}]}}}, required: [subnets]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView"}}, required: [subnet], additionalProperties: false}
                - {type: object, properties: {subnets: {type: array, items: {$ref: "#/components/schemas/SubnetView"}}}, required: [subnets], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/subnets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_subnet
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView.partial"}}, required: [subnet], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_subnet
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView.update"}}, required: [subnet]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {subnet: {$ref: "#/components/schemas/SubnetView"}}, required: [subnet], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_subnet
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
  "/v2.0/subnets/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_subnet
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_subnet
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_subnet
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_subnet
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
  "/v2.0/subnets/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_subnet
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_subnet
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_subnet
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
  "/v2.0/trunks":
    get:
      x-rule: get_trunk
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
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: admin_state_up, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: port_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: revision_number, in: query, schema: {type: array, items: {type: integer}}}
      - {name: tenant_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  trunks: {type: array, items: {$ref: "#/components/schemas/Trunk.partial"}}
                  trunks_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [trunks]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_trunk
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk.request"}}, required: [trunk]}
              - {type: object, properties: {trunks: {type: array, items: {anyOf: [{$ref: "#/components/schemas/Trunk.request"}, {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk.request"}}, required: [trunk]}]}}}, required: [trunks]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk"}}, required: [trunk], additionalProperties: false}
                - {type: object, properties: {trunks: {type: array, items: {$ref: "#/components/schemas/Trunk"}}}, required: [trunks], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/trunks/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_trunk
      x-roles: [reader, system-reader]
      parameters: [{name: fields, in: query, schema: {type: array, items: {type: string}}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk.partial"}}, required: [trunk], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_trunk
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk.update"}}, required: [trunk]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {trunk: {$ref: "#/components/schemas/Trunk"}}, required: [trunk], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_trunk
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
  "/v2.0/trunks/{id}/add_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: update_trunk
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/TrunkSubports.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Trunk"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/trunks/{id}/get_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_trunk
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/TrunkSubports"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/trunks/{id}/remove_subports":
    parameters: [{$ref: "#/components/parameters/id"}]
    put:
      x-rule: update_trunk
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/TrunkSubports.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/Trunk"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2.0/trunks/{id}/tags":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: get_trunk
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: create_tags_trunk
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_trunk
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTags"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_trunk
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
  "/v2.0/trunks/{id}/tags/{tag}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/tag"}]
    get:
      x-rule: get_trunk
      x-roles: [reader, system-reader]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: update_tags_trunk
      x-roles: [member]
      responses:
        "201": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: delete_tags_trunk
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
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    alias: {name: alias, in: path, required: true, schema: {type: string}}
    host: {name: host, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    parent: {name: parent, in: path, required: true, schema: {type: string}}
    project: {name: project, in: path, required: true, schema: {type: string}}
    tag: {name: tag, in: path, required: true, schema: {type: string}}
    type: {name: type, in: path, required: true, schema: {type: string}}
  responses:
    Error:
      description: Error
      content:
        application/json:
          schema:
            type: object
            properties: {NeutronError: {$ref: "#/components/schemas/NeutronErrorView"}}
            required: [NeutronError]
            additionalProperties: false
  schemas:
    AddressGroup:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        addresses: {type: array, items: {type: string}}
        shared: {type: boolean}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, addresses, shared]
      additionalProperties: false
    AddressGroup.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        addresses: {type: array, items: {type: string}}
        shared: {type: boolean}
      additionalProperties: false
    AddressGroup.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        addresses: {type: array, maxItems: 10000, items: {type: string}}
      additionalProperties: false
    AddressGroup.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, name: {type: string, maxLength: 255}}
      additionalProperties: false
    AddressScope:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        ip_version: {type: integer}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, shared, ip_version]
      additionalProperties: false
    AddressScope.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        ip_version: {type: integer}
      additionalProperties: false
    AddressScope.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        shared: {type: boolean, default: false, x-admin: true}
        ip_version: {type: integer, minimum: 4, maximum: 6}
      required: [ip_version]
      additionalProperties: false
    AddressScope.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, name: {type: string, maxLength: 255}, shared: {type: boolean, x-admin: true}}
      additionalProperties: false
    Agent.update: {type: object, properties: {description: {type: string, maxLength: 255}, admin_state_up: {type: boolean}}, additionalProperties: false}
    AutomaticTopologyView:
      type: object
      properties: {id: {type: string}, project_id: {type: string}, tenant_id: {type: string}}
      required: [id, project_id, tenant_id]
      additionalProperties: false
    BandwidthLimitRule:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        qos_policy_id: {type: string}
        type: {type: [string, "null"], enum: [bandwidth_limit, dscp_marking, null]}
        max_kbps: {type: integer}
        max_burst_kbps: {type: integer}
        direction: {type: string, enum: [egress, ingress]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, qos_policy_id, max_kbps, max_burst_kbps, direction]
      additionalProperties: false
    BandwidthLimitRule.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        qos_policy_id: {type: string}
        type: {type: [string, "null"], enum: [bandwidth_limit, dscp_marking, null]}
        max_kbps: {type: integer}
        max_burst_kbps: {type: integer}
        direction: {type: string, enum: [egress, ingress]}
      additionalProperties: false
    BandwidthLimitRule.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        max_kbps: {type: integer, minimum: 1, maximum: 2147483647}
        max_burst_kbps: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        direction: {type: string, enum: [egress, ingress], default: egress}
      required: [max_kbps]
      additionalProperties: false
    BandwidthLimitRule.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        max_kbps: {type: integer, minimum: 1, maximum: 2147483647}
        max_burst_kbps: {type: integer, minimum: 0, maximum: 2147483647}
        direction: {type: string, enum: [egress, ingress]}
      additionalProperties: false
    DSCPMarkingRule:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        qos_policy_id: {type: string}
        type: {type: [string, "null"], enum: [bandwidth_limit, dscp_marking, null]}
        dscp_mark: {type: integer}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, qos_policy_id, dscp_mark]
      additionalProperties: false
    DSCPMarkingRule.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        qos_policy_id: {type: string}
        type: {type: [string, "null"], enum: [bandwidth_limit, dscp_marking, null]}
        dscp_mark: {type: integer}
      additionalProperties: false
    DSCPMarkingRule.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        dscp_mark: {type: integer, minimum: 0, maximum: 63}
      required: [dscp_mark]
      additionalProperties: false
    DSCPMarkingRule.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, dscp_mark: {type: integer, minimum: 0, maximum: 63}}
      additionalProperties: false
    DefaultSecurityGroupRule:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6]}
        protocol: {type: [string, "null"]}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        remote_group_id: {type: [string, "null"]}
        remote_address_group_id: {type: "null"}
        used_in_default_sg: {type: boolean}
        used_in_non_default_sg: {type: boolean}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, direction, ethertype, protocol, port_range_min, port_range_max, remote_ip_prefix, remote_group_id, remote_address_group_id, used_in_default_sg, used_in_non_default_sg]
      additionalProperties: false
    DefaultSecurityGroupRule.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6]}
        protocol: {type: [string, "null"]}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        remote_group_id: {type: [string, "null"]}
        remote_address_group_id: {type: "null"}
        used_in_default_sg: {type: boolean}
        used_in_non_default_sg: {type: boolean}
      additionalProperties: false
    DefaultSecurityGroupRule.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6], default: IPv4}
        protocol: {type: [string, "null"], maxLength: 40}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        remote_group_id: {type: [string, "null"], enum: [PARENT, null]}
        remote_address_group_id: {type: "null"}
        used_in_default_sg: {type: boolean, default: false}
        used_in_non_default_sg: {type: boolean, default: true}
      required: [direction]
      additionalProperties: false
    Discovery.ExtensionView:
      type: object
      properties:
        alias: {type: string}
        name: {type: string}
        description: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        updated: {type: string}
      required: [alias, name, description, links, updated]
      additionalProperties: false
    Discovery.OwnProjectView:
      type: object
      properties: {project_id: {type: [string, "null"]}, tenant_id: {type: [string, "null"]}}
      additionalProperties: false
    Discovery.ResourceView:
      type: object
      properties: {name: {type: string}, collection: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [name, collection, links]
      additionalProperties: false
    Discovery.ServiceProviderView.partial:
      type: object
      properties: {service_type: {type: string}, name: {type: string}, default: {type: boolean}}
      additionalProperties: false
    Discovery.VersionView:
      type: object
      properties: {id: {type: string}, status: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, status, links]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    ExtraRoutes.request:
      type: object
      properties: {routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute.request"}, maxItems: 30}}
      required: [routes]
    FloatingIPView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        qos_policy_id: {type: [string, "null"]}
        floating_network_id: {type: string}
        floating_ip_address: {type: string, format: ip-address}
        port_id: {type: [string, "null"]}
        fixed_ip_address: {type: [string, "null"], format: ip-address}
        router_id: {type: [string, "null"]}
        dns_name: {type: string}
        dns_domain: {type: string}
        port_details: {anyOf: [{$ref: "#/components/schemas/FloatingIPView.PortDetails"}, {type: "null"}]}
        port_forwardings: {type: array, items: {$ref: "#/components/schemas/PortForwardingView"}}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, status, qos_policy_id, floating_network_id, floating_ip_address, port_id, fixed_ip_address, router_id, dns_name, dns_domain, port_details, port_forwardings]
      additionalProperties: false
    FloatingIPView.PortDetails:
      type: object
      properties:
        name: {type: string}
        network_id: {type: string}
        mac_address: {type: string, format: mac-address}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        device_id: {type: string}
        device_owner: {type: string}
      required: [name, network_id, mac_address, admin_state_up, status, device_id, device_owner]
      additionalProperties: false
    FloatingIPView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        qos_policy_id: {type: [string, "null"]}
        floating_network_id: {type: string}
        floating_ip_address: {type: string, format: ip-address}
        port_id: {type: [string, "null"]}
        fixed_ip_address: {type: [string, "null"], format: ip-address}
        router_id: {type: [string, "null"]}
        dns_name: {type: string}
        dns_domain: {type: string}
        port_details: {anyOf: [{$ref: "#/components/schemas/FloatingIPView.PortDetails"}, {type: "null"}]}
        port_forwardings: {type: array, items: {$ref: "#/components/schemas/PortForwardingView"}}
      additionalProperties: false
    FloatingIPView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        qos_policy_id: {type: [string, "null"], format: uuid}
        floating_network_id: {type: string, format: uuid}
        floating_ip_address: {type: string, format: ip-address, x-admin: true}
        subnet_id: {type: [string, "null"], format: uuid}
        port_id: {type: [string, "null"], format: uuid}
        fixed_ip_address: {type: [string, "null"], format: ip-address}
        dns_name: {type: string, enum: [""]}
        dns_domain: {type: string, enum: [""]}
      required: [floating_network_id]
      additionalProperties: false
    FloatingIPView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        qos_policy_id: {type: [string, "null"], format: uuid}
        port_id: {type: [string, "null"], format: uuid}
        fixed_ip_address: {type: [string, "null"], format: ip-address}
      additionalProperties: false
    GroupAddresses.request: {type: object, properties: {addresses: {type: array, maxItems: 10000, items: {type: string}}}, required: [addresses]}
    IPAvailability.NetworkUsage:
      type: object
      properties:
        network_id: {type: string}
        network_name: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        total_ips: {type: integer}
        used_ips: {type: integer}
        subnet_ip_availability: {type: array, items: {$ref: "#/components/schemas/IPAvailability.SubnetUsage"}}
      required: [network_id, network_name, project_id, tenant_id, total_ips, used_ips, subnet_ip_availability]
      additionalProperties: false
    IPAvailability.SubnetUsage:
      type: object
      properties:
        subnet_id: {type: string}
        subnet_name: {type: string}
        cidr: {type: string, format: cidr}
        ip_version: {type: integer}
        total_ips: {type: integer}
        used_ips: {type: integer}
      required: [subnet_id, subnet_name, cidr, ip_version, total_ips, used_ips]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    NetworkAgentView:
      type: object
      properties:
        id: {type: string}
        description: {type: string}
        host: {type: string}
        agent_type: {type: string}
        binary: {type: string}
        topic: {type: string}
        availability_zone: {type: string}
        admin_state_up: {type: boolean}
        alive: {type: boolean}
        created_at: {type: string}
        started_at: {type: string}
        heartbeat_timestamp: {type: string}
        configurations: {$ref: "#/components/schemas/NetworkAgentView.Configurations"}
      required: [id, description, host, agent_type, binary, topic, availability_zone, admin_state_up, alive, created_at, started_at, heartbeat_timestamp, configurations]
      additionalProperties: false
    NetworkAgentView.Configurations:
      type: object
      properties:
        chassis_name: {type: string}
        physical_networks: {type: array, items: {type: string}}
        tunnel_address: {type: string}
        runs_ovn_databases: {type: boolean}
        underlay_mtu: {type: [integer, "null"]}
      required: [chassis_name, physical_networks, tunnel_address, runs_ovn_databases, underlay_mtu]
      additionalProperties: false
    NetworkAgentView.partial:
      type: object
      properties:
        id: {type: string}
        description: {type: string}
        host: {type: string}
        agent_type: {type: string}
        binary: {type: string}
        topic: {type: string}
        availability_zone: {type: string}
        admin_state_up: {type: boolean}
        alive: {type: boolean}
        created_at: {type: string}
        started_at: {type: string}
        heartbeat_timestamp: {type: string}
        configurations: {$ref: "#/components/schemas/NetworkAgentView.Configurations"}
      additionalProperties: false
    NetworkQuotaRequest.request:
      type: object
      properties: {force: {}, check_limit: {}}
      additionalProperties: {type: [integer, "null"], minimum: -1, maximum: 2147483647}
    NetworkView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        shared: {type: boolean}
        qos_policy_id: {type: [string, "null"]}
        "router:external": {type: boolean}
        is_default: {type: boolean}
        mtu: {type: integer}
        port_security_enabled: {type: boolean}
        external_dhcp: {type: boolean}
        "provider:network_type": {type: [string, "null"], enum: [geneve, vlan, flat, gre, null]}
        "provider:physical_network": {type: [string, "null"]}
        "provider:segmentation_id": {type: [integer, "null"]}
        dns_domain: {type: string}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}}
        subnets: {type: array, items: {type: string}}
        availability_zones: {type: array, items: {type: string, enum: [nova]}}
        ipv4_address_scope: {type: [string, "null"]}
        ipv6_address_scope: {type: [string, "null"]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, admin_state_up, status, shared, qos_policy_id, "router:external", is_default, mtu, port_security_enabled, external_dhcp, dns_domain, availability_zone_hints, subnets, availability_zones, ipv4_address_scope, ipv6_address_scope]
      additionalProperties: false
    NetworkView.Segment.request:
      type: object
      properties:
        "provider:network_type": {type: [string, "null"], enum: [geneve, vlan, flat, gre, null]}
        "provider:physical_network": {type: [string, "null"], maxLength: 64, pattern: "^[A-Za-z0-9\\-_]*$"}
        "provider:segmentation_id": {type: [integer, "null"], minimum: 1, maximum: 4294967295}
      additionalProperties: false
    NetworkView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        shared: {type: boolean}
        qos_policy_id: {type: [string, "null"]}
        "router:external": {type: boolean}
        is_default: {type: boolean}
        mtu: {type: integer}
        port_security_enabled: {type: boolean}
        external_dhcp: {type: boolean}
        "provider:network_type": {type: [string, "null"], enum: [geneve, vlan, flat, gre, null]}
        "provider:physical_network": {type: [string, "null"]}
        "provider:segmentation_id": {type: [integer, "null"]}
        dns_domain: {type: string}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}}
        subnets: {type: array, items: {type: string}}
        availability_zones: {type: array, items: {type: string, enum: [nova]}}
        ipv4_address_scope: {type: [string, "null"]}
        ipv6_address_scope: {type: [string, "null"]}
      additionalProperties: false
    NetworkView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        shared: {type: boolean, default: false, x-admin: true}
        qos_policy_id: {type: [string, "null"], format: uuid}
        "router:external": {type: boolean, default: false, x-admin: true}
        is_default: {type: boolean, default: false, x-admin: true}
        mtu: {type: [integer, "null"], minimum: 68, maximum: 9216}
        port_security_enabled: {type: boolean, default: true}
        external_dhcp: {type: boolean, default: false, x-admin: true}
        "provider:network_type": {type: [string, "null"], enum: [geneve, vlan, flat, gre, null], x-admin: true}
        "provider:physical_network": {type: [string, "null"], maxLength: 64, pattern: "^[A-Za-z0-9\\-_]*$", x-admin: true}
        "provider:segmentation_id": {type: [integer, "null"], minimum: 1, maximum: 4294967295, x-admin: true}
        segments: {type: array, items: {$ref: "#/components/schemas/NetworkView.Segment.request"}, maxItems: 16, x-admin: true}
        dns_domain: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}, maxItems: 1}
      additionalProperties: false
    NetworkView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        shared: {type: boolean, x-admin: true}
        qos_policy_id: {type: [string, "null"], format: uuid}
        "router:external": {type: boolean, x-admin: true}
        is_default: {type: boolean, x-admin: true}
        mtu: {type: [integer, "null"], minimum: 68, maximum: 9216}
        port_security_enabled: {type: boolean}
        "provider:network_type": {type: [string, "null"], enum: [geneve, vlan, flat, gre, null], x-admin: true}
        "provider:physical_network": {type: [string, "null"], maxLength: 64, pattern: "^[A-Za-z0-9\\-_]*$", x-admin: true}
        "provider:segmentation_id": {type: [integer, "null"], minimum: 1, maximum: 4294967295, x-admin: true}
        segments: {type: array, items: {$ref: "#/components/schemas/NetworkView.Segment.request"}, maxItems: 16, x-admin: true}
        dns_domain: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
      additionalProperties: false
    NeutronErrorView:
      type: object
      properties: {type: {type: string}, message: {type: string}, detail: {type: string}}
      required: [type, message, detail]
      additionalProperties: false
    PoolPrefixes: {type: object, properties: {prefixes: {type: array, items: {type: string, format: cidr}}}, required: [prefixes], additionalProperties: false}
    PoolPrefixes.request: {type: object, properties: {prefixes: {type: array, items: {type: string, format: cidr}, maxItems: 200}}, required: [prefixes]}
    PortBindingView:
      type: object
      properties:
        host: {type: string}
        vnic_type: {type: string, enum: [normal]}
        profile: {}
        status: {type: string, enum: [ACTIVE, INACTIVE]}
        vif_type: {type: string, enum: [unbound, ovs, binding_failed]}
        vif_details: {$ref: "#/components/schemas/PortBindingView.Details"}
      required: [host, vnic_type, profile, status, vif_type, vif_details]
      additionalProperties: false
    PortBindingView.Details:
      type: object
      properties: {port_filter: {type: [boolean, "null"]}, connectivity: {type: [string, "null"]}, bridge_name: {type: [string, "null"]}}
      additionalProperties: false
    PortBindingView.request:
      type: object
      properties:
        host: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        vnic_type: {type: string, enum: [normal], default: normal}
        profile: {}
      required: [host]
      additionalProperties: false
    PortBindingView.update:
      type: object
      properties: {host: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}, vnic_type: {type: string, enum: [normal]}, profile: {}}
      additionalProperties: false
    PortForwardingView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        protocol: {type: string, enum: [tcp, udp]}
        external_port: {type: [integer, "null"]}
        external_port_range: {type: [string, "null"]}
        internal_port: {type: [integer, "null"]}
        internal_port_range: {type: [string, "null"]}
        internal_port_id: {type: string}
        internal_ip_address: {type: string, format: ip-address}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, protocol, external_port, external_port_range, internal_port, internal_port_range, internal_port_id, internal_ip_address]
      additionalProperties: false
    PortForwardingView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        protocol: {type: string, enum: [tcp, udp]}
        external_port: {type: [integer, "null"]}
        external_port_range: {type: [string, "null"]}
        internal_port: {type: [integer, "null"]}
        internal_port_range: {type: [string, "null"]}
        internal_port_id: {type: string}
        internal_ip_address: {type: string, format: ip-address}
      additionalProperties: false
    PortForwardingView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        protocol: {type: string, enum: [tcp, udp], default: tcp}
        external_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        external_port_range: {type: [string, "null"], maxLength: 40}
        internal_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        internal_port_range: {type: [string, "null"], maxLength: 40}
        internal_port_id: {type: string, format: uuid}
        internal_ip_address: {type: string, format: ip-address}
      required: [internal_port_id, internal_ip_address]
      additionalProperties: false
    PortForwardingView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        protocol: {type: string, enum: [tcp, udp]}
        external_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        external_port_range: {type: [string, "null"], maxLength: 40}
        internal_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
        internal_port_range: {type: [string, "null"], maxLength: 40}
        internal_port_id: {type: string, format: uuid}
        internal_ip_address: {type: string, format: ip-address}
      additionalProperties: false
    PortRestoration.Port.request:
      type: object
      properties:
        id: {type: string, format: uuid}
        network_id: {type: string}
        saved: {$ref: "#/components/schemas/SavedPort.request"}
        security_groups: {type: [array, "null"], items: {type: string}, maxItems: 64}
        is_secured: {type: [boolean, "null"]}
        mac_address: {type: [string, "null"], format: mac-address}
        address: {type: [string, "null"], format: ip-address}
      required: [id, network_id, saved]
      additionalProperties: false
    PortRestoration.request:
      type: object
      properties:
        server_id: {type: string}
        is_home: {type: boolean, default: false}
        ports: {type: array, items: {$ref: "#/components/schemas/PortRestoration.Port.request"}, maxItems: 16}
        accepted_losses: {type: [array, "null"], items: {type: string}}
      required: [server_id]
      additionalProperties: false
    PortRestorationView: {type: object, properties: {losses: {type: array, items: {type: string}}}, required: [losses], additionalProperties: false}
    PortView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        qos_policy_id: {type: [string, "null"]}
        network_id: {type: string}
        mac_address: {type: string, format: mac-address}
        fixed_ips: {type: array, items: {$ref: "#/components/schemas/PortView.FixedIP"}}
        device_id: {type: string}
        device_owner: {type: string}
        security_groups: {type: array, items: {type: string}}
        port_security_enabled: {type: boolean}
        allowed_address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair"}}
        extra_dhcp_opts: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption"}}
        dns_name: {type: string}
        dns_domain: {type: string}
        "binding:host_id": {type: [string, "null"]}
        "binding:profile": {}
        "binding:vnic_type": {type: string, enum: [normal]}
        "binding:vif_type": {type: string, enum: [unbound, ovs, binding_failed]}
        observed_address: {type: [string, "null"]}
        "binding:vif_details": {$ref: "#/components/schemas/PortBindingView.Details"}
        qos_network_policy_id: {type: [string, "null"]}
        dns_assignment: {type: array, items: {$ref: "#/components/schemas/PortView.DNSAssignment"}}
        trunk_details: {anyOf: [{$ref: "#/components/schemas/PortView.Trunk"}, {type: "null"}]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, admin_state_up, status, qos_policy_id, network_id, mac_address, fixed_ips, device_id, device_owner, security_groups, port_security_enabled, allowed_address_pairs, extra_dhcp_opts, dns_name, dns_domain, "binding:vnic_type", qos_network_policy_id, dns_assignment]
      additionalProperties: false
    PortView.AddressPair:
      type: object
      properties: {ip_address: {type: string}, mac_address: {type: [string, "null"], format: mac-address}}
      required: [ip_address, mac_address]
      additionalProperties: false
    PortView.AddressPair.request:
      type: object
      properties: {ip_address: {type: string}, mac_address: {type: [string, "null"], format: mac-address}}
      required: [ip_address]
      additionalProperties: false
    PortView.DHCPOption:
      type: object
      properties: {opt_name: {type: string}, opt_value: {type: [string, "null"]}, ip_version: {type: integer}}
      required: [opt_name, opt_value, ip_version]
      additionalProperties: false
    PortView.DHCPOption.request:
      type: object
      properties:
        opt_name: {type: string, maxLength: 64}
        opt_value: {type: [string, "null"], maxLength: 255}
        ip_version: {type: integer, minimum: 4, maximum: 6, default: 4}
      required: [opt_name]
      additionalProperties: false
    PortView.DNSAssignment:
      type: object
      properties: {hostname: {type: string}, ip_address: {type: string}, fqdn: {type: string}}
      required: [hostname, ip_address, fqdn]
      additionalProperties: false
    PortView.FixedIP:
      type: object
      properties: {subnet_id: {type: string}, ip_address: {type: string, format: ip-address}}
      required: [subnet_id, ip_address]
      additionalProperties: false
    PortView.IPRequest.request:
      type: object
      properties: {subnet_id: {type: [string, "null"], format: uuid}, ip_address: {type: [string, "null"], format: ip-address}}
      additionalProperties: false
    PortView.Subport:
      type: object
      properties:
        port_id: {type: string}
        segmentation_type: {type: [string, "null"]}
        segmentation_id: {type: [integer, "null"]}
        mac_address: {type: [string, "null"]}
      required: [port_id, segmentation_type, segmentation_id]
      additionalProperties: false
    PortView.Subport.request:
      type: object
      properties:
        port_id: {type: string, format: uuid}
        segmentation_type: {type: [string, "null"], enum: [vlan, null]}
        segmentation_id: {type: [integer, "null"], minimum: 1, maximum: 4094}
      required: [port_id]
      additionalProperties: false
    PortView.Trunk:
      type: object
      properties: {trunk_id: {type: string}, sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport"}}}
      required: [trunk_id, sub_ports]
      additionalProperties: false
    PortView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        qos_policy_id: {type: [string, "null"]}
        network_id: {type: string}
        mac_address: {type: string, format: mac-address}
        fixed_ips: {type: array, items: {$ref: "#/components/schemas/PortView.FixedIP"}}
        device_id: {type: string}
        device_owner: {type: string}
        security_groups: {type: array, items: {type: string}}
        port_security_enabled: {type: boolean}
        allowed_address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair"}}
        extra_dhcp_opts: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption"}}
        dns_name: {type: string}
        dns_domain: {type: string}
        "binding:host_id": {type: [string, "null"]}
        "binding:profile": {}
        "binding:vnic_type": {type: string, enum: [normal]}
        "binding:vif_type": {type: string, enum: [unbound, ovs, binding_failed]}
        observed_address: {type: [string, "null"]}
        "binding:vif_details": {$ref: "#/components/schemas/PortBindingView.Details"}
        qos_network_policy_id: {type: [string, "null"]}
        dns_assignment: {type: array, items: {$ref: "#/components/schemas/PortView.DNSAssignment"}}
        trunk_details: {anyOf: [{$ref: "#/components/schemas/PortView.Trunk"}, {type: "null"}]}
      additionalProperties: false
    PortView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        qos_policy_id: {type: [string, "null"], format: uuid}
        network_id: {type: string, format: uuid}
        mac_address: {type: [string, "null"], format: mac-address}
        fixed_ips: {type: [array, "null"], items: {$ref: "#/components/schemas/PortView.IPRequest.request"}, maxItems: 64}
        device_id: {type: string, maxLength: 255}
        device_owner: {type: string, maxLength: 255}
        security_groups: {type: array, maxItems: 64, items: {type: string, format: uuid}}
        port_security_enabled: {type: boolean}
        allowed_address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair.request"}, maxItems: 10}
        extra_dhcp_opts: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption.request"}, maxItems: 30}
        dns_name: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        dns_domain: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        "binding:host_id": {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$", x-admin: true}
        "binding:profile": {x-admin: true}
        "binding:vnic_type": {type: string, enum: [normal], default: normal}
      required: [network_id]
      additionalProperties: false
    PortView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        qos_policy_id: {type: [string, "null"], format: uuid}
        mac_address: {type: [string, "null"], format: mac-address}
        fixed_ips: {type: [array, "null"], items: {$ref: "#/components/schemas/PortView.IPRequest.request"}, maxItems: 64}
        device_id: {type: string, maxLength: 255}
        device_owner: {type: string, maxLength: 255}
        security_groups: {type: array, maxItems: 64, items: {type: string, format: uuid}}
        port_security_enabled: {type: boolean}
        allowed_address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair.request"}, maxItems: 10}
        extra_dhcp_opts: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption.request"}, maxItems: 30}
        dns_name: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        dns_domain: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        "binding:host_id": {type: [string, "null"], maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$", x-admin: true}
        "binding:profile": {x-admin: true}
        "binding:vnic_type": {type: string, enum: [normal]}
      additionalProperties: false
    QoSPolicy:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        is_default: {type: boolean}
        rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/BandwidthLimitRule"}, {$ref: "#/components/schemas/DSCPMarkingRule"}]}}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, shared, is_default, rules]
      additionalProperties: false
    QoSPolicy.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        is_default: {type: boolean}
        rules: {type: array, items: {anyOf: [{$ref: "#/components/schemas/BandwidthLimitRule"}, {$ref: "#/components/schemas/DSCPMarkingRule"}]}}
      additionalProperties: false
    QoSPolicy.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        shared: {type: boolean, default: false, x-admin: true}
        is_default: {type: boolean, default: false}
      additionalProperties: false
    QoSPolicy.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        shared: {type: boolean, x-admin: true}
        is_default: {type: boolean}
      additionalProperties: false
    QoSRuleTypeView:
      type: object
      properties:
        type: {type: string, enum: [bandwidth_limit, dscp_marking]}
        drivers: {type: [array, "null"], items: {$ref: "#/components/schemas/QoSRuleTypeView.Driver"}}
      required: [type]
      additionalProperties: false
    QoSRuleTypeView.Bounds: {type: object, properties: {start: {type: integer}, end: {type: integer}}, required: [start, end], additionalProperties: false}
    QoSRuleTypeView.Driver:
      type: object
      properties: {name: {type: string}, supported_parameters: {type: array, items: {$ref: "#/components/schemas/QoSRuleTypeView.Parameter"}}}
      required: [name, supported_parameters]
      additionalProperties: false
    QoSRuleTypeView.Parameter:
      type: object
      properties:
        parameter_name: {type: string}
        parameter_type: {type: string}
        parameter_values:
          anyOf:
          - {$ref: "#/components/schemas/QoSRuleTypeView.Bounds"}
          - {anyOf: [{type: array, items: {type: integer}}, {type: array, items: {type: string, enum: [egress, ingress]}}]}
      required: [parameter_name, parameter_type, parameter_values]
      additionalProperties: false
    QoSRuleTypeView.partial:
      type: object
      properties:
        type: {type: string, enum: [bandwidth_limit, dscp_marking]}
        drivers: {type: [array, "null"], items: {$ref: "#/components/schemas/QoSRuleTypeView.Driver"}}
      additionalProperties: false
    QuotaUsageView:
      type: object
      properties: {limit: {type: integer}, used: {type: integer}, reserved: {type: integer}}
      required: [limit, used, reserved]
      additionalProperties: false
    QuotaView: {type: object, properties: {project_id: {type: [string, "null"]}, tenant_id: {type: [string, "null"]}}, additionalProperties: {type: integer}}
    RBACPolicy:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        object_type: {type: string, enum: [address_group, address_scope, network, qos_policy, security_group, subnetpool]}
        object_id: {type: string}
        action: {type: string, enum: [access_as_shared, access_as_external]}
        target_tenant: {type: string}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, object_type, object_id, action, target_tenant]
      additionalProperties: false
    RBACPolicy.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        object_type: {type: string, enum: [address_group, address_scope, network, qos_policy, security_group, subnetpool]}
        object_id: {type: string}
        action: {type: string, enum: [access_as_shared, access_as_external]}
        target_tenant: {type: string}
      additionalProperties: false
    RBACPolicy.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        object_type: {type: string, enum: [address_group, address_scope, network, qos_policy, security_group, subnetpool]}
        object_id: {type: string, format: uuid}
        action: {type: string, enum: [access_as_shared, access_as_external]}
        target_tenant: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_*]*$"}
      required: [object_type, object_id, action, target_tenant]
      additionalProperties: false
    RBACPolicy.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, target_tenant: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_*]*$"}}
      additionalProperties: false
    Reports.FloatingIPPoolView.partial:
      type: object
      properties:
        subnet_id: {type: string}
        subnet_name: {type: string}
        network_id: {type: string}
        cidr: {type: string, format: cidr}
        project_id: {type: string}
        tenant_id: {type: string}
      additionalProperties: false
    Reports.ZoneView.partial:
      type: object
      properties: {name: {type: string, enum: [nova]}, resource: {type: string}, state: {type: string}}
      additionalProperties: false
    ResourceTags: {type: object, properties: {tags: {type: array, items: {type: string}}}, required: [tags], additionalProperties: false}
    ResourceTags.request: {type: object, properties: {tags: {type: array, maxItems: 50, items: {type: string, maxLength: 255}}}, required: [tags]}
    RouterInterfaceRequest.request:
      type: object
      properties: {subnet_id: {type: [string, "null"], format: uuid}, port_id: {type: [string, "null"], format: uuid}}
      additionalProperties: false
    RouterInterfaceView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        port_id: {type: string}
        network_id: {type: string}
        subnet_id: {type: [string, "null"]}
        subnet_ids: {type: array, items: {type: string}}
      required: [id, project_id, tenant_id, port_id, network_id, subnet_id, subnet_ids]
      additionalProperties: false
    RouterView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute"}}
        external_gateway_info: {anyOf: [{$ref: "#/components/schemas/RouterView.Gateway"}, {type: "null"}]}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}}
        availability_zones: {type: array, items: {type: string, enum: [nova]}}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, admin_state_up, status, routes, external_gateway_info, availability_zone_hints, availability_zones]
      additionalProperties: false
    RouterView.Gateway:
      type: object
      properties:
        network_id: {type: string}
        enable_snat: {type: boolean}
        external_fixed_ips: {type: array, items: {$ref: "#/components/schemas/PortView.FixedIP"}}
      required: [network_id, enable_snat, external_fixed_ips]
      additionalProperties: false
    RouterView.GatewayRequest.request:
      type: object
      properties:
        network_id: {type: [string, "null"], format: uuid}
        enable_snat: {type: [boolean, "null"]}
        external_fixed_ips: {type: [array, "null"], items: {$ref: "#/components/schemas/PortView.IPRequest.request"}, maxItems: 16}
      additionalProperties: false
    RouterView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        status: {type: string, enum: [ACTIVE, DOWN, BUILD, ERROR]}
        routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute"}}
        external_gateway_info: {anyOf: [{$ref: "#/components/schemas/RouterView.Gateway"}, {type: "null"}]}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}}
        availability_zones: {type: array, items: {type: string, enum: [nova]}}
      additionalProperties: false
    RouterView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute.request"}, maxItems: 30}
        external_gateway_info: {anyOf: [{$ref: "#/components/schemas/RouterView.GatewayRequest.request"}, {type: "null"}]}
        availability_zone_hints: {type: array, items: {type: string, enum: [nova]}, maxItems: 1}
      additionalProperties: false
    RouterView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean}
        routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute.request"}, maxItems: 30}
        external_gateway_info: {anyOf: [{$ref: "#/components/schemas/RouterView.GatewayRequest.request"}, {type: "null"}]}
      additionalProperties: false
    SavedPort:
      type: object
      properties:
        id: {type: string}
        mac_address: {type: string, format: mac-address}
        addresses: {type: array, items: {type: string, format: ip-address}}
        name: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        is_enabled: {type: boolean}
        qos_policy_id: {type: [string, "null"]}
        address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair"}}
        dhcp_options: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption"}}
        dns_name: {type: string}
        dns_domain: {type: string}
        floating_ips: {type: array, items: {$ref: "#/components/schemas/SavedPort.FloatingIP"}}
        forwardings: {type: array, items: {$ref: "#/components/schemas/SavedPort.Forwarding"}}
        members: {type: array, items: {$ref: "#/components/schemas/SavedPort.PoolMember"}}
      required: [id, mac_address, addresses, name, description, tags, is_enabled, qos_policy_id, address_pairs, dhcp_options, dns_name, dns_domain, floating_ips, forwardings, members]
      additionalProperties: false
    SavedPort.FloatingIP:
      type: object
      properties:
        id: {type: string}
        network_id: {type: string}
        address: {type: string, format: ip-address}
        fixed_address: {type: string, format: ip-address}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        qos_policy_id: {type: [string, "null"]}
      required: [id, network_id, address, fixed_address, description, tags, qos_policy_id]
      additionalProperties: false
    SavedPort.FloatingIP.request:
      type: object
      properties:
        id: {type: string, format: uuid}
        network_id: {type: string}
        address: {type: string, format: ip-address}
        fixed_address: {type: string, format: ip-address}
        description: {type: string, maxLength: 255}
        tags: {type: array, maxItems: 50, items: {type: string, maxLength: 255}}
        qos_policy_id: {type: [string, "null"]}
      required: [id, network_id, address, fixed_address]
      additionalProperties: false
    SavedPort.Forwarding:
      type: object
      properties:
        id: {type: string}
        floating_id: {type: string}
        fixed_address: {type: string, format: ip-address}
        transport: {type: string, enum: [tcp, udp]}
        external_ports: {type: string}
        internal_ports: {type: string}
        description: {type: string}
      required: [id, floating_id, fixed_address, transport, external_ports, internal_ports, description]
      additionalProperties: false
    SavedPort.Forwarding.request:
      type: object
      properties:
        id: {type: string, format: uuid}
        floating_id: {type: string}
        fixed_address: {type: string, format: ip-address}
        transport: {type: string, enum: [tcp, udp], default: tcp}
        external_ports: {type: string, maxLength: 255}
        internal_ports: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
      required: [id, floating_id, fixed_address]
      additionalProperties: false
    SavedPort.PoolMember:
      type: object
      properties:
        id: {type: string}
        pool_id: {type: string}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer}
        subnet_id: {type: [string, "null"]}
        name: {type: string}
        tags: {type: array, items: {type: string}}
        weight: {type: integer}
        is_backup: {type: boolean}
        is_enabled: {type: boolean}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"]}
      required: [id, pool_id, address, protocol_port, subnet_id, name, tags, weight, is_backup, is_enabled, monitor_address, monitor_port]
      additionalProperties: false
    SavedPort.PoolMember.request:
      type: object
      properties:
        id: {type: string, format: uuid}
        pool_id: {type: string}
        address: {type: string, format: ip-address}
        protocol_port: {type: integer, minimum: 1, maximum: 65535}
        subnet_id: {type: [string, "null"]}
        name: {type: string, maxLength: 255}
        tags: {type: array, maxItems: 100, items: {type: string, maxLength: 255}}
        weight: {type: integer, minimum: 0, maximum: 256, default: 1}
        is_backup: {type: boolean, default: false}
        is_enabled: {type: boolean, default: true}
        monitor_address: {type: [string, "null"], format: ip-address}
        monitor_port: {type: [integer, "null"], minimum: 1, maximum: 65535}
      required: [id, pool_id, address, protocol_port]
      additionalProperties: false
    SavedPort.request:
      type: object
      properties:
        id: {type: string, format: uuid}
        mac_address: {type: string, format: mac-address}
        addresses: {type: array, items: {type: string, format: ip-address}, maxItems: 64}
        name: {type: string, maxLength: 255}
        description: {type: string, maxLength: 255}
        tags: {type: array, maxItems: 50, items: {type: string, maxLength: 255}}
        is_enabled: {type: boolean, default: true}
        qos_policy_id: {type: [string, "null"]}
        address_pairs: {type: array, items: {$ref: "#/components/schemas/PortView.AddressPair.request"}, maxItems: 10}
        dhcp_options: {type: array, items: {$ref: "#/components/schemas/PortView.DHCPOption.request"}, maxItems: 30}
        dns_name: {type: string, maxLength: 255}
        dns_domain: {type: string, maxLength: 255}
        floating_ips: {type: array, items: {$ref: "#/components/schemas/SavedPort.FloatingIP.request"}, maxItems: 64}
        forwardings: {type: array, items: {$ref: "#/components/schemas/SavedPort.Forwarding.request"}, maxItems: 1000}
        members: {type: array, items: {$ref: "#/components/schemas/SavedPort.PoolMember.request"}, maxItems: 1000}
      required: [id, mac_address]
      additionalProperties: false
    SecurityGroupRuleView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        security_group_id: {type: string}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6]}
        protocol: {type: [string, "null"]}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        normalized_cidr: {type: [string, "null"], format: cidr}
        remote_group_id: {type: [string, "null"]}
        remote_address_group_id: {type: [string, "null"]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, security_group_id, direction, ethertype, protocol, port_range_min, port_range_max, remote_ip_prefix, normalized_cidr, remote_group_id, remote_address_group_id]
      additionalProperties: false
    SecurityGroupRuleView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        security_group_id: {type: string}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6]}
        protocol: {type: [string, "null"]}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        normalized_cidr: {type: [string, "null"], format: cidr}
        remote_group_id: {type: [string, "null"]}
        remote_address_group_id: {type: [string, "null"]}
      additionalProperties: false
    SecurityGroupRuleView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        security_group_id: {type: string, format: uuid}
        direction: {type: string, enum: [egress, ingress]}
        ethertype: {type: string, enum: [IPv4, IPv6], default: IPv4}
        protocol: {type: [string, "null"], maxLength: 40}
        port_range_min: {type: [integer, "null"]}
        port_range_max: {type: [integer, "null"]}
        remote_ip_prefix: {type: [string, "null"]}
        remote_group_id: {type: [string, "null"], maxLength: 255}
        remote_address_group_id: {type: [string, "null"], format: uuid}
      required: [security_group_id, direction]
      additionalProperties: false
    SecurityGroupView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        stateful: {type: boolean}
        shared: {type: boolean}
        security_group_rules: {type: array, items: {$ref: "#/components/schemas/SecurityGroupRuleView"}}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, stateful, shared, security_group_rules]
      additionalProperties: false
    SecurityGroupView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        stateful: {type: boolean}
        shared: {type: boolean}
        security_group_rules: {type: array, items: {$ref: "#/components/schemas/SecurityGroupRuleView"}}
      additionalProperties: false
    SecurityGroupView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        stateful: {type: boolean, default: true}
      additionalProperties: false
    SecurityGroupView.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, name: {type: string, maxLength: 255}, stateful: {type: boolean}}
      additionalProperties: false
    SubnetPool:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        prefixes: {type: array, items: {type: string, format: cidr}}
        ip_version: {type: integer}
        default_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        min_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        max_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        default_quota: {type: [integer, "null"]}
        is_default: {type: boolean}
        address_scope_id: {type: [string, "null"]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, shared, prefixes, ip_version, default_prefixlen, min_prefixlen, max_prefixlen, default_quota, is_default, address_scope_id]
      additionalProperties: false
    SubnetPool.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        shared: {type: boolean}
        prefixes: {type: array, items: {type: string, format: cidr}}
        ip_version: {type: integer}
        default_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        min_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        max_prefixlen: {anyOf: [{type: integer}, {type: string}]}
        default_quota: {type: [integer, "null"]}
        is_default: {type: boolean}
        address_scope_id: {type: [string, "null"]}
      additionalProperties: false
    SubnetPool.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        shared: {type: boolean, default: false, x-admin: true}
        prefixes: {type: array, items: {type: string, format: cidr}, maxItems: 200}
        default_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        min_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        max_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        default_quota: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
        is_default: {type: boolean, default: false, x-admin: true}
        address_scope_id: {type: [string, "null"], format: uuid}
      required: [prefixes]
      additionalProperties: false
    SubnetPool.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        shared: {type: boolean, x-admin: true}
        prefixes: {type: array, items: {type: string, format: cidr}, maxItems: 200}
        default_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        min_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        max_prefixlen: {anyOf: [{type: integer}, {type: string}], minimum: 0, maximum: 128}
        default_quota: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
        is_default: {type: boolean, x-admin: true}
        address_scope_id: {type: [string, "null"], format: uuid}
      additionalProperties: false
    SubnetView:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        network_id: {type: string}
        ip_version: {type: integer}
        cidr: {type: string, format: cidr}
        gateway_ip: {type: [string, "null"], format: ip-address}
        allocation_pools: {type: array, items: {$ref: "#/components/schemas/SubnetView.AllocationPool"}}
        enable_dhcp: {type: boolean}
        dns_nameservers: {type: array, items: {type: string, format: ip-address}}
        host_routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute"}}
        ipv6_ra_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        ipv6_address_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        subnetpool_id: {type: [string, "null"]}
        service_types: {type: array, items: {type: string}}
        "router:external": {type: boolean}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, network_id, ip_version, cidr, gateway_ip, allocation_pools, enable_dhcp, dns_nameservers, host_routes, ipv6_ra_mode, ipv6_address_mode, subnetpool_id, service_types, "router:external"]
      additionalProperties: false
    SubnetView.AllocationPool:
      type: object
      properties: {start: {type: string, format: ip-address}, end: {type: string, format: ip-address}}
      required: [start, end]
      additionalProperties: false
    SubnetView.AllocationPool.request:
      type: object
      properties: {start: {type: string, format: ip-address}, end: {type: string, format: ip-address}}
      required: [start, end]
      additionalProperties: false
    SubnetView.HostRoute:
      type: object
      properties: {destination: {type: string, format: cidr}, nexthop: {type: string, format: ip-address}}
      required: [destination, nexthop]
      additionalProperties: false
    SubnetView.HostRoute.request:
      type: object
      properties: {destination: {type: string, format: cidr}, nexthop: {type: string, format: ip-address}}
      required: [destination, nexthop]
      additionalProperties: false
    SubnetView.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        network_id: {type: string}
        ip_version: {type: integer}
        cidr: {type: string, format: cidr}
        gateway_ip: {type: [string, "null"], format: ip-address}
        allocation_pools: {type: array, items: {$ref: "#/components/schemas/SubnetView.AllocationPool"}}
        enable_dhcp: {type: boolean}
        dns_nameservers: {type: array, items: {type: string, format: ip-address}}
        host_routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute"}}
        ipv6_ra_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        ipv6_address_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        subnetpool_id: {type: [string, "null"]}
        service_types: {type: array, items: {type: string}}
        "router:external": {type: boolean}
      additionalProperties: false
    SubnetView.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        network_id: {type: string, format: uuid}
        ip_version: {type: integer, minimum: 4, maximum: 6}
        cidr: {type: string, format: cidr}
        gateway_ip: {type: [string, "null"], format: ip-address}
        allocation_pools: {type: array, items: {$ref: "#/components/schemas/SubnetView.AllocationPool.request"}, maxItems: 100}
        enable_dhcp: {type: boolean, default: true}
        dns_nameservers: {type: array, items: {type: string, format: ip-address}, maxItems: 5}
        host_routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute.request"}, maxItems: 30}
        ipv6_ra_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        ipv6_address_mode: {type: [string, "null"], enum: [slaac, dhcpv6-stateful, dhcpv6-stateless, null]}
        subnetpool_id: {type: [string, "null"], format: uuid}
        prefixlen: {type: integer, minimum: 0, maximum: 128}
        use_default_subnetpool: {type: boolean, default: false}
        service_types: {type: array, maxItems: 20, items: {type: string, maxLength: 255}}
      required: [network_id, ip_version]
      additionalProperties: false
    SubnetView.update:
      type: object
      properties:
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        gateway_ip: {type: [string, "null"], format: ip-address}
        allocation_pools: {type: array, items: {$ref: "#/components/schemas/SubnetView.AllocationPool.request"}, maxItems: 100}
        enable_dhcp: {type: boolean}
        dns_nameservers: {type: array, items: {type: string, format: ip-address}, maxItems: 5}
        host_routes: {type: array, items: {$ref: "#/components/schemas/SubnetView.HostRoute.request"}, maxItems: 30}
        service_types: {type: array, maxItems: 20, items: {type: string, maxLength: 255}}
      additionalProperties: false
    Trunk:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        port_id: {type: string}
        sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport"}}
        status: {type: [string, "null"], enum: [ACTIVE, DOWN, BUILD, ERROR, null]}
      required: [id, project_id, tenant_id, description, tags, created_at, updated_at, revision_number, name, admin_state_up, port_id, sub_ports]
      additionalProperties: false
    Trunk.partial:
      type: object
      properties:
        id: {type: string}
        project_id: {type: string}
        tenant_id: {type: string}
        description: {type: string}
        tags: {type: array, items: {type: string}}
        created_at: {type: string}
        updated_at: {type: string}
        revision_number: {type: integer}
        name: {type: string}
        admin_state_up: {type: boolean}
        port_id: {type: string}
        sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport"}}
        status: {type: [string, "null"], enum: [ACTIVE, DOWN, BUILD, ERROR, null]}
      additionalProperties: false
    Trunk.request:
      type: object
      properties:
        project_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        tenant_id: {type: string, maxLength: 255, pattern: "^[A-Za-z0-9.\\-_]*$"}
        description: {type: string, maxLength: 255}
        name: {type: string, maxLength: 255}
        admin_state_up: {type: boolean, default: true}
        port_id: {type: string, format: uuid}
        sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport.request"}, maxItems: 4094}
      required: [port_id]
      additionalProperties: false
    Trunk.update:
      type: object
      properties: {description: {type: string, maxLength: 255}, name: {type: string, maxLength: 255}, admin_state_up: {type: boolean}}
      additionalProperties: false
    TrunkSubports:
      type: object
      properties: {sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport"}}}
      required: [sub_ports]
      additionalProperties: false
    TrunkSubports.request:
      type: object
      properties: {sub_ports: {type: array, items: {$ref: "#/components/schemas/PortView.Subport.request"}, maxItems: 4094}}
      required: [sub_ports]
