/// Where backups are kept: named objects in this store, in a folder, or at an S3 or Swift endpoint. Calls block, and
/// come from several threads.
package protocol BackupRepository: Sendable {
    /// `nil` if there is no such object.
    func get(_ name: String) throws -> [UInt8]?
    /// The same for an object that `decode` can tell from a damaged or forged one.
    func get(_ name: String, decode: ([UInt8]) throws -> [UInt8]) throws -> [UInt8]?
    func contains(_ name: String) throws -> Bool
    func put(_ name: String, _ bytes: [UInt8]) throws
    /// Writes over a damaged object, which `put` need not do.
    func replace(_ name: String, _ bytes: [UInt8]) throws
    /// Succeeds if there is no such object.
    func delete(_ name: String) throws
    /// The same. Returns false if it had to repeat a request, because the first may still arrive.
    func deleteConfirming(_ name: String) throws -> Bool
    /// The next page of names in ascending order; empty after the last.
    func list(prefix: String, after marker: String) throws -> [String]
    /// `nil` unless backups have been locked here.
    var locks: ObjectLocks? { get }
}

extension BackupRepository {
    package var locks: ObjectLocks? { nil }

    package func get(_ name: String, decode: ([UInt8]) throws -> [UInt8]) throws -> [UInt8]? {
        try get(name).map(decode)
    }

    package func replace(_ name: String, _ bytes: [UInt8]) throws { try put(name, bytes) }

    package func deleteConfirming(_ name: String) throws -> Bool {
        try delete(name)
        return true
    }

    /// Calls `body` with each page of names, without their prefix.
    package func forEachPage(prefix: String, _ body: ([String]) throws -> Void) throws {
        var marker = ""
        while true {
            let names = try list(prefix: prefix, after: marker)
            guard let last = names.last else { return }
            guard last > marker, names.allSatisfy({ $0.hasPrefix(prefix) }) else {
                throw BackupError.refused("The backup target returned an invalid listing.")
            }
            try body(names.map { String($0.dropFirst(prefix.count)) })
            marker = last
        }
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

/// Why a backup, a restore or a deletion failed. The messages hold no secrets and are shown to users.
package enum BackupError: Error, Equatable {
    /// Worth another try later.
    case unavailable(String)
    case refused(String)
    case damaged(String)
    /// An object lock forbids a deletion until then, in seconds since 1970.
    case locked(until: Int64)

    package var message: String {
        switch self {
        case .unavailable(let text), .refused(let text), .damaged(let text): text
        case .locked(let end): "The backup is locked at its target until \(S3Text.date(end))."
        }
    }
}
