import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// `POST /instances`. Jobs act as an administrator, so all that the request names is first looked up as the caller.
struct InstanceCreation {
    let context: Context
    let call: Call
    let cloud: Cloud
    let request: CreateDatabaseInstanceRequest

    func run() throws -> DatabaseInstanceView {
        let count = request.replicaCount
        let (primary, backup, version) = try context.read { rows in
            let (primary, backup, _) = try sources(in: rows)
            return (primary, backup, try self.version(inheriting: primary?.versionID ?? backup?.versionID, rows))
        }
        let contents = try contents(for: version.engine)
        let template = try plan(version, primary: primary, backup: backup)
        guard count == 1 || template.nic.ipAddress == nil else {
            throw Fault.invalid("Several replicas cannot share an address.")
        }
        var view = DatabaseInstanceView()
        try context.start(in: call.scope) { rows in
            let (_, backup, point) = try sources(in: rows)
            var template = try admit(template, count: count, rows)
            template.backupID = backup?.id
            let former = try template.reclaim(backup?.access?.address, in: rows)
            return try (1...count).map { number -> any InstanceOperation in
                var instance = template
                instance.id = DatabaseInstanceID(context.world.newID())
                instance.volumeID = VolumeID(context.world.newID())
                if count > 1 { instance.name = "\(String(template.name.unicodeScalars.prefix(250)))-\(number)" }
                let header = OperationHeader(for: instance, call.id, context.world)
                try instance.insert(in: rows)
                try instance.begin(header, as: .build, at: context.now, in: rows)
                if number == 1 { view = try instance.view(of: version, call, rows) }
                var operation = try CreateInstance(header: header, contents: contents, context)
                operation.former = former
                operation.point = point
                return operation
            }
        }
        return view
    }

    private func sources(in rows: SQLConnection) throws -> (Instance?, Backup?, RecoveryPoint?) {
        let primary = try request.replicaOf.map { try call.find(Instance.self, $0, in: rows) }
        let reference = request.restorePoint?.backupRef.map { DatabaseBackupID(idOrURL: $0) }
        let chosen = try request.restorePoint?.time.map { time in
            let source = try call.find(Instance.self, request.restorePoint?.instance, in: rows)
            return try RecoveryPoint.choose(time, of: source, at: context.now, in: rows)
        }
        var backup = try chosen?.backup ?? reference.map { try call.find(Backup.self, $0, in: rows) }
        // The ranges may have been narrowed, and the volume enlarged, since the base.
        if let source = try chosen.map({ try Instance.require($0.backup.instanceID, in: rows) }) {
            backup?.access = source.origin(context.world)
            backup?.volumeSize = source.size
        }
        if let primary {
            try primary.version(in: rows).engine.require(.replication, for: "create_replica")
            guard backup == nil, request.locality == nil, primary.projectID == call.projectID else {
                throw Fault.invalid("A replica has the project, the data and the locality of its primary.")
            }
            guard primary.replicaOf == nil else { throw Fault(403, "Cannot create a replica of a replica.") }
            guard primary.isServing, primary.health.state == .healthy, !primary.needsRole else {
                throw primary.notReady
            }
        }
        if let backup, backup.status != .completed {
            throw Fault.conflict("Unable to create instance because backup \(backup.id) is not completed.")
        }
        return (primary, backup, chosen?.point)
    }

    private func version(inheriting id: DatastoreVersionID?, _ rows: SQLConnection) throws -> DatastoreVersion {
        guard let id else { return try .chosen(request.datastore, in: rows) }
        let source = try DatastoreVersion.require(id, in: rows)
        var choice = request.datastore ?? DatastoreChoice()
        guard try choice.type.map({ try Datastore.named($0, in: rows)?.id == source.datastoreID }) ?? true else {
            throw Fault.invalid("The source of the data belongs to the datastore '\(source.datastoreName)'.")
        }
        guard choice.version != nil || choice.versionNumber != nil else { return source }
        choice.type = source.datastoreID.text
        let version = try DatastoreVersion.chosen(choice, in: rows)
        try version.engine.requireData(of: source.engine)
        return version
    }

    /// The first databases and users.
    private func contents(for engine: Engine) throws -> CreateInstance.Contents {
        let databases = try engine.databases(request.databases)
        let users = try engine.users(request.users)
        guard request.replicaOf == nil || databases.isEmpty && users.isEmpty else {
            throw Fault.invalid("Cannot create a replica with users or databases.")
        }
        let granted = users.flatMap(\.databases).map(\.name)
        let names = databases.map(\.name)
        if request.restorePoint == nil, let missing = granted.first(where: { !names.contains($0) }) {
            throw Fault.invalid("The database '\(missing)' of a user is not in the list of databases to create.")
        }
        return CreateInstance.Contents(databases: databases, users: users)
    }

    private func plan(_ version: DatastoreVersion, primary: Instance?, backup: Backup?) throws -> Instance {
        guard let flavor = try request.flavorRef.map({ try Flavor($0, for: version.engine, cloud) }) ?? primary?.flavor
        else { throw Fault.invalid("instance", "'flavorRef' is a required property.") }
        let inherited = primary?.size ?? backup?.volumeSize
        guard let size = request.volume?.size ?? inherited else {
            throw Fault.invalid("Volume 'size' was not specified.")
        }
        if let type = request.volume?.type, try !cloud.volumes.hasType(type) {
            throw Fault.invalid("Volume type \(type.prefix(255)) cannot be found.")
        }
        if let zone = request.availabilityZone {
            guard try cloud.compute.zones().contains(where: { $0.zoneName == zone }) else {
                throw Fault.invalid("Availability zone \(zone.prefix(255)) cannot be found.")
            }
        }
        let own = context.cloud(for: call.projectID, call.id)
        let image = try DatastoreVersion.image(version.imageID, tags: version.imageTags, own)
        let engine = try Engine(of: image)
        try engine.requireData(of: version.engine)
        try primary?.requireCapabilities(of: engine)
        if request.restorePoint?.time != nil { try engine.require(.archive, for: "restore") }
        // A restore has the data and the passwords of its source, so it admits nobody whom that did not.
        let ranges =
            primary?.access.allowedCIDRs ?? backup.map { $0.access?.allowedCIDRs ?? DatabaseAccess.closed.allowedCIDRs }
        try FieldOption.range((inherited ?? 1)...DatabaseLimits.volumeSize).check(
            size, named: "volume size", in: .trove)
        var instance = Instance(
            id: DatabaseInstanceID(context.world.newID()), projectID: call.projectID, userID: call.userID,
            name: request.name, versionID: version.id, imageID: image.id, flavor: flavor, size: size,
            volumeType: request.volume?.type ?? primary?.volumeType, nic: try nic(beside: primary, after: backup),
            access: DatabaseAccess { $0.allowedCIDRs = ranges ?? [] },
            volumeID: VolumeID(context.world.newID()), createdAt: context.now)
        if let access = request.access { try instance.access.apply(access) }
        if instance.access.isPublic { _ = try own.externalNetwork(behind: instance.nic.networkID) }
        instance.zone = request.availabilityZone
        instance.replicaOf = primary?.id
        instance.adopt(engine, context.world)
        instance.nic.extras?.archiveDays = primary?.nic.extras?.archiveDays
        // An endpoint has an IPv4 address.
        if primary == nil, instance.has(.endpoint), instance.nic.ipAddress?.contains(":") != true {
            instance.endpoint = Endpoint(id: context.world.newID())
        }
        instance.locality = primary?.locality ?? request.locality
        instance.serverGroup = primary?.serverGroup ?? request.locality.map { _ in context.world.newID() }
        return instance
    }

    private func nic(beside primary: Instance?, after backup: Backup?) throws -> Instance.NIC {
        // An administrator who restores for another project can choose only what its members can.
        let isForOther = cloud.caller.project?.id != call.projectID
        let acting = isForOther ? cloud.asMember(of: call.projectID) : cloud
        let (caller, networks) = (acting.caller, try acting.networks)
        let fields = request.nics.first ?? CreateDatabaseInstanceRequest.NIC()
        let subnet = try fields.subnetID.flatMap { try networks.find(SubnetView.self, $0) }
        let former = try (backup?.access?.address?.networkID).flatMap { try networks.find(NetworkView.self, $0) }
        let named = fields.networkID ?? subnet?.networkID ?? primary?.nic.networkID ?? former?.id
        let id = try named ?? onlyNetwork(in: networks)
        guard let network = try networks.find(NetworkView.self, id) else {
            let place = isForOther ? " in the project that owns the backup" : ""
            throw Fault.invalid("Network \(id.text.prefix(100)) cannot be found\(place).")
        }
        guard fields.subnetID == nil || subnet?.networkID == network.id else {
            throw Fault.invalid("The subnet cannot be found on network \(id).")
        }
        let isOwner = caller.isAdmin || network.projectID == call.projectID
        guard isOwner || network.shared && fields.ipAddress == nil else {
            throw Fault(403, "Another project's network must be shared, and only its owner chooses addresses.")
        }
        let subnets = try networks.list(SubnetView.self) { $0.networkID = id }
        let ranges = subnets.filter { fields.subnetID ?? $0.id == $0.id }.map(\.cidr)
        guard !ranges.isEmpty else { throw Fault.invalid("Network \(id) has no subnet.") }
        if let text = fields.ipAddress, !ranges.contains(where: { IPAddress(text).map($0.contains) ?? false }) {
            throw Fault.invalid("\(text.prefix(100)) is not an address of the network.")
        }
        return Instance.NIC(networkID: network.id, subnetID: fields.subnetID, ipAddress: fields.ipAddress)
    }

    private func onlyNetwork(in networks: NetworkClient) throws -> NetworkID {
        let own = try networks.list(NetworkView.self) {
            $0.projectID = call.projectID
            $0.isExternal = false
        }
        let usable = own.isEmpty ? try networks.list(NetworkView.self) { $0.shared = true } : own
        guard usable.count == 1 else {
            throw Fault.invalid("Name a network in nics: the project has \(usable.isEmpty ? "none" : "several").")
        }
        return usable[0].id
    }

    /// The checks that need the transaction in which the instances are recorded.
    private func admit(_ planned: Instance, count: Int, _ rows: SQLConnection) throws -> Instance {
        var instance = planned
        let primary = try sources(in: rows).0
        if let primary {
            guard try primary.replicas(in: rows).count + count <= DatabaseLimits.replicas else {
                throw Fault.invalid("An instance has at most \(DatabaseLimits.replicas) replicas.")
            }
            guard instance.size >= primary.size else { throw primary.notReady }
        }
        instance.configurationID =
            try request.configuration.map { try ConfigurationGroup.usable($0, by: planned, rows) }
            ?? primary?.configurationID
        let failed = try Instance.count(
            where: "project_id = ? AND launched_at IS NULL AND task IS NULL", [.text(call.projectID)], in: rows)
        guard failed < DatabaseLimits.failedInstances else {
            throw Fault(413, "Delete the project's failed instances first.")
        }
        let amounts = ["instances": count, "volumes": count * instance.size, "ram": count * instance.flavor.ram]
        try Usage.require(amounts, in: call.projectID, rows)
        return instance
    }
}
