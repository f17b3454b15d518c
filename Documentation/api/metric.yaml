# Generated from the routes by `make api`. Do not edit.
openapi: "3.1.0"
info:
  title: "Ringfort metric API"
  version: "1"
servers: [{url: "/metric"}]
security: [{token: []}]
paths:
  "/":
    get:
      security: []
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricDiscovery.Versions"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1":
    get:
      security: []
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricDiscovery.Index"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/aggregates":
    post:
      x-rule: "metric:get_measures"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: fill, in: query, schema: {type: string}}
      - {name: needed_overlap, in: query, schema: {anyOf: [{anyOf: [{type: number}, {type: string}]}, {type: "null"}]}}
      - {name: groupby, in: query, schema: {type: array, items: {type: string}}}
      - {name: details, in: query, schema: {type: boolean, default: false}}
      - {name: use_history, in: query, schema: {type: boolean, default: false}}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/AggregatesRequest.request"}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf: [{$ref: "#/components/schemas/AggregatesView"}, {type: array, items: {$ref: "#/components/schemas/GroupView.Metering.AggregatesView"}}]
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/aggregation/metric":
    get:
      x-rule: "metric:get_measures"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: aggregation, in: query, schema: {type: string, default: mean}}
      - {name: resample, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: fill, in: query, schema: {type: string}}
      - {name: needed_overlap, in: query, schema: {anyOf: [{anyOf: [{type: number}, {type: string}]}, {type: "null"}]}}
      - {name: reaggregation, in: query, schema: {type: string}}
      - {name: metric, in: query, schema: {type: array, items: {type: string}}}
      requestBody: {content: {application/json: {schema: {type: [array, "null"], items: {type: string}}}}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:get_measures"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: aggregation, in: query, schema: {type: string, default: mean}}
      - {name: resample, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: fill, in: query, schema: {type: string}}
      - {name: needed_overlap, in: query, schema: {anyOf: [{anyOf: [{type: number}, {type: string}]}, {type: "null"}]}}
      - {name: reaggregation, in: query, schema: {type: string}}
      - {name: metric, in: query, schema: {type: array, items: {type: string}}}
      requestBody: {content: {application/json: {schema: {type: [array, "null"], items: {type: string}}}}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/aggregation/resource/{type}/metric/{name}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/name"}]
    post:
      x-rule: "metric:get_measures"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: aggregation, in: query, schema: {type: string, default: mean}}
      - {name: resample, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: fill, in: query, schema: {type: string}}
      - {name: needed_overlap, in: query, schema: {anyOf: [{anyOf: [{type: number}, {type: string}]}, {type: "null"}]}}
      - {name: reaggregation, in: query, schema: {type: string}}
      - {name: filter, in: query, schema: {type: string}}
      - {name: groupby, in: query, schema: {type: array, items: {type: string}}}
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                anyOf:
                - {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}
                - {type: array, items: {$ref: "#/components/schemas/GroupView.Swift.Array.Metering.Point"}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/archive_policy":
    get:
      x-rule: "metric:get_archive_policy"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PolicyView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreatePolicyRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/archive_policy/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      x-rule: "metric:get_archive_policy"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/PolicySettings.update"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyView"}}}}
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
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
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
  "/v1/archive_policy_rule":
    get:
      x-rule: "metric:get_archive_policy"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PolicyRuleView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRuleView.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRuleView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/archive_policy_rule/{name}":
    parameters: [{$ref: "#/components/parameters/name"}]
    get:
      x-rule: "metric:get_archive_policy"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRuleView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RenameRuleRequest.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRuleView"}}}}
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
      x-rule: "metric:change_archive_policy"
      x-roles: [admin]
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
  "/v1/batch/metrics/measures":
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties:
                type: array
                items: {type: object, properties: {timestamp: {anyOf: [{type: string}, {type: number}]}, value: {type: number}}, required: [timestamp, value]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/batch/resources/metrics/measures":
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      parameters: [{name: create_metrics, in: query, schema: {type: boolean, default: false}}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties:
                type: object
                additionalProperties:
                  anyOf:
                  - {type: array, items: {type: object, properties: {timestamp: {anyOf: [{type: string}, {type: number}]}, value: {type: number}}, required: [timestamp, value]}}
                  - {$ref: "#/components/schemas/MetricBatch.Contents.request"}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/capabilities":
    get:
      x-rule: "metric:get_capabilities"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricDiscovery.Capabilities"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/metric":
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: details, in: query, schema: {}}
      - {name: id, in: query, schema: {type: array, items: {type: string}}}
      - {name: name, in: query, schema: {type: array, items: {type: string}}}
      - {name: unit, in: query, schema: {type: array, items: {type: string}}}
      - {name: archive_policy_name, in: query, schema: {type: array, items: {type: string}}}
      - {name: resource_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: user_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: project_id, in: query, schema: {type: array, items: {type: string}}}
      - {name: creator, in: query, schema: {type: array, items: {type: string}}}
      - {name: status, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/MetricView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateMetricRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/metric/{metric}":
    parameters: [{$ref: "#/components/parameters/metric"}]
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "metric:change_metric"
      x-roles: [member]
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
  "/v1/metric/{metric}/measures":
    parameters: [{$ref: "#/components/parameters/metric"}]
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: aggregation, in: query, schema: {type: string, default: mean}}
      - {name: resample, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: array
              items: {type: object, properties: {timestamp: {anyOf: [{type: string}, {type: number}]}, value: {type: number}}, required: [timestamp, value]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource":
    get:
      x-rule: "metric:get_resource_type"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: object, additionalProperties: {type: string}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get:
      x-rule: "metric:get_resource"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: details, in: query, schema: {type: boolean, default: false}}
      - {name: attrs, in: query, schema: {type: array, items: {type: string}}}
      - {name: filter, in: query, schema: {type: string}}
      - {name: history, in: query, schema: {type: boolean, default: false}}
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ResourceView.partial"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_resource"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateResourceRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceView"}}}}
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
      x-rule: "metric:change_resource"
      x-roles: [member]
      parameters: [{name: filter, in: query, schema: {type: string}}]
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/DeletedView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource/{type}/{id}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "metric:get_resource"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceView"}}}}
        "304": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "metric:change_resource"
      x-roles: [member]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ResourceChange.request"}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "metric:change_resource"
      x-roles: [member]
      responses:
        "204": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "412": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource/{type}/{id}/history":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "metric:get_resource"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: details, in: query, schema: {type: boolean, default: false}}
      - {name: attrs, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ResourceView.partial"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource/{type}/{id}/metric":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}]
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/MetricView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      requestBody:
        content:
          application/json: {schema: {type: object, additionalProperties: {anyOf: [{type: string}, {$ref: "#/components/schemas/NamedMetricRequest.request"}]}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/MetricView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource/{type}/{id}/metric/{name}":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/MetricView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    delete:
      x-rule: "metric:change_metric"
      x-roles: [member]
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
  "/v1/resource/{type}/{id}/metric/{name}/measures":
    parameters: [{$ref: "#/components/parameters/type"}, {$ref: "#/components/parameters/id"}, {$ref: "#/components/parameters/name"}]
    get:
      x-rule: "metric:get_metric"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: granularity, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: aggregation, in: query, schema: {type: string, default: mean}}
      - {name: resample, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      responses:
        "200":
          description: Success
          content: {application/json: {schema: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_metric"
      x-roles: [member]
      requestBody:
        content:
          application/json:
            schema:
              type: array
              items: {type: object, properties: {timestamp: {anyOf: [{type: string}, {type: number}]}, value: {type: number}}, required: [timestamp, value]}
      responses:
        "202": {description: Success}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource_type":
    get:
      x-rule: "metric:get_resource_type"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ResourceTypeView"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    post:
      x-rule: "metric:change_resource_type"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/CreateResourceTypeRequest.request"}}}}
      responses:
        "201": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTypeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/resource_type/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    get:
      x-rule: "metric:get_resource_type"
      x-roles: [any]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTypeView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
    patch:
      x-rule: "metric:change_resource_type"
      x-roles: [admin]
      requestBody: {content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/AttributePatch.request"}}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/ResourceTypeView"}}}}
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
      x-rule: "metric:change_resource_type"
      x-roles: [admin]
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
  "/v1/search/resource/{type}":
    parameters: [{$ref: "#/components/parameters/type"}]
    post:
      x-rule: "metric:get_resource"
      x-roles: [reader, system-reader]
      parameters:
      - {name: limit, in: query, schema: {type: integer, minimum: 1, default: 1000}}
      - {name: marker, in: query, schema: {type: string}}
      - {name: sort, in: query, schema: {type: array, items: {type: string}}}
      - {name: details, in: query, schema: {type: boolean, default: false}}
      - {name: attrs, in: query, schema: {type: array, items: {type: string}}}
      - {name: filter, in: query, schema: {type: string}}
      - {name: history, in: query, schema: {type: boolean, default: false}}
      requestBody: {content: {application/json: {schema: {}}}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/ResourceView.partial"}}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "409": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/status":
    get:
      x-rule: "metric:get_status"
      x-roles: [admin]
      parameters: [{name: details, in: query, schema: {type: boolean, default: true}}]
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/StatusView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/usage":
    get:
      x-rule: "metric:get_usage"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: project_id, in: query, schema: {type: string}}
      - {name: all_projects, in: query, schema: {type: boolean, default: false}}
      - {name: format, in: query, schema: {type: string, default: json, enum: [json, csv]}}
      responses:
        "200": {description: Success, content: {"*/*": {}, application/json: {schema: {$ref: "#/components/schemas/UsageView"}}}}
        "400": {$ref: "#/components/responses/Error"}
        "401": {$ref: "#/components/responses/Error"}
        "403": {$ref: "#/components/responses/Error"}
        "404": {$ref: "#/components/responses/Error"}
        "406": {$ref: "#/components/responses/Error"}
        "415": {$ref: "#/components/responses/Error"}
        "429": {$ref: "#/components/responses/Error"}
        "5XX": {$ref: "#/components/responses/Error"}
  "/v1/usage/projects":
    get:
      x-rule: "metric:get_usage"
      x-roles: [reader, system-reader]
      parameters:
      - {name: start, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      - {name: stop, in: query, schema: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}}
      responses:
        "200": {description: Success, content: {application/json: {schema: {$ref: "#/components/schemas/UsageTotalsView"}}}}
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
    id: {name: id, in: path, required: true, schema: {type: string}}
    metric: {name: metric, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    type: {name: type, in: path, required: true, schema: {type: string}}
  responses:
    Error: {description: Error, content: {application/json: {schema: {$ref: "#/components/schemas/MetricFaultView"}}}}
  schemas:
    AggregatesRequest.request:
      type: object
      properties: {operations: {}, search: {}, resource_type: {type: string, default: generic}}
      required: [operations]
      additionalProperties: false
    AggregatesView:
      type: object
      properties:
        measures:
          type: object
          additionalProperties:
            anyOf:
            - {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}
            - {type: object, additionalProperties: {anyOf: [{type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}, {type: object, additionalProperties: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}}]}}
        references:
          anyOf:
          - {anyOf: [{type: array, items: {$ref: "#/components/schemas/MetricView"}}, {type: array, items: {$ref: "#/components/schemas/ResourceView"}}]}
          - {type: "null"}
      required: [measures]
      additionalProperties: false
    AttributePatch.Addition.request:
      type: object
      properties:
        type: {type: string, enum: [string, uuid, number, bool, datetime]}
        required: {type: boolean, default: true}
        min_length: {type: [integer, "null"], minimum: 0, maximum: 255}
        max_length: {type: [integer, "null"], minimum: 0, maximum: 255}
        min: {type: [number, "null"]}
        max: {type: [number, "null"]}
        options: {}
      required: [type]
      additionalProperties: false
    AttributePatch.Options.request: {type: object, properties: {fill: {}}}
    AttributePatch.request:
      type: object
      properties: {op: {type: string, enum: [add, remove]}, path: {type: string, minLength: 1, maxLength: 255}, value: {}}
      required: [op, path]
    AttributeRule:
      type: object
      properties:
        type: {type: string, enum: [string, uuid, number, bool, datetime]}
        required: {type: boolean}
        min_length: {type: [integer, "null"]}
        max_length: {type: [integer, "null"]}
        min: {}
        max: {}
      required: [type, required]
      additionalProperties: false
    AttributeRule.request:
      type: object
      properties:
        type: {type: string, enum: [string, uuid, number, bool, datetime]}
        required: {type: boolean, default: true}
        min_length: {type: [integer, "null"], minimum: 0, maximum: 255}
        max_length: {type: [integer, "null"], minimum: 0, maximum: 255}
        min: {type: [number, "null"]}
        max: {type: [number, "null"]}
      required: [type]
      additionalProperties: false
    CreateMetricRequest.request:
      type: object
      properties:
        name: {type: [string, "null"], minLength: 1, maxLength: 255}
        archive_policy_name: {type: [string, "null"]}
        unit: {type: [string, "null"]}
        resource_id: {type: [string, "null"], minLength: 1, maxLength: 255}
      additionalProperties: false
    CreatePolicyRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        definition: {type: array, items: {$ref: "#/components/schemas/LevelRequest.request"}, minItems: 1, maxItems: 8}
        back_window: {type: integer, minimum: 0, maximum: 1000000, default: 0}
        aggregation_methods: {type: array, items: {type: string}, maxItems: 32}
      required: [name, definition]
      additionalProperties: false
    CreateResourceRequest.request:
      type: object
      properties:
        id: {type: string, minLength: 1, maxLength: 255}
        user_id: {type: [string, "null"], maxLength: 255}
        project_id: {type: [string, "null"], maxLength: 255}
        started_at: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        ended_at: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        metrics: {type: [object, "null"], additionalProperties: {anyOf: [{type: string}, {$ref: "#/components/schemas/NamedMetricRequest.request"}]}}
      required: [id]
      additionalProperties: {}
    CreateResourceTypeRequest.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 63, pattern: "^[A-Za-z0-9_\\-]*$"}
        attributes: {type: object, additionalProperties: {$ref: "#/components/schemas/AttributeRule.request"}}
      required: [name]
      additionalProperties: false
    DeletedView: {type: object, properties: {deleted: {type: integer}}, required: [deleted], additionalProperties: false}
    EmptyDocument: {type: object, properties: {}, additionalProperties: false}
    GroupView.Metering.AggregatesView:
      type: object
      properties: {group: {type: object, additionalProperties: {}}, measures: {$ref: "#/components/schemas/AggregatesView"}}
      required: [group, measures]
      additionalProperties: false
    GroupView.Swift.Array.Metering.Point:
      type: object
      properties:
        group: {type: object, additionalProperties: {}}
        measures: {type: array, items: {type: array, items: {anyOf: [{type: string}, {type: number}]}, minItems: 3, maxItems: 3}}
      required: [group, measures]
      additionalProperties: false
    LevelRequest.request:
      type: object
      properties:
        granularity: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        timespan: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        points: {type: [integer, "null"], minimum: 1, maximum: 100000000}
      additionalProperties: false
    LinkView: {type: object, properties: {rel: {type: string}, href: {type: string}}, required: [rel, href], additionalProperties: false}
    MetricBatch.Contents.request:
      type: object
      properties:
        measures:
          type: array
          items: {type: object, properties: {timestamp: {anyOf: [{type: string}, {type: number}]}, value: {type: number}}, required: [timestamp, value]}
        archive_policy_name: {type: [string, "null"]}
        unit: {type: [string, "null"]}
      required: [measures]
      additionalProperties: false
    MetricDiscovery.Capabilities:
      type: object
      properties: {aggregation_methods: {type: array, items: {type: string}}}
      required: [aggregation_methods]
      additionalProperties: false
    MetricDiscovery.Index:
      type: object
      properties: {version: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [version, links]
      additionalProperties: false
    MetricDiscovery.Version:
      type: object
      properties: {id: {type: string}, status: {type: string}, links: {type: array, items: {$ref: "#/components/schemas/LinkView"}}}
      required: [id, status, links]
      additionalProperties: false
    MetricDiscovery.Versions:
      type: object
      properties: {build: {type: string}, versions: {type: array, items: {$ref: "#/components/schemas/MetricDiscovery.Version"}}}
      required: [build, versions]
      additionalProperties: false
    MetricFaultView:
      type: object
      properties: {code: {type: integer}, title: {type: string}, description: {anyOf: [{type: string}, {$ref: "#/components/schemas/MetricFaultView.Cause"}]}}
      required: [code, title, description]
      additionalProperties: false
    MetricFaultView.Cause:
      type: object
      properties: {cause: {type: string}, detail: {type: array, items: {$ref: "#/components/schemas/UnknownResource"}}}
      required: [cause, detail]
      additionalProperties: false
    MetricView:
      type: object
      properties:
        id: {type: string}
        name: {type: [string, "null"]}
        unit: {type: [string, "null"]}
        resource_id: {type: [string, "null"]}
        archive_policy_name: {type: [string, "null"]}
        creator: {type: string}
        created_by_user_id: {type: string}
        created_by_project_id: {type: string}
        archive_policy: {anyOf: [{$ref: "#/components/schemas/PolicyView"}, {type: "null"}]}
        resource: {anyOf: [{$ref: "#/components/schemas/ResourceView"}, {type: "null"}]}
      required: [id, name, unit, creator, created_by_user_id, created_by_project_id]
      additionalProperties: false
    NamedMetricRequest.request:
      type: object
      properties: {name: {}, archive_policy_name: {type: [string, "null"]}, unit: {type: [string, "null"]}}
      additionalProperties: false
    PolicyRuleView:
      type: object
      properties: {name: {type: string}, metric_pattern: {type: string}, archive_policy_name: {type: string}}
      required: [name, metric_pattern, archive_policy_name]
      additionalProperties: false
    PolicyRuleView.request:
      type: object
      properties:
        name: {type: string, minLength: 1, maxLength: 255}
        metric_pattern: {type: string, minLength: 1, maxLength: 255}
        archive_policy_name: {type: string, minLength: 1, maxLength: 255}
      required: [name, metric_pattern, archive_policy_name]
      additionalProperties: false
    PolicySettings.update:
      type: object
      properties:
        definition: {type: array, items: {$ref: "#/components/schemas/LevelRequest.request"}, minItems: 1, maxItems: 8}
        back_window: {type: integer, minimum: 0, maximum: 1000000}
      additionalProperties: false
    PolicyView:
      type: object
      properties:
        name: {type: string}
        back_window: {type: integer}
        definition: {type: array, items: {$ref: "#/components/schemas/PolicyView.Level"}}
        aggregation_methods: {type: array, items: {type: string}}
      required: [name, back_window, definition, aggregation_methods]
      additionalProperties: false
    PolicyView.Level:
      type: object
      properties: {granularity: {type: string}, points: {type: [integer, "null"]}, timespan: {type: [string, "null"]}}
      required: [granularity, points, timespan]
      additionalProperties: false
    RenameRuleRequest.request: {type: object, properties: {name: {type: string, minLength: 1, maxLength: 255}}, required: [name], additionalProperties: false}
    ResourceChange.request:
      type: object
      properties:
        user_id: {type: [string, "null"], maxLength: 255}
        project_id: {type: [string, "null"], maxLength: 255}
        started_at: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        ended_at: {anyOf: [{anyOf: [{type: string}, {type: number}]}, {type: "null"}]}
        metrics: {type: [object, "null"], additionalProperties: {anyOf: [{type: string}, {$ref: "#/components/schemas/NamedMetricRequest.request"}]}}
      additionalProperties: {}
    ResourceTypeView:
      type: object
      properties: {name: {type: string}, state: {type: string}, attributes: {type: object, additionalProperties: {$ref: "#/components/schemas/AttributeRule"}}}
      required: [name, state, attributes]
      additionalProperties: false
    ResourceView:
      type: object
      properties:
        id: {type: string}
        type: {type: string}
        original_resource_id: {type: string}
        project_id: {type: [string, "null"]}
        user_id: {type: [string, "null"]}
        started_at: {type: string, format: iso-8601}
        ended_at: {type: [string, "null"], format: iso-8601}
        revision_start: {type: string, format: iso-8601}
        revision_end: {type: [string, "null"], format: iso-8601}
        creator: {type: string}
        created_by_user_id: {type: string}
        created_by_project_id: {type: string}
        metrics: {type: [object, "null"], additionalProperties: {type: string}}
      required: [id, type, original_resource_id, project_id, user_id, started_at, ended_at, revision_start, revision_end, creator, created_by_user_id, created_by_project_id]
      additionalProperties: {}
    ResourceView.partial:
      type: object
      properties:
        id: {type: string}
        type: {type: string}
        original_resource_id: {type: string}
        project_id: {type: [string, "null"]}
        user_id: {type: [string, "null"]}
        started_at: {type: string, format: iso-8601}
        ended_at: {type: [string, "null"], format: iso-8601}
        revision_start: {type: string, format: iso-8601}
        revision_end: {type: [string, "null"], format: iso-8601}
        creator: {type: string}
        created_by_user_id: {type: string}
        created_by_project_id: {type: string}
        metrics: {type: [object, "null"], additionalProperties: {type: string}}
      additionalProperties: {}
    StatusView:
      type: object
      properties: {storage: {$ref: "#/components/schemas/StatusView.Storage"}, metricd: {$ref: "#/components/schemas/StatusView.Daemon"}}
      required: [storage, metricd]
      additionalProperties: false
    StatusView.Daemon:
      type: object
      properties: {processors: {type: "null"}, statistics: {$ref: "#/components/schemas/EmptyDocument"}}
      required: [processors, statistics]
      additionalProperties: false
    StatusView.Storage:
      type: object
      properties:
        summary: {$ref: "#/components/schemas/StatusView.Summary"}
        measures_to_process: {type: [object, "null"], additionalProperties: {type: integer}}
      required: [summary]
      additionalProperties: false
    StatusView.Summary:
      type: object
      properties: {metrics: {type: integer}, measures: {type: integer}}
      required: [metrics, measures]
      additionalProperties: false
    UnknownResource:
      type: object
      properties: {resource_id: {type: string}, original_resource_id: {type: string}}
      required: [resource_id, original_resource_id]
      additionalProperties: false
    UsageTotalsView:
      type: object
      properties: {projects: {type: array, items: {$ref: "#/components/schemas/UsageTotalsView.Totals"}}}
      required: [projects]
      additionalProperties: false
    UsageTotalsView.Totals:
      type: object
      properties:
        project_id: {type: string}
        project_name: {type: [string, "null"]}
        database_hours: {type: number}
        volume_gib_hours: {type: number}
        backup_gib_hours: {type: number}
        object_gib_hours: {type: number}
      required: [project_id, project_name, database_hours, volume_gib_hours, backup_gib_hours, object_gib_hours]
      additionalProperties: false
    UsageView:
      type: object
      properties:
        start: {type: string, format: iso-8601}
        stop: {type: string, format: iso-8601}
        usage: {type: array, items: {$ref: "#/components/schemas/UsageView.Line"}}
      required: [start, stop, usage]
      additionalProperties: false
    UsageView.Line:
      type: object
      properties:
        project_id: {type: string}
        project_name: {type: [string, "null"]}
        item: {type: string}
        variant: {type: string}
        amount: {type: number}
        unit: {type: string}
      required: [project_id, project_name, item, variant, amount, unit]
      additionalProperties: false
