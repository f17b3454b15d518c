internal import Logging
internal import Synchronization

/// Finds the files of blobs that no record names. That lists all of them, so it runs while the device serves.
extension DeviceLog {
    /// Queues them for removal. Blocks.
    func sweepOrphans(betweenFolders: () -> Void = {}) {
        do throws(DeviceLogError) {
            var count = 0
            for folder in try blobs.folders() where !state.withLock({ $0.isClosed }) {
                betweenFolders()
                var orphans: [UInt64] = []
                for id in try blobs.ids(in: folder) where blobs.isFromEarlierRun(id) {
                    if try !catalog.hasBlob(id) { orphans.append(id) }
                }
                catalog.memory.withLock { [orphans] in $0.retiredBlobs += orphans }
                count += orphans.count
            }
            if count > 0 { logger.info("Blobs without a record are removed", metadata: ["blobs": "\(count)"]) }
        } catch {
            guard error != .closed else { return }
            logger.warning("Failed to look for blobs without a record", metadata: ["error": "\(error)"])
        }
    }
}
