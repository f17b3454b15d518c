import Access
import StorageWire
import Testing

@testable import Proxy

@Suite struct SiteSafeguardTests {
    @Test func aSiteRefusesItsOwnRequests() throws {
        let (secret, keys) = (try SiteSecret(), ObjectKeys(clusterKey: ClusterKey(secret: [1])))
        func link(to peer: String) throws -> SiteLink {
            try SiteLink(
                url: "https://s3.example.com", terms: .init(peer: peer, keepDays: 30), secret: secret, keys: keys)
        }
        let (east, west) = (try link(to: "west"), try link(to: "east"))
        let body = try east.secret.encrypt(["hello"], context: [1])
        #expect(try west.secret(forRequestsTo: "west").decrypt(body, context: [1]) == ["hello"])
        #expect(throws: CryptographyError.openingFailed) {
            try east.secret(forRequestsTo: "east").decrypt(body, context: [1]) as [String]
        }
    }

    @Test(arguments: [false, true])
    func aConflictDoesNotBringTheLinksExpiryBack(hadRuleBeforeLink: Bool) async throws {
        let east = try SimulatedSite("east", clock: 170_000_000_000_000)
        let west = try SimulatedSite("west", clock: 170_000_000_000_000)
        func apply(_ items: [ObjectHead.Header], at site: SimulatedSite) {
            for item in items {
                site.set(String(decoding: item.name, as: UTF8.self), to: String(decoding: item.value, as: UTF8.self))
            }
        }
        func keepOldVersions(days: Int, at site: SimulatedSite) throws {
            let rules =
                "<LifecycleConfiguration><Rule><ID>old</ID><Filter/><Status>Enabled</Status><NoncurrentVersionExpiration>"
                + "<NoncurrentDays>\(days)</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
            let change = ObjectHead.Header(name: S3Item.lifecycle, value: Array(rules.utf8))
            apply(try LinkedVersioning(site.contents.head).checking([change]), at: site)
        }
        if hadRuleBeforeLink { try keepOldVersions(days: 3650, at: east) }
        apply(LinkedVersioning(east.contents.head).missingItems(id: Timestamp(ticks: 1), keepDays: 30), at: east)
        try await east.settle(with: west)
        #expect(west.setting("s3-site-expiry") == (hadRuleBeforeLink ? nil : "30"))
        try keepOldVersions(days: 3651, at: east)
        try keepOldVersions(days: 3652, at: west)
        try await east.settle(with: west)
        for site in [east, west] {
            #expect(site.setting("s3-lifecycle") == nil && site.setting("s3-site-expiry") == nil)
        }
    }
}
