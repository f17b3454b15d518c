import PlatformKit
import SQL
import ServiceAPI

/// What instances can be made of: datastores, their versions and parameters, flavors and volume types.
struct DatastoreHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.anybody("datastore:show")
        let nested = "/datastores/{datastore}/versions/{version}"
        var routes: [Route] = [
            Route(.get, "/datastores", rule, run: list),
            Route(.get, "/datastores/{datastore}", rule, run: show),
            Route(.get, "/datastores/{datastore}/versions", rule, run: versions),
            Route(.get, "/flavors", .reader("flavor:index"), run: flavors),
            Route(.get, "/flavors/{id}", .reader("flavor:show"), run: flavor),
            Route(.get, "\(nested)/flavors", rule, run: suitableFlavors),
            Route(.get, "\(nested)/volume-types", rule, run: volumeTypes),
            Route(.get, nested, rule, run: showVersion),
            Route(.get, "/datastores/versions/{version}", rule, run: showVersion),
        ]
        for path in [nested, "/datastores/versions/{version}", "/mgmt/datastores/versions/{version}"] {
            routes.append(Route(.get, path + "/parameters", rule, run: parameters))
            routes.append(Route(.get, path + "/parameters/{name}", rule, run: parameter))
        }
        return routes
    }

    private func list(_ call: Call) throws -> [DatastoreView] {
        try context.read { rows in
            let all = try Datastore.all(where: "1 = 1 ORDER BY name", in: rows).map { try view($0, call, rows) }
            return all.filter { call.isAdmin || !$0.versions.isEmpty }
        }
    }

    private func show(_ call: Call) throws -> DatastoreView {
        try context.read { try view(datastore(call, $0), call, $0) }
    }

    private func versions(_ call: Call) throws -> [DatastoreVersionView] { try show(call).versions }
    private func showVersion(_ call: Call) throws -> DatastoreVersionView { try version(call).view(call) }

    private func datastore(_ call: Call, _ rows: SQLConnection) throws -> Datastore {
        guard let found = try Datastore.named(call["datastore"], in: rows) else {
            throw Fault.notFound("Datastore", call["datastore"])
        }
        return found
    }

    private func view(_ store: Datastore, _ call: Call, _ rows: SQLConnection) throws -> DatastoreView {
        let versions = try store.versions(in: rows).filter { $0.isActive || call.isAdmin }
        var view = DatastoreView(id: store.id, name: store.name, links: call.links("datastores", store.id))
        view.versions = versions.map { $0.view(call) }
        view.defaultVersion = versions.first { $0.id == store.defaultVersionID }?.id
        return view
    }

    private func version(_ call: Call) throws -> DatastoreVersion {
        let name = call["version"]
        let found = try context.read { rows in
            call["datastore"].isEmpty
                ? try DatastoreVersion.find(DatastoreVersionID(name), in: rows)
                : try datastore(call, rows).versions(in: rows).first { [$0.id.text, $0.name].contains(name) }
        }
        guard let found else { throw Fault.notFound("Datastore version", name) }
        return found
    }

    private func parameters(_ call: Call) throws -> [ParameterView] {
        let version = try version(call)
        return try version.engine.parameters.map { $0.view(of: version) }
    }

    private func parameter(_ call: Call) throws -> ParameterView {
        guard let found = try parameters(call).first(where: { $0.name == call["name"] }) else {
            throw Fault.notFound("Parameter", call["name"])
        }
        return found
    }

    private func flavors(_ call: Call) throws -> [DatabaseFlavorView] {
        try context.cloud(call).compute.flavors().map { DatabaseFlavorView($0, call) }
    }

    private func suitableFlavors(_ call: Call) throws -> [DatabaseFlavorView] {
        let minRAM = try version(call).engine.minRAM
        return try flavors(call).filter { $0.ram >= minRAM }
    }

    private func flavor(_ call: Call) throws -> DatabaseFlavorView {
        guard let flavor = try context.cloud(call).compute.find(flavor: call.pathID()) else {
            throw Fault.notFound("Flavor", call["id"])
        }
        return DatabaseFlavorView(flavor, call)
    }

    private func volumeTypes(_ call: Call) throws -> [VolumeTypeView] {
        _ = try version(call)
        return try context.cloud(call).volumes.types()
    }
}
