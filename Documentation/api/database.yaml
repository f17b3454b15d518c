# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort database API"
  version: "1"
servers: [{url: "/database"}]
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
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0":
    get:
      security: []
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {version: {$ref: "#/components/schemas/VersionView"}}, required: [version], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/backups":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "backup:index"
      x-roles: [reader]
      parameters:
      - {name: instance_id, in: query, schema: {type: string}}
      - {name: project_id, in: query, schema: {type: string}}
      - {name: datastore, in: query, schema: {type: string}}
      - {name: all_projects, in: query, schema: {type: boolean, default: false}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseBackupView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "backup:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {backup: {$ref: "#/components/schemas/CreateDatabaseBackupRequest.request"}}, required: [backup]}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/DatabaseBackupView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/backups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "backup:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/DatabaseBackupView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "backup:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/configurations":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "configuration:show"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.Databases.ConfigurationView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "configuration:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {configuration: {$ref: "#/components/schemas/CreateConfigurationRequest.request"}}, required: [configuration]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {configuration: {$ref: "#/components/schemas/ConfigurationView"}}
                required: [configuration]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/configurations/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "configuration:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {configuration: {$ref: "#/components/schemas/ConfigurationView"}}
                required: [configuration]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "configuration:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {configuration: {$ref: "#/components/schemas/UpdateConfigurationRequest.request"}}, required: [configuration]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "configuration:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {configuration: {$ref: "#/components/schemas/UpdateConfigurationRequest.request"}}, required: [configuration]}
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "configuration:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/configurations/{id}/instances":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "configuration:show"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.Databases.ConfiguredInstanceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {datastores: {type: array, items: {$ref: "#/components/schemas/DatastoreView"}}}
                required: [datastores]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/versions/{version}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {version: {$ref: "#/components/schemas/DatastoreVersionView"}}
                required: [version]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {configuration-parameters: {type: array, items: {$ref: "#/components/schemas/ParameterView"}}}
                required: [configuration-parameters]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/versions/{version}/parameters/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ParameterView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {datastore: {$ref: "#/components/schemas/DatastoreView"}}, required: [datastore], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "datastore:manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/DatastoreVersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {version: {$ref: "#/components/schemas/DatastoreVersionView"}}
                required: [version]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavors: {type: array, items: {$ref: "#/components/schemas/DatabaseFlavorView"}}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {configuration-parameters: {type: array, items: {$ref: "#/components/schemas/ParameterView"}}}
                required: [configuration-parameters]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/parameters/{name}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/datastore"}
    - {$ref: "#/components/parameters/version"}
    - {$ref: "#/components/parameters/name"}
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ParameterView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/datastores/{datastore}/versions/{version}/volume-types":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/datastore"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_types: {type: array, items: {$ref: "#/components/schemas/VolumeTypeView"}}}
                required: [volume_types]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/flavors":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "flavor:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {flavors: {type: array, items: {$ref: "#/components/schemas/DatabaseFlavorView"}}}
                required: [flavors]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/flavors/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "flavor:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {flavor: {$ref: "#/components/schemas/DatabaseFlavorView"}}, required: [flavor], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "instance:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseInstanceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "instance:create"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {instance: {$ref: "#/components/schemas/CreateDatabaseInstanceRequest.request"}}, required: [instance]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instance: {$ref: "#/components/schemas/DatabaseInstanceView"}}
                required: [instance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/detail":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "instance:index"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseInstanceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instance: {$ref: "#/components/schemas/DatabaseInstanceView"}}
                required: [instance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "instance:update"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UpdateInstanceRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "instance:edit"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UpdateInstanceRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "instance:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "instance:action"
      x-roles: [member]
      x-actions:
        archive: {x-rule: "instance:action", x-roles: [member]}
        eject_replica_source: {x-rule: "instance:action", x-roles: [member]}
        promote_to_replica_source: {x-rule: "instance:action", x-roles: [member]}
        reset_status: {x-rule: "instance:action", x-roles: [member]}
        resize: {x-rule: "instance:action", x-roles: [member]}
        restart: {x-rule: "instance:action", x-roles: [member]}
        restore: {x-rule: "instance:action", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {restart: {}}, required: [restart]}
              - {type: object, properties: {resize: {$ref: "#/components/schemas/ResizeDatabaseInstanceRequest.request"}}, required: [resize]}
              - {type: object, properties: {reset_status: {}}, required: [reset_status]}
              - {type: object, properties: {promote_to_replica_source: {}}, required: [promote_to_replica_source]}
              - {type: object, properties: {eject_replica_source: {}}, required: [eject_replica_source]}
              - {type: object, properties: {restore: {$ref: "#/components/schemas/RestoreDatabaseInstanceRequest.request"}}, required: [restore]}
              - {type: object, properties: {archive: {$ref: "#/components/schemas/ArchiveDatabaseInstanceRequest.request"}}, required: [archive]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:backups"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseBackupView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/certificate":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {certificate: {$ref: "#/components/schemas/DatabaseCertificateView"}}
                required: [certificate]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/configuration":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instance: {$ref: "#/components/schemas/InstanceSettingsView"}}
                required: [instance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/databases":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:list_databases"
      x-roles: [reader]
      parameters: [{name: limit, in: query, schema: {type: integer, minimum: 1, default: 200}}, {name: marker, in: query, schema: {type: string}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseName"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "instance:create_database"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/DatabasesRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/databases/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    delete:
      x-rule: "instance:delete_database"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/log":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:guest_log_list"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {logs: {type: array, items: {$ref: "#/components/schemas/LogView"}}}
                required: [logs]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "instance:guest_log_action"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/LogRequest.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {log: {$ref: "#/components/schemas/LogView"}}, required: [log], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/log/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "instance:guest_log_show"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {log: {$ref: "#/components/schemas/LogTailView"}}, required: [log], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/metrics/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "instance:show"
      x-roles: [reader]
      parameters: [{name: start, in: query, schema: {maxLength: 40, type: string}}, {name: granularity, in: query, schema: {maxLength: 20, type: string}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/root":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:is_root_enabled"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json: {schema: {type: object, properties: {rootEnabled: {type: boolean}}, required: [rootEnabled], additionalProperties: false}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "instance:enable_root"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/RootRequest.request"}, {type: "null"}]}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {user: {$ref: "#/components/schemas/RootUserView"}}, required: [user], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "instance:disable_root"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/users":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:list_users"
      x-roles: [reader]
      parameters: [{name: limit, in: query, schema: {type: integer, minimum: 1, default: 200}}, {name: marker, in: query, schema: {type: string}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseUserView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "instance:create_user"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UsersRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "instance:change_passwords"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/UsersRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/users/{user}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/user"}]
    get:
      x-rule: "instance:get_user"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {user: {$ref: "#/components/schemas/DatabaseUserView"}}, required: [user], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "instance:update_attributes"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {user: {$ref: "#/components/schemas/UpdateUserRequest.request"}}, required: [user]}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "instance:delete_user"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/users/{user}/databases":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/user"}]
    get:
      x-rule: "instance:list_access"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {databases: {type: array, items: {$ref: "#/components/schemas/DatabaseName"}}}
                required: [databases]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "instance:grant_access"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/GrantsRequest.request"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/instances/{id}/users/{user}/databases/{name}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/user"}
    - {$ref: "#/components/parameters/name"}
    delete:
      x-rule: "instance:revoke_access"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "limits:index"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {limits: {type: array, items: {$ref: "#/components/schemas/DatabaseLimitsView"}}}
                required: [limits]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/datastore-versions":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "datastore:manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/RegisteredDatastoreView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "datastore:manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {version: {$ref: "#/components/schemas/DatastoreVersionRequest.request"}}, required: [version]}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/datastore-versions/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "datastore:manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {version: {$ref: "#/components/schemas/RegisteredDatastoreView"}}
                required: [version]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "datastore:manage"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/DatastoreVersionRequest.update"}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "datastore:manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/datastores/versions/{version}/parameters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {configuration-parameters: {type: array, items: {$ref: "#/components/schemas/ParameterView"}}}
                required: [configuration-parameters]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/datastores/versions/{version}/parameters/{name}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/version"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "datastore:show"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ParameterView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/instances":
    parameters: [{$ref: "#/components/parameters/project"}]
    get:
      x-rule: "instance:index:all_projects"
      x-roles: [admin]
      parameters:
      - {name: project_id, in: query, schema: {type: string}}
      - {name: deleted, in: query, schema: {type: boolean, default: false}}
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PageView.DatabaseInstanceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/instances/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "instance:show:all_projects"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {instance: {$ref: "#/components/schemas/DatabaseInstanceView"}}
                required: [instance]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/instances/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "instance:manage"
      x-roles: [admin]
      x-actions:
        reboot: {x-rule: "instance:manage", x-roles: [admin]}
        rebuild: {x-rule: "instance:manage", x-roles: [admin]}
        reset-task-status: {x-rule: "instance:manage", x-roles: [admin]}
        stop: {x-rule: "instance:manage", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {stop: {}}, required: [stop]}
              - {type: object, properties: {reboot: {}}, required: [reboot]}
              - {type: object, properties: {rebuild: {$ref: "#/components/schemas/RebuildRequest.request"}}, required: [rebuild]}
              - {type: object, properties: {reset-task-status: {}}, required: [reset-task-status]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/mgmt/quotas/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "quota:show"
      x-roles: [admin]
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
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "quota:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/QuotaChanges.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/QuotaChanges"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1.0/{project}/trash/{id}/restore":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}]
    post:
      x-rule: "instance:create"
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
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "422": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "501": {$ref: "#/components/responses/Error"}
        "502": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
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
  responses:
    Error: {description: Error, content: {application/json: {schema: {type: object, additionalProperties: {$ref: "#/components/schemas/ErrorView"}}}}}
  schemas:
    ArchiveDatabaseInstanceRequest.request:
      type: object
      properties: {days: {type: integer, minimum: 0, maximum: 35}}
      required: [days]
      additionalProperties: false
    ConfigurationView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"]}
        values: {type: object, additionalProperties: {}}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        instance_count: {type: integer}
        datastore_name: {type: string}
        datastore_version_id: {type: string}
        datastore_version_name: {type: string}
        datastore_version_number: {type: string}
      required: [id, name, description, values, created, updated, instance_count, datastore_name, datastore_version_id, datastore_version_name, datastore_version_number]
      additionalProperties: false
    ConfiguredInstanceView: {type: object, properties: {id: {type: string}, name: {type: string}}, required: [id, name], additionalProperties: false}
    CreateConfigurationRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 512}
        values: {}
        datastore: {anyOf: [{$ref: "#/components/schemas/DatastoreChoice.request"}, {type: "null"}]}
      required: [name, values]
      additionalProperties: false
    CreateDatabaseBackupRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        instance: {type: string}
        description: {type: [string, "null"], maxLength: 512}
        parent_id: {type: [string, "null"]}
        target: {type: [string, "null"]}
        incremental: {type: boolean, default: false}
        storage_driver: {type: [string, "null"], enum: [cinder, null]}
      required: [name, instance]
      additionalProperties: false
    CreateDatabaseInstanceRequest.NIC.request:
      type: object
      properties:
        network_id: {type: [string, "null"]}
        net-id: {type: [string, "null"], x-alias-of: network_id}
        subnet_id: {type: [string, "null"]}
        ip_address: {type: [string, "null"]}
        v4-fixed-ip: {type: [string, "null"], x-alias-of: ip_address}
      additionalProperties: false
    CreateDatabaseInstanceRequest.RestorePoint.request:
      type: object
      properties: {backupRef: {type: [string, "null"]}, instance: {type: [string, "null"]}, time: {type: [string, "null"], maxLength: 40}}
      additionalProperties: false
    CreateDatabaseInstanceRequest.Volume.request:
      type: object
      properties: {size: {type: integer, minimum: 1, maximum: 16384}, type: {type: [string, "null"]}}
      required: [size]
      additionalProperties: false
    CreateDatabaseInstanceRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        flavorRef: {type: [string, "null"]}
        volume: {anyOf: [{$ref: "#/components/schemas/CreateDatabaseInstanceRequest.Volume.request"}, {type: "null"}]}
        datastore: {anyOf: [{$ref: "#/components/schemas/DatastoreChoice.request"}, {type: "null"}]}
        nics: {type: array, items: {$ref: "#/components/schemas/CreateDatabaseInstanceRequest.NIC.request"}, maxItems: 1}
        databases: {type: array, items: {$ref: "#/components/schemas/NewDatabase.request"}, maxItems: 100}
        users: {type: array, items: {$ref: "#/components/schemas/NewDatabaseUser.request"}, maxItems: 100}
        restorePoint: {anyOf: [{$ref: "#/components/schemas/CreateDatabaseInstanceRequest.RestorePoint.request"}, {type: "null"}]}
        access: {anyOf: [{$ref: "#/components/schemas/DatabaseAccess.request"}, {type: "null"}]}
        locality: {type: [string, "null"], enum: [affinity, anti-affinity, null]}
        configuration: {type: [string, "null"]}
        availability_zone: {type: [string, "null"]}
        replica_of: {type: [string, "null"]}
        replica_count: {type: integer, minimum: 1, maximum: 10, default: 1}
      required: [name]
      additionalProperties: false
    DatabaseAccess:
      type: object
      properties: {is_public: {type: boolean}, allowed_cidrs: {type: array, items: {type: string}}}
      required: [is_public, allowed_cidrs]
      additionalProperties: false
    DatabaseAccess.request:
      type: object
      properties: {is_public: {type: boolean, default: false}, allowed_cidrs: {type: array, items: {type: string}, maxItems: 100}}
      additionalProperties: false
    DatabaseBackupView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"]}
        project_id: {type: string}
        instance_id: {type: string}
        parent_id: {type: [string, "null"]}
        datastore: {$ref: "#/components/schemas/DatastoreReference"}
        status: {type: string}
        storage_driver: {type: string}
        size: {type: number}
        volume_size: {type: integer}
        locationRef: {type: [string, "null"]}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        fault: {type: [string, "null"]}
        is_operators: {type: [boolean, "null"]}
      required: [id, name, description, project_id, instance_id, parent_id, datastore, status, storage_driver, size, volume_size, locationRef, created, updated]
      additionalProperties: false
    DatabaseCertificateView: {type: object, properties: {pem: {type: string}}, required: [pem], additionalProperties: false}
    DatabaseFlavorView:
      type: object
      properties:
        id: {type: [integer, "null"]}
        str_id: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        ephemeral: {type: integer}
        name: {type: string}
        ram: {type: integer}
        vcpus: {type: integer}
        disk: {type: integer}
      required: [id, str_id, links, ephemeral, name, ram, vcpus, disk]
      additionalProperties: false
    DatabaseInstanceView:
      type: object
      properties:
        id: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        name: {type: string}
        status: {type: string}
        operating_status: {type: string}
        flavor: {$ref: "#/components/schemas/DatabaseInstanceView.Flavor"}
        datastore: {$ref: "#/components/schemas/DatastoreReference"}
        volume: {$ref: "#/components/schemas/DatabaseInstanceView.Volume"}
        access: {$ref: "#/components/schemas/DatabaseAccess"}
        tenant_id: {type: string}
        created: {type: string, format: iso-8601}
        updated: {type: string, format: iso-8601}
        port: {type: integer}
        launched_at: {type: [string, "null"], format: iso-8601}
        locality: {type: [string, "null"], enum: [affinity, anti-affinity, null]}
        service_status_updated: {type: [string, "null"], format: iso-8601}
        addresses: {type: [array, "null"], items: {$ref: "#/components/schemas/DatabaseInstanceView.Address"}}
        ip: {type: [array, "null"], items: {type: string}}
        replica_of: {anyOf: [{$ref: "#/components/schemas/DatabaseInstanceView.Peer"}, {type: "null"}]}
        replicating: {type: [boolean, "null"]}
        replicas: {type: [array, "null"], items: {$ref: "#/components/schemas/DatabaseInstanceView.Peer"}}
        configuration: {anyOf: [{$ref: "#/components/schemas/DatabaseInstanceView.Configuration"}, {type: "null"}]}
        tls: {anyOf: [{$ref: "#/components/schemas/DatabaseInstanceView.TLS"}, {type: "null"}]}
        archive: {anyOf: [{$ref: "#/components/schemas/DatabaseInstanceView.Archive"}, {type: "null"}]}
        fault: {anyOf: [{$ref: "#/components/schemas/DatabaseInstanceView.Failure"}, {type: "null"}]}
        server_id: {type: [string, "null"]}
        volume_id: {type: [string, "null"]}
      required: [id, links, name, status, operating_status, flavor, datastore, volume, access, tenant_id, created, updated, port]
      additionalProperties: false
    DatabaseInstanceView.Address:
      type: object
      properties: {address: {type: string}, type: {type: string}, network: {type: [string, "null"]}}
      required: [address, type]
      additionalProperties: false
    DatabaseInstanceView.Archive:
      type: object
      properties:
        days: {type: integer}
        restorable_from: {type: [string, "null"], format: iso-8601}
        restorable_until: {type: [string, "null"], format: iso-8601}
        problem: {type: [string, "null"]}
      required: [days]
      additionalProperties: false
    DatabaseInstanceView.Configuration:
      type: object
      properties: {id: {type: string}, name: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, name, links]
      additionalProperties: false
    DatabaseInstanceView.Failure:
      type: object
      properties: {message: {type: string}, created: {type: string, format: iso-8601}, details: {type: "null"}}
      required: [message, created, details]
      additionalProperties: false
    DatabaseInstanceView.Flavor:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    DatabaseInstanceView.Peer:
      type: object
      properties: {id: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, links]
      additionalProperties: false
    DatabaseInstanceView.TLS:
      type: object
      properties: {port: {type: integer}, connection: {type: [string, "null"]}}
      required: [port]
      additionalProperties: false
    DatabaseInstanceView.Volume:
      type: object
      properties: {size: {type: integer}, used: {type: [number, "null"]}}
      required: [size]
      additionalProperties: false
    DatabaseLimitsView:
      type: object
      properties: {verb: {type: string}, max_backups: {type: integer}, max_instances: {type: integer}, max_ram: {type: integer}, max_volumes: {type: integer}}
      required: [verb, max_backups, max_instances, max_ram, max_volumes]
      additionalProperties: false
    DatabaseName: {type: object, properties: {name: {type: string}}, required: [name], additionalProperties: false}
    DatabaseName.request: {type: object, properties: {name: {type: string}}, required: [name], additionalProperties: false}
    DatabaseUserView:
      type: object
      properties: {name: {type: string}, host: {type: string}, databases: {type: array, items: {$ref: "#/components/schemas/DatabaseName"}}}
      required: [name, host, databases]
      additionalProperties: false
    DatabasesRequest.request:
      type: object
      properties: {databases: {type: array, items: {$ref: "#/components/schemas/NewDatabase.request"}, minItems: 1, maxItems: 100}}
      required: [databases]
    DatastoreChoice.request:
      type: object
      properties: {type: {type: [string, "null"]}, version: {type: [string, "null"]}, version_number: {type: [string, "null"]}}
      additionalProperties: false
    DatastoreReference:
      type: object
      properties:
        type: {type: string}
        version: {type: string}
        version_number: {type: string}
        version_id: {type: string}
        capabilities: {type: array, items: {type: string}}
      required: [type, version, version_number, version_id, capabilities]
      additionalProperties: false
    DatastoreVersionRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        datastore_name: {type: string, minLength: 1, maxLength: 255}
        datastore_manager: {type: string, minLength: 1, maxLength: 255}
        version: {type: [string, "null"], minLength: 1, maxLength: 255}
        image: {type: [string, "null"]}
        image_tags: {type: array, items: {type: string}, maxItems: 100}
        packages: {type: [array, "null"], items: {type: string}, const: []}
        active: {type: boolean, default: true}
        default: {type: [boolean, "null"]}
      required: [name, datastore_name, datastore_manager]
      additionalProperties: false
    DatastoreVersionRequest.update:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        datastore_name: {type: string, minLength: 1, maxLength: 255}
        datastore_manager: {type: string, minLength: 1, maxLength: 255}
        version: {type: [string, "null"], minLength: 1, maxLength: 255}
        image: {type: [string, "null"]}
        image_tags: {type: array, items: {type: string}, maxItems: 100}
        packages: {type: [array, "null"], items: {type: string}, const: []}
        active: {type: boolean}
        default: {type: [boolean, "null"]}
      additionalProperties: false
    DatastoreVersionView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        version: {type: string}
        datastore: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        capabilities: {type: array, items: {type: string}}
        active: {type: boolean}
        packages: {type: string}
        image: {type: [string, "null"]}
        image_tags: {type: array, items: {type: string}}
      required: [id, name, version, datastore, links, capabilities]
      additionalProperties: false
    DatastoreView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        versions: {type: array, items: {$ref: "#/components/schemas/DatastoreVersionView"}}
        default_version: {type: [string, "null"]}
      required: [id, name, links, versions]
      additionalProperties: false
    ErrorView: {type: object, properties: {code: {type: integer}, message: {type: string}}, required: [code, message], additionalProperties: false}
    GrantsRequest.request:
      type: object
      properties: {databases: {type: array, items: {$ref: "#/components/schemas/DatabaseName.request"}, minItems: 1, maxItems: 100}}
      required: [databases]
    InstanceChanges.request:
      type: object
      properties:
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        configuration: {type: [string, "null"]}
        replica_of: {type: [string, "null"]}
        slave_of: {type: [string, "null"], x-alias-of: replica_of}
        datastore_version: {type: [string, "null"]}
        access: {anyOf: [{$ref: "#/components/schemas/DatabaseAccess.request"}, {type: "null"}]}
      additionalProperties: false
    InstanceSettingsView:
      type: object
      properties: {configuration: {type: object, additionalProperties: {}}}
      required: [configuration]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    LogRequest.request:
      type: object
      properties:
        name: {type: string}
        enable: {type: boolean, default: false}
        disable: {type: boolean, default: false}
        publish: {type: boolean, default: false}
        discard: {type: boolean, default: false}
      required: [name]
      additionalProperties: false
    LogTailView: {type: object, properties: {name: {type: string}, text: {type: string}}, required: [name, text], additionalProperties: false}
    LogView:
      type: object
      properties:
        name: {type: string}
        type: {type: [string, "null"]}
        status: {type: string}
        published: {type: integer}
        pending: {type: integer}
        container: {type: string}
        prefix: {type: string}
        metafile: {type: "null"}
      required: [name, type, status, published, pending, container, prefix, metafile]
      additionalProperties: false
    NewDatabase.request:
      type: object
      properties:
        name: {type: string}
        character_set: {type: [string, "null"], minLength: 1, maxLength: 255}
        collate: {type: [string, "null"], minLength: 1, maxLength: 255}
      required: [name]
      additionalProperties: false
    NewDatabaseUser.request:
      type: object
      properties:
        name: {type: string}
        host: {type: string, minLength: 1, maxLength: 255, default: "%"}
        password: {type: string}
        databases: {type: array, items: {$ref: "#/components/schemas/DatabaseName.request"}, maxItems: 100}
      required: [name, password]
      additionalProperties: false
    PageView.DatabaseBackupView:
      type: object
      properties:
        backups: {type: array, items: {$ref: "#/components/schemas/DatabaseBackupView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [backups]
      additionalProperties: false
    PageView.DatabaseInstanceView:
      type: object
      properties:
        instances: {type: array, items: {$ref: "#/components/schemas/DatabaseInstanceView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [instances]
      additionalProperties: false
    PageView.DatabaseName:
      type: object
      properties:
        databases: {type: array, items: {$ref: "#/components/schemas/DatabaseName"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [databases]
      additionalProperties: false
    PageView.DatabaseUserView:
      type: object
      properties:
        users: {type: array, items: {$ref: "#/components/schemas/DatabaseUserView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [users]
      additionalProperties: false
    PageView.Databases.ConfigurationView:
      type: object
      properties:
        configurations: {type: array, items: {$ref: "#/components/schemas/ConfigurationView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [configurations]
      additionalProperties: false
    PageView.Databases.ConfiguredInstanceView:
      type: object
      properties:
        instances: {type: array, items: {$ref: "#/components/schemas/ConfiguredInstanceView"}}
        links: {type: [array, "null"], items: {$ref: "#/components/schemas/LinkView"}}
      required: [instances]
      additionalProperties: false
    ParameterView:
      type: object
      properties:
        name: {type: string}
        type: {type: string, enum: [integer, float, boolean, string]}
        restart_required: {type: boolean}
        datastore_version_id: {type: string}
        min: {}
        max: {}
        choices: {type: [array, "null"], items: {type: string}}
        unit: {type: [string, "null"], enum: [B, kB, "8kB", MB, us, ms, s, null]}
      required: [name, type, restart_required, datastore_version_id]
      additionalProperties: false
    QuotaChanges: {type: object, properties: {quotas: {type: object, additionalProperties: {type: integer}}}, required: [quotas], additionalProperties: false}
    QuotaChanges.request:
      type: object
      properties:
        quotas:
          type: object
          propertyNames: {enum: [backups, instances, ram, volumes]}
          additionalProperties: {type: integer, minimum: -1, maximum: 2147483647}
      required: [quotas]
    QuotaView:
      type: object
      properties: {resource: {type: string}, limit: {type: integer}, in_use: {type: integer}, reserved: {type: integer}}
      required: [resource, limit, in_use, reserved]
      additionalProperties: false
    RebuildRequest.request: {type: object, properties: {image_id: {type: string}}, required: [image_id], additionalProperties: false}
    RegisteredDatastoreView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        version: {type: string}
        datastore_id: {type: string}
        datastore_name: {type: string}
        datastore_manager: {type: string}
        image: {type: [string, "null"]}
        packages: {type: array, items: {type: string}}
        image_tags: {type: array, items: {type: string}}
        active: {type: boolean}
        default: {type: boolean}
      required: [id, name, version, datastore_id, datastore_name, datastore_manager, image, packages, image_tags, active, default]
      additionalProperties: false
    ResizeDatabaseInstanceRequest.Volume.request:
      type: object
      properties: {size: {type: integer, minimum: 1, maximum: 16384}}
      required: [size]
      additionalProperties: false
    ResizeDatabaseInstanceRequest.request:
      type: object
      properties:
        flavorRef: {type: [string, "null"]}
        volume: {anyOf: [{$ref: "#/components/schemas/ResizeDatabaseInstanceRequest.Volume.request"}, {type: "null"}]}
      additionalProperties: false
    RestoreDatabaseInstanceRequest.request:
      type: object
      properties: {backup: {type: [string, "null"]}, time: {type: [string, "null"], maxLength: 40}}
      additionalProperties: false
    RootRequest.request: {type: object, properties: {password: {type: [string, "null"]}}, additionalProperties: false}
    RootUserView: {type: object, properties: {name: {type: string}, password: {type: string}}, required: [name, password], additionalProperties: false}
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
    UpdateConfigurationRequest.request:
      type: object
      properties:
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 512}
        values: {}
        datastore: {type: "null", const: null}
      required: [values]
      additionalProperties: false
    UpdateInstanceRequest.request: {type: object, properties: {instance: {$ref: "#/components/schemas/InstanceChanges.request"}}, required: [instance]}
    UpdateUserRequest.request:
      type: object
      properties: {name: {type: [string, "null"]}, host: {type: [string, "null"]}, password: {type: [string, "null"]}}
      additionalProperties: false
    UsersRequest.request:
      type: object
      properties: {users: {type: array, items: {$ref: "#/components/schemas/NewDatabaseUser.request"}, minItems: 1, maxItems: 100}}
      required: [users]
    VersionView:
      type: object
      properties: {id: {type: string}, status: {type: string}, updated: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, status, updated, links]
      additionalProperties: false
    VolumeTypeView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        description: {type: [string, "null"]}
        is_public: {type: boolean}
        extra_specs: {type: object, additionalProperties: {type: string}}
        "os-volume-type-access:is_public": {type: [boolean, "null"]}
        qos_specs_id: {type: [string, "null"]}
      required: [id, name, description, is_public, extra_specs]
      additionalProperties: false
