import S3Protocol

/// A response to `ListObjectsV2` or `ListObjectVersions`.
///
/// Anything unexpected is an error: a listing that only seems complete would make `sync --delete` remove files.
struct ListingPage {
    /// Sorted by key.
    let entries: [ObjectEntry]
    /// The query parameters of the next page; `nil` on the last.
    let next: [S3Parameter]?

    /// - Parameter position: the `next` of the page before.
    init(_ document: XMLElement, of prefix: S3Location, at position: [S3Parameter]) throws {
        let page: S3ListingPage
        do throws(S3ListingPage.Malformed) {
            page = try S3ListingPage(document)
            next = try page.next(after: position)
        } catch {
            throw S3Failure.malformed(error.reason)
        }
        guard page.isTruncated != nil else { throw S3Failure.malformed("it lacks IsTruncated") }
        let bucket = prefix.root
        let folders = page.commonPrefixes.map {
            ObjectEntry(location: bucket.appending(ObjectKey(bytes: $0)), kind: .folder)
        }
        let objects = try page.rows.map { try Self.entry($0, in: bucket) }
        entries = (objects + folders).sorted { $0.location.key < $1.location.key }
        guard entries.allSatisfy({ $0.location.key.starts(with: prefix.key) }) else {
            throw S3Failure.malformed("it lists a key outside the requested prefix")
        }
    }

    private static func entry(_ row: S3ListingPage.Row, in bucket: S3Location) throws -> ObjectEntry {
        guard let time = row.lastModified.map({ Array($0.utf8) }), let modified = ObjectTime(listed: time) else {
            throw S3Failure.malformed("it lists an object without a time")
        }
        var entry = ObjectEntry(location: bucket.appending(ObjectKey(bytes: row.key)), modified: modified)
        entry.milliseconds = modified.milliseconds(listed: time)
        entry.storageClass = row.storageClass
        if row.isDeleteMarker {
            entry.kind = .deleteMarker
        } else {
            guard let size = row.size else { throw S3Failure.malformed("it lacks Size") }
            entry.size = try ObjectEntry.size(String(size))
            entry.etag = row.etag.map(ObjectEntry.unquoted)
        }
        if let id = row.versionID {
            guard !id.isEmpty else { throw S3Failure.malformed("it lacks VersionId") }
            guard let isLatest = row.isLatest else { throw S3Failure.malformed("it lacks IsLatest") }
            entry.versionID = id
            entry.isLatest = isLatest
        }
        return entry
    }
}
