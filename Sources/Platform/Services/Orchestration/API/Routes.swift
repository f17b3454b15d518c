import JSON
import PlatformKit
import SQL

/// The whole API.
struct Routes {
    let engine: Engine

    var all: [Route] {
        let resources = ResourceHandlers(engine: engine)
        let open = [
            Route(.get, "/", .open, 300, run: versions),
            Route(.post, "/signals/{id}", .open, [200, .errors(401, 403, 413)], run: resources.signedSignal),
            Route(
                .get, "/deployments/{id}", .open, [.returns("deployments"), .errors(401, 403)],
                run: resources.deployments),
        ]
        return open + [lookups, templateRoutes, stackRoutes, resourceRoutes].joined().map(inProject)
    }

    private var lookups: [Route] {
        let targets: [(Route.Method, String)] = [
            (.get, ""), (.put, ""), (.patch, ""), (.delete, ""), (.post, "/actions"), (.get, "/resources"),
            (.get, "/events"), (.get, "/template"), (.get, "/environment"), (.get, "/files"), (.get, "/outputs"),
        ]
        return targets.map { method, rest in
            Route(method, "/stacks/{name}" + rest, read("lookup"), 302) { call in
                try StackHandlers(engine: engine).redirect(call, to: rest)
            }
        }
    }

    private var templateRoutes: [Route] {
        let types = TypeHandlers(engine: engine)
        return [
            Route(.get, "/build_info", read("build_info"), run: build),
            Route(.get, "/resource_types", read("list_resource_types"), .returns("resource_types"), run: types.list),
            Route(.get, "/resource_types/{type}", read("resource_schema"), run: types.show),
            Route(.get, "/resource_types/{type}/template", read("generate_template"), run: types.template),
            Route(.get, "/template_versions", read("list_template_versions"), run: types.versions),
            Route(
                .get, "/template_versions/{version}/functions", read("list_template_functions"), run: types.functions),
            Route(.post, "/validate", .member("stacks:validate_template"), run: Previews(engine: engine).validate),
        ]
    }

    private var stackRoutes: [Route] {
        let stacks = StackHandlers(engine: engine)
        let changes = StackChanges(engine: engine)
        let previews = Previews(engine: engine)
        let stack = "/stacks/{name}/{id}"
        return [
            Route(.get, "/stacks", read("index"), run: stacks.list),
            Route(.post, "/stacks", .member("stacks:create"), 201, run: changes.create),
            Route(.post, "/stacks/preview", .member("stacks:preview"), run: previews.create),
            Route(.get, stack, read("show"), run: stacks.show),
            Route(.put, stack, .member("stacks:update"), 202) { try changes.update($0, $1, isPatch: false) },
            Route(.patch, stack, .member("stacks:update_patch"), 202) { try changes.update($0, $1, isPatch: true) },
            Route(.delete, stack, .member("stacks:delete"), run: changes.delete),
            Route(.put, "\(stack)/preview", .member("stacks:preview_update")) {
                try previews.update($0, $1, $2, isPatch: false)
            },
            Route(.patch, "\(stack)/preview", .member("stacks:preview_update_patch")) {
                try previews.update($0, $1, $2, isPatch: true)
            },
            Route("\(stack)/actions", .member("actions:action"), actions: changes.actions),
            Route(.get, "\(stack)/template", read("template"), run: stacks.template),
            Route(.get, "\(stack)/environment", read("environment"), run: stacks.environment),
            Route(.get, "\(stack)/files", read("files"), run: stacks.files),
            Route(.get, "\(stack)/outputs", read("list_outputs"), run: stacks.listOutputs),
            Route(.get, "\(stack)/outputs/{key}", read("show_output"), run: stacks.showOutput),
            Route(.get, "\(stack)/events", read("list_events"), run: EventHandlers(engine: engine).list),
        ]
    }

    private var resourceRoutes: [Route] {
        let resources = ResourceHandlers(engine: engine)
        let events = EventHandlers(engine: engine)
        let resource = "/stacks/{name}/{id}/resources/{resource}"
        return [
            Route(.get, "/stacks/{name}/{id}/resources", read("list_resources"), run: resources.list),
            Route(.get, resource, read("show_resource"), run: resources.show),
            Route(.patch, resource, .member("resource:mark_unhealthy"), 200, run: resources.markUnhealthy),
            Route(
                .get, "\(resource)/metadata", read("resource_metadata"), .returns("metadata"), run: resources.metadata),
            Route(.post, "\(resource)/signal", .member("resource:signal"), [200, .errors(413)], run: resources.signal),
            Route(.get, "\(resource)/events", read("list_events"), run: events.list),
            Route(.get, "\(resource)/events/{event}", read("show_event"), run: events.show),
        ]
    }

    private func versions(_ call: Call) -> [VersionView] {
        [VersionView(links: [LinkView("self", "\(call.base)/v1/")])]
    }

    private func build(_ call: Call) -> BuildView {
        let part = BuildView.Part(revision: engine.configuration.version)
        return BuildView(api: part, engine: part)
    }

    private func inProject(_ route: Route) -> Route {
        route.prefixed("/v1/{project}") { call in
            guard call["project"] == call.caller?.project?.id else {
                throw Fault(403, "The project in the path is not the token's.", type: "InvalidTenant")
            }
            return try route.handler(call)
        }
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

extension Page.Filter {
    /// The expression must have one of the values, if there are any.
    mutating func add(_ expression: String, among values: [String]) {
        if !values.isEmpty {
            add("\(expression) IN (\(values.map { _ in "?" }.joined(separator: ", ")))", values.map { .text($0) })
        }
    }
}
