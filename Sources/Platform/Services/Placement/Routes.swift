import PlatformKit
import SQL

/// The whole API. Administrators and services may use all of it, and system readers may read.
struct Routes {
    let database: Database
    let world: World

    let cache = ProviderCache()

    var all: [Route] {
        let checked = [providers, inventories, names, allocations].joined().map { route in
            route.prefixed("") { [world] in
                try PlacementService.respond(to: $0, method: route.method, world, route.handler)
            }
        }
        return [Route(.get, "/", .open) { (_: Call) in [VersionView()] }] + checked
    }

    private var providers: [Route] {
        let handlers = ProviderHandlers(database: database, world: world, cache: cache)
        let all = "/resource_providers"
        let one = all + "/{uuid}"
        let aggregates = one + "/aggregates"
        let traits = one + "/traits"
        let setAggregates = Rule.write("resource_providers:aggregates:update")
        return [
            Route(.get, all, .read("resource_providers:list"), run: handlers.list),
            Route(.post, all, .write("resource_providers:create"), [201, .until(19)], run: handlers.createWithoutView),
            Route(.post, all, .write("resource_providers:create"), .since(20), run: handlers.create),
            Route(.get, one, .read("resource_providers:show"), run: handlers.show),
            Route(.put, one, .write("resource_providers:update"), run: handlers.update),
            Route(.delete, one, .write("resource_providers:delete"), run: handlers.delete),
            Route(.get, "\(one)/usages", .read("resource_providers:usages"), run: handlers.usages),
            Route(.get, aggregates, .read("resource_providers:aggregates:list"), .since(1), run: handlers.aggregates),
            Route(.put, aggregates, setAggregates, [.since(1), .until(18)], run: handlers.setAggregateList),
            Route(.put, aggregates, setAggregates, .since(19), run: handlers.setAggregates),
            Route(.get, traits, .read("resource_providers:traits:list"), .since(6), run: handlers.traits),
            Route(.put, traits, .write("resource_providers:traits:update"), .since(6), run: handlers.setTraits),
            Route(.delete, traits, .write("resource_providers:traits:delete"), .since(6), run: handlers.deleteTraits),
        ]
    }

    private var inventories: [Route] {
        let handlers = InventoryHandlers(database: database, world: world)
        let all = "/resource_providers/{uuid}/inventories"
        let one = all + "/{class}"
        return [
            Route(.get, all, .read("resource_providers:inventories:list"), run: handlers.list),
            Route(.post, all, .write("resource_providers:inventories:create"), 201, run: handlers.create),
            Route(.put, all, .write("resource_providers:inventories:update"), run: handlers.replace),
            Route(.delete, all, .write("resource_providers:inventories:delete"), .since(5), run: handlers.clear),
            Route(.get, one, .read("resource_providers:inventories:show"), run: handlers.show),
            Route(.put, one, .write("resource_providers:inventories:update"), run: handlers.update),
            Route(.delete, one, .write("resource_providers:inventories:delete"), run: handlers.delete),
        ]
    }

    private var names: [Route] {
        let handlers = NameHandlers(database: database, world: world, cache: cache)
        let classes = "/resource_classes"
        let oneClass = classes + "/{name}"
        return [
            Route(.get, classes, .read("resource_classes:list"), .since(2), run: handlers.listClasses),
            Route(.post, classes, .write("resource_classes:create"), [201, .since(2)], run: handlers.createClass),
            Route(.get, oneClass, .read("resource_classes:show"), .since(2), run: handlers.showClass),
            Route(
                .put, oneClass, .write("resource_classes:update"), [.since(2), .until(6)], run: handlers.renameClass),
            Route(.put, oneClass, .write("resource_classes:update"), [201, 204, .since(7)], run: handlers.putClass),
            Route(.delete, oneClass, .write("resource_classes:delete"), .since(2), run: handlers.deleteClass),
            Route(.get, "/traits", .read("traits:list"), [.since(6), .returns("traits")], run: handlers.listTraits),
            Route(.get, "/traits/{name}", .read("traits:show"), .since(6), run: handlers.showTrait),
            Route(.put, "/traits/{name}", .write("traits:update"), [201, 204, .since(6)], run: handlers.putTrait),
            Route(.delete, "/traits/{name}", .write("traits:delete"), .since(6), run: handlers.deleteTrait),
        ]
    }

    private var allocations: [Route] {
        let handlers = AllocationHandlers(database: database, world: world)
        let search = CandidateHandlers(database: database, cache: cache)
        let onProvider = "/resource_providers/{uuid}/allocations"
        return [
            Route(.get, onProvider, .read("resource_providers:allocations:list"), run: handlers.listOnProvider),
            Route(.post, "/allocations", .write("allocations:manage"), .since(13), run: handlers.replaceMany),
            Route(.get, "/allocations/{consumer}", .read("allocations:list"), run: handlers.show),
            Route(.put, "/allocations/{consumer}", .write("allocations:update"), run: handlers.replace),
            Route(.delete, "/allocations/{consumer}", .write("allocations:delete"), run: handlers.delete),
            Route(.post, "/reshaper", .write("reshaper:reshape"), .since(30), run: handlers.reshape),
            Route(.get, "/allocation_candidates", .read("allocation_candidates:list"), .since(10), run: search.list),
            Route(.get, "/usages", .usages, .since(9), run: handlers.projectUsages),
        ]
    }
}

extension Rule {
    /// The project that a request names, whatever else is wrong with its query.
    private struct ProjectQuery: Query {
        static let unknownMembers: UnknownMembers? = .ignored

        var projectID: String?
    }

    fileprivate static func read(_ action: String) -> Rule {
        Rule("placement:\(action)") { caller, _ in caller.isService || caller.mayRead }
    }

    fileprivate static func write(_ action: String) -> Rule {
        Rule("placement:\(action)") { caller, _ in caller.isService }
    }

    fileprivate static let usages = Rule("placement:usages") { caller, call in
        let isOwn = caller.project != nil && caller.project?.id == (try? ProjectQuery(from: call))?.projectID
        return caller.isService || caller.mayRead || isOwn && caller.roles.contains("reader")
    }
}

/// The one major version of the API.
private struct VersionView: Document {
    static let envelope: Envelope = "version"

    var id = "v1.0"
    var status = "CURRENT"
    var minVersion = "1.0"
    var maxVersion = "\(PlacementService.newest)"
    var links = [LinkView("self", "")]
}
