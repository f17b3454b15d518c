import JSON
import PlatformKit
import SQL
import ServiceAPI

struct SnapshotHandlers: Sendable {
    let context: Context

    static var listing: Listing<Snapshot> {
        Listing(
            "snapshots", sortKeys: ["size", "status", "volume_id"], optionalSortKeys: ["name", "updated_at"],
            filters: [
                "name": .text(column: "name"), "display_name": .text(column: "name"), "status": .text(column: "status"),
                "volume_id": .text(column: "volume_id"), "project_id": .text(column: "project_id"),
                "metadata": .metadata(column: "metadata"),
                "availability_zone": .text(column: "(SELECT zone FROM volume WHERE volume.id = snapshot.volume_id)"),
                "consumes_quota": .boolean(column: "1"),
            ])
    }

    var actions: [Action] {
        [
            Action("os-reset_status", .admin("volume_extension:snapshot_admin_actions:reset_status"), resetStatus),
            Action("os-update_snapshot_status", .member("snapshot_extension:update_snapshot_status"), updateStatus),
            Action("os-force_delete", .admin("volume_extension:snapshot_admin_actions:force_delete")) {
                try delete($0, isForced: true)
            },
        ]
    }

    func list(_ call: Call, inDetail: Bool) throws -> Reply {
        try context.read { rows in
            try Self.listing.reply(call, among: call.visibleProjects, in: rows) { $0.view(inDetail: inDetail) }
        }
    }

    func show(_ call: Call) throws -> Reply {
        try context.read { Reply(200, ["snapshot": try call.find(Snapshot.self, in: $0).view(inDetail: true)]) }
    }

    func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            /// Cinder takes `null` for a volume that does not exist.
            let volumeID: JSONValue
            let id, name, displayName, description: String?
            let force: Bool?
            let metadata: [String: String]?
        }
        let request: Request = try call.decode("snapshot")
        guard request.id == nil || call.isByService else { throw Fault.chosenID }
        // Cinder allows it from 3.66. The openstack client then leaves `force` out, but its SDK still sends 3.65.
        let allowsAttached = request.force ?? call.speaks(65)
        return try context.start { change in
            let volume = try call.find(Volume.self, request.volumeID.string ?? "None", in: change)
            try volume.require(.available, .inUse, to: "take a snapshot of it")
            if !allowsAttached { try volume.require(.available, to: "take a snapshot of it without force") }
            let disk = try volume.diskToCopy(in: change.rows)
            var snapshot = Snapshot(
                id: try call.newID(request.id, change), projectID: volume.projectID, userID: call.userID,
                name: try Validation.text(request.name ?? request.displayName, "name"),
                description: try Validation.text(request.description, "description"), volumeID: volume.id,
                typeID: volume.typeID, size: volume.size, metadata: try Validation.metadata(request.metadata),
                bootable: volume.bootable, imageMetadata: volume.imageMetadata, disk: change.newDisk(in: disk.backend),
                createdAt: change.now)
            let type = try VolumeType.of(volume, in: change.rows)
            try Usage.require(snapshots: 1, gigabytes: volume.size, of: type, in: volume.projectID, change)
            let header = OperationHeader(for: snapshot, call, change)
            snapshot.jobID = header.id
            try snapshot.insert(in: change.rows)
            try change.notify("create.start", of: snapshot)
            let operation = CreateSnapshot(header: header, disk: disk, snapshot: snapshot.disk)
            return (operation, Reply(202, ["snapshot": snapshot.view(inDetail: false)]))
        }
    }

    func update(_ call: Call) throws -> Reply {
        try context.write { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            try UpdateRequest.apply(call, to: &snapshot)
            try change.save(snapshot, event: "update.end")
            return Reply(200, ["snapshot": snapshot.view(inDetail: false)])
        }
    }

    func delete(_ call: Call, isForced: Bool) throws -> Reply {
        try context.start { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            if !isForced { try snapshot.requireDeletable(in: change.rows) }
            let header = OperationHeader(for: snapshot, call, change)
            snapshot.begin(header, as: .deleting)
            try change.save(snapshot, event: "delete.start")
            return (DeleteSnapshot(header: header), .accepted)
        }
    }

    private func resetStatus(_ call: Call) throws -> Reply {
        struct Request: Decodable { let status: Snapshot.Status }
        let request: Request = try call.decode("os-reset_status")
        try context.write { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            snapshot.settle(as: request.status)
            try change.save(snapshot, event: "reset_status.end")
        }
        return .accepted
    }

    /// For a snapshot that a compute service takes. One that a job of this service is working on cannot be changed.
    private func updateStatus(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let status: Snapshot.Status
            let progress: String?
        }
        let request: Request = try call.decode("os-update_snapshot_status")
        let next: [Snapshot.Status: [Snapshot.Status]] = [
            .creating: [.creating, .available, .error], .deleting: [.deleting, .errorDeleting],
        ]
        try context.write { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            guard snapshot.jobID == nil, next[snapshot.status]?.contains(request.status) ?? false else {
                throw Fault.invalid(
                    "The status cannot change from \(snapshot.status.rawValue) to \(request.status.rawValue).")
            }
            snapshot.status = request.status
            snapshot.progress = try Validation.text(request.progress, "progress") ?? snapshot.progress
            try change.save(snapshot, event: "update.end")
        }
        return .accepted
    }
}
