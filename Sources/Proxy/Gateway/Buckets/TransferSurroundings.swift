import S3Protocol
import StorageWire

/// Finds what prevents a `BucketTransfer` outside the bucket: the new owner's quota, and the old owner's other buckets.
struct TransferSurroundings {
    let loop: ProxyLoop
    let source: TableTarget

    private static let (pageSize, width, maxObstacles) = (1000, 8, 20)

    func exceededQuotas(of owner: [UInt8]) async throws -> [String] {
        let bucket = try await loop.read(source)
        let account = try await loop.read(TableTarget(cluster: loop.cluster, account: owner))
        guard let head = bucket.head else { return [] }
        let policy = loop.cluster.policies.first { $0.index == head.policy }?.name ?? ""
        let quotas = Quotas(container: head, account: account.head, policy: policy)
        func isExceeded(_ quota: Quota, beside used: Quota.Usage) -> Bool {
            let total = Quota.total([used, (bucket.bytes, bucket.count)])
            return UInt64(clamping: total.bytes) > quota.bytes ?? .max
                || UInt64(clamping: total.count) > quota.count ?? .max
        }
        if isExceeded(quotas.account, beside: (account.bytes, account.count)) {
            return ["It does not fit into the new owner's quota."]
        }
        guard !quotas.policy.isEmpty else { return [] }
        var used: Quota.Usage = (0, 0)
        try await forEachPage(of: TableTarget(cluster: loop.cluster, account: owner)) { rows in
            for row in rows where row.policy == head.policy { used = Quota.total([used, (row.bytes, row.count)]) }
        }
        return isExceeded(quotas.policy, beside: used)
            ? ["It does not fit into the new owner's quota for its storage policy."] : []
    }

    /// What would lose its bytes. Lists all other buckets of the old owner.
    func dependents() async throws -> [String] {
        var found: [String] = []
        try await forEachPage(of: TableTarget(cluster: loop.cluster, account: source.account)) { buckets in
            for bucket in buckets where bucket.name != source.container && found.count < Self.maxObstacles {
                if let reason = try await dependence(of: bucket.name) { found.append(reason) }
            }
        }
        return found
    }

    private func dependence(of bucket: [UInt8]) async throws -> String? {
        let table = TableTarget(cluster: loop.cluster, account: source.account, container: bucket)
        let (state, name) = (try await loop.read(table), String(decoding: bucket, as: UTF8.self))
        guard state.isLive, let head = state.head else { return nil }
        if case .archived(let archive, _) = Versioning(head), archive == source.container {
            return "It holds the old versions of \(name)."
        }
        if head.replication?.rules.contains(where: { $0.remote == nil && $0.bucket == source.container }) == true {
            return "It gets the replicas of \(name)."
        }
        if let logging = head.logging, logging.account == source.account, logging.bucket == source.container {
            return "It gets the access logs of \(name)."
        }
        var dependent: [UInt8]?
        try await forEachPage(of: table) { rows in
            let candidates = dependent == nil ? rows.filter(Self.mayRefer) : []
            try await loop.executor.forEach(candidates.count, width: Self.width) { index in
                let place = ObjectTarget(
                    cluster: loop.cluster, policy: candidates[index].policy, account: source.account, container: bucket,
                    object: candidates[index].name)
                guard let place else { throw StorageFailure.unknownPolicy }
                guard let object = try await TransferredObject(loop, place), !object.isExpired else { return }
                if try await refersHere(object) { dependent = object.head.clientName }
            }
        }
        return dependent.map {
            "It holds the segments or the target of \(name)/\(String(decoding: $0, as: UTF8.self))."
        }
    }

    /// A listing does not show dynamic large objects, so every empty object is looked at.
    private static func mayRefer(_ row: TableRow) -> Bool {
        guard !row.name.starts(with: [0, 0]), let type = row.storedType, type.version == nil else { return false }
        return type.whole.map { $0.upload == nil } ?? (type.link != nil || row.bytes == 0)
    }

    private func refersHere(_ object: TransferredObject) async throws -> Bool {
        func isHere(_ path: [UInt8]) -> Bool {
            PercentEncoding.decoded(path).starts(with: source.container + [UInt8(ascii: "/")])
        }
        if let link = object.head.link {
            let account = link.account.map { PercentEncoding.decoded($0) } ?? source.account
            return account == source.account && isHere(link.path)
        }
        if let manifest = object.head.dynamicManifest, isHere(manifest) { return true }
        return try await object.segments().contains { $0.container == source.container }
    }

    private func forEachPage(of table: TableTarget, _ visit: ([TableRow]) async throws -> Void) async throws {
        var marker: [UInt8]? = []
        while let after = marker {
            let page = try await loop.executor.wait {
                TablePage.read(loop, table, after: after, limit: Self.pageSize, completion: $0)
            }.get()
            try await visit(page.rows)
            marker = page.next
        }
    }
}
