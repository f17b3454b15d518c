package import Access
package import NIOCore
package import Ring
package import StorageWire

/// What a worker knows of its node and of the cluster, which looks for accounts or containers on the node's devices that there is something to do for.
package struct TableSource: Sendable {
    /// A page of them on a device, from a hash on, and where the next page begins.
    package typealias Page = @Sendable (UInt16, PathHash) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)>

    /// Lets a walk leave out the containers that have not changed.
    package struct Feed: Sendable {
        /// The tables of a device that have changed since the last call; `nil` if any may have.
        let changes: @Sendable (UInt16) -> [PathHash]?
        /// As `TableSource.page`, with at most one table.
        let first: Page

        package init(changes: @escaping @Sendable (UInt16) -> [PathHash]?, first: @escaping Page) {
            self.changes = changes
            self.first = first
        }
    }

    /// Without one, each pass visits all.
    package var feed: Feed?
    package var foreignSources: (any ForeignSources)?
    package var audit: (any AuditSink)?
    let devices: @Sendable () -> [UInt16]
    let page: Page
    let cluster: @Sendable () -> Cluster
    let limits: StoreLimits
    let listeners: EventHub?

    /// - Parameters:
    ///   - devices: those of this node.
    ///   - cluster: the rings of today.
    package init(
        devices: @escaping @Sendable () -> [UInt16], page: @escaping Page, cluster: @escaping @Sendable () -> Cluster,
        limits: StoreLimits, listeners: EventHub? = nil
    ) {
        self.listeners = listeners
        self.devices = devices
        self.page = page
        self.cluster = cluster
        self.limits = limits
    }
}
