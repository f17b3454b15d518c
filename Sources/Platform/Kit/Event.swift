package import Ring

/// Something that a service has done, for others to hear: metering, audits, caches.
package struct Event: Sendable {
    /// Such as `identity.user.created`.
    package let type: String
    package let payload: JSONValue

    package init(_ type: String, _ payload: JSONValue) {
        self.type = type
        self.payload = payload
    }

    /// As oslo.messaging has notifications.
    ///
    /// - Parameters:
    ///   - host: where the service runs.
    ///   - time: seconds since 1970.
    package func notification(from host: String, time: Int64) -> JSONValue {
        let service = type.prefix { $0 != "." }
        let moment = Moment.text(time, hasFraction: true).dropLast().replacing("T", with: " ")
        return [
            "message_id": .string(UUIDText.make()), "publisher_id": .string("\(service).\(host)"),
            "event_type": .string(type), "priority": "INFO", "payload": payload, "timestamp": .string(String(moment)),
            "_unique_id": .string(UUIDText.make()),
        ]
    }
}
