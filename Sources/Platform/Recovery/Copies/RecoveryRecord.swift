package import CloudBackups
import JSON
import NIOCore
package import PlatformKit
import VirtualDisk

/// The last recovery on this cloud. It is stored once the rows are there, so that a repeated command adds none again.
package struct RecoveryRecord: StoredValue {
    private static let object = "recovery"
    private static let currentVersion = 1

    var version = currentVersion
    package let target: String
    /// The id of the lost cluster, and the name of its backup.
    package let cloud, backup: String
    package let isDrill: Bool
    package private(set) var plan: RecoveryPlan
    /// Whether nothing of the plan is left to do.
    package var isComplete = false
    /// The clouds whose place the lost one had taken.
    let earlierClouds: [String]
    /// When the rows were added, in seconds since 1970. No earlier backup of this cloud is worth a copy.
    let addedAt: Int64
    /// `nil` if an earlier release began the recovery.
    var parts: CloudRecovery.PartProgress?
    /// The names of the projects that a drill is limited to, and the kinds of servers that it may contact.
    package var projects, contacts: [String]?
    /// The first `maxShortfalls` buckets that have fewer objects than the plan has promised.
    package var shortfalls: [Shortfall]?

    package static let maxShortfalls = 1_000

    package struct Shortfall: StoredValue {
        package let bucket, detail: String
    }

    /// Returns whether that changes anything.
    mutating func setShortfall(of bucket: String, to detail: String?) -> Bool {
        let old = shortfalls ?? []
        var new = old.filter { $0.bucket != bucket }
        let wasKnown = new.count < old.count
        if let detail, new.count < Self.maxShortfalls { new.append(Shortfall(bucket: bucket, detail: detail)) }
        shortfalls = new
        return wasKnown || new.count > old.count
    }

    /// The clouds whose backups nobody needs once this cloud has its own.
    var predecessors: [String] { isComplete && !isDrill ? earlierClouds + [cloud] : [] }

    package var hasPendingParts: Bool { parts?.pending.isEmpty == false }

    var unstarted: [String] { isComplete ? [] : plan.servers.filter(\.wasRunning).map(\.id) }

    package var command: String { "ringfort cloud recover \(target)\(isDrill ? " --drill" : "")" }

    /// `nil` if there has been no recovery.
    package static func read(from archive: DatabaseArchive) throws -> RecoveryRecord? {
        guard let bytes = try archive.store.get(object) else { return nil }
        let json = try JSONValue(parsing: bytes.readableBytesView)
        guard json["version"]?.integer == currentVersion else {
            throw DatabaseArchive.Failure(description: "a later version of Ringfort has begun a recovery on this cloud")
        }
        return try json.read(as: Self.self)
    }

    package func write(to archive: DatabaseArchive) throws {
        var record = self
        record.plan = plan.abridged
        let (text, old) = (ByteBuffer(string: record.stored.text), try archive.store.get(Self.object))
        guard
            try archive.store.put(Self.object, text, if: old.map { .unchanged($0) } ?? .absent)
                || archive.store.get(Self.object) == text
        else { throw DatabaseArchive.Failure(description: "another recovery is running on this cloud") }
    }
}
