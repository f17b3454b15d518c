import JSON
import PlatformKit
import ServiceAPI

/// A notification of another service.
struct Notification: Sendable {
    /// What an event says about a resource that is metered.
    enum Details: Sendable {
        case server(ServerEvent)
        case volume(VolumeEvent)
        case snapshot(SnapshotEvent)
        case backup(BackupEvent)
        case restorePoint(RestorePointEvent)
        case rewindHistory(RewindHistoryEvent)
        case image(ImageEvent)
        case floatingIP
        case database(DatabaseEvent)
        case databaseBackup(DatabaseBackupEvent)
    }

    let id, type, project: String
    let time: Int
    let resourceID: String?
    let subject: EventSubject
    /// `nil` for a resource that is not metered.
    let details: Details?
    let isDeletion: Bool
    /// The subject as it was sent, for resource attributes and for the conditions of users' alarms.
    let fields: JSONValue
    /// Whether it comes from another system, through the message broker.
    var isExternal = false

    /// Fails for notifications that concern no project.
    init?(_ message: JSONValue, now: Int) {
        guard let envelope = EventEnvelope(event: message), !envelope.eventType.hasPrefix("identity."),
            let time = try? Time.parse(envelope.timestamp, now: now),
            let subject = EventSubject(event: envelope.subject), let project = subject.project
        else { return nil }
        id = envelope.messageID
        type = envelope.eventType
        self.project = project
        self.time = time
        self.subject = subject
        resourceID = envelope.resourceID
        details = Self.details(of: envelope)
        fields = envelope.subject
        isDeletion =
            ["\(envelope.kind).delete.end", "compute.instance.delete.end", "image.delete"].contains(envelope.eventType)
            || subject.state == "deleted" || subject.status == "deleted"
    }

    private static func details(of envelope: EventEnvelope) -> Details? {
        let subject = envelope.subject
        return switch envelope.kind {
        case "compute": ServerEvent(event: subject).map(Details.server)
        case "volume": VolumeEvent(event: subject).map(Details.volume)
        case "snapshot": SnapshotEvent(event: subject).map(Details.snapshot)
        case "backup": BackupEvent(event: subject).map(Details.backup)
        case "restore_point": RestorePointEvent(event: subject).map(Details.restorePoint)
        case "rewind_history": RewindHistoryEvent(event: subject).map(Details.rewindHistory)
        case "image": ImageEvent(event: subject).map(Details.image)
        case "floatingip": Details.floatingIP
        case "trove" where envelope.eventType.hasPrefix("trove.backup."):
            DatabaseBackupEvent(event: subject).map(Details.databaseBackup)
        case "trove": DatabaseEvent(event: subject).map(Details.database)
        default: nil
        }
    }

    /// Whether its strings fit into the tables.
    var isStorable: Bool {
        func hasNUL(_ value: JSONValue) -> Bool {
            value.string?.utf8.contains(0) ?? (value.array ?? value.members?.map(\.value) ?? []).contains(where: hasNUL)
        }
        let keys = [id, type, project, resourceID ?? ""]
        return keys.allSatisfy { $0.utf8.count <= 255 && !$0.utf8.contains(0) } && !hasNUL(fields)
    }

    /// Another system's ids are kept apart, so that its events cannot change this cloud's resources.
    var resourceKey: String? { resourceID.map { isExternal ? "external-\($0)" : $0 } }

    /// What event alarms can ask about: the common traits, and the subject's fields except those for administrators.
    var traits: JSONValue {
        let shown = (fields.members ?? []).filter { !$0.name.contains(":") && !["host", "node"].contains($0.name) }
        return JSONValue.object(shown).merging([
            "project_id": .string(project), "tenant_id": .string(project), "resource_id": JSONValue(resourceID),
        ])
    }
}
