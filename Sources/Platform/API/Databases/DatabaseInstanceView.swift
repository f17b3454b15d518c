/// A database instance, as other services see it.
package struct DatabaseInstanceView: Decodable, Sendable {
    /// Where it keeps its data.
    package struct Volume: Decodable, Sendable {
        /// In GiB.
        package let size: Int
    }

    /// The flavor of its server.
    package struct Flavor: Decodable, Sendable {
        package let id: String
    }

    /// What is wrong with it, or why its last operation has failed.
    package struct Failure: Decodable, Sendable {
        package let message: String
    }

    /// Its task, or else its health.
    package let status: String
    package let volume: Volume
    package let flavor: Flavor
    package let fault: Failure?

    /// Whether it has no task and takes requests.
    package var isReady: Bool { ["ACTIVE", "RESTART_REQUIRED", "BLOCKED"].contains(status) }
    package var hasFailed: Bool { status == "ERROR" }
}
