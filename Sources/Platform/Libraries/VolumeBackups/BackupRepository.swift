import Encoding

/// Where backups are kept: named objects in this store, in a folder, or at an S3 or Swift endpoint. Calls block, and
/// come from several threads.
package protocol BackupRepository: Sendable {
    /// `nil` if there is no such object.
    func get(_ name: String) throws -> [UInt8]?
    /// The same for an object that `decode` can tell from a damaged or forged one.
    func get(_ name: String, decode: ([UInt8]) throws -> [UInt8]) throws -> [UInt8]?
    /// The same for the part of an object that lies in `range`.
    func get(_ name: String, range: Range<Int>, until cancellation: Cancellation, decode: ([UInt8]) throws -> [UInt8])
        throws -> [UInt8]?
    /// In bytes, or 0 if the repository does not tell. `nil` if there is no such object, or if it may not be durable.
    func size(of name: String) throws -> Int?
    func put(_ name: String, _ bytes: [UInt8]) throws
    /// Writes a large object, which may take long.
    func put(_ name: String, parts: [[UInt8]], until cancellation: Cancellation) throws
    /// Writes over a damaged object, which `put` need not do.
    func replace(_ name: String, _ bytes: [UInt8]) throws
    /// Succeeds if there is no such object.
    func delete(_ name: String) throws
    /// The same. Returns false if it had to repeat a request, because the first may still arrive.
    func deleteConfirming(_ name: String) throws -> Bool
    /// Frees what takes space below a prefix although no listing shows it, such as versions behind delete markers.
    ///
    /// - Parameter isGarbage: gets the name of such an object, without the prefix.
    func purge(prefix: String, poll: () throws -> Void, where isGarbage: (_ name: String) -> Bool) throws
    /// From now on, `delete` and `purge` leave the versions in a bucket that keeps them.
    func stopDeletingVersions()
    /// The next page in ascending order; empty after the last.
    func list(prefix: String, after marker: String) throws -> [RepositoryEntry]
    /// `nil` unless backups have been locked here.
    var locks: ObjectLocks? { get }
    /// Whether a listing may still show an object that has been deleted.
    var listingMayLag: Bool { get }
    /// Whether requests or files are costly enough to put chunks in packs.
    var takesPacks: Bool { get }
}

/// An object in a listing.
package struct RepositoryEntry: Sendable {
    let name: String
    /// In bytes; `nil` if only `size(of:)` tells.
    let size: Int?
    /// Set if the listing is known to end here, which saves a request.
    var isLast = false

    package init(name: String, size: Int?) {
        self.name = name
        self.size = size
    }
}

extension BackupRepository {
    package var locks: ObjectLocks? { nil }
    package var listingMayLag: Bool { true }
    package var takesPacks: Bool { false }

    package func get(_ name: String, decode: ([UInt8]) throws -> [UInt8]) throws -> [UInt8]? {
        try get(name).map(decode)
    }

    package func get(
        _ name: String, range: Range<Int>, until cancellation: Cancellation, decode: ([UInt8]) throws -> [UInt8]
    ) throws -> [UInt8]? {
        try get(name).map { try decode(Array($0[range.clamped(to: $0.indices)])) }
    }

    package func put(_ name: String, parts: [[UInt8]], until cancellation: Cancellation) throws {
        try put(name, parts.reduce(into: []) { $0 += $1 })
    }

    package func purge(prefix: String, poll: () throws -> Void, where isGarbage: (_ name: String) -> Bool) throws {}

    package func stopDeletingVersions() {}

    package func replace(_ name: String, _ bytes: [UInt8]) throws { try put(name, bytes) }

    package func deleteConfirming(_ name: String) throws -> Bool {
        try delete(name)
        return true
    }

    /// Calls `body` with each page of names, without their prefix.
    package func forEachPage(prefix: String, _ body: ([String]) throws -> Void) throws {
        try forEachPageOfEntries(prefix: prefix) { try body($0.map(\.name)) }
    }

    func forEachPageOfEntries(prefix: String, _ body: ([RepositoryEntry]) throws -> Void) throws {
        var marker = ""
        while true {
            let entries = try list(prefix: prefix, after: marker)
            guard let last = entries.last?.name else { return }
            guard last > marker, entries.allSatisfy({ $0.name.hasPrefix(prefix) }) else {
                throw BackupError.refused("The backup target returned an invalid listing.")
            }
            try body(entries.map { RepositoryEntry(name: String($0.name.dropFirst(prefix.count)), size: $0.size) })
            if entries.last?.isLast == true { return }
            marker = last
        }
    }
}

extension [RepositoryEntry] {
    func markingEnd(if isComplete: Bool) -> Self {
        var entries = self
        if !entries.isEmpty { entries[entries.count - 1].isLast = isComplete }
        return entries
    }
}

extension [[UInt8]] {
    /// The same bytes in slices of at most this length.
    func slices(of length: Int) -> [ArraySlice<UInt8>] {
        flatMap { part in stride(from: 0, to: part.count, by: length).map { part[$0...].prefix(length) } }
    }
}

/// The names of objects, which are safe as paths and in URLs.
enum ObjectName {
    private static let allowed = Set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:".utf8)

    static func isValid(_ name: String) -> Bool {
        name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).allSatisfy {
            !$0.isEmpty && $0.first != UInt8(ascii: ".") && $0.allSatisfy(allowed.contains)
        }
    }
}
