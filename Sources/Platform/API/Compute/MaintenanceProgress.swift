package import PlatformKit

/// How far a node's host has been emptied for its maintenance, or filled again.
package struct MaintenanceProgress: Document {
    /// A server that cannot leave the host.
    package struct StuckServer: Document {
        @Field package var id: ServerID
        package var name = ""
        package var reason = ""

        package init() {}
    }

    package static let envelope: Envelope = "maintenance"
    /// The service explains no more.
    package static let maxStuckServers = 50

    package var enabled = false
    package var applied = false
    /// `nil` if the node is no hypervisor.
    package var host: String?
    package var hostUp = false
    package var servers = 0
    package var serversToReturn = 0
    package var stuckServers: [StuckServer] = []

    package init() {}
}
