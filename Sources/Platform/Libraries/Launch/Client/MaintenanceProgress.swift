/// How far a node's host has been emptied for its maintenance, or filled again.
package struct MaintenanceProgress: Decodable {
    package struct StuckServer: Decodable, CustomStringConvertible {
        let id, name, reason: String

        package var description: String { "\(name) (\(id)): \(reason)".printable }
    }

    /// The service explains no more.
    package static let maxStuckServers = 50

    package let enabled, applied, hostUp: Bool
    /// `nil` if the node is no hypervisor.
    package let host: String?
    package let servers, serversToReturn: Int
    package let stuckServers: [StuckServer]
}

extension CloudSession {
    package func maintenance(of node: String) throws -> MaintenanceProgress {
        try send(.compute, "GET", "/ringfort/nodes/\(node)/maintenance").decoded("maintenance")
    }

    /// Whether the cloud was unreachable or unavailable, so that a request is worth repeating.
    package static func isTemporary(_ error: any Error) -> Bool {
        (error as? Refusal)?.status == 503 || (error as? LaunchError)?.isTemporary == true
    }
}
