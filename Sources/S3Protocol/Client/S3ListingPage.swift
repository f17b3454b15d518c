/// An endpoint's response to `ListObjectsV2` or `ListObjectVersions`.
///
/// Endpoints leave out different fields, so each caller requires those that it needs.
package struct S3ListingPage: Sendable {
    /// An object, a version or a delete marker.
    package struct Row: Sendable {
        package let key: [UInt8]
        /// `nil` only in a listing without versions.
        package let versionID: String?
        package let isDeleteMarker: Bool
        package let isLatest: Bool?
        package let size: Int?
        /// With its quotation marks.
        package let etag: String?
        package let lastModified: String?
        package let storageClass: String?
    }

    /// Why a listing cannot be used.
    package struct Malformed: Error, Equatable {
        package let reason: String
    }

    /// In the endpoint's order.
    package private(set) var rows: [Row] = []
    package private(set) var commonPrefixes: [[UInt8]] = []
    /// `nil` if the endpoint does not say.
    package let isTruncated: Bool?
    private let document: XMLElement
    private let isEncoded: Bool
    private let alwaysDecodes: Bool

    /// - Parameters:
    ///   - document: a `ListBucketResult` or a `ListVersionsResult`.
    ///   - alwaysDecodes: for a caller whose keys have no `%` or `+`. Some endpoints encode keys without saying so.
    package init(_ document: XMLElement, alwaysDecodes: Bool = false) throws(Malformed) {
        self.document = document
        self.alwaysDecodes = alwaysDecodes
        isEncoded = alwaysDecodes || document.string("EncodingType") == "url"
        isTruncated = document.string("IsTruncated").flatMap { Bool($0) }
        for element in document.children {
            if element.has("CommonPrefixes") {
                commonPrefixes.append(try key("Prefix", in: element))
            } else if element.has("Contents") || element.has("Version") || element.has("DeleteMarker") {
                rows.append(try row(element))
            }
        }
    }

    /// The parameters that request the next page; `nil` on the last.
    ///
    /// - Parameter position: those that requested this page.
    package func next(after position: [S3Parameter]) throws(Malformed) -> [S3Parameter]? {
        guard isTruncated == true else { return nil }
        var next: [S3Parameter]
        if document.has("ListVersionsResult") {
            // Ceph leaves the marker unencoded, which shows if it is the last key as it is.
            guard let marker = document.value(of: "NextKeyMarker"), !marker.isEmpty else {
                throw Malformed(reason: "it lacks a valid NextKeyMarker")
            }
            let isPlain = !isEncoded || marker == rows.last?.key
            next = [("key-marker", isPlain ? marker : S3Escaping.decoded(marker) ?? marker)]
            if let id = document.string("NextVersionIdMarker") { next.append(("version-id-marker", Array(id.utf8))) }
        } else {
            guard let token = document.string("NextContinuationToken") else {
                throw Malformed(reason: "it lacks NextContinuationToken")
            }
            next = [("continuation-token", Array(token.utf8))]
        }
        guard !next.elementsEqual(position, by: { $0 == $1 }) else {
            throw Malformed(reason: "the listing repeats a page")
        }
        return next
    }

    private func row(_ element: XMLElement) throws(Malformed) -> Row {
        let isVersion = !element.has("Contents")
        guard !isVersion || element.child("VersionId") != nil else { throw Malformed(reason: "it lacks VersionId") }
        return Row(
            key: try key("Key", in: element), versionID: isVersion ? element.string("VersionId") ?? "" : nil,
            isDeleteMarker: element.has("DeleteMarker"), isLatest: element.string("IsLatest").map { $0 == "true" },
            size: element.string("Size").flatMap { Int($0) }, etag: element.string("ETag"),
            lastModified: element.string("LastModified"), storageClass: element.string("StorageClass"))
    }

    private func key(_ name: StaticString, in element: XMLElement) throws(Malformed) -> [UInt8] {
        guard let text = element.value(of: name), !text.isEmpty,
            let key = isEncoded ? S3Escaping.decoded(text) ?? (alwaysDecodes ? text : nil) : text
        else { throw Malformed(reason: "it lacks a valid \(name)") }
        return key
    }
}
