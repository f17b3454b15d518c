extension Call {
    /// A dry run has passed all checks.
    struct DryRunEnd: Error {}

    /// Call it last in the request's transaction, which a dry run then rolls back.
    package func endIfDryRun() throws { if isDryRun { throw DryRunEnd() } }
}
