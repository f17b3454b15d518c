package import Access
package import Daemon
import HTTPClient
import ObjectClient
package import Proxy
import S3API
import S3Protocol
import StorageWire
import Synchronization

/// Lets a node's proxy and workers read the sources that buckets fill from.
package final class NodeSources: ForeignSources {
    package let workers = WorkerPool(named: "source", threads: 32)
    package let keys: ObjectKeys?
    private let key: Access.ClusterKey
    private let opened = Mutex<[String: Source]>([:])

    private static let maxOpened = 256

    /// Its threads are never waited for, because a source may hang.
    package init(_ identity: ClusterIdentity, keys: ObjectKeys) throws {
        key = identity.accessKey
        self.keys = keys
        try workers.start()
    }

    package func source(_ id: String) throws -> any ForeignSource {
        if let source = opened.withLock({ $0[id] }) { return source }
        let source = Source(bucket: try SourceBucket(BucketSource(sealed: id, with: key)))
        opened.withLock { opened in
            if opened.count >= Self.maxOpened { opened = [:] }
            opened[id] = source
        }
        return source
    }

    package func isFrozen(_ id: String) -> Bool { (try? BucketSource(sealed: id, with: key))?.isOnDrives ?? false }
}

private struct Source: ForeignSource {
    let bucket: SourceBucket

    private struct Cursor: ForeignCursor {
        let source: Source
        var keys: SourceBucket.Cursor

        mutating func next() throws -> ForeignKey? { try keys.next().map(source.convert) }
        mutating func skip(to start: [UInt8]) throws { try keys.skip(to: start) }
    }

    var keepsVersions: Bool { bucket.source.keepsVersions }
    var acceptsLoss: Bool { bucket.source.acceptsLoss }

    func key(_ name: [UInt8]) throws -> ForeignKey? { try bucket.key(name).map(convert) }

    func keys(from start: [UInt8], under prefix: [UInt8]) throws -> any ForeignCursor {
        Cursor(source: self, keys: try bucket.keys(from: start, under: prefix))
    }

    private func convert(_ key: SourceBucket.Key) -> ForeignKey {
        let versions = key.versions.compactMap { listed -> ForeignVersion? in
            guard let id = VersionID(parsing: Array(listed.id.utf8)), id.timestamp.seconds > 0 else { return nil }
            let entry = listed.entry
            var version = ForeignVersion(
                id: id, isDeleteMarker: entry.kind == .deleteMarker, size: entry.size,
                etag: Array((entry.etag ?? "").utf8), handle: listed)
            if bucket.hasDetailsAtHand { version.details = try? details(of: version) }
            return version
        }
        // An ETag becomes a parameter of the stored content type.
        let isValid =
            versions.count == key.versions.count
            && versions.allSatisfy { version in
                version.isDeleteMarker
                    || 1...128 ~= version.etag.count && version.etag.allSatisfy { 33..<127 ~= $0 && $0 != 59 }
            }
        var found = ForeignKey(
            key.name, versions: isValid ? versions : [],
            failure: key.failure ?? (isValid ? nil : "its time or its ETag is invalid"),
            isFolder: key.isFolder)
        found.omission = key.omission
        return found
    }

    func details(of version: ForeignVersion) throws -> ForeignDetails {
        try using(version) { listed in
            let found = try bucket.details(of: listed)
            var details = try ForeignDetails(
                import: found.headers.map { MetadataItem(name: $0.name, value: $0.value) }, as: version.id,
                dialect: bucket.source.isMinIO ? .minio : .amazon)
            if let method = bucket.source.encryption.first {
                let name = bucket.source.encryption.dropFirst().first.map { Array($0.utf8) }
                let standard = try Encryption(method: Array(method.utf8), name: name)
                details.encryption = details.encryption?.atLeast(standard) ?? standard
            }
            details.parts = found.parts
            details.hasMD5ETag = found.hasMD5ETag
            // MinIO checks each block against a checksum of its own, and has ETags that only look like MD5s.
            details.checksBytes = found.hasMD5ETag && !bucket.source.isMinIO
            return details
        }
    }

    func read(_ range: Range<Int64>, of version: ForeignVersion) throws -> [UInt8] {
        try using(version) { try bucket.read(range, of: $0) }
    }

    private func using<Value>(_ version: ForeignVersion, _ body: (SourceBucket.Version) throws -> Value) throws -> Value
    {
        guard let listed = version.handle as? SourceBucket.Version else { throw ForeignProblem("it is not listed") }
        do { return try body(listed) } catch let error as S3Error {
            throw ForeignProblem("its metadata is not valid here: \(error.message)")
        } catch  where SourceBucket.isOfOneObject(error) { throw ForeignProblem("\(error)") }
    }

    func requireFillable() throws {
        guard !bucket.source.isAbandoned else { return }
        try bucket.requireSameRevision()
        if let obstacle = bucket.source.obstacle { throw ForeignProblem(obstacle, isTemporary: true) }
        guard bucket.source.digest != nil else { throw ForeignProblem.unmeasured }
    }

    func requireUnchanged() throws { try bucket.requireUnchanged() }
}
