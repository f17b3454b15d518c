import S3Protocol

/// A response to `ListObjectsV2` or `ListObjectVersions`.
///
/// Anything unexpected is an error: a listing that only seems complete would make `sync --delete` remove files.
struct ListingPage {
    /// Sorted by key.
    private(set) var entries: [ObjectEntry] = []
    /// The query parameters of the next page; `nil` on the last.
    private(set) var next: [String: String]?
    private let isEncoded: Bool

    init(_ document: XMLElement, of prefix: S3Location) throws {
        isEncoded = document.string("EncodingType") == "url"
        entries = try document.children.compactMap { try entry($0, in: prefix.root) }
        entries.sort { $0.location.key < $1.location.key }
        guard entries.allSatisfy({ $0.location.key.starts(with: prefix.key) }) else {
            throw S3Failure.malformed("it lists a key outside the requested prefix")
        }
        guard try document.required("IsTruncated") != "false" else { return }
        if document.has("ListVersionsResult") {
            next = ["key-marker": try key("NextKeyMarker", in: document).description]
            next?["version-id-marker"] = document.string("NextVersionIdMarker")
        } else {
            next = ["continuation-token": try document.required("NextContinuationToken")]
        }
    }

    private func entry(_ row: XMLElement, in bucket: S3Location) throws -> ObjectEntry? {
        if row.has("CommonPrefixes") {
            return ObjectEntry(location: bucket.appending(try key("Prefix", in: row)), kind: .folder)
        }
        guard row.has("Contents") || row.has("Version") || row.has("DeleteMarker") else { return nil }
        guard let time = row.value(of: "LastModified"), let modified = ObjectTime(listed: time) else {
            throw S3Failure.malformed("it lists an object without a time")
        }
        var entry = ObjectEntry(location: bucket.appending(try key("Key", in: row)), modified: modified)
        if row.has("DeleteMarker") {
            entry.kind = .deleteMarker
        } else {
            entry.size = try ObjectEntry.size(row.required("Size"))
            entry.etag = row.string("ETag").map(ObjectEntry.unquoted)
        }
        if !row.has("Contents") {
            entry.versionID = try row.required("VersionId")
            entry.milliseconds = modified.milliseconds(listed: time)
            entry.isLatest = try row.required("IsLatest") == "true"
        }
        return entry
    }

    private func key(_ name: StaticString, in element: XMLElement) throws -> ObjectKey {
        guard let text = element.value(of: name), !text.isEmpty,
            let key = isEncoded ? ObjectKey(urlEncoded: text) : ObjectKey(bytes: text)
        else { throw S3Failure.malformed("it lacks a valid \(name)") }
        return key
    }
}
