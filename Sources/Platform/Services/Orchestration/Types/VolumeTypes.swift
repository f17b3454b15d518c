import JSON
import PlatformKit
import ServiceAPI

extension ResourceType {
    static let volumes = [volume, volumeAttachment, volumeType]

    /// The first version of the block storage API that extends an attached volume.
    private static let extendsAttached = Microversion(3, 42)

    private static let volume: ResourceType = {
        var api = RESTResource(
            collection: .volumes, status: Condition.ofVolume,
            special: ["size", "volume_type", "read_only"])
        api.adjust = { _, body in body[given: "metadata"] = body["metadata"]?.withStringValues }
        api.extra = changeVolume
        let properties: [Property] = [
            .string("name").updatable, .string("description").updatable,
            .integer("size").within(1...Int(Int32.max)).updatable,
            .string("volume_type").naming(.volumeTypes).updatable, .map("metadata").updatable,
            .string("availability_zone").chosen(),
            .string("image").naming(.images).sent(as: "imageRef").formerly("imageRef"),
            .reference("snapshot_id", .snapshots),
            .string("source_volid").naming(.volumes), .reference("backup_id", .backups).chosen(),
            .boolean("read_only").unsent.updatable,
        ]
        let attributes =
            "availability_zone size snapshot_id display_name display_description volume_type metadata metadata_values "
            + "source_volid status created_at bootable encrypted attachments attachments_list multiattach"
        return api.type("OS::Cinder::Volume", "A volume.", properties, attributes: attributes).with { [api] type in
            type.canSnapshot = true
            type.simplify = { properties, _ in
                guard let metadata = properties["metadata"], metadata != .unknown else { return properties }
                return properties.with([JSONMember("metadata", metadata.withStringValues)])
            }
            type.vet = { new, old, changed in
                guard changed.contains("size"), let size = new.integer("size"),
                    let present = try old?.view(VolumeView.self)?.size, size < present
                else { return }
                throw Fault.unsupported("Shrinking a volume from \(present) to \(size) GiB")
            }
            type.validate = { properties in
                guard ["size", "snapshot_id", "source_volid", "backup_id"].contains(where: { properties[$0] != .none })
                else {
                    throw Fault.invalid(
                        "size is required unless the volume comes from a snapshot, a volume or a backup.")
                }
            }
            type.attribute = { resource, name, path in
                let fields = [
                    "display_name": "name", "display_description": "description", "metadata_values": "metadata",
                    "attachments_list": "attachments",
                ]
                guard name != "show", let value = try resource.show()[fields[name] ?? name] else { return .none }
                // Templates expect strings from the older attributes.
                return fields[name] != nil || value == .null ? value.following(path) ?? .null : .string(value.plainText)
            }
            type.delete = {
                try ($0.row.deletionPolicy != .snapshot || api.show($0) == .none || isBackedUp($0)) && api.delete($0)
            }
        }
    }()

    /// Makes one of the changes that are actions, and returns true when none is left.
    private static func changeVolume(_ volume: Resource) throws -> Bool {
        if volume.isCreating { volume.changed.formIntersection(["read_only"]) }
        guard let property = volume.changed.min() else { return true }
        let session = volume.session
        let shown = try volume.existing(VolumeView.self, in: .volumes)
        var action: JSONValue?
        if property == "read_only" {
            action = ReadOnlyVolumeRequest { $0.readonly = volume["read_only"] == true }.requestBody()
        } else if property == "size", let size = volume.integer("size"), size != shown.size {
            if size < shown.size, try volume.context.isRollingBack() {
                volume.remark = "The volume keeps its size of \(shown.size) GiB: it cannot shrink."
            } else {
                action = ExtendVolumeRequest { $0.newSize = size }.requestBody()
            }
        } else if property == "volume_type", let id = try volume.reference(property, in: .volumeTypes),
            shown.volumeTypeID?.text != id
        {
            var request = RetypeVolumeRequest()
            request.newType = id
            request.migrationPolicy = .onDemand
            action = request.requestBody()
        }
        guard let action else { return volume.changed.remove(property) != nil && volume.changed.isEmpty }
        let attempt: JSONValue = [.integer(volume.row.generation), action]
        guard volume.data["requested"] != attempt else {
            throw Fault.conflict("The volume's \(property) could not be changed.")
        }
        try session.send("POST", .volumes, [volume.id, "action"], version: extendsAttached, body: action)
        volume.data[given: "requested"] = attempt
        if property == "read_only" { volume.changed.remove(property) }
        return false
    }

    private static func isBackedUp(_ volume: Resource) throws -> Bool {
        let name = "\(volume.row.physicalName)-\(volume.row.generation)"
        guard let id = try volume.session.list(.backups, where: [("name", name)]).first?["id"]?.string else {
            var request = NewVolumeBackup(volumeID: VolumeID(volume.id), name: name)
            request.force = true
            try volume.session.send("POST", .backups, body: request.requestBody())
            return false
        }
        let backup = try volume.session.find(BackupView.self, id, in: .backups)
        guard backup?.status != .error else {
            throw Fault.conflict("The backup failed: \(backup?.failReason ?? "")")
        }
        return backup?.status == .available
    }

    private static let volumeType = RESTResource(
        collection: .volumeTypes, special: ["metadata", "projects"], extra: applySpecsAndAccess
    ).type(
        "OS::Cinder::VolumeType", "A class of volumes.",
        [
            .string("name").required.updatable, .string("description").updatable,
            .boolean("is_public").or(true).updatable, .map("metadata").unsent.updatable,
            .list("projects").naming(.projects).unsent.updatable,
        ]
    ).with { type in
        type.validate = { try $0.requirePrivate(toHave: "projects") }
        type.find = { resource in
            let query = VolumeTypeQuery { $0.name = [resource.row.physicalName] }.parameters
            return try resource.session.send("GET", .volumeTypes, query: query).view([VolumeTypeView].self).first?.id
                .text
        }
    }

    private static func applySpecsAndAccess(_ type: Resource) throws -> Bool {
        let (session, path, specs) = (
            type.session, [type.id, "extra_specs"], type["metadata"]?.withStringValues ?? [:]
        )
        for old in try type.show()["extra_specs"]?.entries ?? [] where specs[old.name] == .none {
            try session.sendUnlessGone("DELETE", .volumeTypes, path + [old.name])
        }
        if specs != [:] { try session.send("POST", .volumeTypes, path, body: ["extra_specs": specs]) }
        guard type["is_public"] == false else { return true }
        let access = try session.send("GET", .volumeTypes, [type.id, "os-volume-type-access"])
        let present = try access.view([VolumeTypeAccessView].self).map(\.projectID)
        for (project, isAdded) in try type.projectChanges("projects", from: present) {
            let action: Envelope = isAdded ? "addProjectAccess" : "removeProjectAccess"
            try session.send(
                "POST", .volumeTypes, [type.id, "action"],
                body: VolumeTypeAccessRequest { $0.project = project }.requestBody(in: action))
        }
        return true
    }

    private static let volumeAttachment = ResourceType(
        "OS::Cinder::VolumeAttachment", "Attaches a volume to a server.",
        [
            .string("instance_uuid").naming(.servers).required, .string("volume_id").naming(.volumes).required,
            .string("mountpoint"),
        ]
    ).with { type in
        @Sendable func path(_ resource: Resource) throws -> [String] {
            try [resource.resolvedID("instance_uuid"), "os-volume_attachments", resource.resolvedID("volume_id")]
        }
        @Sendable func status(_ resource: Resource) throws -> VolumeStatus? {
            let volume = try resource.session.find(VolumeView.self, path(resource)[2], in: .volumes)
            return volume?.status
        }
        @Sendable func show(_ resource: Resource) throws -> JSONValue? {
            try resource.session.sendUnlessGone("GET", .servers, path(resource))?["volumeAttachment"]
        }
        (type.service, type.hasNaturalKey, type.show) = ("compute", true, show)
        type.claims = { [$0.succession, Claim(.volume, try $0.resolvedID("volume_id"))] }
        // A server that is being replaced shuts down before it loses the volume.
        type.earlierClaims = { resource in
            let volume = try resource.session.find(VolumeView.self, resource.resolvedID("volume_id"), in: .volumes)
            return Set((volume?.attachments ?? []).compactMap(\.serverID).map { Claim(.guest, $0.text) })
        }
        type.find = { try show($0) == .none ? nil : path($0)[2] }
        type.create = { resource in
            var request = AttachServerVolumeRequest()
            request.volumeID = VolumeID(try path(resource)[2])
            request.device = resource.string("mountpoint")
            try resource.waitingForServer {
                try $0.send("POST", .servers, path(resource).dropLast(), body: request.requestBody())
            }
            return try path(resource)[2]
        }
        type.converge = { resource in
            guard try show(resource) != .none else { throw Fault.unhealthy("The volume is not attached.") }
            return try status(resource) == .inUse
        }
        type.check = type.converge
        type.delete = { resource in
            guard try status(resource) != .detaching else { return false }
            guard try show(resource) != .none else { return true }
            try resource.waitingForServer { try $0.sendUnlessGone("DELETE", .servers, path(resource)) }
            return false
        }
    }
}
