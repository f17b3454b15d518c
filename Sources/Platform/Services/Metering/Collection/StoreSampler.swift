import PlatformKit
import SQL
import ServiceAPI

/// What a project has in the object store.
package struct StoreUsage: Sendable {
    let bytes, objects, containers: Int

    package init(bytes: Int, objects: Int, containers: Int) {
        self.bytes = bytes
        self.objects = objects
        self.containers = containers
    }
}

/// Samples the accounts, database archives and images of projects. A sample counts until the next one.
struct StoreSampler: Sendable {
    let collector: Collector
    let configuration: MeteringConfiguration
    let startedAt: Int
    private var world: World { configuration.world }

    /// Seconds between two samples.
    var interval: Int { 15 * configuration.interval }

    /// Does nothing while the node is starting, or if another node has taken this interval.
    func run(goesOn: () -> Bool) throws {
        let database = collector.database
        guard world.time - startedAt > configuration.interval * Int.second,
            try Round.claim("store", seconds: interval, now: world.time, in: database)
        else { return }
        // A deleted project's objects count until they are gone.
        let counted = try database.read { try UsageSpan.all(where: "item = 'objects' AND ended_at IS NULL", in: $0) }
        let known = Set(counted.map(\.projectID))
        for project in try known.union(projects()).sorted() where goesOn() {
            guard let usage = configuration.storeUsage(project), usage.containers > 0 || known.contains(project) else {
                continue
            }
            try collector.record(usage, of: project)
        }
        try reconcileImages(goesOn: goesOn)
        try sampleArchives(goesOn: goesOn)
    }

    private func sampleArchives(goesOn: () -> Bool) throws {
        let (database, bytes) = (collector.database, try configuration.archiveBytes())
        let open = try database.read {
            try UsageSpan.all(where: "item = 'database_archive' AND ended_at IS NULL", in: $0)
        }
        for project in Set(open.map(\.projectID)).union(bytes.keys).sorted() where goesOn() {
            let span = UsageSpan(
                id: world.newID(), resourceID: "archives/\(project)", projectID: project, item: "database_archive",
                variant: "", quantity: bytes[project, default: 0], startedAt: world.time)
            try database.write(locking: [Lock.usage(of: span.resourceID)]) {
                try span.replaceOpen(isCounted: span.quantity > 0, in: $0)
            }
        }
    }

    /// Finds the images that no event has announced, such as those that a restore or a recovery has brought back.
    private func reconcileImages(goesOn: () -> Bool) throws {
        guard let service = configuration.service("image") else { return }
        let database = collector.database
        let open = try database.read {
            try UsageSpan.all(where: "item = 'image' AND ended_at IS NULL", in: $0)
        }.filter { $0.resourceID.hasPrefix(UsageSpan.imagePrefix) }
        var suspects = Set(open.map { String($0.resourceID.dropFirst(UsageSpan.imagePrefix.count)) })
        for isHidden in ["false", "true"] {
            var marker: [(name: String, value: String)] = []
            while goesOn() {
                let query = [("visibility", "all"), ("os_hidden", isHidden), ("limit", "200")] + marker
                let page = try service.read(ImageUsagePage.self, ["v2", "images"], query: query, world)
                suspects.formSymmetricDifference(page.images.filter { $0.storedBytes > 0 }.map(\.id.text))
                guard page.next != nil, let last = page.images.last else { break }
                marker = [("marker", last.id.text)]
            }
        }
        // Each is read again, because it may have changed since it was listed.
        for id in suspects.sorted() where goesOn() {
            let image = try service.readIfPresent(ImageUsage.self, ["v2", "images", id], world)
            let span = UsageSpan(
                id: world.newID(), resourceID: UsageSpan.imagePrefix + id, projectID: image?.owner ?? "",
                item: "image", variant: "", quantity: image?.storedBytes ?? 0, startedAt: world.time)
            try database.write(locking: [Lock.usage(of: span.resourceID)]) {
                try span.replaceOpen(isCounted: span.quantity > 0, in: $0)
            }
        }
    }

    private func projects() throws -> [String] {
        guard let identity = configuration.service("identity") else { return [] }
        var ids: [String] = []
        while true {
            let query = ids.suffix(1).map { (name: "marker", value: $0) }
            let page = try identity.read(ProjectPage.self, ["v3", "projects"], query: query, world)
            ids += page.projects.map(\.id)
            if page.projects.isEmpty || page.links?.next == nil { return ids }
        }
    }
}

extension LocalService {
    /// A GET with the rights of the metering service.
    func read<View: FieldValue>(
        _ type: View.Type, _ path: [String], query: [(name: String, value: String)] = [], _ world: World
    ) throws -> View {
        try send("GET", path, query: query, as: .service("metering", in: "service"), requestID: "req-\(world.newID())")
            .view(type)
    }

    func readIfPresent<View: FieldValue>(_ type: View.Type, _ path: [String], _ world: World) throws -> View? {
        do { return try read(type, path, world) } catch let fault as Fault where fault.status == 404 { return nil }
    }
}
