package import NIOCore
import Ring
package import StorageWire

/// What devices leave to the layers above in a container that has a fence, because snapshots may need its records.
package struct FenceHooks: Sendable {
    /// Whether all nodes understand stamps.
    let hasStamps: @Sendable () -> Bool
    /// The epoch in which a record was written; `nil` for one that no snapshot includes.
    let epoch: @Sendable (ObjectHead) -> UInt64?
    /// Starts to make the failed write that one device has a write of the present epoch.
    let adopt: @Sendable (ObjectHead, ObjectAddress, _ fence: UInt64) -> Void
    /// Deletes an expired object on all its replicas, with a tombstone of that time.
    let expire: @Sendable (ObjectHead, _ policy: UInt8, Timestamp) -> EventLoopFuture<StorageFailure?>

    package init(
        hasStamps: @escaping @Sendable () -> Bool, epoch: @escaping @Sendable (ObjectHead) -> UInt64?,
        adopt: @escaping @Sendable (ObjectHead, ObjectAddress, _ fence: UInt64) -> Void,
        expire: @escaping @Sendable (ObjectHead, _ policy: UInt8, Timestamp) -> EventLoopFuture<StorageFailure?>
    ) {
        self.hasStamps = hasStamps
        self.epoch = epoch
        self.adopt = adopt
        self.expire = expire
    }

    /// The stamp of a device's own write, which any fence refuses.
    func stamp(for container: PathHash) -> ContainerEpoch? {
        hasStamps() ? ContainerEpoch(container: container, epoch: 0) : nil
    }
}
