import Addressing
import Cryptography
import Encoding
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// `POST /instances`. Jobs act as an administrator, so all that the request names is first looked up as the caller.
struct InstanceCreation {
    private struct Request: Decodable {
        struct Volume: Decodable {
            let size: Int
            let type: String?
        }
        struct RestorePoint: Decodable { let backupRef: String }
        enum Locality: String, Decodable {
            case affinity
            case antiAffinity = "anti-affinity"
        }

        let name: String
        let flavorRef, nics, databases, users: JSONValue?
        let volume: Volume?
        let datastore: DatastoreVersion.Choice?
        let restorePoint: RestorePoint?
        let access: AccessRequest?
        let locality: Locality?
        let configuration, availabilityZone, replicaOf: String?
        let replicaCount: Int?
    }

    private let context: Context
    private let call: Call
    private let cloud: Cloud
    private let request: Request

    init(_ context: Context, _ call: Call) throws {
        (self.context, self.call, cloud, request) = (
            context, call, try context.cloud(call), try call.decode("instance")
        )
    }

    func run() throws -> Reply {
        let count = try Validation.number(request.replicaCount ?? 1, "replica_count", in: 1...Limits.replicas)
        guard count == 1 || request.replicaOf != nil else { throw Fault.invalid("replica_count needs replica_of.") }
        let (primary, backup, version) = try context.read { rows in
            let (primary, backup) = try sources(in: rows)
            return (primary, backup, try self.version(inheriting: primary?.versionID ?? backup?.versionID, rows))
        }
        let contents = try contents(for: version.engine)
        let template = try plan(version, primary: primary, backup: backup)
        guard count == 1 || template.nic.ipAddress == nil else {
            throw Fault.invalid("Several replicas cannot share an address.")
        }
        var view = JSONValue.null
        try context.start(in: call.scope) { rows in
            let template = try admit(template, count: count, rows)
            return try (1...count).map { number -> any InstanceOperation in
                var instance = template
                (instance.id, instance.volumeID) = (context.world.newID(), context.world.newID())
                if count > 1 { instance.name = "\(String(template.name.unicodeScalars.prefix(250)))-\(number)" }
                let header = OperationHeader(for: instance, call.id, context.world)
                let sealed = try context.box.seal(contents.encoded, context: Array(header.id.utf8))
                try instance.insert(in: rows)
                try instance.begin(header, as: .build, at: context.now, in: rows)
                if number == 1 { view = try instance.view(of: version, call, rows) }
                return CreateInstance(
                    header: header, sealedContents: String(decoding: ByteText.base64(sealed), as: UTF8.self))
            }
        }
        return Reply(200, ["instance": view])
    }

    private func sources(in rows: SQLConnection) throws -> (Instance?, Backup?) {
        let primary = try request.replicaOf.map { try call.find(Instance.self, $0, in: rows) }
        let reference = request.restorePoint.map { String($0.backupRef.split(separator: "/").last ?? "") }
        let backup = try reference.map { try call.find(Backup.self, $0, in: rows) }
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
        return (primary, backup)
    }

    private func version(inheriting id: String?, _ rows: SQLConnection) throws -> DatastoreVersion {
        guard let id else { return try .chosen(request.datastore, in: rows) }
        let source = try DatastoreVersion.require(id, in: rows)
        var choice = request.datastore ?? DatastoreVersion.Choice()
        guard try choice.type.map({ try Datastore.named($0, in: rows)?.id == source.datastoreID }) ?? true else {
            throw Fault.invalid("The source of the data belongs to the datastore '\(source.datastoreName)'.")
        }
        guard choice.version != nil || choice.versionNumber != nil else { return source }
        choice.type = source.datastoreID
        let version = try DatastoreVersion.chosen(choice, in: rows)
        try version.engine.requireData(of: source.engine)
        return version
    }

    /// The first databases and users.
    private func contents(for engine: Engine) throws -> JSONValue {
        let (databases, users) = (try engine.databases(request.databases), try engine.users(request.users))
        guard request.replicaOf == nil || databases.isEmpty && users.isEmpty else {
            throw Fault.invalid("Cannot create a replica with users or databases.")
        }
        let granted = users.flatMap { $0.items("databases") }.map { $0.field("name") }
        let names = databases.map { $0.field("name") }
        if request.restorePoint == nil, let missing = granted.first(where: { !names.contains($0) }) {
            throw Fault.invalid("The database '\(missing)' of a user is not in the list of databases to create.")
        }
        return ["databases": .array(databases), "users": .array(users)]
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
        try Engine(of: image).requireData(of: version.engine)
        // A restore has the data and the passwords of its source, so it admits nobody whom that did not.
        let source = primary?.access ?? backup.map { $0.access ?? .closed }
        var instance = Instance(
            id: context.world.newID(), projectID: call.projectID, userID: call.userID,
            name: try Validation.name(request.name),
            versionID: version.id, imageID: image.id, flavor: flavor,
            size: try Validation.number(size, "volume size", in: (inherited ?? 1)...Limits.volumeSize),
            volumeType: request.volume?.type ?? primary?.volumeType, nic: try nic(beside: primary),
            access: Instance.Access(allowedCIDRs: source?.allowedCIDRs ?? []), volumeID: context.world.newID(),
            createdAt: context.now)
        instance.access = try request.access?.applied(to: instance.access) ?? instance.access
        if instance.access.isPublic { _ = try own.externalNetwork(behind: instance.nic.networkID) }
        (instance.zone, instance.replicaOf, instance.backupID) = (request.availabilityZone, primary?.id, backup?.id)
        instance.locality = primary?.locality ?? request.locality?.rawValue
        instance.serverGroup = primary?.serverGroup ?? request.locality.map { _ in context.world.newID() }
        return instance
    }

    private func nic(beside primary: Instance?) throws -> Instance.NIC {
        struct Fields: Decodable { let networkID, subnetID, ipAddress: String? }
        let (networks, nics) = (try cloud.networks, try Validation.list(request.nics, "nics"))
        guard nics.count <= 1 else { throw Fault.invalid("nics", "An instance has one network.") }
        let olderNames = ["net-id": "network_id", "v4-fixed-ip": "ip_address"]
        let members = nics.first?.members?.map { JSONMember(olderNames[$0.name] ?? $0.name, $0.value) }
        let fields: Fields = try Validation.decode(members.map { JSONValue.object($0) } ?? nics.first ?? [:], "nics")
        let subnet = try fields.subnetID.flatMap { try networks.find(SubnetView.self, $0) }
        let id = try fields.networkID ?? subnet?.networkID ?? primary?.nic.networkID ?? onlyNetwork()
        guard let network = try networks.find(NetworkView.self, id) else {
            throw Fault.invalid("Network \(id.prefix(100)) cannot be found.")
        }
        guard fields.subnetID == nil || subnet?.networkID == network.id else {
            throw Fault.invalid("The subnet cannot be found on network \(id).")
        }
        let isOwner = call.isAdmin || network.projectID == call.projectID
        guard isOwner || network.shared && fields.ipAddress == nil else {
            throw Fault(403, "Another project's network must be shared, and only its owner chooses addresses.")
        }
        let subnets = try networks.list(SubnetView.self, [("network_id", id)])
        let ranges = subnets.filter { fields.subnetID ?? $0.id == $0.id }.compactMap { IPPrefix($0.cidr) }
        guard !ranges.isEmpty else { throw Fault.invalid("Network \(id) has no subnet.") }
        if let text = fields.ipAddress, !ranges.contains(where: { IPAddress(text).map($0.contains) ?? false }) {
            throw Fault.invalid("\(text.prefix(100)) is not an address of the network.")
        }
        return Instance.NIC(networkID: network.id, subnetID: fields.subnetID, ipAddress: fields.ipAddress)
    }

    private func onlyNetwork() throws -> String {
        let own = try cloud.networks.list(
            NetworkView.self, [("project_id", call.projectID), ("router:external", "false")])
        let usable = own.isEmpty ? try cloud.networks.list(NetworkView.self, [("shared", "true")]) : own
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
            guard try primary.replicas(in: rows).count + count <= Limits.replicas else {
                throw Fault.invalid("An instance has at most \(Limits.replicas) replicas.")
            }
            guard instance.size >= primary.size else { throw primary.notReady }
        }
        instance.configurationID =
            try request.configuration.map { try ConfigurationGroup.usable($0, by: planned, rows) }
            ?? primary?.configurationID
        let failed = try Instance.count(
            where: "project_id = ? AND launched_at IS NULL AND task IS NULL", [.text(call.projectID)], in: rows)
        guard failed < Limits.failedInstances else { throw Fault(413, "Delete the project's failed instances first.") }
        let amounts = ["instances": count, "volumes": count * instance.size, "ram": count * instance.flavor.ram]
        try Usage.require(amounts, in: call.projectID, rows)
        return instance
    }
}
