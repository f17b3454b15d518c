import JSON
import PlatformKit
import SQL

/// How administrators register images as datastore versions.
struct DatastoreRegistration: Sendable {
    private struct Fields: Decodable {
        let name, datastoreName, datastoreManager, image, version: String?
        let imageTags: [String]?
        let packages: JSONValue?
        let active, `default`: Bool?
    }

    let context: Context

    var routes: [Route] {
        let (path, rule) = ("/mgmt/datastore-versions", Rule.admin("datastore:manage"))
        return [
            Route("GET", path, rule) { call in
                try context.read { rows in
                    let all = try DatastoreVersion.all(where: "1 = 1 ORDER BY datastore_name, name", in: rows)
                    return call.list("versions", try all.map { try view($0, rows) })
                }
            },
            Route("GET", path + "/{id}", rule) { call in
                try context.read { Reply(200, ["version": try view(.require(call["id"], in: $0), $0)]) }
            },
            Route("POST", path, rule, create), Route("PATCH", path + "/{id}", rule, update),
            Route("DELETE", path + "/{id}", rule, delete),
            Route("DELETE", "/datastores/{datastore}", rule, deleteDatastore),
        ]
    }

    private func view(_ version: DatastoreVersion, _ rows: SQLConnection) throws -> JSONValue {
        let isDefault = try Datastore.require(version.datastoreID, in: rows).defaultVersionID == version.id
        return [
            "id": version.id.stored, "name": version.name.stored, "version": version.number.stored,
            "datastore_id": version.datastoreID.stored, "datastore_name": version.datastoreName.stored,
            "datastore_manager": version.manager.stored, "image": version.imageID.stored, "packages": [],
            "image_tags": version.imageTags, "active": version.isActive.stored, "default": isDefault.stored,
        ]
    }

    private func fields(_ body: JSONValue) throws -> Fields {
        let fields: Fields = try Validation.decode(body, "version")
        guard ["null", "[]", "\"\""].contains(fields.packages.stored.text) else {
            throw Fault.invalid("packages", "Guests install nothing. Put the packages into the image.")
        }
        _ = try Validation.list(body["image_tags"], "image_tags")
        return fields
    }

    private func create(_ call: Call) throws -> Reply {
        let fields = try fields(call.object("version"))
        let storeName = try Validation.name(fields.datastoreName ?? "", "datastore_name")
        let (imageID, tags) = (fields.image == "" ? nil : fields.image, JSONValue(strings: fields.imageTags ?? []))
        let engine = try Engine(of: DatastoreVersion.image(imageID, tags: tags, context.cloud(call)))
        try context.write { rows in
            let known = try Datastore.named(storeName, in: rows)
            let store = known ?? Datastore(id: context.world.newID(), name: storeName)
            if known == nil { try store.insert(in: rows) }
            let version = DatastoreVersion(
                id: context.world.newID(), datastoreID: store.id, datastoreName: store.name,
                name: try Validation.name(fields.name ?? ""),
                number: try Validation.name(fields.version ?? fields.name ?? "", "version"),
                manager: try Validation.name(fields.datastoreManager ?? "", "datastore_manager"), imageID: imageID,
                imageTags: tags, isActive: fields.active ?? true, engine: engine)
            try version.insert(in: rows)
            try settle(version, isDefault: fields.default, rows)
        }
        return .accepted
    }

    private func update(_ call: Call) throws -> Reply {
        let fields = try fields(call.body)
        guard fields.datastoreName == nil, fields.version == nil else {
            throw Fault.invalid("The datastore and the number of a version cannot change.")
        }
        let old = try context.read { try DatastoreVersion.require(call["id"], in: $0) }
        let imageID = fields.image == "" ? nil : fields.image ?? old.imageID
        let tags = fields.imageTags.map { JSONValue(strings: $0) } ?? old.imageTags
        let engine =
            fields.image == nil && fields.imageTags == nil
            ? nil : try Engine(of: DatastoreVersion.image(imageID, tags: tags, context.cloud(call)))
        try context.write { rows in
            var version = try DatastoreVersion.require(call["id"], in: rows)
            if let engine {
                if try isInUse(version, rows) { try engine.requireData(of: version.engine) }
                (version.imageID, version.imageTags, version.engine) = (imageID, tags, engine)
            }
            version.name = try Validation.name(fields.name ?? version.name)
            version.manager = try Validation.name(fields.datastoreManager ?? version.manager, "datastore_manager")
            version.isActive = fields.active ?? version.isActive
            try version.update(in: rows)
            try settle(version, isDefault: fields.default, rows)
        }
        return .accepted
    }

    /// Checks that a saved version is unique, and makes it the default or not.
    private func settle(_ version: DatastoreVersion, isDefault: Bool?, _ rows: SQLConnection) throws {
        var store = try Datastore.require(version.datastoreID, in: rows)
        guard try store.versions(in: rows).count(where: { $0.name == version.name && $0.number == version.number }) < 2
        else { throw Fault.invalid("A datastore version with the name '\(version.name)' already exists.") }
        if isDefault == true { store.defaultVersionID = version.id }
        if isDefault == false, store.defaultVersionID == version.id { store.defaultVersionID = nil }
        try store.update(in: rows)
    }

    private func isInUse(_ version: DatastoreVersion, _ rows: SQLConnection) throws -> Bool {
        try [Instance.table, Backup.table, ConfigurationGroup.table].contains {
            try rows.row("SELECT 1 FROM \($0) WHERE version_id = ? LIMIT 1", [.text(version.id)]) != nil
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.write { rows in
            let version = try DatastoreVersion.require(call["id"], in: rows)
            guard try !isInUse(version, rows) else {
                throw Fault.invalid("The datastore version is in use by instances, backups or configuration groups.")
            }
            try version.delete(in: rows)
            try settle(version, isDefault: false, rows)
        }
        return .accepted
    }

    private func deleteDatastore(_ call: Call) throws -> Reply {
        try context.write { rows in
            guard let store = try Datastore.named(call["datastore"], in: rows) else {
                throw Fault.notFound("Datastore", call["datastore"])
            }
            guard try store.versions(in: rows).isEmpty else { throw Fault.invalid("The datastore still has versions.") }
            try store.delete(in: rows)
        }
        return .accepted
    }
}

extension Engine {
    /// Throws unless this engine can run on a volume that `other` has written.
    func requireData(of other: Engine) throws {
        guard name == other.name, version == other.version, port == other.port else {
            throw Fault.invalid("The data of \(other.name) \(other.version) cannot be used with \(name) \(version).")
        }
    }
}
