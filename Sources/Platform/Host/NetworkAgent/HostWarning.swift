/// Something on the host that blocks traffic and that the agent does not change itself.
package struct HostWarning: Hashable, Sendable {
    package let problem: String
    /// The command that fixes it.
    package let fix: String
}
