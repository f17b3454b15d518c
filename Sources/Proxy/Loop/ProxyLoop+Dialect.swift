package import StorageWire

extension ProxyLoop {
    /// Whether `minio server` has ever run this store.
    package var isInMinIOsPlace: Bool {
        policySubjects?.hasMinIORoot(now: timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond) ?? false
    }

    /// That of a new bucket whose creator names none.
    package var standardDialect: BucketDialect { settings?.dialect ?? (isInMinIOsPlace ? .minio : .amazon) }

    /// What a new bucket has to store for its dialect.
    package func items(for dialect: BucketDialect) -> [ObjectHead.Header] {
        dialect != .amazon || isInMinIOsPlace ? [dialect.available(in: cluster).item] : []
    }

    /// In MinIO's place, a bucket that has no dialect ignores ACLs too, without being written to.
    func addingImpliedDialect(to state: TableState) -> TableState {
        guard let head = state.head, !head.container.isEmpty, head.storedItem(S3Item.dialect) == nil, isInMinIOsPlace
        else { return state }
        var state = state
        let item = BucketDialect.minioWithExactKeys.item
        state.head?.metadata.removeAll { $0.name == item.name }
        state.head?.metadata.append(TableHead.Item(name: item.name, value: item.value, timestamp: head.created))
        return state
    }
}
