import HTTPClient
import XML

/// Lists the versions in an S3 bucket.
struct ObjectVersions: Sendable {
    /// A version of an object, or a delete marker.
    struct Version: Sendable {
        let name: String
        let id: String
        let isMarker: Bool
        /// Seconds since 1970, by the bucket's clock.
        let writtenAt: Int64
        let size: Int?

        /// The path and query of the version, or of a subresource whose name sorts before `versionId`.
        func target(_ subresource: String? = nil) -> String {
            "/\(name)?\(subresource.map { "\($0)=&" } ?? "")versionId=\(S3Text.escaped(id.utf8))"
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
        var position = (key: Array(marker.utf8), version: [UInt8]())
        for _ in 0..<Self.maxPages {
            // In the order that the signature needs.
            let query = [
                ("key-marker", position.key), ("prefix", Array(prefix.utf8)), ("version-id-marker", position.version),
            ].filter { !$1.isEmpty }.map { "\($0)=\(S3Text.escaped($1))&" }
            let response = try remote.send("GET", "?encoding-type=url&\(query.joined())versions=")
            guard let page = S3Text.document(response.body), page.has("ListVersionsResult") else { throw invalid }
            let entries = page.children.filter { $0.has("Version") || $0.has("DeleteMarker") }
            let versions = try entries.compactMap { entry -> Version? in
                guard let key = entry.value(of: "Key").map(S3Text.unescaped), let id = entry.string("VersionId"),
                    let time = entry.string("LastModified").flatMap(S3Text.seconds)
                else { throw invalid }
                let name = String(decoding: key, as: UTF8.self)
                guard ObjectName.isValid(name) else { return nil }
                return Version(
                    name: name, id: id, isMarker: entry.has("DeleteMarker"), writtenAt: time,
                    size: entry.string("Size").flatMap { Int($0) })
            }
            guard try body(versions), page.string("IsTruncated") == "true" else { return }
            guard let key = page.value(of: "NextKeyMarker").map(S3Text.unescaped) else { break }
            let next = (key, page.value(of: "NextVersionIdMarker") ?? [])
            guard next != position else { break }
            position = next
        }
        throw invalid
    }
}
