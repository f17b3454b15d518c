import JSON
import PlatformKit
import ServiceAPI

/// The changes that a server takes in place. A rebuild erases its disk, so it is the last step of an update.
extension Server {
    static let lastStep = ResourceType.LastStep(
        properties: ["networks", "image", "user_data", "admin_pass"], isFirst: true,
        rehearse: { server in
            guard try isReady(server) else { return false }
            guard let request = try rebuildRequest(server, server.deferredChanges()) else { return true }
            try server.session.send(
                "POST", .servers, [server.id, "action"], body: request.requestBody(), isDryRun: true)
            return true
        },
        apply: { server in
            guard try isReady(server) else { return false }
            guard try rebuild(server, server.deferredChanges()) else { return false }
            return try dropUnwantedPorts(of: server)
        })

    static func vet(_ new: Resource, _ old: Resource?, _ changed: Set<String>) throws {
        let given = givenPorts(in: new["networks"])
        let isAffected = old == nil || !changed.isDisjoint(with: ["networks", "security_groups"])
        let entries = new["networks"]?.elements ?? []
        // As in Nova, the groups are for the ports that are created. Adding them to a given port would open it.
        if isAffected, !given.isEmpty, given.count == entries.count, new["security_groups"]?.elements.isEmpty == false {
            throw Fault.invalid("security_groups does not apply to a port in networks. Set them on the port.")
        }
        for entry in entries where isAffected {
            guard let name = entry["port"]?.string, let address = entry["fixed_ip"]?.string,
                let port = try new.session.find(PortView.self, name, in: .ports), !port.addresses.contains(address)
            else { continue }
            throw Fault.invalid("networks: The port does not have the fixed_ip beside it. Set the address on the port.")
        }
        guard let old else { return try requireZone(of: new) }
        let hasNewImage = changed.contains("image") && new["image"] != .none
        guard hasNewImage || changed.contains("user_data") && new["user_data_update_policy"] == "REBUILD" else {
            return
        }
        guard try old.view(ServerView.self)?.bootsFromVolume != true else {
            throw Fault.unsupported("Rebuilding a server that boots from a volume")
        }
        // The rebuild comes too late for a rollback, so what it would refuse is refused here.
        guard hasNewImage, let imageID = try knownID("image", of: new),
            let image = try new.session.show(imageID, in: .images)?.decoded(ImageClient.Image.self)
        else { return }
        guard image.status == .active else { throw Fault.invalid("image: The image is not active.") }
        guard let flavorID = try knownID("flavor", of: new),
            let flavor = try new.session.find(FlavorView.self, flavorID, in: .flavors)
        else { return }
        let bytes = image.virtualSize ?? image.size ?? 0
        guard image.minRAM <= flavor.ram, flavor.disk == 0 || image.minDisk <= flavor.disk && bytes <= flavor.disk << 30
        else { throw Fault.invalid("image: The flavor has too little memory or disk for the image.") }
    }

    /// Applies one changed property, as far as that can be undone. Returns whether it is done.
    static func apply(_ property: String, to server: Resource) throws -> Bool {
        let session = server.session
        switch property {
        case "name":
            try session.send(
                "PUT", .servers, [server.id], body: UpdateServerRequest { $0.name = server.name }.requestBody())
        case "tags": try session.send("PUT", .servers, [server.id, "tags"], body: ["tags": server["tags"] ?? []])
        case "metadata":
            try session.send(
                "PUT", .servers, [server.id, "metadata"],
                body: ["metadata": server["metadata"]?.withStringValues ?? [:]])
        case "networks": return try changePorts(of: server)
        case "security_groups": try applySecurityGroups(to: server)
        case "flavor": return try resize(server)
        // The rebuild comes last, but its image must be found while a rollback is still possible.
        case "image" where try !server.context.isRollingBack(): _ = try imageID(of: server)
        default: break
        }
        return true
    }

    private static func resize(_ server: Resource) throws -> Bool {
        let id = try server.session.id(of: server.resolved("flavor")?.plainText ?? "", in: .flavors)
        guard let flavor = try server.session.find(FlavorView.self, id, in: .flavors) else {
            throw Fault.notFound("Flavor", id)
        }
        let shown = try view(of: server)
        let present = shown.flavor
        // A replaced flavor may have the name of the old one.
        guard
            (present.originalName, present.vcpus, present.ram, present.disk)
                != (flavor.name, flavor.vcpus, flavor.ram, flavor.disk)
        else { return true }
        if !shown.bootsFromVolume, flavor.disk < present.disk, try server.context.isRollingBack() {
            server.remark = "The server keeps the flavor \(present.originalName): its disk cannot shrink."
            return true
        }
        return try actOnce(server, ResizeServerRequest(flavor: FlavorID(id)).requestBody())
    }

    /// Rebuilds the server if that is due, or else only changes its password.
    private static func rebuild(_ server: Resource, _ changed: Set<String>) throws -> Bool {
        let generation = JSONValue.integer(server.row.generation)
        guard server.data["rebuilt"] != generation else {
            guard let action = try lastAction(of: server), action.action == "rebuild", let problem = action.message
            else { return true }
            throw Fault.conflict("The rebuild failed: \(problem)")
        }
        guard let request = try rebuildRequest(server, changed) else {
            guard changed.contains("admin_pass"), let password = server.string("admin_pass") else { return true }
            _ = try act(server, ServerPasswordRequest { $0.adminPass = password }.requestBody())
            server.data[given: "rebuilt"] = generation
            return true
        }
        _ = try act(server, request.requestBody())
        server.data[given: "rebuilt"] = generation
        // If the update fails from here on, the server may have either. The next one must look, whatever it asks for.
        if changed.contains("image") {
            server.before?.given[given: "image"] = .none
            server.before?.resolved[given: "image"] = .none
        }
        if request.$userData.isGiven { server.before?.given[given: "user_data"] = .string(server.row.id) }
        return false
    }

    /// `nil` if no rebuild is due.
    private static func rebuildRequest(_ server: Resource, _ changed: Set<String>) throws -> RebuildServerRequest? {
        let present = try view(of: server).imageID
        let image = try (changed.contains("image") ? imageID(of: server) : .none) ?? present
        let hasNewUserData = changed.contains("user_data") && server["user_data_update_policy"] == "REBUILD"
        guard let image, image != present || hasNewUserData else { return .none }
        var request = RebuildServerRequest()
        request.imageRef = image
        request.guest.adminPass = server.string("admin_pass")
        if server["image_update_policy"] == "REBUILD_PRESERVE_EPHEMERAL" { request.preserveEphemeral = true }
        if hasNewUserData { request.userData = try userData(of: server)?.string }
        return request
    }

    private static func imageID(of server: Resource) throws -> ImageID? {
        try server.resolved("image").map { ImageID(try server.session.id(of: $0.plainText, in: .images)) }
    }

    private static func knownID(_ property: String, of server: Resource) throws -> String? {
        guard let id = try server.resolved(property), id != .unknown else { return nil }
        return id.plainText
    }

    private static func requireZone(of server: Resource) throws {
        guard server["availability_zone"] != .unknown,
            let zone = server.string("availability_zone")?.pieces(separatedBy: ":").first, !["", "nova"].contains(zone)
        else { return }
        guard try server.session.zones().contains(zone) else {
            throw Fault.invalid("availability_zone: No zone has the name \"\(zone.prefix(255))\".")
        }
    }
}
