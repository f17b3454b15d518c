import HTTPClient
import S3Protocol

/// Reads a remote bucket's versions key by key, with `ListObjectVersions`. Bound to its event loop.
final class RemoteListing {
    typealias Key = (key: [UInt8], versions: [RemoteVersion])

    private let bucket: RemoteBucket
    private let prefix: [UInt8]
    private var markers: [S3Parameter]? = []
    /// The last key of a page, which the next page may continue.
    private var partial: Key?

    /// With the longest keys, a page stays below the limit of a response.
    private static let page = 250
    private static let maxVersions = 2 * KeyCursor.maxVersions
    /// The origin is fetched for this many of a key's newest unclaimed versions.
    private static let maxOrigins = 100

    init(_ bucket: RemoteBucket, prefix: [UInt8] = []) {
        self.bucket = bucket
        self.prefix = prefix
    }

    /// Returns the next keys in order, and none after the last.
    func next() async throws(ReplicationFailure) -> [Key] {
        let options = [("versions", ""), ("encoding-type", "url"), ("max-keys", "\(Self.page)")]
        let query = options.map { (name: $0.0, value: Array($0.1.utf8)) } + [(name: "prefix", value: prefix)]
        while let markers {
            let reply = try await bucket.fetch(RemoteBucket.Request(method: "GET", query: query + markers))
            let keys = try read(reply.document)
            if !keys.isEmpty { return keys }
        }
        return []
    }

    private func read(_ document: XMLElement) throws(ReplicationFailure) -> [Key] {
        guard document.has("ListVersionsResult"), let page = try? S3ListingPage(document) else {
            throw .invalidResponse
        }
        var found: [[UInt8]: [RemoteVersion]] = partial.map { [$0.key: $0.versions] } ?? [:]
        for row in page.rows {
            guard let id = row.versionID else { throw .invalidResponse }
            found[row.key, default: []].append(
                RemoteVersion(
                    id: id, isMarker: row.isDeleteMarker, isLatest: row.isLatest ?? false,
                    etag: row.isDeleteMarker ? "" : RemoteVersion.etag(row.etag.map { Array($0.utf8) })))
        }
        var keys = found.map { (key: $0.key, versions: $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        guard page.isTruncated == true else {
            (markers, partial) = (nil, nil)
            return keys
        }
        guard let next = try? page.next(after: markers ?? []) else { throw .invalidResponse }
        (markers, partial) = (next, keys.popLast())
        guard partial?.versions.count ?? 0 <= Self.maxVersions else {
            throw ReplicationFailure(.refused, "a key has more than \(Self.maxVersions) versions at the remote")
        }
        return keys
    }

    /// The versions of one key, newest first and without their origins.
    static func versions(of key: [UInt8], in bucket: RemoteBucket) async throws(ReplicationFailure) -> [RemoteVersion] {
        try await RemoteListing(bucket, prefix: key).next().first { $0.key == key }?.versions ?? []
    }

    /// The versions of one key, with the origins of those that are not `claimed`.
    static func versions(of key: [UInt8], in bucket: RemoteBucket, claimed: Set<String>)
        async throws(ReplicationFailure) -> [RemoteVersion]
    {
        var found: [RemoteVersion]
        do {
            found = try await versions(of: key, in: bucket)
        } catch {
            guard error.refusesKey else { throw error }
            return []
        }
        let unknown = found.indices.filter { !found[$0].isMarker && !claimed.contains(found[$0].id) }
        for index in unknown.prefix(maxOrigins) {
            let query = [(name: "versionId", value: Array(found[index].id.utf8))]
            do {
                let response = try await bucket.send(RemoteBucket.Request(method: "HEAD", key: key, query: query))
                found[index].origin =
                    response.header(ReplicaOrigin.header) ?? response.header(ReplicaOrigin.metadataHeader)
            } catch {
                // The version is gone by now, or is somebody's SSE-C object.
                guard error.status == 404 || error.status == 400 else { throw error }
            }
        }
        return found
    }
}

extension RemoteVersion {
    private static let maxETagLength = 128

    /// An ETag without its quotes.
    static func etag(_ text: [UInt8]?) -> String {
        String(decoding: (text ?? []).filter { $0 != UInt8(ascii: "\"") }.prefix(maxETagLength), as: UTF8.self)
    }
}
