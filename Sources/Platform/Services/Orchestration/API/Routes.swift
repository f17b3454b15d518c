import JSON
import PlatformKit
import SQL

/// The whole API.
struct Routes {
    let engine: Engine

    var all: [Route] {
        let resources = ResourceHandlers(engine: engine)
        let versions = Route("GET", "/", .open) { call in
            let version: JSONValue = [
                "id": "v1.0", "status": "CURRENT", "links": .links([("self", "\(call.base)/v1/")]),
            ]
            return Reply(300, ["versions": [version]])
        }
        let signed = [
            Route("POST", "/signals/{id}", .open, resources.signedSignal),
            Route("GET", "/deployments/{id}", .open, resources.deployments),
        ]
        return [versions] + signed
            + inProject.map { route in
                route.prefixed("/v1/{project}") { call in
                    guard call["project"] == call.caller?.project?.id else {
                        throw Fault(403, "The project in the path is not the token's.", type: "InvalidTenant")
                    }
                    return try route.handler(call)
                }
            }
    }

    private var inProject: [Route] {
        let (changes, stacks) = (StackChanges(engine: engine), StackHandlers(engine: engine))
        let (resources, previews) = (ResourceHandlers(engine: engine), Previews(engine: engine))
        let (stack, resource) = ("/stacks/{name}/{id}", "/stacks/{name}/{id}/resources/{resource}")
        let revision: JSONValue = ["revision": .string(engine.configuration.version)]
        let lookups =
            [("GET", ""), ("PUT", ""), ("PATCH", ""), ("DELETE", ""), ("POST", "/actions")]
            + ["resources", "events", "template", "environment", "files", "outputs"].map { ("GET", "/\($0)") }
        return lookups.map { method, rest in
            Route(method, "/stacks/{name}" + rest, read("lookup")) { try stacks.redirect($0, to: rest) }
        } + [
            Route("GET", "/build_info", read("build_info")) { _ in Reply(200, ["api": revision, "engine": revision]) },
            Route("GET", "/resource_types", read("list_resource_types"), TypeHandlers(engine: engine).list),
            Route("GET", "/resource_types/{type}", read("resource_schema"), TypeHandlers.show),
            Route("GET", "/resource_types/{type}/template", read("generate_template"), TypeHandlers.template),
            Route("GET", "/template_versions", read("list_template_versions"), TypeHandlers.versions),
            Route(
                "GET", "/template_versions/{version}/functions", read("list_template_functions"), TypeHandlers.functions
            ),
            Route("POST", "/validate", .member("stacks:validate_template"), previews.validate),

            Route("GET", "/stacks", read("index"), stacks.list),
            Route("POST", "/stacks", .member("stacks:create"), changes.create),
            Route("POST", "/stacks/preview", .member("stacks:preview"), previews.create),
            Route("GET", stack, read("show"), stacks.show),
            Route("PUT", stack, .member("stacks:update")) { try changes.update($0, isPatch: false) },
            Route("PATCH", stack, .member("stacks:update_patch")) { try changes.update($0, isPatch: true) },
            Route("DELETE", stack, .member("stacks:delete"), changes.delete),
            Route("PUT", stack + "/preview", .member("stacks:preview_update")) {
                try previews.update($0, isPatch: false)
            },
            Route("PATCH", stack + "/preview", .member("stacks:preview_update_patch")) {
                try previews.update($0, isPatch: true)
            },
            Route("POST", stack + "/actions", .member("actions:action"), changes.act),
            Route("GET", stack + "/template", read("template"), stacks.template),
            Route("GET", stack + "/environment", read("environment"), stacks.environment),
            Route("GET", stack + "/files", read("files"), stacks.files),
            Route("GET", stack + "/outputs", read("list_outputs"), stacks.listOutputs),
            Route("GET", stack + "/outputs/{key}", read("show_output"), stacks.showOutput),
            Route("GET", stack + "/events", read("list_events"), EventHandlers(engine: engine).list),

            Route("GET", stack + "/resources", read("list_resources"), resources.list),
            Route("GET", resource, read("show_resource"), resources.show),
            Route("PATCH", resource, .member("resource:mark_unhealthy"), resources.markUnhealthy),
            Route("GET", resource + "/metadata", read("resource_metadata"), resources.metadata),
            Route("POST", resource + "/signal", .member("resource:signal"), resources.signal),
            Route("GET", resource + "/events", read("list_events"), EventHandlers(engine: engine).list),
            Route("GET", resource + "/events/{event}", read("show_event"), EventHandlers(engine: engine).show),
        ]
    }

    private func read(_ action: String) -> Rule {
        Rule("stacks:\(action)") { caller, _ in !caller.roles.isDisjoint(with: ["reader", "member", "manager"]) }
    }
}

extension Engine {
    /// Calls other services with the rights of the request's caller.
    func session(for call: Call) throws -> Session {
        guard let caller = call.caller else { throw Fault.unauthorized }
        return Session(self, .caller(caller), requestID: call.id)
    }

    /// The stack in a request's path. Only administrators reach those of other projects.
    func stack(of call: Call) throws -> Stack {
        guard let stack = try store.database.read({ try Stack.find(call["id"], in: $0) }), stack.isVisible(to: call),
            [stack.name, stack.id].contains(call["name"])
        else { throw Fault.notFound("Stack", call["name"]) }
        return stack
    }
}

extension Stack {
    func isVisible(to call: Call) -> Bool { projectID == call["project"] || call.caller?.isAdmin == true }

    /// Its URL below the caller's project.
    func url(for call: Call) -> String {
        "\(call.base)/v1/\(call["project"])/stacks/\(RequestTarget.encoded(name))/\(id)"
    }
}

extension Call {
    func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }

    /// How many levels of nested stacks a list includes.
    func nestedDepth() throws -> Int {
        guard let text = query("nested_depth"), text != "MAX" else {
            return query("nested_depth") == nil ? 0 : Limits.nestingDepth
        }
        guard let depth = Int(text), depth >= 0 else {
            throw Fault.invalid("nested_depth must be a number, and not negative.")
        }
        return min(depth, Limits.nestingDepth)
    }

    /// The request with the `sort_keys` of this API as `Page` knows them. `names` maps keys to columns.
    func paging(_ names: [String: String], usual: String) -> Call {
        let keys = values("sort_keys").map { names[$0] ?? $0 }
        return with(
            query: query.filter { $0.name != "sort" }
                + (keys.isEmpty ? [usual] : keys).map { (name: "sort_key", value: $0) })
    }
}

extension Page.Filter {
    /// The expression must have one of the values, if there are any.
    mutating func add(_ expression: String, among values: [String]) {
        if !values.isEmpty {
            add("\(expression) IN (\(values.map { _ in "?" }.joined(separator: ", ")))", values.map { .text($0) })
        }
    }
}

extension JSONValue {
    static func links(_ links: [(rel: String, href: String)]) -> JSONValue {
        .array(links.map { ["rel": .string($0.rel), "href": .string($0.href)] })
    }
    static func time(_ microseconds: Int?) -> JSONValue {
        JSONValue(microseconds.map { Moment.text(Int64($0 / microsecondsPerSecond)) })
    }
}
