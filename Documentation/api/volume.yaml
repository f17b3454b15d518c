# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort volume API"
  version: "3.70"
servers: [{url: "/volume"}]
security: [{token: []}]
x-microversions:
  max: "3.70"
  min: "3.0"
paths:
  "/":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      security: []
      responses:
        "300":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/Versions.VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3":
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
                properties: {versions: {type: array, items: {$ref: "#/components/schemas/Versions.VersionView"}}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/attachments":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: instance_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: attach_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentSummary"}}
                  attachments_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [attachments]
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
      x-rule: "volume:attachment_create"
      x-roles: [member]
      x-since: "3.27"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {attachment: {$ref: "#/components/schemas/NewAttachment.request"}}, required: [attachment]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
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
  "/v3/attachments/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: instance_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: attach_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentView"}}
                  attachments_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [attachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/attachments/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:attachment_update"
      x-roles: [member]
      x-since: "3.27"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {attachment: {$ref: "#/components/schemas/ConnectAttachmentRequest.request"}}, required: [attachment]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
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
    delete:
      x-rule: "volume:attachment_delete"
      x-roles: [member]
      x-since: "3.27"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentSummary"}}}
                required: [attachments]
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
  "/v3/attachments/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      x-actions: {os-complete: {x-rule: "volume:attachment_complete", x-roles: [member], x-since: "3.44"}}
      requestBody: {content: {application/json: {schema: {type: object, properties: {os-complete: {}}, required: [os-complete], x-since: "3.44"}}}}
      responses:
        "204": {description: Success, x-since: "3.44"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/backups":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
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
      x-rule: "backup:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {backup: {$ref: "#/components/schemas/NewVolumeBackup.request"}}, required: [backup]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
  "/v3/backups/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/BackupView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/backups/import_record":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:backup-import"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {backup-record: {$ref: "#/components/schemas/BackupRecord.request"}}, required: [backup-record]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
  "/v3/backups/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/BackupView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "backup:update"
      x-roles: [member]
      x-since: "3.9"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {backup: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Backup.request"}}, required: [backup]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
    delete:
      x-rule: "backup:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/backups/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:get"
      x-roles: [reader]
      x-actions:
        os-force_delete: {x-rule: "volume_extension:backup_admin_actions:force_delete", x-roles: [admin]}
        os-forget: {x-rule: "volume_extension:backup_admin_actions:forget", x-roles: [admin]}
        os-reset_status: {x-rule: "volume_extension:backup_admin_actions:reset_status", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetBackupRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
              - {type: object, properties: {os-forget: {}}, required: [os-forget]}
      responses:
        "202": {description: Success}
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/backups/{id}/export_record":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:export-import"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup-record: {$ref: "#/components/schemas/BackupRecord"}}
                required: [backup-record]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/backups/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {restore: {$ref: "#/components/schemas/RestoreBackupRequest.request"}}, required: [restore]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {restore: {$ref: "#/components/schemas/BackupRestoreView"}}, required: [restore], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/capabilities/{host}":
    parameters: [{$ref: "#/components/parameters/host"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:capabilities"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CapabilitiesView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/default-types":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:default_set_or_update"
      x-roles: [admin]
      x-since: "3.62"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {default_types: {type: array, items: {$ref: "#/components/schemas/DefaultTypeView"}}}
                required: [default_types]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/default-types/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:default_set_or_update"
      x-roles: [admin]
      x-since: "3.62"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {default_type: {$ref: "#/components/schemas/DefaultTypeView"}}
                required: [default_type]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:default_set_or_update"
      x-roles: [admin]
      x-since: "3.62"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {default_type: {$ref: "#/components/schemas/DefaultTypeRequest.request"}}, required: [default_type]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {default_type: {$ref: "#/components/schemas/DefaultTypeView"}}
                required: [default_type]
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
    delete:
      x-rule: "volume_extension:default_set_or_update"
      x-roles: [admin]
      x-since: "3.62"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/extensions":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extensions: {type: array, items: {$ref: "#/components/schemas/Versions.ExtensionView"}}}
                required: [extensions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/limits":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "limits_extension:used_limits"
      x-roles: [reader]
      parameters: [{name: project_id, in: query, schema: {x-since: "3.39", type: string}}]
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/messages":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "message:get_all"
      x-roles: [reader]
      x-since: "3.3"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: request_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: event_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_uuid, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: message_level, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  messages: {type: array, items: {$ref: "#/components/schemas/VolumeMessageView"}}
                  messages_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [messages]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/messages/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "message:get"
      x-roles: [reader]
      x-since: "3.3"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {message: {$ref: "#/components/schemas/VolumeMessageView"}}, required: [message], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "message:delete"
      x-roles: [member]
      x-since: "3.3"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:availability_zones"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-backup-targets":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup_targets: {type: array, items: {$ref: "#/components/schemas/BackupTargetView"}}}
                required: [backup_targets]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-hosts":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:hosts"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hosts: {type: array, items: {$ref: "#/components/schemas/HostView"}}}
                required: [hosts]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-hosts/{host}":
    parameters: [{$ref: "#/components/parameters/host"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:hosts"
      x-roles: [admin]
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-quota-class-sets/default":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quota_classes"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_class_set], additionalProperties: false}
                - {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_class_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:quota_classes"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaRequest.request"}}, required: [quota_class_set]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}
                required: [quota_class_set]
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
  "/v3/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quotas:show"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_set], additionalProperties: false}
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:quotas:update"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaRequest.request"}}, required: [quota_set]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}
                required: [quota_set]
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
    delete:
      x-rule: "volume_extension:quotas:update"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quotas:show"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_set], additionalProperties: false}
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:services:index"
      x-roles: [admin]
      parameters: [{name: binary, in: query, schema: {type: string}}, {name: host, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {services: {type: array, items: {$ref: "#/components/schemas/ServiceView"}}}
                required: [services]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services/disable":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services/disable-log-reason":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/DisableServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services/enable":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services/freeze":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-services/thaw":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-volume-transfer":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferSummary"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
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
      x-rule: "volume:create_transfer"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/CreateTransferRequest.request"}}, required: [transfer]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-volume-transfer/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferView"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-volume-transfer/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_transfer"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:delete_transfer"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/os-volume-transfer/{id}/accept":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:accept_transfer"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {accept: {$ref: "#/components/schemas/AcceptTransferRequest.request"}}, required: [accept]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferSummary"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  qos_specs: {type: array, items: {$ref: "#/components/schemas/QosSpecView"}}
                  qos_specs_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [qos_specs]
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
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/CreateQosRequest.request"}}, required: [qos_specs]}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LinkedQosSpec"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LinkedQosSpec"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/QosKeys.request"}}, required: [qos_specs]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/QosKeys"}}, required: [qos_specs], additionalProperties: false}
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
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}/associate":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: vol_type_id, in: query, schema: {type: string}, required: true}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}/associations":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {qos_associations: {type: array, items: {$ref: "#/components/schemas/QosAssociationView"}}}
                required: [qos_associations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}/delete_keys":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {type: object, properties: {keys: {type: array, items: {type: string}}}, required: [keys]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}/disassociate":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: vol_type_id, in: query, schema: {type: string}, required: true}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/qos-specs/{id}/disassociate_all":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/resource_filters":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:resource_filters"
      x-roles: [reader]
      x-since: "3.33"
      parameters: [{name: resource, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_filters: {type: array, items: {$ref: "#/components/schemas/ResourceFilters"}}}
                required: [resource_filters]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_restore_points"
      x-roles: [admin]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: kind, in: query, schema: {type: array, items: {type: string, enum: [snapshot, backup]}}}
      - {name: server_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: server_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: is_temporary, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  restore_points: {type: array, items: {$ref: "#/components/schemas/RestorePointView"}}
                  restore_points_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [restore_points]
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
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {restore_point: {$ref: "#/components/schemas/NewRestorePoint.request"}}, required: [restore_point]}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {restore_point: {$ref: "#/components/schemas/RestorePointView"}}
                required: [restore_point]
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
  "/v3/restore_points/import":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_restore_points"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {restore_point: {$ref: "#/components/schemas/RestorePointView"}}
                required: [restore_point]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/abandon":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/complete":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/forget":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/protect":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {restore: {$ref: "#/components/schemas/DiskRestore.request"}}, required: [restore]}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/take":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "507": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/unprotect":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/restore_points/{id}/verify":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/scheduler-stats/get_pools":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "scheduler_extension:scheduler_stats:get_pools"
      x-roles: [admin]
      parameters:
      - {name: detail, in: query, schema: {type: boolean, default: false}}
      - {name: name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: volume_backend_name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: vendor_name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: storage_protocol, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: driver_version, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: volume_type, in: query, schema: {anyOf: [{type: array, items: {type: string}, x-since: "3.35"}, {x-until: "3.34"}]}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {pools: {type: array, items: {$ref: "#/components/schemas/PoolView"}}}
                required: [pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/servers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    delete:
      x-rule: "volume:change_restore_points"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/servers/{id}/rewind_window":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:rewind_window"
      x-roles: [admin]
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:rewind_window"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {rewind_window: {$ref: "#/components/schemas/RewindWindowRequest.request"}}, required: [rewind_window]}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_snapshots"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/SnapshotView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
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
      x-rule: "volume:create_snapshot"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/NewSnapshot.request"}}, required: [snapshot]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_snapshots"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/SnapshotView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_snapshot"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Snapshot.request"}}, required: [snapshot]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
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
      x-rule: "volume:delete_snapshot"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      x-actions:
        os-force_delete: {x-rule: "volume_extension:snapshot_admin_actions:force_delete", x-roles: [admin]}
        os-reset_status: {x-rule: "volume_extension:snapshot_admin_actions:reset_status", x-roles: [admin]}
        os-update_snapshot_status: {x-rule: "snapshot_extension:update_snapshot_status", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetSnapshotRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-update_snapshot_status: {$ref: "#/components/schemas/SnapshotProgressRequest.request"}}, required: [os-update_snapshot_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_snapshot_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/snapshots/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_snapshot_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "trash:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: project_id, in: query, schema: {type: string}}
      - {name: kind, in: query, schema: {type: string, enum: [server, volume, image, database]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  items: {type: array, items: {$ref: "#/components/schemas/TrashItemView"}}
                  items_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [items]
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
      x-rule: "trash:move"
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {item: {$ref: "#/components/schemas/NewTrashItem.request"}}, required: [item]}}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "trash:get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {item: {$ref: "#/components/schemas/TrashItemView"}}, required: [item], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "trash:delete"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash/{id}/check":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "trash:move"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {withdrawal: {$ref: "#/components/schemas/TrashWithdrawal"}}
                required: [withdrawal]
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
  "/v3/trash/{id}/finish":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "trash:move"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {withdrawal: {$ref: "#/components/schemas/TrashWithdrawal.request"}}, required: [withdrawal]}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash/{id}/restore":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "trash:restore"
      x-roles: [member]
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
  "/v3/trash/{id}/return":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "trash:move"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {withdrawal: {$ref: "#/components/schemas/TrashWithdrawal.request"}}, required: [withdrawal]}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash/{id}/withdraw":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "trash:move"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {withdrawal: {$ref: "#/components/schemas/TrashWithdrawal.request"}}, required: [withdrawal]}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/trash_limits":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "trash:get_limits"
      x-roles: [reader]
      parameters: [{name: project_id, in: query, schema: {type: string}}, {name: defaults, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {trash_limits: {$ref: "#/components/schemas/TrashLimitsView"}}
                required: [trash_limits]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "trash:update_limits"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {trash_limits: {$ref: "#/components/schemas/TrashLimitsRequest.request"}}, required: [trash_limits]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {trash_limits: {$ref: "#/components/schemas/TrashLimitsView"}}
                required: [trash_limits]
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
  "/v3/types":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: is_public, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: extra_specs, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volume_types: {type: array, items: {$ref: "#/components/schemas/VolumeTypeView"}}
                  volume_types_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volume_types]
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
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume_type: {$ref: "#/components/schemas/CreateTypeRequest.request"}}, required: [volume_type]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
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
  "/v3/types/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume_type: {$ref: "#/components/schemas/UpdateTypeRequest.request"}}, required: [volume_type]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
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
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/types/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      x-actions:
        addProjectAccess: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
        removeProjectAccess: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {addProjectAccess: {$ref: "#/components/schemas/VolumeTypeAccessRequest.request"}}, required: [addProjectAccess]}
              - {type: object, properties: {removeProjectAccess: {$ref: "#/components/schemas/VolumeTypeAccessRequest.request"}}, required: [removeProjectAccess]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/types/{id}/encryption":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/EncryptionDetails"}, {$ref: "#/components/schemas/EmptyDocument"}]}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec.request"}}, required: [encryption]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/EncryptionView"}}
                required: [encryption]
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
  "/v3/types/{id}/encryption/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EncryptionField"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec.update"}}, required: [encryption]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec"}}
                required: [encryption]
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
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/types/{id}/extra_specs":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extra_specs: {type: object, additionalProperties: {type: string}}}
                required: [extra_specs]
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
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecsBody.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecsBody"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/types/{id}/extra_specs/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/types/{id}/os-volume-type-access":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type_access: {type: array, items: {$ref: "#/components/schemas/VolumeTypeAccessView"}}}
                required: [volume_type_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volume-transfers":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      x-since: "3.55"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferSummary"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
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
      x-rule: "volume:create_transfer"
      x-roles: [member]
      x-since: "3.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/CreateTransferRequest.request"}}, required: [transfer]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volume-transfers/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      x-since: "3.55"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferView"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volume-transfers/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_transfer"
      x-roles: [reader]
      x-since: "3.55"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:delete_transfer"
      x-roles: [member]
      x-since: "3.55"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volume-transfers/{id}/accept":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:accept_transfer"
      x-roles: [member]
      x-since: "3.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {accept: {$ref: "#/components/schemas/AcceptTransferRequest.request"}}, required: [accept]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferSummary"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: size, in: query, schema: {type: array, items: {type: integer}}}
      - {name: bootable, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: user_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_type_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: snapshot_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: source_volid, in: query, schema: {type: array, items: {type: string}}}
      - {name: migration_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: glance_metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volumes: {type: array, items: {$ref: "#/components/schemas/VolumeDataSummary.VolumeView"}}
                  volumes_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volumes]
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
      x-rule: "volume:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/NewVolume.request"}}, required: [volume]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/detail":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: size, in: query, schema: {type: array, items: {type: integer}}}
      - {name: bootable, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: user_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_type_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: snapshot_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: source_volid, in: query, schema: {type: array, items: {type: string}}}
      - {name: migration_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: glance_metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volumes: {type: array, items: {$ref: "#/components/schemas/VolumeView"}}
                  volumes_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/summary":
    parameters: [{$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      x-since: "3.12"
      parameters: [{name: all_tenants, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume-summary: {$ref: "#/components/schemas/VolumeTotalsView"}}
                required: [volume-summary]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Volume.request"}}, required: [volume]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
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
      x-rule: "volume:delete"
      x-roles: [member]
      parameters:
      - {name: force, in: query, schema: {type: boolean, default: false, x-since: "3.23"}}
      - {name: cascade, in: query, schema: {type: boolean, default: false}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/action":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:get"
      x-roles: [reader]
      x-actions:
        os-attach: {x-rule: "volume_extension:volume_actions:attach", x-roles: [member]}
        os-begin_detaching: {x-rule: "volume_extension:volume_actions:begin_detaching", x-roles: [member]}
        os-detach: {x-rule: "volume_extension:volume_actions:detach", x-roles: [member]}
        os-extend: {x-rule: "volume:extend", x-roles: [member]}
        os-force_delete: {x-rule: "volume_extension:volume_admin_actions:force_delete", x-roles: [admin]}
        os-force_detach: {x-rule: "volume_extension:volume_admin_actions:force_detach", x-roles: [admin]}
        os-initialize_connection: {x-rule: "volume_extension:volume_actions:initialize_connection", x-roles: [member]}
        os-reimage: {x-rule: "volume:reimage", x-roles: [member], x-since: "3.68"}
        os-reserve: {x-rule: "volume_extension:volume_actions:reserve", x-roles: [member]}
        os-reset_status: {x-rule: "volume_extension:volume_admin_actions:reset_status", x-roles: [admin]}
        os-retype: {x-rule: "volume:retype", x-roles: [member]}
        os-roll_detaching: {x-rule: "volume_extension:volume_actions:roll_detaching", x-roles: [member]}
        os-set_bootable: {x-rule: "volume:update", x-roles: [member]}
        os-set_image_metadata: {x-rule: "volume_extension:volume_image_metadata:set", x-roles: [member]}
        os-show_image_metadata: {x-rule: "volume_extension:volume_image_metadata:show", x-roles: [reader]}
        os-terminate_connection: {x-rule: "volume_extension:volume_actions:terminate_connection", x-roles: [member]}
        os-unreserve: {x-rule: "volume_extension:volume_actions:unreserve", x-roles: [member]}
        os-unset_image_metadata: {x-rule: "volume_extension:volume_image_metadata:remove", x-roles: [member]}
        os-update_readonly_flag: {x-rule: "volume:update_readonly_flag", x-roles: [member]}
        os-volume_upload_image: {x-rule: "volume_extension:volume_actions:upload_image", x-roles: [member]}
        revert: {x-rule: "volume:revert_to_snapshot", x-roles: [member], x-since: "3.40"}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-extend: {$ref: "#/components/schemas/ExtendVolumeRequest.request"}}, required: [os-extend]}
              - {type: object, properties: {os-retype: {$ref: "#/components/schemas/RetypeVolumeRequest.request"}}, required: [os-retype]}
              - {type: object, properties: {revert: {$ref: "#/components/schemas/RevertRequest.request"}}, required: [revert], x-since: "3.40"}
              - {type: object, properties: {os-volume_upload_image: {$ref: "#/components/schemas/UploadVolumeRequest.request"}}, required: [os-volume_upload_image]}
              - {type: object, properties: {os-set_bootable: {$ref: "#/components/schemas/BootableRequest.request"}}, required: [os-set_bootable]}
              - {type: object, properties: {os-update_readonly_flag: {$ref: "#/components/schemas/ReadOnlyVolumeRequest.request"}}, required: [os-update_readonly_flag]}
              - {type: object, properties: {os-set_image_metadata: {$ref: "#/components/schemas/ImageMetadata.request"}}, required: [os-set_image_metadata]}
              - {type: object, properties: {os-unset_image_metadata: {$ref: "#/components/schemas/ImageMetadataKey.request"}}, required: [os-unset_image_metadata]}
              - {type: object, properties: {os-show_image_metadata: {}}, required: [os-show_image_metadata]}
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetVolumeRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
              - {type: object, properties: {os-attach: {$ref: "#/components/schemas/AttachRequest.request"}}, required: [os-attach]}
              - {type: object, properties: {os-detach: {}}, required: [os-detach]}
              - {type: object, properties: {os-force_detach: {}}, required: [os-force_detach]}
              - {type: object, properties: {os-reserve: {}}, required: [os-reserve]}
              - {type: object, properties: {os-unreserve: {}}, required: [os-unreserve]}
              - {type: object, properties: {os-begin_detaching: {}}, required: [os-begin_detaching]}
              - {type: object, properties: {os-roll_detaching: {}}, required: [os-roll_detaching]}
              - {type: object, properties: {os-initialize_connection: {$ref: "#/components/schemas/ConnectionRequest.request"}}, required: [os-initialize_connection]}
              - {type: object, properties: {os-terminate_connection: {}}, required: [os-terminate_connection]}
              - {type: object, properties: {os-reimage: {$ref: "#/components/schemas/ReimageRequest.request"}}, required: [os-reimage], x-since: "3.68"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {$ref: "#/components/schemas/ImageMetadata"}
                - {type: object, properties: {connection_info: {$ref: "#/components/schemas/VolumeConnectionView"}}, required: [connection_info], additionalProperties: false}
          x-may-be-empty: true
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {os-volume_upload_image: {$ref: "#/components/schemas/VolumeUploadView"}}
                required: [os-volume_upload_image]
                additionalProperties: false
          x-may-be-empty: true
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/exchange":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume:exchange"
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {exchange: {$ref: "#/components/schemas/DiskExchange.request"}}, required: [exchange]}}}
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_volume_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/metadata/{key}":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/key"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_volume_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/os-recover":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:recover"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {recover: {$ref: "#/components/schemas/RecoverVolumeRequest.request"}}, required: [recover]}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/os-rewind":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {rewind: {$ref: "#/components/schemas/RewindVolumeRequest.request"}}, required: [rewind]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/volumes/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get"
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/attachments":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: instance_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: attach_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentSummary"}}
                  attachments_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [attachments]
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
      x-rule: "volume:attachment_create"
      x-roles: [member]
      x-since: "3.27"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {attachment: {$ref: "#/components/schemas/NewAttachment.request"}}, required: [attachment]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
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
  "/v3/{project}/attachments/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: instance_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: attach_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentView"}}
                  attachments_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [attachments]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/attachments/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:attachment_update"
      x-roles: [member]
      x-since: "3.27"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {attachment: {$ref: "#/components/schemas/ConnectAttachmentRequest.request"}}, required: [attachment]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachment: {$ref: "#/components/schemas/AttachmentView"}}
                required: [attachment]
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
    delete:
      x-rule: "volume:attachment_delete"
      x-roles: [member]
      x-since: "3.27"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {attachments: {type: array, items: {$ref: "#/components/schemas/AttachmentSummary"}}}
                required: [attachments]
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
  "/v3/{project}/attachments/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:attachment_get"
      x-roles: [reader]
      x-since: "3.27"
      x-actions: {os-complete: {x-rule: "volume:attachment_complete", x-roles: [member], x-since: "3.44"}}
      requestBody: {content: {application/json: {schema: {type: object, properties: {os-complete: {}}, required: [os-complete], x-since: "3.44"}}}}
      responses:
        "204": {description: Success, x-since: "3.44"}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/backups":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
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
      x-rule: "backup:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {backup: {$ref: "#/components/schemas/NewVolumeBackup.request"}}, required: [backup]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
  "/v3/{project}/backups/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  backups: {type: array, items: {$ref: "#/components/schemas/BackupView"}}
                  backups_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                  count: {type: integer}
                required: [backups]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/backups/import_record":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:backup-import"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {backup-record: {$ref: "#/components/schemas/BackupRecord.request"}}, required: [backup-record]}
      responses:
        "201":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
  "/v3/{project}/backups/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {backup: {$ref: "#/components/schemas/BackupView"}}, required: [backup], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "backup:update"
      x-roles: [member]
      x-since: "3.9"
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {backup: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Backup.request"}}, required: [backup]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup: {$ref: "#/components/schemas/VolumeDataSummary.BackupView"}}
                required: [backup]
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
    delete:
      x-rule: "backup:delete"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/backups/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:get"
      x-roles: [reader]
      x-actions:
        os-force_delete: {x-rule: "volume_extension:backup_admin_actions:force_delete", x-roles: [admin]}
        os-forget: {x-rule: "volume_extension:backup_admin_actions:forget", x-roles: [admin]}
        os-reset_status: {x-rule: "volume_extension:backup_admin_actions:reset_status", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetBackupRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
              - {type: object, properties: {os-forget: {}}, required: [os-forget]}
      responses:
        "202": {description: Success}
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/backups/{id}/export_record":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:export-import"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup-record: {$ref: "#/components/schemas/BackupRecord"}}
                required: [backup-record]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/backups/{id}/restore":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "backup:restore"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {restore: {$ref: "#/components/schemas/RestoreBackupRequest.request"}}, required: [restore]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {restore: {$ref: "#/components/schemas/BackupRestoreView"}}, required: [restore], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/capabilities/{host}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/host"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:capabilities"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/CapabilitiesView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/extensions":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:extensions"
      x-roles: [any]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extensions: {type: array, items: {$ref: "#/components/schemas/Versions.ExtensionView"}}}
                required: [extensions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/limits":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "limits_extension:used_limits"
      x-roles: [reader]
      parameters: [{name: project_id, in: query, schema: {x-since: "3.39", type: string}}]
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/messages":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "message:get_all"
      x-roles: [reader]
      x-since: "3.3"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: request_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: event_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_type, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_uuid, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: message_level, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  messages: {type: array, items: {$ref: "#/components/schemas/VolumeMessageView"}}
                  messages_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [messages]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/messages/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "message:get"
      x-roles: [reader]
      x-since: "3.3"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {message: {$ref: "#/components/schemas/VolumeMessageView"}}, required: [message], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "message:delete"
      x-roles: [member]
      x-since: "3.3"
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-availability-zone":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:availability_zones"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {availabilityZoneInfo: {type: array, items: {$ref: "#/components/schemas/ZoneView"}}}
                required: [availabilityZoneInfo]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-backup-targets":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "backup:get_all"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {backup_targets: {type: array, items: {$ref: "#/components/schemas/BackupTargetView"}}}
                required: [backup_targets]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-hosts":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:hosts"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {hosts: {type: array, items: {$ref: "#/components/schemas/HostView"}}}
                required: [hosts]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-hosts/{host}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/host"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:hosts"
      x-roles: [admin]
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-quota-class-sets/default":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quota_classes"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_class_set], additionalProperties: false}
                - {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_class_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:quota_classes"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaRequest.request"}}, required: [quota_class_set]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_class_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}
                required: [quota_class_set]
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
  "/v3/{project}/os-quota-sets/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quotas:show"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_set], additionalProperties: false}
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:quotas:update"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaRequest.request"}}, required: [quota_set]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}
                required: [quota_set]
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
    delete:
      x-rule: "volume_extension:quotas:update"
      x-roles: [admin]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-quota-sets/{id}/defaults":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:quotas:show"
      x-roles: [admin]
      parameters: [{name: usage, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.Swift.Int"}}, required: [quota_set], additionalProperties: false}
                - {type: object, properties: {quota_set: {$ref: "#/components/schemas/VolumeQuotaSet.VolumeQuotaUsage"}}, required: [quota_set], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:services:index"
      x-roles: [admin]
      parameters: [{name: binary, in: query, schema: {type: string}}, {name: host, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {services: {type: array, items: {$ref: "#/components/schemas/ServiceView"}}}
                required: [services]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services/disable":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services/disable-log-reason":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/DisableServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services/enable":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ServiceRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ServiceChangeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services/freeze":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-services/thaw":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:services:update"
      x-roles: [admin]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-volume-transfer":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferSummary"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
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
      x-rule: "volume:create_transfer"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/CreateTransferRequest.request"}}, required: [transfer]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-volume-transfer/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferView"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-volume-transfer/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_transfer"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:delete_transfer"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/os-volume-transfer/{id}/accept":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:accept_transfer"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {accept: {$ref: "#/components/schemas/AcceptTransferRequest.request"}}, required: [accept]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferSummary"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  qos_specs: {type: array, items: {$ref: "#/components/schemas/QosSpecView"}}
                  qos_specs_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [qos_specs]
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
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/CreateQosRequest.request"}}, required: [qos_specs]}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LinkedQosSpec"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/LinkedQosSpec"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/QosKeys.request"}}, required: [qos_specs]}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {qos_specs: {$ref: "#/components/schemas/QosKeys"}}, required: [qos_specs], additionalProperties: false}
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
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: force, in: query, schema: {type: boolean, default: false}}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}/associate":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: vol_type_id, in: query, schema: {type: string}, required: true}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}/associations":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {qos_associations: {type: array, items: {$ref: "#/components/schemas/QosAssociationView"}}}
                required: [qos_associations]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}/delete_keys":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    put:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {type: object, properties: {keys: {type: array, items: {type: string}}}, required: [keys]}}}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}/disassociate":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      parameters: [{name: vol_type_id, in: query, schema: {type: string}, required: true}]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/qos-specs/{id}/disassociate_all":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:qos_specs_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/resource_filters":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:resource_filters"
      x-roles: [reader]
      x-since: "3.33"
      parameters: [{name: resource, in: query, schema: {type: string}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {resource_filters: {type: array, items: {$ref: "#/components/schemas/ResourceFilters"}}}
                required: [resource_filters]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/scheduler-stats/get_pools":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "scheduler_extension:scheduler_stats:get_pools"
      x-roles: [admin]
      parameters:
      - {name: detail, in: query, schema: {type: boolean, default: false}}
      - {name: name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: volume_backend_name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: vendor_name, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: storage_protocol, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: driver_version, in: query, schema: {type: array, items: {type: string}, x-since: "3.28"}}
      - {name: volume_type, in: query, schema: {anyOf: [{type: array, items: {type: string}, x-since: "3.35"}, {x-until: "3.34"}]}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {pools: {type: array, items: {$ref: "#/components/schemas/PoolView"}}}
                required: [pools]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_snapshots"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/SnapshotView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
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
      x-rule: "volume:create_snapshot"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/NewSnapshot.request"}}, required: [snapshot]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_snapshots"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  snapshots: {type: array, items: {$ref: "#/components/schemas/SnapshotView"}}
                  snapshots_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [snapshots]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_snapshot"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Snapshot.request"}}, required: [snapshot]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {snapshot: {$ref: "#/components/schemas/SnapshotView"}}, required: [snapshot], additionalProperties: false}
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
      x-rule: "volume:delete_snapshot"
      x-roles: [member]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:get_snapshot"
      x-roles: [reader]
      x-actions:
        os-force_delete: {x-rule: "volume_extension:snapshot_admin_actions:force_delete", x-roles: [admin]}
        os-reset_status: {x-rule: "volume_extension:snapshot_admin_actions:reset_status", x-roles: [admin]}
        os-update_snapshot_status: {x-rule: "snapshot_extension:update_snapshot_status", x-roles: [member]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetSnapshotRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-update_snapshot_status: {$ref: "#/components/schemas/SnapshotProgressRequest.request"}}, required: [os-update_snapshot_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_snapshot_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/snapshots/{id}/metadata/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "volume:get_snapshot_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:update_snapshot_metadata"
      x-roles: [member]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: is_public, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: extra_specs, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volume_types: {type: array, items: {$ref: "#/components/schemas/VolumeTypeView"}}
                  volume_types_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volume_types]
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
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume_type: {$ref: "#/components/schemas/CreateTypeRequest.request"}}, required: [volume_type]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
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
  "/v3/{project}/types/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume_type: {$ref: "#/components/schemas/UpdateTypeRequest.request"}}, required: [volume_type]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type: {$ref: "#/components/schemas/VolumeTypeView"}}
                required: [volume_type]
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
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      x-actions:
        addProjectAccess: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
        removeProjectAccess: {x-rule: "volume_extension:volume_type_access", x-roles: [admin]}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {addProjectAccess: {$ref: "#/components/schemas/VolumeTypeAccessRequest.request"}}, required: [addProjectAccess]}
              - {type: object, properties: {removeProjectAccess: {$ref: "#/components/schemas/VolumeTypeAccessRequest.request"}}, required: [removeProjectAccess]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types/{id}/encryption":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/EncryptionDetails"}, {$ref: "#/components/schemas/EmptyDocument"}]}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec.request"}}, required: [encryption]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/EncryptionView"}}
                required: [encryption]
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
  "/v3/{project}/types/{id}/encryption/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/EncryptionField"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec.update"}}, required: [encryption]}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {encryption: {$ref: "#/components/schemas/EncryptionSpec"}}
                required: [encryption]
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
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types/{id}/extra_specs":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {extra_specs: {type: object, additionalProperties: {type: string}}}
                required: [extra_specs]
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
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecsBody.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ExtraSpecsBody"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types/{id}/extra_specs/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "volume_extension:type_get"
      x-roles: [reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume_extension:types_manage"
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume_extension:types_manage"
      x-roles: [admin]
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/types/{id}/os-volume-type-access":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume_extension:volume_type_access"
      x-roles: [admin]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume_type_access: {type: array, items: {$ref: "#/components/schemas/VolumeTypeAccessView"}}}
                required: [volume_type_access]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volume-transfers":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      x-since: "3.55"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferSummary"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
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
      x-rule: "volume:create_transfer"
      x-roles: [member]
      x-since: "3.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/CreateTransferRequest.request"}}, required: [transfer]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volume-transfers/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all_transfers"
      x-roles: [reader]
      x-since: "3.55"
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  transfers: {type: array, items: {$ref: "#/components/schemas/TransferView"}}
                  transfers_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [transfers]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volume-transfers/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_transfer"
      x-roles: [reader]
      x-since: "3.55"
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferView"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:delete_transfer"
      x-roles: [member]
      x-since: "3.55"
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volume-transfers/{id}/accept":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:accept_transfer"
      x-roles: [member]
      x-since: "3.55"
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {accept: {$ref: "#/components/schemas/AcceptTransferRequest.request"}}, required: [accept]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {transfer: {$ref: "#/components/schemas/TransferSummary"}}, required: [transfer], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: size, in: query, schema: {type: array, items: {type: integer}}}
      - {name: bootable, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: user_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_type_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: snapshot_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: source_volid, in: query, schema: {type: array, items: {type: string}}}
      - {name: migration_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: glance_metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volumes: {type: array, items: {$ref: "#/components/schemas/VolumeDataSummary.VolumeView"}}
                  volumes_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volumes]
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
      x-rule: "volume:create"
      x-roles: [member]
      requestBody:
        content: {application/json: {schema: {type: object, properties: {volume: {$ref: "#/components/schemas/NewVolume.request"}}, required: [volume]}}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/detail":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      parameters:
      - {name: limit, in: query, schema: {minimum: 0, type: integer}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: string}}
      - {name: sort_key, in: query, schema: {type: array, items: {type: string}}}
      - {name: sort_dir, in: query, schema: {type: array, items: {type: string}}}
      - {name: offset, in: query, schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}}
      - {name: all_tenants, in: query, schema: {type: boolean, default: false}}
      - {name: with_count, in: query, schema: {anyOf: [{type: boolean, default: false, x-since: "3.45"}, {x-until: "3.44"}]}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: display_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: description, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      - {name: size, in: query, schema: {type: array, items: {type: integer}}}
      - {name: bootable, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: user_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: volume_type_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: snapshot_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: source_volid, in: query, schema: {type: array, items: {type: string}}}
      - {name: migration_status, in: query, schema: {type: array, items: {type: string}}}
      - {name: availability_zone, in: query, schema: {type: array, items: {type: string}}}
      - {name: consumes_quota, in: query, schema: {type: array, items: {type: boolean}}}
      - {name: metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: glance_metadata, in: query, schema: {type: array, items: {type: string}}}
      - {name: created_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: updated_at, in: query, schema: {type: array, items: {type: string}}}
      - {name: group_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: others, in: query, schema: {type: object, additionalProperties: {type: string}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties:
                  count: {type: integer}
                  volumes: {type: array, items: {$ref: "#/components/schemas/VolumeView"}}
                  volumes_links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
                required: [volumes]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/summary":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_all"
      x-roles: [reader]
      x-since: "3.12"
      parameters: [{name: all_tenants, in: query, schema: {type: boolean, default: false}}]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {volume-summary: {$ref: "#/components/schemas/VolumeTotalsView"}}
                required: [volume-summary]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get"
      x-roles: [reader]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {volume: {$ref: "#/components/schemas/UpdateRequest.BlockStorage.Volume.request"}}, required: [volume]}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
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
      x-rule: "volume:delete"
      x-roles: [member]
      parameters:
      - {name: force, in: query, schema: {type: boolean, default: false, x-since: "3.23"}}
      - {name: cascade, in: query, schema: {type: boolean, default: false}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/action":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:get"
      x-roles: [reader]
      x-actions:
        os-attach: {x-rule: "volume_extension:volume_actions:attach", x-roles: [member]}
        os-begin_detaching: {x-rule: "volume_extension:volume_actions:begin_detaching", x-roles: [member]}
        os-detach: {x-rule: "volume_extension:volume_actions:detach", x-roles: [member]}
        os-extend: {x-rule: "volume:extend", x-roles: [member]}
        os-force_delete: {x-rule: "volume_extension:volume_admin_actions:force_delete", x-roles: [admin]}
        os-force_detach: {x-rule: "volume_extension:volume_admin_actions:force_detach", x-roles: [admin]}
        os-initialize_connection: {x-rule: "volume_extension:volume_actions:initialize_connection", x-roles: [member]}
        os-reimage: {x-rule: "volume:reimage", x-roles: [member], x-since: "3.68"}
        os-reserve: {x-rule: "volume_extension:volume_actions:reserve", x-roles: [member]}
        os-reset_status: {x-rule: "volume_extension:volume_admin_actions:reset_status", x-roles: [admin]}
        os-retype: {x-rule: "volume:retype", x-roles: [member]}
        os-roll_detaching: {x-rule: "volume_extension:volume_actions:roll_detaching", x-roles: [member]}
        os-set_bootable: {x-rule: "volume:update", x-roles: [member]}
        os-set_image_metadata: {x-rule: "volume_extension:volume_image_metadata:set", x-roles: [member]}
        os-show_image_metadata: {x-rule: "volume_extension:volume_image_metadata:show", x-roles: [reader]}
        os-terminate_connection: {x-rule: "volume_extension:volume_actions:terminate_connection", x-roles: [member]}
        os-unreserve: {x-rule: "volume_extension:volume_actions:unreserve", x-roles: [member]}
        os-unset_image_metadata: {x-rule: "volume_extension:volume_image_metadata:remove", x-roles: [member]}
        os-update_readonly_flag: {x-rule: "volume:update_readonly_flag", x-roles: [member]}
        os-volume_upload_image: {x-rule: "volume_extension:volume_actions:upload_image", x-roles: [member]}
        revert: {x-rule: "volume:revert_to_snapshot", x-roles: [member], x-since: "3.40"}
      requestBody:
        content:
          application/json:
            schema:
              anyOf:
              - {type: object, properties: {os-extend: {$ref: "#/components/schemas/ExtendVolumeRequest.request"}}, required: [os-extend]}
              - {type: object, properties: {os-retype: {$ref: "#/components/schemas/RetypeVolumeRequest.request"}}, required: [os-retype]}
              - {type: object, properties: {revert: {$ref: "#/components/schemas/RevertRequest.request"}}, required: [revert], x-since: "3.40"}
              - {type: object, properties: {os-volume_upload_image: {$ref: "#/components/schemas/UploadVolumeRequest.request"}}, required: [os-volume_upload_image]}
              - {type: object, properties: {os-set_bootable: {$ref: "#/components/schemas/BootableRequest.request"}}, required: [os-set_bootable]}
              - {type: object, properties: {os-update_readonly_flag: {$ref: "#/components/schemas/ReadOnlyVolumeRequest.request"}}, required: [os-update_readonly_flag]}
              - {type: object, properties: {os-set_image_metadata: {$ref: "#/components/schemas/ImageMetadata.request"}}, required: [os-set_image_metadata]}
              - {type: object, properties: {os-unset_image_metadata: {$ref: "#/components/schemas/ImageMetadataKey.request"}}, required: [os-unset_image_metadata]}
              - {type: object, properties: {os-show_image_metadata: {}}, required: [os-show_image_metadata]}
              - {type: object, properties: {os-reset_status: {$ref: "#/components/schemas/ResetVolumeRequest.request"}}, required: [os-reset_status]}
              - {type: object, properties: {os-force_delete: {}}, required: [os-force_delete]}
              - {type: object, properties: {os-attach: {$ref: "#/components/schemas/AttachRequest.request"}}, required: [os-attach]}
              - {type: object, properties: {os-detach: {}}, required: [os-detach]}
              - {type: object, properties: {os-force_detach: {}}, required: [os-force_detach]}
              - {type: object, properties: {os-reserve: {}}, required: [os-reserve]}
              - {type: object, properties: {os-unreserve: {}}, required: [os-unreserve]}
              - {type: object, properties: {os-begin_detaching: {}}, required: [os-begin_detaching]}
              - {type: object, properties: {os-roll_detaching: {}}, required: [os-roll_detaching]}
              - {type: object, properties: {os-initialize_connection: {$ref: "#/components/schemas/ConnectionRequest.request"}}, required: [os-initialize_connection]}
              - {type: object, properties: {os-terminate_connection: {}}, required: [os-terminate_connection]}
              - {type: object, properties: {os-reimage: {$ref: "#/components/schemas/ReimageRequest.request"}}, required: [os-reimage], x-since: "3.68"}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {$ref: "#/components/schemas/ImageMetadata"}
                - {type: object, properties: {connection_info: {$ref: "#/components/schemas/VolumeConnectionView"}}, required: [connection_info], additionalProperties: false}
          x-may-be-empty: true
        "202":
          description: Success
          content:
            application/json:
              schema:
                type: object
                properties: {os-volume_upload_image: {$ref: "#/components/schemas/VolumeUploadView"}}
                required: [os-volume_upload_image]
                additionalProperties: false
          x-may-be-empty: true
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/metadata":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get_volume_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/metadata/{key}":
    parameters:
    - {$ref: "#/components/parameters/project"}
    - {$ref: "#/components/parameters/id"}
    - {$ref: "#/components/parameters/key"}
    - {$ref: "#/components/parameters/microversion"}
    get:
      x-rule: "volume:get_volume_metadata"
      x-roles: [reader]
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
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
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
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "volume:update_volume_metadata"
      x-roles: [member]
      responses:
        "200": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/os-recover":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:recover"
      x-roles: [admin]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {recover: {$ref: "#/components/schemas/RecoverVolumeRequest.request"}}, required: [recover]}}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/os-rewind":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    post:
      x-rule: "volume:create"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, properties: {rewind: {$ref: "#/components/schemas/RewindVolumeRequest.request"}}, required: [rewind]}}
      responses:
        "202":
          description: Success
          content:
            application/json:
              schema: {type: object, properties: {volume: {$ref: "#/components/schemas/VolumeView"}}, required: [volume], additionalProperties: false}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v3/{project}/volumes/{id}/os-rewind-window":
    parameters: [{$ref: "#/components/parameters/project"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/microversion"}]
    get:
      x-rule: "volume:get"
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
        "413": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Auth-Token}
  parameters:
    host: {name: host, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    microversion: {name: OpenStack-API-Version, in: header, schema: {type: string, examples: ["volume 3.70"]}}
    project: {name: project, in: path, required: true, schema: {type: string}}
  responses:
    Error: {description: Error, content: {application/json: {schema: {type: object, additionalProperties: {$ref: "#/components/schemas/FaultView"}}}}}
  schemas:
    AcceptTransferRequest.request: {type: object, properties: {auth_key: {type: string}}, required: [auth_key], additionalProperties: false}
    AttachRequest.request:
      type: object
      properties:
        instance_uuid: {type: [string, "null"], format: uuid}
        host_name: {type: [string, "null"], maxLength: 255}
        mountpoint: {type: [string, "null"], maxLength: 255}
        mode: {type: [string, "null"], enum: [rw, ro, null]}
      additionalProperties: false
    AttachmentSummary:
      type: object
      properties:
        id: {type: string}
        status: {type: string, enum: [reserved, attaching, attached]}
        volume_id: {type: string}
        instance: {type: [string, "null"]}
      required: [id, status, volume_id, instance]
      additionalProperties: false
    AttachmentView:
      type: object
      properties:
        id: {type: string}
        status: {type: string, enum: [reserved, attaching, attached]}
        volume_id: {type: string}
        instance: {type: [string, "null"]}
        attach_mode: {type: string, enum: [rw, ro]}
        connection_info: {anyOf: [{$ref: "#/components/schemas/VolumeConnectionView"}, {$ref: "#/components/schemas/EmptyDocument"}]}
        attached_at: {type: [string, "null"], format: iso-8601}
        detached_at: {type: "null"}
      required: [id, status, volume_id, instance, attach_mode, connection_info, attached_at, detached_at]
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
    BackupRecord:
      type: object
      properties: {backup_service: {type: string}, backup_url: {type: string}}
      required: [backup_service, backup_url]
      additionalProperties: false
    BackupRecord.request:
      type: object
      properties: {backup_service: {type: string}, backup_url: {type: string}}
      required: [backup_service, backup_url]
      additionalProperties: false
    BackupRestoreView:
      type: object
      properties: {backup_id: {type: string}, volume_id: {type: string}, volume_name: {type: string}}
      required: [backup_id, volume_id, volume_name]
      additionalProperties: false
    BackupTargetView:
      type: object
      properties:
        name: {type: string}
        is_default: {type: boolean}
        is_encrypted: {type: boolean}
        is_read_only: {type: boolean}
        max_lock_seconds: {type: [integer, "null"]}
      required: [name, is_default, is_encrypted, is_read_only, max_lock_seconds]
      additionalProperties: false
    BackupView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        description: {type: [string, "null"]}
        container: {type: [string, "null"]}
        fail_reason: {type: [string, "null"]}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status: {type: string, enum: [creating, available, restoring, deleting, error, error_deleting]}
        size: {type: integer}
        volume_id: {type: string}
        snapshot_id: {type: [string, "null"]}
        availability_zone: {type: string}
        object_count: {type: integer}
        is_incremental: {type: boolean}
        has_dependent_backups: {type: boolean}
        data_timestamp: {type: string, format: iso-8601}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
        "os-backup-project-attr:project_id": {type: string, x-required: true, x-since: "3.18"}
        metadata: {type: object, additionalProperties: {type: string}, x-required: true, x-since: "3.43"}
        user_id: {type: string, x-required: true, x-since: "3.56"}
        encryption_key_id: {type: [string, "null"], x-since: "3.64"}
      required: [id, name, description, container, fail_reason, links, status, size, volume_id, snapshot_id, availability_zone, object_count, is_incremental, has_dependent_backups, data_timestamp, created_at, updated_at]
      additionalProperties: false
    BootableRequest.request: {type: object, properties: {bootable: {type: boolean}}, required: [bootable], additionalProperties: false}
    CapabilitiesView:
      type: object
      properties:
        namespace: {type: string}
        volume_backend_name: {type: string, enum: [store, file]}
        vendor_name: {type: string}
        storage_protocol: {type: string}
        driver_version: {type: string}
        properties: {type: object, additionalProperties: {$ref: "#/components/schemas/CapabilitiesView.Property"}}
        pool_name: {type: [string, "null"]}
        description: {type: [string, "null"]}
        visibility: {type: [string, "null"]}
        display_name: {type: [string, "null"]}
        replication_targets: {type: array, items: {type: string}}
      required: [namespace, volume_backend_name, vendor_name, storage_protocol, driver_version, properties, pool_name, description, visibility, display_name, replication_targets]
      additionalProperties: false
    CapabilitiesView.Property:
      type: object
      properties: {type: {type: string}, title: {type: string}, description: {type: string}}
      required: [type, title, description]
      additionalProperties: false
    ConnectAttachmentRequest.request:
      type: object
      properties: {connector: {$ref: "#/components/schemas/VolumeConnector.request"}}
      required: [connector]
      additionalProperties: false
    ConnectionRequest.request:
      type: object
      properties: {connector: {anyOf: [{$ref: "#/components/schemas/VolumeConnector.request"}, {type: "null"}]}}
      required: [connector]
      additionalProperties: false
    CreateQosRequest.request:
      type: object
      properties: {name: {type: string, minLength: 1, maxLength: 255}, consumer: {enum: [both, front-end, back-end, null], type: string}}
      required: [name]
      additionalProperties: {type: string}
    CreateTransferRequest.request:
      type: object
      properties: {volume_id: {type: string}, name: {type: [string, "null"], maxLength: 255}, no_snapshots: {type: boolean, default: false}}
      required: [volume_id]
      additionalProperties: false
    CreateTypeRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 255}
        "os-volume-type-access:is_public": {type: boolean, default: true}
        is_public: {type: boolean, default: true, x-alias-of: "os-volume-type-access:is_public"}
        extra_specs: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      required: [name]
    DefaultTypeRequest.request: {type: object, properties: {volume_type: {type: string}}, required: [volume_type], additionalProperties: false}
    DefaultTypeView:
      type: object
      properties: {project_id: {type: string}, volume_type_id: {type: string}}
      required: [project_id, volume_type_id]
      additionalProperties: false
    DetachRequest.request: {type: object, properties: {attachment_id: {type: [string, "null"]}}}
    DisableServiceRequest.request:
      type: object
      properties: {host: {type: string}, binary: {type: string}, disabled_reason: {type: string, minLength: 1, maxLength: 255}}
      required: [host, binary, disabled_reason]
    DiskExchange.request:
      type: object
      properties: {spare_id: {type: string}, is_exchanged: {type: boolean}}
      required: [spare_id, is_exchanged]
      additionalProperties: false
    DiskPair: {type: object, properties: {volume_id: {type: string}, source_id: {type: string}}, required: [volume_id, source_id], additionalProperties: false}
    DiskPair.request:
      type: object
      properties: {volume_id: {type: string}, source_id: {type: string}}
      required: [volume_id, source_id]
      additionalProperties: false
    DiskRestore.request:
      type: object
      properties: {id: {type: string}, disks: {type: array, items: {$ref: "#/components/schemas/DiskPair.request"}}}
      required: [id, disks]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    EncryptionDetails:
      type: object
      properties:
        volume_type_id: {type: string}
        encryption_id: {type: string}
        provider: {type: string}
        control_location: {type: string}
        cipher: {type: [string, "null"]}
        key_size: {type: [integer, "null"]}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
        deleted: {type: boolean}
        deleted_at: {type: "null"}
      required: [volume_type_id, encryption_id, provider, control_location, cipher, key_size, created_at, updated_at, deleted, deleted_at]
      additionalProperties: false
    EncryptionField:
      type: object
      properties:
        encryption_id: {type: [string, "null"]}
        provider: {type: [string, "null"]}
        control_location: {type: [string, "null"]}
        cipher: {type: [string, "null"]}
        key_size: {type: [integer, "null"]}
      additionalProperties: false
    EncryptionSpec:
      type: object
      properties: {provider: {type: string}, control_location: {type: string}, cipher: {type: [string, "null"]}, key_size: {type: [integer, "null"]}}
      required: [provider, control_location, cipher, key_size]
      additionalProperties: false
    EncryptionSpec.request:
      type: object
      properties:
        provider: {type: string, minLength: 1, maxLength: 255}
        control_location: {type: string, enum: [front-end, back-end], default: front-end}
        cipher: {type: [string, "null"], maxLength: 255}
        key_size: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
      required: [provider]
    EncryptionSpec.update:
      type: object
      properties:
        provider: {type: string, minLength: 1, maxLength: 255}
        control_location: {type: string, enum: [front-end, back-end]}
        cipher: {type: [string, "null"], maxLength: 255}
        key_size: {type: [integer, "null"], minimum: 0, maximum: 2147483647}
    EncryptionView:
      type: object
      properties:
        volume_type_id: {type: string}
        encryption_id: {type: string}
        provider: {type: string}
        control_location: {type: string}
        cipher: {type: [string, "null"]}
        key_size: {type: [integer, "null"]}
      required: [volume_type_id, encryption_id, provider, control_location, cipher, key_size]
      additionalProperties: false
    ExtendVolumeRequest.request:
      type: object
      properties: {new_size: {type: integer, minimum: 1, maximum: 16384}}
      required: [new_size]
      additionalProperties: false
    ExtraSpecs: {type: object, properties: {}, additionalProperties: {type: string}}
    ExtraSpecs.request: {type: object, properties: {}, additionalProperties: {type: string, maxLength: 255}}
    ExtraSpecsBody:
      type: object
      properties: {extra_specs: {type: object, additionalProperties: {type: string}}}
      required: [extra_specs]
      additionalProperties: false
    ExtraSpecsBody.request:
      type: object
      properties:
        extra_specs: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      required: [extra_specs]
    FaultView: {type: object, properties: {code: {type: integer}, message: {type: string}}, required: [code, message], additionalProperties: false}
    HostUsageView:
      type: object
      properties: {resource: {$ref: "#/components/schemas/HostUsageView.Totals"}}
      required: [resource]
      additionalProperties: false
    HostUsageView.Totals:
      type: object
      properties:
        host: {type: string}
        project: {type: string}
        volume_count: {type: string}
        total_volume_gb: {type: string}
        snapshot_count: {type: string}
        total_snapshot_gb: {type: string}
      required: [host, project, volume_count, total_volume_gb, snapshot_count, total_snapshot_gb]
      additionalProperties: false
    HostView:
      type: object
      properties:
        host_name: {type: string}
        service: {type: string}
        zone: {type: string}
        service-status: {type: string}
        service-state: {type: string, enum: [enabled, disabled]}
        last-update: {type: string, format: iso-8601}
      required: [host_name, service, zone, service-status, service-state, last-update]
      additionalProperties: false
    ImageMetadata:
      type: object
      properties: {metadata: {type: object, additionalProperties: {type: string}}}
      required: [metadata]
      additionalProperties: false
    ImageMetadata.request:
      type: object
      properties:
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      required: [metadata]
      additionalProperties: false
    ImageMetadataKey.request: {type: object, properties: {key: {type: string}}, required: [key], additionalProperties: false}
    LimitsView:
      type: object
      properties: {rate: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}, absolute: {$ref: "#/components/schemas/LimitsView.Absolute"}}
      required: [rate, absolute]
      additionalProperties: false
    LimitsView.Absolute:
      type: object
      properties:
        maxTotalVolumes: {type: integer}
        totalVolumesUsed: {type: integer}
        maxTotalSnapshots: {type: integer}
        totalSnapshotsUsed: {type: integer}
        maxTotalVolumeGigabytes: {type: integer}
        totalGigabytesUsed: {type: integer}
        maxTotalBackups: {type: integer}
        totalBackupsUsed: {type: integer}
        maxTotalBackupGigabytes: {type: integer}
        totalBackupGigabytesUsed: {type: integer}
      required: [maxTotalVolumes, totalVolumesUsed, maxTotalSnapshots, totalSnapshotsUsed, maxTotalVolumeGigabytes, totalGigabytesUsed, maxTotalBackups, totalBackupsUsed, maxTotalBackupGigabytes, totalBackupGigabytesUsed]
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    LinkedQosSpec:
      type: object
      properties: {qos_specs: {$ref: "#/components/schemas/QosSpecView"}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [qos_specs, links]
      additionalProperties: false
    NewAttachment.request:
      type: object
      properties:
        id: {type: [string, "null"]}
        volume_uuid: {type: string}
        instance_uuid: {type: [string, "null"], format: uuid}
        connector: {anyOf: [{$ref: "#/components/schemas/VolumeConnector.request"}, {type: "null"}]}
        mode: {type: [string, "null"], enum: [rw, ro, null]}
      required: [volume_uuid]
      additionalProperties: false
    NewRestorePoint.request:
      type: object
      properties:
        id: {type: string}
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 255}
        server_id: {type: string}
        server_name: {type: string}
        kind: {type: string, enum: [snapshot, backup]}
        server: {}
        disks: {type: array, items: {$ref: "#/components/schemas/DiskPair.request"}}
        target: {type: [string, "null"]}
        backup_id: {type: [string, "null"]}
        time: {type: [integer, "null"]}
        may_exceed_quota: {type: boolean, default: false}
      required: [id, name, server_id, server_name, kind, server, disks]
      additionalProperties: false
    NewSnapshot.request:
      type: object
      properties:
        id: {type: [string, "null"]}
        volume_id: {type: [string, "null"]}
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
        force: {type: [boolean, "null"]}
      required: [volume_id]
      additionalProperties: false
    NewTrashItem.request:
      type: object
      properties:
        id: {type: string}
        kind: {type: string, enum: [server, volume, image, database]}
        resource_id: {type: string}
        name: {type: string}
        project_id: {type: string}
        user_id: {type: string}
        details: {}
        volume_ids: {type: array, items: {type: string}}
        attached_ids: {type: array, items: {type: string}}
        addresses: {type: array, items: {type: string}}
      required: [id, kind, resource_id, name, project_id, user_id, details]
      additionalProperties: false
    NewVolume.request:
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
    NewVolumeBackup.request:
      type: object
      properties:
        volume_id: {type: string}
        snapshot_id: {type: [string, "null"]}
        name: {type: [string, "null"], maxLength: 255}
        description: {type: [string, "null"], maxLength: 255}
        container: {type: [string, "null"], maxLength: 255}
        availability_zone: {type: [string, "null"]}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
        incremental: {type: boolean, default: false}
        force: {type: boolean, default: false}
      required: [volume_id]
      additionalProperties: false
    PoolView:
      type: object
      properties: {name: {type: string}, capabilities: {anyOf: [{$ref: "#/components/schemas/PoolView.Capabilities"}, {type: "null"}]}}
      required: [name]
      additionalProperties: false
    PoolView.Capabilities:
      type: object
      properties:
        volume_backend_name: {type: string, enum: [store, file]}
        vendor_name: {type: string}
        storage_protocol: {type: string}
        driver_version: {type: string}
        total_capacity_gb: {type: string}
        free_capacity_gb: {type: string}
      required: [volume_backend_name, vendor_name, storage_protocol, driver_version, total_capacity_gb, free_capacity_gb]
      additionalProperties: false
    QosAssociationView:
      type: object
      properties: {association_type: {type: string}, id: {type: string}, name: {type: string}}
      required: [association_type, id, name]
      additionalProperties: false
    QosKeys: {type: object, properties: {consumer: {type: [string, "null"], enum: [both, front-end, back-end, null]}}, additionalProperties: {type: string}}
    QosKeys.request: {type: object, properties: {consumer: {enum: [both, front-end, back-end, null], type: string}}, additionalProperties: {type: string}}
    QosSpecView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        consumer: {type: string, enum: [both, front-end, back-end]}
        specs: {type: object, additionalProperties: {type: string}}
      required: [id, name, consumer, specs]
      additionalProperties: false
    ReadOnlyVolumeRequest.request: {type: object, properties: {readonly: {type: boolean}}, required: [readonly], additionalProperties: false}
    RecoverVolumeRequest.request:
      type: object
      properties: {backup_id: {type: string, maxLength: 255}, skip_damaged: {type: boolean, default: false}}
      required: [backup_id]
      additionalProperties: false
    ReimageRequest.request:
      type: object
      properties: {image_id: {type: string}, reimage_reserved: {type: [boolean, "null"]}}
      required: [image_id]
      additionalProperties: false
    ResetBackupRequest.request: {type: object, properties: {status: {type: string, enum: [available, error]}}, required: [status], additionalProperties: false}
    ResetSnapshotRequest.request:
      type: object
      properties: {status: {type: string, enum: [creating, available, deleting, restoring, error, backing-up, error_deleting]}}
      required: [status]
      additionalProperties: false
    ResetVolumeRequest.request:
      type: object
      properties:
        status:
          type: [string, "null"]
          enum: [creating, available, reserved, attaching, detaching, maintenance, deleting, extending, retyping, uploading, downloading, reverting, error, in-use, backing-up, restoring-backup, awaiting-transfer, error_deleting, error_extending, error_restoring, null]
        attach_status: {type: [string, "null"], enum: [attached, detached, null]}
        migration_status: {type: [string, "null"], maxLength: 255}
      additionalProperties: false
    ResourceFilters:
      type: object
      properties: {resource: {type: string}, filters: {type: array, items: {type: string}}}
      required: [resource, filters]
      additionalProperties: false
    RestoreBackupRequest.request: {type: object, properties: {volume_id: {type: [string, "null"]}, name: {type: [string, "null"]}}, additionalProperties: false}
    RestorePointDisk.request:
      type: object
      properties: {point_id: {type: string}, volume_id: {type: string}}
      required: [point_id, volume_id]
      additionalProperties: false
    RestorePointView:
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        project_id: {type: string}
        server_id: {type: string}
        server_name: {type: string}
        description: {type: [string, "null"]}
        fail_reason: {type: [string, "null"]}
        target: {type: [string, "null"]}
        kind: {type: string, enum: [snapshot, backup]}
        status: {type: string, enum: [creating, available, verifying, restoring, deleting, error, damaged, error_deleting]}
        is_pending: {type: boolean}
        percent: {type: integer}
        created_at: {type: integer}
        verified_at: {type: [integer, "null"]}
        locked_until: {type: [integer, "null"]}
        is_protected: {type: boolean}
        is_operators: {type: [boolean, "null"]}
        restore_id: {type: [string, "null"]}
        server: {}
        parts: {type: array, items: {$ref: "#/components/schemas/RestorePointView.Part"}}
      required: [id, name, project_id, server_id, server_name, description, fail_reason, target, kind, status, is_pending, percent, created_at, verified_at, locked_until, is_protected, restore_id, server, parts]
      additionalProperties: false
    RestorePointView.Part:
      type: object
      properties: {volume_id: {type: string}, size: {type: integer}}
      required: [volume_id, size]
      additionalProperties: false
    RetypeVolumeRequest.request:
      type: object
      properties: {new_type: {type: string}, migration_policy: {type: [string, "null"], enum: [never, on-demand, null]}}
      required: [new_type]
      additionalProperties: false
    RevertRequest.request: {type: object, properties: {snapshot_id: {type: string}}, required: [snapshot_id], additionalProperties: false}
    RewindVolumeRequest.request:
      type: object
      properties: {time: {type: string}, name: {type: [string, "null"], maxLength: 255}, description: {type: [string, "null"], maxLength: 255}}
      required: [time]
      additionalProperties: false
    RewindWindow:
      type: object
      properties: {seconds: {type: integer}, earliest: {type: [string, "null"], format: iso-8601}, bytes: {type: integer}}
      required: [seconds, earliest, bytes]
      additionalProperties: false
    RewindWindowRequest.request: {type: object, properties: {seconds: {type: integer}}, required: [seconds], additionalProperties: false}
    ServiceChangeView:
      type: object
      properties:
        host: {type: string}
        binary: {type: string}
        service: {type: string}
        disabled: {type: boolean}
        status: {type: string, enum: [enabled, disabled]}
        disabled_reason: {type: [string, "null"]}
      required: [host, binary, service, disabled, status]
      additionalProperties: false
    ServiceRequest.request: {type: object, properties: {host: {type: string}, binary: {type: string}}, required: [host, binary]}
    ServiceView:
      type: object
      properties:
        binary: {type: string}
        host: {type: string}
        zone: {type: string}
        status: {type: string, enum: [enabled, disabled]}
        state: {type: string}
        disabled_reason: {type: [string, "null"]}
        updated_at: {type: string, format: iso-8601}
        cluster: {type: "null", x-required: true, x-since: "3.7"}
      required: [binary, host, zone, status, state, disabled_reason, updated_at]
      additionalProperties: false
    SnapshotProgressRequest.request:
      type: object
      properties:
        status: {type: string, enum: [creating, available, deleting, restoring, error, backing-up, error_deleting]}
        progress: {type: [string, "null"], maxLength: 255}
      required: [status]
      additionalProperties: false
    SnapshotView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        description: {type: [string, "null"]}
        volume_id: {type: string}
        status: {type: string, enum: [creating, available, deleting, restoring, error, backing-up, error_deleting]}
        size: {type: integer}
        metadata: {type: object, additionalProperties: {type: string}}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
        group_snapshot_id: {type: "null", x-required: true, x-since: "3.14"}
        user_id: {type: string, x-required: true, x-since: "3.41"}
        consumes_quota: {type: boolean, x-required: true, x-since: "3.65"}
        "os-extended-snapshot-attributes:project_id": {type: [string, "null"]}
        "os-extended-snapshot-attributes:progress": {type: [string, "null"]}
      required: [id, name, description, volume_id, status, size, metadata, created_at, updated_at]
      additionalProperties: false
    TransferSummary:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        volume_id: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [id, name, volume_id, links]
      additionalProperties: false
    TransferView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        volume_id: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        created_at: {type: string, format: iso-8601}
        no_snapshots: {type: boolean, x-required: true, x-since: "3.55"}
        source_project_id: {type: string, x-required: true, x-since: "3.57"}
        destination_project_id: {type: "null", x-required: true, x-since: "3.57"}
        accepted: {type: boolean, x-required: true, x-since: "3.57"}
        auth_key: {type: [string, "null"]}
      required: [id, name, volume_id, links, created_at]
      additionalProperties: false
    TrashItemView:
      type: object
      properties:
        id: {type: string}
        kind: {type: string, enum: [server, volume, image, database]}
        resource_id: {type: string}
        name: {type: [string, "null"]}
        project_id: {type: string}
        user_id: {type: string}
        user_name: {type: [string, "null"]}
        status: {type: string, enum: [restorable, restoring, evicted]}
        reason: {type: [string, "null"]}
        bytes: {type: integer}
        snapshot_bytes: {type: integer}
        snapshots: {type: integer}
        deleted_at: {type: string, format: iso-8601}
        expires_at: {type: string, format: iso-8601}
        volumes: {type: array, items: {$ref: "#/components/schemas/TrashItemView.Volume"}}
        detached_volumes: {type: array, items: {$ref: "#/components/schemas/TrashItemView.Volume"}}
        addresses: {type: array, items: {type: string}}
        details: {}
      required: [id, kind, resource_id, name, project_id, user_id, user_name, status, reason, bytes, snapshot_bytes, snapshots, deleted_at, expires_at, volumes, detached_volumes, addresses, details]
      additionalProperties: false
    TrashItemView.Volume:
      type: object
      properties: {volume_id: {type: string}, size: {type: integer}, name: {type: [string, "null"]}}
      required: [volume_id, size, name]
      additionalProperties: false
    TrashLimitsRequest.request:
      type: object
      properties:
        project_id: {type: [string, "null"], minLength: 1, maxLength: 255}
        seconds: {type: [integer, "null"], minimum: 0, maximum: 31536000}
        gigabytes: {type: [integer, "null"], minimum: -1, maximum: 2147483647}
      additionalProperties: false
    TrashLimitsView:
      type: object
      properties:
        seconds: {type: integer}
        gigabytes: {type: integer}
        items: {type: integer}
        used_bytes: {type: integer}
        used_items: {type: integer}
        awaits_upgrade: {type: boolean}
        notice: {type: string}
      required: [seconds, gigabytes, items, used_bytes, used_items, awaits_upgrade, notice]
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
    TrashWithdrawal:
      type: object
      properties: {restore_id: {type: string}, resource_id: {type: string}, volumes: {type: array, items: {$ref: "#/components/schemas/DiskPair"}}}
      required: [restore_id, resource_id, volumes]
      additionalProperties: false
    TrashWithdrawal.request:
      type: object
      properties: {restore_id: {type: string}, resource_id: {type: string}, volumes: {type: array, items: {$ref: "#/components/schemas/DiskPair.request"}}}
      required: [restore_id]
      additionalProperties: false
    UpdateRequest.BlockStorage.Backup.request:
      type: object
      properties:
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        display_description: {type: [string, "null"], maxLength: 255, x-alias-of: description}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      additionalProperties: false
    UpdateRequest.BlockStorage.Snapshot.request:
      type: object
      properties:
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        display_description: {type: [string, "null"], maxLength: 255, x-alias-of: description}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      additionalProperties: false
    UpdateRequest.BlockStorage.Volume.request:
      type: object
      properties:
        name: {type: [string, "null"], maxLength: 255}
        display_name: {type: [string, "null"], maxLength: 255, x-alias-of: name}
        description: {type: [string, "null"], maxLength: 255}
        display_description: {type: [string, "null"], maxLength: 255, x-alias-of: description}
        metadata: {type: object, maxProperties: 256, propertyNames: {minLength: 1, maxLength: 255}, additionalProperties: {type: string, maxLength: 255}}
      additionalProperties: false
    UpdateTypeRequest.request:
      type: object
      properties:
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        description: {type: [string, "null"], maxLength: 255}
        "os-volume-type-access:is_public": {type: [boolean, "null"]}
        is_public: {type: [boolean, "null"], x-alias-of: "os-volume-type-access:is_public"}
    UploadVolumeRequest.request:
      type: object
      properties:
        image_name: {type: string}
        image_id: {type: [string, "null"]}
        disk_format: {type: string, enum: [raw, qcow2, vmdk, vdi, vhd, vhdx], default: raw}
        container_format: {type: string, enum: [bare], default: bare}
        visibility: {type: string, default: private}
        protected: {type: boolean, default: false}
        force: {type: boolean, default: false}
      required: [image_name]
      additionalProperties: false
    Versions.ExtensionView:
      type: object
      properties:
        alias: {type: string}
        name: {type: string}
        description: {type: string}
        updated: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [alias, name, description, updated, links]
      additionalProperties: false
    Versions.VersionView:
      type: object
      properties:
        id: {type: string}
        status: {type: string}
        version: {type: string}
        min_version: {type: string}
        updated: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        media-types: {type: array, items: {$ref: "#/components/schemas/Versions.VersionView.MediaType"}}
      required: [id, status, version, min_version, updated, links, media-types]
      additionalProperties: false
    Versions.VersionView.MediaType:
      type: object
      properties: {base: {type: string}, type: {type: string}}
      required: [base, type]
      additionalProperties: false
    VolumeConnectionView:
      type: object
      properties:
        driver_volume_type: {type: string}
        data: {$ref: "#/components/schemas/VolumeConnectionView.Details"}
        attachment_id: {type: [string, "null"]}
      required: [driver_volume_type, data]
      additionalProperties: false
    VolumeConnectionView.Details:
      type: object
      properties:
        volume_id: {type: string}
        access_mode: {type: string, enum: [rw, ro]}
        encrypted: {type: boolean}
        discard: {type: boolean}
        qos_specs: {type: [object, "null"], additionalProperties: {type: string}}
      required: [volume_id, access_mode, encrypted, discard, qos_specs]
      additionalProperties: false
    VolumeConnector.request: {type: object, properties: {host: {type: [string, "null"], maxLength: 255}, mountpoint: {type: [string, "null"], maxLength: 255}}}
    VolumeDataSummary.BackupView:
      type: object
      properties: {id: {type: string}, name: {type: [string, "null"]}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, name, links]
      additionalProperties: false
    VolumeDataSummary.VolumeView:
      type: object
      properties: {id: {type: string}, name: {type: [string, "null"]}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, name, links]
      additionalProperties: false
    VolumeMessageView:
      type: object
      properties:
        id: {type: string}
        request_id: {type: string}
        event_id: {type: string}
        message_level: {type: string}
        resource_type: {type: string}
        resource_uuid: {type: string}
        user_message: {type: string}
        created_at: {type: string, format: iso-8601}
        guaranteed_until: {type: string, format: iso-8601}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
      required: [id, request_id, event_id, message_level, resource_type, resource_uuid, user_message, created_at, guaranteed_until, links]
      additionalProperties: false
    VolumeQuotaRequest.request: {type: object, properties: {id: {}, tenant_id: {}}, additionalProperties: {type: integer, minimum: -1, maximum: 2147483647}}
    VolumeQuotaSet.Swift.Int: {type: object, properties: {id: {type: [string, "null"]}}, additionalProperties: {type: integer}}
    VolumeQuotaSet.VolumeQuotaUsage:
      type: object
      properties: {id: {type: [string, "null"]}}
      additionalProperties: {$ref: "#/components/schemas/VolumeQuotaUsage"}
    VolumeQuotaUsage:
      type: object
      properties: {limit: {type: integer}, in_use: {type: integer}, reserved: {type: integer}}
      required: [limit, in_use, reserved]
      additionalProperties: false
    VolumeTotalsView:
      type: object
      properties:
        total_count: {type: integer}
        total_size: {type: integer}
        metadata: {type: object, additionalProperties: {type: array, items: {type: string}}, x-required: true, x-since: "3.36"}
      required: [total_count, total_size]
      additionalProperties: false
    VolumeTypeAccessRequest.request:
      type: object
      properties: {project: {type: string, minLength: 1, maxLength: 255}}
      required: [project]
      additionalProperties: false
    VolumeTypeAccessView:
      type: object
      properties: {volume_type_id: {type: string}, project_id: {type: string}}
      required: [volume_type_id, project_id]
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
    VolumeUploadView:
      type: object
      properties:
        id: {type: string}
        status:
          type: string
          enum: [creating, available, reserved, attaching, detaching, maintenance, deleting, extending, retyping, uploading, downloading, reverting, error, in-use, backing-up, restoring-backup, awaiting-transfer, error_deleting, error_extending, error_restoring]
        display_description: {type: [string, "null"]}
        size: {type: integer}
        volume_type: {$ref: "#/components/schemas/VolumeTypeView"}
        updated_at: {type: string, format: iso-8601}
        image_id: {type: string}
        image_name: {type: string}
        container_format: {type: string}
        disk_format: {type: string}
        visibility: {type: string, x-required: true, x-since: "3.1"}
        protected: {type: boolean, x-required: true, x-since: "3.1"}
      required: [id, status, display_description, size, volume_type, updated_at, image_id, image_name, container_format, disk_format]
      additionalProperties: false
    VolumeView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        description: {type: [string, "null"]}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        status:
          type: string
          enum: [creating, available, reserved, attaching, detaching, maintenance, deleting, extending, retyping, uploading, downloading, reverting, error, in-use, backing-up, restoring-backup, awaiting-transfer, error_deleting, error_extending, error_restoring]
        size: {type: integer}
        bootable: {type: string}
        metadata: {type: object, additionalProperties: {type: string}}
        attachments: {type: array, items: {$ref: "#/components/schemas/VolumeView.Attachment"}}
        availability_zone: {type: string}
        user_id: {type: string}
        created_at: {type: string, format: iso-8601}
        updated_at: {type: [string, "null"], format: iso-8601}
        volume_type: {type: [string, "null"]}
        volume_type_id: {type: [string, "null"], x-required: true, x-since: "3.63"}
        snapshot_id: {type: [string, "null"]}
        source_volid: {type: [string, "null"]}
        migration_status: {type: [string, "null"]}
        provider_id: {type: [string, "null"], x-since: "3.21"}
        "os-vol-tenant-attr:tenant_id": {type: [string, "null"]}
        volume_image_metadata: {type: [object, "null"], additionalProperties: {type: string}}
        "os-vol-host-attr:host": {type: [string, "null"]}
        "os-vol-mig-status-attr:migstat": {type: [string, "null"]}
        "os-vol-mig-status-attr:name_id": {type: "null"}
        encrypted: {type: boolean}
        encryption_key_id: {type: [string, "null"], x-since: "3.64"}
        multiattach: {type: boolean}
        replication_status: {type: "null"}
        consistencygroup_id: {type: "null"}
        group_id: {type: "null", x-required: true, x-since: "3.13"}
        service_uuid: {type: "null", x-required: true, x-since: "3.48"}
        shared_targets: {type: boolean, x-required: true, x-since: "3.48"}
        cluster_name: {type: "null", x-since: "3.61"}
        consumes_quota: {type: boolean, x-required: true, x-since: "3.65"}
      required: [id, name, description, links, status, size, bootable, metadata, attachments, availability_zone, user_id, created_at, updated_at, volume_type, snapshot_id, source_volid, encrypted, multiattach, replication_status, consistencygroup_id]
      additionalProperties: false
    VolumeView.Attachment:
      type: object
      properties:
        id: {type: string}
        attachment_id: {type: string}
        volume_id: {type: string}
        server_id: {type: [string, "null"]}
        host_name: {type: [string, "null"]}
        device: {type: [string, "null"]}
        attached_at: {type: [string, "null"], format: iso-8601}
      required: [id, attachment_id, volume_id, server_id, host_name, device, attached_at]
      additionalProperties: false
    ZoneView:
      type: object
      properties: {zoneName: {type: string}, zoneState: {$ref: "#/components/schemas/ZoneView.State"}}
      required: [zoneName, zoneState]
      additionalProperties: false
    ZoneView.State: {type: object, properties: {available: {type: boolean}}, required: [available], additionalProperties: false}
