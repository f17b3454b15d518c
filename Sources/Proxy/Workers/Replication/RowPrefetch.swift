import NIOCore
import StorageWire

/// Reads the rows of neighboring keys in a backlog together, in place of three listings for each. Bound to its event loop.
///
/// It begins after their entries were read, so it sees the changes that those stand for. A later change has another entry.
final class RowPrefetch {
    private let link: ReplicationLink
    private let expiry: NIODeadline
    private var keys: Set<[UInt8]>
    private var found: [[UInt8]: KeyRows] = [:]
    /// `nil` once the rows are there.
    private var waiting: [() -> Void]? = []

    static let maxKeys = 512
    /// A page with fewer of the keys costs more than their own listings.
    static let minKeys = 8
    /// Far less than it takes for a lease to pass to another node, which would write receipts.
    private static let lifetime = TimeAmount.seconds(5)

    /// - Parameter keys: whose leases are held, and which are not being sent.
    init(_ link: ReplicationLink, keys: [[UInt8]]) {
        self.link = link
        self.keys = Set(keys)
        expiry = link.loop.eventLoop.now + Self.lifetime
        link.loop.executor.spawn { [self] in
            // After a failure each key reads its own rows, and reports what it meets.
            try? await read(keys.sorted { $0.lexicographicallyPrecedes($1) })
            for resume in waiting.take() ?? [] { resume() }
        }
    }

    /// Whether the keys have turned out to be too far apart.
    private(set) var isSparse = false

    func covers(_ key: [UInt8]) -> Bool { keys.contains(key) && link.loop.eventLoop.now < expiry }

    /// Gives a key's rows once. `nil` if the caller has to read them.
    func take(_ key: [UInt8]) async -> KeyRows? {
        if waiting != nil { await link.loop.executor.wait(until: { waiting?.append($0) }) }
        return covers(key) ? found.removeValue(forKey: key) : nil
    }

    private func read(_ sorted: [[UInt8]]) async throws(ReplicationFailure) {
        var rest = sorted[...]
        while rest.count >= Self.minKeys, let first = rest.first, let last = rest.last {
            // Only a cursor's first page has read each key's name before its versions.
            let range = KeyRange(after: first.predecessor, through: last)
            let page = try await KeyCursor(link, keys: range, isBusy: true).next()
            for rows in page where keys.contains(rows.key) { found[rows.key] = rows }
            let end = page.last?.key ?? last
            let passed = rest.prefix { !end.lexicographicallyPrecedes($0) }.count
            guard passed >= Self.minKeys else {
                isSparse = rest.count == sorted.count
                return
            }
            rest.removeFirst(passed)
        }
    }
}
