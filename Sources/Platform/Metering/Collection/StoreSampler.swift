import JSON
import PlatformKit
import SQL

/// What a project has in the object store.
package struct StoreUsage: Sendable {
    let bytes, objects, containers: Int

    package init(bytes: Int, objects: Int, containers: Int) {
        (self.bytes, self.objects, self.containers) = (bytes, objects, containers)
    }
}

/// Samples the accounts of projects. A sample counts until the next one.
struct StoreSampler: Sendable {
    let collector: Collector
    let configuration: MeteringConfiguration
    let startedAt = Time.now

    /// Seconds between two samples.
    var interval: Int { 15 * configuration.interval }

    /// Does nothing while the node is starting, or if another node has taken this interval.
    func run(goesOn: () -> Bool) throws {
        let database = collector.database
        guard Time.now - startedAt > configuration.interval * Time.second,
            try Round.claim("store", seconds: interval, in: database)
        else { return }
        // A deleted project's objects count until they are gone.
        let counted = try database.read { try UsageSpan.all(where: "item = 'objects' AND ended_at IS NULL", in: $0) }
        let known = Set(counted.map(\.projectID))
        for project in try known.union(projects()) where goesOn() {
            guard let usage = configuration.storeUsage(project), usage.containers > 0 || known.contains(project) else {
                continue
            }
            try collector.record(usage, of: project)
        }
    }

    private func projects() throws -> [String] {
        guard let identity = configuration.service("identity") else { return [] }
        var ids: [String] = []
        while true {
            let page = try identity.send(
                "GET", ["v3", "projects"], query: ids.suffix(1).map { (name: "marker", value: $0) },
                as: .service("metering", in: "service"), requestID: "req-\(UUIDText.make())")
            let more = (page.body?["projects"]?.array ?? []).map { $0.field("id").plainText }
            ids += more
            if more.isEmpty || page.body?["links"]?["next"]?.string == nil { return ids }
        }
    }
}
