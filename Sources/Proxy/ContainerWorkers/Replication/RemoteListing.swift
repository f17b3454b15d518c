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

    /// Yields the next keys in order, and none after the last.
    func next(then: @escaping ReplicationCallback<[Key]>) {
        guard let markers else { return then(.success([])) }
        let options = [("versions", ""), ("encoding-type", "url"), ("max-keys", "\(Self.page)")]
        let query = options.map { (name: $0.0, value: Array($0.1.utf8)) } + [(name: "prefix", value: prefix)] + markers
        bucket.fetch(RemoteBucket.Request(method: "GET", query: query)) { [self] result in
            result.flatMap { read($0.0) }.orFail(then) { keys in
                if keys.isEmpty { next(then: then) } else { then(.success(keys)) }
            }
        }
    }

    private func read(_ document: XMLElement) -> Result<[Key], ReplicationFailure> {
        guard document.has("ListVersionsResult"), let page = try? S3ListingPage(document) else {
            return .failure(.invalidResponse)
        }
        var found: [[UInt8]: [RemoteVersion]] = partial.map { [$0.key: $0.versions] } ?? [:]
        for row in page.rows {
            guard let id = row.versionID else { return .failure(.invalidResponse) }
            found[row.key, default: []].append(
                RemoteVersion(
                    id: id, isMarker: row.isDeleteMarker, isLatest: row.isLatest ?? false,
                    etag: row.isDeleteMarker ? "" : RemoteVersion.etag(row.etag.map { Array($0.utf8) })))
        }
        var keys = found.map { (key: $0.key, versions: $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        guard page.isTruncated == true else {
            (markers, partial) = (nil, nil)
            return .success(keys)
        }
        guard let next = try? page.next(after: markers ?? []) else { return .failure(.invalidResponse) }
        (markers, partial) = (next, keys.popLast())
        guard partial?.versions.count ?? 0 <= Self.maxVersions else {
            return .failure(
                ReplicationFailure(.refused, "a key has more than \(Self.maxVersions) versions at the remote"))
        }
        return .success(keys)
    }

    /// The versions of one key, with the origins of those that are not `claimed`.
    static func versions(
        of key: [UInt8], in bucket: RemoteBucket, claimed: Set<String>,
        then: @escaping ReplicationCallback<[RemoteVersion]>
    ) {
        RemoteListing(bucket, prefix: key).next { result in
            if case .failure(let failure) = result, failure.refusesKey { return then(.success([])) }
            result.orFail(then) { keys in
                let versions = keys.first { $0.key == key }?.versions ?? []
                let unknown = versions.indices.filter { !versions[$0].isMarker && !claimed.contains(versions[$0].id) }
                addOrigins(to: versions, at: unknown.prefix(maxOrigins), key, bucket, then: then)
            }
        }
    }

    private static func addOrigins(
        to versions: [RemoteVersion], at places: ArraySlice<Int>, _ key: [UInt8], _ bucket: RemoteBucket,
        then: @escaping ReplicationCallback<[RemoteVersion]>
    ) {
        guard let place = places.first else { return then(.success(versions)) }
        let query = [(name: "versionId", value: Array(versions[place].id.utf8))]
        bucket.send(RemoteBucket.Request(method: "HEAD", key: key, query: query)) { result in
            var versions = versions
            switch result {
            case .success(let response):
                versions[place].origin =
                    response.header(ReplicaOrigin.header) ?? response.header(ReplicaOrigin.metadataHeader)
            // It is gone by now, or is somebody's SSE-C object.
            case .failure(let failure) where failure.status == 404 || failure.status == 400: break
            case .failure(let failure): return then(.failure(failure))
            }
            addOrigins(to: versions, at: places.dropFirst(), key, bucket, then: then)
        }
    }
}

extension RemoteVersion {
    private static let maxETagLength = 128

    /// An ETag without its quotes.
    static func etag(_ text: [UInt8]?) -> String {
        String(decoding: (text ?? []).filter { $0 != UInt8(ascii: "\"") }.prefix(maxETagLength), as: UTF8.self)
    }
}
