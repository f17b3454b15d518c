package import Access
import JSON
import LocalNode
import Synchronization

/// The container of the store that has the audit log. All calls block.
package protocol AuditStore: Sendable {
    /// False if there is an object of that name already.
    func create(_ name: String, _ bytes: [UInt8]) throws -> Bool
    func read(_ name: String) throws -> [UInt8]?
    /// In order; fewer than `limit` only at the end.
    func names(prefix: String, after marker: String, limit: Int) throws -> [String]
    func remove(_ name: String) throws
}

/// A place in a node's chain of batches, which vouches for all before it.
package struct AuditLink: StoredValue, Equatable {
    package var chain: String
    package var node: String
    package var sequence: Int
    package var hash: String
    /// Of the batch's latest record, in microseconds since 1970.
    package var time: Int
}

/// What the name of a batch says. Names sort by the latest record, newest first.
struct BatchName: Equatable {
    let first, last: Int
    let chain: String
    let sequence: Int

    static let prefix = "batches/"
    /// A batch that spans more than `maxSpan` has an empty object here too, so that a search by time can skip the
    /// names of all other batches that end much later.
    static let longPrefix = "long/"
    static let maxSpan = 3_600_000_000
    static let maxTime = 9_999_999_999_999_999

    /// The batches after this marker have only records from before `time`.
    static func marker(before time: Int) -> String { "\(prefix)\((maxTime - time).padded(toDigits: 16))~" }

    var text: String { Self.prefix + suffix }
    /// `nil` unless the batch is a long one.
    var longText: String? { last - first > Self.maxSpan ? Self.longPrefix + suffix : nil }

    private var suffix: String {
        "\((Self.maxTime - last).padded(toDigits: 16))-\(first.padded(toDigits: 16))-\(chain)-\(sequence)"
    }
}

extension BatchName {
    init?(_ text: String) {
        let parts = text.drop { $0 != "/" }.dropFirst().split(separator: "-")
        guard parts.count == 4, let reversed = Int(parts[0]), let first = Int(parts[1]), let sequence = Int(parts[3])
        else { return nil }
        self.init(first: first, last: Self.maxTime - reversed, chain: String(parts[2]), sequence: sequence)
    }
}

/// The audit log in the store: signed batches of records, each naming the one before it.
///
/// See Documentation/formats/audit-log.md.
package struct AuditArchive: Sendable {
    /// The second line of a batch.
    struct Header: StoredValue {
        var version = 1
        let node: String
        /// The hash and the time of the batch before.
        let previous: String
        let previousTime: Int
    }

    /// A batch whose signature is right.
    struct Batch {
        let link: AuditLink
        let header: Header
        let bytes: [UInt8]
        let recordsStart: Int
        /// See `AuditChain.aliases`.
        let aliases: [String: String]

        var lines: [AuditLine] { AuditLine.all(in: bytes, from: recordsStart) }
    }

    enum Reading {
        case batch(Batch)
        case missing, altered
    }

    /// The recovered chains, once they have been read.
    final class Cache: Sendable {
        let chains = Mutex<[String: AuditChain]?>(nil)
    }

    let store: any AuditStore
    let key: [UInt8]
    /// For the keys of recovered chains.
    let box: SealedBox
    let cache = Cache()
    private let signer: MessageAuthenticator
    private let formerSigners: [MessageAuthenticator]

    private static let horizonPrefix = "expired/"
    private static let pageSize = 1000
    /// Whatever the clock says, retention leaves this many of the newest batches.
    static let keptBatches = 10

    package init(_ store: any AuditStore, clusterKey: ClusterKey) {
        self.store = store
        key = clusterKey.derive("audit log")
        box = clusterKey.box("recovered audit chains")
        signer = MessageAuthenticator(key: key)
        formerSigners = clusterKey.former.map { MessageAuthenticator(key: $0.derive("audit log")) }
    }

    private func signature(_ name: String, _ body: ArraySlice<UInt8>, by other: MessageAuthenticator? = nil) -> [UInt8]
    {
        ByteText.hex((other ?? signer).code(Array((name + "\n").utf8) + body))
    }

    /// Stores the lines as the batch after `head`, and returns the new head. It is safe to repeat.
    func append(_ lines: [AuditLine], after head: AuditLink, node: String) throws -> AuditLink {
        let times = lines.map(\.time)
        guard let first = times.min(), let last = times.max() else { return head }
        let name = BatchName(first: first, last: last, chain: head.chain, sequence: head.sequence + 1)
        var body = Header(node: node, previous: head.hash, previousTime: head.time).stored.encoded + [10]
        for line in lines { body.append(contentsOf: line.bytes) }
        let hash = signature(name.text, body[...])
        if let entry = name.longText { _ = try store.create(entry, []) }
        if try store.create(name.text, hash + [10] + body) {
            return AuditLink(
                chain: name.chain, node: node, sequence: name.sequence, hash: String(decoding: hash, as: UTF8.self),
                time: last)
        }
        guard case .batch(let earlier) = try read(name) else {
            throw CommandError("\(name.text) exists and is not valid")
        }
        return earlier.link
    }

    func read(_ name: BatchName) throws -> Reading {
        try store.read(name.text).map { try check(name, $0) } ?? .missing
    }

    func check(_ name: BatchName, _ bytes: [UInt8]) throws -> Reading {
        let length = MessageAuthenticator.length * 2
        guard bytes.count > length + 1, bytes[length] == 10, let end = bytes[(length + 1)...].firstIndex(of: 10)
        else { return .altered }
        func isSigned(by signer: MessageAuthenticator) -> Bool {
            signature(name.text, bytes[(length + 1)...], by: signer).elementsEqual(bytes[..<length])
        }
        var aliases: [String: String] = [:]
        if !isSigned(by: signer), !formerSigners.contains(where: isSigned) {
            guard let chain = try recoveredChains()[name.chain], let key = ByteText.bytes(hex: chain.key.utf8),
                isSigned(by: MessageAuthenticator(key: key))
            else { return .altered }
            aliases = chain.aliases
        }
        let json = try JSONValue(parsing: bytes[(length + 1)..<end])
        guard json["version"]?.integer == 1 else { throw CommandError("a newer version has written \(name.text)") }
        let header = try json.read(as: Header.self)
        let link = AuditLink(
            chain: name.chain, node: header.node, sequence: name.sequence,
            hash: String(decoding: bytes[..<length], as: UTF8.self), time: name.last)
        return .batch(Batch(link: link, header: header, bytes: bytes, recordsStart: end + 1, aliases: aliases))
    }

    /// Visits the batches, newest first, until `body` returns false.
    func forEachName(
        under prefix: String = BatchName.prefix, after start: String = "", _ body: (BatchName) throws -> Bool
    ) throws {
        var marker = start
        while true {
            let page = try store.names(prefix: prefix, after: marker, limit: Self.pageSize)
            for name in page.compactMap({ BatchName($0) }) where try !body(name) { return }
            guard page.count == Self.pageSize, let last = page.last else { return }
            marker = last
        }
    }

    /// The same for the batches that have a record from before `time`.
    func forEachName(beginningBefore time: Int, _ body: (BatchName) throws -> Bool) throws {
        guard time < BatchName.maxTime - BatchName.maxSpan else { return try forEachName(body) }
        let bound = time + BatchName.maxSpan
        var goesOn = true
        func visit(_ name: BatchName) throws -> Bool {
            if name.first < time { goesOn = try body(name) }
            return goesOn
        }
        try forEachName(under: BatchName.longPrefix) { try $0.last >= bound && visit($0) }
        if goesOn { try forEachName(after: BatchName.marker(before: bound), visit) }
    }

    /// Whether a search by time can miss the batch.
    func lacksLongEntry(_ name: BatchName) throws -> Bool {
        guard let entry = name.longText, try store.names(prefix: entry, after: "", limit: 1) != [entry] else {
            return false
        }
        return try name.last >= horizon()
    }

    // MARK: Retention

    /// The time before which batches have been allowed to expire; 0 if none have.
    func horizon() throws -> Int {
        for name in try store.names(prefix: Self.horizonPrefix, after: "", limit: Self.pageSize).reversed() {
            if let time = Int(name.dropFirst(Self.horizonPrefix.count)), try store.read(name) == signature(name, []) {
                return time
            }
        }
        return 0
    }

    /// Removes the batches whose records are all older than `cutoff`. Several nodes may do this at once.
    func expire(before cutoff: Int, goesOn: () -> Bool) throws {
        var (horizon, seen) = (cutoff, 0)
        try forEachName { name in
            horizon = min(horizon, name.last)
            seen += 1
            return seen < Self.keptBatches
        }
        var isAnnounced = false
        let notice = Self.horizonPrefix + horizon.padded(toDigits: 16)
        try forEachName(after: BatchName.marker(before: horizon)) { name in
            // First, so that no batch is ever missing without a reason.
            if !isAnnounced { _ = try store.create(notice, signature(notice, [])) }
            isAnnounced = true
            if let entry = name.longText { try store.remove(entry) }
            try store.remove(name.text)
            return goesOn()
        }
        guard isAnnounced else { return }
        for name in try store.names(prefix: Self.horizonPrefix, after: "", limit: Self.pageSize) where name < notice {
            try store.remove(name)
        }
    }
}
