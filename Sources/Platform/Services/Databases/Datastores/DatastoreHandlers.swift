import JSON
import PlatformKit
import SQL
import ServiceAPI

/// What instances can be made of: datastores, their versions and parameters, flavors and volume types.
struct DatastoreHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (rule, nested) = (Rule.anybody("datastore:show"), "/datastores/{datastore}/versions/{version}")
        var routes = [
            Route("GET", "/datastores", rule) { call in
                try context.read { rows in
                    let all = try Datastore.all(where: "1 = 1 ORDER BY name", in: rows).map { try view($0, call, rows) }
                    return call.list("datastores", all.filter { call.isAdmin || !$0.items("versions").isEmpty })
                }
            },
            Route("GET", "/datastores/{datastore}", rule) { call in
                try context.read { Reply(200, ["datastore": try view(datastore(call, $0), call, $0)]) }
            },
            Route("GET", "/datastores/{datastore}/versions", rule) { call in
                try context.read { call.list("versions", try view(datastore(call, $0), call, $0).items("versions")) }
            },
            Route("GET", "/flavors", .reader("flavor:index")) { try flavors($0, minRAM: 0) },
            Route("GET", "/flavors/{id}", .reader("flavor:show")) { call in
                guard let flavor = try context.cloud(call).compute.find(flavor: call["id"]) else {
                    throw Fault.notFound("Flavor", call["id"])
                }
                return Reply(200, ["flavor": view(flavor: flavor, call)])
            },
            Route("GET", nested + "/flavors", rule) { try flavors($0, minRAM: version($0).engine.minRAM) },
            Route("GET", nested + "/volume-types", rule) { call in
                _ = try version(call)
                return call.list("volume_types", try context.cloud(call).volumes.types())
            },
        ]
        for path in [nested, "/datastores/versions/{version}"] {
            routes.append(Route("GET", path, rule) { Reply(200, ["version": try version($0).view($0)]) })
        }
        for path in [nested, "/datastores/versions/{version}", "/mgmt/datastores/versions/{version}"] {
            let list = Route("GET", path + "/parameters", rule) {
                $0.list("configuration-parameters", try parameters($0))
            }
            routes += [list, Route("GET", path + "/parameters/{name}", rule, parameter)]
        }
        return routes
    }

    private func datastore(_ call: Call, _ rows: SQLConnection) throws -> Datastore {
        guard let found = try Datastore.named(call["datastore"], in: rows) else {
            throw Fault.notFound("Datastore", call["datastore"])
        }
        return found
    }

    private func view(_ store: Datastore, _ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        let versions = try store.versions(in: rows).filter { $0.isActive || call.isAdmin }
        let view: JSONValue = [
            "id": store.id.stored, "name": store.name.stored, "links": call.links("datastores", store.id),
            "versions": .array(versions.map { $0.view(call) }),
            "default_version": JSONValue(versions.first { $0.id == store.defaultVersionID }?.id),
        ]
        return view.withoutNulls
    }

    private func version(_ call: Call) throws -> DatastoreVersion {
        let name = call["version"]
        let found = try context.read { rows in
            call["datastore"].isEmpty
                ? try DatastoreVersion.find(name, in: rows)
                : try datastore(call, rows).versions(in: rows).first { [$0.id, $0.name].contains(name) }
        }
        guard let found else { throw Fault.notFound("Datastore version", name) }
        return found
    }

    private func parameters(_ call: Call) throws -> [JSONValue] {
        let version = try version(call)
        return try version.engine.parameters.map { $0.view(of: version) }
    }

    private func parameter(_ call: Call) throws -> Reply {
        guard let found = try parameters(call).first(where: { $0.field("name") == call["name"] }) else {
            throw Fault.notFound("Parameter", call["name"])
        }
        return Reply(200, found)
    }

    private func flavors(_ call: Call, minRAM: Int) throws -> Reply {
        let all = try context.cloud(call).compute.flavors()
        return call.list("flavors", all.filter { $0.ram >= minRAM }.map { view(flavor: $0, call) })
    }

    private func view(flavor: FlavorView, _ call: Call) -> JSONValue {
        let id = flavor.id
        let number = Int(id).flatMap { "\($0)" == id ? $0 : nil }
        return [
            "id": number.stored, "str_id": id.stored, "links": call.links("flavors", id),
            "ephemeral": flavor.ephemeral.stored, "name": flavor.name.stored, "ram": flavor.ram.stored,
            "vcpus": flavor.vcpus.stored, "disk": flavor.disk.stored,
        ]
    }
}
