package import JSON
package import PlatformKit

/// A part of the cloud's state outside SQL, which each copy at a backup target carries and a recovery applies.
///
/// Register it in `CloudTables.parts(in:targets:)`, whose order is that of the recovery. A part runs on a worker thread of a node,
/// or in a command beside a running node, and may block. It is given what it needs there: the store through a proxy,
/// the data directory, and through that the running node. See Documentation/formats/cloud-backup.md.
package protocol CopyPart: Sendable {
    /// Lower-case letters and hyphens. Copies store it, so it never changes.
    var name: String { get }
    /// What it carries, for the plan of a copy that lacks it, such as "alert channels".
    var title: String { get }
    var stage: CopyPartStage { get }

    /// A text that changes when a new copy is worth making. It is read every 10 seconds, and stored as a digest.
    func changeMark() throws -> String
    /// Writes the present state as records of up to `PartFile.maxRecordBytes`. They are streamed to the target.
    func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws
    /// Stores large objects that records refer to. It runs every 10 seconds, on a worker that holds no copy up, and
    /// after the export of `ringfort cloud backup create`. Several nodes can run it at once.
    func sendObjects(to place: PartPlace, goesOn: () -> Bool) throws
    /// Deletes such objects that are no longer needed. It runs after old copies have been deleted.
    func pruneObjects(at place: PartPlace) throws
    /// Which objects have yet to be sent. `doctor` reports it once it has lasted for an hour.
    func lag(at place: PartPlace) throws -> Finding?

    /// Tells the services' steps what they need to know of the copy. It changes nothing.
    func prepare(_ copy: PartCopy, _ recovery: Recovery) throws
    /// Adds to `recovery.plan` what `apply` would do and leave out. It changes nothing.
    ///
    /// The services' steps have run, so `recovery.renamed` and `recovery.projects` are complete.
    func plan(_ copy: PartCopy, _ recovery: Recovery) throws
    /// Adds what this cloud lacks, and returns what the operator should know of the outcome.
    ///
    /// Each run of the command repeats it until it neither throws nor returns a failure, so it must resume after an
    /// interruption. Of `recovery`, only `request`, `world`, `plan`, `renamed` and `projects` are filled in.
    func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult]
}

extension CopyPart {
    package var stage: CopyPartStage { .beforeDisks }
    package func sendObjects(to place: PartPlace, goesOn: () -> Bool) throws {}
    package func pruneObjects(at place: PartPlace) throws {}
    package func lag(at place: PartPlace) throws -> Finding? { nil }
    package func prepare(_ copy: PartCopy, _ recovery: Recovery) throws {}
}

/// When a recovery applies a part. The services' rows are there before either stage.
package enum CopyPartStage: Sendable {
    case beforeDisks
    /// Once the disks are restored and the servers have started, for long work that they need not wait for.
    case afterServers
}

/// What has become of one resource of a part.
package struct PartResult: Sendable, Equatable {
    package let kind, id, name: String
    /// The recovery is then incomplete.
    package let hasFailed: Bool
    package let detail: String?

    package init(_ kind: String, id: String = "", name: String, hasFailed: Bool = false, detail: String? = nil) {
        self.kind = kind
        self.id = id
        self.name = name
        self.hasFailed = hasFailed
        self.detail = detail
    }
}

/// The records that a part has exported into one copy.
package struct PartCopy {
    /// The id of the cluster that made the copy.
    package let cloud: String
    /// If `--at` has passed over later copies, reads the same part of the newest, for what has been revoked since.
    package var later: () throws -> PartCopy? = { nil }
    /// Has every later run report that a bucket lacks objects, or with `nil` no longer.
    package var recordShortfall: (_ bucket: String, _ detail: String?) throws -> Void = { _, _ in }
    private let read: ((JSONValue) throws -> Void) throws -> Void

    init(cloud: String, read: @escaping ((JSONValue) throws -> Void) throws -> Void) {
        self.cloud = cloud
        self.read = read
    }

    /// A copy in memory.
    package init(cloud: String, records: [JSONValue]) {
        self.init(cloud: cloud) { body in try records.forEach(body) }
    }

    /// Reads them from the target, in the order in which they were written.
    package func forEach(_ body: (JSONValue) throws -> Void) throws { try read(body) }

    /// Reads `later`. An intruder can have added a copy that cannot be read, so there must be a way past it.
    package func readLater<Value>(for request: Recovery.Request, _ read: (PartCopy) throws -> Value) throws -> Value? {
        do { return try later().map(read) } catch {
            guard request.liftsRevocations else { throw error }
            return nil
        }
    }

    /// For a part that is known to be small.
    package func records() throws -> [JSONValue] {
        var records: [JSONValue] = []
        try forEach { records.append($0) }
        return records
    }
}
