import PlatformKit
import ServiceAPI

/// The whole API. Paths are below `/v3` and also below `/v3/{project}`.
struct Routes {
    let context: Context

    var all: [Route] {
        let below =
            volumes + snapshots + backups + attachments + TypeHandlers(context: context).routes
            + QosHandlers(context: context).routes + QuotaHandlers(context: context).routes
            + MessageHandlers(context: context).routes + HostHandlers(context: context).routes
            + TransferHandlers(context: context).routes("/os-volume-transfer", since: 0)
            + TransferHandlers(context: context).routes("/volume-transfers", since: 55)
            + descriptions + RewindHandlers(context: context).routes + EncryptionHandlers(context: context).routes
        let discovery = [
            Route(.get, "/", .open, 300, run: Versions.list),
            Route(.get, "/v3", .open, run: Versions.list),
        ]
        let forCompute =
            RestorePointHandlers(context: context).routes + RewindHandlers(context: context).serverRoutes
            + Reimaging(context: context).serverRoutes
        let trash = TrashHandlers(context: context).routes + VolumeTrash(context: context).routes
        return discovery + DefaultTypeHandlers(context: context).routes
            + (below + forCompute + trash).map { $0.prefixed("/v3", $0.handler) }
            + below.map { route in
                route.prefixed("/v3/{project}") { call in
                    guard call["project"] == call.caller?.project?.id else {
                        throw Fault.invalid("Malformed request url")
                    }
                    return try route.handler(call)
                }
            }
    }

    private var descriptions: [Route] {
        [
            Route(.get, "/extensions", .anybody("volume:extensions"), run: Versions.extensions),
            Route(.get, "/resource_filters", .reader("volume:resource_filters"), .since(33), run: ResourceFilters.list),
        ]
    }

    private var volumes: [Route] {
        let handlers = VolumeHandlers(context: context)
        let actions =
            VolumeActions(context: context).all + Attaching(context: context).volumeActions
            + Reimaging(context: context).actions
        return [
            Route(.get, "/volumes", .reader("volume:get_all"), run: handlers.list),
            Route(.get, "/volumes/detail", .reader("volume:get_all"), run: handlers.listInDetail),
            Route(.get, "/volumes/summary", .reader("volume:get_all"), .since(12), run: handlers.summary),
            Route(.post, "/volumes", .member("volume:create"), 202, run: handlers.create),
            Route(.get, "/volumes/{id}", .reader("volume:get"), run: handlers.show),
            Route(.put, "/volumes/{id}", .member("volume:update"), run: handlers.update),
            Route(.delete, "/volumes/{id}", .member("volume:delete"), 202, run: handlers.delete(_:_:)),
            Route("/volumes/{id}/action", .reader("volume:get"), actions: actions),
            RecoveryHandler(context: context).route,
        ]
            + MetadataHandlers<Volume>(context: context).routes(
                "/volumes/{id}", read: .reader("volume:get_volume_metadata"),
                write: .member("volume:update_volume_metadata"))
    }

    private var snapshots: [Route] {
        let handlers = SnapshotHandlers(context: context)
        let list = Rule.reader("volume:get_all_snapshots")
        return [
            Route(.get, "/snapshots", list, run: handlers.list),
            Route(.get, "/snapshots/detail", list, run: handlers.listInDetail),
            Route(.post, "/snapshots", .member("volume:create_snapshot"), 202, run: handlers.create),
            Route(.get, "/snapshots/{id}", .reader("volume:get_snapshot"), run: handlers.show),
            Route(.put, "/snapshots/{id}", .member("volume:update_snapshot"), run: handlers.update),
            Route(.delete, "/snapshots/{id}", .member("volume:delete_snapshot"), 202) {
                try handlers.delete($0, isForced: false)
            },
            Route("/snapshots/{id}/action", .reader("volume:get_snapshot"), actions: handlers.actions),
        ]
            + MetadataHandlers<Snapshot>(context: context).routes(
                "/snapshots/{id}", read: .reader("volume:get_snapshot_metadata"),
                write: .member("volume:update_snapshot_metadata"))
    }

    private var backups: [Route] {
        let handlers = BackupHandlers(context: context)
        let records = BackupRecords(context: context)
        return [
            Route(.get, "/backups", .reader("backup:get_all"), run: handlers.list),
            Route(.get, "/backups/detail", .reader("backup:get_all"), run: handlers.listInDetail),
            Route(.get, "/os-backup-targets", .reader("backup:get_all"), run: handlers.targets),
            Route(.post, "/backups", .member("backup:create"), 202, run: handlers.create),
            Route(.get, "/backups/{id}", .reader("backup:get"), run: handlers.show),
            Route(.put, "/backups/{id}", .member("backup:update"), .since(9), run: handlers.update),
            Route(.delete, "/backups/{id}", .member("backup:delete"), 202) { try handlers.delete($0, isForced: false) },
            Route(.post, "/backups/{id}/restore", .member("backup:restore"), 202, run: handlers.restore),
            Route("/backups/{id}/action", .reader("backup:get"), actions: handlers.actions),
            Route(.get, "/backups/{id}/export_record", .admin("backup:export-import"), run: records.export),
            Route(.post, "/backups/import_record", .admin("backup:backup-import"), 201, run: records.import),
        ]
    }

    private var attachments: [Route] {
        let handlers = Attaching(context: context)
        let read = Rule.reader("volume:attachment_get")
        let complete = RouteAction(
            "os-complete", .member("volume:attachment_complete"), .since(44), run: handlers.complete)
        return [
            Route(.get, "/attachments", read, .since(27), run: handlers.list),
            Route(.get, "/attachments/detail", read, .since(27), run: handlers.listInDetail),
            Route(.post, "/attachments", .member("volume:attachment_create"), .since(27), run: handlers.create),
            Route(.get, "/attachments/{id}", read, .since(27), run: handlers.show),
            Route(.put, "/attachments/{id}", .member("volume:attachment_update"), .since(27), run: handlers.update),
            Route(.delete, "/attachments/{id}", .member("volume:attachment_delete"), .since(27), run: handlers.delete),
            Route("/attachments/{id}/action", read, .since(27), actions: [complete]),
        ]
    }
}
