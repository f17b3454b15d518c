package import Daemon
package import HTTPServer

/// What the dashboard needs from the node that it runs on.
package struct DashboardConfiguration: Sendable {
    /// Encrypts cookies. Every node of a cluster has the same, so a session works on all of them.
    let key: [UInt8]
    let http: HTTPConfiguration
    let recorder: RequestRecorder
    /// The origin at which browsers reach the cloud port, if it was configured.
    package var publicOrigin: String?
    /// The same for the object store, whose uploaded pages must not share the dashboard's origin.
    package var storeOrigin: String?
    /// Files here replace the embedded ones, for working on the pages without a build.
    package var assetDirectory: String?

    /// `http` is the configuration of the cloud port.
    package init(key: [UInt8], http: HTTPConfiguration, recorder: RequestRecorder) {
        self.key = key
        self.http = http
        self.recorder = recorder
    }
}
