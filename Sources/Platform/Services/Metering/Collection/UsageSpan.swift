import PlatformKit
import SQL
import ServiceAPI

/// A period in which a project had a resource of one size.
struct UsageSpan: Record {
    static let table = "usage_span"
    /// Users choose the ids of images, which must not take the place of anything else.
    static let imagePrefix = "image/"

    let id, resourceID, projectID, item, variant: String
    /// Bytes for objects, images and archives, GiB for other storage, and otherwise 1.
    let quantity: Int
    var startedAt: Int
    var endedAt: Int?

    /// Applies what a notification says about its resource.
    static func record(_ event: Notification, _ world: World, in rows: SQLConnection) throws {
        // The servers, volumes and backups behind databases are counted as those databases, for their owner.
        let owner = DatabaseProject.owner(of: event.project)
        for item in UsageItem.all(in: event) where owner == nil || item.name == UsageItem.floatingIP {
            // Other systems' events can overtake each other, and a late one must not reopen what has ended.
            let later = "resource_id = ? AND coalesce(ended_at, started_at) > ?"
            if event.isExternal, !event.isDeletion,
                try count(where: later, [.text(item.resourceID), .int(event.time)], in: rows) > 0
            {
                continue
            }
            let span = UsageSpan(
                id: world.newID(), resourceID: item.resourceID, projectID: owner ?? event.project, item: item.name,
                variant: item.variant, quantity: item.quantity, startedAt: event.time)
            // A server's local disks count with the server, for its owner.
            let isBilled = item.quantity > 0 && event.project != VolumeClient.serverDiskProject
            try span.replaceOpen(isCounted: item.isCounted && isBilled && !event.isDeletion, in: rows)
            if event.isExternal, event.isDeletion {
                // An empty span records the end of a resource whose start has not arrived yet.
                var end = span
                end.endedAt = end.startedAt
                try end.insert(in: rows)
            }
        }
    }

    /// Ends the resource's open span unless it counts the same, and starts this one if `isCounted`.
    func replaceOpen(isCounted: Bool, in rows: SQLConnection) throws {
        var next = self
        if var open = try Self.all(where: "resource_id = ? AND ended_at IS NULL", [.text(resourceID)], in: rows).first {
            if isCounted, (open.projectID, open.variant, open.quantity) == (projectID, variant, quantity) { return }
            next.startedAt = max(startedAt, open.startedAt)
            open.endedAt = next.startedAt
            try open.update(in: rows)
        }
        if isCounted { try next.insert(in: rows) }
    }
}
