import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Selects snapshots.
struct SnapshotQuery: RecordQuery {
    typealias Item = Snapshot
    static let listing = sorted(by: ["size", "status", "volume_id"], texts: ["name"], numbers: ["updated_at"])

    @Field(.inline) var list: VolumeListOptions
    @Field(.column("name")) var name: [String] = []
    @Field(.column("name")) var displayName: [String] = []
    @Field(.column("status")) var status: [String] = []
    @Field(.column("volume_id")) var volumeID: [VolumeID] = []
    @Field(.column("project_id")) var projectID: [String] = []
    @Field(.column("1")) var consumesQuota: [Bool] = []
    @Field(.column("(SELECT zone FROM volume WHERE volume.id = snapshot.volume_id)")) var availabilityZone: [String] =
        []
    var metadata: [String] = []

    func narrow(_ filter: inout RecordFilter, _ call: Call) throws {
        try filter.match(metadata, named: "metadata", itemsOf: "metadata")
    }
}

/// The routes and actions of snapshots.
struct SnapshotHandlers: Sendable {
    let context: Context

    var actions: [RouteAction] {
        [
            RouteAction(
                "os-reset_status", .admin("volume_extension:snapshot_admin_actions:reset_status"), 202, run: resetStatus
            ),
            RouteAction(
                "os-update_snapshot_status", .member("snapshot_extension:update_snapshot_status"), 202,
                run: updateStatus),
            RouteAction("os-force_delete", .admin("volume_extension:snapshot_admin_actions:force_delete"), 202) {
                try delete($0, isForced: true)
            },
        ]
    }

    func list(_ call: Call, _ query: SnapshotQuery) throws -> Paged<SnapshotView> {
        try context.page(call, query) { snapshot, _ in SnapshotView(snapshot) }
    }

    func listInDetail(_ call: Call, _ query: SnapshotQuery) throws -> Paged<SnapshotView> {
        try context.page(call, query) { snapshot, _ in SnapshotView(snapshot, inDetail: true) }
    }

    func show(_ call: Call) throws -> SnapshotView {
        try context.read { SnapshotView(try call.find(Snapshot.self, in: $0), inDetail: true) }
    }

    func create(_ call: Call, _ request: NewSnapshot) throws -> SnapshotView {
        guard request.id == nil || call.isByService else { throw Fault.chosenID }
        // Cinder allows it from 3.66. The openstack client then leaves `force` out, but its SDK still sends 3.65.
        let allowsAttached = request.force ?? call.speaks(65)
        return try context.start { change in
            let volume = try call.find(Volume.self, request.volumeID ?? VolumeID("None"), in: change)
            try volume.require(.available, .inUse, to: "take a snapshot of it")
            if !allowsAttached { try volume.require(.available, to: "take a snapshot of it without force") }
            let disk = try volume.diskToCopy(in: change.rows)
            var snapshot = Snapshot(
                id: try call.newID(request.id, change), projectID: volume.projectID, userID: call.userID,
                name: request.name,
                description: request.description, volumeID: volume.id,
                typeID: volume.typeID, size: volume.size, metadata: request.metadata,
                bootable: volume.bootable, imageMetadata: volume.imageMetadata, disk: change.newDisk(like: disk),
                createdAt: change.now)
            let type = try VolumeType.of(volume, in: change.rows)
            try Usage.require(snapshots: 1, gigabytes: volume.size, of: type, in: volume.projectID, change)
            let header = OperationHeader(for: snapshot, call, change)
            snapshot.jobID = header.id
            try snapshot.insert(in: change.rows)
            try change.notify("create.start", of: snapshot)
            let operation = CreateSnapshot(header: header, disk: disk, snapshot: snapshot.disk)
            return (operation, SnapshotView(snapshot))
        }
    }

    func update(_ call: Call, _ request: Deferred<UpdateRequest<Snapshot>>) throws -> SnapshotView {
        try context.write { SnapshotView(try $0.update(call, request)) }
    }

    func delete(_ call: Call, isForced: Bool) throws -> NoContent {
        try context.start { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            if !isForced { try snapshot.requireDeletable(in: change.rows) }
            let header = OperationHeader(for: snapshot, call, change)
            snapshot.begin(header, as: .deleting)
            try change.save(snapshot, event: "delete.start")
            return (DeleteSnapshot(header: header), .done)
        }
    }

    private func resetStatus(_ call: Call, _ request: ResetSnapshotRequest) throws -> NoContent {
        try context.write { change in
            var snapshot = try call.find(Snapshot.self, in: change)
            snapshot.settle(as: request.status)
            try change.save(snapshot, event: "reset_status.end")
        }
        return .done
    }

    /// For a snapshot that a compute service takes. One that a job of this service is working on cannot be changed.
    private func updateStatus(_ call: Call, _ request: SnapshotProgressRequest) throws -> NoContent {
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
            snapshot.progress = request.progress ?? snapshot.progress
            try change.save(snapshot, event: "update.end")
        }
        return .done
    }
}

/// An administrator's correction of a snapshot's status.
private struct ResetSnapshotRequest: Document {
    @Field var status: SnapshotStatus
}

/// How far a compute service has come with a snapshot.
private struct SnapshotProgressRequest: Document {
    @Field var status: SnapshotStatus
    @Field(.volumeText) var progress: String?
}
