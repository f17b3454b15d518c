package import NIOCore
package import Ring
internal import Synchronization

/// A standing query over a device's tables or links, whose result the device keeps in memory.
///
/// The first use walks the index. Later ones look only at what has changed since, and show everything that was
/// committed before the call. Of a longer result the first `maxEntries` are kept, and the index is walked for the rest.
///
/// Selections with the same name share their result, so they must select the same. All reads block.
package struct IndexSelection<Value: Sendable>: Sendable {
    package typealias Entry = (hash: PathHash, value: Value)
    /// Entries in the order of their hashes, and where the next page begins. Any page can be empty.
    package typealias Page = (entries: [Entry], next: PathHash?)

    private let name: String
    var maxEntries = 65_536
    /// After more changes than these the result is built anew, page by page.
    private let maxChanges: Int
    private let changes: @Sendable (Catalog, _ after: UInt64) -> (hashes: [PathHash]?, position: UInt64)
    private let read: @Sendable (DeviceLog, PathHash) throws -> Value?
    private let walk: @Sendable (DeviceLog, _ first: PathHash, _ limit: Int) throws -> Page

    /// One page of a walk looks at no more than these, so that other jobs of the device get their turn.
    private static var tablesPerPage: Int { 1_024 }
    private static var objectsPerPage: Int { 65_536 }
    private static var lastHash: PathHash { PathHash(high: .max, low: .max) }

    /// - Parameter select: returns `nil` for a table that is not wanted. It may depend only on that table and its rows.
    package init(
        _ name: String, tables kind: TableKind,
        select: @escaping @Sendable (DeviceLog, TableKey, _ info: ByteBuffer?, TableStats) throws -> Value?
    ) {
        self.name = "tables \(kind.rawValue): \(name)"
        maxChanges = Self.tablesPerPage
        changes = { catalog, known in
            let (keys, position) = catalog.memory.withLock {
                ($0.tableChanges.keys(after: known), $0.tableChanges.position)
            }
            return (keys?.filter { $0.kind == kind }.map(\.hash), position)
        }
        read = { log, hash in
            let table = TableKey(kind: kind, hash: hash)
            let (info, stats) = try log.tableInfo(table)
            return try select(log, table, info, stats)
        }
        walk = { log, first, limit in
            var page = PageBuilder(limit: limit, budget: Self.tablesPerPage)
            try log.tables(kind, from: first, through: Self.lastHash) { hash, info, stats in
                page.add(hash) { try select(log, TableKey(kind: kind, hash: hash), info, stats) }
            }
            return try page.finish()
        }
    }

    /// - Parameter select: is called for the live objects that may be links, and returns `nil` for unwanted ones.
    package init(_ name: String, linksIn space: UInt8, select: @escaping @Sendable (DeviceLog, ObjectKey) -> Value?) {
        self.name = "links \(space): \(name)"
        maxChanges = ChangeJournal<ObjectKey>.maxKeys
        changes = { catalog, known in
            let (keys, position) = catalog.memory.withLock {
                ($0.linkChanges.keys(after: known), $0.linkChanges.position)
            }
            return (keys?.filter { $0.policy == space }.map(\.hash), position)
        }
        read = { log, hash in
            let key = ObjectKey(policy: space, hash: hash)
            return try log.catalog.object(key)?.kind == .live ? select(log, key) : nil
        }
        walk = { log, first, limit in
            var page = PageBuilder(limit: limit, budget: Self.objectsPerPage)
            try log.versions(policy: space, from: first, through: Self.lastHash) { key, version in
                page.add(key.hash) { key.mayBeLink && version.kind == .live ? select(log, key) : nil }
            }
            return try page.finish()
        }
    }

    /// At most `limit` entries, from a hash on.
    package func page(of log: DeviceLog, from first: PathHash, limit: Int) throws -> Page {
        try cache(in: log).result.withLock { result in
            try refresh(&result, log)
            return try page(&result, log, from: first, limit: limit)
        }
    }

    /// Visits the entries from a hash on, in order, until `visit` returns false.
    package func forEach(in log: DeviceLog, from first: PathHash, _ visit: (PathHash, Value) -> Bool) throws {
        var current = try page(of: log, from: first, limit: Self.tablesPerPage)
        while current.entries.allSatisfy({ visit($0.hash, $0.value) }), let next = current.next {
            current = try cache(in: log).result.withLock { try page(&$0, log, from: next, limit: Self.tablesPerPage) }
        }
    }

    /// Makes the next use walk the index again, for a selection that depends on something else that has changed.
    package func reset(in log: DeviceLog) { log.catalog.selections.withLock { $0[name] = nil } }

    private func cache(in log: DeviceLog) -> Cache {
        log.catalog.selections.withLock { selections in
            if let cache = selections[name] as? Cache { return cache }
            let cache = Cache()
            selections[name] = cache
            return cache
        }
    }

    /// The position is taken before anything is read, so a change that races with the reads is seen the next time.
    private func refresh(_ result: inout KnownEntries, _ log: DeviceLog) throws {
        guard !log.state.withLock({ $0.isClosed }) else { throw DeviceLogError.closed }
        let (hashes, position) = changes(log.catalog, result.position)
        if hashes?.count ?? .max > maxChanges { result = KnownEntries() }
        for hash in hashes?.sorted() ?? [] where result.covers(hash) {
            result.set(hash, to: try read(log, hash))
            result.trim(to: maxEntries)
        }
        result.position = position
    }

    private func page(_ result: inout KnownEntries, _ log: DeviceLog, from first: PathHash, limit: Int) throws -> Page {
        if result.covers(first) { return result.page(from: first, limit: limit) }
        let page = try walk(log, first, limit)
        if first == result.end {
            result.entries += page.entries
            result.end = page.next
            result.trim(to: maxEntries)
        }
        return page
    }

    private final class Cache: Sendable {
        let result = Mutex(KnownEntries())
    }

    /// The beginning of the result.
    private struct KnownEntries: Sendable {
        var entries: [Entry] = []
        /// The first hash of which nothing is known; `nil` if the result is complete.
        var end: PathHash? = PathHash(high: 0, low: 0)
        /// In the `ChangeJournal`.
        var position: UInt64 = 0

        func covers(_ hash: PathHash) -> Bool { end.map { hash < $0 } ?? true }

        func page(from first: PathHash, limit: Int) -> Page {
            let found = entries[index(of: first)...].prefix(limit)
            return (Array(found), found.endIndex < entries.count ? entries[found.endIndex].hash : end)
        }

        mutating func set(_ hash: PathHash, to value: Value?) {
            let index = index(of: hash)
            let count = index < entries.count && entries[index].hash == hash ? 1 : 0
            entries.replaceSubrange(index..<index + count, with: value.map { [(hash: hash, value: $0)] } ?? [])
        }

        mutating func trim(to count: Int) {
            guard entries.count > count else { return }
            end = entries[count].hash
            entries.removeSubrange(count...)
        }

        /// Of the first entry that is not before the hash.
        private func index(of hash: PathHash) -> Int {
            var (low, high) = (0, entries.count)
            while low < high {
                let middle = (low + high) / 2
                if entries[middle].hash < hash { low = middle + 1 } else { high = middle }
            }
            return low
        }
    }

    /// Collects one page during a walk, whose visitor cannot throw.
    private struct PageBuilder {
        let limit: Int
        /// Index entries that may still be looked at.
        var budget: Int
        var page: Page = ([], nil)
        var failure: (any Error)?

        /// Returns whether the walk goes on.
        mutating func add(_ hash: PathHash, _ select: () throws -> Value?) -> Bool {
            guard budget > 0, page.entries.count < limit else {
                page.next = hash
                return false
            }
            budget -= 1
            do {
                if let value = try select() { page.entries.append((hash, value)) }
            } catch {
                failure = error
            }
            return failure == nil
        }

        func finish() throws -> Page {
            if let failure { throw failure }
            return page
        }
    }
}
