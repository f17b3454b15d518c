/// A stack's resource that alarms can signal, such as a scaling policy.
package struct AlarmTarget: Decodable, Sendable {
    /// Its attributes.
    package struct Attributes: Decodable, Sendable {
        /// Signals the resource without a token.
        package let alarmURL: String
    }

    package let attributes: Attributes
}
