package import Cryptography
package import JSON
package import Logging
package import PlatformKit
import SQL

/// What the orchestration service needs from its node.
package struct OrchestrationConfiguration: Sendable {
    /// Header names are in lower case.
    package typealias StoreResponse = (status: Int, headers: [String: String], body: [UInt8])
    package typealias ObjectStore =
        @Sendable (_ method: String, _ path: String, _ headers: [String: String]) throws -> StoreResponse

    let database, nodeID, host, version: String
    let clusterKey: ClusterKey
    let caller: @Sendable (_ token: String) throws -> Caller?
    /// Issues a token with the rights of a trust; `nil` if the trust is gone.
    let trustToken: @Sendable (_ trustID: String) throws -> String?
    /// Another service by name; `nil` if it is not running.
    let service: @Sendable (_ name: String) -> LocalService?
    let objectStore: ObjectStore
    /// Downloads under the address rules for users' URLs.
    let pages: any WebPages
    /// Sends a notification; false if it is to be offered again later.
    let publish: @Sendable (JSONValue) -> Bool
    let world: World

    package init(
        database: String, nodeID: String, host: String, version: String, clusterKey: ClusterKey,
        caller: @escaping @Sendable (String) throws -> Caller?,
        trustToken: @escaping @Sendable (String) throws -> String?,
        service: @escaping @Sendable (String) -> LocalService?,
        objectStore: @escaping ObjectStore, pages: any WebPages, publish: @escaping @Sendable (JSONValue) -> Bool,
        world: World
    ) {
        self.world = world
        (self.host, self.pages, self.publish) = (host, pages, publish)
        (self.database, self.nodeID, self.version, self.clusterKey) = (database, nodeID, version, clusterKey)
        (self.caller, self.trustToken, self.service, self.objectStore) = (caller, trustToken, service, objectStore)
    }
}

/// OpenStack's orchestration API (Heat v1): stacks of resources from templates.
package final class OrchestrationService: Sendable {
    let engine: Engine

    package init(_ configuration: OrchestrationConfiguration, logger: Logger) throws {
        engine = try Engine(configuration, logger: logger)
    }

    /// The routes and how errors look.
    package var service: Service {
        var service = Service(
            name: "orchestration", routes: Routes(engine: engine).all, dialect: .heat,
            caller: engine.configuration.caller,
            challenge: { _ in "Keystone" }, fault: { FaultView($0, title: $1) })
        service.owners = ["stacks": .row(engine.store.database, table: Stack.table)]
        service.maxBodyDepth = Limits.valueDepth
        return service
    }

    /// Starts the background work. The caller stops the tasks before it closes the service, also if this throws.
    package func startTasks() throws -> [PeriodicTask] {
        try engine.start()
        return try engine.chores.start(logger: engine.logger)
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String { try engine.store.database.changeMark() }

    /// Operations that are stuck.
    package var healthChecks: [HealthCheck] { [engine.healthCheck, .writes(of: "stack", to: engine.store.database)] }

    /// Operations that are in progress go on after the next start, or on another node.
    package func close() { engine.close() }
}
