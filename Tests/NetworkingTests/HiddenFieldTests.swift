import JSON
import PlatformKit
import Testing

/// `is_automatic` is a column of networks that declares no access, and `is_default` is one that does.
struct HiddenFieldTests {
    @Test func anUndeclaredColumnIsNeitherShownNorSet() throws {
        let cloud = try TranslatedCloud()
        let id = try cloud.create("networks", ["is_default": false])
        let shown = try #require(cloud.send("GET", "networks/\(id)")["network"]?.members).map(\.name)
        #expect(shown.contains("is_default") && !shown.contains("is_automatic"))
        let creation = #expect(throws: Fault.self) { try cloud.create("networks", ["is_automatic": true]) }
        let update = #expect(throws: Fault.self) { try cloud.update("networks", id, ["is_automatic": true]) }
        #expect(creation?.status == 400 && update?.status == 400)
    }

    @Test func anUndeclaredColumnIsNoFilterOrSortKey() throws {
        let cloud = try TranslatedCloud()
        try cloud.send("GET", "networks", query: [("is_default", "true"), ("sort_key", "is_default")])
        for parameter in [("is_automatic", "true"), ("sort_key", "is_automatic")] {
            let fault = #expect(throws: Fault.self) { try cloud.send("GET", "networks", query: [parameter]) }
            #expect(fault?.status == 400)
        }
    }
}
