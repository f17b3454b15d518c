import PlatformKit
import Ring
import SQL
import TestDatabases
import Testing

@testable import Identity

extension ServiceTests {
    @Test(.enabled(if: TestDatabase.server == nil, "reads SQLite's query plan"))
    func ownProjectsAreFoundWithoutScanningOtherUsersRows() throws {
        let own = Assignments.reachable(.project, by: "user", now: 0)
        let plan = try identity.database.read {
            try $0.rows("EXPLAIN QUERY PLAN SELECT * FROM project WHERE \(own.sql) ORDER BY id", own.values)
        }.compactMap { $0.text("detail") }
        #expect(plan.contains { $0.hasPrefix("SEARCH assignment") })
        for table in ["assignment", "membership", "expiring_membership", "project"] {
            #expect(!plan.contains { $0.hasPrefix("SCAN \(table)") }, "\(plan)")
        }
    }

    @Test func aDomainAdminDoesNotCountAsTheLastAdministrator() async throws {
        try identity.database.write { try $0.run("DELETE FROM assignment WHERE target_kind <> 'domain'") }
        try identity.bootstrap(password: "unused", places: [])
        #expect(try await signIn("admin", "secret", scope: ["system": ["all": true]]).status == 201)
    }
}
