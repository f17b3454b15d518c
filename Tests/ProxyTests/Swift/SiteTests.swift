import StorageWire
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct SiteTests {
    private func site(_ metadata: KeyValuePairs<String, String>) -> Site? {
        var head = TableHead(
            account: [97], container: [99], policy: 0, created: Timestamp(ticks: 1), put: Timestamp(ticks: 1))
        head.metadata = metadata.map { name, value in
            TableHead.Item(
                name: Array("X-Container-Meta-Web-\(name)".utf8), value: Array(value.utf8),
                timestamp: Timestamp(ticks: 1))
        }
        return Site(head)
    }

    private func listing(_ site: Site, _ prefix: String, query: String = "") -> String {
        var listing = SiteListing(
            site, account: Array("AUTH_a".utf8), container: Array("c&".utf8), prefix: Array(prefix.utf8),
            hasParent: !prefix.isEmpty, query: Array(query.utf8))
        listing.add(folder: Array((prefix + "é/").utf8))
        listing.add(object: Array(prefix.utf8), bytes: 0, modified: ObjectDate(.never, now: .never))
        listing.add(object: Array((prefix + "a <b>\"?").utf8), bytes: 7, modified: ObjectDate(.never, now: .never))
        listing.end()
        return String(decoding: listing.page, as: UTF8.self)
    }

    @Test func isWhatItsMetadataSay() {
        #expect(site([:]) == nil)
        #expect(site(["Listings": "false", "Listings-Css": "x"]) == nil)
        #expect(site(["Listings": "true"])?.hasFolders == true)
        #expect(site(["Error": "error.html"])?.hasFolders == false)
    }

    @Test(arguments: [
        ("application/directory", nil, 0, true), ("application/directory; x=y", nil, 1, true),
        ("application/directory", nil, 2, false), ("text/plain", nil, 0, false),
        ("text/folder", "text/folder", 0, true),
        ("application/directory", "text/folder", 0, false),
    ])
    func folders(_ type: String, _ own: String?, _ size: Int64, _ isFolder: Bool) throws {
        let owner = try #require(site(own.map { ["Index": "i", "Directory-Type": $0] } ?? ["Index": "i"]))
        let object = ObjectHead(
            account: [97], container: [99], object: [111], size: size, etag: [], contentType: Array(type.utf8))
        #expect(owner.isFolder(object) == isFolder)
    }

    /// Names are anybody's, and must not become a part of the page.
    @Test func listingsHaveNamesAsTheyAre() throws {
        let page = listing(try #require(site(["Listings": "true"])), "x/y/", query: "?a=1&b=2")
        #expect(page.contains("<title>Listing of /v1/AUTH_a/c&amp;/x/y/</title>"))
        #expect(page.contains("<a href=\"./a%20%3Cb%3E%22%3F?a=1&amp;b=2\">a &lt;b&gt;&quot;?</a>"))
        #expect(page.contains("<a href=\"./%C3%A9/?a=1&amp;b=2\">é/</a>"))
        #expect(page.contains("<a href=\"../?a=1&amp;b=2\">../</a>"))
        #expect(!page.contains("href=\"./?"))
    }

    @Test(arguments: [
        ("my sheet.css", "../../my%20sheet.css"), ("/v1/AUTH_a/c/s.css", "/v1/AUTH_a/c/s.css"),
        ("https://example.com/?a&\"b", "https://example.com/?a&amp;&quot;b"),
    ])
    func stylesheets(_ sheet: String, _ link: String) throws {
        let page = listing(
            try #require(site(["Listings": "on", "Listings-Css": sheet, "Listings-Label": "l"])), "x/y/")
        #expect(page.contains("<link rel=\"stylesheet\" type=\"text/css\" href=\"\(link)\" />"))
        #expect(page.contains("Listing of l/x/y/"))
    }
}
