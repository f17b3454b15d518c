import JSON
import PlatformKit
import SQL

/// The whole API. Administrators and services may use all of it, and system readers may read.
struct Routes {
    let database: Database
    let world: World

    var all: [Route] {
        let cache = ProviderCache()
        let providers = ProviderHandlers(database: database, world: world, cache: cache)
        let inventories = InventoryHandlers(database: database, world: world)
        let allocations = AllocationHandlers(database: database, world: world)
        let names = NameHandlers(database: database, world: world, cache: cache)
        let candidates = CandidateHandlers(database: database, cache: cache)
        let one = "/resource_providers/{uuid}"
        var usages = route("GET", "/usages", "usages", since: 9, allocations.projectUsages)
        usages.rule = Rule(usages.rule.action) { caller, call in
            let isOwn = caller.project != nil && caller.project?.id == call.query("project_id")
            return caller.isService || caller.mayRead || isOwn && caller.roles.contains("reader")
        }
        return [
            Route("GET", "/", .open, Self.versions),
            route("GET", "/resource_providers", "resource_providers:list", providers.list),
            route("POST", "/resource_providers", "resource_providers:create", providers.create),
            route("GET", one, "resource_providers:show", providers.show),
            route("PUT", one, "resource_providers:update", providers.update),
            route("DELETE", one, "resource_providers:delete", providers.delete),
            route("GET", one + "/usages", "resource_providers:usages", providers.usages),
            route("GET", one + "/aggregates", "resource_providers:aggregates:list", since: 1, providers.aggregates),
            route(
                "PUT", one + "/aggregates", "resource_providers:aggregates:update", since: 1, providers.setAggregates),
            route("GET", one + "/traits", "resource_providers:traits:list", since: 6, providers.traits),
            route("PUT", one + "/traits", "resource_providers:traits:update", since: 6, providers.setTraits),
            route("DELETE", one + "/traits", "resource_providers:traits:delete", since: 6, providers.deleteTraits),
            route("GET", one + "/allocations", "resource_providers:allocations:list", allocations.listOnProvider),

            route("GET", one + "/inventories", "resource_providers:inventories:list", inventories.list),
            route("POST", one + "/inventories", "resource_providers:inventories:create", inventories.create),
            route("PUT", one + "/inventories", "resource_providers:inventories:update", inventories.replace),
            route("DELETE", one + "/inventories", "resource_providers:inventories:delete", since: 5, inventories.clear),
            route("GET", one + "/inventories/{class}", "resource_providers:inventories:show", inventories.show),
            route("PUT", one + "/inventories/{class}", "resource_providers:inventories:update", inventories.update),
            route("DELETE", one + "/inventories/{class}", "resource_providers:inventories:delete", inventories.delete),

            route("GET", "/resource_classes", "resource_classes:list", since: 2, names.listClasses),
            route("POST", "/resource_classes", "resource_classes:create", since: 2, names.createClass),
            route("GET", "/resource_classes/{name}", "resource_classes:show", since: 2, names.showClass),
            route("PUT", "/resource_classes/{name}", "resource_classes:update", since: 2, names.putClass),
            route("DELETE", "/resource_classes/{name}", "resource_classes:delete", since: 2, names.deleteClass),
            route("GET", "/traits", "traits:list", since: 6, names.listTraits),
            route("GET", "/traits/{name}", "traits:show", since: 6, names.showTrait),
            route("PUT", "/traits/{name}", "traits:update", since: 6, names.putTrait),
            route("DELETE", "/traits/{name}", "traits:delete", since: 6, names.deleteTrait),

            route("POST", "/allocations", "allocations:manage", since: 13, allocations.replaceMany),
            route("GET", "/allocations/{consumer}", "allocations:list", allocations.show),
            route("PUT", "/allocations/{consumer}", "allocations:update", allocations.replace),
            route("DELETE", "/allocations/{consumer}", "allocations:delete", allocations.delete),
            route("POST", "/reshaper", "reshaper:reshape", since: 30, allocations.reshape),
            route("GET", "/allocation_candidates", "allocation_candidates:list", since: 10, candidates.list),
            usages,
        ]
    }

    private func route(
        _ method: String, _ path: String, _ action: String, since minor: Int = 0, _ handler: @escaping Route.Handler
    ) -> Route {
        let rule = Rule("placement:\(action)") { caller, _ in caller.isService || method == "GET" && caller.mayRead }
        return Route(method, path, rule, since: Microversion(1, minor)) { [world] in
            try PlacementService.respond(to: $0, method: method, world, handler)
        }
    }

    private static func versions(_ call: Call) -> Reply {
        let version: JSONValue = [
            "id": "v1.0", "status": "CURRENT", "min_version": "1.0",
            "max_version": .string("\(PlacementService.newest)"), "links": [["rel": "self", "href": ""]],
        ]
        return Reply(200, ["versions": [version]])
    }
}
