/// How browsers reach a node's dashboard, where that differs from the usual.
package struct DashboardPlace: Sendable {
    /// The address of the cloud port; `nil` for that of the other ports.
    package var listen: String?
    /// Whether the client port sends browsers there.
    package var isRedirected = true
    /// Where it sends them instead, even on a node without a dashboard.
    package var origin: String?
    /// Further names under which users of the store sign in.
    package var aliases: [String: String] = [:]

    package init() {}
}
