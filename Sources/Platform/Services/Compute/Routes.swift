import PlatformKit
import ServiceAPI

/// The whole API. Paths are below `/v2.1` and also below `/v2.1/{project}`.
struct Routes {
    /// Each can be a condition that is tried on every row.
    private static let maxParameters = 100

    let context: Context

    var all: [Route] {
        let groups: [[Route]] = [
            Versions.extensionRoutes, ServerHandlers(context: context).routes, ServerDetails(context: context).routes,
            ServerLabels(context: context).routes, VolumeAttachments(context: context).routes,
            PortAttachments(context: context).routes, DiagnosticsHandlers(context: context).routes,
            ConsoleHandlers(context: context).routes,
            ActionHistory(context: context).routes, MigrationHandlers(context: context).routes,
            FlavorHandlers(context: context).routes, KeyPairHandlers(context: context).routes,
            GroupHandlers(context: context).routes, HostHandlers(context: context).routes,
            AggregateHandlers(context: context).routes, QuotaHandlers(context: context).routes,
            UsageReports(context: context).routes, LegacyHostHandlers(context: context).routes,
            StorageProxies(context: context).routes, ChannelHandlers(context: context).routes,
            NetworkProxies(context: context).routes, ExternalEvents(context: context).routes,
            CDROMHandlers(context: context).routes, NodeHandlers(context: context).routes,
            RestorePointKind.allCases.flatMap { RestorePointHandlers(context: context, kind: $0).routes },
            RollbackHandlers(context: context).routes, RootDiskHandlers(context: context).routes,
            ScheduleHandlers(context: context).routes, TaskHandlers(context: context).routes,
            AttachedBackupHandlers(context: context).routes, EncryptionHandlers(context: context).routes,
            HardwareHandlers(context: context).routes, LastBackups(context: context).routes,
            TrashHandlers(context: context).routes,
            HypervisorHandlers(context: context).routes, ImageProxies(context: context).routes,
            [Route("/servers/{id}/action", .reader("servers:show"), actions: serverActions)],
        ]
        let below = groups.flatMap { $0 }.map { route in
            route.prefixed("") { call in
                guard call.query.count <= Self.maxParameters else {
                    throw Fault.invalid("number of query parameters", "It must be from 0 to \(Self.maxParameters).")
                }
                var reply = try route.handler(call)
                reply.headers.append(("x-compute-request-id", call.id))
                return reply
            }
        }
        return Versions.routes + below.map { $0.prefixed("/v2.1", $0.handler) }
            + below.map { route in
                route.prefixed("/v2.1/{project}") { call in
                    guard call["project"] == call.caller?.project?.id else {
                        // What cannot be a project id is a path that this API does not have.
                        let isID = call["project"].allSatisfy { $0.isHexDigit || $0 == "-" }
                        throw isID ? Fault.invalid("Malformed request URL") : Fault.notFound("Path", call["project"])
                    }
                    return try route.handler(call)
                }
            }
    }

    private var serverActions: [RouteAction] {
        let groups: [[RouteAction]] = [
            PowerActions(context: context).all, ImageActions(context: context).all,
            SnapshotActions(context: context).all,
            MigrationActions(context: context).all, ConsoleHandlers(context: context).actions,
            ServerDetails(context: context).actions, NetworkProxies(context: context).actions,
        ]
        return groups.flatMap { $0 }
    }
}
