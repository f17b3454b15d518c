import CloudRuntime
import JSON
import PlatformKit
import Proxy
import Synchronization
import Testing

struct ProjectAccountsTests {
    private let cloud: TestProjects
    private let unknown = String(repeating: "a", count: 32)

    init() throws { cloud = try TestProjects() }

    private func followProjects() throws { try cloud.accounts.chore.run { true } }

    private func resources(of project: String) throws -> [String] {
        try cloud.accounts.holdings.kinds.flatMap { try $0.list(project) }.map(\.title)
    }

    @Test func onlyDisabledProjectsThatHaveSomethingAreSuspended() throws {
        let projects = try ["user", "bucket", "empty"].map { try cloud.makeProject($0) }
        let enabled = try cloud.makeProject("enabled", isEnabled: true)
        try cloud.addUser("ann", to: projects[0])
        try cloud.addBucket("photos", to: projects[1])
        try cloud.addUser("ann", to: enabled)
        try followProjects()
        #expect((projects + [enabled]).map(cloud.isSuspended) == [true, true, false, false])
    }

    @Test func enablingAProjectEndsItsSuspension() throws {
        let project = try cloud.makeProject("p")
        try cloud.addUser("ann", to: project)
        try followProjects()
        #expect(cloud.isSuspended(project))
        try cloud.send("PATCH", "projects", project, body: ["project": ["enabled": true]])
        try followProjects()
        #expect(!cloud.isSuspended(project))
    }

    @Test func aPurgeRemovesBucketsAndThenUsersOfOneProject() throws {
        let (project, other) = (try cloud.makeProject("p"), try cloud.makeProject("other"))
        for owner in [project, other] {
            try cloud.addBucket("photos", to: owner)
            try cloud.addUser("ann", to: owner)
        }
        cloud.use(cloud.accounts.holdings)
        #expect(try cloud.purge(project) == "running")
        #expect(try resources(of: project) == ["store user ann"])
        #expect(try cloud.purge(project) == "running")
        #expect(try cloud.purge(project) == "done")
        #expect(try resources(of: other) == ["bucket photos", "store user ann"])
    }

    @Test func aPurgeRemovesTheServiceAccountAndTheLimits() throws {
        let (project, other) = (try cloud.makeProject("p"), try cloud.makeProject("other"))
        func limits(of owner: String) -> [String: String] {
            let subjects: [(TrafficRules.Scope, String)] = [
                (.account, "AUTH_\(owner)"), (.bucket, "AUTH_\(owner)/photos"), (.user, "\(owner):ann"),
            ]
            return Dictionary(uniqueKeysWithValues: subjects.map { ($0.setting(for: $1), "5,0 \($0.rawValue) \($1)") })
        }
        let kept = limits(of: other).merging(["service-accounts.prefix": "SERVICE"]) { $1 }
        let all = kept.merging(limits(of: project)) { $1 }
        cloud.settings.values.withLock { $0 = all }
        for owner in [project, other] { try cloud.addBucket("images", to: owner, prefix: "SERVICE_") }
        cloud.use(cloud.accounts.holdings)
        let statuses = try (0..<3).map { _ in try cloud.purge(project) }
        #expect(statuses == ["running", "running", "done"])
        #expect(try resources(of: other) == ["service bucket images", "settings rate limits"])
        let left = cloud.settings.values.withLock { $0 }
        #expect(left == kept)
    }

    @Test func anUnknownAccountNeedsConfirmationAndMustHaveNoUsers() throws {
        func obstacle(isConfirmed: Bool) throws -> String? {
            try cloud.accounts.obstacle(toPurgingUnknown: unknown, isConfirmed: isConfirmed)
        }
        #expect(try obstacle(isConfirmed: false) == nil)
        try cloud.addBucket("photos", to: unknown)
        #expect(try obstacle(isConfirmed: false)?.contains("--unknown-project") == true)
        #expect(try obstacle(isConfirmed: true) == nil)
        try cloud.addUser("ann", to: unknown)
        #expect(try obstacle(isConfirmed: true)?.contains("remove its users first") == true)
    }
}
