package import Cryptography
package import JSON
package import PlatformKit
package import ServiceAPI

/// What the compute service needs from the node that it runs on.
package struct ComputeConfiguration: Sendable {
    /// Sends a request to a guest on the host with this address, and returns the response with the same `id`.
    package typealias Channel =
        @Sendable (_ request: JSONValue, _ guest: String, _ address: String, _ seconds: Int) throws -> JSONValue

    /// Sends a command to the agent of another host, and returns its response.
    package typealias Agents = @Sendable (_ command: JSONValue, _ host: String, _ address: String) throws -> JSONValue

    /// The path or URL of the database.
    let database: String
    let nodeID: String
    let hostName: String
    /// Where other nodes reach this one.
    let address: String
    let clusterKey: ClusterKey
    let channel: Channel
    /// Another service by name, if it runs.
    let service: @Sendable (_ name: String) -> LocalService?
    let caller: @Sendable (_ token: String) throws -> Caller?
    let agents: Agents
    let cluster: any ClusterView
    /// Returns whether the notification was delivered.
    let publish: @Sendable (JSONValue) -> Bool
    let work: LongWork
    let world: World

    package init(
        database: String, nodeID: String, hostName: String, address: String, clusterKey: ClusterKey,
        channel: @escaping Channel, service: @escaping @Sendable (_ name: String) -> LocalService?,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?, agents: @escaping Agents,
        cluster: any ClusterView,
        publish: @escaping @Sendable (JSONValue) -> Bool, work: @escaping LongWork, world: World
    ) {
        self.database = database
        self.nodeID = nodeID
        self.hostName = hostName
        self.address = address
        self.clusterKey = clusterKey
        self.channel = channel
        self.service = service
        self.caller = caller
        self.agents = agents
        self.cluster = cluster
        self.publish = publish
        self.work = work
        self.world = world
    }
}
