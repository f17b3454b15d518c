extension BucketPermit {
    /// The bucket's space and its history.
    package func usageReport() async throws -> UsageReport {
        try await UsageReporter(loop).bucket(name, of: account)
    }
}

extension AccountPermit {
    /// The space of the buckets that the requester's own policies let them list or locate.
    package func usageReport() async throws -> UsageReport {
        try await UsageReporter(loop).account(account) { try await shows($0) }
    }
}
