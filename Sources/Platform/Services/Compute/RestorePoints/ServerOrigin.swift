import PlatformKit
import SQL
import ServiceAPI

/// A snapshot or a backup as the source of a new server, which may be in another cloud than the old one.
struct ServerOrigin {
    private let point: RestorePointView
    private let past: ServerDescription
    private let body: RestoreServerBody
    private let context: Context
    private let call: Call
    private let survivors: SurvivingVolumes
    /// Whether the server returns to the cloud and project that it was in, where ids still mean what they did.
    private let isHome: Bool
    private let isOriginalGone: Bool

    /// - Parameter call: acts in the new server's project.
    init(_ point: RestorePointView, _ body: RestoreServerBody, _ context: Context, _ call: Call) throws {
        self.point = point
        let past = try ServerDescription(of: point)
        self.past = past
        self.body = body
        self.context = context
        self.call = call
        let old = try context.read { try Server.find(point.serverID, in: $0) }
        let original = old?.deletedAt == nil && old?.taskState != .deleting ? old : nil
        isOriginalGone = original == nil
        survivors = try SurvivingVolumes(
            of: point, past, copying: body.copyVolumes ?? [], beside: original, context, call)
        // The row of a deleted server is not kept forever.
        let networks = context.networks(call.id)
        let isSameCloud = try old != nil || past.networks.contains { try networks.find(NetworkView.self, $0) != nil }
        isHome = try isSameCloud && (old?.projectID ?? point.projectID) == call.projectID
    }

    /// The request is that of `POST /servers` without disks. What it leaves out is as the old server had it.
    func createServer() throws -> ServerCreation.Response {
        let given = body.server
        let refused = [
            ("imageRef", given.$imageRef.isGiven), ("block_device_mapping", given.$blockDeviceMapping.isGiven),
            ("block_device_mapping_v2", given.$blockDeviceMappingV2.isGiven), ("min_count", given.$minCount.isGiven),
            ("max_count", given.$maxCount.isGiven), ("firmware", given.hardware?.firmware != nil),
            ("disk_bus", given.hardware?.diskBus != nil), ("root_disk_size", given.hardware?.rootDiskSize != nil),
        ]
        for (name, isGiven) in refused where isGiven {
            throw Fault.invalid(name, "It cannot be given for a server from a \(point.kind).")
        }
        // An imported backup can say anything, so its values have the request's limits too.
        var full = body
        if !given.$name.isGiven {
            full.server.name = try FieldOption.printableName.check(point.serverName, named: "name")
        }
        if !given.guest.$metadata.isGiven {
            full.server.guest.metadata = try FieldOption.serverMetadata.check(past.metadata, named: "metadata")
        }
        if !given.$configDrive.isGiven { full.server.configDrive = past.hasConfigDrive }
        if !given.$flavorRef.isGiven { full.server.flavorRef = try flavor().id.text }
        if !given.$networks.isGiven {
            full.server.networks = try FieldOption.maxCount(ServerLimits.maxInterfaces).check(
                networks(), named: "networks")
        }
        return try ServerCreation(context: context, call: call, body: full.completed, origin: self).run()
    }

    func apply(to server: inout Server) throws {
        let given = body.server
        server.imageID = past.imageID
        server.image = try DiskPlan(context: context, call: call).bootImage(past.image.properties, server.flavor)
        // Without its TPM, a guest cannot unlock its disks.
        for name in ["tpm_version", "tpm_model"] where server.flavor.specs["hw:\(name)"] == nil {
            if let value = past.flavorSpecs?["hw:\(name)"] { server.image.properties["hw_\(name)"] = value }
        }
        server.image.use(diskBus: past.image.diskBus, cdromBus: past.image.cdromBus)
        server.disks = try past.disks.map(survivors.disk)
        let rootSize = server.flavor.disk
        server.disks.update(where: { $0.isLocal && $0.role == .root }) { $0.size = max($0.size, rootSize) }
        if !past.disks.contains(where: { $0.role == .firmware }) {
            server.disks += GuestProperties(image: server.image.properties, flavor: server.flavor).firmwareDisks
        }
        if !given.$tags.isGiven { server.tags = past.tags }
        if !given.settings.$description.isGiven { server.description = past.description }
        guard !given.$keyName.isGiven else { return }
        server.keyName = past.keyName
        server.keyType = past.keyType
        server.publicKey = past.publicKey
    }

    /// What the response says about the restore.
    func report(missingGroups: [String]) throws -> ServerRestoreView {
        var view = ServerRestoreView()
        view.projectID = try call.projectID
        view.survivingVolumes = survivors.views
        view.missingSecurityGroups = missingGroups
        let groups = missingGroups.map { "The security group \($0) is missing, so what it admitted is closed." }
        view.message = (survivors.notes + groups).joined(separator: " ")
        return view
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

    private func networks() throws -> Either<[CreateServerRequest.Network], CreateServerRequest.NetworkChoice>? {
        for network in past.networks where isHome {
            guard try client.find(NetworkView.self, network) == nil,
                try context.networks(as: call.user, call.id).find(NetworkView.self, network) != nil
            else { continue }
            throw Fault.conflict("The project cannot use the server's old network \(network). Name one in networks.")
        }
        let found = try past.networks.compactMap(counterpart)
        guard found.isEmpty || found.count < past.networks.count else {
            return .first(found.map { CreateServerRequest.Network(uuid: $0) })
        }
        guard call.minor >= 37 else { return nil }
        return .second(past.networks.isEmpty ? .unconnected : .auto)
    }

    /// An administrator's rights would leave the server on another project's networks and groups.
    private var client: NetworkClient {
        get throws { context.networks(as: try .member(call.userID, of: call.projectID), call.id) }
    }

    /// The same network, or else the only one of that name that the project has or may share.
    private func counterpart(of network: NetworkID) throws -> NetworkID? {
        let (client, project) = (try self.client, try call.projectID)
        guard try client.find(NetworkView.self, network) == nil else { return network }
        guard let name = past.ports?.first(where: { $0.networkID == network })?.networkName, !name.isEmpty else {
            return nil
        }
        let named = try client.list(NetworkView.self) { $0.name = name }.filter { $0.projectID == project || $0.shared }
        return named.count == 1 ? named[0].id : nil
    }

    /// Has each new port ask for the addresses of the old port on its network, if the old server is gone.
    func recallAddresses(_ server: inout Server) {
        guard isHome, isOriginalGone, var unused = past.ports else { return }
        for index in server.interfaces.indices where !server.interfaces[index].isPreexisting {
            let network = server.interfaces[index].networkID
            guard let found = unused.firstIndex(where: { $0.networkID == network }) else { continue }
            let old = unused.remove(at: found)
            server.interfaces[index].formerMAC = old.macAddress
            server.interfaces[index].formerAddresses = old.addresses
        }
    }

    /// Gives each new port the groups of the old port on its network, unless the request names groups.
    ///
    /// A port on another network gets those that all old ports had. A group that the project lacks is left out, and no
    /// default takes its place.
    ///
    /// - Returns: the names of the groups that it lacks.
    func secure(_ server: inout Server) throws -> [String] {
        guard !body.server.$securityGroups.isGiven else { return [] }
        let ports = try pastPorts()
        let secured = ports.filter(\.isSecured)
        guard !ports.isEmpty else { return [] }
        let shared = secured.first?.groups.filter { group in secured.allSatisfy { $0.groups.contains(group) } } ?? []
        var unused = ports
        var names: Set<String> = []
        var missing: Set<String> = []
        for index in server.interfaces.indices where !server.interfaces[index].isPreexisting {
            let network = server.interfaces[index].networkID
            let position = try unused.firstIndex {
                try isHome && $0.networkID == network || counterpart(of: $0.networkID) == network
            }
            let old = position.map { unused.remove(at: $0) }
            if old?.isSecured == false { server.interfaces[index].hasPortSecurity = false }
            var groups: [SecurityGroupView] = []
            for group in old?.groups ?? shared {
                if let found = try counterpart(of: group) { groups.append(found) } else { missing.insert(group.name) }
            }
            server.interfaces[index].securityGroupIDs = Set(groups.map(\.id)).sorted()
            names.formUnion(groups.map(\.name))
        }
        server.securityGroups = names.sorted().map { GroupName(name: $0) }
        return missing.sorted()
    }

    /// An older description has only the groups of all ports together. With several ports or no group, the old
    /// server has to tell.
    private func pastPorts() throws -> [ServerDescription.Port] {
        if let ports = past.ports { return ports }
        let groups = past.securityGroups.map { ServerDescription.Port.Group(id: nil, name: $0) }
        guard past.networks.count > 1 || groups.isEmpty else {
            return past.networks.map { .init(networkID: $0, isSecured: true, groups: groups) }
        }
        let old = try context.read { try Server.find(point.serverID, in: $0) }
        let present = try old.flatMap { try context.describePorts(of: $0, call.id) } ?? []
        return past.networks.map { network in
            let port = present.first { $0.networkID == network }
            return .init(
                networkID: network, isSecured: port?.isSecured ?? true,
                groups: port?.groups.filter { past.securityGroups.contains($0.name) } ?? [])
        }
    }

    /// The same group. At home a namesake is another group, which may admit more; elsewhere the name is all there is.
    private func counterpart(of group: ServerDescription.Port.Group) throws -> SecurityGroupView? {
        let (client, project) = (try self.client, try call.projectID)
        if let id = group.id {
            let same = try client.find(SecurityGroupView.self, id)
            guard same == nil, !isHome else { return same }
        }
        let named = try client.list(SecurityGroupView.self) {
            $0.projectID = project
            $0.name = group.name
        }
        return named.count == 1 ? named[0] : nil
    }
}
