import HTTPServer
import Proxy

extension RequestHead {
    /// Headers of the Swift API whose empty value says nothing. Empty metadata and ACLs remove something, and an empty
    /// copy source or account must not make the request write somewhere else.
    private static let optionalSwiftHeaders: [StaticString] = [
        "etag", "range", "if-range", "x-delete-after", "x-delete-at", "x-storage-policy", "x-symlink-target-etag",
    ]

    /// Drops the optional Swift headers that are empty: clients send one for a setting that was left blank.
    var withoutEmptySwiftHeaders: RequestHead {
        withoutEmptyFields { name in Self.optionalSwiftHeaders.contains { name.equalsIgnoringCase($0) } }
    }
}
