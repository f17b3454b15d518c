package import PlatformKit

/// The network agent of a host.
package struct NetworkAgentView: Document {
    /// What the host has reported.
    package struct Configurations: Document {
        package var chassisName = ""
        package var physicalNetworks: [String] = []
        package var tunnelAddress = ""
        @Field("runs_ovn_databases") package var runsOVNDatabases = false
        package var underlayMTU: Int?

        package init() {}
    }

    package static let envelope: Envelope = "agent"

    @Field package var id: ResourceID<NetworkAgentView>
    package var description = ""
    package var host = ""
    package var agentType = ""
    package var binary = "ovn-controller"
    package var topic = "n/a"
    package var availabilityZone = ""
    package var adminStateUp = true
    package var alive = false
    // In UTC, as in `2030-01-31 14:05:00`.
    package var createdAt = ""
    package var startedAt = ""
    package var heartbeatTimestamp = ""
    package var configurations = Configurations()

    package init() {}
}
