import Addressing
import JSON
import PlatformKit
import SQL

/// Lists, shows, changes and deletes instances.
struct InstanceHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (index, show) = (Rule.reader("instance:index"), Rule.reader("instance:show"))
        return [
            Route("GET", "/instances", index) { try list($0, of: $0.projectID) },
            Route("GET", "/instances/detail", index) { try list($0, of: $0.projectID) },
            Route("GET", "/mgmt/instances", .admin("instance:index:all_projects")) { call in
                guard !call.isWanted("deleted") else { throw Fault.invalid("Deleted instances are not kept.") }
                return try list(call, of: call.query("project_id"))
            },
            Route("POST", "/instances", .member("instance:create")) { try InstanceCreation(context, $0).run() },
            Route("GET", "/instances/{id}", show, self.show),
            Route("GET", "/mgmt/instances/{id}", .admin("instance:show:all_projects"), self.show),
            Route("PUT", "/instances/{id}", .member("instance:update"), update),
            Route("PATCH", "/instances/{id}", .member("instance:edit"), update),
            Route("DELETE", "/instances/{id}", .member("instance:delete"), delete),
            Route("GET", "/instances/{id}/configuration", show) { call in
                try context.read { rows in
                    let instance = try call.find(Instance.self, in: rows)
                    var settings: JSONValue = ["port": try instance.version(in: rows).engine.port.stored]
                    settings += try instance.settings(in: rows)
                    return Reply(200, ["instance": ["configuration": settings]])
                }
            },
        ]
    }

    private func list(_ call: Call, of project: String?) throws -> Reply {
        try context.read { rows in
            var versions: [String: DatastoreVersion] = [:]
            return try call.page("instances", where: Page.Filter("project_id", is: project), in: rows) {
                (instance: Instance) in
                let version = try versions[instance.versionID] ?? instance.version(in: rows)
                versions[version.id] = version
                return try instance.view(of: version, call, rows)
            }
        }
    }

    private func show(_ call: Call) throws -> Reply {
        let (instance, view) = try context.read { rows in
            let instance = try call.find(Instance.self, in: rows)
            return (instance, try instance.view(of: instance.version(in: rows), call, rows))
        }
        Monitor(context: context).refresh(instance)
        return Reply(200, ["instance": view])
    }

    private func update(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name, configuration, replicaOf, slaveOf, datastoreVersion: String?
            let access: AccessRequest?
        }
        let (request, given): (Request, JSONValue) = (try call.decode("instance"), try call.object("instance"))
        let name = try request.name.map { try Validation.name($0) }
        let detaches = given.has("replica_of") || given.has("slave_of")
        // As in Trove, an empty object detaches the configuration group.
        let configures = given.has("configuration") || given == [:]
        let changes = [detaches, configures, request.access != nil, request.datastoreVersion != nil]
        guard changes.count(where: { $0 }) == 1 || name != nil && !changes.contains(true) else {
            throw Fault.invalid(
                "Change the name, one of configuration, access, replica_of and datastore_version, or both.")
        }
        let instance = try context.read { try call.find(Instance.self, in: $0) }
        if detaches {
            guard (request.replicaOf ?? request.slaveOf ?? "").isEmpty else {
                throw Fault.invalid("replica_of", "An existing instance cannot become a replica.")
            }
            try InstanceActions(context: context).detach(call)
        } else if let access = request.access {
            try context.waitingForGuest(call) { try change(access, of: instance, call) }
        } else if let version = request.datastoreVersion {
            try InstanceActions(context: context).upgrade(instance, to: version, call)
        } else if configures {
            try ConfigurationHandlers(context: context).attach(request.configuration ?? "", call)
        }
        if let name { try Fence(context).update(instance.id) { $0.name = name } }
        return .accepted
    }

    private func change(_ request: AccessRequest, of known: Instance, _ call: Call) throws {
        if request.isPublic == true {
            _ = try context.cloud(for: known.projectID, call.id).externalNetwork(behind: known.nic.networkID)
        }
        let header = OperationHeader(for: known, call.id, context.world)
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            try instance.requireIdle()
            let operation = ChangeAccess(header: header, previousAccess: instance.access)
            instance.access = try request.applied(to: instance.access)
            try instance.begin(header, as: .update, at: context.now, in: rows)
            return [operation]
        }
        // No status shows this operation, so clients expect it to be done. A slow one goes on in the background.
        var instance: Instance?
        _ = try context.world.block(on: .operation, upTo: .seconds(20)) {
            instance = try context.read { try Instance.find(known.id, in: $0) }
            return instance?.jobID != header.id
        }
        if let problem = instance?.fault { throw Fault.conflict(problem) }
    }

    private func delete(_ call: Call) throws -> Reply {
        var cancelled: String?
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            guard instance.task != .delete else { return [] }
            guard instance.task != .promote, instance.task != .eject else { throw instance.notReady }
            guard try instance.replicas(in: rows).isEmpty else {
                throw Fault(403, "Instance \(instance.id) has replicas. Detach or delete them first.")
            }
            let header = OperationHeader(for: instance, call.id, context.world)
            let operation = DeleteInstance(header: header, predecessor: instance.jobID)
            cancelled = instance.jobID
            try instance.begin(header, as: .delete, at: context.now, in: rows)
            return [operation]
        }
        if let cancelled { context.operations.wake(cancelled) }
        return .accepted
    }
}

/// The `access` of a request. What it leaves out stays as it is.
struct AccessRequest: Decodable {
    let isPublic: Bool?
    let allowedCIDRs: JSONValue?

    func applied(to access: Instance.Access) throws -> Instance.Access {
        let ranges = try Validation.list(allowedCIDRs ?? access.allowedCIDRs, "allowed_cidrs").map { item in
            let text = item.string ?? ""
            guard let range = IPPrefix(text) ?? IPAddress(text).map({ IPPrefix($0, length: $0.bitCount) }) else {
                throw Fault.invalid("allowed_cidrs", "\(item.text.prefix(100)) is not an address range.")
            }
            return range
        }
        return Instance.Access(
            isPublic: isPublic ?? access.isPublic,
            allowedCIDRs: JSONValue(strings: Set(ranges).sorted().map(\.description)))
    }
}

extension Instance {
    func view(of version: DatastoreVersion, _ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        func reference(_ id: String, in collection: String = "instances") -> JSONValue {
            ["id": id.stored, "links": call.links(collection, id)]
        }
        var volume: JSONValue = ["size": size.stored]
        if let used = health.usedBytes { volume += ["used": JSONValue(gibibytesIn: used)] }
        var view = reference(id)
        view += ["name": name.stored, "status": status.stored, "operating_status": operatingStatus.stored]
        view += ["flavor": reference(flavor.id, in: "flavors"), "datastore": version.reference, "volume": volume]
        view += ["access": access.stored, "locality": locality.stored, "tenant_id": projectID.stored]
        view += ["created": Time.view(createdAt), "updated": Time.view(updatedAt), "port": version.engine.port.stored]
        if health.reportedAt > 0 { view += ["service_status_updated": Time.view(health.reportedAt)] }
        var listed = addresses.strings.map { address -> JSONValue in
            ["address": address.stored, "type": "private", "network": nic.networkID.stored]
        }
        if let publicAddress { listed.append(["address": publicAddress.stored, "type": "public"]) }
        if !listed.isEmpty {
            view += ["addresses": .array(listed), "ip": JSONValue(strings: listed.map { $0.field("address") })]
        }
        if let replicaOf { view += ["replica_of": reference(replicaOf), "replicating": health.isConnected.stored] }
        let replicas = try replicas(in: rows)
        if !replicas.isEmpty { view += ["replicas": .array(replicas.map { reference($0.id) })] }
        if let id = configurationID {
            var group = reference(id, in: "configurations")
            group += ["name": try ConfigurationGroup.require(id, in: rows).name.stored]
            view += ["configuration": group]
        }
        let current = isServing ? health.message ?? settingsRefusal : nil
        if let message = current ?? fault {
            let time = Time.view(current == nil ? faultAt : probedAt)
            view += ["fault": ["message": message.stored, "created": time, "details": .null]]
        }
        if call.isAdmin, !hasFailed { view += ["server_id": serverID.stored, "volume_id": volumeID.stored] }
        return view.withoutNulls
    }
}
