import CloudBackups
import Testing

@testable import SiteRecovery

/// Which clouds send copies to a target that has no backup of their servers or volumes.
struct OffsiteCopiesTests {
    private let target: TestSite.Target

    init() throws { target = try TestSite.Target() }

    private func clouds() throws -> Set<String> { Set(try OffsiteArchive(target.endpoint).entries().map(\.cloud)) }

    @Test func aNewCloudLeavesTheLostOnesTargetAloneUntilItHasRecovered() throws {
        let (lost, new) = (try TestSite("lost", at: target), try TestSite("new", at: target))
        #expect(try lost.backUp() == [])
        #expect(try new.backUp().map { $0.contains("another cloud's copies") } == [true])
        #expect(try clouds() == ["lost"])
        _ = try new.addRows(of: "lost")
        #expect(try new.backUp() == [])
        #expect(try clouds() == ["lost", "new"])
    }

    @Test func cloudsShareATargetOnRequest() throws {
        let (first, second) = (try TestSite("first", at: target), try TestSite("second", at: target))
        try first.backUp()
        #expect(try second.backUp(joins: true) == [])
        #expect(try first.backUp() == [])
        #expect(try clouds() == ["first", "second"])
    }
}
