import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Takes an instance back to an earlier state, or out of the trash.
struct RestoreHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [Route(.post, "/trash/{id}/restore", Rule.member("instance:create").throughService, 202, run: restoreFromTrash)]
    }

    /// The action `restore`.
    func restoreInPlace(_ call: Call, _ request: RestoreDatabaseInstanceRequest) throws -> NoContent {
        guard context.world.isUpgradeFinished() else {
            throw Fault.conflict("A restore in place waits for `ringfort upgrade finish`. Restore to a new instance.")
        }
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            try instance.requireIdle()
            guard try instance.replicaSet(in: rows).count == 1 else {
                throw Fault.conflict(
                    "Instance \(instance.id) is or has a replica. Detach them, or restore to a new instance.")
            }
            let chosen = try request.time.map { try RecoveryPoint.choose($0, of: instance, at: context.now, in: rows) }
            if chosen != nil, !instance.has(.archive) {
                throw Fault.invalid("The instance's image cannot replay a log.")
            }
            let backup = try chosen?.backup ?? call.find(Backup.self, request.backup, in: rows)
            // Another instance's data may be meant for fewer clients.
            guard backup.instanceID == instance.id, backup.status == .completed, let copy = backup.volumeBackupID else {
                throw Fault.invalid("The backup must be a completed backup of the same instance.")
            }
            let header = OperationHeader(for: instance, call.id, context.world)
            instance.backupID = backup.id
            instance.isCancelled = false
            try instance.begin(header, as: .restore, at: context.now, in: rows)
            return [
                RestoreInstance(
                    header: header, userID: call.userID, oldVolumeID: instance.volumeID,
                    newVolumeID: VolumeID(context.world.newID()), copyID: copy, point: chosen?.point)
            ]
        }
        return .done
    }

    private func restoreFromTrash(_ call: Call, _ request: TrashRestoreRequest) throws -> TrashRestoreView {
        let item = try context.cloud(for: call.projectID, call.id).volumes.trashItem(TrashItemID(call["id"]))
        guard item.kind == .database, call.isAdmin || item.projectID == call.projectID else {
            throw Fault.notFound("Item", item.id)
        }
        let cloud = context.cloud(for: item.projectID, call.id)
        let volumes = try cloud.volumes.checkRestore(of: item.id)
        let deleted = try item.details.read(as: Instance.self)
        var notes: [String] = []
        let datastore = try item.details["datastore"]?.read(as: DatastoreChoice.self)
        let version = try context.read { try self.version(of: deleted, datastore, in: $0) }
        var instance = try revive(deleted, of: version, call, notes: &notes)
        instance.name = try FieldOption.troveName.check(request.name ?? deleted.name, named: "name", in: .trove)
        try context.start(in: item.projectID) { rows in
            if let present = try Instance.find(instance.id, in: rows) {
                guard present.hasFailed else {
                    throw Fault.conflict("Instance \(present.id) is still being deleted, or is being restored.")
                }
                try present.delete(in: rows)
            }
            try Usage.require(
                ["instances": 1, "volumes": instance.size, "ram": instance.flavor.ram], in: item.projectID, rows)
            if let group = deleted.configurationID {
                instance.configurationID = try ConfigurationGroup.find(group, in: rows)?.id
                if instance.configurationID == nil {
                    notes.append("Its configuration group \(group) has been deleted.")
                }
            }
            let header = OperationHeader(for: instance, call.id, context.world)
            var operation = try CreateInstance(header: header, contents: CreateInstance.Contents(), context)
            if instance.nic.networkID == deleted.nic.networkID {
                operation.former = try instance.reclaim(deleted.formerAddress, in: rows) ?? deleted.formerAddress
            }
            operation.trash = CreateInstance.TrashSource(itemID: item.id, volumes: volumes)
            try instance.insert(in: rows)
            try instance.begin(header, as: .build, at: context.now, in: rows)
            return [operation]
        }
        return TrashRestoreView(kind: .database, resourceID: instance.id.text, name: instance.name, notes: notes)
    }

    /// A new row for a deleted instance. It gets the volume's id only when that has left the trash.
    private func revive(_ old: Instance, of version: DatastoreVersion, _ call: Call, notes: inout [String]) throws
        -> Instance
    {
        let cloud = context.cloud(for: old.projectID, call.id)
        let image = try DatastoreVersion.image(version.imageID, tags: version.imageTags, cloud)
        let engine = try Engine(of: image)
        try engine.requireData(of: version.engine)
        // It gets nothing that the project may no longer use.
        let member = try context.cloud(call).asMember(of: old.projectID)
        var instance = Instance(
            id: old.id, projectID: old.projectID, userID: old.userID, name: old.name, versionID: version.id,
            imageID: image.id, flavor: try flavor(like: old.flavor, for: engine, member), size: old.size,
            volumeType: old.volumeType, nic: try nic(of: old, member), access: old.access,
            volumeID: VolumeID(context.world.newID()), createdAt: old.createdAt)
        if instance.flavor.id != old.flavor.id {
            notes.append("Its flavor \(old.flavor.name) is not available, so it has \(instance.flavor.name).")
        }
        instance.zone = old.zone
        instance.locality = old.locality
        instance.serverGroup = old.serverGroup
        instance.nic.extras = old.nic.extras
        instance.endpoint = nil
        instance.adopt(engine, context.world)
        if instance.has(.endpoint) { instance.endpoint = Endpoint(id: context.world.newID()) }
        guard instance.nic.networkID == old.nic.networkID else {
            instance.access = .closed
            notes.append(
                "Its network \(old.nic.networkID) is not available, so it is on \(instance.nic.networkID). "
                    + "It admits no client until you set its allowed ranges.")
            return instance
        }
        if old.access.isPublic, try ignoring(400, body: { try cloud.externalNetwork(behind: old.nic.networkID) }) == nil
        {
            instance.access.isPublic = false
            notes.append("It has no public address, because its network has no router to an external one.")
        }
        let former = old.formerAddress
        let ports = try cloud.networks.list(PortView.self) { $0.networkID = old.nic.networkID }
        if let address = former.address, ports.contains(where: { $0.addresses.contains(address) }) {
            notes.append("Its address \(address) is in use, so it gets another.")
        }
        if instance.access.isPublic, let text = former.publicAddress {
            let holders = try cloud.networks.list(FloatingIPView.self) { $0.address = try .init(requested: text) }
            if !holders.isEmpty { notes.append("Its public address \(text) is in use, so it gets another.") }
        }
        return instance
    }

    /// The item's version, or else one of the same datastore that reads the same data.
    private func version(of old: Instance, _ datastore: DatastoreChoice?, in rows: SQLConnection) throws
        -> DatastoreVersion
    {
        if let version = try DatastoreVersion.find(old.versionID, in: rows) { return version }
        let versions = try (datastore?.type).flatMap { try Datastore.named($0, in: rows) }?.versions(in: rows) ?? []
        guard let version = versions.first(where: { $0.engine.version == datastore?.version }) else {
            let name = [datastore?.type, datastore?.version].compactMap { $0 }.joined(separator: " ")
            throw Fault.conflict("The datastore version has been deleted. Register an image of \(name) again.")
        }
        return version
    }

    /// The same flavor, or else the smallest with as much memory, or else the largest.
    private func flavor(like old: Flavor, for engine: Engine, _ member: Cloud) throws -> Flavor {
        if let same = try ignoring(400, body: { try Flavor(old.id.text, for: engine, member) }) { return same }
        let all = try member.compute.flavors().filter { $0.ram >= engine.minRAM }.sorted { $0.ram < $1.ram }
        guard let other = all.first(where: { $0.ram >= old.ram }) ?? all.last else {
            throw Fault.conflict("The project has no flavor with at least \(engine.minRAM) MiB of memory.")
        }
        return try Flavor(other.id.text, for: engine, member)
    }

    /// The same network while the project owns it or it is shared with it, or else one of its own.
    private func nic(of old: Instance, _ member: Cloud) throws -> Instance.NIC {
        func subnets(of network: NetworkView) throws -> [SubnetID] {
            try member.networks.list(SubnetView.self) { $0.networkID = network.id }.map(\.id)
        }
        if let same = try member.networks.find(NetworkView.self, old.nic.networkID),
            same.projectID == old.projectID || same.shared, case let ids = try subnets(of: same), !ids.isEmpty
        {
            return Instance.NIC(networkID: same.id, subnetID: ids.first { $0 == old.nic.subnetID })
        }
        let own = try member.networks.list(NetworkView.self) {
            $0.projectID = old.projectID
            $0.isExternal = false
        }
        guard let other = try own.first(where: { try !subnets(of: $0).isEmpty }) else {
            throw Fault.conflict(
                "The instance's network is not available. Create a network with a subnet, and try again.")
        }
        return Instance.NIC(networkID: other.id)
    }
}
