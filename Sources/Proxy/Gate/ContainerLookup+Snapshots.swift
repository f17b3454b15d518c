import StorageWire

/// Finds the read-only buckets that show snapshots; see `SnapshotName`.
extension ContainerLookup {
    /// So many buckets with the same beginning are searched for the one that a short alias means.
    private static let maxCandidates = 1_000

    /// Like `container`, also for `BUCKET--at-NAME`. A container that has this very name wins.
    func containerOrSnapshot(_ name: [UInt8], in account: [UInt8]) async throws -> ContainerFacts? {
        guard let (stem, snapshot) = SnapshotName.split(name) else { return try await container(name, in: account) }
        if let known = cachedContainer(stem, in: account)?.knownView(addressedAs: snapshot) { return known }
        if let real = try await container(name, in: account) { return real }
        if let view = try await view(snapshot, of: stem, in: account) { return view }
        guard let long = try await expand(stem, in: TableTarget(cluster: loop.cluster, account: account)) else {
            return nil
        }
        return try await view(snapshot, of: long, in: account)
    }

    /// - Parameter snapshot: see `SnapshotCatalog.snapshot(addressedAs:)`.
    func view(_ snapshot: String, of name: [UInt8], in account: [UInt8]) async throws -> ContainerFacts? {
        guard let cached = try await container(name, in: account) else { return nil }
        if let view = cached.view(addressedAs: snapshot) { return view }
        // Another proxy may just have taken it.
        return try await readContainer(name, in: account)?.view(addressedAs: snapshot)
    }

    /// The name that a short alias stands for, in a table that lists buckets.
    func expand(_ stem: [UInt8], in table: TableTarget) async throws -> [UInt8]? {
        guard let prefix = SnapshotName.prefix(ofStem: stem) else { return nil }
        let query = ListTable(table: table.address(0), limit: Self.maxCandidates, prefix: prefix)
        return try await loop.replicas.page(table, query).rows.first { SnapshotName.stem(of: $0.name) == stem }?.name
    }
}
