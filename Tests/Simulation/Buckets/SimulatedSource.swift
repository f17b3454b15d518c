import Access
import Daemon
import Proxy
import StorageWire

/// A bucket at another store, in memory. It is the base of the served bucket.
final class SimulatedSource: ForeignSource, @unchecked Sendable {
    // Unchecked: there is one thread.
    let keepsVersions: Bool
    let acceptsLoss = false
    var isAway = false
    var isFillable = false
    /// Whether a fill has come to its end.
    private(set) var isVerified = false
    private var keys: [ForeignKey] = []

    private struct Outage: Error {}

    /// As one node has it.
    struct Sources: ForeignSources {
        let source: SimulatedSource
        let workers: WorkerPool
        var keys: ObjectKeys? { BucketCluster.keys }

        func source(_ id: String) -> any ForeignSource { source }
        func isFrozen(_ id: String) -> Bool { true }
    }

    private struct Cursor: ForeignCursor {
        var rest: ArraySlice<ForeignKey>

        mutating func next() -> ForeignKey? { rest.popFirst() }
        mutating func skip(to start: [UInt8]) { rest = rest.drop { $0.name.lexicographicallyPrecedes(start) } }
    }

    init(keepsVersions: Bool) { self.keepsVersions = keepsVersions }

    /// Adds a newer version, or a delete marker, and returns its id for clients. Keys must come in their order.
    func add(_ content: BucketCall.Content?, to key: String, ticks: UInt64, isMultipart: Bool) -> String {
        let digest = ContentDigest.md5(BucketCall.body(content ?? 0))
        let version = ForeignVersion(
            id: VersionID(Timestamp(ticks: ticks)), isDeleteMarker: content == nil, size: Int64(content ?? 0),
            etag: isMultipart ? ContentDigest.hex(of: digest) + "-1".utf8 : ByteText.hex(digest), handle: 0)
        if keys.last?.name != Array(key.utf8) { keys.append(ForeignKey(Array(key.utf8), versions: [])) }
        keys[keys.count - 1].versions.insert(version, at: 0)
        return keepsVersions ? String(decoding: version.id.text, as: UTF8.self) : "null"
    }

    private func requireReachable() throws { if isAway { throw Outage() } }

    func key(_ name: [UInt8]) throws -> ForeignKey? {
        try requireReachable()
        return keys.first { $0.name == name }
    }

    func keys(from start: [UInt8], under prefix: [UInt8]) throws -> any ForeignCursor {
        try requireReachable()
        var cursor = Cursor(rest: keys[...])
        cursor.skip(to: start)
        return cursor
    }

    func details(of version: ForeignVersion) throws -> ForeignDetails {
        try requireReachable()
        var details = ForeignDetails(ObjectMetadata(contentType: Array("text/plain".utf8)))
        details.parts = version.etag.count > 32 ? [version.size] : nil
        return details
    }

    func read(_ range: Range<Int64>, of version: ForeignVersion) throws -> [UInt8] {
        try requireReachable()
        return Array(BucketCall.body(Int(version.size))[Int(range.lowerBound)..<Int(range.upperBound)])
    }

    func requireFillable() throws { if !isFillable { throw Outage() } }

    func requireUnchanged() throws {
        try requireReachable()
        isVerified = true
    }
}
