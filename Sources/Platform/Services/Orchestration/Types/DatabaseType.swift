import JSON
import PlatformKit
import ServiceAPI

extension ResourceType {
    static let databaseInstance: ResourceType = {
        var api = RESTResource(
            collection: .databaseInstances, status: Condition.ofDatabaseInstance,
            special: ["flavor", "size", "databases", "users"])
        api.adjust = { instance, body in
            guard instance.isCreating else { return }
            body[given: "volume"] = ["size": instance["size"] ?? .null]
            body[given: "datastore"] = [
                "type": instance["datastore_type"] ?? .null, "version": instance["datastore_version"] ?? .null,
            ]
            body[given: "restorePoint"] = instance["restore_point"].map { ["backupRef": $0] }
            body[given: "users"] = .array((instance["users"]?.elements ?? []).map(databaseUser))
        }
        api.extra = changeDatabaseInstance
        let database: [Property] = [.string("name").required, .string("character_set"), .string("collate")]
        let user: [Property] = [
            .string("name").required, .string("password").required, .string("host").or("%"), .list("databases"),
        ]
        let network: [Property] = [
            .reference("network", .networks).required, .string("fixed_ip").sent(as: "ip_address"),
        ]
        let properties: [Property] = [
            .string("name").updatable, .string("flavor").naming(.flavors).sent(as: "flavorRef").required.updatable,
            .integer("size").within(1...16384).required.unsent.updatable,
            .string("datastore_type").chosen(at: "datastore", "type").unsent,
            .string("datastore_version").chosen(at: "datastore", "version").unsent,
            .list("databases", of: database).updatable, .list("users", of: user).secret.unsent.updatable,
            .list("networks", of: network).sent(as: "nics"), .string("availability_zone").chosen(),
            .string("restore_point").unsent, .string("replica_of"),
            .integer("replica_count").within(1...1).implying(1).unsent,
        ]
        return api.type("OS::Trove::Instance", "A database instance.", properties, attributes: "hostname href").with {
            $0.follows = ["OS::Neutron::Subnet", "OS::Neutron::RouterInterface"]
            $0.lastStep = LastStep(properties: ["databases", "users"], apply: dropContents)
            $0.choice = { instance, property in
                guard property == "availability_zone" else { return .none }
                let zones = try instance.session.zones()
                return zones.count == 1 ? .some(.string(zones[0])) : .none
            }
            $0.vet = { new, old, changed in
                guard changed.contains("size"), let size = new.integer("size"),
                    let present = try old?.view(DatabaseInstanceView.self)?.volume.size, size < present
                else { return }
                throw Fault.unsupported("Shrinking a database instance from \(present) to \(size) GiB")
            }
            $0.attribute = { instance, name, _ in
                switch name {
                case "hostname": .some(try instance.show()["ip"]?.elements.first ?? .null)
                case "href": .some(try instance.show()["links"]?.elements.first?["href"] ?? .null)
                default: .none
                }
            }
        }
    }()

    /// A template names a user's databases by strings.
    private static func databaseUser(_ user: JSONValue) -> JSONValue {
        user.with([JSONMember("databases", .array((user["databases"]?.elements ?? []).map { ["name": $0] }))])
    }

    /// Makes one of the changes that need further requests, and returns true when none is left.
    private static func changeDatabaseInstance(_ instance: Resource) throws -> Bool {
        if instance.isCreating {
            instance.changed = []
            for property in ["databases", "users"] {
                recordCreated((instance[property]?.elements ?? []).map(pathName), as: property, of: instance)
            }
        }
        guard let property = instance.changed.min() else { return true }
        let shown = try instance.existing(DatabaseInstanceView.self, in: .databaseInstances)
        var resize: ResizeDatabaseInstanceRequest?
        if property == "size", let size = instance.integer("size"), size != shown.volume.size {
            let present = shown.volume.size
            if size < present, try instance.context.isRollingBack() {
                instance.remark = "The instance keeps its size of \(present) GiB: it cannot shrink."
            } else {
                resize = ResizeDatabaseInstanceRequest { request in request.volume = .init { $0.size = size } }
            }
        } else if property == "flavor", let id = try instance.reference(property, in: .flavors),
            shown.flavor.id.text != id
        {
            resize = ResizeDatabaseInstanceRequest { $0.flavorRef = id }
        } else if property == "databases" || property == "users" {
            try changeContents(property, of: instance)
        }
        guard let resize else { return instance.changed.remove(property) != nil && instance.changed.isEmpty }
        let attempt: JSONValue = [.integer(instance.row.generation), resize.requestBody(in: .bare)]
        guard instance.data["requested"] != attempt else {
            throw Fault.conflict("The \(property) could not be changed: \(shown.fault?.message ?? "")")
        }
        try instance.session.send("POST", .databaseInstances, [instance.id, "action"], body: resize.requestBody())
        instance.data[given: "requested"] = attempt
        return false
    }

    /// How a database or a user is named in a path.
    private static func pathName(_ item: JSONValue) -> String {
        [item["name"]?.string, item["host"]?.string].compactMap { $0 }.joined(separator: "@")
    }

    /// An update or its rollback deletes only what the stack has created.
    private static func recordCreated(_ names: [String], as property: String, of instance: Resource) {
        instance.data[given: property] = JSONValue(strings: names)
    }

    /// Deletes the databases and users that the template no longer names.
    private static func dropContents(_ instance: Resource) throws -> Bool {
        for property in ["users", "databases"] {
            let wanted = (instance[property]?.elements ?? []).map(pathName)
            let created = instance.data.list(property)
            for name in created where !wanted.contains(name) {
                try instance.session.sendUnlessGone("DELETE", .databaseInstances, [instance.id, property, name])
            }
            recordCreated(created.filter(wanted.contains), as: property, of: instance)
        }
        return true
    }

    private static func changeContents(_ property: String, of instance: Resource) throws {
        let (session, path, wanted) = (instance.session, [instance.id, property], instance[property]?.elements ?? [])
        var created: [String] = instance.data[property]?.strings ?? []
        guard !wanted.isEmpty else { return }
        let present = try session.send("GET", .databaseInstances, path)[property]?.elements ?? []
        for item in wanted {
            let fields = property == "users" ? databaseUser(item) : item
            guard let old = present.first(where: { pathName($0) == pathName(item) }) else {
                try session.send("POST", .databaseInstances, path, body: JSONValue(pairs: [(property, [fields])]))
                created.append(pathName(item))
                recordCreated(created, as: property, of: instance)
                continue
            }
            guard property == "users" else { continue }
            let (grants, granted) = (path + [pathName(item), "databases"], fields["databases"]?.elements ?? [])
            try session.send("PUT", .databaseInstances, path, body: ["users": [fields]])
            if !granted.isEmpty {
                try session.send("PUT", .databaseInstances, grants, body: ["databases": .array(granted)])
            }
            for database in old["databases"]?.elements ?? [] where !granted.contains(database) {
                try session.sendUnlessGone("DELETE", .databaseInstances, grants + [pathName(database)])
            }
        }
    }
}
