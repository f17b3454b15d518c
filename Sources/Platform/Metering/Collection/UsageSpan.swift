import JSON
import ServiceAPI
import PlatformKit
import SQL

/// A period in which a project had a resource of one size.
struct UsageSpan: Record {
    static let table = "usage_span"
    /// Users choose the ids of images, which must not take the place of anything else.
    static let imagePrefix = "image/"

    let id, resourceID, projectID, item, variant: String
    /// Bytes for objects and images, GiB for other storage, and otherwise 1.
    let quantity: Int
    var startedAt: Int
    var endedAt: Int?

    /// Applies what a notification says about its resource.
    static func record(_ event: Notification, in rows: SQLConnection) throws {
        guard var resourceID = event.resourceKey else { return }
        let subject = event.subject
        // The servers, volumes and backups behind databases are counted as those databases, for their owner.
        let owner = DatabaseProject.owner(of: event.project)
        guard owner == nil || event.kind == "floatingip" else { return }
        func apply(_ id: String, _ item: String, _ variant: String, _ quantity: Int, isCounted: Bool) throws {
            // Other systems' events can overtake each other, and a late one must not reopen what has ended.
            let later = "resource_id = ? AND coalesce(ended_at, started_at) > ?"
            if event.isExternal, !event.isDeletion,
                try count(where: later, [.text(id), .int(event.time)], in: rows) > 0
            {
                return
            }
            let span = UsageSpan(
                id: UUIDText.make(), resourceID: id, projectID: owner ?? event.project, item: item, variant: variant,
                quantity: quantity, startedAt: event.time)
            // A server's local disks count with the server, for its owner.
            let isBilled = quantity > 0 && event.project != VolumeClient.serverDiskProject
            try span.replaceOpen(isCounted: isCounted && isBilled && !event.isDeletion, in: rows)
            if event.isExternal, event.isDeletion {
                // An empty span records the end of a resource whose start has not arrived yet.
                var end = span
                end.endedAt = end.startedAt
                try end.insert(in: rows)
            }
        }
        var (item, variant, quantity) = (event.kind, "", 1)
        var isCounted = !["creating", "downloading", "error"].contains(subject.field("status").plainText)
        switch event.kind {
        case "compute":
            (item, variant) = ("server", subject.field("instance_type").plainText)
            let isLaunched = subject["launched_at"]?.string?.isEmpty == false
            isCounted = isLaunched && subject["state"]?.string != "shelved_offloaded"
            let size = (subject["local_disk_gb"] ?? subject["disk_gb"])?.integer ?? 0
            try apply("disks/\(resourceID)", "server_disk", "", size, isCounted: isLaunched)
        case "image":
            resourceID = (event.isExternal ? "external/" : "") + imagePrefix + resourceID
            (quantity, isCounted) = (storedBytes(ofImage: subject), true)
        case "volume": (variant, quantity) = (subject["volume_type"]?.string ?? "", subject["size"]?.integer ?? 0)
        case "snapshot": quantity = subject["volume_size"]?.integer ?? 0
        case "backup": quantity = subject["size"]?.integer ?? 0
        case "floatingip": (item, isCounted) = ("floating_ip", true)
        case "trove" where event.type.hasPrefix("trove.backup."):
            (item, quantity) = ("database_backup", subject["size"]?.integer ?? 0)
        case "trove":
            (item, variant) = ("database", subject.field("instance_type").plainText)
            try apply(
                "\(resourceID)/volume", "database_volume", "", subject["volume_size"]?.integer ?? 0, isCounted: true)
        default: return
        }
        try apply(resourceID, item, variant, quantity, isCounted: isCounted)
    }

    static func storedBytes(ofImage image: JSONValue) -> Int {
        ["active", "deactivated"].contains(image.field("status").plainText) ? image["size"]?.integer ?? 0 : 0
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
