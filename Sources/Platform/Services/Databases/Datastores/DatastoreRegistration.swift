import PlatformKit
import SQL
import ServiceAPI

/// How administrators register images as datastore versions.
struct DatastoreRegistration: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("datastore:manage")
        return [
            Route(.get, "/mgmt/datastore-versions", rule, run: list),
            Route(.get, "/mgmt/datastore-versions/{id}", rule, run: show),
            Route(.post, "/mgmt/datastore-versions", rule, 202, run: create),
            Route(.patch, "/mgmt/datastore-versions/{id}", rule, [202, .takes(.bare)], run: update),
            Route(.delete, "/mgmt/datastore-versions/{id}", rule, 202, run: delete),
            Route(.delete, "/datastores/{datastore}", rule, 202, run: deleteDatastore),
        ]
    }

    private func list(_ call: Call) throws -> [RegisteredDatastoreView] {
        try context.read { rows in
            try DatastoreVersion.all(where: "1 = 1 ORDER BY datastore_name, name", in: rows).map { try view($0, rows) }
        }
    }

    private func show(_ call: Call) throws -> RegisteredDatastoreView {
        try context.read { try view(.require(call.pathID(), in: $0), $0) }
    }

    private func view(_ version: DatastoreVersion, _ rows: SQLConnection) throws -> RegisteredDatastoreView {
        var view = RegisteredDatastoreView()
        view.id = version.id
        view.name = version.name
        view.version = version.number
        view.datastoreID = version.datastoreID
        view.datastoreName = version.datastoreName
        view.datastoreManager = version.manager
        view.image = version.imageID
        view.imageTags = version.imageTags
        view.active = version.isActive
        view.isDefault = try Datastore.require(version.datastoreID, in: rows).defaultVersionID == version.id
        return view
    }

    private func create(_ call: Call, _ request: DatastoreVersionRequest) throws -> NoContent {
        let imageID = request.image == ImageID("") ? nil : request.image
        let engine = try Engine(of: DatastoreVersion.image(imageID, tags: request.imageTags, context.cloud(call)))
        try context.write { rows in
            let known = try Datastore.named(request.datastoreName, in: rows)
            let store = known ?? Datastore(id: DatastoreID(context.world.newID()), name: request.datastoreName)
            if known == nil { try store.insert(in: rows) }
            let version = DatastoreVersion(
                id: DatastoreVersionID(context.world.newID()), datastoreID: store.id, datastoreName: store.name,
                name: request.name, number: request.version ?? request.name, manager: request.datastoreManager,
                imageID: imageID, imageTags: request.imageTags, isActive: request.active, engine: engine)
            try version.insert(in: rows)
            try settle(version, isDefault: request.isDefault, rows)
        }
        return .done
    }

    private func update(_ call: Call, _ request: Update<DatastoreVersionRequest>) throws -> NoContent {
        let fields = request.fields
        guard !fields.$datastoreName.isGiven, fields.version == nil else {
            throw Fault.invalid("The datastore and the number of a version cannot change.")
        }
        let old = try context.read { try DatastoreVersion.require(call.pathID(), in: $0) }
        let imageID = fields.image == ImageID("") ? nil : fields.image ?? old.imageID
        let tags = fields.$imageTags.isGiven ? fields.imageTags : old.imageTags
        let engine =
            fields.image == nil && !fields.$imageTags.isGiven
            ? nil : try Engine(of: DatastoreVersion.image(imageID, tags: tags, context.cloud(call)))
        try context.write { rows in
            var version = try DatastoreVersion.require(old.id, in: rows)
            if let engine {
                if try isInUse(version, rows) { try engine.requireData(of: version.engine) }
                version.imageID = imageID
                version.imageTags = tags
                version.engine = engine
            }
            fields.$name.apply(to: &version.name)
            fields.$datastoreManager.apply(to: &version.manager)
            fields.$active.apply(to: &version.isActive)
            try version.update(in: rows)
            try settle(version, isDefault: fields.isDefault, rows)
        }
        return .done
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
            try rows.row("SELECT 1 FROM \($0) WHERE version_id = ? LIMIT 1", [version.id.sql]) != nil
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write { rows in
            let version = try DatastoreVersion.require(call.pathID(), in: rows)
            guard try !isInUse(version, rows) else {
                throw Fault.invalid("The datastore version is in use by instances, backups or configuration groups.")
            }
            try version.delete(in: rows)
            try settle(version, isDefault: false, rows)
        }
        return .done
    }

    private func deleteDatastore(_ call: Call) throws -> NoContent {
        try context.write { rows in
            guard let store = try Datastore.named(call["datastore"], in: rows) else {
                throw Fault.notFound("Datastore", call["datastore"])
            }
            guard try store.versions(in: rows).isEmpty else { throw Fault.invalid("The datastore still has versions.") }
            try store.delete(in: rows)
        }
        return .done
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
