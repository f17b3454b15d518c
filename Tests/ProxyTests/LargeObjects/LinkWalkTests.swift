import Access
import StorageWire
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct LinkWalkTests {
    private static let empty = SwiftSymlinks.emptyETag

    private func object(_ name: String, link: ObjectKind.Link? = nil) -> ObjectHead {
        ObjectHead(
            account: [97], container: [99], object: Array(name.utf8), size: 0,
            etag: BodyDigest.md5(link == nil ? Array(name.utf8) : []),
            contentType: StoredType(visible: [120], link: link).bytes)
    }

    private func link(to name: String, etag: [UInt8]? = nil) -> ObjectKind.Link {
        ObjectKind.Link(path: Array("c/\(name)".utf8), etag: etag)
    }

    private func name(_ object: String, account: String = "a") -> ObjectName {
        ObjectName(account: Array(account.utf8), container: [99], object: Array(object.utf8))
    }

    @Test func leadsToTheObject() throws {
        var walk = LinkWalk()
        #expect(try walk.next(after: object("1", link: link(to: "2%20x"))) == name("2 x"))
        let other = ObjectKind.Link(path: Array("c/3".utf8), account: Array("b%2F".utf8))
        #expect(try walk.next(after: object("2 x", link: other)) == name("3", account: "b/"))
        #expect(walk.location == Array("/v1/b%2F/c/3".utf8))
        #expect(try walk.next(after: object("3")) == nil)
    }

    @Test func hasAnEnd() throws {
        var walk = LinkWalk()
        _ = try walk.next(after: object("1", link: link(to: "2")))
        _ = try walk.next(after: object("2", link: link(to: "1")))
        #expect(throws: SwiftError(409, "Too many levels of symbolic links, maximum allowed is 2")) {
            try walk.next(after: object("1", link: link(to: "2")))
        }
    }

    @Test func aLinkToOneObjectFindsNoOther() throws {
        let etag = ByteText.hex(BodyDigest.md5([50]))
        var walk = LinkWalk()
        _ = try walk.next(after: object("1", link: link(to: "2", etag: etag)))
        #expect(try walk.next(after: object("2")) == nil)
        #expect(throws: SwiftError.self) { try walk.next(after: object("3")) }
        // Between two such links both have to mean the same.
        #expect(throws: SwiftError(409, "X-Symlink-Target-Etag headers do not match")) {
            try walk.next(after: object("2", link: link(to: "3", etag: Self.empty)))
        }
    }

    @Test func aLinkToANameIsATargetToo() throws {
        var walk = LinkWalk(expected: Self.empty, stopsAtNames: true)
        #expect(try walk.next(after: object("1", link: link(to: "2"))) == nil)
    }
}
