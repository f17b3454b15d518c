import StorageWire

extension BucketSnapshots {
    /// Gives an empty bucket a base outside the store. Proxies take it for empty until their leases have ended.
    package func attach(foreign id: String) async throws(OperationError) {
        guard try await replace(foreign: nil, by: id) else { throw OperationError(.conflict, "The bucket has a base.") }
    }

    /// Returns `false` if the base is neither `old` nor `new`. So a bucket that has been filled stays without one.
    ///
    /// - Parameter new: `nil` detaches the base without a fill.
    func replace(foreign old: String?, by new: String?) async throws(OperationError) -> Bool {
        let wanted = new.map(BucketBase.foreign) ?? .filled
        let epoch = old == nil ? try await fenceEmptyBucket() : 0
        var isReplaced = false
        try await amendWithItems { catalog, head in
            let expected: [BucketBase?] = old.map { [.foreign($0)] } ?? [nil, .filled]
            isReplaced = expected.contains(head.base) || head.base == wanted
            guard isReplaced else { return [] }
            catalog.epoch = max(catalog.epoch, epoch)
            return [wanted.header]
        }
        return isReplaced
    }

    /// Whether a base of this bucket is outside the store, or has such a base below it.
    func readsOtherStore(through base: BucketBase?) async throws(OperationError) -> Bool {
        var base = base
        for _ in 0..<BucketBase.maxDepth {
            guard let parent = base?.parent else { break }
            let table = TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
            base = try await loop.replicas.read(table).head?.base
        }
        return base?.isForeign == true
    }

    /// Writers that do not know of the base are refused by the fence, and so leave their whiteouts too.
    private func fenceEmptyBucket() async throws(OperationError) -> UInt64 {
        let page = try await loop.replicas.page(table, after: UploadName.end, limit: 1)
        guard page.state.isLive, let head = page.state.head else { throw OperationError(.notFound) }
        try await requireSupport(head, .restore)
        guard page.rows.isEmpty, head.snapshots.visible.isEmpty else {
            throw OperationError(.conflict, "Only an empty bucket without snapshots can be served from another store.")
        }
        var epoch = head.snapshots.epoch + 1
        while case let highest = try await fence(table, at: epoch), highest > epoch { epoch = highest }
        return epoch
    }
}
