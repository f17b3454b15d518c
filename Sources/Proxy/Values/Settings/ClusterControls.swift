/// Lets a proxy read and change the settings in the cluster map.
package struct ClusterControls: Sendable {
    let settings: @Sendable () -> [String: String]
    /// Blocks. An empty value removes a setting.
    let change: @Sendable ([String: String]) throws -> Void

    package init(
        settings: @escaping @Sendable () -> [String: String],
        change: @escaping @Sendable ([String: String]) throws -> Void
    ) {
        self.settings = settings
        self.change = change
    }
}
