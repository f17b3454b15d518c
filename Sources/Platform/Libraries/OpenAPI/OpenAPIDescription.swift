import JSON
package import PlatformKit

/// A service's routes and their types as an OpenAPI 3.1 document in YAML.
///
/// Documentation/api/README.md explains the extensions. The same routes always give the same text.
package struct OpenAPIDescription {
    private static let methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]

    private let service: Service
    private let probe: RoleProbe
    private let schemas: SchemaCatalog

    package init(of service: Service) throws {
        self.service = service
        probe = try RoleProbe()
        schemas = SchemaCatalog(versions: service.versions?.known)
    }

    /// The whole document.
    package var text: String {
        get throws {
            // OpenAPI takes paths that differ only in the names of their parameters for the same.
            let groups = Dictionary(grouping: service.routes) { route in
                route.path.split(separator: "/").map { $0.first == "{" ? "{}" : $0 }
            }
            let paths = try groups.values.sorted { $0[0].path < $1[0].path }.map(pathItem)
            let document = head.with([JSONMember("paths", .object(paths)), JSONMember("components", try components())])
            let lines = ["# Generated from the routes by `make api`. Do not edit."] + YAMLText.lines(document)
            return lines.map { $0 + "\n" }.joined()
        }
    }

    private var head: JSONValue {
        let known = service.versions?.known
        let info = ["title": "Ringfort \(service.name) API", "version": known?.upperBound.description ?? "1"]
        let head: JSONValue = [
            "openapi": "3.1.0", "info": info.stored, "servers": [["url": .string("/\(service.name)")]],
            "security": [["token": []]],
        ]
        guard let known else { return head }
        return head.with([
            JSONMember("x-microversions", ["min": "\(known.lowerBound)", "max": "\(known.upperBound)"].stored)
        ])
    }

    /// After the paths, which fill the catalog.
    private func components() throws -> JSONValue {
        var parameters: [String: JSONValue] = [:]
        for name in service.routes.flatMap({ Self.parameters($0.path) }) {
            parameters[name] = ["name": .string(name), "in": "path", "required": true, "schema": ["type": "string"]]
        }
        if let versions = service.versions {
            let schema: JSONValue = [
                "type": "string", "examples": [.string("\(service.name) \(versions.known.upperBound)")],
            ]
            parameters["microversion"] = ["name": "OpenStack-API-Version", "in": "header", "schema": schema]
        }
        let components: JSONValue = [
            "securitySchemes": ["token": ["type": "apiKey", "in": "header", "name": "X-Auth-Token"]],
            "parameters": parameters.stored,
        ]
        guard let fault = service.faultSchema else { return components }
        let content: JSONValue = ["application/json": ["schema": try schemas.json(fault, .response)]]
        return components.with([
            JSONMember("responses", ["Error": ["description": "Error", "content": content]]),
            JSONMember("schemas", schemas.named.stored),
        ])
    }

    private func pathItem(_ routes: [Route]) throws -> JSONMember {
        let names = Self.parameters(routes[0].path) + (service.versions == nil ? [] : ["microversion"])
        let references = names.map { ["$ref": "#/components/parameters/\($0)"] }
        var members = names.isEmpty ? [] : [JSONMember("parameters", references.stored)]
        for method in Self.methods + Set(routes.map(\.method)).subtracting(Self.methods).sorted() {
            let same = routes.filter { $0.method == method }.sorted {
                $0.signature?.since ?? 0 > $1.signature?.since ?? 0
            }
            if !same.isEmpty { members.append(JSONMember(method.lowercased(), try operation(same))) }
        }
        return JSONMember(routes[0].path, .object(members))
    }

    /// Several routes have one method and path if they serve different microversions. The newest comes first.
    private func operation(_ routes: [Route]) throws -> JSONValue {
        let route = routes[0]
        let signatures = routes.compactMap(\.signature?.withInputs)
        var members = access(route.rule, route) + range(of: signatures)
        guard !signatures.isEmpty else {
            guard service.faultSchema == nil else { throw Fault(500, "\(route.method) \(route.path) names no types.") }
            let body: JSONValue = ["content": ["application/octet-stream": [:]]]
            return .object(members + (route.isStreaming ? [JSONMember("requestBody", body)] : []))
        }
        let actions = Dictionary(grouping: route.actions, by: \.name).mapValues { same in
            JSONValue.object(access(same[0].rule ?? route.rule, route) + range(of: same.map(\.signature)))
        }
        if !actions.isEmpty { members.append(JSONMember("x-actions", actions.stored)) }
        var variants = signatures
        for action in route.actions {
            var signature = action.signature.withInputs
            if case .none = signature.request { signature.request = .object(required: [action.name: .any]) }
            variants.append(signature)
        }
        var seen: Set<JSONValue?> = []
        let parameters = try variants.flatMap(\.queries).flatMap(schemas.parameters).filter {
            seen.insert($0["name"]).inserted
        }
        if !parameters.isEmpty { members.append(JSONMember("parameters", .array(parameters))) }
        var request = try content(variants, .request, \.request)
        if route.isStreaming { request["application/octet-stream"] = [:] }
        if !request.isEmpty { members.append(JSONMember("requestBody", ["content": request.stored])) }
        return .object(members + [JSONMember("responses", try responses(variants, of: route))])
    }

    private func responses(_ variants: [RouteSignature], of route: Route) throws -> JSONValue {
        var errors: [UInt16] = [400] + service.errors + variants.flatMap(\.errors)
        if !route.rule.isOpen { errors += [401, 403, 429] + (service.versions == nil ? [] : [406]) }
        if !route.rule.isOpen || !Self.parameters(route.path).isEmpty { errors.append(404) }
        if !["GET", "HEAD"].contains(route.method) { errors.append(409) }
        let error: JSONValue = ["$ref": "#/components/responses/Error"]
        var responses = Dictionary(errors.map { ("\($0)", error) } + [("5XX", error)]) { $1 }
        for status in Set(variants.flatMap(\.statuses)).sorted() {
            let same = variants.filter { $0.statuses.contains(status) }
            let content = try [204, 304].contains(status) ? [:] : content(same, .response, \.response)
            var members = [JSONMember("description", "Success")] + (variants.count > 1 ? range(of: same) : [])
            if !content.isEmpty {
                members.append(JSONMember("content", content.stored))
                let mayBeEmpty = same.flatMap { Self.choices($0.response) }.contains {
                    if case .none = $0 { true } else { false }
                }
                if mayBeEmpty { members.append(JSONMember("x-may-be-empty", true)) }
            }
            responses["\(status)"] = .object(members)
        }
        return responses.stored
    }

    /// By media type.
    private func content(_ variants: [RouteSignature], _ use: Coding.Use, _ body: (RouteSignature) -> JSONSchema) throws
        -> [String: JSONValue]
    {
        var content: [String: JSONValue] = [:]
        var documents: [JSONValue] = []
        for variant in variants {
            let bounds = variants.count > 1 ? range(of: [variant]) : []
            for schema in Self.choices(body(variant)) {
                switch schema {
                case .none: break
                case .bytes: content["*/*"] = [:]
                default: documents.append(try schemas.json(schema, use).with(bounds))
                }
            }
        }
        if !documents.isEmpty { content["application/json"] = ["schema": SchemaCatalog.anyOf(documents)] }
        return content
    }

    private func access(_ rule: Rule, _ route: Route) -> [JSONMember] {
        guard !rule.isOpen else { return [JSONMember("security", [])] }
        let roles = probe.roles(admittedBy: rule, parameters: Self.parameters(route.path))
        return [JSONMember("x-rule", rule.action.stored), JSONMember("x-roles", roles.stored)]
    }

    private func range(of signatures: [RouteSignature]) -> [JSONMember] {
        schemas.range(signatures.map(\.since).min() ?? 0, signatures.map(\.until).max() ?? Coding.latest)
    }

    private static func choices(_ schema: JSONSchema) -> [JSONSchema] {
        if case .either(let all) = schema { all.flatMap(choices) } else { [schema] }
    }

    private static func parameters(_ path: String) -> [String] {
        path.split(separator: "/").filter { $0.first == "{" }.map { String($0.dropFirst().dropLast()) }
    }
}
