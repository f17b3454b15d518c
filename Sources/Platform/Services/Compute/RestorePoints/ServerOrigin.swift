import PlatformKit
import SQL
import ServiceAPI

/// A snapshot, a backup or an item of the trash as the source of a server, which may be in another cloud than the old one.
///
/// If the old server is gone and the project is the same, the new one is the same machine: it has the old one's id and
/// ports. Otherwise it is a copy. See Documentation/decisions/0127-a-restore-gives-back-the-same-machine.md.
struct ServerOrigin {
    /// What all sources have.
    struct Source {
        /// As in "a server from a backup".
        let kind: String
        let serverID: ServerID
        let serverName, projectID: String
        let past: ServerDescription
    }

    /// The disks that a source gives the server.
    struct Disks {
        var all: [ServerDisk] = []
        var survivors: [ServerRestoreView.Volume] = []
        var notes: [String] = []
        var fromTrash: ServerRestoration.TrashedDisks?
    }

    /// For how long a restore waits for the deletion of the old server to end.
    private static let deletionTimeout = Duration.seconds(20)

    private let source: Source
    private let body: RestoreServerBody
    private let context: Context
    private let call: Call
    private let disks: Disks
    private let network: RestoredNetwork
    /// `nil` for a copy, and where neither the description nor the old server's row has it.
    private let identity: ServerDescription.Identity?
    private let isSameMachine: Bool
    private var past: ServerDescription { source.past }

    /// - Parameters:
    ///   - call: acts in the new server's project.
    ///   - disks: gets the old server, if that still exists.
    init(
        _ source: Source, _ body: RestoreServerBody, _ context: Context, _ call: Call,
        disks: (_ original: Server?) throws -> Disks
    ) throws {
        self.source = source
        self.body = body
        self.context = context
        self.call = call
        let old = try Self.settledRow(of: source.serverID, context)
        let original = old?.holdsItsID == true ? old : nil
        let isOwner = try (old?.projectID ?? source.projectID) == call.projectID
        if let original, isOwner, original.launchedAt == nil, original.lastJobID == nil {
            throw Fault.conflict("An earlier restore has failed, and left instance \(original.id). Delete it first.")
        }
        // A node of release 1.0 could not resume the operation, because it would not restore the ports.
        let isSameMachine = isOwner && original == nil && context.world.isUpgradeFinished()
        self.isSameMachine = isSameMachine
        // The row of a deleted server is not kept forever.
        let networks = context.networks(call.id)
        let isSameCloud =
            try old != nil || source.past.networks.contains { try networks.find(NetworkView.self, $0) != nil }
        identity = isSameMachine ? source.past.identity ?? old.map(ServerDescription.Identity.init) : nil
        userID = (isSameCloud ? identity?.userID : nil) ?? call.userID
        network = RestoredNetwork(
            source: source, context: context, call: call, isHome: isSameCloud && isOwner, isSameMachine: isSameMachine)
        self.disks = try disks(original)
    }

    /// Whose quota the server counts against.
    let userID: String
    /// The id that the server keeps.
    var serverID: ServerID? { isSameMachine ? source.serverID : nil }
    /// A server from the trash has its sizes, whatever has become of the flavor.
    var keptFlavor: Flavor? { past.trashed?.flavor }

    /// A server that is being deleted is about to free its id and addresses.
    private static func settledRow(of id: ServerID, _ context: Context) throws -> Server? {
        var row: Server?
        func isSettled() throws -> Bool {
            row = try context.read { try Server.find(id, in: $0) }
            return row?.taskState != .deleting
        }
        guard try isSettled() || context.world.block(on: .operation, upTo: deletionTimeout, until: isSettled) else {
            throw Fault.conflict("Instance \(id) is still being deleted. Try again later.").with(ServerFault.busy)
        }
        return row
    }

    /// The request is that of `POST /servers` without disks. What it leaves out is as the old server had it.
    func creation() throws -> ServerCreation {
        let given = body.server
        let refused = [
            ("imageRef", given.$imageRef.isGiven), ("block_device_mapping", given.$blockDeviceMapping.isGiven),
            ("block_device_mapping_v2", given.$blockDeviceMappingV2.isGiven), ("min_count", given.$minCount.isGiven),
            ("max_count", given.$maxCount.isGiven), ("firmware", given.hardware?.firmware != nil),
            ("disk_bus", given.hardware?.diskBus != nil), ("root_disk_size", given.hardware?.rootDiskSize != nil),
        ]
        for (name, isGiven) in refused where isGiven {
            throw Fault.invalid(name, "It cannot be given for a server from a \(source.kind).")
        }
        // An imported backup can say anything, so its values have the request's limits too.
        var full = body
        if !given.$name.isGiven {
            full.server.name = try FieldOption.printableName.check(source.serverName, named: "name")
        }
        if !given.guest.$metadata.isGiven {
            full.server.guest.metadata = try FieldOption.serverMetadata.check(past.metadata, named: "metadata")
        }
        if !given.$configDrive.isGiven { full.server.configDrive = past.hasConfigDrive }
        if !given.$flavorRef.isGiven { full.server.flavorRef = try (keptFlavor ?? flavor()).id.text }
        if !given.$networks.isGiven {
            full.server.networks = try FieldOption.maxCount(ServerLimits.maxInterfaces).check(
                network.choice(), named: "networks")
        }
        return ServerCreation(context: context, call: call, body: full.completed, origin: self)
    }

    /// Gives the server its image, disks and settings.
    func apply(to server: inout Server) throws {
        let given = body.server
        server.imageID = past.imageID
        server.image = try DiskPlan(context: context, call: call).bootImage(past.image.properties, server.flavor)
        // Without its TPM, a guest cannot unlock its disks.
        for name in ["tpm_version", "tpm_model"] where server.flavor.specs["hw:\(name)"] == nil {
            if let value = past.flavorSpecs?["hw:\(name)"] { server.image.properties["hw_\(name)"] = value }
        }
        server.image.use(diskBus: past.image.diskBus, cdromBus: past.image.cdromBus)
        server.disks = disks.all
        let rootSize = server.flavor.disk
        server.disks.update(where: { $0.isLocal && $0.role == .root && $0.source != .existing }) {
            $0.size = max($0.size, rootSize)
        }
        if !past.disks.contains(where: { $0.role == .firmware }) {
            server.disks += GuestProperties(image: server.image.properties, flavor: server.flavor).firmwareDisks
        }
        if !given.$tags.isGiven { server.tags = past.tags }
        if !given.settings.$description.isGiven { server.description = past.description }
        // Otherwise a member could lift an administrator's lock by a restore.
        server.lockedBy = past.trashed?.lockedBy
        server.lockedReason = past.trashed?.lockedReason
        // Under a new id, the guest would run it a second time.
        if isSameMachine, let trashed = past.trashed {
            server.userData = trashed.userData
            server.postedPassword = trashed.postedPassword
        }
        guard !given.$keyName.isGiven else { return }
        server.keyName = past.keyName
        server.keyType = past.keyType
        server.publicKey = past.publicKey
    }

    /// Once the server has its interfaces: gives it the rest. Returns the operation's part, and what the user is told.
    func complete(_ server: inout Server) throws -> (ServerRestoration, ServerRestoreView) {
        let placementNotes = try reinstate(&server)
        let connection = try network.connect(&server, body.server)
        var view = ServerRestoreView()
        view.projectID = server.projectID
        view.isSameMachine = isSameMachine
        view.survivingVolumes = disks.survivors
        view.missingSecurityGroups = connection.missingGroups
        view.notes = disks.notes + connection.notes + placementNotes
        if !isSameMachine { view.notes.append("It is a copy, with a new id and new addresses.") }
        if !body.server.$flavorRef.isGiven, server.flavor.name != past.flavorName {
            view.notes.append("It has the flavor \(server.flavor.name) instead of \(past.flavorName).")
        }
        view.message = view.notes.joined(separator: " ")
        let restoration = ServerRestoration(
            reusesID: isSameMachine, staysOff: past.trashed?.wasOff == true, ports: connection.ports,
            trash: disks.fromTrash)
        return (restoration, view)
    }

    /// Gives the same machine its host name, zone and server group, unless the request chooses. Names those that are gone.
    private func reinstate(_ server: inout Server) throws -> [String] {
        guard let identity else { return [] }
        let given = body.server.settings
        if given.hostname == nil, server.name == source.serverName, identity.hasValidHostname {
            server.hostname = identity.hostname
        }
        if given.accessV4 == nil { server.accessV4 = identity.accessV4 }
        if given.accessV6 == nil { server.accessV6 = identity.accessV6 }
        if given.diskConfig == nil { server.diskConfig = identity.diskConfig }
        var notes: [String] = []
        if server.requestedZone == nil, let zone = identity.zone {
            if try context.read({ (try? Zones(in: $0).require(zone)) != nil }) {
                server.requestedZone = zone
            } else {
                notes.append("The availability zone \(zone) is gone.")
            }
        }
        if server.groupID == nil, let group = identity.groupID {
            if try context.read({ try ServerGroup.find(group, in: $0)?.projectID }) == server.projectID {
                server.groupID = group
            } else {
                notes.append("The server group \(group) is gone.")
            }
        }
        return notes
    }

    /// The one of the same name, or else the smallest that is large enough, with the same extra specs if there is one.
    /// It is reduced as before, if it can be.
    private func flavor() throws -> Flavor {
        let visible = Flavor.visible(to: call)
        let flavors = try context.read {
            try Flavor.all(where: "\(visible.sql) ORDER BY ram, vcpus, disk, id", visible.values, in: $0)
        }
        .filter { $0.vcpus >= past.vcpus && $0.ram >= past.ram }
        let alike = flavors.first { $0.specs == past.flavorSpecs } ?? flavors.first
        guard let flavor = flavors.first(where: { $0.name == past.flavorName }) ?? alike else {
            throw Fault.invalid("No flavor has \(past.vcpus) vCPUs and \(past.ram) MiB, as the server had. Name one.")
        }
        guard let sizes = past.reducedSizes else { return flavor }
        return try context.read {
            (try? Flavor.findUsable(FlavorID("\(flavor.id):\(sizes)"), for: call, in: $0)) ?? flavor
        }
    }
}

extension ServerOrigin {
    init(_ point: RestorePointView, _ body: RestoreServerBody, _ context: Context, _ call: Call) throws {
        var past = try ServerDescription(of: point)
        // An imported backup could claim it, and so choose its own flavor.
        past.trashed = nil
        let source = Source(
            kind: point.kind.rawValue, serverID: point.serverID, serverName: point.serverName,
            projectID: point.projectID, past: past)
        try self.init(source, body, context, call) { original in
            let survivors = try SurvivingVolumes(
                of: point, source.past, copying: body.copyVolumes ?? [], beside: original, context, call)
            let ids = source.past.disks.map(\.volumeID.text) + (original == nil ? [point.serverID.text] : [])
            // No fault of the trash may keep a backup from being restored.
            let items = (try? context.volumes(as: call.user, call.id).trashItems()) ?? []
            let newer = items.filter {
                $0.status == .restorable && ids.contains($0.resourceID)
                    && $0.deletedAt.microseconds + Moment.second > point.createdAt
            }
            let hints = newer.map {
                "The trash has a newer state of the \($0.kind.rawValue) \($0.name ?? $0.resourceID)."
            }
            return Disks(
                all: try source.past.disks.map(survivors.disk), survivors: survivors.views,
                notes: survivors.notes + hints)
        }
    }
}

extension Server {
    /// False for a deleted server, and for one whose creation or restore has failed and left nothing.
    var holdsItsID: Bool {
        let hasFailed = vmState == .error && launchedAt == nil && lastJobID == nil && host == nil
        return deletedAt == nil && !(hasFailed && disks.isEmpty && interfaces.isEmpty)
    }

    /// Stores a new server, in place of a row with its id that does not hold that any more. The history stays.
    mutating func insertOrRevive(_ change: Change) throws {
        guard var old = try Server.find(id, in: change.rows) else { return try insert(in: change.rows) }
        guard !old.holdsItsID, old.projectID == projectID else {
            throw Fault.conflict("Instance \(id) has been restored meanwhile.")
        }
        // Hosts ignore an assignment that is older than one that they have seen.
        updatedAt = old.updatedAt
        try update(in: change.rows)
        guard old.launchedAt != nil else { return }
        // Usage reports count rows, so the earlier life needs one.
        old.id = change.newID()
        try old.insert(in: change.rows)
    }
}
