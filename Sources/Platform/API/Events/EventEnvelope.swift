package import JSON
package import PlatformKit

/// A notification in the form of oslo.messaging, which `Event.notification` writes.
package struct EventEnvelope: EventPart {
    @Field package var messageID: String
    /// Such as `volume.create.end`.
    @Field package var eventType: String
    /// A date, or seconds since 1970.
    @Field package var timestamp: JSONValue
    @Field var payload: JSONValue

    package init() {}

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

    /// The notification in a broker's message, with or without oslo.messaging's wrapper; `nil` if it is malformed.
    package static func notification(in body: [UInt8]) -> JSONValue? {
        guard let outer = try? JSONValue(parsing: body) else { return nil }
        guard let wrapper = MessageWrapper(event: outer) else { return outer }
        return wrapper.version.wrappedValue == "2.0" ? try? JSONValue(parsing: Array(wrapper.message.utf8)) : nil
    }
}

/// What oslo.messaging wraps the text of a notification in.
private struct MessageWrapper: EventPart {
    @Field("oslo.message") var message: String
    @Field("oslo.version") var version = Lenient<String>()
}
