import StorageWire

/// Reads and changes the quota of an account or a bucket that its owner cannot change. Bound to its event loop.
package struct OperatorQuota {
    /// The quotas are `nil` where there is none.
    package struct Usage: Sendable {
        package let exists: Bool
        package let bytes, objects: Int64
        package let maxBytes, maxObjects: UInt64?
        /// What a bucket's owner has set. The lower quota applies.
        package let ownersMaxBytes, ownersMaxObjects: UInt64?
    }

    private let loop: ProxyLoop
    private let target: TableTarget

    package init(_ loop: ProxyLoop, account: [UInt8], bucket: [UInt8]?) {
        self.loop = loop
        target =
            bucket.map { TableTarget(cluster: loop.cluster, account: account, container: $0) }
            ?? TableTarget(cluster: loop.cluster, account: account)
    }

    private var names: (bytes: [StaticString], objects: StaticString) {
        target.isContainer
            ? ([Quotas.imposedBytes], Quotas.imposedCount)
            : (["X-Account-Quota-Bytes", Quotas.legacy], "X-Account-Quota-Count")
    }

    /// What counts towards the quota. Asks a majority of the replicas.
    package func usage() async throws(OperationError) -> Usage {
        let state = try await loop.replicas.read(target)
        let bytes =
            if target.isContainer { await QuotaLeftovers.counted(in: target, state, loop).bytes } else {
                max(0, await QuotaLeftovers.measure(target, loop).uncounted.values.reduce(state.bytes, &-))
            }
        return Usage(
            exists: state.isLive, bytes: bytes, objects: state.count,
            maxBytes: names.bytes.compactMap { state.head?.value(of: $0)?.decimal }.first,
            maxObjects: state.head?.value(of: names.objects)?.decimal,
            ownersMaxBytes: state.head?.value(of: Quotas.ownBytes)?.decimal,
            ownersMaxObjects: state.head?.value(of: Quotas.ownCount)?.decimal)
    }

    /// `nil` leaves a quota as it is, and a negative number removes it. Returns false for what has been deleted.
    package func set(bytes: Int64?, objects: Int64?) async throws(OperationError) -> Bool {
        func item(_ name: StaticString, _ value: Int64) -> ObjectHead.Header {
            ObjectHead.Header(name: Array("\(name)".utf8), value: value < 0 ? [] : Array("\(value)".utf8))
        }
        var items: [ObjectHead.Header] = []
        if let bytes { items = [item(names.bytes[0], bytes)] + names.bytes.dropFirst().map { item($0, -1) } }
        if let objects { items.append(item(names.objects, objects)) }
        // An account has no table before its first bucket.
        return try await loop.replicas.update(target, creates: !target.isContainer, metadata: items).timestamp != nil
    }
}
