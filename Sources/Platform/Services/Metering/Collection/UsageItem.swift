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
        guard let id = event.resourceKey, let kind = event.kind else { return [] }
        let subject = event.subject
        let isReady = !["creating", "downloading", "error"].contains(subject.status)
        func sized(_ name: String, _ size: Int?, variant: String = "") -> UsageItem {
            UsageItem(resourceID: id, name: name, variant: variant, quantity: size ?? 0, isCounted: isReady)
        }
        switch kind {
        case .server:
            let isLaunched = subject.launchedAt?.isEmpty == false
            let size = subject.$localDiskGB.isPresent ? subject.localDiskGB : subject.diskGB
            return [
                UsageItem(resourceID: "disks/\(id)", name: "server_disk", quantity: size ?? 0, isCounted: isLaunched),
                UsageItem(
                    resourceID: id, name: "server", variant: subject.$instanceType.text,
                    isCounted: isLaunched && subject.state != "shelved_offloaded"),
            ]
        case .image:
            let key = (event.isExternal ? "external/" : "") + UsageSpan.imagePrefix + id
            return [UsageItem(resourceID: key, name: "image", quantity: subject.imageBytes)]
        case .volume: return [sized("volume", subject.size, variant: subject.volumeType ?? "")]
        case .snapshot: return [sized("snapshot", subject.volumeSize)]
        case .backup: return [sized("backup", subject.size)]
        case .restorePoint:
            return [sized(subject.kind == "backup" ? "server_backup" : "server_snapshot", subject.size)]
        case .rewindHistory: return [sized("rewind_history", subject.size)]
        case .floatingIP: return [UsageItem(resourceID: id, name: floatingIP)]
        case .databaseBackup: return [sized("database_backup", subject.size)]
        case .database:
            return [
                UsageItem(resourceID: "\(id)/volume", name: "database_volume", quantity: subject.volumeSize ?? 0),
                sized("database", 1, variant: subject.$instanceType.text),
            ]
        }
    }
}
