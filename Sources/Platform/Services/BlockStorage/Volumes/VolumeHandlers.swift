import JSON
import ServiceAPI
import PlatformKit
import SQL

extension VolumeQuery: RecordQuery {
    typealias Item = Volume
    static let listing = sorted(by: ["size", "status", "bootable"], texts: ["name"], numbers: ["updated_at"])

    func narrow(_ filter: inout RecordFilter, _ call: Call) throws {
        try filter.match(metadata, named: "metadata", itemsOf: "metadata")
        try filter.match(glanceMetadata, named: "glance_metadata", itemsOf: "image_metadata")
        try filter.match(createdAt, timeIn: "created_at")
        try filter.match(updatedAt, timeIn: "updated_at")
        filter.match(groupID, constant: nil)
    }
}

/// Whose volumes are summed up.
struct VolumeTotalsQuery: Query {
    @Field(.volumeFlag) var allTenants = false
}

/// Lists, creates, updates and deletes volumes.
struct VolumeHandlers: Sendable {
    let context: Context

    func list(_ call: Call, _ query: VolumeQuery) throws -> Paged<VolumeDataSummary<VolumeView>> {
        try context.page(call, query) { volume, _ in VolumeDataSummary(volume, call) }
    }

    func listInDetail(_ call: Call, _ query: VolumeQuery) throws -> Paged<VolumeView> {
        try context.page(call, query) { try VolumeView(inDetail: $0, call, context.backends, in: $1) }
    }

    func show(_ call: Call) throws -> VolumeView {
        try context.read { try VolumeView(inDetail: call.find(Volume.self, in: $0), call, context.backends, in: $0) }
    }

    func summary(_ call: Call, _ query: VolumeTotalsQuery) throws -> VolumeTotalsView {
        let visible = try call.visibleProjects(all: query.allTenants)
        let source = "FROM volume WHERE \(visible.sql)"
        let (totals, metadata) = try context.read { rows in
            let totals = try rows.row("SELECT count(*) AS n, sum(size) AS total \(source)", visible.values)
            return (totals, call.speaks(36) ? try rows.rows("SELECT DISTINCT metadata \(source)", visible.values) : [])
        }
        var values: [String: Set<String>] = [:]
        for row in metadata {
            for (key, value) in try row.value("metadata", as: [String: String].self) {
                values[key, default: []].insert(value)
            }
        }
        return VolumeTotalsView(
            totalCount: totals?.integer("n") ?? 0, totalSize: totals?.integer("total") ?? 0,
            metadata: values.mapValues { $0.sorted() })
    }

    func create(_ call: Call, _ request: NewVolume) throws -> VolumeView {
        // `NewVolume` cannot check these, since the compute API reads it too, under its own microversions.
        guard request.id == nil || call.isByService || !call.speaks(53) else { throw Fault.chosenID }
        guard request.backupID == nil || call.speaks(47) else {
            throw Fault.invalid("backup_id needs microversion 3.47 or later.")
        }
        guard request.restorePoint == nil || call.isByService else {
            throw Fault.invalid("Restore a disk of a server with the compute API.")
        }
        try context.requireZone(request.availabilityZone, call)
        try AttachedBackups(context: context).requireReachable(request, call)
        let image = try request.imageID.flatMap {
            UUIDText.isOne($0.text) ? try context.images(for: call).find($0) : nil
        }
        return try context.start { change in
            let creation = VolumeCreation(context: context, call: call, change: change)
            let (volume, operation) = try creation.prepare(request, image: image)
            return (operation, try VolumeView(volume, call, in: change.rows))
        }
    }

    func update(_ call: Call, _ request: Deferred<UpdateRequest<Volume>>) throws -> VolumeView {
        try context.write { try VolumeView($0.update(call, request), call, in: $0.rows) }
    }

    func delete(_ call: Call, _ query: DeleteVolumeQuery) throws -> NoContent {
        guard !query.force || call.isAdmin else { throw Fault.forbidden("volume:force_delete") }
        return try delete(call, isForced: query.force, cascades: query.cascade)
    }

    func delete(_ call: Call, isForced: Bool, cascades: Bool) throws -> NoContent {
        try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            if !isForced {
                try volume.require(
                    .available, .error, .errorRestoring, .errorExtending, .errorDeleting, to: "delete it")
                try volume.requireNoPendingCopy(to: "delete it", in: change.rows)
            }
            try volume.requireDetached(to: "delete it", in: change.rows)
            let snapshots = try volume.snapshots(in: change.rows)
            for snapshot in snapshots {
                guard cascades else {
                    throw Fault.invalid("Invalid volume: Volume \(volume.id) still has snapshots. Delete them first.")
                }
                if !isForced { try snapshot.requireDeletable(in: change.rows) }
            }
            if try VolumeTrash(context: context).put(volume, call, change) { return (nil, .done) }
            let header = OperationHeader(for: volume, call, change)
            for var snapshot in snapshots {
                snapshot.begin(header, as: .deleting)
                try change.save(snapshot)
            }
            volume.begin(header, as: .deleting)
            try change.save(volume, event: "delete.start")
            return (DeleteVolume(header: header), .done)
        }
    }
}
