import JSON
import PlatformKit
import ServiceAPI

/// A notification of another service.
struct Notification: Sendable {
    /// The kinds of resources that are metered, by the first word of the event's type.
    enum Kind: String {
        case volume, snapshot, backup, image
        case server = "compute"
        case restorePoint = "restore_point"
        case rewindHistory = "rewind_history"
        case floatingIP = "floatingip"
        case database = "trove"
        case databaseBackup = "trove.backup"
    }

    let id, type, project: String
    let time: Int
    let resourceID: String?
    let subject: EventSubject
    /// `nil` for a resource that is not metered.
    let kind: Kind?
    let isDeletion: Bool
    /// The subject as it was sent, for resource attributes and for the conditions of users' alarms.
    private let fields: JSONValue
    /// Whether it comes from another system, through the message broker.
    var isExternal = false

    /// Fails for notifications that concern no project.
    init?(_ message: JSONValue, now: Int) {
        guard let envelope = EventEnvelope(event: message), !envelope.eventType.hasPrefix("identity."),
            let time = try? GivenTime(envelope.timestamp).resolved(now: now),
            let subject = EventSubject(event: envelope.subject), let project = subject.project
        else { return nil }
        id = envelope.messageID
        type = envelope.eventType
        self.project = project
        self.time = time
        self.subject = subject
        resourceID = envelope.resourceID
        kind = envelope.eventType.hasPrefix("trove.backup.") ? .databaseBackup : Kind(rawValue: envelope.kind)
        fields = envelope.subject
        isDeletion =
            ["\(envelope.kind).delete.end", "compute.instance.delete.end", "image.delete"].contains(envelope.eventType)
            || subject.state == "deleted" || subject.status == "deleted"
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
    func trait(_ name: String) -> JSONValue {
        switch name {
        case "project_id", "tenant_id": project.stored
        case "resource_id": resourceID.stored
        case "host", "node": .null
        default: name.contains(":") ? .null : fields.field(name)
        }
    }

    /// An attribute of a built-in resource type, as it was sent.
    func attribute(_ name: String) -> AttributeValue {
        switch name {
        case "flavor_id": subject.$instanceFlavorID.sent
        case "flavor_name": subject.$instanceType.sent
        case "image_ref": subject.$imageRefURL.sent
        case "server_group": subject.metadata["metering.server_group"] ?? .null
        default: fields.field(name)
        }
    }

    /// The size for a measure, which unlike a quantity of usage can have a fraction.
    var size: Double? { subject.$size.sent.double }
}
