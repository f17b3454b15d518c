package import Cryptography
package import JSON
package import Messaging
package import PlatformKit

/// What the compute service needs from the node that it runs on.
package struct ComputeConfiguration: Sendable {
    /// Sends a request to a guest on the host with this address, and returns the response with the same `id`.
    package typealias Channel =
        @Sendable (_ request: JSONValue, _ guest: String, _ address: String, _ seconds: Int) throws -> JSONValue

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
    let bus: @Sendable () -> any MessageBus
    /// Returns whether the notification was delivered.
    let publish: @Sendable (JSONValue) -> Bool
    let work: LongWork
    let world: World

    package init(
        database: String, nodeID: String, hostName: String, address: String, clusterKey: ClusterKey,
        channel: @escaping Channel, service: @escaping @Sendable (_ name: String) -> LocalService?,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?, bus: @escaping @Sendable () -> any MessageBus,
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
        self.bus = bus
        self.publish = publish
        self.work = work
        self.world = world
    }
}
