package import Hypervisor
package import JSON
package import Messaging
package import PlatformKit

/// What the compute service needs from the node that it runs on.
package struct ComputeConfiguration: Sendable {
    /// The path or URL of the database.
    let database: String
    let nodeID: String
    let hostName: String
    /// Where other nodes reach this one.
    let address: String
    /// `nil` on a node that runs no guests.
    let driver: (any HypervisorDriver)?
    /// Another service by name, if it runs.
    let service: @Sendable (_ name: String) -> LocalService?
    let caller: @Sendable (_ token: String) throws -> Caller?
    let bus: @Sendable () -> any MessageBus
    /// Returns whether the notification was delivered.
    let publish: @Sendable (JSONValue) -> Bool
    let work: LongWork

    package init(
        database: String, nodeID: String, hostName: String, address: String, driver: (any HypervisorDriver)?,
        service: @escaping @Sendable (_ name: String) -> LocalService?,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?, bus: @escaping @Sendable () -> any MessageBus,
        publish: @escaping @Sendable (JSONValue) -> Bool, work: @escaping LongWork
    ) {
        self.database = database
        self.nodeID = nodeID
        self.hostName = hostName
        self.address = address
        self.driver = driver
        self.service = service
        self.caller = caller
        self.bus = bus
        self.publish = publish
        self.work = work
    }
}
