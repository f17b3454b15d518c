import JSON
import ServiceAPI

/// Something that a project is charged for, as a notification describes it.
struct UsageItem: Equatable {
    static let floatingIP = "floating_ip"

    let resourceID, name: String
    var variant = ""
    var quantity = 1
    var isCounted = true

    /// The items that a notification starts, changes or ends.
    static func all(in event: Notification) -> [UsageItem] {
        guard let id = event.resourceKey, let details = event.details else { return [] }
        let isReady = !["creating", "downloading", "error"].contains(event.subject.status)
        func sized(_ name: String, _ size: Int?, variant: String = "") -> UsageItem {
            UsageItem(resourceID: id, name: name, variant: variant, quantity: size ?? 0, isCounted: isReady)
        }
        switch details {
        case .server(let server):
            let isLaunched = server.launchedAt?.isEmpty == false
            let size = server.$localDiskGB.isPresent ? server.localDiskGB : server.diskGB
            return [
                UsageItem(resourceID: "disks/\(id)", name: "server_disk", quantity: size ?? 0, isCounted: isLaunched),
                UsageItem(
                    resourceID: id, name: "server", variant: server.$instanceType.sent.plainText,
                    isCounted: isLaunched && event.subject.state != "shelved_offloaded"),
            ]
        case .image(let image):
            let key = (event.isExternal ? "external/" : "") + UsageSpan.imagePrefix + id
            return [UsageItem(resourceID: key, name: "image", quantity: image.storedBytes)]
        case .volume(let volume): return [sized("volume", volume.size, variant: volume.volumeType ?? "")]
        case .snapshot(let snapshot): return [sized("snapshot", snapshot.volumeSize)]
        case .backup(let backup): return [sized("backup", backup.size)]
        case .restorePoint(let point):
            return [sized(point.kind == "backup" ? "server_backup" : "server_snapshot", point.size)]
        case .rewindHistory(let history): return [sized("rewind_history", history.size)]
        case .floatingIP: return [UsageItem(resourceID: id, name: floatingIP)]
        case .databaseBackup(let backup): return [sized("database_backup", backup.size)]
        case .database(let database):
            return [
                UsageItem(resourceID: "\(id)/volume", name: "database_volume", quantity: database.volumeSize ?? 0),
                sized("database", 1, variant: database.$instanceType.sent.plainText),
            ]
        }
    }
}
