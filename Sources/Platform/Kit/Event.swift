import Daemon
package import JSON

/// Something that a service has done, for others to hear: metering, audits, caches.
package struct Event: Sendable {
    /// Such as `identity.user.created`.
    package let type: String
    package let payload: JSONValue
    /// It has failed.
    private let isError: Bool

    package init(_ type: String, _ payload: JSONValue, isError: Bool = false) {
        self.isError = isError
        self.type = type
        self.payload = payload
    }

    /// As oslo.messaging has notifications.
    ///
    /// - Parameters:
    ///   - publisher: the service and where it runs, `image.host1`.
    ///   - time: seconds since 1970.
    package func notification(from publisher: String, in world: World) -> JSONValue {
        let moment = Moment.text(world.clock.seconds, hasFraction: true).dropLast().replacing("T", with: " ")
        return [
            "message_id": .string(world.newID()), "publisher_id": .string(publisher),
            "event_type": .string(type), "priority": isError ? "ERROR" : "INFO", "payload": payload,
            "timestamp": .string(String(moment)),
            "_unique_id": .string(world.newID()),
        ]
    }
}
