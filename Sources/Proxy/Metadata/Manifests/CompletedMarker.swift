/// The type and the items of the marker that an upload leaves when it becomes an object.
enum CompletedMarker {
    static let contentType = Array("application/x-upload".utf8)
    static let etag = Array("Etag".utf8)
    static let version = Array("Version".utf8)
    static let choice = Array("Parts".utf8)
    /// In place of `version`: the version that has the parts, or that their object becomes once versions are kept.
    static let holder = Array("Holder".utf8)
}
