import Access
import JSON
import NIOCore
import Ring
import StorageWire

/// How a site link fares, as one site sees it.
package struct SiteStatus: Codable, Equatable, Sendable {
    /// A user or a bucket that is not the same at both sites, and stays so until an operator acts.
    package struct Conflict: Codable, Equatable, Sendable {
        /// That of its `SiteItem`.
        let name: String
        package let title, reason: String
    }

    /// The id of the link's secret.
    package var link = ""
    /// In seconds since 1970: when it was written, and when the last round without a failure ended.
    package var written = 0, contact = 0
    /// Why users cannot be exchanged.
    package var problem: String?
    /// The users, groups and policies that have yet to be exchanged.
    package var waiting = 0
    /// How many seconds the other site's clock is ahead.
    package var clockOffset = 0
    /// Up to `maxConflicts`.
    package var conflicts: [Conflict] = []

    package static let maxConflicts = 100

    /// `nil` before the first pass of the worker.
    package static func read(_ loop: ProxyLoop) async throws -> SiteStatus? {
        guard try await OwnObjects.firstPolicy(loop, container: SiteLedger.container) != nil else { return nil }
        let ledger = SiteLedger(loop)
        var status: SiteStatus? = try await ledger.document(SiteLedger.statusName)
        status?.conflicts = try await ledger.conflicts()
        return status
    }
}

/// The rows, conflicts and status of a site link, as encrypted objects in the store's own account. Bound to its event
/// loop.
final class SiteLedger: SiteRows {
    static let container = "site"
    fileprivate static let statusName = "status"
    private static let offerName = "offer"
    /// No client can name a key with a zero byte.
    private static let keyName = [0] + Array("site ledger".utf8)
    private static let maxNamesakes = 100

    private let loop: ProxyLoop
    private let objects: OwnObjects

    init(_ loop: ProxyLoop) {
        self.loop = loop
        objects = OwnObjects(loop, container: Self.container, policy: 0)
    }

    /// The rows of buckets with one name are neighbours, and their objects' names end with their ids.
    private static func place(of name: String, in folder: String) -> String {
        let stem = name.hasPrefix("bucket ") ? name.split(separator: " ").prefix(3).joined(separator: " ") : name
        let digest = ByteText.hex(KeyedDigest.sha256.code(of: Array(stem.utf8), key: keyName))
        return "\(folder)/\(String(decoding: digest, as: UTF8.self))\(name.dropFirst(stem.count))"
    }

    // MARK: Rows

    func load(_ name: String) async throws -> (row: SiteRow, version: ByteBuffer)? {
        guard let stored = try await objects.get(Self.place(of: name, in: "rows")) else { return nil }
        return (try decode(stored) ?? SiteRow(), stored)
    }

    func store(_ row: SiteRow, as name: String, replacing version: ByteBuffer?) async throws -> Bool {
        // A full store must still take a revocation.
        try await objects.put(
            Self.place(of: name, in: "rows"), [encode(row)], replacing: version, reserveAccess: .limited)
    }

    func forget(_ name: String) async throws { try await objects.remove(Self.place(of: name, in: "rows")) }

    /// The names of the rows of all buckets that are called so.
    func rows(ofBucket table: TableTarget) async throws -> [String] {
        let stem = SiteBucket.name(table.account, table.container, id: [])
        let prefix = Self.place(of: stem, in: "rows")
        return try await objects.list(prefix: prefix, after: "", limit: Self.maxNamesakes).map {
            stem + String(decoding: $0.name.dropFirst(prefix.utf8.count), as: UTF8.self)
        }
    }

    // MARK: Offers

    /// The id of the link that another site has offered last, if any has.
    static func lastOffer(_ loop: ProxyLoop) async throws -> String? {
        guard try await OwnObjects.firstPolicy(loop, container: container) != nil else { return nil }
        return try await SiteLedger(loop).objects.get(offerName).map { String(buffer: $0) }
    }

    /// Returns false unless the offer is the first since its survey, at any node.
    func accept(_ offer: SiteOffer) async throws -> Bool {
        try await objects.put(
            Self.offerName, [ByteBuffer(string: offer.id)], replacing: offer.follows.map { ByteBuffer(string: $0) },
            reserveAccess: .limited)
    }

    // MARK: For operators

    /// - Parameter reason: `nil` if there is no conflict.
    func report(_ reason: String?, of name: String, title: String) async throws {
        let place = Self.place(of: name, in: "conflicts")
        let conflict = reason.map { SiteStatus.Conflict(name: name, title: title, reason: $0) }
        let stored = try await objects.get(place)
        guard let conflict else {
            if stored != nil { try await objects.remove(place) }
            return
        }
        guard try stored.flatMap({ try decode($0) as SiteStatus.Conflict? }) != conflict else { return }
        _ = try await objects.put(place, [encode(conflict)], replacing: stored, reserveAccess: .limited)
    }

    func conflicts() async throws -> [SiteStatus.Conflict] {
        var all: [SiteStatus.Conflict] = []
        for row in try await objects.list(prefix: "conflicts/", after: "", limit: SiteStatus.maxConflicts) {
            if let conflict: SiteStatus.Conflict = try await document(String(decoding: row.name, as: UTF8.self)) {
                all.append(conflict)
            }
        }
        return all.sorted { $0.title < $1.title }
    }

    func publish(_ status: SiteStatus) async throws {
        let stored = try await objects.get(Self.statusName)
        _ = try await objects.put(Self.statusName, [encode(status)], replacing: stored, reserveAccess: .limited)
    }

    /// Whether this node has the first device of the ledger's listing that responds. One node at a time does.
    func isLed(by devices: [UInt16]) async throws -> Bool {
        let table = TableTarget(
            cluster: loop.cluster, account: LeftSegments.account,
            container: try await objects.find(Self.statusName).container)
        guard let place = table.primaries.firstIndex(where: devices.contains) else { return false }
        return await !loop.replicas.isHeld(table, before: place)
    }

    // MARK: Encryption

    fileprivate func document<Value: Decodable>(_ name: String) async throws -> Value? {
        guard let stored = try await objects.get(name) else { return nil }
        return try decode(stored)
    }

    private func encode(_ value: some Encodable) throws -> ByteBuffer {
        guard let keys = loop.objectKeys else { throw OperationError(StorageFailure.keyUnavailable) }
        return ByteBuffer(bytes: try keys.seal(ValueEncoder.encode(value).encoded, with: Self.keyName))
    }

    /// `nil` for what is under a cluster key that the site has lost. The other site has the records too.
    private func decode<Value: Decodable>(_ stored: ByteBuffer) throws -> Value? {
        guard let keys = loop.objectKeys else { throw OperationError(StorageFailure.keyUnavailable) }
        guard let text = try? keys.open(Array(stored.readableBytesView), with: Self.keyName) else { return nil }
        return try JSONValue(parsing: text).read(as: Value.self)
    }
}
