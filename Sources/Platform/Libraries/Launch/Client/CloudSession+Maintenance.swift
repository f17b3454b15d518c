import PlatformKit
package import ServiceAPI

extension CloudSession {
    package func maintenance(of node: String) throws -> MaintenanceProgress {
        try get(MaintenanceProgress.self, .compute, "/ringfort/nodes/\(node)/maintenance")
    }

    /// Whether the cloud was unreachable or unavailable, so that a request is worth repeating.
    package static func isTemporary(_ error: any Error) -> Bool {
        (error as? Refusal)?.status == 503 || (error as? LaunchError)?.isTemporary == true
    }
}
