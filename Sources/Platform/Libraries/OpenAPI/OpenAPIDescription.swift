import JSON
package import PlatformKit

/// A service's routes as an OpenAPI 3.1 document in YAML, with one line for each operation and each action.
///
/// Documentation/api/README.md explains the extensions. The same routes always give the same text.
package struct OpenAPIDescription {
    private static let methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]

    private let service: Service
    private let probe: RoleProbe

    package init(of service: Service) throws {
        self.service = service
        probe = try RoleProbe()
    }

    /// The whole document.
    package var text: String {
        // OpenAPI takes paths that differ only in the names of their parameters for the same.
        let groups = Dictionary(grouping: service.routes) { Self.segments($0.path).map { $0.first == "{" ? "{}" : $0 } }
        let paths = groups.values.sorted { $0[0].path < $1[0].path }
        let names = Set(paths.flatMap { Self.parameters($0[0].path) }).sorted()
        let parameters = names.map { "    \($0): {name: \($0), in: path, required: true, schema: {type: string}}" }
        let components = [
            "components:", "  securitySchemes:", "    token: {type: apiKey, in: header, name: X-Auth-Token}",
            names.isEmpty ? "  parameters: {}" : "  parameters:",
        ]
        return (head + paths.flatMap(pathItem) + components + parameters).map { $0 + "\n" }.joined()
    }

    private var head: [String] {
        let known = service.versions?.known
        let range = known.map { ["x-microversions: {min: \"\($0.lowerBound)\", max: \"\($0.upperBound)\"}"] } ?? []
        return [
            "# Generated from the routes by `make api`. Do not edit.", "openapi: 3.1.0",
            "info: {title: Ringfort \(service.name) API, version: \"\(known?.upperBound.description ?? "1")\"}",
            "servers: [{url: /\(service.name)}]", "security: [{token: []}]",
        ] + range + ["paths:"]
    }

    private func pathItem(_ routes: [Route]) -> [String] {
        let references = Self.parameters(routes[0].path).map { "{$ref: \"#/components/parameters/\($0)\"}" }
        var lines = ["  \(Self.quoted(routes[0].path)):"]
        if !references.isEmpty { lines.append("    parameters: [\(references.joined(separator: ", "))]") }
        let others = Set(routes.map(\.method)).subtracting(Self.methods).sorted()
        return lines + (Self.methods + others).flatMap { method in operation(routes.filter { $0.method == method }) }
    }

    /// Several routes have one method and path if they serve different microversions. The newest is the operation.
    private func operation(_ routes: [Route]) -> [String] {
        let ordered = routes.sorted { ($0.first ?? Microversion(0, 0)) < ($1.first ?? Microversion(0, 0)) }
        guard let route = ordered.last else { return [] }
        var members = members(of: route)
        if ordered.count > 1 {
            let earlier = ordered.dropLast().map { Self.mapping(self.members(of: $0)) }
            members.append("x-earlier: [\(earlier.joined(separator: ", "))]")
        }
        let key = "    \(route.method.lowercased()):"
        guard !route.actions.isEmpty else { return ["\(key) \(Self.mapping(members))"] }
        let actions = route.actions.sorted { $0.name < $1.name }.map { action in
            let members = access(action.rule ?? route.rule, route) + range(action.first, action.last)
            return "        \(Self.quoted(action.name)): \(Self.mapping(members))"
        }
        return [key] + (members + ["x-actions:"]).map { "      \($0)" } + actions
    }

    private func members(of route: Route) -> [String] {
        let body = route.isStreaming ? ["requestBody: {content: {application/octet-stream: {}}}"] : []
        return access(route.rule, route) + range(route.first, route.last) + body
    }

    private func access(_ rule: Rule, _ route: Route) -> [String] {
        guard !rule.isOpen else { return ["security: []"] }
        let roles = probe.roles(admittedBy: rule, parameters: Self.parameters(route.path))
        return ["x-rule: \(Self.quoted(rule.action))", "x-roles: [\(roles.joined(separator: ", "))]"]
    }

    /// Leaves out a bound that the service's own range implies.
    private func range(_ first: Microversion?, _ last: Microversion?) -> [String] {
        guard let known = service.versions?.known else { return [] }
        var members: [String] = []
        if let first, first > known.lowerBound { members.append("x-since: \"\(first)\"") }
        if let last, last < known.upperBound { members.append("x-until: \"\(last)\"") }
        return members
    }

    private static func segments(_ path: String) -> [String] { path.split(separator: "/").map { String($0) } }

    private static func parameters(_ path: String) -> [String] {
        segments(path).filter { $0.first == "{" }.map { String($0.dropFirst().dropLast()) }
    }

    private static func mapping(_ members: [String]) -> String { "{\(members.joined(separator: ", "))}" }

    private static func quoted(_ text: String) -> String { JSONValue.string(text).text }
}
