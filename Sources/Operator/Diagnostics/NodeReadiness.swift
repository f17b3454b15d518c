import JSON
package import RemoteCalls

/// A node's response to `ringfort node ready`.
package struct NodeReadiness: StoredValue {
    package static let call = NodeCall<Nothing, NodeReadiness>("node.readiness")

    /// Why it is not ready; `nil` if it is.
    package let reason: String?
    package let isStoppable: Bool
    /// Why it is not stoppable. Version 1.0 does not say.
    package let whyNeeded: String?

    package init(reason: String?, whyNeeded: String?) {
        self.reason = reason
        self.whyNeeded = whyNeeded
        isStoppable = whyNeeded == nil
    }
}
