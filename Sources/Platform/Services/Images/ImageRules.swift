import PlatformKit
import SQL

/// The access rules that apply to all routes of the image service, as in Glance's default policy.
struct ImageRules: Sendable {
    let images: ImageStore

    /// Requires a project-scoped token, and returns 404 instead of 403 for what the caller cannot see.
    func apply(to route: Route) -> Route {
        guard !route.rule.isOpen, !Self.describesService(route.path) else { return route }
        var route = route
        route.rule.accepts = { caller, _ in caller.project != nil }
        if route.path.hasPrefix("/v2/images/{id}") || route.path.hasPrefix("/v2/stores/") {
            route.rule.beforeRefusal = { call in
                _ = try images.database.read { try images.find(Self.withoutOtherScopes(call), .see, $0) }
            }
        } else if route.path.hasPrefix("/v2/metadefs/namespaces/{namespace}") {
            route.rule.beforeRefusal = { call in
                _ = try images.database.read {
                    try Namespaces(images: images).find(Self.withoutOtherScopes(call), $0).name
                }
            }
        }
        return route
    }

    private static func describesService(_ path: String) -> Bool {
        path.hasPrefix("/v2/schemas/") || path == "/v2/info/import" || path == "/v2/info/stores"
    }

    /// A caller outside any project sees only what is public, whatever their roles.
    private static func withoutOtherScopes(_ call: Call) -> Call {
        call.caller?.project != nil ? call : Call(head: call.head, parameters: call.parameters, base: call.base)
    }
}
