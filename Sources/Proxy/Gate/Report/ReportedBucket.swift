import Access
import S3Protocol
import StorageWire

/// What is stored about access to one bucket.
package struct ReportedBucket: Sendable {
    /// The objects and versions that have one owner and one ACL.
    struct ObjectGroup: Sendable {
        let sample: ObjectHead
        var count = 0
        /// The first `maxNamedObjects`.
        var names: [String] = []
    }

    let facts: ContainerFacts
    let account: TableHead?
    /// Whether other accounts can name it in the S3 API; see `BucketIndex`.
    let isIndexed: Bool
    let swiftEnforcesPolicies: Bool
    let now: Timestamp
    /// Of the objects that are not simply the bucket owner's.
    private(set) var objectGroups: [ObjectGroup] = []
    /// Why some objects were not looked at.
    private(set) var uncheckedObjects: String?

    static let maxNamedObjects = 20
    private static let maxGroups = 1000
    private static let (pageSize, width) = (500, 16)

    var head: TableHead { facts.head }
    package var accountName: [UInt8] { head.account }

    /// Returns `nil` if there is no such bucket.
    ///
    /// - Parameter account: `nil` for the one that has the name in the S3 API.
    package init?(_ name: [UInt8], in account: [UInt8]?, _ loop: ProxyLoop) async throws(OperationError) {
        let indexed = try await Self.owner(ofName: name, loop)
        guard let account = account ?? indexed else { return nil }
        let table = TableTarget(cluster: loop.cluster, account: account, container: name)
        let state = try await loop.replicas.read(table)
        guard state.isLive, let head = state.head, !head.isRetired else { return nil }
        facts = ContainerFacts(of: table.hash, head: head)
        self.account = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: account)).head
        isIndexed = indexed == account
        swiftEnforcesPolicies = loop.swiftEnforcesPolicies
        now = Timestamp(ticks: loop.timestamps.wallTicks())
    }

    private static func owner(ofName name: [UInt8], _ loop: ProxyLoop) async throws(OperationError) -> [UInt8]? {
        let index = TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: BucketIndex.container)
        guard let head = try await loop.replicas.read(index).head,
            let entry = ContainerFacts(of: index.hash, head: head).target(name, in: loop.cluster)
        else { return nil }
        return try await loop.records.find(entry)?.head.item(BucketIndex.owner)
    }

    /// Reads the owners and ACLs of up to `limit` objects and versions. What it leaves out is noted.
    ///
    /// - Parameter mayGoOn: is called before each page, with the number read so far.
    package mutating func readObjects(limit: Int, _ loop: ProxyLoop, mayGoOn: (Int) -> Bool) async {
        guard !facts.dialect.ignoresACLs else { return }
        let table = TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
        var (next, count): ([UInt8]?, Int) = (UploadName.end, 0)
        var places: [[[UInt8]]: Int] = [:]
        var reason = "the limit was reached, which --max-objects raises"
        do throws(OperationError) {
            while let marker = next {
                let query = ListTable(table: table.address(0), limit: Self.pageSize, marker: marker)
                let page = try await loop.listings.page(table, query)
                let rows = Array(page.rows.prefix(limit - count))
                for (row, object) in zip(rows, try await heads(of: rows, loop)) {
                    if let object { add(object, named: row.name, &places) }
                }
                count += rows.count
                guard rows.count == page.rows.count else { break }
                next = page.next
                guard objectGroups.count < Self.maxGroups, mayGoOn(count) else {
                    reason = "there are too many different ACLs, or the time was up"
                    break
                }
            }
        } catch {
            reason = error.summary
        }
        guard next != nil else { return }
        uncheckedObjects =
            "The ACLs of the objects and versions after the first \(count): \(reason). Each could open its object to anybody."
    }

    private func heads(of rows: [TableRow], _ loop: ProxyLoop) async throws(OperationError) -> [ObjectHead?] {
        var heads = [ObjectHead?](repeating: nil, count: rows.count)
        try await loop.executor.forEach(rows.count, width: Self.width) { [facts] index in
            let version = VersionName.decode(rows[index].name)
            guard let key = facts.target(version?.object ?? rows[index].name, in: loop.cluster) else {
                throw OperationError(.unknownPolicy)
            }
            heads[index] = try await loop.records.find(version.map { key.version($0.id) } ?? key)?.head
        }
        return heads
    }

    private mutating func add(_ object: ObjectHead, named name: [UInt8], _ places: inout [[[UInt8]]: Int]) {
        let list = object.item(S3Item.accessControlList)
        guard object.currentVersion == nil, !object.isDeleteMarker, list != nil || object.owner != head.account else {
            return
        }
        let place = places[[object.owner, list ?? []]] ?? objectGroups.count
        places[[object.owner, list ?? []]] = place
        if place == objectGroups.count { objectGroups.append(ObjectGroup(sample: object)) }
        objectGroups[place].count += 1
        guard objectGroups[place].names.count < Self.maxNamedObjects else { return }
        let shown = VersionName.decode(name).map { $0.object + Array("?versionId=".utf8) + $0.id.s3Text } ?? name
        objectGroups[place].names.append(String(decoding: shown, as: UTF8.self))
    }
}

extension ReportedBucket {
    var outlets: [AccessReport.Outlet] {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        func keys(_ prefix: [UInt8]) -> String { prefix.isEmpty ? "objects" : "objects below \(text(prefix))" }
        var outlets: [AccessReport.Outlet] = []
        func add(_ kind: String, _ description: String) { outlets.append(.init(kind: kind, description: description)) }
        if facts.website != nil
            || head.items.contains(where: { $0.name.hasPrefixIgnoringCase("X-Container-Meta-Web-") })
        {
            add("website", "Serves what strangers may read.")
        }
        for rule in facts.replication?.rules ?? [] where rule.isEnabled {
            guard rule.remoteDestination?.isLinkedSite != true else {
                add("replication", "Copies objects to the bucket \(text(head.container)) at the linked site.")
                continue
            }
            let place = rule.remote.map { " at the remote \($0)" } ?? ""
            add("replication", "Copies \(keys(rule.prefix)) to the bucket \(text(rule.bucket))\(place).")
        }
        if let target = head.storedItem(TableHead.syncTo) {
            add("container sync", "Copies objects to \(text(target)).")
        }
        if case .archived(let container, _) = facts.versioning {
            add("archive", "Keeps replaced objects in the container \(text(container)).")
        }
        let snapshots = facts.snapshots
        if !snapshots.visible.isEmpty {
            let names = snapshots.visible.map(\.name).joined(separator: ", ")
            add("snapshots", "Open to those who may also list or read versions: \(names).")
        }
        for fork in snapshots.snapshots.flatMap(\.forks) {
            add("fork", "The bucket \(text(fork.container)) began with these objects, and has its own rules.")
        }
        if let parent = head.ancestors.first {
            add("parent", "This is a fork of \(text(parent)), whose own rules govern the objects that it still has.")
        }
        for inventory in head.inventories where inventory.isEnabled {
            add("inventory", "Lists \(keys(inventory.prefix)) in the bucket \(text(inventory.bucket)).")
        }
        if let logging = facts.logging { add("access log", "Names objects in the bucket \(text(logging.bucket)).") }
        if facts.notifications != nil { add("notifications", "Name objects to the targets of the bucket's rules.") }
        return outlets
    }
}
