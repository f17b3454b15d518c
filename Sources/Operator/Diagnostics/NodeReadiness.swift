import JSON
package import RemoteCalls

/// A node's response to `ringfort node ready`.
package struct NodeReadiness: StoredValue {
    package static let call = NodeCall<Nothing, NodeReadiness>("node.readiness")

    /// Why it is not ready; `nil` if it is.
    package let reason: String?
    package let isStoppable: Bool

    package init(reason: String?, isStoppable: Bool) {
        self.reason = reason
        self.isStoppable = isStoppable
    }
}
