/// The compute service's report on a node that is being emptied for its maintenance, or filled again.
package struct HostMaintenance: Decodable {
    /// A server that cannot leave the host.
    package struct StuckServer: Decodable {
        package let id, name, reason: String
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
    package func maintenance(of node: String) throws -> HostMaintenance {
        try send(.compute, "GET", "/ringfort/nodes/\(node)/maintenance").decoded("maintenance")
    }

    /// Whether the cloud was unreachable or unavailable, so that a request is worth repeating.
    package static func isTemporary(_ error: any Error) -> Bool {
        (error as? Refusal)?.status == 503 || (error as? LaunchError)?.isTemporary == true
    }
}
