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
            + TransferHandlers(context: context).routes("/os-volume-transfer", since: nil)
            + TransferHandlers(context: context).routes("/volume-transfers", since: Microversion(3, 55))
            + descriptions + RewindHandlers(context: context).routes
        let discovery = [
            Route("GET", "/", .open) { Versions.list($0, status: 300) },
            Route("GET", "/v3", .open) { Versions.list($0, status: 200) },
        ]
        let forCompute =
            RestorePointHandlers(context: context).routes + RewindHandlers(context: context).serverRoutes
            + Reimaging(context: context).serverRoutes
        return discovery + DefaultTypeHandlers(context: context).routes
            + (below + forCompute).map { $0.prefixed("/v3", $0.handler) }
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
            Route("GET", "/extensions", .anybody("volume:extensions"), Versions.extensions),
            Route(
                "GET", "/resource_filters", .reader("volume:resource_filters"), since: Microversion(3, 33),
                ResourceFilters.list),
        ]
    }

    private var volumes: [Route] {
        let handlers = VolumeHandlers(context: context)
        let actions =
            VolumeActions(context: context).all + Attaching(context: context).volumeActions
            + Reimaging(context: context).actions
        return [
            Route("GET", "/volumes", .reader("volume:get_all")) { try handlers.list($0, inDetail: false) },
            Route("GET", "/volumes/detail", .reader("volume:get_all")) { try handlers.list($0, inDetail: true) },
            Route("GET", "/volumes/summary", .reader("volume:get_all"), since: Microversion(3, 12), handlers.summary),
            Route("POST", "/volumes", .member("volume:create"), handlers.create),
            Route("GET", "/volumes/{id}", .reader("volume:get"), handlers.show),
            Route("PUT", "/volumes/{id}", .member("volume:update"), handlers.update),
            Route("DELETE", "/volumes/{id}", .member("volume:delete")) { try handlers.delete($0) },
            Route("POST", "/volumes/{id}/action", .reader("volume:get"), actions: actions),
        ]
            + MetadataHandlers<Volume>(context: context).routes(
                "/volumes/{id}", read: .reader("volume:get_volume_metadata"),
                write: .member("volume:update_volume_metadata"))
    }

    private var snapshots: [Route] {
        let handlers = SnapshotHandlers(context: context)
        let list = Rule.reader("volume:get_all_snapshots")
        return [
            Route("GET", "/snapshots", list) { try handlers.list($0, inDetail: false) },
            Route("GET", "/snapshots/detail", list) { try handlers.list($0, inDetail: true) },
            Route("POST", "/snapshots", .member("volume:create_snapshot"), handlers.create),
            Route("GET", "/snapshots/{id}", .reader("volume:get_snapshot"), handlers.show),
            Route("PUT", "/snapshots/{id}", .member("volume:update_snapshot"), handlers.update),
            Route("DELETE", "/snapshots/{id}", .member("volume:delete_snapshot")) {
                try handlers.delete($0, isForced: false)
            },
            Route("POST", "/snapshots/{id}/action", .reader("volume:get_snapshot"), actions: handlers.actions),
        ]
            + MetadataHandlers<Snapshot>(context: context).routes(
                "/snapshots/{id}", read: .reader("volume:get_snapshot_metadata"),
                write: .member("volume:update_snapshot_metadata"))
    }

    private var backups: [Route] {
        let (handlers, records) = (BackupHandlers(context: context), BackupRecords(context: context))
        return [
            Route("GET", "/backups", .reader("backup:get_all")) { try handlers.list($0, inDetail: false) },
            Route("GET", "/backups/detail", .reader("backup:get_all")) { try handlers.list($0, inDetail: true) },
            Route("GET", "/os-backup-targets", .reader("backup:get_all"), handlers.targets),
            Route("POST", "/backups", .member("backup:create"), handlers.create),
            Route("GET", "/backups/{id}", .reader("backup:get"), handlers.show),
            Route("PUT", "/backups/{id}", .member("backup:update"), since: Microversion(3, 9), handlers.update),
            Route("DELETE", "/backups/{id}", .member("backup:delete")) { try handlers.delete($0, isForced: false) },
            Route("POST", "/backups/{id}/restore", .member("backup:restore"), handlers.restore),
            Route("POST", "/backups/{id}/action", .reader("backup:get"), actions: handlers.actions),
            Route("GET", "/backups/{id}/export_record", .admin("backup:export-import"), records.export),
            Route("POST", "/backups/import_record", .admin("backup:backup-import"), records.import),
        ]
    }

    private var attachments: [Route] {
        let handlers = Attaching(context: context)
        let (read, version) = (Rule.reader("volume:attachment_get"), Microversion(3, 27))
        let complete = Action("os-complete", .member("volume:attachment_complete"), since: 44, handlers.complete)
        return [
            Route("GET", "/attachments", read, since: version) { try handlers.list($0, inDetail: false) },
            Route("GET", "/attachments/detail", read, since: version) { try handlers.list($0, inDetail: true) },
            Route("POST", "/attachments", .member("volume:attachment_create"), since: version, handlers.create),
            Route("GET", "/attachments/{id}", read, since: version, handlers.show),
            Route("PUT", "/attachments/{id}", .member("volume:attachment_update"), since: version, handlers.update),
            Route("DELETE", "/attachments/{id}", .member("volume:attachment_delete"), since: version, handlers.delete),
            Route("POST", "/attachments/{id}/action", read, since: version, actions: [complete]),
        ]
    }
}
