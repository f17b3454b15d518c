import HTTPClient
import S3Protocol

/// Lists the versions in an S3 bucket.
struct ObjectVersions: Sendable {
    /// A version of an object, or a delete marker.
    struct Version: Sendable {
        let name: String
        let id: String
        let isMarker: Bool
        let isLatest: Bool
        /// Seconds since 1970, by the bucket's clock.
        let writtenAt: Int64
        let size: Int?

        /// The path and query of the version, or of a subresource whose name sorts before `versionId`.
        func target(_ subresource: String? = nil) -> String {
            "/\(name)?\(subresource.map { "\($0)=&" } ?? "")versionId=\(S3Escaping.component(Array(id.utf8)))"
        }
    }

    let remote: RemoteRepository

    private static let maxPages = 1_000_000
    private static let maxPerObject = 1000

    /// An object's oldest versions and its oldest markers, in that order, each beginning with the oldest.
    func all(of name: String) throws -> [Version] {
        var versions: [Version] = []
        var markers: [Version] = []
        try forEachPage(prefix: name) { page in
            versions = (versions + page.filter { $0.name == name && !$0.isMarker }).suffix(Self.maxPerObject)
            markers = (markers + page.filter { $0.name == name && $0.isMarker }).suffix(Self.maxPerObject)
            return page.allSatisfy { $0.name == name }
        }
        return (markers + versions).reversed()
    }

    /// The version that was written first.
    func original(of name: String) throws -> Version? { try all(of: name).first { !$0.isMarker } }

    /// Goes on while `body` returns true. Names that no backup can have are left out.
    func forEachPage(prefix: String, after marker: String = "", _ body: ([Version]) throws -> Bool) throws {
        let invalid = BackupError.refused("The backup target returned an invalid listing of versions.")
        var position: [S3Parameter] = marker.isEmpty ? [] : [("key-marker", Array(marker.utf8))]
        for _ in 0..<Self.maxPages {
            var query: [S3Parameter] = [("versions", [])] + position
            if !prefix.isEmpty { query.append(("prefix", Array(prefix.utf8))) }
            guard let page = try remote.listing("ListVersionsResult", query) else { throw invalid }
            let versions = try page.rows.compactMap { row -> Version? in
                guard let id = row.versionID,
                    let time = row.lastModified.flatMap({ S3Date.seconds(Retention.zoned(Array($0.utf8))) })
                else { throw invalid }
                let name = String(decoding: row.key, as: UTF8.self)
                guard ObjectName.isValid(name) else { return nil }
                return Version(
                    name: name, id: id, isMarker: row.isDeleteMarker, isLatest: row.isLatest == true, writtenAt: time,
                    size: row.size)
            }
            guard try body(versions), page.isTruncated == true else { return }
            guard let next = try? page.next(after: position) else { break }
            position = next
        }
        throw invalid
    }
}
