import JSON
package import RemoteCalls

/// What the cloud's trash holds, for the store's commands.
package struct TrashUsage: StoredValue {
    package static let call = NodeCall<Nothing, TrashUsage>("trash.usage")

    package let items: Int
    /// As quotas count them: disks and their snapshots with their full size.
    package let bytes: Int

    package init(items: Int, bytes: Int) {
        self.items = items
        self.bytes = bytes
    }
}
