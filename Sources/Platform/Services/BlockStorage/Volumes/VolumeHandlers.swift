import JSON
import ServiceAPI
import PlatformKit
import SQL

struct VolumeHandlers: Sendable {
    let context: Context

    static var listing: Listing<Volume> {
        Listing(
            "volumes", sortKeys: ["size", "status", "bootable"], optionalSortKeys: ["name", "updated_at"],
            filters: [
                "name": .text(column: "name"), "display_name": .text(column: "name"), "status": .text(column: "status"),
                "description": .text(column: "description"), "size": .integer(column: "size"),
                "bootable": .boolean(column: "bootable"), "metadata": .metadata(column: "metadata"),
                "glance_metadata": .metadata(column: "image_metadata"), "project_id": .text(column: "project_id"),
                "user_id": .text(column: "user_id"), "volume_type_id": .text(column: "type_id"),
                "snapshot_id": .text(column: "snapshot_id"), "source_volid": .text(column: "source_volid"),
                "migration_status": .text(column: "migration_status"), "created_at": .time(column: "created_at"),
                "updated_at": .time(column: "updated_at"), "availability_zone": .text(column: "zone"),
                "group_id": .constant(nil), "consumes_quota": .boolean(column: "1"),
            ])
    }

    private func views(_ call: Call, _ rows: SQLConnection) -> VolumeViews {
        VolumeViews(call: call, backends: context.backends, rows: rows)
    }

    func list(_ call: Call, inDetail: Bool) throws -> Reply {
        try context.read { rows in
            let views = views(call, rows)
            return try Self.listing.reply(call, among: call.visibleProjects, in: rows) {
                inDetail ? try views.detail($0) : views.summary($0)
            }
        }
    }

    func show(_ call: Call) throws -> Reply {
        try context.read { Reply(200, ["volume": try views(call, $0).detail(call.find(Volume.self, in: $0))]) }
    }

    func summary(_ call: Call) throws -> Reply {
        let visible = try call.visibleProjects
        let (totals, metadata) = try context.read { rows in
            (
                try rows.row(
                    "SELECT count(*) AS n, sum(size) AS total FROM volume WHERE \(visible.sql)", visible.values),
                call.speaks(36)
                    ? try rows.rows("SELECT DISTINCT metadata FROM volume WHERE \(visible.sql)", visible.values) : []
            )
        }
        var values: [String: Set<String>] = [:]
        for row in metadata {
            for member in try JSONValue(parsing: Array((row.text("metadata") ?? "").utf8)).members ?? [] {
                values[member.name, default: []].insert(member.value.string ?? "")
            }
        }
        let summary: JSONValue = [
            "total_count": totals?.integer("n")?.stored ?? 0, "total_size": totals?.integer("total")?.stored ?? 0,
            "metadata": .object(
                values.keys.sorted().map { JSONMember($0, .array((values[$0] ?? []).sorted().map(\.stored))) }),
        ]
        return Reply(200, ["volume-summary": summary])
    }

    func create(_ call: Call) throws -> Reply {
        let request: CreateVolumeRequest = try call.decode(
            "volume", source: call.speaks(53) ? .request : .lenientRequest)
        try request.validate(call, context)
        let image = try request.image.flatMap { UUIDText.isOne($0) ? try context.images(for: call).find($0) : nil }
        return try context.start { change in
            let (volume, operation) = try VolumeCreation(context: context, call: call, change: change).prepare(
                request, image: image)
            return (operation, Reply(202, ["volume": try views(call, change.rows).basic(volume)]))
        }
    }

    func update(_ call: Call) throws -> Reply {
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            try UpdateRequest.apply(call, to: &volume)
            try change.save(volume, event: "update.end")
            return Reply(200, ["volume": try views(call, change.rows).basic(volume)])
        }
    }

    func delete(_ call: Call) throws -> Reply {
        let isForced = try call.speaks(23) && call.flag("force")
        guard !isForced || call.isAdmin else { throw Fault.forbidden("volume:force_delete") }
        return try delete(call, isForced: isForced, cascades: call.flag("cascade"))
    }

    func delete(_ call: Call, isForced: Bool, cascades: Bool) throws -> Reply {
        try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            if !isForced {
                try volume.require(
                    .available, .error, .errorRestoring, .errorExtending, .errorDeleting, to: "delete it")
                try volume.requireNoPendingCopy(to: "delete it", in: change.rows)
            }
            try volume.requireDetached(to: "delete it", in: change.rows)
            let header = OperationHeader(for: volume, call, change)
            for var snapshot in try volume.snapshots(in: change.rows) {
                guard cascades else {
                    throw Fault.invalid("Invalid volume: Volume \(volume.id) still has snapshots. Delete them first.")
                }
                if !isForced { try snapshot.requireDeletable(in: change.rows) }
                snapshot.begin(header, as: .deleting)
                try change.save(snapshot)
            }
            volume.begin(header, as: .deleting)
            try change.save(volume, event: "delete.start")
            return (DeleteVolume(header: header), .accepted)
        }
    }
}
