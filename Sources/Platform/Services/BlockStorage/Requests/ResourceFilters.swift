import JSON
import PlatformKit

/// `GET /resource_filters`: what each list can be filtered by.
enum ResourceFilters {
    static func list(_ call: Call) -> Reply {
        let resources = [
            ("attachment", Attaching.listing.filterNames), ("backup", BackupHandlers.listing.filterNames),
            ("message", MessageHandlers.listing.filterNames), ("snapshot", SnapshotHandlers.listing.filterNames),
            ("volume", VolumeHandlers.listing.filterNames),
        ]
        let chosen = call.query("resource")
        let views = resources.filter { chosen == nil || $0.0 == chosen }.map { resource, names -> JSONValue in
            ["resource": .string(resource), "filters": .array(names.map(JSONValue.string))]
        }
        return Reply(200, ["resource_filters": .array(views)])
    }
}
