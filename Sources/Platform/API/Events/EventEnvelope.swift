package import JSON
import PlatformKit

/// A notification in the form of oslo.messaging, which `Event.notification` writes.
package struct EventEnvelope: EventPart {
    private enum CodingKeys: String, ExactKey {
        case messageID = "message_id"
        case eventType = "event_type"
        case timestamp, payload
    }

    package let messageID: String
    /// Such as `volume.create.end`.
    package let eventType: String
    /// A date, or seconds since 1970.
    package let timestamp: JSONValue
    private let payload: JSONValue

    /// The first word of the type, such as `volume`.
    package var kind: String { String(eventType.prefix { $0 != "." }) }

    /// The resource that the event is about. Networking puts it under its kind, and the others send it as the payload.
    package var subject: JSONValue {
        guard let inner = payload[kind], inner != .null else { return payload }
        return inner
    }

    /// The member that holds it is named after the kind, and any service may add a kind.
    package var resourceID: String? {
        let subject = subject
        return subject[kind == "compute" ? "instance_id" : "\(kind)_id"]?.string ?? subject["id"]?.string
    }
}

/// What the subjects of all services' events have in common.
package struct EventSubject: EventPart {
    private enum CodingKeys: String, ExactKey {
        case tenantID = "tenant_id"
        case projectID = "project_id"
        case userID = "user_id"
        case owner, state, status
    }

    @Lenient private var tenantID: String?
    @Lenient private var projectID: String?
    @Lenient private var owner: String?
    @Lenient package var userID: String?
    /// Compute and databases say `state`, and the others `status`.
    @Lenient package var state: String?
    @Lenient package var status: String?

    /// The project that owns the resource.
    package var project: String? { tenantID ?? projectID ?? owner }
}
