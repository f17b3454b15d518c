package import Access
package import Daemon
import StorageWire

/// Opens the buckets outside the store that `BucketBase.foreign` names. The node provides it.
package protocol ForeignSources: Sendable {
    /// The threads that make all calls to a source, which block.
    var workers: WorkerPool { get }
    /// For the loops of workers that have no keys of their own.
    var keys: ObjectKeys? { get }

    func source(_ id: String) throws -> any ForeignSource

    /// Whether the source cannot change unnoticed. It follows from the id alone, and does not block.
    func isFrozen(_ id: String) -> Bool
}

/// A bucket at another store, or on a stopped MinIO's drives. Any number of threads may use it.
package protocol ForeignSource: Sendable {
    /// Otherwise each key has one version, which is no delete marker.
    var keepsVersions: Bool { get }
    /// Whether the owner has given up what cannot be read, so that the fill ends without it.
    var acceptsLoss: Bool { get }

    /// `nil` if it has no versions.
    func key(_ name: [UInt8]) throws -> ForeignKey?

    /// Lists the keys from `start` on, in the order of their bytes. It may end after those with the prefix.
    func keys(from start: [UInt8], under prefix: [UInt8]) throws -> any ForeignCursor

    func details(of version: ForeignVersion) throws -> ForeignDetails

    /// Reads a range that is not empty.
    func read(_ range: Range<Int64>, of version: ForeignVersion) throws -> [UInt8]

    /// Throws if the fill has to wait, as for room.
    func requireFillable() throws

    /// Throws if the source has changed since it became a base. It may walk the whole source.
    func requireUnchanged() throws
}

package protocol ForeignCursor {
    /// `nil` at the end.
    mutating func next() throws -> ForeignKey?

    /// Passes over the keys below `start`.
    mutating func skip(to start: [UInt8]) throws
}

/// A key at a source.
package struct ForeignKey: Sendable {
    package let name: [UInt8]
    /// The current one first, with descending ids.
    package var versions: [ForeignVersion]
    /// Why its versions are not known.
    package let failure: String?
    /// Whether the failure is that of all keys that begin with `name`.
    package let isFolder: Bool
    /// Why further versions have no place here.
    package var omission: String?

    package init(_ name: [UInt8], versions: [ForeignVersion], failure: String? = nil, isFolder: Bool = false) {
        self.name = name
        self.versions = versions
        self.failure = failure
        self.isFolder = isFolder
    }
}

/// What a source's listing tells of a version or delete marker.
package struct ForeignVersion: Sendable {
    /// Its id here. The time in it is its `LastModified`.
    package let id: VersionID
    package let isDeleteMarker: Bool
    package let size: Int64
    /// As text, without quotes.
    package let etag: [UInt8]
    /// Set if they come with the listing.
    package var details: ForeignDetails?
    /// Whatever the source needs to read it.
    package let handle: any Sendable

    package init(id: VersionID, isDeleteMarker: Bool, size: Int64, etag: [UInt8], handle: any Sendable) {
        self.id = id
        self.isDeleteMarker = isDeleteMarker
        self.size = size
        self.etag = etag
        self.handle = handle
    }
}

/// The rest of what is stored with a version.
package struct ForeignDetails: Sendable {
    /// With its tags, locks and checksum.
    package var metadata: ObjectMetadata
    /// How it is to be encrypted here.
    package var encryption: Encryption?
    /// The sizes of the parts in which it was uploaded; `nil` if they are not known.
    package var parts: [Int64]?
    /// Otherwise it becomes a multipart object, which can have any ETag.
    package var hasMD5ETag = true
    /// Whether bytes that do not match the ETag are refused. Otherwise their copy gets their own MD5.
    package var checksBytes = true

    package init(_ metadata: ObjectMetadata) { self.metadata = metadata }
}

/// Why something at a source cannot be read. Any other error of a source counts as its outage.
package struct ForeignProblem: Error, CustomStringConvertible {
    package let description: String
    /// It is `corrupt` if only one object is affected.
    private(set) var reason: StorageFailure.Reason

    static let mismatch = ForeignProblem("its bytes do not match its ETag")

    /// The fill waits for something that is under way.
    package static var unmeasured: ForeignProblem {
        var problem = ForeignProblem("its source is being measured")
        problem.reason = .busy
        return problem
    }

    package init(_ description: String, isTemporary: Bool = false) {
        self.description = description
        reason = isTemporary ? .unreachable : .corrupt
    }
}
