/// Where backups are kept: named objects in this store or at another S3 or Swift endpoint. Calls block, and come from
/// several threads.
package protocol BackupRepository: Sendable {
    /// `nil` if there is no such object.
    func get(_ name: String) throws -> [UInt8]?
    func contains(_ name: String) throws -> Bool
    func put(_ name: String, _ bytes: [UInt8]) throws
    /// Succeeds if there is no such object.
    func delete(_ name: String) throws
    /// The next page of names in ascending order; empty after the last.
    func list(prefix: String, after marker: String) throws -> [String]
}

extension BackupRepository {
    /// Calls `body` with each page of names, without their prefix.
    func forEachPage(prefix: String, _ body: ([String]) throws -> Void) throws {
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

/// Why a backup, a restore or a deletion failed. The messages hold no secrets and are shown to users.
package enum BackupError: Error, Equatable {
    /// Worth another try later.
    case unavailable(String)
    case refused(String)
    case damaged(String)
}
