import Daemon
import Glibc

/// How far `minio server` is with copying the data that MinIO has left on its drives (decision 112).
///
/// Each of those drives has a copy, so that no lost disk makes a finished migration run again.
package struct TakeoverRecord: Codable, Equatable, Sendable {
    package let clusterID: String
    /// The directories of MinIO, as the server sees them. They are the first of its command line.
    package var drives: [String]
    /// The folders in the first drive that were there before the store. They are MinIO's.
    package var folders: [String] = []
    /// Whether buckets may have been created.
    package var hasBegun = false
    /// Whether the buckets, settings and users are here. Clients are let in only after this is saved.
    package var isFinished = false
    /// The account of the buckets.
    package var account = ""
    /// The buckets that may still need MinIO's files. Their heads have the last word.
    package var filling: [String] = []
    /// The buckets that have been served from those files, until a loss in them has been reported.
    package var served: [String] = []
    /// What each of those reads from. Its head has that too, but only under the cluster key, which may get lost.
    package var sources: [String: String] = [:]
    /// Whether the owner has given those files up, because they are gone.
    package var isAbandoned = false
    /// Changes whenever MinIO starts on the drives. Only then are `digests` compared, which takes a walk.
    package var fingerprint = ""
    /// Of what is copied: for each bucket once it has been measured, and for the identities under `systemFolder`.
    package var digests: [String: String] = [:]
    /// The entries of `digests` whose files are being deleted.
    package var deleting: [String] = []
    /// What was not copied, until the owner accepts that. Only the first are named.
    package var omissions: [String] = []
    package var omissionCount = 0
    /// The buckets that have such omissions.
    package var incompleteBuckets: [String] = []
    /// The highest one is that of the newest copy.
    private var sequence = 0

    package static let fileName = "minio-takeover.json"
    package static let systemFolder = ".minio.sys"
    private static let maxBytes = 64 << 20

    package init(clusterID: String, drives: [String]) {
        self.clusterID = clusterID
        self.drives = drives
    }

    /// The newest copy on these drives. Throws if there is none but an unreadable one on the first.
    ///
    /// - Parameter clusterID: the store whose record is wanted; `nil` for any.
    package static func read(on drives: [String], clusterID: String?) throws -> TakeoverRecord? {
        let copies = drives.map { drive in Result { try read(in: ClusterDirectory(drive + "/.ringfort")) } }
        let readable = copies.compactMap { try? $0.get() }.filter { clusterID == nil || $0.clusterID == clusterID }
        guard readable.isEmpty else { return readable.max { $0.sequence < $1.sequence } }
        _ = try copies.first?.get()
        return nil
    }

    /// The copy in a data directory.
    package static func read(in directory: ClusterDirectory) throws -> TakeoverRecord? {
        try JSONFile(directory.file(fileName), version: 1).read(Self.self, limit: maxBytes)
    }

    /// Writes all copies. Only that in the data directory must succeed, because another disk may have failed.
    package mutating func save() throws {
        sequence += 1
        for drive in drives.reversed() {
            let file = JSONFile(drive + "/.ringfort/" + Self.fileName, version: 1)
            do { try AtomicFile.write(file.encode(self), to: file.path, mode: 0o600, usesReserve: true) } catch {
                // A copy that stays unfinished could have the migration repeated.
                guard drive == drives.first else {
                    unlink(file.path)
                    continue
                }
                throw error
            }
        }
    }

    /// Keeps a bucket's files until the owner accepts the loss.
    package mutating func noteLoss(of subject: String, in bucket: String) {
        omissions.append("\(subject), which the store has lost")
        omissionCount += 1
        if !incompleteBuckets.contains(bucket) { incompleteBuckets.append(bucket) }
        served.removeAll { $0 == bucket }
    }

    /// Whether a drive lacks this copy, as a new disk does.
    package var lacksCopies: Bool { drives.contains { (try? Self.read(on: [$0], clusterID: clusterID)) != self } }

    /// Whether MinIO's files are still there.
    package var hasSource: Bool { drives.contains { access("\($0)/\(Self.systemFolder)/format.json", F_OK) == 0 } }

    /// `ringfort migrate` for these drives with an option, quoted for a message.
    package func command(_ option: String) -> String {
        "`ringfort migrate \(drives.map(Quoting.shell).joined(separator: " ")) \(option)`"
    }
}
