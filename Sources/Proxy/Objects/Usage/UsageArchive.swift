import NIOCore
import Ring
import StorageWire

/// The stored `UsageHistory` of each bucket and account, and of the store. Bound to its event loop.
package struct UsageArchive {
    private let loop: ProxyLoop
    private let objects: OwnObjects

    static let container = "usage"
    static let storeName = "store"
    static let accountPrefix = "a/"
    private static let pageSize = 1_000

    package init(_ loop: ProxyLoop) {
        self.loop = loop
        objects = OwnObjects(loop, container: Self.container, policy: 0)
    }

    static func name(ofAccount account: [UInt8]) -> String { accountPrefix + String(decoding: account, as: UTF8.self) }

    /// Without a bucket, what the names of all buckets of the account begin with.
    static func name(ofBucket bucket: [UInt8] = [], in account: [UInt8]) -> String {
        "b/" + String(decoding: account + [UInt8(ascii: "/")] + bucket, as: UTF8.self)
    }

    /// The archive is left out of all figures, because each sample would change them.
    static func isItself(_ bucket: [UInt8], in account: [UInt8]) -> Bool {
        account == LeftSegments.account && bucket.elementsEqual(container.utf8)
    }

    var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: Array(Self.container.utf8))
    }

    /// Whether anything has been sampled. Reading a history before that would create the container.
    func exists() async throws(OperationError) -> Bool { try await loop.replicas.read(table).isLive }

    /// Empty if there is none, or if it is damaged.
    func history(_ name: String) async throws(OperationError) -> UsageHistory {
        try await objects.get(name).flatMap { try? UsageHistory(decoding: $0) } ?? UsageHistory()
    }

    /// The latest samples by their names without the prefix.
    ///
    /// - Parameter range: of those names.
    func samples(prefix: String, in range: KeyRange = KeyRange()) async throws(OperationError) -> [[UInt8]: UsageSample]
    {
        let start = Array(prefix.utf8)
        var query = ListTable(
            table: table.address(0), limit: Self.pageSize, marker: range.after.isEmpty ? [] : start + range.after,
            endMarker: range.through.isEmpty ? [] : start + range.through + [0], prefix: start)
        var samples: [[UInt8]: UsageSample] = [:]
        while true {
            let page = try await loop.replicas.page(table, query)
            for row in page.rows { samples[Array(row.name.dropFirst(start.count))] = UsageSample(row) }
            guard let next = page.next else { return samples }
            query.marker = next
        }
    }

    /// Makes a sample today's point.
    func record(_ sample: UsageSample, as name: String) async throws(OperationError) {
        var history = try await history(name)
        history.record(sample.space, on: loop.today)
        try await store(history, sample, as: name)
    }

    /// Stores a history without a new point, so that it exists and is sampled again.
    func reserve(_ name: String) async throws(OperationError) {
        try await store(history(name), UsageSample(SpaceUsage(), mark: 0), as: name)
    }

    /// Has the next sample measure a bucket whose space has changed although its listing has not.
    func resample(_ bucket: TableTarget) async throws(OperationError) {
        guard try await exists() else { return }
        try await reserve(Self.name(ofAccount: bucket.account))
        try await reserve(Self.name(ofBucket: bucket.container, in: bucket.account))
        // A sample in between may have marked it again.
        try await reserve(Self.name(ofAccount: bucket.account))
    }

    func remove(_ name: String) async throws(OperationError) { try await objects.remove(name) }

    private func store(_ history: UsageHistory, _ sample: UsageSample, as name: String) async throws(OperationError) {
        let metadata = ObjectMetadata(contentType: sample.contentType)
        _ = try await loop.records.put(history.encoded, at: objects.find(name), metadata)
    }

    // MARK: Backups

    /// A history as it is stored.
    package struct Entry: Sendable {
        package let name: String
        package let points: [UInt8]

        package init(name: String, points: [UInt8]) {
            self.name = name
            self.points = points
        }
    }

    /// The next histories in the order of their names; none at the end.
    package func entries(after marker: String) async throws(OperationError) -> [Entry] {
        guard try await exists() else { return [] }
        let rows = try await objects.list(prefix: "", after: marker, limit: Self.pageSize)
        var entries = rows.map { Entry(name: String(decoding: $0.name, as: UTF8.self), points: []) }
        try await loop.executor.forEach(rows.count, width: 16) { index in
            let name = entries[index].name
            let points = try await history(name).encoded
            entries[index] = Entry(name: name, points: Array(points.readableBytesView))
        }
        return entries
    }

    /// Adds the days from before this cluster's own samples. It is safe to repeat.
    package func recover(_ entries: [Entry]) async throws(OperationError) {
        try await loop.executor.forEach(entries.count, width: 16) { index in
            let entry = entries[index]
            var history = try await history(entry.name)
            history.prepend(try UsageHistory(decoding: ByteBuffer(bytes: entry.points)))
            try await store(history, UsageSample(SpaceUsage(), mark: 0), as: entry.name)
        }
    }
}

extension ProxyLoop {
    var today: Int32 { UsageHistory.day(at: timestamps.trustedSeconds) }
}
