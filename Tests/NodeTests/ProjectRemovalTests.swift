import CloudRuntime
import JSON
import PlatformKit
import Synchronization
import Testing

struct ProjectRemovalTests {
    /// The resources of one project in all services.
    private final class Resources: Sendable {
        let left = Mutex<[ProjectResource]>([])
        let refusal = Mutex<Fault?>(nil)

        var ids: [String] { left.withLock { $0.map(\.id) } }

        func kind(_ name: String, _ stage: ProjectHoldings.Stage, of project: String) -> ProjectHoldings.Kind {
            left.withLock { $0.append(ProjectResource(kind: name, id: name)) }
            return ProjectHoldings.Kind(
                name, stage,
                list: { [self] owner in left.withLock { $0.filter { owner == project && $0.kind == name } } },
                owners: { [project] }
            ) { [self] resource, _ in
                if let fault = refusal.withLock({ $0 }) { throw fault }
                left.withLock { $0.removeAll { $0.id == resource.id } }
            }
        }
    }

    private let cloud: TestProjects
    private let project: String
    private let resources = Resources()

    init() throws {
        cloud = try TestProjects()
        project = try cloud.makeProject("p")
    }

    private func start(uses: [ProjectHoldings.Use] = []) {
        let kinds = [
            resources.kind("secret", .last, of: project), resources.kind("network", .networks, of: project),
            resources.kind("volume", .volumes, of: project), resources.kind("server", .servers, of: project),
        ]
        cloud.use(ProjectHoldings(kinds) { _ in uses })
    }

    @Test func eachRequestDeletesOneStage() throws {
        start()
        for left in [["secret", "network", "volume"], ["secret", "network"], ["secret"], []] {
            #expect(try cloud.purge(project) == "running")
            #expect(resources.ids == left)
        }
        #expect(try cloud.purge(project) == "done")
    }

    @Test func whatAnotherProjectUsesStaysWithAllThatItNeeds() throws {
        start(uses: [
            ProjectHoldings.Use(kind: "server", id: "theirs", project: "other", used: "volume"),
            ProjectHoldings.Use(kind: "volume", id: "volume", project: project, used: "network"),
        ])
        #expect(try cloud.purge(project) == "running")
        #expect(try cloud.purge(project) == "blocked")
        #expect(resources.ids == ["secret", "network", "volume"])
    }

    @Test func aRefusalIsReportedAndAnOutageEndsTheRequest() throws {
        start()
        resources.refusal.withLock { $0 = Fault.conflict("It is locked.") }
        #expect(try cloud.purge(project) == "failed")
        resources.refusal.withLock { $0 = Fault(503, "Try again.") }
        #expect(status { try cloud.purge(project) } == 503)
        #expect(resources.ids.count == 4)
    }

    @Test func guardsDeleteNothing() throws {
        start()
        #expect(status { try cloud.purge(project, flag: "only_settings") } == 409)
        #expect(status { try cloud.purge(project, flag: "dry_run") } == 400)
        #expect(status { try cloud.send("POST", "projects", project, "purge", scope: project) } == 409)
        try cloud.send("PATCH", "projects", project, body: ["project": ["enabled": true]])
        #expect(status { try cloud.purge(project) } == 409)
        #expect(resources.ids.count == 4)
    }

    @Test func aDeletedProjectIsListedWithItsLeftovers() throws {
        start()
        func listed() throws -> [JSONValue]? { try cloud.send("GET", "deleted_projects")?["deleted_projects"]?.array }
        #expect(try listed() == [])
        try cloud.send("DELETE", "projects", project)
        #expect(try listed()?.map { $0["id"]?.string } == [project])
        #expect(try listed()?.first?["kinds"] == ["network", "secret", "server", "volume"])
    }

    @Test func requestsFailUnlessTheServicesRun() {
        #expect(status { try cloud.purge(project) } == 503)
        start()
        cloud.removal.close()
        #expect(status { try cloud.purge(project) } == 503)
    }
}
