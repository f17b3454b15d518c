import Access
import StorageWire

/// Decides where symbolic links lead, one object after the other. A value without I/O.
package struct LinkWalk {
    /// Links one after the other; same as in OpenStack Swift.
    package static let longest = 2

    /// Where the last link led, for `Content-Location`.
    package private(set) var location: [UInt8]?
    /// The version that this is; `nil` where no versions are kept.
    private(set) var version: VersionID?
    private var hops = 0
    /// What the last link wants its target to have.
    private var expected: [UInt8]?
    private var lastLink: ObjectKind.Link?
    /// Those that are not bound to one object are targets too.
    private let stopsAtNames: Bool
    private let stopsAtLinks: Bool

    /// - Parameters:
    ///   - expected: the ETag that what it begins with has to have.
    ///   - stopsAtNames: whether only links to one very object are followed.
    ///   - stopsAtLinks: whether the first link is what is wanted.
    package init(expected: [UInt8]? = nil, stopsAtNames: Bool = false, stopsAtLinks: Bool = false) {
        self.expected = expected
        self.stopsAtNames = stopsAtNames
        self.stopsAtLinks = stopsAtLinks
    }

    /// Notes that a name leads to one of its versions, which is no link that anybody made.
    mutating func enter(_ version: VersionID, of object: ObjectHead) {
        self.version = version
        location = version.location(of: object)
    }

    /// The next name to look at; nil when this object is the one.
    ///
    /// - Throws: 409 for too many links, and for a target that is not the one that a link was made to.
    mutating func next(after object: ObjectHead) throws(OperationError) -> ObjectName? {
        let etag = ByteText.hex(object.etag)
        if !stopsAtLinks, let link = StoredType(object.contentType).link, link.etag != nil || !stopsAtNames {
            if let expected, expected != link.etag ?? etag {
                throw OperationError(.conflict, "X-Symlink-Target-Etag headers do not match")
            }
            guard hops < Self.longest else {
                throw OperationError(.conflict, "Too many levels of symbolic links, maximum allowed is \(Self.longest)")
            }
            hops += 1
            expected = link.etag
            lastLink = link
            location = link.location(from: object.account)
            version = nil
            return link.target(from: object.account)
        }
        if let expected, expected != etag, lastLink?.accepts(object) != true {
            func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
            throw OperationError(
                .conflict,
                "Object Etag '\(text(etag))' does not match X-Symlink-Target-Etag header '\(text(expected))'")
        }
        return nil
    }
}

extension ObjectKind.Link {
    /// The name of the target.
    ///
    /// - Parameter account: that the link is in.
    package func target(from account: [UInt8]) -> ObjectName {
        let names = PercentEncoding.decoded(path).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        return ObjectName(
            account: self.account.map { PercentEncoding.decoded($0) } ?? account, container: Array(names[0]),
            object: names.count > 1 ? Array(names[1]) : [])
    }

    /// `/v1/account/container/object`, percent-encoded.
    ///
    /// - Parameter account: that the link is in.
    package func location(from account: [UInt8]) -> [UInt8] {
        Array("/v1/".utf8) + (self.account ?? PercentEncoding.encoded(account)) + [UInt8(ascii: "/")] + path
    }
}
