import Access
import S3Protocol
import StorageWire

/// Finds what a `BucketTransfer` affects outside the bucket: the new owner's quota, and other buckets.
struct TransferSurroundings {
    let loop: ProxyLoop
    let source: TableTarget

    private static let (pageSize, width, maxObstacles) = (1000, 32, 20)

    func exceededQuotas(of owner: [UInt8]) async throws(OperationError) -> [String] {
        var bucket = try await loop.replicas.read(source)
        let account = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: owner))
        guard let head = bucket.head else { return [] }
        if head.base != nil { bucket = try await loop.listings.recount(source, bucket, waits: true) }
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

    /// The access logs and symlinks of other accounts that lead to the bucket. Lists all the given buckets.
    ///
    /// Anyone can make a symlink to it, so those are only named, and prevent nothing.
    func references(from buckets: [TableTarget]) async throws(OperationError) -> (obstacles: [String], losses: [String])
    {
        guard let own = try await loop.replicas.read(source).head else { return ([], []) }
        var (obstacles, losses) = ([String](), [String]())
        for table in buckets where table.account != source.account {
            let state = try await loop.replicas.read(table)
            guard state.isLive, let head = state.head else { continue }
            let name = String(decoding: table.account + [UInt8(ascii: "/")] + table.container, as: UTF8.self)
            if let logging = head.logging, logging.account == source.account, logging.bucket == source.container,
                own.takesLog(logging, ofBucket: table.container, account: table.account)
            {
                obstacles.append("It gets the access logs of \(name).")
            }
            var links = 0
            try await forEachPage(of: table) { rows in
                links += rows.count { row in row.storedType?.link.map { leadsHere($0, from: table.account) } ?? false }
            }
            if links > 0 { losses.append("\(links == 1 ? "a symlink" : "\(links) symlinks") to it in \(name)") }
        }
        return (Array(obstacles.prefix(Self.maxObstacles)), losses)
    }

    /// What would lose its bytes. Lists all other buckets of the old owner.
    ///
    /// - Parameter time: of an earlier search. Objects with bytes that have not changed since then are skipped.
    func dependents(since time: Timestamp) async throws(OperationError) -> [String] {
        var found: [String] = []
        let snapshots = try await loop.replicas.read(source).head?.snapshots.visible ?? []
        if let shared = snapshots.first(where: { $0.origin == .segments || !$0.segments.isEmpty }) {
            found.append("Its snapshot \(shared.name) is shared between a bucket and its container of segments.")
        }
        try await forEachPage(of: TableTarget(cluster: loop.cluster, account: source.account)) {
            buckets async throws(OperationError) in
            for bucket in buckets where bucket.name != source.container && found.count < Self.maxObstacles {
                if let reason = try await dependence(of: bucket.name, since: time) { found.append(reason) }
            }
        }
        return found
    }

    private func dependence(of bucket: [UInt8], since time: Timestamp) async throws(OperationError) -> String? {
        let table = TableTarget(cluster: loop.cluster, account: source.account, container: bucket)
        let (state, name) = (try await loop.replicas.read(table), String(decoding: bucket, as: UTF8.self))
        guard state.isLive, let head = state.head, !head.isRetired else { return nil }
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
        try await forEachPage(of: table) { rows async throws(OperationError) in
            let candidates = dependent == nil ? rows.filter { Self.mayRefer($0, since: time) } : []
            try await loop.executor.forEach(candidates.count, width: Self.width) { index async throws(OperationError) in
                let place = ObjectTarget(
                    cluster: loop.cluster, policy: candidates[index].policy, account: source.account, container: bucket,
                    object: candidates[index].name)
                guard let place else { throw OperationError(StorageFailure.unknownPolicy) }
                guard let object = try await TransferredObject(loop, place), !object.isExpired else { return }
                if try await refersHere(object) { dependent = object.head.clientName }
            }
        }
        return dependent.map {
            "It holds the segments or the target of \(name)/\(String(decoding: $0, as: UTF8.self))."
        }
    }

    /// A listing does not show dynamic large objects, so any object may be one. Nearly all of them are empty.
    private static func mayRefer(_ row: TableRow, since time: Timestamp) -> Bool {
        guard !row.name.starts(with: [0, 0]), let type = row.storedType, type.pointer == nil else { return false }
        return type.manifest.map { $0.upload == nil } ?? (type.link != nil || row.bytes == 0 || row.timestamp >= time)
    }

    private func isHere(_ path: [UInt8]) -> Bool {
        PercentEncoding.decoded(path).starts(with: source.container + [UInt8(ascii: "/")])
    }

    private func leadsHere(_ link: ObjectKind.Link, from account: [UInt8]) -> Bool {
        (link.account.map { PercentEncoding.decoded($0) } ?? account) == source.account && isHere(link.path)
    }

    private func refersHere(_ object: TransferredObject) async throws(OperationError) -> Bool {
        if let link = object.head.meantLink { return leadsHere(link, from: source.account) }
        if let manifest = object.head.dynamicManifest, isHere(manifest) { return true }
        return try await object.segments().contains { $0.container == source.container }
    }

    private func forEachPage(of table: TableTarget, _ visit: ([TableRow]) async throws(OperationError) -> Void)
        async throws(OperationError)
    {
        var marker: [UInt8]? = []
        while let after = marker {
            let page = try await loop.replicas.page(table, after: after, limit: Self.pageSize)
            try await visit(page.rows)
            marker = page.next
        }
    }
}
