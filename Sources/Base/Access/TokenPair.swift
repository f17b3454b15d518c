/// A user's token and that of a service which goes on working for him, as one text.
///
/// The identity service is asked about it like about any token, and its answer is kept in the same way: the user, also when his own token has expired.
package struct TokenPair: Sendable {
    package let user: [UInt8]
    package let service: [UInt8]

    /// No token has it.
    private static let separator = UInt8(ascii: ",")

    /// Of `X-Auth-Token` and `X-Service-Token`.
    package init(user: [UInt8], service: [UInt8]) {
        self.user = user
        self.service = service
    }

    /// `nil` for a single token.
    package init?(_ text: [UInt8]) {
        guard let middle = text.firstIndex(of: Self.separator) else { return nil }
        self.init(user: Array(text[..<middle]), service: Array(text[(middle + 1)...]))
    }

    /// What stands for both.
    package var text: [UInt8] { user + [Self.separator] + service }
}
