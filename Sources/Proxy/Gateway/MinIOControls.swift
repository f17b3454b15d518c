/// What a node of `minio server` gives to its APIs.
package struct MinIOControls: Sendable {
    /// Returns the new value of a setting, given the present one.
    package typealias Edit = @Sendable (String) throws -> String
    /// Gets the new value, on any thread.
    package typealias Completion = @Sendable (Result<String, any Error>) -> Void

    /// `MINIO_STS_DURATION`, in seconds. It overrides what a client asks for.
    package let sessionLifetime: UInt64?
    /// Changes `notifications.targets` for the whole cluster.
    package let editTargets: @Sendable (@escaping Edit, @escaping Completion) -> Void

    package init(
        sessionLifetime: UInt64?, editTargets: @escaping @Sendable (@escaping Edit, @escaping Completion) -> Void
    ) {
        self.sessionLifetime = sessionLifetime
        self.editTargets = editTargets
    }
}
