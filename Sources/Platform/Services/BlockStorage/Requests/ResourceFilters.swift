import PlatformKit
import ServiceAPI

/// What one list can be filtered by.
struct ResourceFilters: Document {
    /// Chooses one of the lists.
    struct Choice: Query {
        var resource: String?
    }

    static let envelope: Envelope = "resource_filter"

    var resource = ""
    var filters: [String] = []

    static func list(_ call: Call, _ query: Choice) -> [ResourceFilters] {
        let all = [
            of(AttachmentQuery.self), of(VolumeBackupQuery.self), of(VolumeMessageQuery.self), of(SnapshotQuery.self),
            of(VolumeQuery.self),
        ]
        return all.filter { query.resource == nil || $0.resource == query.resource }
    }

    private static func of<Wanted: RecordQuery>(_ query: Wanted.Type) -> ResourceFilters {
        ResourceFilters(resource: Wanted.Item.table, filters: query.filterNames)
    }
}
