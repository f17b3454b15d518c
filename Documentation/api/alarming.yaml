# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort alarming API"
  version: "1"
servers: [{url: "/alarming"}]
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
                properties: {versions: {$ref: "#/components/schemas/AlarmDiscovery.Versions"}}
                required: [versions]
                additionalProperties: false
        "400": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/alarms":
    get:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.field, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.op, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.value, in: query, schema: {type: array, items: {type: string}}}
      - {name: all_projects, in: query, schema: {type: boolean, default: false}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AlarmView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "telemetry:change_alarm"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/AlarmRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AlarmView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/alarms/{id}":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AlarmView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "telemetry:change_alarm"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/AlarmRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AlarmView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "telemetry:change_alarm"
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
  "/v2/alarms/{id}/history":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.field, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.op, in: query, schema: {type: array, items: {type: string}}}
      - {name: q.value, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AlarmChangeView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/alarms/{id}/state":
    parameters: [{$ref: "#/components/parameters/id"}]
    get:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: string, enum: ["insufficient data", ok, alarm]}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    put:
      x-rule: "telemetry:change_alarm"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {type: string, enum: ["insufficient data", ok, alarm]}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: string, enum: ["insufficient data", ok, alarm]}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/capabilities":
    get:
      x-rule: "telemetry:get_capabilities"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/AlarmDiscovery.Capabilities"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/query/alarms":
    post:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/AlarmSearchRequest.request"}, {type: "null"}]}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AlarmView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v2/query/alarms/history":
    post:
      x-rule: "telemetry:get_alarms"
      x-roles: [reader, system-reader]
      requestBody: {content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/AlarmSearchRequest.request"}, {type: "null"}]}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AlarmChangeView"}}}}}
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
    id: {name: id, in: path, required: true, schema: {type: string}}
  responses:
    Error:
      description: Error
      content:
        application/json:
          schema:
            type: object
            properties: {error_message: {$ref: "#/components/schemas/AlarmFaultView"}}
            required: [error_message]
            additionalProperties: false
  schemas:
    AlarmChangeView:
      type: object
      properties:
        event_id: {type: string}
        alarm_id: {type: string}
        type: {type: string, enum: [creation, deletion, "rule change", "state transition"]}
        detail: {type: string}
        user_id: {type: [string, "null"]}
        project_id: {type: [string, "null"]}
        on_behalf_of: {type: string}
        timestamp: {type: string, format: iso-8601}
        severity: {type: string, enum: [low, moderate, critical]}
      required: [event_id, alarm_id, type, detail, user_id, project_id, on_behalf_of, timestamp, severity]
      additionalProperties: false
    AlarmDiscovery.Capabilities:
      type: object
      properties: {api: {$ref: "#/components/schemas/AlarmDiscovery.Features"}, alarm_storage: {$ref: "#/components/schemas/AlarmDiscovery.Storage"}}
      required: [api, alarm_storage]
      additionalProperties: false
    AlarmDiscovery.Features:
      type: object
      properties:
        "alarms:query:simple": {type: boolean}
        "alarms:query:complex": {type: boolean}
        "alarms:history:query:simple": {type: boolean}
        "alarms:history:query:complex": {type: boolean}
      required: ["alarms:query:simple", "alarms:query:complex", "alarms:history:query:simple", "alarms:history:query:complex"]
      additionalProperties: false
    AlarmDiscovery.MediaType: {type: object, properties: {base: {type: string}, type: {type: string}}, required: [base, type], additionalProperties: false}
    AlarmDiscovery.Storage:
      type: object
      properties: {"storage:production_ready": {type: boolean}}
      required: ["storage:production_ready"]
      additionalProperties: false
    AlarmDiscovery.Version:
      type: object
      properties:
        id: {type: string}
        status: {type: string}
        links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}
        updated: {type: string}
        media-types: {type: array, items: {$ref: "#/components/schemas/AlarmDiscovery.MediaType"}}
      required: [id, status, links, updated, media-types]
      additionalProperties: false
    AlarmDiscovery.Versions:
      type: object
      properties: {values: {type: array, items: {$ref: "#/components/schemas/AlarmDiscovery.Version"}}}
      required: [values]
      additionalProperties: false
    AlarmFaultView:
      type: object
      properties: {faultcode: {type: string}, faultstring: {type: string}, debuginfo: {type: "null"}}
      required: [faultcode, faultstring, debuginfo]
      additionalProperties: false
    AlarmRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        description: {type: string, maxLength: 1024}
        type: {type: string, enum: [event, gnocchi_resources_threshold, gnocchi_aggregation_by_metrics_threshold, gnocchi_aggregation_by_resources_threshold]}
        enabled: {type: boolean, default: true}
        severity: {type: string, enum: [low, moderate, critical], default: low}
        repeat_actions: {type: boolean, default: false}
        time_constraints: {type: array, items: {$ref: "#/components/schemas/EmptyDocument.request"}, const: []}
        event_rule: {anyOf: [{$ref: "#/components/schemas/EventRule.request"}, {type: "null"}], not: {type: "null"}}
        gnocchi_resources_threshold_rule: {anyOf: [{$ref: "#/components/schemas/ResourceRule.request"}, {type: "null"}], not: {type: "null"}}
        gnocchi_aggregation_by_metrics_threshold_rule: {anyOf: [{$ref: "#/components/schemas/MetricsRule.request"}, {type: "null"}], not: {type: "null"}}
        gnocchi_aggregation_by_resources_threshold_rule: {anyOf: [{$ref: "#/components/schemas/SearchRule.request"}, {type: "null"}], not: {type: "null"}}
        insufficient_data_actions: {type: array, maxItems: 10, items: {type: string, maxLength: 2048}}
        ok_actions: {type: array, maxItems: 10, items: {type: string, maxLength: 2048}}
        alarm_actions: {type: array, maxItems: 10, items: {type: string, maxLength: 2048}}
        state: {type: [string, "null"], enum: ["insufficient data", ok, alarm, null]}
        user_id: {type: [string, "null"], maxLength: 255}
        project_id: {type: [string, "null"], maxLength: 255}
        alarm_id: {}
        timestamp: {}
        state_timestamp: {}
        evaluate_timestamp: {}
        state_reason: {}
      required: [name, type]
      additionalProperties: false
    AlarmSearchRequest.request:
      type: object
      properties:
        filter: {type: string, maxLength: 8192, default: "null"}
        orderby: {type: string, maxLength: 8192, default: "null"}
        limit: {type: [integer, "null"], minimum: 1}
      additionalProperties: false
    AlarmView:
      type: object
      properties:
        alarm_id: {type: string}
        name: {type: string}
        description: {type: string}
        type: {type: string, enum: [event, gnocchi_resources_threshold, gnocchi_aggregation_by_metrics_threshold, gnocchi_aggregation_by_resources_threshold]}
        enabled: {type: boolean}
        severity: {type: string, enum: [low, moderate, critical]}
        repeat_actions: {type: boolean}
        time_constraints: {type: array, items: {$ref: "#/components/schemas/EmptyDocument"}}
        timestamp: {type: string, format: iso-8601}
        user_id: {type: string}
        project_id: {type: string}
        state: {type: string, enum: ["insufficient data", ok, alarm]}
        state_reason: {type: string}
        state_timestamp: {type: string, format: iso-8601}
        event_rule: {anyOf: [{$ref: "#/components/schemas/EventRule"}, {type: "null"}]}
        gnocchi_resources_threshold_rule: {anyOf: [{$ref: "#/components/schemas/ResourceRule"}, {type: "null"}]}
        gnocchi_aggregation_by_metrics_threshold_rule: {anyOf: [{$ref: "#/components/schemas/MetricsRule"}, {type: "null"}]}
        gnocchi_aggregation_by_resources_threshold_rule: {anyOf: [{$ref: "#/components/schemas/SearchRule"}, {type: "null"}]}
        insufficient_data_actions: {type: array, items: {type: string}}
        ok_actions: {type: array, items: {type: string}}
        alarm_actions: {type: array, items: {type: string}}
      required: [alarm_id, name, description, type, enabled, severity, repeat_actions, time_constraints, timestamp, user_id, project_id, state, state_reason, state_timestamp, insufficient_data_actions, ok_actions, alarm_actions]
      additionalProperties: false
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    EmptyDocument.request: {type: object, properties: {}, additionalProperties: false}
    EventRule:
      type: object
      properties: {event_type: {type: string}, query: {type: array, items: {$ref: "#/components/schemas/EventRule.Term"}}}
      required: [event_type, query]
      additionalProperties: false
    EventRule.Term:
      type: object
      properties:
        field: {type: string}
        op: {type: string, enum: [eq, ne, lt, le, gt, ge]}
        type: {type: string, enum: [string, integer, float, boolean, datetime]}
        value: {type: string}
      required: [field, op, type, value]
      additionalProperties: false
    EventRule.Term.request:
      type: object
      properties:
        field: {type: string, minLength: 1, maxLength: 255}
        op: {type: string, enum: [eq, ne, lt, le, gt, ge], default: eq}
        type: {type: string, enum: [string, integer, float, boolean, datetime], default: string}
        value: {type: string, maxLength: 255}
      required: [field, value]
      additionalProperties: false
    EventRule.request:
      type: object
      properties:
        event_type: {type: string, maxLength: 255, default: "*"}
        query: {type: array, items: {$ref: "#/components/schemas/EventRule.Term.request"}, maxItems: 20}
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    MetricsRule:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge]}
        evaluation_periods: {type: integer}
        granularity: {type: integer}
        metrics: {type: array, items: {type: string}}
      required: [threshold, aggregation_method, comparison_operator, evaluation_periods, granularity, metrics]
      additionalProperties: false
    MetricsRule.request:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge], default: eq}
        evaluation_periods: {type: integer, minimum: 1, maximum: 1000, default: 1}
        granularity: {type: integer, minimum: 1, maximum: 31622400, default: 60}
        metrics: {type: array, minItems: 1, maxItems: 100, items: {type: string, format: uuid}}
      required: [threshold, aggregation_method, metrics]
      additionalProperties: false
    ResourceRule:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge]}
        evaluation_periods: {type: integer}
        granularity: {type: integer}
        metric: {type: string}
        resource_type: {type: string}
        resource_id: {type: string}
      required: [threshold, aggregation_method, comparison_operator, evaluation_periods, granularity, metric, resource_type, resource_id]
      additionalProperties: false
    ResourceRule.request:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge], default: eq}
        evaluation_periods: {type: integer, minimum: 1, maximum: 1000, default: 1}
        granularity: {type: integer, minimum: 1, maximum: 31622400, default: 60}
        metric: {type: string, minLength: 1, maxLength: 255}
        resource_type: {type: string, minLength: 1, maxLength: 255}
        resource_id: {type: string, minLength: 1, maxLength: 255}
      required: [threshold, aggregation_method, metric, resource_type, resource_id]
      additionalProperties: false
    SearchRule:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge]}
        evaluation_periods: {type: integer}
        granularity: {type: integer}
        metric: {type: string}
        resource_type: {type: string}
        query: {type: string}
      required: [threshold, aggregation_method, comparison_operator, evaluation_periods, granularity, metric, resource_type, query]
      additionalProperties: false
    SearchRule.request:
      type: object
      properties:
        threshold: {type: number}
        aggregation_method: {type: string}
        comparison_operator: {type: string, enum: [eq, ne, lt, le, gt, ge], default: eq}
        evaluation_periods: {type: integer, minimum: 1, maximum: 1000, default: 1}
        granularity: {type: integer, minimum: 1, maximum: 31622400, default: 60}
        metric: {type: string, minLength: 1, maxLength: 255}
        resource_type: {type: string, minLength: 1, maxLength: 255}
        query: {type: string, minLength: 1, maxLength: 8192}
      required: [threshold, aggregation_method, metric, resource_type, query]
      additionalProperties: false
