import PlatformKit

/// The whole API.
struct Routes {
    let context: Context

    /// Stands for the token's project in a path that names none.
    private static let ownProject = "-"
    private static let collections = [
        "instances", "backups", "configurations", "datastores", "flavors", "limits", "mgmt", "trash",
    ]

    /// Lets clients leave the project out of a path.
    static func resolve(_ path: [String]) -> [String] {
        path.count > 1 && collections.contains(path[1]) ? [path[0], ownProject] + path.dropFirst() : path
    }

    var all: [Route] {
        let groups: [[Route]] = [
            InstanceHandlers(context: context).routes, InstanceActions(context: context).routes,
            ContentHandlers(context: context).routes, LogHandlers(context: context).routes,
            BackupHandlers(context: context).routes, ConfigurationHandlers(context: context).routes,
            DatastoreHandlers(context: context).routes, DatastoreRegistration(context: context).routes,
            QuotaHandlers(context: context).routes, RestoreHandlers(context: context).routes,
            InsightHandlers(context: context).routes,
        ]
        let scoped = groups.joined().map { route in
            var route = route.prefixed("/v1.0/{project}", route.handler)
            route.rule.accepts = { [accepts = route.rule.accepts] caller, call in
                accepts(caller, call)
                    && caller.project.map { [$0.id, Self.ownProject].contains(call["project"]) } ?? false
            }
            return route
        }
        return scoped + [Route(.get, "/", .open, run: versions), Route(.get, "/v1.0", .open, run: version)]
    }

    private func versions(_ call: Call) -> [VersionView] { [version(call)] }
    private func version(_ call: Call) -> VersionView { VersionView(links: [LinkView("self", "\(call.base)/v1.0/")]) }
}

/// The one version of the API.
private struct VersionView: Document {
    static let envelope: Envelope = "version"

    var id = "v1.0"
    var status = "CURRENT"
    var updated = "2012-08-01T00:00:00Z"
    var links: [LinkView] = []
}

extension Rule {
    /// Anyone with a role that may look at the project.
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in !caller.roles.isDisjoint(with: ["reader", "member", "manager"]) }
    }

    /// Administrators of the cloud.
    static func admin(_ action: String) -> Rule { Rule(action) }
}
