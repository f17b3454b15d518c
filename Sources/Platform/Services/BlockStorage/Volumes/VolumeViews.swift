import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Volumes as the newest microversion shows them.
struct VolumeViews {
    let call: Call
    let backends: Backends
    let rows: SQLConnection

    func summary(_ volume: Volume) -> JSONValue {
        ["id": .string(volume.id), "name": JSONValue(volume.name), "links": call.links("volumes", volume.id)]
    }

    /// The response to creating or updating a volume.
    func basic(_ volume: Volume) throws -> JSONValue {
        let attached = try volume.attachments(in: rows).filter { $0.status == .attached }
        var metadata = volume.metadata
        if let isReadonly = volume.isReadonly { metadata["readonly"] = isReadonly ? "True" : "False" }
        let view: JSONValue = [
            "description": JSONValue(volume.description), "size": .integer(volume.size), "status": volume.status.stored,
            "availability_zone": .string(volume.zone), "user_id": .string(volume.userID),
            "created_at": Timestamp.view(volume.createdAt), "updated_at": Timestamp.view(volume.updatedAt),
            "volume_type": JSONValue(try VolumeType.find(volume.typeID, in: rows)?.name),
            "volume_type_id": .string(volume.typeID), "snapshot_id": JSONValue(volume.snapshotID),
            "source_volid": JSONValue(volume.sourceVolid), "metadata": metadata.stored,
            "bootable": .string("\(volume.bootable)"),
            "attachments": .array(attached.map { $0.viewInVolume(for: call) }),
        ]
        let constant: JSONValue = [
            "encrypted": false, "multiattach": false, "replication_status": .null, "consistencygroup_id": .null,
            "group_id": .null, "service_uuid": .null, "shared_targets": false, "consumes_quota": true,
        ]
        let forAdmins: JSONValue = [
            "migration_status": JSONValue(volume.migrationStatus), "provider_id": JSONValue(volume.disk?.id),
            "cluster_name": .null,
        ]
        return summary(volume).with(
            ([view, constant] + (call.isAdmin ? [forAdmins] : [])).flatMap { $0.members ?? [] })
    }

    func detail(_ volume: Volume) throws -> JSONValue {
        var members = [JSONMember("os-vol-tenant-attr:tenant_id", .string(volume.projectID))]
        if !volume.imageMetadata.isEmpty {
            members.append(JSONMember("volume_image_metadata", volume.imageMetadata.stored))
        }
        if call.isAdmin {
            let host = try volume.disk.map { try backends.name(of: $0.backend, in: rows) }
            members += [
                JSONMember("os-vol-host-attr:host", JSONValue(host)),
                JSONMember("os-vol-mig-status-attr:name_id", .null),
                JSONMember("os-vol-mig-status-attr:migstat", JSONValue(volume.migrationStatus)),
            ]
        }
        return try basic(volume).with(members)
    }
}
