import Access
import HTTPServer
package import StorageWire

/// How an object is read.
package struct ReadOptions {
    /// Whether its bytes are needed.
    var wantsBody = true
    /// Whether all replicas are asked, for the newest.
    package var wantsNewest = false
    /// A symlink itself, not its target.
    package var wantsLink = false
    /// The manifest of a large object, not its segments.
    package var wantsManifest = false
    /// That manifest in the form in which clients upload it.
    package var isRaw = false
    /// A dynamic large object as it is stored, also in a copy; see `S3StoredVersion`.
    package var keepsPointer = false
    /// The number of one part of a large object, not yet validated.
    package var partNumber: ArraySlice<UInt8>?
    /// The key that the client has sent.
    package var customerKey: CustomerKey?
    /// Whether the response is about this object. It then says where pointers and symlinks have led, even if it fails,
    /// and `If-Match: *` applies to a missing target.
    package var isSubjectOfResponse = false
    /// Whether an object that redirects a website's visitors fails with `WebsiteRedirect`. It then needs no key.
    package var stopsAtRedirect = false
    /// Sees what is stored under the name, and when it was written, before anything is followed. What it does not
    /// accept counts as missing.
    package var accepts: ((ObjectHead, Timestamp) throws -> Bool)?

    /// For a GET or HEAD.
    package init(of request: ProxyRequest) {
        wantsBody = request.head.method != .head
        wantsNewest = request.head.value(of: "x-newest")?.isTrueValue ?? false
    }

    /// For the source of a copy.
    package static var forCopy: ReadOptions { ReadOptions(wantsNewest: true) }

    private init(wantsNewest: Bool) {
        self.wantsNewest = wantsNewest
    }

    /// A HEAD needs the body of a manifest for some responses.
    var readsBody: Bool { wantsBody || partNumber != nil || isRaw }
}

/// See `ReadOptions.stopsAtRedirect`.
package struct WebsiteRedirect: Error {
    package let location: [UInt8]
}

/// An S3 request names a part that the object does not have.
package struct NoSuchPart: Error {}
